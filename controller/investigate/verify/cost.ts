/** Estimates what `verify` still has to run for a true fix. The estimate orders the findings, and decides no answer. */
import { plural } from '../../../results/format/figures.ts'
import { isIsolated } from '../../run/simulate/simulate.ts'
import { passesNeeded, simulatedPassesNeeded } from '../ledger/chance.ts'
import { usualOverheadMs } from '../try-plans.ts'
import { nearbyMs } from './nearby/nearby.ts'
import { enough, isThin } from './next.ts'
import type { Reproducer } from './reproducer.ts'
import type { Progress } from './verifier.ts'

export interface Cost {
  /** The tries of the unfixed code. With any, `passes` is an estimate too. */
  readonly measured: number
  readonly passes: number
  /** The plans of other failures, and nearby plans. */
  readonly otherPlans: number
  /** With one try at a time. */
  readonly ms: number
}

/** Simulated seconds in one second. The speed that a failed run stores is far lower, because it takes stacks in a new process. */
const speeds = { programs: 8, builtIn: 50 }
const usualStretch = 2

export function costOf(reproducer: Reproducer, progress: Progress): Cost {
  const { mode, otherPlans = [], plan } = reproducer
  const { nearbyLeft, otherPlansLeft } = progress
  const { measured, needed } = afterMeasuring(progress)
  const passes = Math.max(0, needed - progress.passes)
  const others = otherPlansLeft + nearbyLeft
  const othersMs = otherPlans.slice(0, otherPlansLeft).reduce((sum, { durationMs }) => sum + durationMs, 0)
  const plannedMs = (measured + passes) * plan.durationMs + othersMs + nearbyLeft * nearbyMs(reproducer)
  const runsMs = plannedMs * stretchOf(reproducer, progress) + (measured + passes + others) * usualOverheadMs
  const speed = mode === 'real' ? 1 : speeds[isIsolated(plan.system.name) ? 'programs' : 'builtIn']
  return { measured, passes, otherPlans: others, ms: runsMs / speed }
}

/** `needs 5 passes and 6 other plans: about 3 minutes`. */
export function costText({ measured, ms, otherPlans, passes }: Cost): string {
  const measuring = measured > 0 ? `about ${plural(measured, 'try', 'tries')} of the unfixed code, then about ` : ''
  const time = ms < 90_000 ? plural(Math.ceil(ms / 1000), 'second') : plural(Math.round(ms / 60_000), 'minute')
  return `needs ${measuring}${plural(passes, 'pass', 'passes')} and ${plural(otherPlans, 'other plan')}: about ${time}`
}

/** Liveness checks and slow failovers make a main phase longer than planned. The stored tries show by which factor. */
function stretchOf({ plan }: Reproducer, { tries }: Progress): number {
  const seconds = tries.flatMap(({ isExact, seconds }) => (isExact ? [] : (seconds ?? [])))
  if (seconds.length === 0) return usualStretch
  const meanMs = (1000 * seconds.reduce((sum, each) => sum + each)) / seconds.length
  return Math.max(1, (meanMs - usualOverheadMs) / plan.durationMs)
}

/** Expects the unfixed code to go on failing as it has so far, by Laplace's rule of succession. */
function afterMeasuring({ attempt, mode, needed, oldRate, passes }: Progress): { measured: number; needed: number } {
  if (oldRate === undefined || !isThin(oldRate, mode) || passes >= needed) return { measured: 0, needed }
  const { hits, tries } = enough[mode]
  const triesPerHit = (oldRate.tries + 2) / (oldRate.hits + 1)
  const measured = Math.min(tries - oldRate.tries, Math.ceil((hits - oldRate.hits) * triesPerHit))
  const rate = { hits: oldRate.hits + Math.max(1, Math.floor(measured / triesPerHit)), tries: oldRate.tries + measured }
  return { measured, needed: Math.min(needed, (mode === 'sim' ? simulatedPassesNeeded : passesNeeded)(rate, attempt)) }
}
