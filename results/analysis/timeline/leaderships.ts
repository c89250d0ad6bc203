/**
 * The periods in which nodes may have led, and how much of each was observed. That a node has reported no step-down proves
 * something only while it would have reported one. A log of elections never does, and polls only while the node responds.
 */
import type { ReportedEvent, SystemEvent } from '../../../cluster/interfaces/system-event.ts'

export interface Leadership {
  readonly node: string
  /** 0 while the system does not know it. */
  readonly term: number
  readonly fromUs: number
  /** The latest possible end: the next report of another role or term, or the node's death. */
  readonly toUs: number
  /** The last recorded report as leader. */
  readonly confirmedUs: number
  /** Until then, a step-down would have been reported. The role is unknown from there to `toUs`. */
  readonly observedUs: number
}

/** Third-party systems are asked every 200 ms who leads, so their changes of role are recorded up to this much later. */
export const pollLagUs = 250_000

/** Two periods may overlap, as a deposed leader learns of its successor late. */
export function leadershipsOf(events: readonly SystemEvent[]): Leadership[] {
  const found: Leadership[] = []
  const leading = new Map<string, Leading>()
  const close = (node: string, toUs: number): void => {
    const open = leading.get(node)
    if (open === undefined) return
    const { confirmedUs, fromUs, term } = open
    const observedUs = open.logsStepDown ? toUs : Math.min(toUs, Math.max(confirmedUs, open.reportsUntilUs))
    found.push({ node, term, fromUs, toUs, confirmedUs, observedUs })
    leading.delete(node)
  }
  const onRole = (node: string, timeUs: number, { isLogged, logsStepDown, role, term }: RoleReport): void => {
    const before = leading.get(node)
    // A logged step-down shows that this log has them.
    if (before && isLogged && role !== 'leader') before.logsStepDown = true
    // A log line and a poll may both report one election.
    if (role !== 'leader' || (term !== 0 && before?.term !== 0 && term !== before?.term)) close(node, timeUs)
    if (role !== 'leader') return
    const open = leading.get(node) ?? { term, fromUs: timeUs, reportsUntilUs: -Infinity }
    leading.set(node, {
      ...open,
      term: term || open.term,
      confirmedUs: timeUs,
      ...(logsStepDown && { logsStepDown }),
      ...(!isLogged && { reportsUntilUs: Infinity }),
    })
  }
  for (const each of events) {
    if (each.type === 'node-dead') close(each.node, each.timeUs)
    else if (each.type === 'trace' && each.event.type === 'role') onRole(each.node, each.timeUs, each.event)
    else if ('node' in each) followPolls(leading.get(each.node), each)
  }
  for (const node of [...leading.keys()]) close(node, Infinity)
  return found.sort((a, b) => a.fromUs - b.fromUs || a.term - b.term)
}

/** Whether the node responded to no poll around this time, so that it may have been elected unnoticed. */
export function isUnpolled(
  events: readonly SystemEvent[],
  { node, timeUs }: { node: string; timeUs: number },
): boolean {
  let isSilent = false
  for (const each of events) {
    if (!('node' in each) || each.node !== node) continue
    if (each.type === 'node-started' && each.timeUs <= timeUs) isSilent = false
    if (each.type !== 'trace' || each.event.type !== 'polls') continue
    const { areAnswered } = each.event
    if (each.timeUs <= timeUs + (areAnswered ? pollLagUs : 0)) isSilent = !areAnswered
  }
  return isSilent
}

type RoleReport = Extract<ReportedEvent, { type: 'role' }>

/** A period that has not ended yet. */
interface Leading extends Pick<Leadership, 'term' | 'fromUs'> {
  confirmedUs: number
  /** Until when the node has reported its role, by itself or to polls. `-Infinity` if only its log shows this period. */
  reportsUntilUs: number
  logsStepDown?: boolean
  pause?: 'begun' | 'has missed polls' | undefined
}

/** A paused node keeps its role, so the polls that it misses count only from the end of the pause. */
function followPolls(open: Leading | undefined, each: SystemEvent): void {
  if (open === undefined || open.reportsUntilUs === -Infinity) return
  if (each.type === 'node-paused') open.pause = 'begun'
  if (each.type === 'node-resumed') {
    if (open.pause === 'has missed polls') open.reportsUntilUs = each.timeUs + pollLagUs
    open.pause = undefined
  }
  if (each.type !== 'trace' || each.event.type !== 'polls') return
  if (each.event.areAnswered) {
    // Another role in that response would have ended the period.
    open.confirmedUs = each.timeUs
    open.reportsUntilUs = Infinity
  } else if (open.pause) open.pause = 'has missed polls'
  else open.reportsUntilUs = each.timeUs - pollLagUs
}
