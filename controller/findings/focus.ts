/** Short plans that aim at the moment of the damage in a failed run. */
import type { FaultEvidence, Plan, PlannedFault } from '../../nemesis/plan.ts'
import type { PlannedScenario } from '../../nemesis/scenario.ts'
import { focusedOn } from '../../results/findings/failures.ts'
import type { Sought } from '../../results/findings/wanted.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { endingAtViolation } from '../batch/try-plans.ts'

/** The records of a failed run that guide a search. A stored run and a simulated one both have them. */
export interface FailedRun {
  readonly plan: Plan
  readonly evidence: readonly FaultEvidence[]
  readonly outcome?: Outcome | undefined
}

/** One performance of a scenario. */
interface Play {
  readonly scenario: PlannedScenario
  readonly fromMs: number
}

const loopMs = 15_000
const windowsMs = [5_000, 10_000]

/** The most promising plan comes first, and the whole plan last. All of them end at their first violation. */
export function focusedPlans(run: FailedRun, sought: Sought): Plan[] {
  const { plan } = run
  const { scenarios } = plan
  const atMs = damageMs(run, sought)
  const plays = playsOf(run)
  const nearest = [...plays.filter(({ fromMs }) => fromMs <= atMs).reverse(), ...plays.filter((p) => p.fromMs > atMs)]
  const durationMs = Math.min(plan.durationMs, loopMs)
  const loops = [...new Set(nearest.map(({ scenario }) => scenario))].flatMap((scenario) =>
    scenarios ? { ...plan, durationMs, scenarios: { ...scenarios, list: [scenario] } } : [],
  )
  const windows = windowsMs.flatMap((ms) =>
    plan.faults.length > 0 && ms < plan.durationMs ? windowOf(plan, atMs, ms) : [],
  )
  return [...loops, ...windows, plan].map(endingAtViolation)
}

function damageMs({ outcome, plan }: FailedRun, { failure }: Sought): number {
  const focused = outcome && focusedOn(plan.system.name, outcome, ({ signature }) => signature === failure.signature)
  const timeUs = focused?.explained?.timeUs ?? focused?.anomaly?.core[0]?.returnUs
  return Math.min(plan.durationMs, (timeUs ?? Number.POSITIVE_INFINITY) / 1000)
}

function playsOf({ evidence, plan }: FailedRun): Play[] {
  return evidence.flatMap(({ beganUs, planned }) => {
    const scenario = plan.scenarios?.list.find(({ id }) => id === planned.id.split(/[.-]/)[0])
    return scenario && beganUs !== undefined ? { scenario, fromMs: beganUs / 1000 } : []
  })
}

function windowOf(plan: Plan, atMs: number, durationMs: number): Plan {
  const fromMs = Math.max(0, Math.round(atMs) + 1_000 - durationMs)
  const faults = plan.faults.flatMap((fault): PlannedFault[] => {
    const { begin } = fault
    const beginMs = ('atMs' in begin ? begin.atMs : begin.notBeforeMs) - fromMs
    if (beginMs >= durationMs || beginMs + fault.forMs <= 0) return []
    const ms = Math.max(0, beginMs)
    return [{ ...fault, begin: 'atMs' in begin ? { atMs: ms } : { ...begin, notBeforeMs: ms } }]
  })
  return { ...plan, durationMs, faults }
}
