/**
 * Finds the term in entries that are arrays, such as `[term, command]` or `[index, term, command]`.
 *
 * In a correct store, the term of an entry lies between the `prevTerm` and the `term` of its append. A position is ruled
 * out once it holds anything else. The position of the term is never ruled out, so a value on which all remaining
 * positions agree is the term.
 *
 * The arrays may also have no term, but a number that resembles it, such as the type 1 in term 1. Two checks cover this:
 *
 * 1. A term below the leader's is read only after the position has held the leader's own term in two terms.
 * 2. If the position fails after that, or the leader names another term for an entry that was read, `isMisread` is set.
 */
import type { Fields } from './fields.ts'
import { wholeNumber } from './roles.ts'

type Entry = readonly unknown[]

/** The last entry of an append, as it was read. */
interface End {
  readonly leaderTerm: number
  readonly index: number
  readonly term: number
}

const firstPositions = Array.from({ length: 16 }, (_, at) => at)

export class TermPosition {
  /** Some terms that were returned may be wrong. */
  isMisread = false
  hasArrays = false
  /** The term of an entry stayed unknown, although that of an earlier one was read. */
  hasUnread = false
  /** The position from which a term was last read. */
  position: number | undefined
  #candidates: readonly number[] = firstPositions
  /** The first two terms whose leader sent an entry that was read as its own. */
  readonly #ownTerms = new Set<number>()
  #firstTerm = 1
  /** By follower. */
  readonly #ends = new Map<string, End>()

  /** Must see every append, in order. `undefined` unless it has entries, and all of them are arrays. */
  termsOf(append: Fields, follower: string, firstTerm: number): (number | undefined)[] | undefined {
    const { entries = [], prevIndex = 0, prevTerm = firstTerm - 1, term: leaderTerm = 0 } = append
    this.#firstTerm = firstTerm
    const end = this.#ends.get(follower)
    if (end?.leaderTerm === leaderTerm && end.index === prevIndex && prevTerm >= firstTerm)
      this.isMisread ||= end.term !== prevTerm
    if (entries.length === 0 || !entries.every(Array.isArray)) return undefined

    this.hasArrays = true
    for (const entry of entries) this.#ruleOut(entry, { lowest: prevTerm, highest: leaderTerm })
    this.isMisread ||= this.#isConfirmed && this.#candidates.length === 0
    const agreed = entries.map((entry) => this.#agreedIn(entry))
    if (!this.#isConfirmed && agreed.includes(leaderTerm)) this.#ownTerms.add(leaderTerm)
    const terms = agreed.map((term) => (this.#isConfirmed || term === leaderTerm ? term : undefined))
    const isUnread = (entry: Entry, at: number) => terms[at] === undefined && !this.#isPlaceholder(entry)
    this.hasUnread ||= this.position !== undefined && entries.some(isUnread)
    const term = terms.at(-1)
    if (term !== undefined && term >= firstTerm) {
      this.position = this.#candidates[0]
      this.#ends.set(follower, { leaderTerm, index: prevIndex + entries.length, term })
    }
    return terms
  }

  /** Whether a position has been read, and has not been ruled out since. */
  get isFound(): boolean {
    return this.position !== undefined && this.#candidates.length > 0
  }

  get #isConfirmed(): boolean {
    return this.#ownTerms.size === 2
  }

  #ruleOut(entry: Entry, { lowest, highest }: { lowest: number; highest: number }): void {
    if (this.#isPlaceholder(entry)) return
    this.#candidates = this.#candidates.filter((at) => {
      const value = wholeNumber(entry[at])
      return value !== undefined && lowest <= value && value <= highest
    })
  }

  /** The placeholder of a heartbeat and a forwarded proposal have no term, so they rule out nothing. */
  #isPlaceholder(entry: Entry): boolean {
    return (
      this.#candidates.length > 0 &&
      this.#candidates.every((at) => (wholeNumber(entry[at]) ?? -Infinity) < this.#firstTerm)
    )
  }

  #agreedIn(entry: Entry): number | undefined {
    const [first, ...others] = this.#candidates.map((at) => wholeNumber(entry[at]))
    return others.every((value) => value === first) ? first : undefined
  }
}
