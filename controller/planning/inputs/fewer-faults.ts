/** Removes faults from a plan. */
import type { LivenessCheck, Task } from '../../../nemesis/plan/liveness-check.ts'
import type { Plan, PlannedFault } from '../../../nemesis/plan/plan.ts'
import { labelsOf, type PlannedScenario, type Step } from '../../../nemesis/plan/scenario.ts'
import { longRun, stableLeader } from '../../../results/analysis/coverage/suite-rows.ts'

/** Removes all faults of one kind, also from the scenarios and liveness checks. `hold:TARGET` removes only those holds. */
export function withoutKind(whole: Plan, kind: string): Plan {
  if (kind === longChecks) return withoutLongChecks(whole)
  const isKind = ({ fault, target }: Pick<PlannedFault, 'fault' | 'target'>): boolean =>
    fault === kind || `${fault}:${target.pick}` === kind
  const plan = withTasks(whole, (tasks) =>
    tasks.flatMap((task): Task | [] => {
      if ('fault' in task) return task.fault === kind ? [] : task
      return task.using === kind ? { task: task.task } : task
    }),
  )
  const list = (plan.scenarios?.list ?? []).map((scenario) =>
    withoutSteps(
      scenario,
      scenario.steps.flatMap((step) => (step.step === 'begin' && isKind(step) ? step.as : [])),
    ),
  )
  return withOnlyScenarios({ ...plan, faults: plan.faults.filter((fault) => !isKind(fault)) }, list)
}

/** The name in `--without` for `withoutLongChecks`. */
export const longChecks = 'long-checks'

/**
 * Leaves the time of a run to its faults. It has no sweep, the calm cluster only shows how long a failover takes, and the
 * other liveness checks only let all members catch up. A run still waits out each stall that its faults cause.
 */
export function withoutLongChecks({ examination: opening = [], sweep: _sweep, ...plan }: Plan): Plan {
  const failover = opening.filter(({ task }) => task === 'leader-away')
  const kept = plan.scenarios?.list.filter(({ keepsCheck }) => keepsCheck).map(({ examination }) => examination)
  return {
    ...withTasks(plan, (tasks) =>
      kept?.includes(tasks) ? tasks : tasks.filter(({ task }) => task === 'catch-up').slice(-1),
    ),
    ...(failover.length > 0 && { examination: failover }),
  }
}

/** Changes the tasks of each liveness check. One without tasks is removed. */
export function withTasks(plan: Plan, change: (livenessCheck: LivenessCheck) => LivenessCheck): Plan {
  const { faults, scenarios } = plan
  const changed = <Owner extends Pick<Plan, 'examination'>>(owner: Owner): Owner => {
    const copy = { ...owner, examination: change(owner.examination ?? []) }
    if (!owner.examination || copy.examination.length === 0) Reflect.deleteProperty(copy, 'examination')
    return copy
  }
  return {
    ...changed(plan),
    faults: faults.map(changed),
    ...(scenarios && { scenarios: { ...scenarios, list: scenarios.list.map(changed) } }),
  }
}

/** Replaces the scenarios with those of `all` that begin a fault. The two tests that need none stay for their writes. */
export function withOnlyScenarios({ scenarios, ...plan }: Plan, all: readonly PlannedScenario[]): Plan {
  const list = all.filter(({ name, steps }) =>
    steps.some(({ step }) => step === (name === longRun.name || name === stableLeader.name ? 'fill' : 'begin')),
  )
  return scenarios && list.length > 0 ? { ...plan, scenarios: { ...scenarios, list } } : plan
}

/** Removes the faults that a scenario begins under these names, and the choices of nodes that no step needs any more. */
export function withoutSteps(scenario: PlannedScenario, names: readonly string[]): PlannedScenario {
  const left = scenario.steps.flatMap((step): Step | [] => {
    if (step.step === 'begin') return names.includes(step.as) ? [] : step
    if (!('fault' in step && names.includes(step.fault))) return step
    // Without its strike, the later steps take any node.
    return step.step === 'struck'
      ? { step: 'choose', as: step.as, role: 'follower', count: 1, outside: [], draw: 0 }
      : []
  })
  const used = new Set<string>()
  const needed = left.toReversed().filter((step) => {
    if (step.step === 'choose' && !used.has(step.as)) return false
    for (const label of labelsOf(step)) used.add(label)
    return true
  })
  return { ...scenario, steps: needed.reverse() }
}
