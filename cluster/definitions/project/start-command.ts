/** Makes a start command that was written for the project's directory work in the directory of a node. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { warn } from '../../base/warnings.ts'
import type { CommandLine } from '../definition.ts'
import { directoryWith, flagWithPath, scriptLaunch, withPackageDirectory } from './package-scripts.ts'

interface Place {
  /** That of the definition. */
  readonly directory: string
  /** The `files` of the node, which hide those of the project. */
  readonly written: Readonly<Record<string, string>>
}

/** The programs whose flags are those of Node.js. */
export const nodeProgram = /^(node(js)?|tsx|ts-node(-[\w-]+)?)$/

const onlyLastCommand =
  'faultline runs only the last command of the script in `start`. Run this yourself, also after each change of the code'
const sharedDirectory =
  "The script in `start` does not end in a plain Node.js command, so the package manager runs it. All nodes then share the project's directory. Pass them {dir} for their data."

/** Each is given once, although all starts of all nodes come here. */
const warnings = new Set<string>()

/**
 * Replaces each word that names a file of the project by the full path of that file. This makes `python3 store.py` work,
 * and `sh -c 'exec python3 store.py'`. A script of `package.json` is replaced by its command.
 */
export function commandInProject(command: CommandLine, place: Place): CommandLine {
  const launch = scriptLaunch(command.map(String), place.directory)
  if (launch === undefined) {
    const managed = withPackageDirectory(command.map(String), place.directory)
    if (managed) warnOnce(sharedDirectory)
    return managed ?? withTsconfig(withPaths(command, place))
  }
  const { directory, env, skipped, words } = launch
  if (skipped.length > 0) warnOnce(`${onlyLastCommand}: ${skipped.join(' && ')}`)
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
  const all = [...(variables.length > 0 ? ['env', ...variables] : []), ...words]
  return withTsconfig(withPaths(all, { ...place, directory }))
}

/** The positions of the script of a Node.js command, and of the flags before it. */
export function nodeWordsIn(words: readonly string[]): { script: number; flags: number[] } | undefined {
  const program = words.findIndex((word) => !/^(\w+=.*|(.*\/)?(env|cross-env|npx)|-y|--yes|--no-install)$/s.test(word))
  if (!nodeProgram.test(basename(words[program] ?? ''))) return undefined
  const flags = []
  let at = program + 1
  for (; words[at]?.startsWith('-'); at += flagWithPath.test(words[at] ?? '') ? 2 : 1) flags.push(at)
  return { script: at, flags }
}

function warnOnce(text: string): void {
  if (!warnings.has(text)) warn(text)
  warnings.add(text)
}

function withPaths(command: CommandLine, { directory, written }: Place): CommandLine {
  const full = <Word>(word: Word, find = fileAt): Word | string =>
    (Object.hasOwn(written, String(word).replace(/^\.\//, '')) ? undefined : find(resolve(directory, String(word)))) ??
    word
  const words = command.map((word, at) =>
    command[at - 1] === '-c' ? String(word).replace(/[^\s'"();&|<>]+/g, (each) => full(each)) : full(word),
  )
  const node = nodeWordsIn(command.map(String))
  if (node === undefined) return words
  if (node.script < words.length) words[node.script] = full(words[node.script] ?? '', moduleAt)
  for (const at of node.flags) {
    const [, flag = '', attached] = /^([^=]*)(?:=(.*))?$/s.exec(String(words[at])) ?? []
    const value = attached ?? words[at + 1]
    if (!flagWithPath.test(flag) || value === undefined) continue
    const path = full(value, /^\.\.?\//.test(String(value)) ? moduleAt : fileAt)
    if (attached === undefined) words[at + 1] = path
    else words[at] = `${flag}=${path}`
  }
  return words
}

function fileAt(path: string): string | undefined {
  return existsSync(path) && statSync(path).isFile() ? path : undefined
}

/** The file that Node.js runs for `dist/main` or `.`. */
function moduleAt(path: string): string | undefined {
  const manifest = fileAt(join(path, 'package.json'))
  const main = manifest && /"main"\s*:\s*"([^"]+)"/.exec(readFileSync(manifest, 'utf8'))?.[1]
  const endings = ['', '.js', '.ts', '/index.js', '/index.ts']
  return [...(main ? [join(path, main)] : []), path].flatMap((base) => endings.map((each) => base + each)).find(fileAt)
}

/** These modules look for `tsconfig.json` only from the working directory upwards. */
function withTsconfig(command: CommandLine): CommandLine {
  const words = command.map(String)
  const script = words[nodeWordsIn(words)?.script ?? -1] ?? ''
  const isNeeded = words.some((word) => /(^|=)(tsconfig-paths|ts-node)\/(register|esm)/.test(word))
  const isChosen = words.some((word) => /^(TS_NODE_PROJECT=|-P$|--project\b)/.test(word))
  if (!isNeeded || isChosen || 'TS_NODE_PROJECT' in process.env || !isAbsolute(script)) return command
  const directory = directoryWith('tsconfig.json', dirname(script))
  if (directory === undefined) return command
  return ['env', `TS_NODE_PROJECT=${join(directory, 'tsconfig.json')}`, ...command.slice(words[0] === 'env' ? 1 : 0)]
}
