/**
 * Splits a long history into batches, because a check needs about as much memory again as the history that it is given.
 * Keys are independent, so a history is linearizable exactly if the history of each group of keys is.
 */
import type { HistoryEvent } from '../../base/history/history.ts'
import { completionPlaces, inRealTime, type Matched } from '../../base/history/pairs.ts'

/** A shorter history is checked as a whole. */
export const opsPerBatch = 100_000

/** Returns the events of some keys at a time, in their order. Throws a `HistoryError` if events do not fit together. */
export function eventBatchesOf(
  events: readonly HistoryEvent[],
  size: number = opsPerBatch,
): readonly (readonly HistoryEvent[])[] {
  const ends = completionPlaces(events)
  const keys = new Map<string | undefined, { readonly number: number; count: number }>()
  /** The number of the key of each event. A completion may leave out its key. */
  const numbers = new Int32Array(events.length)
  ends.forEach((end, place) => {
    if (end === 0) return
    const key = events[place]?.key
    const known = keys.get(key) ?? { number: keys.size, count: 0 }
    if (known.count++ === 0) keys.set(key, known)
    numbers[place] = known.number
    if (end > 0) numbers[end] = known.number
  })
  const batchOf = packed<HistoryEvent>(
    Array.from(keys.values(), ({ count }) => count),
    size,
  )
  withPipelinedClients(events, ends).forEach((event, place) => {
    batchOf[numbers[place] ?? 0]?.push(event)
  })
  return [...new Set(batchOf)]
}

/**
 * Marks the invocations of each client whose operations overlap. The check of only some keys could miss the overlap, and
 * would then demand the order of a client that waits. The events are in the order of their times.
 */
export function withPipelinedClients(given: readonly HistoryEvent[], ends: Int32Array): readonly HistoryEvent[] {
  // The operations of one process never overlap.
  if (given.every(({ client, process }) => client === undefined || client === process)) return given
  const events = inRealTime(given)
  const clientAt = (place: number) => {
    const { client, process } = events[place] as HistoryEvent
    return client ?? events[ends[place] ?? -1]?.client ?? process
  }
  const latest = new Map<number, { readonly callUs: number; readonly returnUs: number }>()
  const pipelined = new Set<number>()
  events.forEach(({ type, f, timeUs: callUs, isPipelined }, place) => {
    if (type !== 'invoke' || isPipelined) return
    const completion = events[ends[place] ?? -1]
    // The check leaves these operations out.
    if (completion?.type === 'fail' || (completion?.type !== 'ok' && f === 'read')) return
    const returnUs = completion?.type === 'ok' ? completion.timeUs : callUs
    const client = clientAt(place)
    const other = latest.get(client)
    if (other !== undefined && callUs < other.returnUs && other.callUs < returnUs) pipelined.add(client)
    else if (callUs < returnUs) latest.set(client, { callUs, returnUs })
  })
  if (pipelined.size === 0) return given
  return given.map((event, place) =>
    event.type === 'invoke' && pipelined.has(clientAt(place)) ? { ...event, isPipelined: true } : event,
  )
}

/** Like `eventBatchesOf`, for operations. There is at least one batch. */
export function batchesOf<Op>(
  operations: readonly Op[],
  keyOf: (operation: Op) => string | undefined,
  size = opsPerBatch,
): readonly (readonly Op[])[] {
  if (operations.length <= size) return [operations]
  const counts = new Map<string | undefined, number>()
  const keys = operations.map(keyOf)
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1)
  const batches = packed<Op>([...counts.values()], size)
  const batchOf = new Map(Array.from(counts.keys(), (key, place) => [key, batches[place]]))
  for (const [place, operation] of operations.entries()) batchOf.get(keys[place])?.push(operation)
  return [...new Set(batches)]
}

/** An empty batch for each key, given their numbers of operations. Neighbours share a batch while it has room. */
function packed<Item>(counts: readonly number[], size: number): readonly Item[][] {
  let [batch, room]: [Item[], number] = [[], 0]
  return counts.map((count) => {
    if (count > room) [batch, room] = [[], size]
    room -= count
    return batch
  })
}

/** The events of these operations, in the order of the history. */
export function eventsOf(operations: readonly Matched[]): readonly HistoryEvent[] {
  const events: HistoryEvent[] = []
  for (const { invocation, completion } of operations) {
    events.push(invocation)
    if (completion !== undefined) events.push(completion)
  }
  return events.sort((a, b) => a.index - b.index)
}
