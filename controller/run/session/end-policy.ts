/**
 * What ends the faults of a run, and how long it waits for the system. A plan stores a part of this, and the caller of a run
 * may add to it. `endPolicyOf` converts both, and the session reads only its result.
 */
import type { Waits } from '../../../nemesis/liveness/time-limits.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'

/** What the caller of a run adds to its plan. Plain data, so that it can be sent to another process. */
export interface Ending extends Waits {
  /**
   * `freeze` is `--fail-fast`. `heal` ends the main phase at the first failure, and shortens the recovery. `note` only
   * looks for a failure during the run. Default: as the plan says.
   */
  readonly atFailure?: 'note' | 'heal' | 'freeze' | undefined
  /** A real run ends soon after a broken rule. Default: with `heal`. */
  readonly endsAfterRule?: boolean | undefined
  /** The main phase and the sweep end this long after the start, so that the run fits into its campaign. Default: as planned. */
  readonly afterMs?: number | undefined
  /** A failed simulation of the user's programs stops when a stall has taken this much processor time. Default: never. */
  readonly stallCpuMs?: number | undefined
}

/**
 * - `ignore`: the failure is not looked for until the run is judged.
 * - `note`: it is looked for, and changes nothing in the run.
 * - `heal soon`: the main phase ends after a few failovers, in which the clients can see the harm.
 * - `heal`: the main phase ends now. The recovery and the final reads follow.
 * - `freeze`: all nodes are paused, and the run ends with its faults still active.
 */
export type Reaction = 'ignore' | 'note' | 'heal soon' | 'heal' | 'freeze'

export interface EndPolicy extends Omit<Ending, 'atFailure'> {
  /** A rule can be broken by the messages of the nodes, or by their reports of leaders and members. */
  readonly at: Readonly<Record<'anomaly' | 'crash' | 'ruleInMessages' | 'ruleInReports', Reaction>>
  /** Which failures shorten the later waits. A rule that messages break always does. */
  readonly isBriefAfter: Readonly<Record<'crash' | 'violation', boolean>>
  /** See `Plan.overtimeMs`. */
  readonly overtimeMs: number
  /** Open ops time out as soon as a failure ends the main phase. */
  readonly abandonsOps: boolean
}

export function endPolicyOf(plan: Plan, { atFailure, ...limits }: Ending = {}): EndPolicy {
  const { endsAtBrokenRule, endsAtViolation = false, endsSoonAfter, hasOpenPace } = plan
  const isPrompt = endsSoonAfter !== undefined
  const isHurried = isPrompt || atFailure === 'heal'
  const freezes = atFailure === 'freeze'
  const otherwise = atFailure === 'note' ? 'note' : 'ignore'
  const atViolation = isHurried || endsAtViolation ? 'heal' : otherwise
  const atRule = endsAtBrokenRule ? 'heal' : endsSoonAfter === 'any-failure' ? 'heal soon' : otherwise
  return {
    ...limits,
    // The share of successes in a few seconds says nothing about the availability.
    endsAfterRule: (limits.endsAfterRule ?? atFailure === 'heal') && plan.availability === undefined,
    at: {
      anomaly: freezes ? 'freeze' : atViolation,
      crash: atViolation,
      ruleInMessages: freezes ? 'freeze' : hasOpenPace && endsAtBrokenRule === undefined ? 'heal soon' : atRule,
      ruleInReports: atRule,
    },
    isBriefAfter: {
      crash: plan.hurriesAfterCrash === true,
      violation: isHurried && plan.hasOpenRecovery === true,
    },
    overtimeMs: plan.overtimeMs ?? 0,
    abandonsOps: isPrompt,
  }
}

/** The ending of a run with or without `--fail-fast`. */
export function freezingIf(failsFast: boolean | undefined): Ending {
  return failsFast ? { atFailure: 'freeze' } : {}
}
