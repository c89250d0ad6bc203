/** Checks the programs that run in the project's own directory: builds, and the scripts that are left to a package manager. */
import { resolve } from 'node:path'
import { DefinitionError } from '../../base/definition-error.ts'
import { refuseEscapes } from './own-data/advice.ts'
import { type Escape, escapesInArguments, escapesInVariables, type Guard, readEnvFile } from './own-data/guard.ts'
import { definedIn, envFilesOf, projectFilesOf } from './project-files.ts'
import { argumentsOf, nodeWordsIn } from './project-paths.ts'
import { withoutVariables } from './scripts/leading-variables.ts'
import { directoryWith } from './scripts/package-manager.ts'
import type { Invocation } from './scripts/recorder.ts'

/**
 * A build such as a migration reads the same settings as the store. `own` is the command of the definition. Returns the
 * variables that the definition must override.
 */
export function checkBuilds(builds: readonly Invocation[], own: Invocation, guard: Guard): string[] {
  const found = builds.map(({ env }) => escapesInVariables(env, own.env, guard))
  const inFiles = builds.flatMap((build) => escapesInFiles(build, guard))
  refuseEscapes([...found.flatMap(({ escapes }) => escapes), ...inFiles], guard)
  return found.flatMap(({ overridden }) => overridden)
}

/** Here the definition cannot override what the script sets. */
export function checkManaged(steps: readonly Invocation[], own: Invocation, guard: Guard): void {
  const directory = steps.at(-1)?.directory ?? directoryWith('package.json', own.directory)
  if (directory === undefined)
    throw new DefinitionError(
      `start runs a package manager, but there is no package.json in ${own.directory} or above it`,
    )
  // The store is the last step, or one that runs Node.js.
  const stores = steps.filter((step, at) => at === steps.length - 1 || nodeWordsIn(step.words) !== undefined)
  const all = stores.length > 0 ? stores : [{ ...own, directory, words: [] }]
  refuseEscapes(
    all.flatMap((step) => escapesInProject(step, own, guard)),
    guard,
  )
}

function escapesInProject({ directory, env, words }: Invocation, own: Invocation, guard: Guard): Escape[] {
  const command = withoutVariables(words)
  const variables = { ...env, ...command.env }
  const changed = Object.fromEntries(Object.entries(variables).filter(([name, value]) => own.env[name] !== value))
  const trusted = [...own.words, ...Object.values(own.env), ...guard.allowed.map((name) => variables[name])]
  return [
    ...escapesInVariables(changed, {}, guard).escapes.map((each) => ({ ...each, isFixed: true })),
    ...escapesInArguments(argumentsOf(command.words), trusted, guard),
    ...escapesInFiles({ directory, env: variables, words }, guard),
  ]
}

/** Reads the `.env` files of a step's directory, and those that its words name. */
function escapesInFiles({ directory, env, words }: Invocation, guard: Guard): Escape[] {
  const inPackage = { [definedIn]: directory, start: () => [] }
  const named = words.map((word) => resolve(directory, word.replace(/^--[\w-]+=/, '')))
  const isCopy = /^(cp|mv|ln|cat|rm)$/.test(words[0] ?? '')
  const paths = envFilesOf(inPackage, isCopy ? [] : [named], projectFilesOf(inPackage, [['node']]))
  return paths.flatMap((path) => readEnvFile(path, env, guard).escapes)
}
