/** Estimates how long a proof takes. */
import { usualOverheadMs } from '../batch/try-plans.ts'
import { hasOldCode, type OldCodeOptions } from '../simulate/old-code.ts'
import { isIsolated } from '../simulate/simulate.ts'
import { type Reproducer, runOf } from './reproducer.ts'
import type { Series } from './series.ts'

/** The simulated seconds in one second, for a run that has not measured them. */
const usualSpeed = { programs: 5, builtIn: 100 }

/**
 * The old code is searched if a proof needs more passes and more time than this. The search may take this share of the
 * time. Together with the proof, it usually takes as long as so many runs of the failed plan.
 */
export const oldCodeSearch = { passes: 100, ms: 45_000, share: 0.8, usualRuns: 25 }

/** The time of so many passes, one after another. */
export function proofMs({ mode, plan, speed }: Reproducer, passes: number): number {
  const ms = passes * (plan.durationMs + usualOverheadMs)
  return mode === 'real' ? ms : ms / (speed ?? usualSpeed[isIsolated(plan.system.name) ? 'programs' : 'builtIn'])
}

/** Whether a run has the old code, and its proof is long. One that has begun goes on if it can end within `forMs`. */
export function canUseOldCode(
  series: Series,
  { forMs, ...options }: { readonly forMs: number } & OldCodeOptions,
): boolean {
  const { reproducer } = series
  const { passes, needed } = series.standing()
  const mostMs = passes === 0 ? oldCodeSearch.ms : Math.max(oldCodeSearch.ms, forMs)
  const isLong = needed - passes > oldCodeSearch.passes && proofMs(reproducer, needed - passes) > mostMs
  const run = isLong ? runOf(reproducer) : undefined
  return run !== undefined && hasOldCode(run, options)
}
