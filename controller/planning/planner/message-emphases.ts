/** The emphases on rare events, late messages and leadership. Those that hold messages need a Raft store. */
import type { Random } from '../../../cluster/base/random.ts'
import { hold } from '../../../nemesis/faults/hold-fault.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { Ranges } from './ranges.ts'

const withHolds = {
  adds: ['hold'],
  // A user's own fault may be named `hold`. A system that excludes slow links does not tolerate late messages either.
  applies: ({ isExcluded, subject }: Ranges): boolean => subject.known.hold === hold && !isExcluded('weather'),
  amend: withShortBreaks,
}

export const aftermath = {
  ...withHolds,
  scenarios: ['after-snapshot', 'after-overload', 'after-truncation', 'after-recovery'],
}

export const lateMessages = { ...withHolds, scenarios: ['late-append', 'late-snapshot', 'late-ack', 'figure-8'] }

export const staleLeaders = { ...withHolds, scenarios: ['late-ack', 'rewind', 'usurper', 'late-vote'] }

export const elections = { ...withHolds, scenarios: ['second-term', 'after-vote'] }

export const votes = {
  ...withHolds,
  scenarios: ['between-votes'],
  adds: ['hold', 'disk-step:kill'],
  applies: (ranges: Ranges): boolean => withHolds.applies(ranges) && !ranges.isExcluded('crash-point'),
}

export const progress = {
  scenarios: ['holdout', 'returnee', 'exile'],
  applies: ({ subject }: Ranges): boolean => subject.kind.protocol === 'raft',
  // A smaller cluster has no room for a second failover, or for a leader that keeps a follower.
  narrow: ({ nodes }: Ranges): Partial<Ranges> => (nodes.includes(5) ? { nodes: [5] } : {}),
  /** A stall soon after another fault proves nothing, so the run begins with one of the long scenarios. */
  amend(plan: Plan, { random, ranges }: { readonly random: Random; readonly ranges: Ranges }): Plan {
    if (plan.scenarios === undefined || ranges.given.startsWith?.length) return plan
    // Without this promise, only the last one can fail the run.
    const isPromised = ranges.subject.kind.promises?.progress === 'partial-partitions'
    const order = random.chance(isPromised ? 0.75 : 0.25) ? progress.scenarios : progress.scenarios.toReversed()
    const list = order.flatMap((name) => plan.scenarios?.list.find((each) => each.name === name) ?? [])
    return withShortBreaks({ ...plan, scenarios: { ...plan.scenarios, list } })
  },
}

/** These scenarios send the writes that they need, so they wait for only a few before they begin. */
export function withShortBreaks(plan: Plan): Plan {
  return plan.scenarios ? { ...plan, scenarios: { ...plan.scenarios, healthyWrites: 3 } } : plan
}
