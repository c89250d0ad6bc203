/** The emphases on rare events, late messages and leadership. Those that hold messages need a Raft store. */
import { hold } from '../../nemesis/hold-fault.ts'
import type { Plan } from '../../nemesis/plan.ts'
import type { Ranges } from './ranges.ts'

const withHolds = {
  adds: ['hold'],
  // An own fault may have taken the name. A reason against slow links also speaks against late messages.
  applies: ({ isExcluded, subject }: Ranges): boolean => subject.known.hold === hold && !isExcluded('weather'),
  amend: withShortBreaks,
}

export const strikes = {
  ...withHolds,
  scenarios: ['after-snapshot', 'after-overload', 'after-truncation', 'after-recovery'],
}

export const lateMessages = { ...withHolds, scenarios: ['late-append', 'late-snapshot', 'figure-8'] }

export const staleLeaders = { ...withHolds, scenarios: ['late-ack', 'rewind'] }

export const elections = { ...withHolds, scenarios: ['second-term', 'after-vote'] }

export const progress = {
  scenarios: ['holdout', 'returnee', 'exile'],
  applies: ({ subject }: Ranges): boolean => subject.kind.protocol === 'raft',
  amend: withShortBreaks,
}

/** These scenarios send the writes that they need, so they wait for only a few before they begin. */
function withShortBreaks(plan: Plan): Plan {
  return plan.scenarios ? { ...plan, scenarios: { ...plan.scenarios, healthyWrites: 3 } } : plan
}
