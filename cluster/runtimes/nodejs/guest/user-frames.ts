/** Finds the frames of the user's own files in a stack, and maps them to the source that the user has written. */
import { readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { pathToFileURL } from 'node:url'
import type { SourceLine, Stack } from '../../../system/stacks.ts'
import { builtin } from './internals.ts'
import { functionName, isInPackage, ownCode, pathOfUrl, positionsIn, shownPath } from './own-code.ts'
import { outside } from './replace.ts'
import { compiledCode } from './typescript.ts'

/** The innermost frame is often a helper that sends every message, so its callers matter too. */
const framesAtMost = 5
/** Express and `fetch` each put dozens of frames above those of the program. */
const depth = 80

interface Position extends SourceLine {
  readonly column: number
}

type Overrides = WeakMap<object, (holder: object, sites: NodeJS.CallSite[]) => unknown>

export class UserFrames {
  /** By the script and its positions. A run takes the same few stacks thousands of times. */
  readonly #stacks = new Map<string, Stack | undefined>()
  readonly #isOwn = new Map<string, boolean>()
  readonly #maps = new Map<string, { readonly map: SourceMap; readonly url: URL } | undefined>()

  /** The stack of the code that runs now, with the functions that await it. */
  current(): Stack | undefined {
    return outside(() => {
      const sites = callSites().filter((site) => this.#isOwnFile(site.getFileName() ?? ''))
      const key = sites.map((site) => `${site.getFileName()}:${site.getPosition()}`).join()
      if (!this.#stacks.has(key)) this.#stacks.set(key, stackOf(sites.map((site) => this.#mapped(positionOf(site)))))
      return this.#stacks.get(key)
    })
  }

  /** Node.js has already mapped the frames of TypeScript files. */
  of({ stack = '' }: Error): Stack | undefined {
    const own = positionsIn(String(stack)).filter(({ file }) => this.#isOwnFile(file))
    return outside(() => stackOf(own.map((each) => (/\.[cm]?tsx?$/.test(each.file) ? each : this.#mapped(each)))))
  }

  #isOwnFile(file: string): boolean {
    const isOwn = this.#isOwn.get(file) ?? (/^(file:|\/)/.test(file) && !isInPackage(file) && !ownCode.test(file))
    this.#isOwn.set(file, isOwn)
    return isOwn
  }

  /** Returns `undefined` for code that the compiler has added, such as `__awaiter`. */
  #mapped(position: Position): SourceLine | undefined {
    const { file, line, column, name } = position
    if (!this.#maps.has(file)) this.#maps.set(file, sourceMapOf(file))
    const found = this.#maps.get(file)
    if (found === undefined) return position
    const entry = found.map.findEntry(line - 1, column - 1)
    if (!('originalSource' in entry) || entry.generatedLine !== line - 1) return undefined
    const source = URL.parse(entry.originalSource, found.url.href)
    return source?.protocol === 'file:'
      ? { name, file: pathOfUrl(source.href), line: entry.originalLine + 1 }
      : position
  }
}

/** The program's own `Error.prepareStackTrace` is not called. */
function callSites(): NodeJS.CallSite[] {
  const { overrideStackTrace } = builtin<{ overrideStackTrace: Overrides }>('internal/errors')
  const { stackTraceLimit } = Error
  const holder: { stack?: NodeJS.CallSite[] } = {}
  overrideStackTrace.set(holder, (_holder, sites) => sites)
  Error.stackTraceLimit = depth
  Error.captureStackTrace(holder)
  Error.stackTraceLimit = stackTraceLimit
  return holder.stack ?? []
}

function positionOf(site: NodeJS.CallSite): Position {
  return {
    name: functionName(site.getFunctionName() ?? ''),
    file: pathOfUrl(site.getFileName() ?? ''),
    line: site.getLineNumber() ?? 1,
    column: site.getColumnNumber() ?? 1,
  }
}

/** A bundle contains its packages, which only its source map tells apart. */
function stackOf(frames: readonly (SourceLine | undefined)[]): Stack | undefined {
  const own = frames
    .flatMap((frame) => (frame === undefined || isInPackage(frame.file) ? [] : frame))
    .filter(({ file, line }, at, all) => file !== all[at - 1]?.file || line !== all[at - 1]?.line)
    .slice(0, framesAtMost)
    .map(({ name, file, line }) => ({ ...(name !== undefined && { name }), file: shownPath(file), line }))
  return own.length === 0 ? undefined : own
}

/** A missing or damaged map leaves the frames in the compiled file. */
function sourceMapOf(file: string): { map: SourceMap; url: URL } | undefined {
  try {
    const code = compiledCode(file) ?? readFileSync(file, 'utf8')
    const link = [...code.matchAll(/^\/\/[#@] sourceMappingURL=(\S+)/gm)].at(-1)?.[1]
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
