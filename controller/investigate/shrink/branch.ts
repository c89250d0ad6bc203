/**
 * Raises the rate of a rare simulated failure: keeps its run up to shortly before the damage, and varies only what follows.
 *
 * Such a rate holds only for code that runs in the same way up to the branch, which `verify` checks by a fingerprint. A
 * fix changes the run at the damage or earlier, so the best branch is the earliest one that still fails often.
 */

import type { BranchFacts } from '../../../results/store/experiments.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import type { MeasuredTry } from '../try-plans.ts'
import { type Attempts, type Counting, untried } from './attempts.ts'
import { shownMs } from './focus.ts'
import type { FailedRun } from './plays.ts'

export interface Branched {
  /** A failed run whose plan has the branch. */
  readonly hit: FinishedRun
  readonly facts: BranchFacts
  readonly tries: readonly MeasuredTry[]
}

/** The candidates for the time between the branch and the first sign of the failure. */
const leadsMs = [100, 300, 700, 1_500, 3_000, 6_000, 12_000]
/** A branch fails often if it has so many hits before it has so many misses. */
const probe = { hits: 2, misses: 2 }
const rateTries = { hits: 6, most: 20 }
/** The share of the time in which the branch is chosen. */
const choosingShare = 0.6

/** Returns `undefined` if no branch has failed in new tries. */
export async function branchOf(run: FailedRun, attempts: Attempts): Promise<Branched | undefined> {
  const chosen = await earliestBranch(run, attempts)
  if (chosen === undefined) return undefined
  const measured: Counting = { ...chosen, tally: untried }
  await attempts.addSideBySide(
    measured,
    ({ hits, tries }, running) => hits + running >= rateTries.hits || tries + running >= rateTries.most,
  )
  const { hits, tries, best: hit = chosen.tally.best } = measured.tally
  if (hits === 0 || hit?.branchFingerprint === undefined) return undefined
  return { hit, facts: { rate: { hits, tries }, fingerprint: hit.branchFingerprint }, tries: measured.tally.all }
}

/** Bisects the leads, because a later branch keeps more of what the failure needs. */
async function earliestBranch(run: FailedRun, attempts: Attempts): Promise<Counting | undefined> {
  const untilMs = attempts.afterShare(choosingShare)
  const endMs = Math.floor(shownMs(run, attempts.sought))
  let timesMs = [...new Set(leadsMs.map((leadMs) => Math.max(0, endMs - leadMs)))]
  let chosen: Counting | undefined
  while (timesMs.length > 0) {
    const middle = timesMs.length >> 1
    const tried: Counting = { loop: { plan: run.plan }, branchMs: timesMs[middle], tally: untried }
    await attempts.addUntil(tried, ({ hits, tries }) => hits >= probe.hits || tries - hits >= probe.misses, { untilMs })
    const failsOften = tried.tally.hits >= probe.hits && tried.tally.best !== undefined
    if (failsOften || (chosen === undefined && tried.tally.best !== undefined)) chosen = tried
    timesMs = failsOften ? timesMs.slice(middle + 1) : timesMs.slice(0, middle)
  }
  return chosen
}
