/**
 * Checks a history while it grows. The monitor takes the events of operations in the order of time, and raises an alarm
 * when the history has become illegal. The alarm comes at most `interval` later, if the monitor gets further events or
 * `advance` is called. There are no false alarms, since each one is a verdict of `check` on the operations kept.
 *
 * Reductions remove old operations (`reduction.ts`). If responses have versions, or if values show what each operation
 * observed, the monitor keeps only the open window, the operations that were never answered, and a few operations for
 * each of those. Otherwise it keeps all operations of a key, and checks them repeatedly with a limited budget. If the
 * budget is too small or the key grows too large, the verdict of the key is `unknown`.
 */
import type { Model } from '../../base/model.ts'
import { type Verdict, verdictOf } from '../../base/result.ts'
import { type Alarm, KeyMonitor, type KeyReport, type OperationEvent } from './key-monitor.ts'
import type { Reduction } from './reduction.ts'

export interface MonitorOptions<S = unknown, I = unknown, O = unknown> {
  /** Reductions, in the order in which they are tried. By default there are none, and all operations are kept. */
  readonly reductions?: readonly Reduction<S, I, O>[]
  /** The time between two checks, in the unit of the history's times. By default 100,000, which is 100 ms in µs. */
  readonly interval?: number
  /** The maximum number of configurations for one check of one key, by default 20,000. */
  readonly maxConfigurations?: number
  /** The maximum number of configurations for the final check of one key, by default 5 million. */
  readonly maxConfigurationsAtEnd?: number
  /**
   * The maximum number of operations to keep of one key, by default 100,000. If it needs more, the monitor gives up
   * that key.
   */
  readonly maxKept?: number
}

export interface MonitorReport<S, I, O> {
  readonly verdict: Verdict
  readonly alarm?: Alarm<S, I, O>
  /** The result for each key, in the order in which the keys first appeared. */
  readonly keys: readonly KeyReport[]
  /** Configurations expanded in all. */
  readonly explored: number
}

/** After this many events there is a check, even if the interval has not passed. */
const maxFresh = 1024
/** The approximate memory of an operation with its input and output. */
const bytesEach = 200

export class Monitor<S, I, O> {
  readonly #model: Model<S, I, O>
  readonly #options: MonitorOptions<S, I, O>
  readonly #keys = new Map<string | undefined, KeyMonitor<S, I, O>>()
  /** The keys of operations that may still return. */
  readonly #open = new Map<number, KeyMonitor<S, I, O>>()
  readonly #touched = new Set<KeyMonitor<S, I, O>>()
  #time = Number.NEGATIVE_INFINITY
  #begin = 0
  #lastCheck = Number.NEGATIVE_INFINITY
  #fresh = 0
  #alarm: Alarm<S, I, O> | undefined

  /** Splits the history by `Model.key`. With `Model.partition`, the whole history counts as one key. */
  constructor(model: Model<S, I, O>, options: MonitorOptions<S, I, O> = {}) {
    this.#model = model
    this.#options = options
  }

  /** After the first alarm, the monitor ignores all further events. */
  get alarm(): Alarm<S, I, O> | undefined {
    return this.#alarm
  }

  /** The number of operations that are kept, and their approximate memory. */
  get kept(): { readonly operations: number; readonly bytes: number } {
    let operations = 0
    for (const key of this.#keys.values()) operations += key.kept
    return { operations, bytes: operations * bytesEach }
  }

  /**
   * Takes the next event, whose time must not be earlier than the last one's. Ids are integers from 0, without reuse.
   */
  observe(event: OperationEvent<I, O>): Alarm<S, I, O> | undefined {
    if (this.#alarm !== undefined) return this.#alarm
    this.advance(event.time)
    if (this.#alarm === undefined) this.#take(event)
    return this.#alarm
  }

  /** Promises that all later events have at least this time. */
  advance(time: number): Alarm<S, I, O> | undefined {
    if (!(time >= this.#time)) throw new RangeError(`time went back from ${this.#time} to ${time}`)
    // At the time of a return, a call may follow that is concurrent with it. So checks wait until the time has passed.
    const isSettled = time > this.#time
    const { interval = 100_000 } = this.#options
    if (isSettled && (time - this.#lastCheck >= interval || this.#fresh >= maxFresh)) this.#check(time)
    this.#time = time
    return this.#alarm
  }

  /** Checks all remaining operations with a larger budget. Must be called once, after the last event. */
  end(): MonitorReport<S, I, O> {
    const { maxConfigurationsAtEnd: budget = 5_000_000 } = this.#options
    for (const key of this.#keys.values()) this.#alarm ??= key.check(budget)
    const keys = [...this.#keys.values()]
    const reports = keys.map((key) => key.report())
    const explored = keys.reduce((sum, key) => sum + key.explored, 0)
    const alarm = this.#alarm === undefined ? {} : { alarm: this.#alarm }
    return { verdict: verdictOf(reports), ...alarm, keys: reports, explored }
  }

  #take(event: OperationEvent<I, O>): void {
    const { kind, id } = event
    const key = kind === 'call' ? this.#keyOf(event.input, event.time) : this.#open.get(id)
    if (key === undefined) throw new TypeError(`operation ${id} ends, but was not called or has already ended`)
    if (kind === 'call' && (this.#open.has(id) || !(id >= 0)))
      throw new TypeError(`operation ${id} is called again, or has a negative id`)
    if (kind === 'call') this.#open.set(id, key)
    else this.#open.delete(id)
    key.observe(event)
    this.#touched.add(key)
    this.#fresh++
  }

  #keyOf(input: I, time: number): KeyMonitor<S, I, O> {
    if (this.#keys.size === 0) this.#begin = time
    const name = this.#model.partition === undefined ? this.#model.key?.(input) : undefined
    let key = this.#keys.get(name)
    if (key === undefined) {
      const { reductions = [], maxConfigurations: budget = 20_000, maxKept = 100_000 } = this.#options
      key = new KeyMonitor(name, { model: this.#model, reductions, begin: this.#begin, budget, maxKept })
      this.#keys.set(name, key)
    }
    return key
  }

  #check(time: number): void {
    this.#lastCheck = time
    this.#fresh = 0
    for (const key of this.#touched) {
      if (!key.isDue) continue
      this.#touched.delete(key)
      this.#alarm ??= key.check()
      if (this.#alarm !== undefined) return
    }
  }
}
