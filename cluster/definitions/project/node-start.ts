/** Decides how a node of a definition starts, for real processes and the simulation alike. */

import { basename, resolve } from 'node:path'
import { isObject } from '../../base/schema.ts'
import { writtenOf } from '../clients/advice.ts'
import type { CommandLine, DefinedNode, MaelstromDefinition, SystemDefinition } from '../definition.ts'
import { hostTable } from '../host-names.ts'
import { commandsIn } from '../shell-text.ts'
import { runBuild } from './build.ts'
import { type GoRun, goRunIn } from './go/go-run.ts'
import { refuseEscapes } from './own-data/advice.ts'
import { type Escape, escapesInArguments, escapesInVariables, type Guard, readEnvFile } from './own-data/guard.ts'
import { definedIn, envFilesOf, type InProject, projectFilesOf } from './project-files.ts'
import { argumentsOf, withPathsInOptions, withProjectPaths } from './project-paths.ts'
import { checkBuilds, checkManaged } from './script-checks.ts'
import { recordedCommand } from './scripts/last-command.ts'
import { withoutVariables } from './scripts/leading-variables.ts'
import { type Invocation, NotRecordable, type Variables } from './scripts/recorder.ts'
import { startWords } from './start-words.ts'
import { useProject } from './turns/turns.ts'

export interface NodeCommand {
  readonly words: readonly string[]
  /** The variables that a package manager and its script have set. They may be secret, so no log shows them. */
  readonly env?: Variables
  /** Exists if a package manager runs the script, because it cannot be recorded. `why` completes "because …". */
  readonly managed?: { readonly directory: string; readonly why: string }
  /** Exists if the words are those of `go run`. Each runtime builds the program in its own way. */
  readonly go?: GoRun
}

export interface NodeStart {
  /** Several commands have names; a single one has the name ''. */
  readonly commands: Readonly<Record<string, NodeCommand>>
  /** The files of the project that the node finds in its directory, by their names there. */
  readonly files: ReadonlyMap<string, string>
  /** These warnings limit what a pass means. */
  readonly warnings: readonly string[]
}

type Definition = InProject & Partial<Pick<SystemDefinition, 'connect'>> & Pick<MaelstromDefinition, 'directory'>

/** Several processes have names; a single one has the name ''. */
export function commandsOf(start: ReturnType<SystemDefinition['start']>): Readonly<Record<string, CommandLine>> {
  return isObject(start) ? (start as Readonly<Record<string, CommandLine>>) : { '': start as CommandLine }
}

/**
 * The first call runs `build`, and the builds in a script of `package.json`. Throws a `DefinitionError` if one fails, if a file is
 * missing, or if the node could reach the user's own servers.
 */
