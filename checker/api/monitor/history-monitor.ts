/** Monitors a history as faultline's clients write it. */
import type { HistoryEvent } from '../../base/history/history.ts'
import type { KvInput, KvOutput, KvState } from '../../base/history/kv-operations.ts'
import { HistoryError, pairs } from '../../base/history/pairs.ts'
import { type KvModel, models } from '../../models/index.ts'
import type { Alarm } from './key-monitor.ts'
import { Monitor, type MonitorOptions, type MonitorReport } from './monitor.ts'
import type { Reduction } from './reduction.ts'
import { retireBlocks } from './retire-blocks.ts'
import { retireVersions } from './retire-versions.ts'

type KvReduction = Reduction<KvState, KvInput, KvOutput>

/** The reductions for a key-value model. A model with a different `step` gets none, since they may be wrong for it. */
export function kvReductions(model: KvModel): readonly KvReduction[] {
  return Object.values(models).some(({ step }) => step === model.step) ? [retireVersions, retireBlocks] : []
}

/** Times are in µs. Ids are the indexes of the invocations. */
export type HistoryAlarm = Alarm<KvState, KvInput, KvOutput>

export class HistoryMonitor {
  readonly #monitor: Monitor<KvState, KvInput, KvOutput>
  /** The open invocation of each process. */
  readonly #open = new Map<number, HistoryEvent>()
  #time = Number.NEGATIVE_INFINITY

  constructor(model: KvModel, options: MonitorOptions<KvState, KvInput, KvOutput> = {}) {
    this.#monitor = new Monitor(model, { ...options, reductions: options.reductions ?? defaultReductions(model) })
  }

  get alarm(): HistoryAlarm | undefined {
    return this.#monitor.alarm
  }

  get kept(): { readonly operations: number; readonly bytes: number } {
    return this.#monitor.kept
  }

  /** Takes the next event. Throws a `HistoryError` if it contradicts an earlier one. */
  observe(event: HistoryEvent): HistoryAlarm | undefined {
    if (this.alarm !== undefined) return this.alarm
    const { process } = event
    // The order of events counts even if their times are equal, as in `inRealTime`.
    if (event.timeUs > this.#time) this.#time = event.timeUs
    else if (event.type === 'invoke') this.#time += 0.001
    const time = this.#time
    const invocation = this.#open.get(process)
    if (event.type === 'invoke') {
      if (invocation !== undefined) {
        throw new HistoryError(
          `process ${process} begins an operation while that of event ${invocation.index} is still open`,
          event.index,
        )
      }
      this.#open.set(process, event)
      return this.#monitor.observe({ kind: 'call', id: event.index, process, input: inputOf(event), time })
    }
    this.#open.delete(process)
    // Throws if the events do not belong together or there is no invocation.
    const [operation] = pairs(invocation === undefined ? [event] : [invocation, event]).operations
    const id = invocation?.index ?? event.index
    if (event.type === 'ok') return this.#monitor.observe({ kind: 'return', id, output: operation?.output, time })
    return this.#monitor.observe({ kind: event.type === 'fail' ? 'fail' : 'lost', id, time })
  }

  /** Promises that all later events have at least this time. */
  advance(timeUs: number): HistoryAlarm | undefined {
    return this.#monitor.advance(Math.max(timeUs, this.#time))
  }

  end(): MonitorReport<KvState, KvInput, KvOutput> {
    return this.#monitor.end()
  }
}

/** A key with at most this many operations is kept whole. */
const shortHistory = 100

/**
 * `retireBlocks` gives up a key if an append or a version follows, so it is not used for a model with appends, and waits
 * until a history has shown whether it has versions.
 */
function defaultReductions(model: KvModel): readonly KvReduction[] {
  return kvReductions(model)
    .filter((reduce) => reduce !== retireBlocks || !model.functions.includes('append'))
    .map(
      (reduce) => (from, operations, moment) =>
        operations.length > shortHistory ? reduce(from, operations, moment) : undefined,
    )
}

/** `pairs` returns no operation for a pending read, so its input is made here. */
function inputOf(event: HistoryEvent): KvInput {
  const { f, key } = event
  if (f === 'read') return key === undefined ? { f } : { f, key }
  const [operation] = pairs([event]).operations
  if (operation === undefined)
    throw new HistoryError(`a key-value store has no function ${JSON.stringify(f)}`, event.index)
  return operation.input
}
