/** Removes faults from a plan. */
import type { Plan } from '../../nemesis/plan.ts'
import { labelsOf, type PlannedScenario } from '../../nemesis/scenario.ts'

/** Removes all faults of one kind, also from the scenarios. */
export function withoutKind(plan: Plan, kind: string): Plan {
  const list = (plan.scenarios?.list ?? []).map((scenario) =>
    withoutSteps(
      scenario,
      scenario.steps.flatMap((step) => (step.step === 'begin' && step.fault === kind ? step.as : [])),
    ),
  )
  return withOnlyScenarios({ ...plan, faults: plan.faults.filter(({ fault }) => fault !== kind) }, list)
}

/** Replaces the scenarios with those of `all` that begin a fault. */
export function withOnlyScenarios({ scenarios, ...plan }: Plan, all: readonly PlannedScenario[]): Plan {
  const list = all.filter(({ steps }) => steps.some(({ step }) => step === 'begin'))
  return scenarios && list.length > 0 ? { ...plan, scenarios: { ...scenarios, list } } : plan
}

/** Removes the faults that a scenario begins under these names, and the choices of nodes that no step needs any more. */
export function withoutSteps(scenario: PlannedScenario, names: readonly string[]): PlannedScenario {
  const left = scenario.steps.filter((step) =>
    step.step === 'begin' ? !names.includes(step.as) : !('fault' in step && names.includes(step.fault)),
  )
  const used = new Set<string>()
  const needed = left.toReversed().filter((step) => {
    if (step.step === 'choose' && !used.has(step.as)) return false
    for (const label of labelsOf(step)) used.add(label)
    return true
  })
  return { ...scenario, steps: needed.reverse() }
}
