/**
 * Records which functions of the user's programs run, with V8's precise coverage. It counts no calls and no blocks, which
 * would take half as long again. So it can cover every run, and "never ran" is not a result of sampling.
 *
 * V8 reports each function once, and does not inline it before that. Frequent takes at the start keep the simulation fast.
 */
import { existsSync } from 'node:fs'
import Inspector from 'node:inspector'
import { basename } from 'node:path'
import type { CoveredFile, CoveredFunction } from '../../../interfaces/functions.ts'
import { hostFile } from '../../raft-host.ts'
import { isInPackage, pathOfUrl, shownPath } from './own-code.ts'
import { outside } from './replace.ts'
import { codeOf, type Position, SourceMaps } from './source-maps.ts'

/** A function of the code that runs. */
interface Compiled {
  readonly name: string
  readonly start: number
  readonly end: number
  hasRun: boolean
  /** Its place in the source, once that has been looked up. `undefined` if it has none. */
  place?: (Omit<CoveredFunction, 'hasRun'> & { readonly file: string }) | undefined
}

interface Script {
  readonly lengths: Set<number>
  readonly functions: Map<string, Compiled>
}

const takes = { firstEvents: 20, growth: 1.5 }

/** The coverage must start before the first program of its process, and includes all runs since then. */
export class FunctionCoverage {
  static active: FunctionCoverage | undefined
  readonly #session = new Inspector.Session()
  readonly #scripts = new Map<string, Script>()
  /** The ids of the scripts that have been reported. The first report of each begins with its top level. */
  readonly #known = new Set<string>()
  readonly #maps = new SourceMaps()
  #events = 0
  #nextTake = takes.firstEvents

  static start(): FunctionCoverage {
    FunctionCoverage.active ??= outside(() => new FunctionCoverage())
    return FunctionCoverage.active
  }

  private constructor() {
    this.#session.connect()
    this.#session.post('Profiler.enable')
    this.#session.post('Profiler.startPreciseCoverage', { callCount: false, detailed: false })
  }

  beforeEvent(): void {
    if (++this.#events < this.#nextTake) return
    this.#nextTake *= takes.growth
    outside(() => this.#take())
  }

  /** The coverage of the sources behind these files. */
  of(files: Iterable<string>): CoveredFile[] {
    return outside(() => {
      this.#take()
      return [...files].flatMap((file) => this.#sourcesOf(file))
    })
  }

  /** A session in this thread responds at once. */
  #take(): void {
    this.#session.post('Profiler.takePreciseCoverage', (_error, taken) => {
      for (const script of taken?.result ?? []) if (/^(file:|\/)/.test(script.url)) this.#add(script)
    })
  }

  #add({ url, scriptId, functions }: Inspector.Profiler.ScriptCoverage): void {
    if (isInPackage(url)) return
    const file = pathOfUrl(url)
    const script: Script = this.#scripts.getOrInsertComputed(file, () => ({ lengths: new Set(), functions: new Map() }))
    for (const { functionName: name, ranges } of functions) {
      const { startOffset: start = 0, endOffset: end = 0, count = 0 } = ranges[0] ?? {}
      const isTopLevel = !this.#known.has(scriptId) && start === 0 && name === ''
      this.#known.add(scriptId)
      if (isTopLevel) script.lengths.add(end)
      // V8 makes functions such as `<instance_members_initializer>` by itself.
      if (isTopLevel || name.startsWith('<')) continue
      const compiled = script.functions.getOrInsert(`${start} ${end}`, { name, start, end, hasRun: false })
      compiled.hasRun ||= count > 0
    }
  }

  /** A bundle has several sources. */
  #sourcesOf(file: string): CoveredFile[] {
    const script = this.#scripts.get(file)
    if (script === undefined || !existsSync(file)) return []
    const all = [...script.functions.values()]
    const unplaced = all.filter((each) => !('place' in each))
    const positionAt = unplaced.length === 0 ? undefined : positionsIn(file, script)
    for (const each of unplaced) each.place = positionAt && this.#placeOf(each, positionAt)
    const placed = all.flatMap(({ place, hasRun }) => (place ? { ...place, hasRun } : []))
    return [...Map.groupBy(placed, (each) => each.file)].map(([source, functions]) => ({
      file: shownPath(source),
      compiled: shownPath(file),
      lengths: [...script.lengths],
      functions: functions.map(({ file: _file, ...others }) => others),
    }))
  }

  #placeOf({ name, start, end }: Compiled, positionAt: (offset: number) => Position): Compiled['place'] {
    const [first, last] = [start, end - 1].map((offset) => this.#maps.original(positionAt(offset)))
    if (first === undefined || isInPackage(first.file) || basename(first.file) === hostFile) return undefined
    const { file, line, column } = first
    // A function that a bundler has added, such as the getter of an export, has no extent in the source.
    if (last?.line === line && last.column === column) return undefined
    return {
      file,
      ...(name && { name }),
      line,
      column,
      endLine: last?.file === file ? Math.max(line, last.line) : line,
    }
  }
}

function positionsIn(file: string, { lengths }: Script): (offset: number) => Position {
  const text = codeOf(file)
  // Only the loader of CommonJS keeps a byte order mark.
  const code = lengths.has(text.length) ? text : text.replace(/^\uFEFF/, '')
  const starts = [0, ...Array.from(code.matchAll(/\n/g), ({ index }) => index + 1)]
  return (offset) => {
    const line = starts.findLastIndex((start) => start <= offset)
    return { file, line: line + 1, column: offset - (starts[line] ?? 0) + 1 }
  }
}
