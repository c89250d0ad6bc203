/** Checks the words of `start`, and rewrites the forms that need a shell or npm, so that both runtimes accept the same ones. */
import { join } from 'node:path'
import { DefinitionError } from '../../base/definition-error.ts'
import { describeValue } from '../../interfaces/user-code.ts'
import { isInstalled } from '../check-definition.ts'
import { withoutVariables } from './scripts/leading-variables.ts'
import { directoryWith } from './scripts/package-manager.ts'

const launcher = /^(tsx|ts-node(-esm|-transpile-only)?)$/

/** `name` is that of the process, or ''. Throws a `DefinitionError` unless the command is a list of words. */
export function startWords(name: string, command: unknown, project: string | undefined): string[] {
  const what = name === '' ? 'start' : `start.${name}`
  const given = checkedWords(what, command)
  const { env, words } = withoutVariables(given)
  const [program = '', ...args] = words
  if (program === '') throw new DefinitionError(`${what} names no program`)
  // A wrapper with a path may be the user's own program.
  if (given.slice(0, -words.length).some((word) => /^[^=]*\//.test(word))) return given
  const runnable = [installedLauncher(program, project) ?? program, ...args]
  // Only `env` can set variables without a shell. It also stands in for `exec` and `cross-env`.
  const variables = Object.entries(env).map(([variable, value]) => `${variable}=${value}`)
  return words.length === given.length ? runnable : ['env', ...variables, ...runnable]
}

function checkedWords(what: string, command: unknown): string[] {
  if (!Array.isArray(command)) throw new DefinitionError(`${what} is not a list of words`)
  return Array.from(command, (word: unknown, at) => {
    if (typeof word === 'string' || typeof word === 'number') return String(word)
    const shown = command.slice(0, at).join(' ')
    throw new DefinitionError(`word ${at + 1} of ${what} is ${describeValue(word)}: ${shown}`)
  })
}

/** The simulation takes a launcher from the project's packages, which are on the path only under npm. */
function installedLauncher(program: string, project: string | undefined): string | undefined {
  if (project === undefined || !launcher.test(program) || isInstalled(program)) return undefined
  const path = join('node_modules/.bin', program)
  const directory = directoryWith(path, project)
  return directory && join(directory, path)
}
