/** Recognizes the events for which a fault can wait. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { SystemEvent } from '../cluster/interfaces/system-event.ts'
import type { TriggerEvent } from './plan/plan.ts'

/** Returns the trigger that an event of the system stands for, if any. */
export function triggerEventOf(event: SystemEvent): Exclude<TriggerEvent, 'write-acknowledged'> | undefined {
  if (event.type !== 'trace') return undefined
  if (event.event.type === 'snapshot-taken') return 'snapshot-taken'
  return event.event.type === 'role' && event.event.role === 'leader' ? 'leader-elected' : undefined
}

/** Whether an event acknowledges a write. A compare-and-set that did not match wrote nothing. */
export function isAcknowledgedWrite({ type, f, output }: HistoryEvent): boolean {
  if (type !== 'ok' || f === 'read') return false
  return !(typeof output === 'object' && output !== null && 'swapped' in output && output.swapped === false)
}
