import { expect, test } from 'vitest'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import { testLines } from '../../headline/exposing-test.ts'
import { validRun } from '../../store/examples.fixture.ts'
import { exposingTest } from './exposing-test.ts'

const begin = (fault: string, pick: string) => ({ step: 'begin', as: fault, fault, target: { pick, draw: 0 } }) as const
const list: PlannedScenario[] = [
  { id: 's1', name: 'reboot', steps: [begin('kill', 'all')] },
  { id: 's2', name: 'single', steps: [begin('weather', 'all'), begin('pause', 'leader')] },
  { id: 's3', name: 'laggard', steps: [begin('kill', 'follower')] },
]

/** The scenarios begin at 2 s, 4 s and 6 s, and their faults half a second later. */
function lineAt(seconds: number | undefined, played = list) {
  const plan: Plan = { ...validRun().plan, scenarios: { failoverMs: 500, list: played } }
  const begun = played.map(({ id }, at) => ({ id, timeUs: 2e6 * (at + 1) }))
  const evidence = begun.map(
    ({ id, timeUs }) => ({ planned: { id: `${id}.1` }, beganUs: timeUs + 5e5 }) as FaultEvidence,
  )
  const exposing = exposingTest(plan, { begun, evidence }, { timesUs: seconds === undefined ? [] : [seconds * 1e6] })
  return testLines(exposing)[0]
}

test.each([
  [1, /^Test workload register: the cluster serves its clients, outside any scenario\.$/],
  [3, /^Test reboot: all nodes restart at once\.$/],
  [4.2, /^Test fault pause:leader: .* them\. None of its faults had begun\. It followed 1 other test on/],
  [5, /^Test fault pause:leader: pause nodes with SIGSTOP, then resume them\. It followed 1 other test on/],
  [60, /^Test lagging-majority: followers miss writes.* It followed 2 other tests on/],
  [undefined, /^Test lagging-majority: /],
])('a problem at %s s names its test', (seconds, line) => {
  expect(lineAt(seconds)).toMatch(line)
})

test.each([
  ['long-run', 'Test long-run: the cluster takes thousands of writes.'],
  ['mine', 'Test mine.'],
])('the scenario %s is named without a fault', (name, line) => {
  expect(lineAt(3, [{ id: 's1', name, steps: [] }])).toBe(line)
})

test('a plan without scenarios has no test', () => {
  const { scenarios: _scenarios, ...plan } = validRun().plan
  expect(exposingTest(plan, { begun: [], evidence: [] }, { timesUs: [1e6] })).toBeUndefined()
})
