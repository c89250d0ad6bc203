/** A seed draws only some of the faults and scenarios that the user has named, but a campaign passes only if it has all. */
import { UsageError } from '../../../cluster/base/usage.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { isMembership } from '../../../nemesis/registry.ts'
import type { CoverageItem } from '../../../results/analysis/coverage/coverage.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { parseSeed } from '../../planning/inputs/seed.ts'
import { generalItemsOf } from '../../planning/planner/drawable-items.ts'
import { planOf } from '../../planning/planner/planner.ts'

/** Adds `--start-with`, so the printed command of the run still repeats it. */
export function withNamedFirst(asked: PlanOptions): PlanOptions {
  const plan = planOf(asked)
  const hasChanges = faultsOf(plan).some(({ fault }) => isMembership(fault, {}) || fault === 'restart')
  const named = generalItemsOf({ ...asked, workload: plan.workload.name, hasChanges })
    .filter((item) => item.isRequired && item.kind !== 'workload' && mayBeMissed(item, asked, plan))
    .sort((a, b) => Number(a.kind === 'fault') - Number(b.kind === 'fault'))
  if (named.length === 0) return asked
  const options = { ...asked, startsWith: [...(asked.startsWith ?? []), ...named.map(({ name }) => name)] }
  try {
    planOf(options)
    return options
  } catch (error) {
    // An option that this seed has drawn may rule out a fault which other runs can have.
    if (error instanceof UsageError) return asked
    throw error
  }
}

/** A run has its only fault or scenario in any case. With default settings and fixed times, it has all faults. */
function mayBeMissed({ kind }: CoverageItem, { faults = [], scenarios = [], seed }: PlanOptions, plan: Plan): boolean {
  if (kind === 'scenario') return scenarios.length > 1
  return scenarios.length > 0 || (faults.length > 1 && (plan.scenarios !== undefined || parseSeed(seed).isVaried))
}
