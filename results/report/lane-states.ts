/** The periods in which nodes were dead, paused or leaders, and their events in words. */
import type { SystemEvent } from '../../cluster/system/system.ts'
import { describeEvent, describeRole, nodeOf } from '../store/describe-event.ts'
import type { Leadership } from '../store/statistics.ts'

/** A period in which a node was dead, paused or the leader. It may have begun before the period that is drawn. */
export interface State {
  readonly node: string
  readonly state: 'dead' | 'paused' | 'leader'
  readonly fromUs: number
  readonly toUs: number
  /** `down (SIGKILL)`. */
  readonly text: string
}

/** All states, in the order in which they began. A state that never ended lasts until `endUs`. */
export function statesOf(events: readonly SystemEvent[], leaders: readonly Leadership[], endUs: number): State[] {
  const states: State[] = leaders.map(({ term, ...leader }) => ({
    ...leader,
    state: 'leader',
    text: describeRole('leader', term),
  }))
  const open = new Map<string, Omit<State, 'toUs'>>()
  const close = (node: string, toUs: number): void => {
    const state = open.get(node)
    if (state !== undefined) states.push({ ...state, toUs })
    open.delete(node)
  }
  for (const event of events) {
    switch (event.type) {
      case 'node-dead':
      case 'node-paused': {
        const { node, timeUs } = event
        close(node, timeUs)
        open.set(node, {
          node,
          state: event.type === 'node-dead' ? 'dead' : 'paused',
          fromUs: timeUs,
          text: describeEvent(event),
        })
        break
      }
      case 'node-ready':
      case 'node-resumed':
        close(event.node, event.timeUs)
        break
      default: // Other events do not change these states.
    }
  }
  for (const node of [...open.keys()]) close(node, endUs)
  return states.sort((a, b) => a.fromUs - b.fromUs)
}

export interface NodeEvent {
  readonly timeUs: number
  readonly node: string
  readonly text: string
}

/** The events of all nodes in words, without their frequent reports of progress. */
export function nodeEvents(events: readonly SystemEvent[]): NodeEvent[] {
  return events.flatMap((event) => {
    const node = nodeOf(event)
    if (node === undefined || (event.type === 'trace' && event.event.type === 'progress')) return []
    return [{ timeUs: event.timeUs, node, text: describeEvent(event) }]
  })
}

/** Nodes that report candidates report their own terms. For other systems, a term may only count the leaders. */
export function hasTerms(events: readonly SystemEvent[]): boolean {
  return events.some((each) => each.type === 'trace' && each.event.type === 'role' && each.event.role === 'candidate')
}

/** The events with term 0, which is never shown, in place of terms that the system may not know. */
export function withKnownTerms(events: readonly SystemEvent[]): readonly SystemEvent[] {
  if (hasTerms(events)) return events
  return events.map((each) =>
    each.type === 'trace' && each.event.type === 'role' ? { ...each, event: { ...each.event, term: 0 } } : each,
  )
}
