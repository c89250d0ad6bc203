/** The script for `git bisect run` that `save` writes. It contains its reproducer, so no checkout can change that. */
import { fileURLToPath } from 'node:url'
import { quoted } from '../../../results/format/shell.ts'
import type { JudgedCommit } from '../../investigate/bisect/judge-commit.ts'

/** The exit codes of `bisect-step.ts`. Node.js exits with 1 if it cannot load a program, which must not mark a commit. */
export const stepCodes = { good: 0, bad: 100, skip: 125 } satisfies Record<JudgedCommit['mark'], number>

/** The paths in `reproducer` start in the current directory. */
export function bisectScript(reproducer: string): string {
  const step = fileURLToPath(new URL('./bisect-step.ts', import.meta.url))
  return `#!/bin/sh
# Usage: git bisect run sh THIS_FILE [BUILD COMMAND]
# Exits with 0 for a good commit, 1 for a bad one, and 125 for one that cannot be built or decided.
cd ${quoted(process.cwd())} || exit 125
if [ $# -gt 0 ]; then "$@" || exit 125; fi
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
