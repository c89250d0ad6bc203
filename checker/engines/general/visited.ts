/** The memory of the general search. If it exceeds its limit, it forgets all configurations. */
import { mixed } from '../../base/data/plain-data.ts'
import type { Configuration, Trail } from './configuration.ts'
import { doubled, HashIndex, noEntry } from './hash-index.ts'
import type { Item } from './item.ts'
import type { Pending } from './pending.ts'

/** The approximate size of a configuration without its words. Tables are between half full and full. */
const bytesEach = 48
const bytesPerWord = 8
/** Even with little memory, the latest configurations are kept. */
const leastBytes = 2 ** 15

export class Visited {
  readonly #pending: Pending
  readonly #maxBytes: number
  #index = new HashIndex()
  /** For each configuration: `passed`, `state` and the indexes of the open operations. */
  #words = new Int32Array(16)
  /** Configuration n has the words from `starts[n]` to `starts[n + 1]`. */
  #starts = new Int32Array(16)
  #used: (Trail | undefined)[] = []

  constructor(pending: Pending, maxBytes: number) {
    this.#pending = pending
    this.#maxBytes = Math.max(leastBytes, maxBytes)
  }

  get bytes(): number {
    const { size } = this.#index
    return size * bytesEach + (this.#starts[size] ?? 0) * bytesPerWord
  }

  /** Adds a configuration, unless a visited one covers it. Returns whether it was added. */
  add(configuration: Configuration): boolean {
    const hash = hashOf(configuration)
    for (let entry = this.#index.first(hash); entry !== noEntry; entry = this.#index.next(entry)) {
      if (this.#covers(entry, configuration)) return false
    }
    if (this.bytes > this.#maxBytes) {
      this.#index = new HashIndex()
      this.#used = []
    }
    const { passed, state, open, used } = configuration
    const entry = this.#index.add(hash)
    let at = this.#starts[entry] ?? 0
    while (at + 2 + open.length > this.#words.length) this.#words = doubled(this.#words)
    if (entry + 1 === this.#starts.length) this.#starts = doubled(this.#starts)
    const words = this.#words
    words[at++] = passed
    words[at++] = state
    for (let place = 0; place < open.length; place++) words[at++] = (open[place] as Item).index
    this.#starts[entry + 1] = at
    this.#used.push(used)
    return true
  }

  /**
   * Whether every completion of `other` also completes a visited configuration. They have the same state and the same
   * open operations, except for reads that only `other` must still place. And `other` has used each pending operation
   * that the visited one has used.
   */
  #covers(entry: number, other: Configuration): boolean {
    const words = this.#words
    const end = this.#starts[entry + 1] ?? 0
    let at = this.#starts[entry] ?? 0
    if (words[at++] !== other.passed || words[at++] !== other.state) return false
    for (let place = 0; place < other.open.length; place++) {
      const item = other.open[place] as Item
      if (at < end && words[at] === item.index) at++
      else if (!item.isReadOnly) return false
    }
    if (at < end) return false
    this.#pending.select(other.used)
    return this.#pending.includes(this.#used[entry])
  }
}

/** Returns the same hash for two configurations if one can cover the other. */
function hashOf({ passed, state, open }: Configuration): number {
  let hash = mixed(passed, state)
  for (let place = 0; place < open.length; place++) {
    const { index, isReadOnly } = open[place] as Item
    if (!isReadOnly) hash = mixed(hash, index)
  }
  return hash
}
