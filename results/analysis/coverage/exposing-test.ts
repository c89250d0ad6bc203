/** Names the test that was in progress when a problem first showed. */
import { parseFaultId, scenarioOf } from '../../../nemesis/plan/fault-id.ts'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import type { ExposingTest, Problem } from '../../store/outcome.ts'
import { longRun } from './suite-rows.ts'
import { ownSteps } from './tally.ts'

/**
 * A test lasts from its first fault until that of the next one. So its liveness check belongs to it, and the final reads belong
 * to the last test. Returns `undefined` for a plan without scenarios.
 */
export function exposingTest(
  { plan, evidence }: { readonly plan: Plan; readonly evidence: readonly FaultEvidence[] },
  { timesUs: [firstUs = Infinity] }: Pick<Problem, 'timesUs'>,
): ExposingTest | undefined {
  const { list = [] } = plan.scenarios ?? {}
  const begun = evidence.filter(({ beganUs }) => beganUs !== undefined && beganUs <= firstUs)
  const plays = new Set(begun.map(({ planned }) => parseFaultId(planned.id).play))
  const played = [...plays].flatMap((play) => scenarioOf(list, play) ?? [])
  // A scenario may write for long before its first fault, or have no fault at all.
  const scenario = list.length === 1 ? list[0] : played.at(-1)
  if (scenario === undefined) return list.length === 0 ? undefined : { kind: 'workload', name: plan.workload.name }
  const earlierTests = new Set(played.map(({ id }) => id)).size - 1
  return { ...nameOf(scenario), ...(earlierTests > 0 && { earlierTests }) }
}

/** The suite tests most faults with the scenario `single`. */
function nameOf({ name, steps }: PlannedScenario): ExposingTest {
  if (name === longRun.name) return longRun
  const begins = steps.filter((step) => step.step === 'begin')
  const [only] = name === 'single' ? ownSteps([], begins) : []
  return only ? { kind: 'fault', name: `${only.fault}:${only.target.pick}` } : { kind: 'scenario', name }
}
