/** What the messages of one leader reveal of its log. */
import type { RaftMessage } from '../../messages/raft/reader.ts'

export interface Position {
  readonly index: number
  readonly term: number
}

export interface Shown extends Position {
  readonly message: RaftMessage
}

export function entryText({ index, term }: Position): string {
  return `entry ${index} of term ${term}`
}

export class LeaderLog {
  /** The lowest and the highest entry that was seen of each term. Terms never fall in a log, so all between have that term. */
  readonly #runs: { low: Shown; high: Shown }[] = []

  /** Returns whether the entry is new, or else an earlier one that contradicts it. */
  add(index: number, term: number, message: RaftMessage): boolean | Shown {
    let own: { low: Shown; high: Shown } | undefined
    for (const run of this.#runs) {
      const { low, high } = run
      if (low.term < term && high.index >= index) return high
      if (low.term > term && low.index <= index) return low
      if (low.term === term) own = run
    }
    if (own !== undefined && own.low.index <= index && index <= own.high.index) return false
    const shown = { index, term, message }
    if (own === undefined) this.#runs.push({ low: shown, high: shown })
    else if (index < own.low.index) own.low = shown
    else own.high = shown
    return true
  }

  /** The term of the first known entry from `index` on. */
  firstTermFrom(index: number): { readonly term: number; readonly isAtIndex: boolean } | undefined {
    let first: Shown | undefined
    for (const { low, high } of this.#runs) {
      if (high.index >= index && (first === undefined || low.term < first.term)) first = low
    }
    return first && { term: first.term, isAtIndex: first.index <= index }
  }
}
