/**
 * Asks npm, pnpm or Yarn what it would run for a script. The package manager gets the recorder as its shell, so it finds the
 * package, appends the arguments and sets its variables as always, but runs nothing.
 */

import { existsSync, readFileSync } from 'node:fs'
import { basename, delimiter, dirname, join, resolve } from 'node:path'
import { quote } from 'shlex'
import { DefinitionError } from '../../../base/definition-error.ts'
import { remembered } from '../../../base/scratch.ts'
import { type Invocation, NotRecordable, record, recorderPath, type Variables } from './recorder.ts'
import { withoutBinFolder, type YarnShell } from './yarn-shell.ts'

/** A package manager that is asked to run a script, or a program of `node_modules/.bin`. */
export interface ManagerCall {
  readonly runs: 'script' | 'program'
  /** The package manager, and the words that choose its package. */
  readonly manager: readonly string[]
  /** The word before the name, such as `run`. */
  readonly verb: string | undefined
  readonly name: string
  /** The words after the name that the package manager may interpret. */
  readonly flags: readonly string[]
  /** The words that it only passes on. They usually differ between nodes. */
  readonly args: readonly string[]
  /** The value of `--prefix`, as an absolute path. */
  readonly prefix: string
}

export interface Script {
  /** Its name in `package.json`. */
  readonly name: string
  readonly shell: string
  /** Exists if Yarn's own shell runs the script. `shell` then only splits and previews it, and `text` has no arguments. */
  readonly yarn?: YarnShell
  /** The main script has `argumentsMark` in place of the arguments. */
  readonly text: string
  /** The variables that the package manager adds. */
  readonly env: Variables
  readonly directory: string
}

/** What a node passes to its script. */
export interface Given {
  readonly env: Variables
  readonly args: readonly string[]
}

const argumentsMark = 'faultline_arguments'

const prefixFlag = /^(--prefix|--dir|--cwd|-C)(?:=(.*))?$/
const workspaceFlag = /^(-w|--workspace|-F|--filter)(=|$)/
const otherFlagWithValue = /^--(loglevel|script-shell|node-options|userconfig|cache)$/

/** The variables that can change what a package manager does. The others pass through it. */
const managerVariable = /^(?!npm_config_argv)(p?npm_config_|yarn_|corepack_|(PATH|HOME|NODE_ENV|NODE_OPTIONS)$)/i

/** Returns `undefined` for any other command, such as `npm install`. */
export function managerCallIn({ directory, words: [program = '', ...given] }: Invocation): ManagerCall | undefined {
  const tool = basename(program)
  if (tool === 'node') return nodeCallIn({ directory, words: [program, ...given] })
  if (!['npm', 'pnpm', 'yarn'].includes(tool)) return undefined
  const manager = [program]
  let [prefix, choosesWorkspace] = [directory, false]
  let verb: string | undefined
  let name: string | undefined
  while (name === undefined && given.length > 0) {
    const word = given.shift() ?? ''
    const [, flag, attached] = prefixFlag.exec(word) ?? []
    const isWorkspace = tool === 'yarn' ? word === 'workspace' : workspaceFlag.test(word)
    // In pnpm, `-w` stands for the root of the workspace.
    const hasValue = (flag || isWorkspace || otherFlagWithValue.test(word)) && !(tool === 'pnpm' && word === '-w')
    if (flag) prefix = resolve(directory, attached ?? given[0] ?? '.')
    choosesWorkspace ||= isWorkspace
    if (hasValue) manager.push(word, ...given.splice(0, word.includes('=') ? 0 : 1))
    else if (word.startsWith('-')) manager.push(...(word === '--' ? [] : [word]))
    else if (verb === undefined && /^(run(-script)?|exec)$/.test(word)) verb = word
    else name = word
  }
  if (name === undefined || (verb === undefined && (tool === 'npm' ? name !== 'start' : name === 'dlx')))
    return undefined
  const mayBeProgram = !choosesWorkspace && (tool === 'yarn' || (tool === 'pnpm' && verb === undefined))
  const isProgram = verb === 'exec' || (mayBeProgram && namesProgram(name, prefix))
  if (isProgram && choosesWorkspace) throw new NotRecordable(`${tool} runs a program in a workspace`)
  // npm reads its flags up to `--`. The others pass on all words after the name, but differ in what they do with `--`.
  const before = tool === 'npm' && given.includes('--') ? given.indexOf('--') : given.length
  const hasFlags = tool === 'npm' && given.slice(0, before).some((word) => word.startsWith('-'))
  const own = given.splice(0, hasFlags ? before : 0)
  const dashes = tool === 'npm' ? given.indexOf('--') : given[0] === '--' ? 0 : -1
  const flags = [...own, ...(dashes < 0 ? [] : given.splice(dashes, 1))]
  return { runs: isProgram ? 'program' : 'script', manager, verb, name, flags, args: given, prefix }
}

