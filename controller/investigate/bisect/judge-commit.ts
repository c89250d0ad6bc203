/**
 * One step of `git bisect run`: says whether the code on disk has the failure of a saved reproducer.
 *
 * Unlike in a regression test, another failure does not count, because old commits have other bugs. Nearby plans are left
 * out too: their rate is unknown, so chance would decide which commits they accuse.
 */
import assert from 'node:assert/strict'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import { plural } from '../../../results/format/figures.ts'
import { explanationOf } from '../../../results/headline/headline.ts'
import { passesNeeded, savedPassesNeeded } from '../ledger/chance.ts'
import { runningToEnd, type Trials, tryPlans } from '../try-plans.ts'
import { judged } from '../verify/judged.ts'
import { runnablePlan } from '../verify/options.ts'
import { plannedTriesOf } from '../verify/planned-tries.ts'
import type { Reproducer } from '../verify/reproducer.ts'

export interface JudgedCommit {
  readonly mark: 'good' | 'bad' | 'skip'
  readonly reason: string
}

/** A commit is skipped once so many tries for each pass, and so many more, could not have shown the failure. */
const mostUseless = 5

/**
 * Only `good` can be wrong. A bisection of 64 commits has six steps, so each gets a sixth of the risk of 5 %, as the second
 * attempt of `verify` does.
 */
export function passesOfGoodCommit(rate: Rate, mode: Reproducer['mode']): number {
  return Math.max(passesNeeded(rate, 2), savedPassesNeeded(rate, mode))
}

/** Throws a `UsageError` if the plan cannot run with the definition of this commit. */
export async function judgeCommit(saved: Reproducer, trials: Omit<Trials, 'mode'>): Promise<JudgedCommit> {
  const { finding, mode, rate } = saved
  assert(rate, 'a saved reproducer has a rate')
  const needed = passesOfGoodCommit(rate, mode)
  const useless: string[] = []
  let passes = 0
  function* plans(): Generator<Plan> {
    for (const { plan } of plannedTriesOf(saved, { seeds: Number.POSITIVE_INFINITY }))
      yield runningToEnd(runnablePlan(plan, mode, {}))
  }
  const { hits, tries } = await tryPlans(
    plans(),
    { ...trials, mode },
    {
      isParallel: true,
      isHit(finished) {
        const { reason, result } = judged(saved, finished, () => true)
        if (result === 'passed') passes++
        if (result === 'neither')
          useless.push(finished.run.failures.length > 0 ? explanationOf(finished.outcome) : `${reason}`)
        return result === 'failed'
      },
      isOver: (tried, running) =>
        tried.hits.length > 0 || passes + running >= needed || useless.length >= mostUseless * (passes + 1),
    },
  )
  const all = plural(tries, 'try', 'tries')
  if (hits.length > 0) return { mark: 'bad', reason: `${finding.signature} in ${hits.length} of ${all}` }
  if (passes >= needed) return { mark: 'good', reason: `no ${finding.signature} in ${all}` }
  return {
    mark: 'skip',
    reason: `${useless.length} of ${all} could not have shown the failure. ${useless.at(-1) ?? ''}`,
  }
}
