/** A hash table without keys: it numbers its entries from 0 and finds those with a given hash. */
import { mixed } from '../../base/data/plain-data.ts'

/** Ends a list of entries. */
export const noEntry = -1

/** The index uses typed arrays, because millions of small objects would keep the garbage collector busy. */
export class HashIndex {
  size = 0
  /** The latest entry of each bucket. */
  #buckets = new Int32Array(16).fill(noEntry)
  /** Two words for each entry: its hash, and the entry before it in its bucket. */
  #entries = new Int32Array(16)

  /** The latest entry with this hash. */
  first(hash: number): number {
    return this.#find(this.#buckets[this.#bucketOf(hash)] ?? noEntry, hash)
  }

  /** The entry before this one with the same hash. */
  next(entry: number): number {
    return this.#find(this.#entries[2 * entry + 1] ?? noEntry, this.#entries[2 * entry] ?? 0)
  }

  add(hash: number): number {
    if (2 * this.size === this.#entries.length) this.#grow()
    this.#entries[2 * this.size] = hash
    this.#link(this.size)
    return this.size++
  }

  #find(from: number, hash: number): number {
    let entry = from
    while (entry !== noEntry && this.#entries[2 * entry] !== hash) entry = this.#entries[2 * entry + 1] ?? noEntry
    return entry
  }

  #bucketOf(hash: number): number {
    return mixed(0, hash) & (this.#buckets.length - 1)
  }

  #link(entry: number): void {
    const bucket = this.#bucketOf(this.#entries[2 * entry] ?? 0)
    this.#entries[2 * entry + 1] = this.#buckets[bucket] ?? noEntry
    this.#buckets[bucket] = entry
  }

  #grow(): void {
    this.#entries = doubled(this.#entries)
    this.#buckets = new Int32Array(this.#entries.length).fill(noEntry)
    for (let entry = 0; entry < this.size; entry++) this.#link(entry)
  }
}

export function doubled(words: Int32Array): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(2 * words.length)
  larger.set(words)
  return larger
}

/** Numbers values from 0. Values that are the same get the same number. */
export class Numbering<T> {
  readonly values: T[] = []
  readonly #index = new HashIndex()
  readonly #isSame: (a: T, b: T) => boolean

  constructor(isSame: (a: T, b: T) => boolean) {
    this.#isSame = isSame
  }

  /** The same values must have the same hash, a 32-bit integer. */
  numberOf(value: T, hash: number): number {
    const index = this.#index
    for (let entry = index.first(hash); entry !== noEntry; entry = index.next(entry)) {
      if (this.#isSame(this.values[entry] as T, value)) return entry
    }
    this.values.push(value)
    return index.add(hash)
  }
}
