/** The functions of the user's store that no simulated run of a campaign has called, and `lcov.info`. */
import type { CoveredFile, CoveredFunction } from '../../../cluster/interfaces/functions.ts'
import { type SourceLine, sourceText } from '../../../cluster/interfaces/stacks.ts'
import { count, plural } from '../../format/figures.ts'

export const lcovFile = 'lcov.info'

export interface FunctionSummary {
  /** The simulated runs. Each of them was covered. */
  readonly runs: number
  /** The functions in the files that the nodes have loaded, without those inside a function that never ran. */
  readonly total: number
  readonly neverRanCount: number
  /** Named functions come first, and then long ones. The list has a limit, which `lcov.info` does not. */
  readonly neverRan: readonly SourceLine[]
  /** The files that were edited during the campaign, and are left out. Absent if there are none. */
  readonly edited?: readonly string[]
}

interface Merged {
  /** By the file that was loaded. */
  readonly lengths: Map<string, number>
  isEdited: boolean
  readonly functions: Map<string, CoveredFunction>
}

const listedAtMost = 200

/** Its results do not depend on the order of the runs. */
export class FunctionTally {
  readonly #files = new Map<string, Merged>()
  #runs = 0

  add(covered: readonly CoveredFile[]): void {
    this.#runs++
    for (const { file, compiled, lengths, functions } of covered) {
      const merged = this.#files.getOrInsert(file, { lengths: new Map(), isEdited: false, functions: new Map() })
      for (const length of lengths) merged.isEdited ||= length !== merged.lengths.getOrInsert(compiled, length)
      for (const each of functions) {
        const key = `${each.line}:${each.column} ${each.name}`
        if (!merged.functions.get(key)?.hasRun) merged.functions.set(key, each)
      }
    }
  }

  /** `undefined` if no function of the user was seen. */
  summary(): FunctionSummary | undefined {
    if (this.#files.size === 0) return undefined
    const all = this.#sorted().flatMap(([file, functions]) => functions.map((each) => ({ ...each, file })))
    const lengthOf = ({ line, endLine }: CoveredFunction): number => endLine - line
    const neverRan = all
      .filter(({ hasRun }) => !hasRun)
      .sort((a, b) => Number(!a.name) - Number(!b.name) || lengthOf(b) - lengthOf(a))
    const edited = [...this.#files].flatMap(([file, { isEdited }]) => (isEdited ? file : [])).sort()
    return {
      runs: this.#runs,
      total: all.length,
      neverRanCount: neverRan.length,
      neverRan: neverRan.slice(0, listedAtMost).map(({ name, file, line }) => ({ ...(name && { name }), file, line })),
      ...(edited.length > 0 && { edited }),
    }
  }

  lcov(): string {
    return this.#sorted()
      .flatMap(([file, functions]) => [
        `SF:${file}`,
        ...functionRecords(functions),
        ...lineRecords(functions),
        'end_of_record',
      ])
      .map((record) => `${record.replace(/[\r\n]/g, ' ')}\n`)
      .join('')
  }

  #sorted(): [file: string, functions: CoveredFunction[]][] {
    return [...this.#files]
      .filter(([, { isEdited }]) => !isEdited)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([file, { functions }]) => [
        file,
        [...functions.values()].sort((a, b) => a.line - b.line || a.column - b.column),
      ])
  }
}

/** `12 of 140 functions never ran in 300 simulated runs`. */
export function functionsHeading({ neverRanCount, total, runs }: FunctionSummary): string {
  const share =
    neverRanCount === 0 ? `All ${count(total)} functions` : `${count(neverRanCount)} of ${count(total)} functions never`
  return `${share} ran in ${plural(runs, 'simulated run')}`
}

/** The first functions, and the number of the others. */
export function neverRanTexts({ neverRan, neverRanCount, edited = [] }: FunctionSummary, most = Infinity): string[] {
  const shown = neverRan.slice(0, most).map((each) => sourceText({ name: 'a callback', ...each }))
  return [
    ...shown,
    ...(neverRanCount > shown.length ? [`${count(neverRanCount - shown.length)} more in ${lcovFile}`] : []),
    ...edited.map((file) => `${file} was edited during the campaign, and is left out`),
  ]
}

/** A name identifies its function within a file, and ends at a comma. */
function functionRecords(functions: readonly CoveredFunction[]): string[] {
  const byName = Map.groupBy(functions, ({ name }) => name)
  const nameOf = ({ name, line, column }: CoveredFunction): string =>
    (name && byName.get(name)?.length === 1 ? name : `${name ?? 'anonymous'}@${line}:${column}`).replaceAll(',', ' ')
  return [
    ...functions.map((each) => `FN:${each.line},${nameOf(each)}`),
    ...functions.map((each) => `FNDA:${Number(each.hasRun)},${nameOf(each)}`),
    `FNF:${functions.length}`,
    `FNH:${functions.filter(({ hasRun }) => hasRun).length}`,
  ]
}

/**
 * Lists the first line of each function, without which `genhtml` rejects the file, and the body of one that did not run.
 * The last line of an anonymous function is left out, as it may also belong to the statement around it.
 */
function lineRecords(functions: readonly CoveredFunction[]): string[] {
  const hits = new Map<number, number>()
  for (const { name, line, endLine } of functions.filter(({ hasRun }) => !hasRun)) {
    const lastLine = name === undefined ? Math.max(line, endLine - 1) : endLine
    for (let at = line; at <= lastLine; at++) hits.set(at, 0)
  }
  for (const { line } of functions.filter(({ hasRun }) => hasRun)) hits.set(line, 1)
  const lines = [...hits].sort(([a], [b]) => a - b)
  return [
    ...lines.map(([line, hit]) => `DA:${line},${hit}`),
    `LF:${lines.length}`,
    `LH:${lines.filter(([, hit]) => hit > 0).length}`,
  ]
}
