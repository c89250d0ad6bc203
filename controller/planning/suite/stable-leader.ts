/** The test `stable-leader`. It has its own run, because only a cluster that has had no fault must keep its leader. */
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import { stableLeader } from '../../../results/analysis/coverage/suite-rows.ts'
import type { Ranges } from '../planner/ranges/ranges.ts'

export const stableLeaderScenario: PlannedScenario = {
  id: 's1',
  name: stableLeader.name,
  steps: [{ step: 'fill', count: 1, outside: [] }],
  examination: [{ task: 'idle' }, { task: 'busy' }],
  keepsCheck: true,
}

/** Why the test does not apply; `undefined` if it does. */
export function whyNoStableLeader({ given, isExcluded, subject: { kind, mode } }: Ranges): string | undefined {
  if (isExcluded(stableLeader.name)) return 'vary excludes it'
  if (kind.promises?.stableLeader === false) return 'the definition has `promises: { stableLeader: false }`'
  if (kind.protocol !== 'raft' && !kind.promises?.stableLeader) return 'it needs `protocol: raft`'
  if (mode !== 'sim') return 'a busy machine may delay the heartbeats of real processes'
  if (!kind.reports.includes('leader-elected')) return 'it needs `leads`'
  return given.availability === undefined ? undefined : 'its silent clients would distort --availability'
}

/** Removes the drawn delays and crashes, which could explain an election. */
export function withFlawlessTiming(plan: Plan): Plan {
  const { connectionDelayUs: _delayUs, crashPoints: _crashPoints, ...world } = plan.world ?? {}
  return { ...plan, world }
}
