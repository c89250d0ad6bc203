/** Reads a plan that was stored or written by hand, and reports exactly what is wrong with it. */

import { readText } from '../../../cluster/base/read-text.ts'
import type { Options } from '../../../cluster/base/settings.ts'
import { setting, UsageError } from '../../../cluster/base/usage.ts'
import { checkLimits } from '../../../cluster/base/value-limits.ts'
import { warn } from '../../../cluster/base/warnings.ts'
import { type Plan, planVersion } from '../../../nemesis/plan/plan.ts'
import { planProblem, unknownPlanFields } from '../../../nemesis/plan/plan-schema.ts'
import { isFields } from '../../../results/store/fields.ts'
import { migratedPlan } from '../../../results/store/migrations/plan.ts'
import { type Inline, inlineSystem, requireObjects, systemNamed } from './parts.ts'
import { type PlanUse, UnsupportedPlan, validPlan } from './validate.ts'

/** Throws a `UsageError` for an invalid plan. Missing options get the values of the bug or defaults. */
export function readPlan(file: string, use: PlanUse): Plan {
  let plan: unknown
  try {
    plan = JSON.parse(readText(file))
    checkLimits(plan)
  } catch (cause) {
    throw wrongPlan(file, cause instanceof Error ? cause.message : String(cause), cause)
  }
  const checked = checkedPlan(plan, { ...use, file })
  // The plan may come from another release, which has other fields. It must still run.
  for (const { field, owner, similar } of unknownPlanFields(planIn(plan))) {
    const meant = /^liveness/i.test(field) ? 'examination' : similar
    warn(`In ${file}, ${owner} has no field '${field}', so it is ignored. Did you mean '${meant}'?`)
  }
  return checked
}

/** The files in `regressions/` contain a plan in the field `plan`. */
function planIn(given: unknown): unknown {
  return migratedPlan(isFields(given) && isFields(given.plan) ? given.plan : given)
}

/** The same for a plan in memory. */
export function checkedPlan(given: unknown, use: PlanUse): Plan {
  const { inline = {}, file, set = {} } = use
  const value = planIn(given)
  const problem = planProblem(value)
  if (problem) throw wrongPlan(file, problem)
  const plan = value as Plan // `planProblem` has checked all fields.
  requireObjects(plan, inline, file)
  if (inline.system !== undefined && plan.system.name !== inlineSystem)
    throw new UsageError({ given: `a definition with a plan for ${plan.system.name}`, expected: 'the plan alone' })
  const hasChanges = Object.keys(set).length > 0
  try {
    return validPlan(hasChanges ? withChanges(withoutPromisedLevel(plan, inline), set, inline) : plan, use)
  } catch (cause) {
    if (!(cause instanceof UsageError) || cause instanceof UnsupportedPlan) throw cause
    // If the plan itself is valid, the mistake is in the given options.
    if (hasChanges && checkedPlan(plan, { ...use, set: {} })) throw cause
    throw wrongPlan(file, `${cause.usage.given}; expected ${cause.usage.expected}`, cause)
  }
}

/** The stored plan with these options of its system. `bug` also names the known bug of a built-in system. */
export function withChanges(plan: Plan, changes: NonNullable<PlanUse['set']>, inline: Inline = {}): Plan {
  const { bug: before, ...system } = plan.system
  const { bug = before, ...others } = changes
  const isKnownBug = systemNamed(system.name, inline).bugs !== undefined
  const options = { ...system.options, ...(isKnownBug ? others : changes) } as Options // `validPlan` checks them.
  return { ...plan, system: { ...system, options, ...(isKnownBug && bug ? { bug: String(bug) } : {}) } }
}

/** A plan stores the isolation level that its options promise. Other options may promise less. */
function withoutPromisedLevel(plan: Plan, inline: Inline): Plan {
  const { system, workload } = plan
  const { isolation, ...options } = workload.options
  const promised = isolation && systemNamed(system.name, inline).isolation?.(system.options, system.nodes)?.level
  return promised === isolation ? { ...plan, workload: { ...workload, options } } : plan
}

function wrongPlan(file: string | undefined, what: string, cause?: unknown): UsageError {
  const given = [file === undefined ? 'a plan' : setting('plan', file), `: ${what}`]
  const expected = `a plan of version ${planVersion} or earlier, as in a run's plan.json`
  return new UsageError({ given, expected, type: setting('plan', 'results/runs/latest/plan.json') }, { cause })
}
