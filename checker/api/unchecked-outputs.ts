/** Finds the parts of recorded outputs that a built-in model does not check. */

import { isFields } from '../base/data/json.ts'
import type { HistoryEvent } from '../base/history/history.ts'
import { matched, type RecordedOperation } from '../base/history/pairs.ts'
import type { Unchecked } from '../formats/events/unchecked.ts'

/** Adds the fields that the outputs of the events have, and those of their operations lack. */
export function addDroppedFields(
  events: readonly HistoryEvent[],
  operations: readonly RecordedOperation[],
  unchecked: Unchecked,
): void {
  if (events.every(hasUsualOutput)) return
  // Outputs only lose fields, so nothing was lost if the totals are equal.
  let dropped = 0
  for (const { type, output } of events) if (type === 'ok' && isFields(output)) for (const _ in output) dropped++
  for (const { output } of operations) for (const _ in output) dropped--
  if (dropped === 0) return
  const outputs = new Map(events.map(({ index, output }) => [index, output]))
  for (const { input, output, completedAt = -1 } of operations) {
    const recorded = outputs.get(completedAt)
    if (output === undefined || !isFields(recorded)) continue
    const others = Object.entries(recorded).filter(([name]) => !(name in output))
    unchecked.addResponse(Object.fromEntries(others), input.f, 'value' in input ? input.value : undefined)
  }
}

/** Fast path: no operation loses these fields. */
export function hasUsualOutput({ f, output }: HistoryEvent): boolean {
  if (!isFields(output)) return true
  for (const name in output) if (name === 'value' ? f !== 'read' : name !== 'swapped' || f !== 'cas') return false
  return true
}

const additions = ['enqueue', 'push', 'insert', 'append']

/**
 * A full queue responds to an addition with false, and so may a client after a timeout. Such an operation may or may not
 * have taken effect. It stays open, so it gets its own process.
 */
export function withOpenRefusals(events: readonly HistoryEvent[], unchecked: Unchecked): readonly HistoryEvent[] {
  const isRefusal = ({ type, f, output }: HistoryEvent) =>
    type === 'ok' && additions.includes(f) && (isFields(output) ? (output.ok ?? output.value) : output) === false
  if (!events.some(isRefusal)) return events
  let process = events.reduce((most, each) => Math.max(most, each.process), 0)
  const changed = new Map<HistoryEvent, HistoryEvent>()
  for (const { invocation, completion } of matched(events)) {
    // The response may only repeat the item false.
    if (completion === undefined || !isRefusal(completion) || invocation.value === false) continue
    unchecked.addResponse(completion.output ?? null, completion.f, invocation.value)
    const own = { process: ++process, client: invocation.client ?? invocation.process }
    changed.set(invocation, { ...invocation, ...own }).set(completion, { ...completion, ...own, type: 'info' })
  }
  return events.map((event) => changed.get(event) ?? event)
}
