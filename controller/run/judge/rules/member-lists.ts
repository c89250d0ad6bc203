/**
 * The members of a cluster change only on request: a member stays until it is removed, and a removed one stays out until
 * it is added. `nemesis/membership/odd-lists.ts` reports the lists that say otherwise.
 *
 * `members.list` promises to be linearizable, so one such list already breaks a promise. But the mistake may be in the
 * definition, which lets a lagging node respond. A lagging node catches up when the faults leave it alone. So a
 * contradiction is a violation only if it has outlasted `catchUpUs` without faults, and no later list corrects it.
 *
 * A leader has no node to catch up with. If it has contradicted the earlier list for that long, only its own list can
 * correct that. A right list from its successor shows that the nodes disagree, not that the leader lagged.
 */
import { LeaderTracker } from '../../../../cluster/interfaces/events.ts'
import { isMember, type MemberList } from '../../../../cluster/interfaces/members.ts'
import type { NodeId } from '../../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { spansAt, type Timeline, timelineOf } from '../../../../results/analysis/timeline/timeline.ts'
import { moment } from '../../../../results/format/figures.ts'
import type { Suspicion } from './suspicion.ts'

type ListEvent = Extract<SystemEvent, { type: 'member-list' }>

/** The lists that have said the same wrong thing about one member. */
interface Contradiction {
  readonly first: ListEvent
  /** The highest term that was known at the first list, or 0. */
  readonly term: number
  /** The time without faults, from the start of the events until the first list. */
  readonly calmBeforeUs: number
  last: ListEvent
  /** The time without faults between the first list and the last. */
  calmUs: number
  /** The node that has led since it sent some of the lists, and `calmUs` at the first of them. */
  leader?: { readonly node: NodeId; readonly sinceUs: number } | undefined
  correctedBy?: NodeId
}

const catchUpUs = 3_000_000

export function memberSuspicions(events: readonly SystemEvent[]): Suspicion[] {
  if (!events.some(({ type }) => type === 'member-list')) return []
  const all: Contradiction[] = []
  const [leaders, calm] = [new LeaderTracker(), new CalmTime(timelineOf(events))]
  for (const event of events) {
    leaders.observe(event)
    calm.observe(event)
    if (event.type !== 'member-list') continue
    const { id, node } = event.member
    const latest = all.findLast(({ first: { member } }) => member.id === id && member.node === node)
    if (latest && event.finding === 'corrected') {
      latest.correctedBy ??= event.node
      continue
    }
    const isContinued = latest && latest.correctedBy === undefined && latest.first.finding === event.finding
    const current: Contradiction = isContinued
      ? latest
      : { first: event, last: event, term: leaders.term ?? 0, calmBeforeUs: calm.totalUs, calmUs: 0 }
    if (!isContinued) all.push(current)
    current.last = event
    current.calmUs = calm.totalUs - current.calmBeforeUs
    if (event.node !== leaders.newest) current.leader = undefined
    else if (current.leader?.node !== event.node) current.leader = { node: event.node, sinceUs: current.calmUs }
  }
  return all.map(suspicionOf)
}

function suspicionOf({ calmUs, correctedBy, first, last, leader, term }: Contradiction): Suspicion {
  const hasLedLong = leader !== undefined && calmUs - leader.sinceUs >= catchUpUs
  const isCorrected = correctedBy !== undefined && (!hasLedLong || correctedBy === leader.node)
  const { earlier, finding, member, node, timeUs } = first
  const isMissing = finding === 'missing'
  const what = isMissing
    ? `${member.node} vanished from the members, although its removal was not requested`
    : `${member.node} returned to the members after its removal, although its addition was not requested`
  const lists = [
    shown(earlier, timeUs - earlier.agoUs),
    shown(first, timeUs),
    ...(last === first ? [] : [shown(last, last.timeUs)]),
  ]
  const stale = isCorrected ? 'a later list was right again' : 'these lists may only have been stale'
  return {
    name: isMissing ? 'member-vanished' : 'removed-member-returned',
    node,
    timeUs,
    term,
    sentence: `${what}: ${lists.join('; ')}`,
    exemption: isCorrected || calmUs < catchUpUs ? `${stale}. Check that \`members.list\` is linearizable` : undefined,
  }
}

function shown({ members, node }: MemberList, timeUs: number): string {
  const names = members.map((member) => `${member.node}${member.isLearner ? ' (learner)' : ''}`).sort()
  return `${node} listed ${names.join(', ')} at ${moment(timeUs)}`
}

/**
 * Adds up the time in which no link is cut, and no member is down, paused or has a broken disk. A lossy network has no
 * event at its start, but it only delays the list that corrects a stale one.
 */
class CalmTime {
  totalUs = 0
  #lastUs: number | undefined
  readonly #timeline: Timeline
  readonly #outside = new Set<NodeId>()

  constructor(timeline: Timeline) {
    this.#timeline = timeline
  }

  observe(event: SystemEvent): void {
    const { timeUs, type } = event
    if (type === 'trace') return
    if (this.#lastUs !== undefined && this.#isCalmAt(this.#lastUs)) this.totalUs += timeUs - this.#lastUs
    this.#lastUs = timeUs
    if (type === 'member') toggle(this.#outside, event.node, !isMember(event.state))
    // The member in question cannot help the others to catch up, and may never become ready.
    if (type === 'member-list') toggle(this.#outside, event.member.node, event.finding !== 'corrected')
  }

  #isCalmAt(timeUs: number): boolean {
    const { cuts, disks, down, holds, paused } = this.#timeline
    const active = spansAt([...cuts, ...holds, ...down, ...paused, ...disks], timeUs)
    return active.every((span) => 'node' in span && this.#outside.has(span.node))
  }
}

function toggle(set: Set<string>, item: string, isIn: boolean): void {
  if (isIn) set.add(item)
  else set.delete(item)
}
