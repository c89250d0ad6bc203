/** Decides how a node of a definition starts, for real processes and the simulation alike. */
import { basename } from 'node:path'
import { DefinitionError } from '../../base/definition-error.ts'
import { writtenOf } from '../clients/advice.ts'
import type { CommandLine, DefinedNode, SystemDefinition } from '../definition.ts'
import { hostTable } from '../host-names.ts'
import { refuseEscapes } from './own-data/advice.ts'
import { type Escape, escapesInArguments, escapesInVariables, type Guard, readEnvFile } from './own-data/guard.ts'
import { definedIn, envFilesOf, type InProject, projectFilesOf } from './project-files.ts'
import { nodeWordsIn, withProjectPaths } from './project-paths.ts'
import { recordedCommand } from './scripts/last-command.ts'
import { directoryWith, managerCallIn } from './scripts/package-manager.ts'
import { type Invocation, NotRecordable, type Variables } from './scripts/recorder.ts'

export interface NodeCommand {
  readonly words: readonly string[]
  /** The variables that a package manager and its script have set. They may be secret, so no log shows them. */
  readonly env?: Variables
  /** Exists if a package manager runs the script, because it cannot be recorded. `why` completes "because …". */
  readonly managed?: { readonly directory: string; readonly why: string }
}

export interface NodeStart {
  /** Several commands have names; a single one has the name ''. */
  readonly commands: Readonly<Record<string, NodeCommand>>
  /** The files of the project that the node finds in its directory, by their names there. */
  readonly files: ReadonlyMap<string, string>
  /** These limit what a pass means. */
  readonly warnings: readonly string[]
}

type Definition = InProject & Partial<Pick<SystemDefinition, 'connect'>>

/** Several processes have names; a single one has the name ''. */
export function commandsOf(start: ReturnType<SystemDefinition['start']>): Readonly<Record<string, CommandLine>> {
  return Array.isArray(start) ? { '': start } : (start as Readonly<Record<string, CommandLine>>)
}

/**
 * The first call for a script of `package.json` runs its build. Throws a `DefinitionError` if that fails, if a file is
 * missing, or if the node could change the user's own data.
 */
export function startOf(definition: Definition, node: DefinedNode, given = definition.start(node)): NodeStart {
  const project = definition[definedIn]
  const lines = Object.entries(commandsOf(given)).map(([name, line]) => [name, line.map(String)] as const)
  if (project === undefined)
    return {
      commands: Object.fromEntries(lines.map(([name, words]) => [name, { words }])),
      files: new Map(),
      warnings: [],
    }
  const warnings: string[] = []
  const context = { definition, node, project, onWarning: (text: string) => void warnings.push(text) }
  const commands = Object.fromEntries(lines.map(([name, words]) => [name, commandFor(words, context)]))
  const files = projectFilesOf(
    definition,
    Object.values(commands).map(({ words }) => words),
  )
  for (const command of Object.values(commands)) {
    const safe = checkEnvFiles(command, files, context)
    for (const [name, path] of files) files.set(name, safe.get(path) ?? path)
  }
  return { commands, files, warnings }
}

interface Context {
  readonly definition: Definition
  readonly node: DefinedNode
  /** The directory of the definition. */
  readonly project: string
  onWarning(text: string): void
}

