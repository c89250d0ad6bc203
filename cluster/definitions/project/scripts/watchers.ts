/** Turns the last command of a script into a plain Node.js command. A watcher would restart a node that has crashed. */
import { existsSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { manifestAbove } from './package-manager.ts'
import { type Invocation, NotRecordable } from './recorder.ts'

/** The programs that a script may end in. */
export const nodeOrWatcher = /^(node(js|mon)?|tsx|ts-node(-esm|-transpile-only|-dev)?)$/

/** The flags of Node.js, tsx and ts-node whose value is a path. */
export const flagWithPath = /^(-r|--require|--import|--loader|--env-file|--env-file-if-exists|-P|--project|--tsconfig)$/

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

/** The settings of nodemon that concern only its watching. */
const watchSetting = /^(watch|ignore(Root)?|ext|delay|verbose|quiet|restartable|legacyWatch|signal|colours|\$schema)$/

/** Throws `NotRecordable` if the command runs another program. */
export function nodeCommandOf({ directory, words }: Invocation): string[] {
  const [path = '', ...args] = words[0] === 'npx' ? words.slice(words.findIndex(isNpxTool)) : words
  const program = basename(path)
  if (!nodeOrWatcher.test(program)) throw new NotRecordable(`it ends in ${program}, and not in a Node.js command`)
  if (program === 'ts-node-dev') return ['npx', 'ts-node', ...withoutWatcher(program, args).flat()]
  if (program.startsWith('ts-node')) return ['npx', program, ...args]
  if (program === 'tsx')
    return ['npx', 'tsx', ...withoutWatcher(program, args.slice(args[0] === 'watch' ? 1 : 0)).flat()]
  const [flags, rest] = withoutWatcher(program === 'nodemon' ? program : 'node', args)
  if (flags.some((flag) => /^--run(=|$)/.test(flag))) throw new NotRecordable('it ends in node --run')
  if (program !== 'nodemon') return [path.startsWith('/') ? path : 'node', ...flags, ...rest]
  const [script = ''] = rest
  const isConfigured =
    flags.some((flag) => /^(-x|--exec|--config|--cwd)(=|$)/.test(flag)) ||
    nodemonSettings(directory).some((name) => !watchSetting.test(name))
  if (isConfigured || !/\.[cm]?[jt]s$/.test(script)) throw new NotRecordable('nodemon chooses its command')
  return [...(script.endsWith('ts') ? ['npx', 'ts-node'] : ['node']), ...flags, script, ...forProgram(rest.slice(1))]
}

/** nodemon takes its flags after the script too, up to `--`. */
function forProgram([word, ...others]: readonly string[]): string[] {
  if (word === undefined || word === '--') return others
  const { alone, withValue } = watcherFlags.nodemon
  if (withValue.test(word)) return forProgram(others.slice(1))
  return [...(alone.test(word) ? [] : [word]), ...forProgram(others)]
}

/** Whether a word of an `npx` command names the tool. */
export function isNpxTool(word: string): boolean {
  return !/^(npx|-y|--yes|--no|--no-install|--)$/.test(word)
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

function nodemonSettings(directory: string): string[] {
  const file = join(directory, 'nodemon.json')
  if (!existsSync(file)) return Object.keys(manifestAbove(directory).nodemonConfig ?? {})
  return Array.from(readFileSync(file, 'utf8').matchAll(/"([^"]*)"\s*:/g), ([, name = '']) => name)
}
