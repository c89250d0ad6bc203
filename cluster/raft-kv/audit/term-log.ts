/** The terms of a log's entries. Entries of the same term follow each other, so only the first of each run is stored. */
import type { LogPosition } from '../raft/message.ts'
import type { TermRuns } from './events.ts'

interface Run {
  readonly from: number
  readonly term: number
}

interface Beginning extends LogPosition {
  readonly previousTerm: number
}

export class TermLog {
  /** The log begins after this position. */
  #base: LogPosition
  #runs: Run[] = []
  #last: number

  constructor(base: LogPosition = { index: 0, term: 0 }, terms: TermRuns = []) {
    this.#base = { index: base.index, term: base.term }
    this.#last = base.index
    this.write(base.index + 1, terms)
  }

  get base(): LogPosition {
    return this.#base
  }
  get last(): number {
    return this.#last
  }

  /** The term at an index from `base` to the end of the log; `undefined` elsewhere. */
  termAt(index: number): number | undefined {
    if (index === this.#base.index) return this.#base.term
    if (index < this.#base.index || index > this.#last) return undefined
    return this.#runs[this.#runAfter(index) - 1]?.term
  }

  /** Where a new term begins in entries that are written from `index` on, and the term before. Skips unknown ones. */
  beginnings(index: number, terms: TermRuns): readonly Beginning[] {
    const beginnings: Beginning[] = []
    let previousTerm = index - 1 > this.#last ? 0 : this.termAt(index - 1)
    let next = index
    for (const [term, count] of terms) {
      if (previousTerm !== undefined && previousTerm !== term) beginnings.push({ term, index: next, previousTerm })
      previousTerm = term
      next += count
    }
    return beginnings
  }

  /** Replaces all entries from `index` on. Term 0 fills a gap. */
  write(index: number, terms: TermRuns): void {
    while ((this.#runs.at(-1)?.from ?? 0) >= index) this.#runs.pop()
    if (index > this.#last + 1) this.#add(this.#last + 1, 0)
    let next = index
    for (const [term, count] of terms) {
      this.#add(next, term)
      next += count
    }
    this.#last = next - 1
  }

  /** Adds the entries that another log has after the end of this one, up to `upTo`. */
  extend(other: TermLog, upTo: number): void {
    while (this.#last < upTo) {
      const from = this.#last + 1
      this.#add(from, other.termAt(from) ?? 0)
      this.#last = Math.min(other.#changeAfter(from) - 1, upTo)
    }
  }

  /** The first index up to `upTo` at which both logs have an entry and the terms differ, or that this log lacks. */
  firstDifference(other: TermLog, upTo: number): number | undefined {
    const from = Math.max(this.#base.index, other.#base.index, 1)
    return this.#firstWhere(other, from, Math.min(upTo, other.#last), (mine, theirs) => mine !== theirs)
  }

  /** The first index from `from` to `upTo` at which both logs have an entry of a known term, and the terms differ. */
  firstConflict(other: TermLog, from: number, upTo: number): number | undefined {
    return this.#firstWhere(other, from, upTo, (mine, theirs) => Boolean(mine && theirs) && mine !== theirs)
  }

  copy(): TermLog {
    const copy = new TermLog(this.#base)
    copy.#runs = [...this.#runs]
    copy.#last = this.#last
    return copy
  }

  /** Looks only where a run of one of the logs begins or ends, so a wide range costs no more than a narrow one. */
  #firstWhere(
    other: TermLog,
    from: number,
    upTo: number,
    matches: (mine: number | undefined, theirs: number | undefined) => boolean,
  ): number | undefined {
    for (let index = from; index <= upTo; index = Math.min(this.#changeAfter(index), other.#changeAfter(index))) {
      if (matches(this.termAt(index), other.termAt(index))) return index
    }
    return undefined
  }

  /** The first index after `index` at which `termAt` may give another answer. */
  #changeAfter(index: number): number {
    if (index < this.#base.index) return this.#base.index
    if (index === this.#base.index) return index + 1
    if (index > this.#last) return Number.POSITIVE_INFINITY
    return this.#runs[this.#runAfter(index)]?.from ?? this.#last + 1
  }

  /** The position of the first run that begins after `index`. */
  #runAfter(index: number): number {
    let at = this.#runs.length
    while (at > 0 && (this.#runs[at - 1]?.from ?? 0) > index) at--
    return at
  }

  #add(from: number, term: number): void {
    if (this.#runs.at(-1)?.term !== term) this.#runs.push({ from, term })
  }
}
