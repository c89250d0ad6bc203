/**
 * Bounds how far the requests of one leader may have confirmed the log of one follower. A reply on a one-way stream does not
 * name its request, so the bound leaves out only the requests that the follower cannot have accepted. A request fits its log if:
 *
 * - it follows an entry that a fitting request has confirmed, in whichever order the two arrived, or
 * - the follower may hold its previous entry from another source than this leader's requests.
 *
 * A pipelining leader sends on after a refusal, so the end of its last request would be no useful bound.
 */
import type { RaftMessage } from '../../messages/raft/reader.ts'
import type { Position } from './leader-log.ts'

/** Beyond these limits the bound only gets looser. */
const openAtMost = 256
const introducedAtMost = 10_000

/** Whether the follower may hold an entry, if all that it has ever received counts. */
export type MayHold = (entry: Position) => boolean

export class Reach {
  #index: number
  /** The request that ends at `#index`. */
  #request: RaftMessage | undefined
  /** The requests that end beyond `#index`, and have not fitted so far. */
  #open: RaftMessage[] = []
  /** The indexes above `#index` at which only the requests of this leader have brought their entries. */
  readonly #introduced = new Set<number>()

  constructor(index = Number.NEGATIVE_INFINITY) {
    this.#index = index
  }

  /** Must be called before `mayHold` knows the entries of this append. */
  appendDelivered(append: RaftMessage, mayHold: MayHold): void {
    const { prevIndex } = append.fields
    if (prevIndex === undefined || this.#fits(append, mayHold)) return this.confirm(endOf(append), append)
    for (const [at, term] of append.entryTerms.entries()) {
      const index = prevIndex + 1 + at
      if (term !== undefined && this.#introduced.size < introducedAtMost && !mayHold({ index, term }))
        this.#introduced.add(index)
    }
    const oldest = this.#open.push(append) > openAtMost ? this.#open.shift() : undefined
    if (oldest) this.confirm(endOf(oldest), oldest)
  }

  /** A snapshot needs no previous entry. */
  confirm(index: number, request?: RaftMessage): void {
    if (index < this.#index) return
    this.#index = index
    this.#request = request
    if (this.#open.length > 0) this.#open = this.#open.filter((append) => endOf(append) > index)
  }

  /** Another node has sent entries or a snapshot, which may be the same as those of this leader. */
  otherDelivered(): void {
    this.#introduced.clear()
  }

  /** The highest index that may be confirmed, and the request that ends there. */
  bound(mayHold: MayHold): { readonly index: number; readonly request: RaftMessage | undefined } {
    for (const append of this.#open.toSorted((a, b) => (a.fields.prevIndex ?? 0) - (b.fields.prevIndex ?? 0)))
      if (this.#fits(append, mayHold)) this.confirm(endOf(append), append)
    if (this.#open.length === 0) this.#introduced.clear()
    return { index: this.#index, request: this.#request }
  }

  /** Whether the follower may hold an entry without having accepted it from this leader. */
  mayHaveHad(entry: Position, mayHold: MayHold): boolean {
    return mayHold(entry) && !this.#introduced.has(entry.index)
  }

  #fits({ fields: { prevIndex: index = 0, prevTerm: term } }: RaftMessage, mayHold: MayHold): boolean {
    return index <= this.#index || term === undefined || this.mayHaveHad({ index, term }, mayHold)
  }
}

function endOf({ fields, entryTerms }: RaftMessage): number {
  return (fields.prevIndex ?? 0) + entryTerms.length
}
