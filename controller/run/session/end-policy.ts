/** The ends that callers give to a plan, and the limits of time that cannot be a part of it. */
import type { Waits } from '../../../nemesis/liveness/time-limits.ts'
import { type Plan, withEnd } from '../../../nemesis/plan/plan.ts'

/** Limits of real time and of processor time. Plain data, so that it can be sent to another process. */
export interface Ending extends Waits {
  /** A failed simulation of the user's programs stops when a stall has taken this much processor time. Default: never. */
  readonly stallCpuMs?: number | undefined
}

/** The same plan, with `--fail-fast` if that is given. */
export function freezingIf(failsFast: boolean | undefined, plan: Plan): Plan {
  return failsFast ? withEnd(plan, { atViolation: 'freeze' }) : plan
}

/** The same plan, which ends soon after any failure. A simulation without a failure keeps its fingerprint. */
export function endingSoon(plan: Plan): Plan {
  return withEnd(plan, { atViolation: 'hurry', atBrokenRule: plan.end?.atBrokenRule === 'heal' ? 'heal' : 'heal soon' })
}

/** The same plan, which ends soon after a broken rule unless it says otherwise. */
export function endingAfterRule(plan: Plan): Plan {
  // The share of successes in a few seconds says nothing about the availability.
  if (plan.availability !== undefined) return plan
  return withEnd(plan, { atBrokenRule: plan.end?.atBrokenRule ?? 'heal soon' })
}
