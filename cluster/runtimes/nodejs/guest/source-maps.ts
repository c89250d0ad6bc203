/** Maps places in the code that runs to the source that the user has written. Must be used outside of simulated processes. */
import { readFileSync, statSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { SourceLine } from '../../../interfaces/stacks.ts'
import { compiledCode } from './typescript.ts'

export interface Position extends SourceLine {
  readonly column: number
}

interface Loaded {
  readonly map: SourceMap
  /** The file behind each name in the map. A name without an entry stands for code that the bundler has added. */
  readonly files: ReadonlyMap<string, string>
}

export class SourceMaps {
  readonly #maps = new Map<string, Loaded | undefined>()

  /** Returns `undefined` for code that the compiler has added, such as `__awaiter`. */
  original(position: Position): Position | undefined {
    const { file, line, column, name } = position
    if (!this.#maps.has(file)) this.#maps.set(file, sourceMapOf(file))
    const found = this.#maps.get(file)
    if (found === undefined) return position
    const entry = found.map.findEntry(line - 1, column - 1)
    if (!('originalSource' in entry) || entry.generatedLine !== line - 1) return undefined
    const source = found.files.get(entry.originalSource)
    if (source === undefined) return undefined
    return { name, file: source, line: entry.originalLine + 1, column: entry.originalColumn + 1 }
  }
}

/** The code that runs for a file. Node.js strips types without moving anything. Throws if the file cannot be read. */
export function codeOf(file: string): string {
  return compiledCode(file) ?? readFileSync(file, 'utf8')
}

/** A missing or damaged map leaves the places in the compiled file. */
function sourceMapOf(file: string): Loaded | undefined {
  try {
    const link = [...codeOf(file).matchAll(/^\/\/[#@] sourceMappingURL=(\S+)/gm)].at(-1)?.[1]
    if (link === undefined) return undefined
    const isInline = link.startsWith('data:')
    const url = isInline ? pathToFileURL(file) : new URL(link, pathToFileURL(file))
    const json = isInline ? Buffer.from(link.slice(link.indexOf(',') + 1), 'base64') : readFileSync(url)
    const payload = JSON.parse(json.toString())
    const files = filesOf(payload, url)
    return files.size === 0 ? undefined : { map: new SourceMap(payload), files }
  } catch {
    return undefined
  }
}

function filesOf({ sourceRoot, sources }: { sourceRoot?: string; sources: string[] }, url: URL): Map<string, string> {
  const directory = dirname(fileURLToPath(url))
  const files = new Map<string, string>()
  for (const source of sources) {
    const name = sourceRoot && !URL.canParse(source) ? `${sourceRoot.replace(/\/$/, '')}/${source}` : source
    const resolved = URL.parse(name, url.href)
    const named = resolved?.protocol === 'file:' && resolved.host === '' ? fileURLToPath(resolved) : undefined
    const file = named !== undefined && isFile(named) ? named : (fileAbove(directory, name) ?? named)
    if (file !== undefined) files.set(source, file)
  }
  return files
}

/**
 * Bundlers name a source relative to a root that the map does not state, and put up to two parts before it:
 * `webpack://@scope/name/./src/a.ts?3f2a`, `turbopack:///[project]/src/a.ts`, `/__parcel_source_root/src/a.ts`. That root is
 * the nearest directory above the map that has the file.
 */
function fileAbove(directory: string, name: string): string | undefined {
  if (!/^([\w-]+:\/)?\//.test(name)) return undefined
  const path = name.replace(/^([\w-]+:)?\/+|\?.*$/g, '')
  const parts = path.split('/')
  const dots = parts.findIndex((part) => part === '.' || part === '..')
  const starts = dots >= 0 ? [dots] : parts[0]?.startsWith('@') ? [0, 2] : [0, 1]
  for (let root = directory; ; root = dirname(root)) {
    const file = starts.map((start) => join(root, ...parts.slice(start))).find(isFile)
    if (file !== undefined || root === dirname(root)) return file
  }
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile()
  } catch {
    return false
  }
}
