/**
 * Replaces `npm start` and its relatives by the Node.js command in which the script ends. A package manager would run all
 * nodes in the project's directory, where they share their data files, and it cannot be simulated.
 */
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { split } from 'shlex'
import { DefinitionError } from '../../base/definition-error.ts'
import { environmentVariable } from '../../base/secrets.ts'

type Variables = Readonly<Record<string, string>>

/** A command, and what the scripts before it have prepared. */
export interface Launch {
  readonly words: readonly string[]
  readonly env: Variables
  /** Its paths start here. */
  readonly directory: string
  /** The commands that come before it. They are not run, because each start of each node would repeat them. */
  readonly skipped: readonly string[]
}

/** A package manager that is asked to run a script, or a program of `node_modules/.bin`. */
interface Call {
  /** With `either`, a script comes first. */
  readonly runs: 'script' | 'program' | 'either'
  readonly name: string
  readonly args: readonly string[]
  /** The value of `--prefix`. */
  readonly prefix: string
}

const deepestCall = 10

/**
 * Returns `undefined` if the command runs no script, or one that does not end in a Node.js command. Throws a
 * `DefinitionError` if the script is missing.
 */
export function scriptLaunch(command: readonly string[], directory: string): Launch | undefined {
  let launch: Launch | undefined = withoutVariables({ words: command, env: {}, directory, skipped: [] })
  for (let depth = 0; launch !== undefined && depth < deepestCall; depth++) {
    const call = callIn(launch.words)
    if (call === undefined) return depth > 0 ? asNodeCommand(launch) : undefined
    launch = lastCommandOf(call, launch)
  }
  return undefined
}

/** The command with the package's directory, for a script that is left to the package manager. `undefined` if it runs none. */
export function withPackageDirectory(command: readonly string[], directory: string): string[] | undefined {
  const { words } = withoutVariables({ words: command, env: {}, directory, skipped: [] })
  const call = callIn(words)
  if (call === undefined || call.runs === 'program') return undefined
  const [program = ''] = words
  const flag = { pnpm: '--dir', yarn: '--cwd' }[basename(program)] ?? '--prefix'
  const from = resolve(directory, call.prefix)
  const place = [flag, directoryWith('package.json', from) ?? from]
  const script = [call.name, ...(flag === '--prefix' && call.args.length > 0 ? ['--'] : []), ...call.args]
  // Unlike `yarn run`, `pnpm run` finds only scripts.
  const verb = flag === '--dir' && call.runs === 'either' ? [] : ['run']
  return [...command.slice(0, -words.length), program, ...place, ...verb, ...script]
}

/** The nearest directory with this file, from `directory` upwards. */
export function directoryWith(name: string, directory: string): string | undefined {
  if (existsSync(join(directory, name))) return directory
  return dirname(directory) === directory ? undefined : directoryWith(name, dirname(directory))
}

function callIn([program = '', ...given]: readonly string[]): Call | undefined {
  const manager = basename(program)
  if (!['npm', 'pnpm', 'yarn'].includes(manager)) return undefined
  const plain: string[] = []
  let prefix = '.'
  const hasVerb = (): boolean => /^(run(-script)?|exec)$/.test(plain[0] ?? '')
  const hasName = (): boolean => plain.length > (hasVerb() ? 1 : 0)
  // npm reads its flags up to `--`. The others pass on all words after the name of the script.
  while (given.length > 0 && given[0] !== '--' && (manager === 'npm' || !hasName())) {
    const word = given.shift() ?? ''
    const [, flag, value] = /^(--prefix|--dir|--cwd|-C)(?:=(.*))?$/.exec(word) ?? []
    if (flag !== undefined) prefix = value ?? given.shift() ?? '.'
    else if (!word.startsWith('-')) plain.push(word)
    else if (!/^(-s|--silent|-q|--quiet|--loglevel=\w+)$/.test(word)) return undefined
  }
  const [name, ...args] = [...plain.slice(hasVerb() ? 1 : 0), ...given.slice(given[0] === '--' ? 1 : 0)]
  if (name === undefined) return undefined
  const call = (runs: Call['runs']): Call => ({ runs, name, args, prefix })
  if (plain[0] === 'exec') return call('program')
  if (hasVerb()) return call(manager === 'yarn' ? 'either' : 'script')
  if (manager === 'npm') return name === 'start' ? call('script') : undefined
  return /^(dlx|workspace)$/.test(name) ? undefined : call(name === 'node' ? 'program' : 'either')
}

