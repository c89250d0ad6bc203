/**
 * Ends a real run soon after a rule is broken. The rules are asked again and again, because later traffic can prove a suspicion,
 * or refute what the audit had assumed. A simulation reacts to the first report instead, as a timer would change its fingerprint.
 */
import type { Cancel, Clock } from '../../../cluster/base/clock.ts'
import type { TimeLimits } from '../../../nemesis/liveness/time-limits.ts'

export interface BrokenRulesOptions {
  readonly clock: Clock
  readonly timeLimits: TimeLimits
  /** A rule that is broken, as far as the run shows by now. */
  readonly brokenRule: () => string | undefined
  readonly endMain: (rule: string) => void
  readonly interrupt: () => void
}

/** After a broken rule, the clients get so many failovers in which they can see the harm. */
export const harmFailovers = 2
const pollMs = 500

/** The final checks follow the main phase as usual, but are interrupted if the system keeps them waiting. */
export function watchRules({ brokenRule, clock, endMain, interrupt, timeLimits }: BrokenRulesOptions): Cancel {
  let cancel: Cancel
  const poll = (brokenMs: number): void => {
    const rule = brokenRule()
    cancel = clock.after(pollMs * 1000, () => poll(rule === undefined ? 0 : brokenMs + pollMs))
    const harmMs = harmFailovers * timeLimits.failoverMs
    if (rule === undefined || brokenMs < harmMs) return
    if (brokenMs < harmMs + timeLimits.stallMs) endMain(rule)
    else interrupt()
  }
  poll(0)
  return () => cancel()
}
