/**
 * Gives a failure of the suite its reproducer: the test that has exposed it, alone on a new cluster. The tests near it, more
 * writes and the earlier tests get a try only if that test passes. This is the first phase of `shrink` with a small budget.
 */

import type { RunFailure } from '../../../results/findings/failures.ts'
import type { Sought } from '../../../results/findings/wanted.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { hurryFor, isStall } from '../stalls.ts'
import { Attempts, type Counting, untried } from './attempts.ts'
import { locate } from './locate.ts'
import { type FailedRun, withPlayedLength } from './plays.ts'
import { aimOf, rateOf, type ShrinkSearch, type Shrunk } from './shrink.ts'

/**
 * The tries that look for the test, and those that measure its rate. `verify` measures a simulation itself, with the kept code.
 * The unfixed code of real processes is gone after the next edit.
 */
export const aloneBudget = { sim: { tries: 12, rate: 0 }, real: { tries: 6, rate: 4 }, mostMs: 120_000 }

/** Whether a try can improve on the run. Each try of a simulated stall would wait for its whole bound again. */
export function needsTries({ plan, run }: FinishedRun, failure: RunFailure): boolean {
  return run.mode === 'real' || (hasSeveralTests({ plan }) && !isStall(failure))
}

export async function alone(failed: FailedRun, sought: Sought, search: ShrinkSearch): Promise<Shrunk> {
  const { onProgress, seedPrefix, trials } = search
  const budget = aloneBudget[trials.mode]
  const run = withPlayedLength(failed)
  let phase: 'locate' | 'rate' = 'locate'
  const attempts = new Attempts(aimOf(run, sought), trials, {
    forMs: search.forMs,
    hurry: hurryFor(sought.finding, run),
    original: run.outcome,
    seedPrefix,
    onTry: () => onProgress?.({ phase, tries: attempts.count }),
  })
  let hit: Shrunk['hit']
  try {
    const tries = { confirmed: 0, unconfirmed: budget.tries }
    const limits = { hits: 1, tries, betterUntilMs: 0, untilMs: attempts.endMs, isNarrow: true }
    const located = hasSeveralTests(run)
      ? await locate(run, attempts, limits)
      : { loop: { plan: failed.plan }, tally: untried }
    if (located === undefined) return { experiments: [], measured: [] }

    phase = 'rate'
    attempts.settle()
    const counting: Counting = { loop: located.loop, tally: untried }
    await attempts.addSideBySide(counting, (tally, running) => tally.tries + running >= budget.rate)
    hit = counting.tally.best ?? located.tally.best
    return { ...(hit && { hit }), ...rateOf(counting.tally, attempts), experiments: [] }
  } finally {
    attempts.finish([hit])
  }
}

function hasSeveralTests({ plan }: FailedRun): boolean {
  return (plan.scenarios?.list.length ?? 0) + plan.faults.length > 1
}