/** `node --run NAME`, with any arguments after `--`. */
function nodeCallIn({
  directory,
  words: [program = '', flag = '', ...others],
}: Omit<Invocation, 'env'>): ManagerCall | undefined {
  const [verb, name, dashes = '--', ...args] = [...flag.split(/(?<=^--run)=/), ...others]
  if (verb !== '--run' || name === undefined || dashes !== '--') return undefined
  return { runs: 'script', manager: [program], verb, name, flags: [], args, prefix: directory }
}

/** The scripts that run up to the named one, which comes last. Throws a `DefinitionError` if the package manager fails. */
export function scriptsFor(call: ManagerCall, { directory, env }: Invocation): Script[] {
  if (call.runs === 'program') return [programScript(call, env)]
  if (call.verb === '--run') return [nodeScript(call, env)]
  const settings = Object.fromEntries(Object.entries(env).filter(([name]) => managerVariable.test(name)))
  const asked = { ...call, args: call.args.length > 0 ? [argumentsMark] : [] }
  return remembered(['scripts', asked, directory, settings], () => ask(asked, { directory, env: settings }))
}

/** The call of the shell that runs a script for one node. */
export function invocationOf({ directory, env, shell, text }: Script, given: Given): Invocation {
  const added = Object.entries(env).map(([name, value]) => [name, value && withArguments(value, given.args)])
  return {
    directory,
    env: { ...given.env, ...Object.fromEntries(added) },
    words: [shell, '-c', withArguments(text, given.args)],
  }
}

function withArguments(text: string, args: readonly string[]): string {
  return text.replaceAll(new RegExp(`(["']?)${argumentsMark}\\1`, 'g'), () => args.map(quote).join(' '))
}

/** The nearest directory with this file, from `directory` upwards. */
export function directoryWith(name: string, directory: string): string | undefined {
  if (existsSync(join(directory, name))) return directory
  return dirname(directory) === directory ? undefined : directoryWith(name, dirname(directory))
}

/** The fields of the nearest `package.json`. The package manager reports a file that is missing or damaged. */
export function manifestAbove(directory: string): Readonly<Record<string, Readonly<Record<string, unknown>>>> {
  try {
    return { ...JSON.parse(readFileSync(join(directoryWith('package.json', directory) ?? '', 'package.json'), 'utf8')) }
  } catch {
    return {}
  }
}

/** A script comes before a program of the same name. */
function namesProgram(name: string, directory: string): boolean {
  if (manifestAbove(directory).scripts?.[name] !== undefined) return false
  return name === 'node' || directoryWith(join('node_modules/.bin', name), directory) !== undefined
}

/** The package manager would only put `node_modules/.bin` on the path. */
function programScript({ args, flags, name, prefix }: ManagerCall, env: Variables): Script {
  const bin = join(directoryWith(join('node_modules/.bin', name), prefix) ?? prefix, 'node_modules/.bin')
  const text = [name, ...flags.filter((flag) => flag !== '--'), ...args].map(quote).join(' ')
  return {
    name,
    shell: 'sh',
    text,
    env: { PATH: [bin, env.PATH ?? process.env.PATH].join(delimiter) },
    directory: prefix,
  }
}

/** The shell of `node --run` cannot be replaced, so its script is read from `package.json`. It runs no `pre` script. */
function nodeScript(call: ManagerCall, env: Variables): Script {
  const { args, name, prefix } = call
  const directory = directoryWith('package.json', prefix)
  if (directory === undefined) throw refusal(call, `there is no package.json in ${prefix} or above it`)
  const manifest = join(directory, 'package.json')
  const text = manifestAbove(directory).scripts?.[name]
  if (typeof text !== 'string') throw refusal(call, `${manifest} has no script '${name}'`)
  const PATH = [...binFoldersFrom(prefix), env.PATH ?? process.env.PATH].join(delimiter)
  return {
    name,
    shell: 'sh',
    text: args.length > 0 ? `${text} ${argumentsMark}` : text,
    env: { PATH, NODE_RUN_SCRIPT_NAME: name, NODE_RUN_PACKAGE_JSON_PATH: manifest },
    directory,
  }
}

function binFoldersFrom(directory: string): string[] {
  const above = dirname(directory) === directory ? [] : binFoldersFrom(dirname(directory))
  return [...[join(directory, 'node_modules/.bin')].filter(existsSync), ...above]
}

type Place = Omit<Invocation, 'words'>

