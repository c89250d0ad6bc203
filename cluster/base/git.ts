/** Runs git without changing the repository. */
import { spawnSync } from 'node:child_process'

/** Returns `undefined` if git is missing or fails. */
export function git(cwd: string, ...args: readonly string[]): string | undefined {
  // In a hook, these variables name the repository of the hook.
  const { GIT_DIR: _dir, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...env } = process.env
  const options = { cwd, env, encoding: 'utf8', timeout: 10_000, maxBuffer: 64 << 20 } as const
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], options)
  return status === 0 ? stdout : undefined
}
