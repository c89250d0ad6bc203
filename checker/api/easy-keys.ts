/**
 * Settles the easy keys of a long key-value history in one pass over its events. Building, grouping and keeping their
 * operations for an engine would take several times as long. Keys are independent, so the others are checked without them.
 */
import type { HistoryEvent } from '../base/history/history.ts'
import type { KvModel } from '../base/history/kv-operations.ts'
import {
  completionPlaces,
  HistoryError,
  inRealTime,
  type RecordedOperation,
  toOperation,
} from '../base/history/pairs.ts'
import type { PartitionResult } from '../base/result.ts'
import { aboutInstants } from '../engines/check/ties.ts'
import { JustInTime } from '../engines/register/just-in-time.ts'
import { withPipelinedClients } from '../formats/events/batches.ts'
import { hasUsualOutput } from './unchecked-outputs.ts'

export interface EasyKeys {
  /** The valid keys, without their operations. */
  readonly partitions: readonly PartitionResult<never>[]
  readonly notes: readonly string[]
  /** The events of all other keys. */
  readonly rest: readonly HistoryEvent[]
  /** For each key, the place of its first operation that is checked. */
  placeOf(key: string | undefined): number
}

interface Key {
  readonly engine: JustInTime
  size: number
  first: number
  hasResponse: boolean
  /** Its operations that took no time. */
  readonly instants: RecordedOperation[]
}

/** Returns `undefined` if it settles no key. That includes a damaged history, whose error the full check words. */
export function settleEasyKeys(model: KvModel, events: readonly HistoryEvent[]): EasyKeys | undefined {
  const keyAt = new Array<Key | undefined>(events.length)
  let keys: ReadonlyMap<string | undefined, Key> | undefined
  try {
    keys = feedEngines(model, inRealTime(events), keyAt)
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error
  }
  const isValid = (key: Key | undefined) => key?.hasResponse && key.engine.isProven
  const all = [...(keys ?? [])]
  const valid = all.filter(([, key]) => isValid(key))
  if (valid.length === 0) return undefined
  const proven = {
    verdict: 'valid',
    engine: 'just in time',
    explored: 0,
    operations: [],
    linearization: [],
    blocked: [],
  } as const
  const marked = valid.length === all.length ? [] : withPipelinedClients(events, completionPlaces(events))
  return {
    partitions: valid.map(([key, { size }]) => ({ ...proven, key, size })),
    notes: aboutInstants(
      model,
      all.map(([, { instants }]) => instants),
    ),
    rest: marked.filter((_, place) => !isValid(keyAt[place])),
    placeOf: (key) => keys?.get(key)?.first ?? 0,
  }
}

/** Passes each event to the engine of its key, and notes that key in `keyAt`. */
function feedEngines(model: KvModel, events: readonly HistoryEvent[], keyAt: (Key | undefined)[]) {
  const functions: readonly string[] = model.functions
  const ends = completionPlaces(events)
  const keys = new Map<string | undefined, Key>()
  let latestUs = Number.NEGATIVE_INFINITY
  for (let place = 0; place < events.length; place++) {
    const event = events[place] as HistoryEvent
    // The order of the events stands for their times.
    if (!(event.timeUs >= latestUs)) return undefined
    latestUs = event.timeUs
    const end = ends[place] ?? 0
    if (end === 0) {
      const { engine } = keyAt[place] as Key
      if (event.type === 'ok' && engine.isProven) engine.return(event.process)
      continue
    }
    if (!functions.includes(event.f)) return undefined
    let key = keys.get(event.key)
    if (key === undefined) {
      key = { engine: new JustInTime(model), size: 0, first: 0, hasResponse: false, instants: [] }
      keys.set(event.key, key)
    }
    keyAt[place] = key
    if (end > 0) keyAt[end] = key
    if (key.size === 0) key.first = place
    const completion = end > 0 ? events[end] : undefined
    if (completion?.type === 'ok' && completion.timeUs === latestUs) key.instants.push(toOperation(event, completion))
    if (key.engine.isProven) call(key, event, completion)
  }
  return keys
}

function call(key: Key, invocation: HistoryEvent, completion: HistoryEvent | undefined): void {
  const operation = toOperation(invocation, completion)
  if (completion?.type === 'ok') {
    key.hasResponse = true
    // Versions have their own engine, and other fields need a note.
    if (!hasUsualOutput(completion)) key.engine.giveUp()
  } else if (completion?.type === 'fail' || invocation.f === 'read') return
  key.size++
  key.engine.call(operation)
}
