/** Makes a command that was written for the project's directory work in the directory of a node. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { possiblePaths } from '../shell-text.ts'
import { directoryWith } from './scripts/package-manager.ts'
import type { Invocation, Variables } from './scripts/recorder.ts'
import { flagWithPath } from './scripts/watchers.ts'
import { withSearchPath } from './search-paths.ts'

interface Place {
  readonly directory: string
  /** The `files` of the node, which hide those of the project. */
  readonly written: Readonly<Record<string, string>>
}

/** The programs whose flags are those of Node.js. */
export const nodeProgram = /^(node(js)?|tsx|ts-node(-[\w-]+)?)$/

/**
 * Replaces each word that names a file of the project by the full path of that file. This makes `python3 store.py` work,
 * and `sh -c 'exec python3 store.py'`.
 */
export function withProjectPaths({ directory, env, words }: Invocation, written: Place['written']): string[] {
  return withTsconfig(withPaths(words, { directory, written }), env)
}

/** The same for the modules that a script loads through `NODE_OPTIONS`. */
export function withPathsInOptions({ directory, env }: Invocation): Variables {
  const full = (path: string): string => JSON.stringify(resolve(directory, path))
  const flags = env.NODE_OPTIONS?.replace(/(?<=(?:^| )(?:-r|--require|--import|--loader)[ =])\.\.?\/\S+/g, full)
  return flags === undefined ? env : { ...env, NODE_OPTIONS: flags }
}

/** The words after the script of a Node.js command, or after any other program. */
export function argumentsOf(command: readonly string[]): string[] {
  return command.slice((nodeWordsIn(command)?.script ?? 0) + 1)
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

function withPaths(command: readonly string[], { directory, written }: Place): string[] {
  const full = (word: string, find = fileAt): string =>
    (Object.hasOwn(written, word.replace(/^\.\//, '')) ? undefined : find(resolve(directory, word))) ?? word
  const inShell = (line: string): string => {
    const before: string[] = []
    // A search path may or may not be within quotes, so it can take only a directory that needs none.
    const isPlain = !/[\s'"`$\\();&|<>]/.test(directory)
    return line.replace(possiblePaths, (word) => {
      const replaced = isPlain ? withSearchPath(full(word), before, directory) : full(word)
      before.push(word)
      return replaced
    })
  }
  const words = command.map((word, at) =>
    command[at - 1] === '-c' ? inShell(word) : withSearchPath(full(word), command.slice(0, at), directory),
  )
  const node = nodeWordsIn(command)
  if (node === undefined) return words
  if (node.script < words.length) words[node.script] = full(words[node.script] ?? '', moduleAt)
  for (const at of node.flags) {
    const [, flag = '', attached] = /^([^=]*)(?:=(.*))?$/s.exec(words[at] ?? '') ?? []
    const value = attached ?? words[at + 1]
    if (!flagWithPath.test(flag) || value === undefined) continue
    const path = full(value, /^\.\.?\//.test(value) ? moduleAt : fileAt)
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
function withTsconfig(words: string[], env: Variables): string[] {
  const script = words[nodeWordsIn(words)?.script ?? -1] ?? ''
  const isNeeded = words.some((word) => /(^|=)(tsconfig-paths|ts-node)\/(register|esm)/.test(word))
  const isChosen = words.some((word) => /^(TS_NODE_PROJECT=|-P$|--project\b)/.test(word))
  if (!isNeeded || isChosen || (env.TS_NODE_PROJECT ?? process.env.TS_NODE_PROJECT) || !isAbsolute(script)) return words
  const directory = directoryWith('tsconfig.json', dirname(script))
  if (directory === undefined) return words
  return ['env', `TS_NODE_PROJECT=${join(directory, 'tsconfig.json')}`, ...words.slice(words[0] === 'env' ? 1 : 0)]
}
