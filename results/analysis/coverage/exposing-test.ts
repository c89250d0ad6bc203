/** Names the test that was in progress when a failure first showed. */
import { strikeName } from '../../../nemesis/failpoints/names.ts'
import { scenarioOf } from '../../../nemesis/plan/fault-id.ts'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import type { BegunScenario, PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import type { ExposingTest, Failure } from '../../store/outcome.ts'
import { longRun, stableLeader } from './suite-rows.ts'
import { ownSteps } from './tally.ts'

/**
 * A test lasts until the next one begins. So its liveness check belongs to it, and the final reads belong to the last test.
 * Returns `undefined` for a plan without scenarios.
 */
export function exposingTest(
  { scenarios, workload }: Plan,
  { begun, evidence }: { readonly begun: readonly BegunScenario[]; readonly evidence: readonly FaultEvidence[] },
  { timesUs: [firstUs = Infinity] }: Pick<Failure, 'timesUs'>,
): ExposingTest | undefined {
  if (scenarios === undefined) return undefined
  const ids = begun.flatMap(({ id, timeUs }) => (timeUs <= firstUs ? id : []))
  const scenario = scenarios.list.find(({ id }) => id === ids.at(-1))
  if (scenario === undefined) return { kind: 'workload', name: workload.name }
  const earlierTests = new Set(ids).size - 1
  const hasBegun = ({ beganUs, planned }: FaultEvidence): boolean =>
    beganUs !== undefined && beganUs <= firstUs && scenarioOf(scenarios.list, planned.id) === scenario
  const isBeforeFaults = scenario.steps.some(({ step }) => step === 'begin') && !evidence.some(hasBegun)
  return {
    ...testOf(scenario),
    scenarioId: scenario.id,
    ...(earlierTests > 0 && { earlierTests }),
    ...(isBeforeFaults && { isBeforeFaults }),
  }
}

/** The suite tests most faults with the scenario `single`. */
export function testOf({ aim, name, steps }: PlannedScenario): ExposingTest {
  if (aim !== undefined) return { kind: 'scenario', name, aim }
  if (name === longRun.name) return longRun
  if (name === stableLeader.name) return stableLeader
  const begins = steps.filter((step) => step.step === 'begin')
  const target = begins[0]?.target
  if (target?.failpoint) return { kind: 'failpoint', name: strikeName({ ...target, failpoint: target.failpoint }) }
  const [only] = name === 'single' ? ownSteps([], begins) : []
  return only ? { kind: 'fault', name: `${only.fault}:${only.target.pick}` } : { kind: 'scenario', name }
}
