/** Monitors one key: checks its operations from time to time, and removes old ones once they are found legal. */

import type { Model } from '../../base/model.ts'
import { isPending, type Operation } from '../../base/operation.ts'
import type { CheckResult } from '../../base/result.ts'
import { check } from '../../engines/check/check.ts'
import type { Reduction, Residue } from './reduction.ts'

/** An event of an operation. Times are on the clock of the history. */
export type OperationEvent<I, O> =
  | { readonly kind: 'call'; readonly id: number; readonly process: number; readonly input: I; readonly time: number }
  /** The operation was answered with `output`. */
  | { readonly kind: 'return'; readonly id: number; readonly output: O | undefined; readonly time: number }
  /** The operation failed: it certainly did not take effect. */
  | { readonly kind: 'fail'; readonly id: number; readonly time: number }
  /** The operation will never get an answer. It may still take effect. */
  | { readonly kind: 'lost'; readonly id: number; readonly time: number }

export interface Alarm<S, I, O> {
  readonly key: string | undefined
  /** The operation whose return or failure made the history illegal. */
  readonly operation: Operation<I, O>
  readonly time: number
  /** False if an earlier operation may have done so, because a budget ran out. */
  readonly isExact: boolean
  /**
   * The operations that the monitor kept. `check` finds them illegal from the state `init`. Some may replace several
   * removed operations; these have negative ids.
   */
  readonly init: S
  readonly operations: readonly Operation<I, O>[]
}

export interface KeyReport {
  readonly key: string | undefined
  readonly verdict: 'valid' | 'illegal' | 'unknown'
  /** The number of operations that returned. */
  readonly returned: number
  /** The number of these operations that were checked and found legal. */
  readonly verified: number
  /** The reason of an unknown verdict. */
  readonly reason?: string
}

export interface KeyOptions<S, I, O> {
  readonly model: Model<S, I, O>
  readonly reductions: readonly Reduction<S, I, O>[]
  /** A time before every call. */
  readonly begin: number
  /** The maximum number of configurations to expand in one check. */
  readonly budget: number
  /** If more operations must be kept, the monitor gives up this key. */
  readonly maxKept: number
}

/** A large residue is only checked again when it has grown by at least 1/32. */
const growth = 32
/** A residue with fewer operations is checked each time. */
const smallResidue = 4000

export class KeyMonitor<S, I, O> {
  readonly key: string | undefined
  readonly #options: KeyOptions<S, I, O>
  #residue: Residue<S, I, O>
  #fresh: OperationEvent<I, O>[] = []
  #freshCalls = 0
  readonly #open = new Map<number, number>()
  #returned = 0
  #verified = 0
  /** The reason why the monitor gave up this key. */
  #givenUp: string | undefined
  #reason: string | undefined
  #isIllegal = false
  /** Whether all operations before `#fresh` were found legal. */
  #isVerified = true
  explored = 0

  constructor(key: string | undefined, options: KeyOptions<S, I, O>) {
    this.key = key
    this.#options = options
    this.#residue = { init: options.model.init(), operations: [] }
  }

  /** The number of operations that are kept. */
  get kept(): number {
    return this.#residue.operations.length + this.#freshCalls
  }

