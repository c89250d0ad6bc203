/**
 * Seeded random numbers: all random decisions of a run derive from one seed, through a named stream for each purpose.
 * A stream depends only on the seed and its labels, so removing one stream does not change the numbers of the others.
 * Generator: sfc32 (PractRand, Doty-Humphrey), seeded by four rounds of a 32-bit multiplicative string hash.
 */
export interface Random {
  /** The next 32 bits, as an integer from 0 to 2^32 - 1. */
  uint32(): number
  /** An integer from 0 to `bound - 1`; `bound` is a positive integer up to 2^32. */
  below(bound: number): number
  /** An integer from `low` to `high`, both included. */
  between(low: number, high: number): number
  /** A number from 0 (included) to 1 (excluded), with 32 bits. */
  fraction(): number
  /** True with the given probability, 0 to 1. */
  chance(probability: number): boolean
  /** One of the items; the list must not be empty. */
  pick<T>(items: readonly T[]): T
  /** A new list in a random order (Fisher-Yates). */
  shuffle<T>(items: readonly T[]): T[]
  /** A new stream, derived from this stream's key and the label, but not from the numbers drawn so far. */
  fork(label: string): Random
}

/** A stream for a seed; equal seeds give equal streams on every machine. */
export function seededRandom(seed: string | number): Random {
  return new Sfc32(hash(emptyHash, String(seed)))
}

/** Takes each number from the stream whose index `current` returns at that moment. Its forks do the same. */
export function switchingRandom(streams: readonly Random[], current: () => number): Random {
  return new Switching(streams, current)
}

/** Draws one of the values for the decision with this label. A value that is listed twice is twice as likely. */
export type Picker = <Value>(label: string, values: readonly Value[]) => Value

/**
 * Consecutive numbers get each value once, in a random order, before any value occurs again. Real runs are slow, and a
 * short campaign with independent draws would miss some values altogether.
 */
export function stratifiedPicker(number: number): Picker {
  return (label, values) => {
    const order = seededRandom(Math.floor(number / values.length))
      .fork(label)
      .shuffle(values)
    const value = order[number % values.length]
    if (value === undefined) throw new RangeError(`no value for ${label}`)
    return value
  }
}

/** An item that `weighted` may draw. */
export interface Weighted<T> {
  /** Not negative; an item of weight 0 is never drawn. */
  readonly weight: number
  readonly item: T
}

/** Draws an item with a probability proportional to its weight. At least one weight must be above 0. */
export function weighted<T>(random: Random, choices: readonly Weighted<T>[]): T {
  const total = choices.reduce((sum, { weight }) => sum + weight, 0)
  if (!(total > 0)) throw new RangeError('a draw by weight needs a weight above 0')
  let left = random.fraction() * total
  let last: Weighted<T> | undefined
  for (const choice of choices) {
    if (choice.weight <= 0) continue
    if (left < choice.weight) return choice.item
    left -= choice.weight
    last = choice // Because of rounding, `left` can end up just above the last weight.
  }
  if (last === undefined) throw new RangeError('a draw by weight needs a weight above 0')
  return last.item
}

/** Derives all kinds of draws from 32 random bits. */
abstract class Draws implements Random {
  abstract uint32(): number
  abstract fork(label: string): Random

  below(bound: number): number {
    if (!(bound >= 1)) throw new RangeError(`below(${bound}): the bound must be at least 1`)
    return Math.floor(this.fraction() * bound)
  }

  between(low: number, high: number): number {
    return low + this.below(high - low + 1)
  }

  fraction(): number {
    return this.uint32() / 4294967296
  }

  chance(probability: number): boolean {
    return this.fraction() < probability
  }

  pick<T>(items: readonly T[]): T {
    const index = this.below(items.length)
    return items[index] as T // `below` keeps the index inside the list.
  }

  shuffle<T>(items: readonly T[]): T[] {
    const result: T[] = []
    for (const item of items) {
      const at = this.below(result.length + 1)
      result.push(item)
      const displaced = result[at] as T // `at` is at most the index just pushed.
      result[at] = item
      result[result.length - 1] = displaced
    }
    return result
  }
}

class Sfc32 extends Draws {
  /** The hash of the seed and the labels, joined by slashes. */
  #key: Hash
  #a = 0
  #b = 0
  #c = 0
  #counter = 1

  constructor(key: Hash) {
    super()
    this.#key = key
    const { a, b, c } = key
    this.#a = a ^ (b >>> 13)
    this.#b = b ^ (c >>> 16)
    this.#c = c ^ (a >>> 14)
    for (let round = 0; round < 12; round++) this.uint32()
  }

  uint32(): number {
    const sum = (this.#a + this.#b + this.#counter) | 0
    this.#counter = (this.#counter + 1) | 0
    this.#a = this.#b ^ (this.#b >>> 9)
    this.#b = (this.#c + (this.#c << 3)) | 0
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + sum) | 0
    return sum >>> 0
  }

  fork(label: string): Random {
    return new Sfc32(hash(hash(this.#key, '/'), label))
  }
}

class Switching extends Draws {
  readonly #streams: readonly Random[]
  readonly #current: () => number

  constructor(streams: readonly Random[], current: () => number) {
    super()
    this.#streams = streams
    this.#current = current
  }

  uint32(): number {
    const stream = this.#streams[this.#current()]
    if (stream === undefined) throw new RangeError('the current stream does not exist')
    return stream.uint32()
  }

  fork(label: string): Random {
    const forks = this.#streams.map((stream) => stream.fork(label))
    return new Switching(forks, this.#current)
  }
}

/** A hash of 96 bits, for seeding only. */
interface Hash {
  readonly a: number
  readonly b: number
  readonly c: number
}

const emptyHash: Hash = { a: 0x9e3779b9 | 0, b: 0x243f6a88, c: 0xb7e15162 | 0 }

/** Extends the hash of a string to that of the string followed by `text`. */
function hash({ a, b, c }: Hash, text: string): Hash {
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    a = Math.imul(a ^ code, 0x85ebca6b)
    b = Math.imul(b ^ a ^ (code << 7), 0xc2b2ae35)
    c = Math.imul(c ^ b ^ (code << 13), 0x27d4eb2f)
    a ^= c >>> 15
  }
  return { a, b, c }
}
