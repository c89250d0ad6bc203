/** The header of a run's history, which tells `check` and other readers of this file how to judge it. */
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { guaranteeOf } from '../../../workloads/definition/guarantee.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'

/** The model of a history that only the code of its workload can check. */
export const ownModel = 'own'

/** A user's workload may have the name of one of the checker's models, so its name is not used as the model. */
export function historyHeader(plan: Plan, workload: Workload) {
  const { name, options, isOwn } = plan.workload
  const model = isOwn ? (guaranteeOf(workload, options).model?.name ?? ownModel) : workload.modelName
  return { workload: name, ...(isOwn && { isOwnWorkload: true }), model, seed: plan.seed }
}
