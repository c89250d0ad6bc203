/** Which runs of a campaign have a workload that the planner does not draw. */
import { stratifiedPicker } from '../../nemesis/swarm.ts'
import { additionalWorkloadsFor, workloadNamed } from '../../workloads/index.ts'
import { defaults, type PlanOptions } from './draw-plan.ts'
import { systemNamed } from './parts.ts'

/**
 * Gives each additional workload half as many seeds as the planner keeps, unless the user or the system has chosen
 * workloads. The result becomes an option of the run and so a part of its repeat command: a command without
 * `--workload` keeps its plan.
 */
export function withDrawnWorkload(options: PlanOptions): PlanOptions {
  const system = systemNamed(options.system ?? defaults.system, options.inline)
  const chosen = options.workload ?? system.vary?.workloads ?? system.defaults?.workload ?? system.listed?.[0]
  if (chosen !== undefined) return options
  const fit = additionalWorkloadsFor(system.operations).filter(
    (name) =>
      system.workloads?.includes(name) !== false &&
      Object.keys(options.workloadOptions ?? {}).every((option) => option in workloadNamed(name).options),
  )
  const workload = stratifiedPicker(options.seed)('additional workload', [...fit, '', ''])
  return workload === '' ? options : { ...options, workload }
}