function ask(call: ManagerCall, place: Place): Script[] {
  const { args, flags, manager, name, prefix } = call
  const [program = ''] = manager
  const tool = basename(program)
  const print = (...words: string[]): string => {
    const command = { ...place, words: [program, ...words] }
    const { failure, output } = remembered(['print', command], () => record(command))
    return (failure ? undefined : output.split('\n').findLast((line) => /^[\w/.~]\S*$/.test(line))) ?? ''
  }
  const toPrefix = [
    { npm: '--prefix', pnpm: '--dir' }[tool] ?? '--cwd',
    directoryWith('package.json', prefix) ?? prefix,
  ]
  const yarnVersion = tool === 'yarn' ? Number.parseInt(print(...toPrefix, '--version'), 10) : 0
  if (yarnVersion >= 2) return [askModernYarn(call, place, yarnVersion)]
  if (tool === 'npm' && [...manager, ...flags].some((word) => word.startsWith('--script-shell')))
    throw new NotRecordable('its command has --script-shell')
  const chosen = print(...toPrefix, 'config', 'get', 'script-shell').replace(/^(null|undefined)$/, '')
  const recorder = recorderPath()
  // Without `run`, a name could also be that of a command, such as `install`.
  const verb = call.verb ?? (name === 'start' ? [] : 'run')
  const settings: Readonly<Record<string, readonly string[]>> = {
    npm: [`--script-shell=${recorder}`, '--no-update-notifier'],
    pnpm: [`--config.script-shell=${recorder}`, '--config.shell-emulator=false'],
  }
  const { calls, ...end } = record({
    directory: place.directory,
    env: { ...place.env, ...(tool === 'yarn' && { YARN_SCRIPT_SHELL: recorder }) },
    words: [program, ...(settings[tool] ?? []), ...manager.slice(1), ...[verb].flat(), name, ...flags, ...args],
  })
  const main = calls.filter(({ env }) => (env.npm_lifecycle_event ?? process.env.npm_lifecycle_event) === name)
  const [last] = main
  if (last === undefined) throw refusal(call, end.output)
  if (main.length > 1) throw new NotRecordable(`${tool} runs it in ${main.length} packages`)
  return calls.slice(0, calls.indexOf(last) + 1).map(({ directory, env, words }) => {
    const added = Object.entries(env).filter(([key, value]) => value !== recorder && !isAskedFor(key))
    return {
      name: env.npm_lifecycle_event ?? name,
      shell: chosen || 'sh',
      text: words.at(-1) ?? '',
      env: { ...Object.fromEntries(added), ...(chosen && { npm_config_script_shell: chosen }) },
      directory,
    }
  })
}

/** The package managers export their flags, also those that only `ask` has given. */
function isAskedFor(variable: string): boolean {
  return /^p?npm_config_(update_notifier|shell_emulator)$/.test(variable)
}

/**
 * Yarn 2 and later have a built-in shell, which cannot be replaced, and run no `pre` scripts. So Yarn is asked only for the
 * directory and the variables, and the script is read from `package.json`. `exec` of Yarn 2 has no shell, so `sh` stands in.
 */
function askModernYarn(call: ManagerCall, place: Place, version: number): Script {
  const { args, flags, manager, name } = call
  const { calls, output } = record({ ...place, words: [...manager, 'exec', 'env', recorderPath()] })
  const [found] = calls
  // `yarn run` has flags that `yarn exec` lacks, such as `--top-level`.
  if (found === undefined && manager.some((word) => word.startsWith('-') && !prefixFlag.test(word)))
    throw new NotRecordable('`yarn exec` fails with its flags')
  if (found === undefined) throw refusal(call, output)
  const directory = directoryWith('package.json', found.directory) ?? found.directory
  const { env } = withoutBinFolder(found, directory, 'yarn')
  const text = manifestAbove(directory).scripts?.[name]
  if (text === undefined && name.includes(':')) throw new NotRecordable('Yarn looks for it in other workspaces')
  if (typeof text !== 'string') throw refusal(call, `${join(directory, 'package.json')} has no script '${name}'`)
  if (env.NODE_OPTIONS?.includes('.pnp.')) throw new NotRecordable("its packages need Yarn's Plug'n'Play")
  const script = { name, shell: 'sh', env: { ...env, npm_lifecycle_event: name }, directory }
  if (version === 2) return { ...script, text: [text, ...flags, ...args].join(' ') }
  return { ...script, text, yarn: { manager, flags, directory: place.directory } }
}

function refusal({ manager, name }: ManagerCall, output: string): DefinitionError {
  return new DefinitionError(`${basename(manager[0] ?? '')} cannot run the script '${name}':\n${output}`)
}