  observe(event: OperationEvent<I, O>): void {
    const { kind, id, time } = event
    if (kind === 'call') this.#open.set(id, time)
    else this.#open.delete(id)
    if (kind === 'return') this.#returned++
    if (this.#givenUp !== undefined) return
    this.#fresh.push(event)
    if (kind === 'call') this.#freshCalls++
  }

  /** Whether there are enough new events for a check. */
  get isDue(): boolean {
    if (this.#givenUp !== undefined || this.#fresh.length === 0) return false
    const size = this.#residue.operations.length
    return size < smallResidue || this.#fresh.length * growth >= size
  }

  /** Checks the key. Must only be called when all later events have later times than those seen. */
  check(budget = this.#options.budget): Alarm<S, I, O> | undefined {
    if (this.#givenUp !== undefined || (this.#fresh.length === 0 && this.#isVerified)) return undefined
    this.#fresh.sort(byTime)
    const operations = this.#operationsAfter(this.#fresh.length)
    const { excludes } = this.#residue
    if (excludes !== undefined && operations.some(excludes)) {
      return this.#giveUp('a later operation can only be checked with earlier ones, which were already removed')
    }
    const { verdict, partitions } = this.#check(operations, budget)
    if (verdict === 'illegal') return this.#alarm(budget)
    if (verdict === 'unknown') {
      this.#reason = partitions.find((each) => each.verdict === 'unknown')?.reason
      this.#isVerified = false
      this.#residue = { ...this.#residue, operations }
    } else {
      this.#isVerified = true
      this.#verified = this.#returned
      this.#residue = this.#reduced(operations)
    }
    this.#fresh = []
    this.#freshCalls = 0
    if (this.#residue.operations.length <= this.#options.maxKept) return undefined
    return this.#giveUp(`more than ${this.#options.maxKept} operations would have to be kept`)
  }

  report(): KeyReport {
    const counts = { key: this.key, returned: this.#returned, verified: this.#verified }
    if (this.#isIllegal) return { ...counts, verdict: 'illegal' }
    const reason = this.#givenUp ?? (this.#isVerified ? undefined : this.#reason)
    if (reason !== undefined) return { ...counts, verdict: 'unknown', reason }
    return this.#verified === this.#returned && this.#fresh.length === 0
      ? { ...counts, verdict: 'valid' }
      : { ...counts, verdict: 'unknown', reason: 'its last operations were not checked' }
  }

  #giveUp(reason: string): undefined {
    this.#givenUp = reason
    this.#fresh = []
    this.#freshCalls = 0
    this.#residue = { init: this.#residue.init, operations: [] }
  }

  get #model(): Model<S, I, O> {
    const { model, reductions } = this.#options
    const { init } = this.#residue
    // A copy of an instance of a class needs its prototype, and still lacks its private fields.
    if (reductions.length === 0) return model
    return Object.setPrototypeOf({ ...model, init: () => init }, Object.getPrototypeOf(model))
  }

  #check(operations: readonly Operation<I, O>[], maxConfigurations: number): CheckResult<Operation<I, O>> {
    const result = check(this.#model, operations, { maxConfigurations })
    this.explored += result.explored
    return result
  }

  /** Finds the event that made the history illegal. Each prefix of a legal history is legal, so bisection finds it. */
  #alarm(budget: number): Alarm<S, I, O> {
    this.#isIllegal = true
    let isExact = this.#isVerified
    let legal = 0
    let illegal = this.#fresh.length
    while (illegal - legal > 1) {
      const middle = (legal + illegal) >>> 1
      const { verdict } = this.#check(this.#operationsAfter(middle), budget)
      if (verdict === 'unknown') isExact = false
      if (verdict === 'illegal') illegal = middle
      else legal = middle
    }
    const operations = this.#operationsAfter(illegal)
    const last = this.#fresh[illegal - 1]
    // If the last event is a failure, its operation is not in `operations`. There is no last event if a check with a
    // larger budget found an error in old operations.
    const all = last === undefined ? operations.filter((each) => !isPending(each)) : this.#operationsAfter(illegal - 1)
    const operation = [...operations, ...all].find(({ id }) => id === last?.id) ?? all.at(-1)
    if (operation === undefined) throw new Error('no operation is illegal')
    const time = last?.time ?? operation.return
    return { key: this.key, operation, time, isExact, init: this.#residue.init, operations }
  }

  /** The operations after the first `count` new events. */
  #operationsAfter(count: number): Operation<I, O>[] {
    const operations: (Operation<I, O> | undefined)[] = [...this.#residue.operations]
    const places = new Map<number, number>()
    for (const [place, each] of operations.entries()) {
      if (each?.return === Number.POSITIVE_INFINITY) places.set(each.id, place)
    }
    for (let i = 0; i < count; i++) {
      const event = this.#fresh[i]
      if (event === undefined) break
      if (event.kind === 'call') {
        const { id, process, input, time } = event
        places.set(id, operations.length)
        operations.push({ id, process, input, output: undefined, call: time, return: Number.POSITIVE_INFINITY })
        continue
      }
      const place = places.get(event.id) ?? -1
      const operation = operations[place]
      if (operation === undefined || event.kind === 'lost') continue
      operations[place] = event.kind === 'fail' ? undefined : { ...operation, output: event.output, return: event.time }
    }
    return operations.filter((each) => each !== undefined)
  }

  #reduced(operations: readonly Operation<I, O>[]): Residue<S, I, O> {
    const { reductions, begin } = this.#options
    let earliestOpen = Number.POSITIVE_INFINITY
    for (const call of this.#open.values()) earliestOpen = Math.min(earliestOpen, call)
    const moment = { isOpen: (id: number) => this.#open.has(id), earliestOpen, begin }
    const { excludes } = this.#residue
    const more = excludes === undefined ? {} : { excludes }
    for (const reduce of reductions) {
      const residue = reduce(this.#model, operations, moment)
      if (residue !== undefined) return { ...more, ...residue }
    }
    return { ...this.#residue, operations }
  }
}

/** At equal times calls come first, since operations that touch are concurrent. */
function byTime(a: OperationEvent<unknown, unknown>, b: OperationEvent<unknown, unknown>): number {
  return a.time - b.time || Number(b.kind === 'call') - Number(a.kind === 'call')
}