function commandFor(words: readonly string[], context: Context): NodeCommand {
  const { definition, node, onWarning, project } = context
  const written = definition.files?.(node) ?? {}
  const own = { ...withoutVariables(words), directory: project }
  let recorded: Invocation | undefined
  try {
    recorded = recordedCommand(own, {
      project,
      nodeDirectory: node.dir,
      onWarning,
      // A step such as a migration may read `.env` too.
      beforeBuild: ({ directory, env }) => checkPackage(directory, env, guardOf(context)),
    })
  } catch (error) {
    if (!(error instanceof NotRecordable)) throw error
    return leftToManager(words, error.message, context)
  }
  if (recorded === undefined) return { words: withProjectPaths({ words, env: {}, directory: project }, written) }
  const guard = guardOf(context)
  // The definition also overrides a file that the script has sourced.
  const changed = Object.entries(recorded.env).filter(([name, value]) => own.env[name] !== value)
  const escapes = escapesInVariables(Object.fromEntries(changed), guard)
  const overridden = escapes.filter(({ name }) => name in own.env).map(({ name }) => name)
  const env = Object.fromEntries(changed.filter(([name]) => !overridden.includes(name)))
  const kept = Object.entries(own.env).flatMap(([name, value]) => (name in env ? [] : `${name}=${value}`))
  const command = withProjectPaths(
    { ...recorded, words: [...(kept.length > 0 ? ['env', ...kept] : []), ...recorded.words] },
    written,
  )
  const allowedValues = guard.allowed.flatMap((name) => recorded.env[name] ?? [])
  const trusted = [...own.words, ...Object.values(own.env), ...allowedValues]
  const args = command.slice((nodeWordsIn(command)?.script ?? 0) + 1)
  const inArguments = escapesInArguments(args, [...trusted, ...withProjectPaths(own, written)], guard)
  refuseEscapes([...escapes.filter(({ name }) => !(name in own.env)), ...inArguments], guard)
  return { words: command, env }
}

function leftToManager(words: readonly string[], why: string, context: Context): NodeCommand {
  const { onWarning, project } = context
  const own = { ...withoutVariables(words), directory: project }
  const directory = directoryWith('package.json', prefixOf(own))
  if (directory === undefined)
    throw new DefinitionError(`start runs a package manager, but there is no package.json in ${project} or above it`)
  checkPackage(directory, own.env, { ...guardOf(context), workingDirectory: directory })
  onWarning(
    `The package manager runs the script in \`start\` at each start of a node, because ${why}. ` +
      "All nodes share the project's directory, where no disk fault reaches. Pass them {dir} for their data.",
  )
  return { words, managed: { directory: project, why } }
}

function prefixOf(command: Invocation): string {
  try {
    return managerCallIn(command)?.prefix ?? command.directory
  } catch {
    return command.directory // The call itself is what cannot be recorded.
  }
}

/** Checks the `.env` files of a package in which scripts run. */
function checkPackage(directory: string, env: Variables, guard: Guard): void {
  const inPackage = { [definedIn]: directory, start: () => [] }
  const paths = envFilesOf(inPackage, [], projectFilesOf(inPackage, [['node']]))
  refuseEscapes(
    paths.flatMap((path) => readEnvFile(path, env, guard).escapes),
    guard,
  )
}

/** Returns the path from which the node reads each file of variables, by that of the original. */
function checkEnvFiles({ env, words }: NodeCommand, files: NodeStart['files'], context: Context): Map<string, string> {
  const paths = envFilesOf(context.definition, [words], files)
  if (paths.length === 0) return new Map()
  const guard = guardOf(context)
  const line = words[1] === '-c' ? (words[2] ?? '') : ''
  const inShell = Array.from(line.matchAll(/(?<!\S)(\w+)=(\S*)/g), ([, name = '', value = '']) => [name, value])
  const variables = { ...env, ...withoutVariables(words).env, ...Object.fromEntries(inShell) }
  const read = paths.map((path) => [path, readEnvFile(path, variables, guard)] as const)
  refuseEscapes(
    read.flatMap(([, { escapes }]): Escape[] => escapes),
    guard,
  )
  return new Map(read.map(([original, { path }]) => [original, path]))
}

function guardOf({ definition, node }: Context): Guard {
  return {
    nodeDirectory: node.dir,
    workingDirectory: node.dir,
    hostnames: [...hostTable(node.all).keys()],
    allowed: definition.allowOutside ?? [],
    written: writtenOf(definition),
  }
}

/** Moves the variables of a leading `env` out of the words. */
function withoutVariables(command: readonly string[]): { words: readonly string[]; env: Record<string, string> } {
  const [first = '', ...words] = command
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(first) ?? []
  const isWrapper = /^(env|cross-env|exec)$/.test(basename(first)) || (first === 'npx' && words[0] === 'cross-env')
  if (name === undefined && !isWrapper) return { words: command, env: {} }
  const rest = withoutVariables(words)
  return { words: rest.words, env: { ...(name !== undefined && { [name]: value }), ...rest.env } }
}
