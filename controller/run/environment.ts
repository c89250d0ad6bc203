/** Describes the environment of a run: versions, git repository, and the command that started it. */
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { git } from '../../cluster/base/git.ts'
import { packageRoot } from '../../cluster/base/package-root.ts'
import { masked, storedOption } from '../../cluster/base/secrets.ts'
import { quoted } from '../../results/format/shell.ts'
import type { Environment } from '../../results/store/run.ts'

/** The version of faultline. */
export const { version }: { readonly version: string } = JSON.parse(
  readFileSync(new URL('package.json', packageRoot), 'utf8'),
)

export function describeEnvironment(mode: Environment['mode'], repeat = ''): Environment {
  const git = gitState()
  return {
    startedAt: new Date().toISOString(),
    mode,
    faultline: version,
    node: process.version,
    platform: `${process.platform}-${process.arch}`,
    ...(git ? { git } : {}),
    command: typedCommand(),
    repeat,
  }
}

/** The version with the commit of a clone. Two machines simulate a seed in the same way only if this is equal. */
export function exactVersion(): string {
  const git = gitState()
  return git === undefined ? version : `${version} (${git.commit.slice(0, 12)}${git.dirty ? ', changed' : ''})`
}

/** The npm package contains the state of the clone in which it was made. */
export const packedGitState = new URL('dist/git.json', packageRoot)

let loadedState: { readonly git: Environment['git'] | undefined } | undefined

/** The state is read once, because later edits and commits do not change the code that this process has loaded. */
export function gitState(): Environment['git'] | undefined {
  loadedState ??= { git: readGitState() }
  return loadedState.git
}

function readGitState(): Environment['git'] | undefined {
  // An installed package may be inside its user's repository.
  if (!existsSync(new URL('.git', packageRoot)))
    return existsSync(packedGitState) ? JSON.parse(readFileSync(packedGitState, 'utf8')) : undefined
  const cwd = fileURLToPath(packageRoot)
  const commit = git(cwd, 'rev-parse', 'HEAD')?.trim()
  if (commit === undefined) return undefined // The command git is missing.
  return { commit, dirty: git(cwd, 'status', '--porcelain', '--untracked-files=no') !== '' }
}

/** The current command line, stored with each run. Reports are shared, so they must not contain passwords. */
export function typedCommand(words: readonly string[] = process.argv.slice(2)): string {
  const shown = words.map((word, at) => {
    const [, flag, name, value] = /^(--set=|)([^=]+)=(.*)$/s.exec(word) ?? []
    const isOption = name !== undefined && (flag !== '' || words[at - 1] === '--set')
    if (isOption) return `${flag}${name}=${storedOption(name, value)}`
    return word.includes('://') ? masked(word.replace(/(:\/\/[^:/]*:).*@/, '$1PASSWORD@')) : word
  })
  return ['npx faultline', ...shown.map(quoted)].join(' ')
}
