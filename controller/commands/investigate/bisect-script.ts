/** The script for `git bisect run` that `save` writes. It contains its reproducer, so no checkout can change that. */
import { fileURLToPath } from 'node:url'
import { quoted } from '../../../results/format/shell.ts'
import type { JudgedCommit } from '../../investigate/bisect/judge-commit.ts'

/** The exit codes of `bisect-step.ts`. Node.js exits with 1 if it cannot load a program, which must not mark a commit. */
export const stepCodes = { good: 0, bad: 100, skip: 125 } satisfies Record<JudgedCommit['mark'], number>

/** A loop for a shell that reports `doing` while a process lives. Unlike a timer, it also runs during a synchronous build. */
export function progressLoop(doing: string, pid: string): string {
  return `s=0; while sleep 10 >/dev/null 2>&1 && kill -0 ${pid} 2>/dev/null; do s=$((s + 10)); echo "still ${doing} after $s s"; done`
}

/** The paths in `reproducer` start in the current directory. */
export function bisectScript(reproducer: string): string {
  const step = fileURLToPath(new URL('./bisect-step.ts', import.meta.url))
  return `#!/bin/sh
# Usage: git bisect run THIS_FILE ['BUILD COMMANDS']
# Exits with 0 for a good commit, 1 for a bad one, and 125 for one that cannot be built or decided.
case $0 in /*) script=$0 ;; *) script=$PWD/$0 ;; esac
cd ${quoted(process.cwd())} || { echo 'skip: this commit lacks the directory of save. Run save at the top of the repository.'; exit 125; }
export OLDPWD
if [ $# -gt 0 ]; then
  text=$(cat "$script")
  (${progressLoop('building', '$$')}) &
  if [ $# -gt 1 ] || [ -x "$1" ]; then "$@"; else sh -ec "$1"; fi
  status=$?
  kill $!
  # A build may clean the checkout, and git takes a missing script for a bad commit.
  if [ ! -e "$script" ]; then
    mkdir -p "$(dirname "$script")" && printf '%s\\n' "$text" >"$script" && chmod +x "$script" || exit 255
  fi
  if [ $status -ne 0 ]; then echo "skip: the build has exited with $status"; exit 125; fi
fi
${quoted(process.execPath)} ${quoted(step)} <<'END_OF_REPRODUCER'
${reproducer}END_OF_REPRODUCER
case $? in
  ${stepCodes.good}) exit 0 ;;
  ${stepCodes.bad}) exit 1 ;;
  ${stepCodes.skip}) exit 125 ;;
  *) echo 'faultline gave no answer, so the bisection stops.' >&2; exit 255 ;;
esac
`
}
