/** The changes of a key in the order of their versions, as far as answers show them. Used by `retire-versions.ts`. */

import type { KvInput, KvOutput, KvState, KvValue } from '../../base/history/kv-operations.ts'
import type { Operation } from '../../base/operation.ts'

export type KvOperation = Operation<KvInput, KvOutput>

export class VersionChain {
  /** The initial version. */
  readonly base: number
  /** The highest version in an answer. */
  readonly top: number
  /** The answered change that made each version. The index of this and the next arrays is version - base. */
  readonly #writers: (KvOperation | undefined)[]
  /** The value of each version, as seen by observers or by the next compare-and-set. */
  readonly #seen: (KvValue | undefined)[]
  /** Versions that a refused compare-and-set saw without returning the value found. */
  readonly #blind = new Set<number>()
  /** Indeterminate changes that certainly took effect, and therefore count as answered. */
  readonly promoted: KvOperation[] = []
  /** The earliest return of the change to a version and all operations after it. */
  readonly #reached: Float64Array
  /** The earliest return of all operations after the change to a version. */
  readonly #after: Float64Array

  private constructor(init: KvState, top: number) {
    this.base = init.version
    this.top = top
    const length = top - init.version + 1
    this.#writers = new Array<KvOperation | undefined>(length).fill(undefined)
    this.#seen = new Array<KvValue | undefined>(length).fill(undefined)
    this.#seen[0] = init.value
    this.#reached = new Float64Array(length).fill(Number.POSITIVE_INFINITY)
    this.#after = new Float64Array(length).fill(Number.POSITIVE_INFINITY)
  }

  /** Takes answered operations that are legal from `init`. Returns `undefined` if a response has no version, or has a revision. */
  static of(init: KvState, answered: readonly KvOperation[]): VersionChain | undefined {
    let top = init.version
    for (const { input, output } of answered) {
      if (output?.version === undefined || output.revision !== undefined) return undefined
      if (input.f === 'cas' && output.swapped === undefined) return undefined
      if (output.version > top) top = output.version
    }
    const chain = new VersionChain(init, top)
    for (const operation of answered) chain.#enter(operation)
    let earliest = Number.POSITIVE_INFINITY
    for (let k = top - chain.base; k >= 0; k--) {
      earliest = chain.#after[k] = Math.min(earliest, chain.#after[k] ?? 0)
      earliest = chain.#reached[k] = Math.min(earliest, chain.#reached[k] ?? 0)
    }
    return chain
  }

  #enter(operation: KvOperation): void {
    const { input, output } = operation
    const k = (output?.version ?? 0) - this.base
    if (isChange(operation)) {
      this.#writers[k] = operation
      this.#reached[k] = operation.return
      if (input.f === 'cas') this.#seen[k - 1] = input.value[0]
      return
    }
    this.#after[k] = Math.min(this.#after[k] ?? 0, operation.return)
    const value = input.f === 'cas' ? output?.found : output?.value
    if (value !== undefined) this.#seen[k] = value
    else if (input.f === 'cas') this.#blind.add(k)
  }

  /** Whether no answered change made this version, so that a pending one must have. */
  isGap(version: number): boolean {
    return version > this.base && this.#writers[version - this.base] === undefined
  }

  writer(version: number): KvOperation | undefined {
    return this.#writers[version - this.base]
  }

  /** The value that an operation saw at this version. For the first version, its value. */
  seen(version: number): KvValue | undefined {
    return this.#seen[version - this.base]
  }

  isBlind(version: number): boolean {
    return this.#blind.has(version - this.base)
  }

  /** The earliest return of an operation that cannot come before the change to this version. */
  reached(version: number): number {
    return this.#reached[version - this.base] ?? Number.POSITIVE_INFINITY
  }

  /** The earliest return of the operations after the change to this version. */
  after(version: number): number {
    return this.#after[version - this.base] ?? Number.POSITIVE_INFINITY
  }

  /** Records that a pending change made this version. */
  promote(version: number, pending: KvOperation): void {
    const k = version - this.base
    const output = pending.input.f === 'cas' ? { version, swapped: true } : { version }
    const operation = { ...pending, output, return: this.after(version) }
    this.promoted.push(operation)
    this.#writers[k] = operation
    if (pending.input.f === 'cas') this.#seen[k - 1] = pending.input.value[0]
  }

  /** The highest version whose change must come before all operations called at `time` or later. */
  settledBefore(time: number): number {
    let version = this.top
    while (version > this.base && !(this.reached(version) < time)) version--
    return version
  }
}

export function isChange({ input, output }: KvOperation): boolean {
  return input.f !== 'read' && (input.f !== 'cas' || output?.swapped === true)
}
