/** Maps places in the code that runs to the source that the user has written. Must be used outside of simulated processes. */
import { readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { pathToFileURL } from 'node:url'
import type { SourceLine } from '../../../interfaces/stacks.ts'
import { pathOfUrl } from './own-code.ts'
import { compiledCode } from './typescript.ts'

export interface Position extends SourceLine {
  readonly column: number
}

export class SourceMaps {
  readonly #maps = new Map<string, { readonly map: SourceMap; readonly url: URL } | undefined>()

  /** Returns `undefined` for code that the compiler has added, such as `__awaiter`. */
  original(position: Position): Position | undefined {
    const { file, line, column, name } = position
    if (!this.#maps.has(file)) this.#maps.set(file, sourceMapOf(file))
    const found = this.#maps.get(file)
    if (found === undefined) return position
    const entry = found.map.findEntry(line - 1, column - 1)
    if (!('originalSource' in entry) || entry.generatedLine !== line - 1) return undefined
    const source = URL.parse(entry.originalSource, found.url.href)
    return source?.protocol === 'file:'
      ? { name, file: pathOfUrl(source.href), line: entry.originalLine + 1, column: entry.originalColumn + 1 }
      : position
  }
}

/** The code that runs for a file. Node.js strips types without moving anything. Throws if the file cannot be read. */
export function codeOf(file: string): string {
  return compiledCode(file) ?? readFileSync(file, 'utf8')
}

/** A missing or damaged map leaves the places in the compiled file. */
function sourceMapOf(file: string): { map: SourceMap; url: URL } | undefined {
  try {
    const link = [...codeOf(file).matchAll(/^\/\/[#@] sourceMappingURL=(\S+)/gm)].at(-1)?.[1]
    if (link === undefined) return undefined
    const isInline = link.startsWith('data:')
    const url = isInline ? pathToFileURL(file) : new URL(link, pathToFileURL(file))
    const json = isInline ? Buffer.from(link.slice(link.indexOf(',') + 1), 'base64') : readFileSync(url)
    const payload = JSON.parse(json.toString())
    return { map: new SourceMap(payload), url: payload.sourceRoot ? new URL(`${payload.sourceRoot}/`, url) : url }
  } catch {
    return undefined
  }
}