function lastCommandOf({ args, name, prefix, runs }: Call, outer: Launch): Launch | undefined {
  const from = resolve(outer.directory, prefix)
  const asProgram = withoutVariables({ ...outer, directory: from, words: [name, ...args] })
  if (runs === 'program') return asProgram
  const directory = directoryWith('package.json', from)
  if (directory === undefined)
    throw new DefinitionError(`start runs the script '${name}', but there is no package.json in ${from} or above it`)
  const scripts = scriptsIn(directory)
  const script = scripts[name]
  if (script === undefined) {
    if (runs === 'either' && directoryWith(join('node_modules/.bin', name), directory)) return asProgram
    const names = Object.keys(scripts).join(', ') || 'none'
    const advice = runs === 'either' ? `. If ${name} is a program, install it, as node_modules/.bin lacks it` : ''
    throw new DefinitionError(
      `${join(directory, 'package.json')} has no script '${name}'. Its scripts: ${names}${advice}`,
    )
  }
  const lines = commandsIn(script)
  const before = scripts[`pre${name}`]
  let launch: Launch = { ...outer, directory, skipped: [...outer.skipped, ...(before ? [before] : [])] }
  for (const [at, line] of lines.entries()) {
    const words = wordsOf(line, launch.env)
    if (words === undefined && at === lines.length - 1) return undefined
    const [first, ...others] = words ?? []
    if (at === lines.length - 1) launch = withoutVariables({ ...launch, words: [...(words ?? []), ...args] })
    else if (first === 'cd') launch = { ...launch, directory: resolve(launch.directory, others[0] ?? '.') }
    else if (first === 'export' || first === 'set') launch = withoutVariables({ ...launch, words: others })
    else if (words?.every((word) => /^\w+=/.test(word))) launch = withoutVariables({ ...launch, words })
    else launch = { ...launch, skipped: [...launch.skipped, line] }
  }
  return launch
}

function scriptsIn(directory: string): Readonly<Record<string, string | undefined>> {
  const path = join(directory, 'package.json')
  try {
    const { scripts } = JSON.parse(readFileSync(path, 'utf8'))
    return { ...(existsSync(join(directory, 'server.js')) && { start: 'node server.js' }), ...scripts }
  } catch (cause) {
    throw new DefinitionError(`${path} cannot be read: ${cause}`, { cause })
  }
}

const quoted = /'[^']*'|"(?:\\.|[^"\\])*"|\\./.source

/** Splits a script at `&&` and `;`, and removes its comments. */
function commandsIn(script: string): string[] {
  const code = script.replace(new RegExp(`(${quoted})|(?<=^|[;&]|(?<!\\\\)\\s)#.*`, 'g'), '$1')
  const lines = code.match(new RegExp(`(?:${quoted}|[^&;]|(?<!&)&(?!&))+`, 'g')) ?? []
  const commands = lines.map((line) => line.trim()).filter(Boolean)
  return commands.length > 0 ? commands : ['']
}

