import { expect, test } from 'vitest'
import { seededRandom } from '../../../cluster/base/random.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { planProblem } from '../../../nemesis/plan/plan-schema.ts'
import { aftermathScenarios } from '../../../nemesis/scenarios/aftermath-scenarios.ts'
import { lateScenarios } from '../../../nemesis/scenarios/late-scenarios.ts'
import { minNodesOf, scenarioNamed } from '../../../nemesis/scenarios/scenarios.ts'
import { voteScenarios } from '../../../nemesis/scenarios/vote-scenarios.ts'
import { stepsOf } from '../../../results/text/run/steps.ts'
import { withoutKind } from '../../planning/inputs/fewer-faults.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { drawScenarios } from '../../planning/planner/draw/scenario-list.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from './simulate.ts'

const common = { seed: 'v6-plain-1', isSimulated: true, workload: 'append', clients: 3, durationMs: 10_000 }

function planWith(name: string, options: Partial<PlanOptions>): Plan {
  const scenario = scenarioNamed(name)
  const nodes = minNodesOf(scenario)
  const plan = planOf({ ...common, nodes, faults: [], workloadOptions: { rate: 10 }, ...options })
  const drawn = { only: [name], faults: scenario.needs, without: [], slowShare: 0, random: seededRandom(1) }
  return { ...plan, scenarios: drawScenarios({ ...drawn, nodes, durationMs: plan.durationMs }) }
}

test.each([
  ['figure-8', 'commit-old-term'],
  ['late-append', 'unconditional-truncate'],
])('in %s, clients alone see the bug %s, and correct nodes pass', async (name, bug) => {
  const outcomeWith = async (bug: string) =>
    (await runSimulated(planWith(name, { system: 'raft-kv-blind', systemOptions: { bug } }))).outcome.outcome
  expect([await outcomeWith(bug), await outcomeWith('')]).toEqual(['illegal', 'valid'])
})

test.for([
  ['after-snapshot', 'installed'],
  ['after-overload', 'installed'],
  ['after-truncation', 'stored'],
  ['after-recovery', 'stored'],
  ['after-vote', 'voted'],
  ['late-snapshot', 'snapshot'],
  ['late-ack', 'ack'],
  ['second-term', 'entries'],
] as const)('%s gets to the message %s, and correct nodes pass', { tags: ['slow'] }, async ([name, message]) => {
  const plan = planWith(name, { isAudited: true, systemOptions: { snapshotEvery: 20, keepEntries: 0 } })
  const { evidence, outcome } = await runSimulated(plan)
  expect(outcome.outcome).toBe('valid')
  expect(evidence.filter(({ effect }) => effect).map(({ planned }) => planned.target.pick)).toContain(message)
})

test.each(Object.keys({ ...aftermathScenarios, ...voteScenarios, ...lateScenarios }))(
  '%s is a valid plan, also without its holds',
  (name) => {
    const plan = planWith(name, {})
    expect([plan, withoutKind(plan, 'hold')].map(planProblem)).toEqual([undefined, undefined])
  },
)

test('the steps of a reproducer name the held messages and the cues', () => {
  const text = stepsOf(planWith('late-ack', {})).steps.join(' ')
  expect(text).toContain('Hold each acknowledgement from C to A. Wait for the acknowledgement.')
  expect(text).toMatch(/Stop the clients.*Send 1 write to D.*Read at A.*Release each held acknowledgement from C/)
})

test('a system that does not speak Raft refuses a hold, and says why', () => {
  expect(() => planOf({ ...common, system: 'stale-replica', scenarios: ['late-ack'] })).toThrow('`protocol: raft`')
})
