/** Reads from the records of a failed run which scenarios and faults it played, and when. */
import { parseFaultId, scenarioOf } from '../../../nemesis/plan/fault-id.ts'
import { planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence, Plan, PlannedFault } from '../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../nemesis/plan/scenario.ts'
import type { Outcome } from '../../../results/store/outcome.ts'

/** The records of a failed run that guide a search. A stored run and a simulated one both have them. */
export interface FailedRun {
  readonly plan: Plan
  /** Without it, only the whole plan is a candidate. */
  readonly evidence?: readonly FaultEvidence[] | undefined
  readonly outcome?: Outcome | undefined
}

/** The duration of a plan that ends with its last scenario is only an estimate. This replaces it by what the run took. */
export function withPlayedLength(run: FailedRun): FailedRun {
  return { ...run, plan: { ...run.plan, durationMs: run.outcome?.playedMs ?? run.plan.durationMs } }
}

/** One performance of a scenario, or the timed faults that belong together. */
export interface Play {
  /** The id of the scenario, or of the group of faults. */
  readonly id: string
  readonly scenario: PlannedScenario | undefined
  readonly faults: readonly PlannedFault[]
  readonly fromMs: number
  readonly toMs: number
  /** The time from its end until the next play began. */
  readonly calmMs: number
}

/** In the order in which they began. */
export function playsOf(run: FailedRun, plan: Plan): Play[] {
  const begun = (run.evidence ?? []).flatMap(({ planned, beganUs, endedUs }) =>
    beganUs === undefined
      ? []
      : {
          planned,
          fromMs: planMsOf(run, beganUs),
          toMs: endedUs === undefined ? plan.durationMs : planMsOf(run, endedUs),
        },
  )
  const plays = [...Map.groupBy(begun, ({ planned }) => parseFaultId(planned.id).play)].map(([group, parts]) => {
    const faults = plan.faults.filter(({ id }) => parts.some(({ planned }) => planned.id === id))
    const list = faults.length > 0 ? [] : (plan.scenarios?.list ?? [])
    const scenario = scenarioOf(list, group)
    const fromMs = Math.min(...parts.map((part) => part.fromMs))
    const toMs = Math.max(...parts.map((part) => part.toMs))
    return { id: scenario?.id ?? group, scenario, faults, fromMs, toMs }
  })
  // A scenario may fail before its first fault, as during many writes.
  for (const { test, timesUs } of run.outcome?.failures ?? []) {
    const scenario = plan.scenarios?.list.find(({ id }) => id === test?.scenarioId)
    if (scenario === undefined || plays.some(({ id }) => id === scenario.id)) continue
    const atMs = Math.min(plan.durationMs, planMsOf(run, timesUs[0] ?? Infinity))
    plays.push({ id: scenario.id, scenario, faults: [], fromMs: atMs, toMs: atMs })
  }
  return plays
    .filter(({ faults, scenario }) => scenario !== undefined || faults.length > 0)
    .sort((a, b) => a.fromMs - b.fromMs)
    .map((play, _at, all) => {
      const nextMs = all.find(({ fromMs }) => fromMs >= play.toMs)?.fromMs ?? play.toMs
      return { ...play, calmMs: nextMs - play.toMs }
    })
}

/** Plans and their loops count no time while a liveness check lasts. */
export function planMsOf({ outcome }: FailedRun, timeUs: number): number {
  return planTimeUs(timeUs, outcome?.examinations) / 1000
}
