import { expect, test } from 'vitest'
import type { FaultEvidence, Plan, PlannedFault } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import { validRun } from '../../store/examples.fixture.ts'
import { stepsOf } from './steps.ts'

const plan: Plan = { ...validRun().plan, faults: [] }
const target = { pick: 'these', draw: 0 }
const comeback: PlannedScenario = {
  id: 's1',
  name: 'comeback',
  steps: [
    { step: 'choose', as: 'old', role: 'leader', count: 1, outside: [], draw: 0 },
    { step: 'begin', as: 'cut', fault: 'partition', target, on: 'old' },
    { step: 'failover', outside: ['old'] },
    { step: 'writes', count: 10, outside: ['old'], failovers: 4 },
    { step: 'choose', as: 'late', role: 'follower', count: 1, outside: ['old'], draw: 0 },
    { step: 'begin', as: 'power', fault: 'power', target, on: 'late' },
    { step: 'wait', failovers: 0.5 },
    { step: 'end', fault: 'cut' },
  ],
}

function begun(...ids: string[]): FaultEvidence[] {
  return ids.map((id, at) => ({ beganUs: at, planned: { id, fault: 'kill', target, begin: { atMs: 0 }, forMs: 1 } }))
}

test('a scenario becomes one step for each wait', () => {
  expect(stepsOf({ ...plan, scenarios: { failoverMs: 1000, list: [comeback] } })).toEqual({
    introduction: 'On 3 nodes, run the workload register with 8 clients for 20 s. Meanwhile, repeat these steps:',
    steps: [
      'Let A be the leader. Isolate A. Wait for 10 acknowledged writes outside A.',
      'Let B be a follower outside A. Cut the power of B. Wait about 0.5 s.',
      'Reconnect A. End all faults.',
    ],
  })
})

test('of many scenarios, only the last two before the failure are shown', () => {
  const list = [1, 2, 3, 4].map(
    (n): PlannedScenario => ({ ...comeback, id: `s${n}`, steps: [{ step: 'wait', failovers: n }] }),
  )
  const { introduction, steps } = stepsOf(
    { ...plan, scenarios: { failoverMs: 1000, list } },
    begun('s3.1', 's4.1', 's4.2', 's1-2.1'),
  )
  expect(introduction).toContain('which came last before the failure')
  expect(steps).toEqual(['Wait about 4 s. End all faults.', 'Wait about 1 s. End all faults.'])
})

test('timed faults are steps too, and a plan may need none', () => {
  const fault: PlannedFault = {
    id: 'f1',
    fault: 'kill',
    target: { pick: 'leader', draw: 0 },
    begin: { atMs: 1500 },
    forMs: 200,
  }
  expect(stepsOf({ ...plan, faults: [fault] }).steps).toEqual(['At 1.5 s, for 0.2 s: Begin the fault kill:leader.'])
  expect(stepsOf(plan)).toMatchObject({ introduction: expect.stringContaining('No fault is needed.'), steps: [] })
})
