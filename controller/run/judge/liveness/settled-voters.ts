/** Finds the periods in which the voters of a cluster are certain, although its members have changed. */
import type { MemberState } from '../../../../cluster/interfaces/members.ts'
import type { NodeId } from '../../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import type { Period } from '../../../../results/analysis/timeline/timeline.ts'

export interface SettledVoters extends Period {
  readonly voters: readonly NodeId[]
  /** The time of the change that led to these voters. */
  readonly changedUs: number
}

/**
 * A period begins when a write has succeeded that was sent after the change, and lasts until the next change. Every majority
 * then has a node with that write, and the node with the longest log knows that the change is committed.
 *
 * Each other node must be wiped, because a removed node that still runs may disturb elections. A new member must have been
 * promoted or have led, because a list need not mark learners. If nodes join by themselves, all must be members, because the
 * system may add even a wiped one again.
 */
export function settledVotersOf(
  events: readonly SystemEvent[],
  writes: readonly Period[],
  founders: readonly NodeId[],
): SettledVoters[] {
  const states = new Map<NodeId, MemberState>()
  const mayBeLearners = new Set<NodeId>()
  const stages: { readonly changedUs: number; readonly voters: readonly NodeId[] | undefined }[] = []
  let settledStates = ['member', 'wiped']
  for (const event of events) {
    if (event.type === 'member') {
      if (event.joinsByItself) settledStates = ['member']
      if (event.state === 'joining') mayBeLearners.add(event.node)
      if (event.state === 'learner' || event.state === 'wiped') mayBeLearners.delete(event.node)
      states.set(event.node, event.state)
    } else if (!isElection(event) || !mayBeLearners.delete(event.node)) continue
    const isSettled = mayBeLearners.size === 0 && [...states.values()].every((each) => settledStates.includes(each))
    const voters = founders.filter((node) => states.get(node) !== 'wiped')
    stages.push({ changedUs: event.timeUs, voters: isSettled ? voters : undefined })
  }
  return stages.flatMap(({ changedUs, voters }, at) => {
    if (voters === undefined) return []
    const fromUs = writes.reduce((us, write) => (write.fromUs > changedUs ? Math.min(us, write.toUs) : us), Infinity)
    const toUs = stages[at + 1]?.changedUs ?? Infinity
    return fromUs < toUs ? { changedUs, fromUs, toUs, voters } : []
  })
}

/** Whether these nodes knew the voters during this wait. A restart may undo that, as a commit index need not be on disk. */
export function knowsVoters(
  { fromUs, nodes, toUs }: Period & { readonly nodes: readonly NodeId[] },
  { events, settled }: { readonly events: readonly SystemEvent[]; readonly settled: readonly SettledVoters[] },
): boolean {
  const period = settled.find((each) => each.fromUs <= fromUs && toUs <= each.toUs)
  if (period === undefined) return false
  return !events.some(
    (each) => each.type === 'node-dead' && each.timeUs > period.changedUs && nodes.includes(each.node),
  )
}

function isElection(event: SystemEvent): event is Extract<SystemEvent, { type: 'trace' }> {
  return event.type === 'trace' && event.event.type === 'role' && event.event.role === 'leader'
}
