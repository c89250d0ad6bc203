/**
 * The plans of a search. One from the suite plays its tests once, and ends after them. Any other one repeats a few faults until
 * the system fails, so a longer run fails more often.
 */

import { UsageError } from '../../../cluster/base/usage.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { idInRound } from '../../../nemesis/plan/fault-id.ts'
import { type Plan, type PlannedFault, payloadsOf } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import { failureIdOf } from '../../../results/findings/failures.ts'
import type { FindingName } from '../../../results/findings/finding.ts'
import { failureIn } from '../../../results/store/failure.ts'
import { withOnlyScenarios, withTasks } from '../../planning/inputs/fewer-faults.ts'
import { checkedPlan } from '../../planning/inputs/read-plan.ts'
import type { FailedRun } from './plays.ts'

export interface Loop {
  /** Its timed faults are those of the first round. Scenarios repeat by themselves. */
  readonly plan: Plan
  /** The timed faults start over after this time. Default: they do not. */
  readonly roundMs?: number
}

/** The plan with the timed faults of all rounds that begin in its main phase. */
export function unrolled({ plan, roundMs = plan.durationMs }: Loop): Plan {
  const rounds = Array.from({ length: Math.ceil(plan.durationMs / roundMs) }, (_none, round) => {
    const faults = plan.faults.map((fault) => (round === 0 ? fault : inRound(shifted(fault, round * roundMs), round)))
    // A fault that the end of the run cuts short may have no effect, which would make a passed try vacuous.
    const isWhole = faults.every((fault) => beginMs(fault) + fault.forMs <= plan.durationMs)
    return round === 0 || isWhole ? faults : []
  })
  return { ...plan, faults: rounds.flat().filter((fault) => beginMs(fault) < plan.durationMs) }
}

/** Later rounds hit other nodes, because the same draw may choose a follower in all of them. */
function inRound(fault: PlannedFault, round: number): PlannedFault {
  const target = { ...fault.target, draw: (fault.target.draw + round) >>> 0 }
  return { ...fault, id: idInRound(fault.id, round + 1), target }
}

/** Whether the system accepts the plan. It may need more nodes, or lack a fault. */
export function canRun(loop: Loop, mode: Mode): boolean {
  try {
    checkedPlan(unrolled(loop), { mode })
    return true
  } catch (error) {
    if (error instanceof UsageError) return false
    throw error
  }
}

/** A plan that ends with its last test keeps its duration, which is only an estimate. */
export function changed(loop: Loop, changes: Partial<Plan>): Loop {
  const plan = { ...loop.plan, ...changes }
  return { ...loop, plan: plan.scenarios?.endsMain ? { ...plan, durationMs: loop.plan.durationMs } : plan }
}

/** The plan with a main phase of this length, in which its scenarios repeat. Backlogs are too large to repeat. */
export function lasting(plan: Plan, durationMs: number): Plan {
  if (!plan.scenarios?.endsMain) return { ...plan, durationMs }
  const { endsMain: _endsMain, playsOnce, ...scenarios } = plan.scenarios
  return { ...plan, durationMs, scenarios: { ...scenarios, ...(playsOnce && payloadsOf(plan) && { playsOnce }) } }
}

export function withScenarios(loop: Loop, all: readonly PlannedScenario[]): Loop {
  return { ...loop, plan: withOnlyScenarios(loop.plan, all) }
}

/** The plan without the tests that follow this one. */
export function throughTest(plan: Plan, id: string): Plan {
  const { list = [] } = plan.scenarios ?? {}
  return withOnlyScenarios(plan, list.slice(0, list.findIndex((each) => each.id === id) + 1))
}

/** The plan of a run of the suite, without the tests after the one that has shown this finding. */
export function throughFailedTest({ outcome, plan }: FailedRun, finding: FindingName): Plan {
  const id = failureIn(outcome, failureIdOf(finding, { outcome, plan }))?.test?.scenarioId
  const hasTest = plan.scenarios?.endsMain && plan.scenarios.list.some((each) => each.id === id)
  return id !== undefined && hasTest ? throughTest(plan, id) : plan
}

export function withoutFaults({ plan }: Loop): Loop {
  return withScenarios(withoutLivenessChecks({ plan: { ...plan, faults: [] } }), [])
}

export function withoutLivenessChecks(loop: Loop): Loop {
  return { ...loop, plan: withTasks(loop.plan, () => []) }
}

/** The earliest time at which a fault may begin. */
export function beginMs({ begin }: PlannedFault): number {
  return 'atMs' in begin ? begin.atMs : begin.notBeforeMs
}

export function shifted(fault: PlannedFault, byMs: number): PlannedFault {
  const { begin } = fault
  const atMs = Math.max(0, beginMs(fault) + byMs)
  return { ...fault, begin: 'atMs' in begin ? { atMs } : { ...begin, notBeforeMs: atMs } }
}

/** Rounds a duration up to half a second. */
export function roundedMs(ms: number): number {
  return Math.ceil(ms / 500) * 500
}
