/**
 * Splits a long history into batches, because a check needs about as much memory again as the history that it is given.
 * Keys are independent, so a history is linearizable exactly if the history of each group of keys is.
 */
import type { HistoryEvent } from '../../base/history/history.ts'
import type { Matched } from '../../base/history/pairs.ts'

/** A shorter history is checked as a whole. */
export const opsPerBatch = 100_000

/** Returns the operations of some keys at a time, in the order of their invocations. There is at least one batch. */
export function batchesOf<Op>(
  operations: readonly Op[],
  keyOf: (operation: Op) => string | undefined,
  size = opsPerBatch,
): readonly (readonly Op[])[] {
  if (operations.length <= size) return [operations]
  const counts = new Map<string | undefined, number>()
  const keys = operations.map(keyOf)
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1)
  const batches: Op[][] = []
  const batchOf = new Map<string | undefined, Op[] | undefined>()
  let room = 0
  for (const [key, count] of counts) {
    if (count > room) {
      batches.push([])
      room = size
    }
    batchOf.set(key, batches.at(-1))
    room -= count
  }
  for (const [place, operation] of operations.entries()) batchOf.get(keys[place])?.push(operation)
  return batches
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
