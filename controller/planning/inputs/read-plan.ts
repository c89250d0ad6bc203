/** Reads a plan that was stored or written by hand, and reports exactly what is wrong with it. */
import { readFileSync } from 'node:fs'
import { setting, UsageError } from '../../../cluster/base/usage.ts'
import { type Plan, planVersion } from '../../../nemesis/plan/plan.ts'
import { planProblem } from '../../../nemesis/plan/plan-schema.ts'
import { isFields } from '../../../results/store/fields.ts'
import { inlineSystem, requireObjects } from './parts.ts'
import { type PlanUse, UnsupportedPlan, validPlan } from './validate.ts'

/** Throws a `UsageError` for an invalid plan. Missing options get the values of the bug or defaults. */
export function readPlan(file: string, use: PlanUse): Plan {
  let plan: unknown
  try {
    plan = JSON.parse(readFileSync(file, 'utf8'))
  } catch (cause) {
    throw wrongPlan(file, cause instanceof Error ? cause.message : String(cause), cause)
  }
  return checkedPlan(plan, { ...use, file })
}

/** The same for a plan in memory. */
export function checkedPlan(given: unknown, use: PlanUse): Plan {
  const { inline = {}, file } = use
  // The files in `regressions/` contain a plan in the field `plan`.
  const value = isFields(given) && isFields(given.plan) ? given.plan : given
  const problem = planProblem(value)
  if (problem) throw wrongPlan(file, problem)
  const plan = value as Plan // `planProblem` has checked all fields.
  requireObjects(plan, inline, file)
  if (inline.system !== undefined && plan.system.name !== inlineSystem)
    throw new UsageError({ given: `a definition with a plan for ${plan.system.name}`, expected: 'the plan alone' })
  try {
    return validPlan(plan, use)
  } catch (cause) {
    if (!(cause instanceof UsageError) || cause instanceof UnsupportedPlan) throw cause
    throw wrongPlan(file, `${cause.usage.given}; expected ${cause.usage.expected}`, cause)
  }
}

function wrongPlan(file: string | undefined, what: string, cause?: unknown): UsageError {
  const given = [file === undefined ? 'a plan' : setting('plan', file), `: ${what}`]
  const expected = `a plan of version ${planVersion}, as in a run's plan.json`
  return new UsageError({ given, expected, type: setting('plan', 'results/runs/latest/plan.json') }, { cause })
}
