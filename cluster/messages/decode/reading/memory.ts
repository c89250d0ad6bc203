/**
 * Limits the memory of all streams of a run together. Each message has its own limit, but a node can leave one unfinished
 * on any number of connections and streams.
 */
import { Undecodable } from './input.ts'

/** One direction of a connection. */
export interface Holder {
  /** Estimates the memory of its unfinished, undelivered and unanswered messages. */
  heldBytes(): number
  /** Must drop all of them, and stop decoding. */
  giveUp(error: Undecodable): void
}

/** Smaller holders are not counted. They cost no more than their sockets, whose number the system limits. */
const smallBytes = 64 * 2 ** 10

export class DecoderMemory {
  readonly #bytesAtMost: number
  /** What each holder had when it was last counted. */
  readonly #counted = new Map<Holder, number>()
  #total = 0

  constructor(bytesAtMost = 256 * 2 ** 20) {
    this.#bytesAtMost = bytesAtMost
  }

  /** Counts a holder that may have grown. Above the limit, the largest holders are given up. */
  check(holder: Holder): void {
    this.#count(holder)
    if (this.#total <= this.#bytesAtMost) return
    // The others may have shrunk since they were counted.
    for (const each of this.#counted.keys()) this.#count(each)
    for (const [largest] of [...this.#counted].sort(([, a], [, b]) => b - a)) {
      if (this.#total <= this.#bytesAtMost) return
      this.release(largest)
      const why = `the open connections held more than ${this.#bytesAtMost / 2 ** 20} MB of messages`
      largest.giveUp(new Undecodable(why, 'too-large'))
    }
  }

  /** Must be called when the connection is closed. */
  release(holder: Holder): void {
    this.#total -= this.#counted.get(holder) ?? 0
    this.#counted.delete(holder)
  }

  #count(holder: Holder): void {
    const bytes = holder.heldBytes()
    if (bytes < smallBytes) return this.release(holder)
    this.#total += bytes - (this.#counted.get(holder) ?? 0)
    this.#counted.set(holder, bytes)
  }
}