/** Fills in `$NAME`, `${NAME}` and `${NAME:-default}`. Returns `undefined` if the line needs more of a shell. */
function wordsOf(line: string, env: Variables): string[] | undefined {
  const variable = /\$(\w+)|\$\{(\w+)(?::?-([^}$]*))?\}/g
  const plain = line.replace(variable, '')
  const hasSubstitution = /[$`]/.test(plain.replace(/'[^']*'/g, ''))
  if (hasSubstitution || /[|&<>()*?'"]/.test(plain.replace(new RegExp(quoted, 'g'), ''))) return undefined
  const fill = (text: string): string =>
    text.replace(variable, (_found, short?: string, long = '', fallback = '') => {
      const name = short ?? long
      return (env[name] ?? (process.env[name] && environmentVariable(name))) || fallback
    })
  const parts = /'[^']*'|\\.|("(?:\\.|[^"\\])*")|([^'"\\]+)/g
  return split(line.replace(parts, (part, inQuotes, bare) => (inQuotes || bare ? fill(part) : part)))
}

/** Moves leading assignments into `env`. */
function withoutVariables(launch: Launch): Launch {
  const [first = '', ...words] = launch.words
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(first) ?? []
  if (name !== undefined) return withoutVariables({ ...launch, words, env: { ...launch.env, [name]: value } })
  const isWrapper = /^(env|cross-env|exec)$/.test(basename(first)) || (first === 'npx' && words[0] === 'cross-env')
  return isWrapper ? withoutVariables({ ...launch, words }) : launch
}

/** The flags of each watcher: those that stand alone, and those that take a value. */
const watcherFlags = {
  node: { alone: /^--watch(-preserve-output)?$/, withValue: /^--watch-(path|kill-signal)$/ },
  tsx: { alone: /^--(no-)?clear-screen$/, withValue: /^--(include|exclude|ignore)$/ },
  'ts-node-dev': {
    alone: /^--(respawn|clear|cls|exit-child|poll|rs|quiet|no-notify|no-deps)$/,
    withValue: /^--(watch|ignore-watch|debounce|interval)$/,
  },
  nodemon: {
    alone: /^(-[qLVIC]|--(quiet|legacy-watch|verbose|no-stdin|no-colou?rs|exitcrash|no-update-notifier))$/,
    withValue: /^(-[wiedsP]|--(watch|ignore|ext|delay|signal|polling-interval))$/,
  },
}

/** The flags of Node.js, tsx and ts-node whose value is a path. */
export const flagWithPath = /^(-r|--require|--import|--loader|--env-file|--env-file-if-exists|-P|--project|--tsconfig)$/

/** Leaves out watchers, which would restart a node that has crashed or has written a file. */
function asNodeCommand(launch: Launch): Launch | undefined {
  const [path = '', ...args] = launch.words.slice(launch.words[0] === 'npx' ? 1 : 0)
  const program = path.replace(/^(\.\/)?node_modules\/\.bin\//, '')
  const command = (...words: string[]): Launch => ({ ...launch, words })
  if (/^ts-node(-esm|-transpile-only)?$/.test(program)) return command('npx', program, ...args)
  if (program === 'node') return command('node', ...withoutWatcher(program, args).flat())
  if (program === 'ts-node-dev') return command('npx', 'ts-node', ...withoutWatcher(program, args).flat())
  if (program === 'tsx')
    return command('npx', 'tsx', ...withoutWatcher(program, args.slice(args[0] === 'watch' ? 1 : 0)).flat())
  if (program !== 'nodemon') return undefined
  const [flags, rest] = withoutWatcher(program, args)
  const [script = ''] = rest
  // These flags choose another program or directory.
  const isPlain = !flags.some((flag) => /^(-x|--exec|--config|--cwd)(=|$)/.test(flag))
  if (!isPlain || !/\.[cm]?[jt]s$/.test(script)) return undefined
  return command(...(script.endsWith('ts') ? ['npx', 'ts-node'] : ['node']), ...flags, ...rest)
}

/** Splits the arguments before the script, and removes the flags of the watcher from the first part. */
function withoutWatcher(
  watcher: keyof typeof watcherFlags,
  args: readonly string[],
): [flags: string[], rest: string[]] {
  const { alone, withValue } = watcherFlags[watcher]
  const flags: string[] = []
  const rest = [...args]
  while (rest[0]?.startsWith('-')) {
    const [name = '', attached] = rest[0].split('=')
    const hasValue = attached === undefined && (withValue.test(name) || flagWithPath.test(name))
    const words = rest.splice(0, hasValue ? 2 : 1)
    if (!alone.test(name) && !withValue.test(name)) flags.push(...words)
  }
  return [flags, rest]
}
