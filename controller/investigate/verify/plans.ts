/** The plans of the tries of a reproducer. */
import { seededRandom } from '../../../cluster/base/random.ts'
import type { Options } from '../../../cluster/base/settings.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { withLabel } from '../../planning/inputs/labels.ts'
import { seedSource } from '../../planning/inputs/seed-source.ts'
import { withBranch } from '../../run/simulate/branches.ts'
import { isIsolated } from '../../run/simulate/simulate.ts'
import { idOf } from '../ledger/rated-plan.ts'
import { endingAtViolation, hurriedFor, lastSeedOf, usualOverheadMs, withSeed } from '../try-plans.ts'
import { isNearby, nearbyPlan } from './nearby/nearby.ts'
import type { Candidate } from './next.ts'
import { runnablePlan } from './options.ts'
import { layerOf, type Reproducer } from './reproducer.ts'

/** Begins the seed of a try whose liveness checks wait longer, by at most a few heartbeats of a usual store. */
export const delayed = { prefix: 'delayed ', mostMs: 300 }
/** The simulated seconds in one second, for a run that has not measured them. */
const usualSpeed = { programs: 5, builtIn: 100 }

export function randomSeed(): string {
  return `try ${seedSource.ofTry()}`
}

/** The plan for today's definition. Its own seed repeats the stored run. Throws a `UsageError` if it cannot run. */
export function planOfTry(reproducer: Reproducer, changes: Options, seed: string): Plan {
  const { plan, mode, isSearched, planFile, aimsAtRule, keepsSeed, keptFingerprint } = reproducer
  if (isNearby({ seed })) {
    const nearby = runnablePlan(nearbyPlanOf(reproducer, seed), mode, changes, planFile)
    return hurriedFor(reproducer.finding.layer, nearby)
  }
  const runnable = runnablePlan(plan, mode, changes, planFile)
  // The search lets a plan run to its end if another failure would hide this one.
  const own = isSearched ? runnable : endingAtViolation({ ...runnable, ...(aimsAtRule && { endsAtBrokenRule: true }) })
  const last = keptFingerprint === undefined ? undefined : own.world?.branches?.at(-1)
  if (keepsSeed) return own
  if (seed === lastSeedOf(plan)) return runnable
  if (last) return withBranch(own, { ...last, seed })
  const delay = seed.startsWith(delayed.prefix) && { examinationDelayMs: seededRandom(seed).between(1, delayed.mostMs) }
  return { ...hurriedFor(reproducer.finding.layer, withSeed(own, seed)), ...delay }
}

export function nearbyPlanOf(reproducer: Reproducer, seed: string): Plan {
  return withLabel(nearbyPlan({ ...reproducer, layer: layerOf(reproducer) }, seed), labelOf(reproducer.plan))
}

export function candidateOf(reproducer: Reproducer): Candidate {
  const { keptFingerprint, mode, plan } = reproducer
  const ms = plan.durationMs + usualOverheadMs
  if (mode === 'real') return { id: idOf(reproducer), passMs: ms }
  const { passMs = ms / usualSpeed[isIsolated(plan.system.name) ? 'programs' : 'builtIn'] } = reproducer
  if (keptFingerprint !== undefined) return { id: idOf(reproducer), passMs, isBranch: true }
  const mayDelay = [plan, ...plan.faults, ...(plan.scenarios?.list ?? [])].some((each) => each.examination)
  return { id: idOf(reproducer), passMs, storedSeed: lastSeedOf(plan), mayDelay }
}
