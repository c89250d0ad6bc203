/** Estimates what `verify` still has to run for a true fix. The estimate orders the findings, and decides no answer. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { plural } from '../../../results/format/figures.ts'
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
  /** The length of all these runs. That of a simulation is in simulated time. */
  readonly ms: number
  readonly mode: Mode
}

const usualStretch = 2
const fewestForSpeed = 7

export function costOf(reproducer: Reproducer, progress: Progress): Cost {
  const { mode, otherPlans = [], plan } = reproducer
  const { nearbyLeft, otherPlansLeft } = progress
  const { measured, needed } = afterMeasuring(progress)
  const passes = Math.max(0, needed - progress.passes)
  const others = otherPlansLeft + nearbyLeft
  const othersMs = otherPlans.slice(0, otherPlansLeft).reduce((sum, { durationMs }) => sum + durationMs, 0)
  const plannedMs = (measured + passes) * plan.durationMs + othersMs + nearbyLeft * nearbyMs(reproducer)
  const ms = plannedMs * stretchOf(reproducer, progress) + (measured + passes + others) * usualOverheadMs
  return { measured, passes, otherPlans: others, ms, mode }
}

/** Until it is measured, the speed is known only on real processes. The simulation of one store can be far slower than that of another. */
export function timeLeftMs(reproducer: Reproducer, progress: Progress): number | undefined {
  const { mode, ms } = costOf(reproducer, progress)
  const speed = speedOf(progress.ends) ?? (mode === 'real' ? 1 : undefined)
  return speed && ms / speed
}

/** `needs 5 passes and 6 other plans: about 3 minutes`. */
export function costText({ measured, mode, ms, otherPlans, passes }: Cost): string {
  const measuring = measured > 0 ? `about ${plural(measured, 'try', 'tries')} of the unfixed code, then about ` : ''
  const time = mode === 'real' ? `: ${timeText(ms)}` : ', in simulation'
  const own = passes > 0 ? `${measuring}${plural(passes, 'pass', 'passes')} and ` : ''
  return `needs ${own}${plural(otherPlans, 'other plan')}${time}`
}

export function timeText(ms: number): string {
  return `about ${ms < 90_000 ? plural(Math.ceil(ms / 1000), 'second') : plural(Math.round(ms / 60_000), 'minute')}`
}

/** The length of the runs that end in one millisecond. The earlier half of them is left out, because it includes builds and cold processes. */
function speedOf(ends: Progress['ends']): number | undefined {
  const [first, ...later] = ends.slice(Math.floor(ends.length / 2))
  const last = later.at(-1)
  if (first === undefined || last === undefined || ends.length < fewestForSpeed) return undefined
  return later.reduce((sum, { lengthMs }) => sum + lengthMs, 0) / (last.atMs - first.atMs)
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