export function startOf(definition: Definition, node: DefinedNode, given = definition.start(node)): NodeStart {
  const project = definition[definedIn]
  const directory = resolve(project ?? definition.directory ?? '.')
  if (definition.build !== undefined) runBuild(definition.build, directory)
  const lines = Object.entries(commandsOf(given)).map(
    ([name, line]) => [name, startWords(name, line, project)] as const,
  )
  if (project === undefined)
    return {
      commands: Object.fromEntries(lines.map(([name, words]) => [name, plainCommand(words, directory)])),
      files: new Map(),
      warnings: [],
    }
  useProject(project)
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

/** The variables that a command sets, with `env` or in its line for a shell. */
export function variablesIn(words: readonly string[]): Record<string, string> {
  const line = words[1] === '-c' ? (words[2] ?? '') : ''
  const inShell = Array.from(line.matchAll(/(?<!\S)(\w+)=(\S*)/g), ([, name = '', value = '']) => [name, value])
  return { ...withoutVariables(words).env, ...Object.fromEntries(inShell) }
}

interface Context {
  readonly definition: Definition
  readonly node: DefinedNode
  /** The directory of the definition. */
  readonly project: string
  onWarning(text: string): void
}

function commandFor(given: readonly string[], context: Context): NodeCommand {
  const { definition, node, onWarning, project } = context
  const written = definition.files?.(node) ?? {}
  const words = withoutShell(given)
  const own = { ...withoutVariables(words), directory: project }
  const steps: Invocation[] = []
  let recorded: Invocation | undefined
  try {
    recorded = recordedCommand(own, {
      nodeDirectory: node.dir,
      onWarning,
      onPreview: (preview) => void steps.push(...preview),
      beforeBuilds: (builds) => checkBuilds(builds, own, guardOf(context)),
    })
  } catch (error) {
    if (!(error instanceof NotRecordable)) throw error
    checkManaged(steps, own, guardOf(context))
    useProject(steps.at(-1)?.directory ?? project, 'managed')
    onWarning(managedWarning(error.message))
    return { words, env: withoutLogsOfNpm, managed: { directory: project, why: error.message } }
  }
  if (recorded === undefined) {
    if (words[1] === '-c' && scriptInShell.test(words[2] ?? '')) {
      checkManaged([], own, guardOf(context))
      useProject(project, 'managed')
      onWarning(managedWarning('a line for a shell calls it'))
    }
    return plainCommand(words, project, withProjectPaths({ words, env: {}, directory: project }, written))
  }
  const guard = guardOf(context)
  const { escapes, overridden } = escapesInVariables(recorded.env, own.env, guard)
  const isOfScript = ([name, value]: [string, string | null]): boolean =>
    own.env[name] !== value && !overridden.includes(name)
  const env = Object.fromEntries(Object.entries(recorded.env).filter(isOfScript))
  const kept = Object.entries(own.env).flatMap(([name, value]) => (name in env ? [] : `${name}=${value}`))
  const variables = kept.length > 0 ? ['env', ...kept] : []
  const command = withProjectPaths({ ...recorded, words: [...variables, ...recorded.words] }, written)
  const allowedValues = guard.allowed.flatMap((name) => recorded.env[name] ?? [])
  const trusted = [...own.words, ...withProjectPaths(own, written), ...Object.values(own.env), ...allowedValues]
  refuseEscapes([...escapes, ...escapesInArguments(argumentsOf(command), trusted, guard)], guard)
  return { words: command, env: withPathsInOptions({ ...recorded, env }) }
}

function plainCommand(given: readonly string[], directory: string, words = given): NodeCommand {
  const go = goRunIn(given, directory, words)
  return { words, ...(go && { go }) }
}

/** Otherwise npm writes into the user's home at each start. */
const withoutLogsOfNpm = { npm_config_logs_dir: '/dev/null', npm_config_update_notifier: 'false' }

const scriptInShell = /(^|[\s;&|(])(npm|pnpm|yarn)\s[^;&|]*\b(start|run)\b/

/** `sh -c 'exec npm start'` is `npm start`. */
function withoutShell(command: readonly string[]): readonly string[] {
  const [shell = '', flag, line = '', ...rest] = withoutVariables(command).words
  const isPlain =
    /^(ba|da)?sh$/.test(basename(shell)) && flag === '-c' && rest.length === 0 && /^[\w .,:=/@+-]*$/.test(line)
  const inner = commandsIn(line)
    .flatMap(({ words }) => words)
    .filter((word) => word !== 'exec')
  return isPlain && scriptInShell.test(line)
    ? ['env', ...command.slice(command[0] === 'env' ? 1 : 0, -3), ...inner]
    : command
}

function managedWarning(why: string): string {
  return (
    `The package manager runs the script in \`start\` at each start of a node, because ${why}. ` +
    "All nodes share the project's directory, so pass them {dir} for their data."
  )
}

/** Returns the path from which the node reads each file of variables, by that of the original. */
function checkEnvFiles({ env, words }: NodeCommand, files: NodeStart['files'], context: Context): Map<string, string> {
  const paths = envFilesOf(context.definition, [words], files)
  if (paths.length === 0) return new Map()
  const guard = guardOf(context)
  const variables = { ...env, ...variablesIn(words) }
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
    hostnames: [...hostTable(node.all).keys()],
    allowed: definition.allowOutside ?? [],
    written: writtenOf(definition),
  }
}
