/** The first phase of a search: finds the test that fails alone, or the loop that fails in the fewest seconds. */

import {
  type Attempts,
  costOf,
  hasDrifted,
  isFaithful,
  type Measured,
  quickMs,
  type Tally,
  untried,
} from './attempts.ts'
import { type Candidate, candidatesOf } from './focus.ts'
import { candidatesWithLeadUp } from './lead-up.ts'
import { changed, type Loop, roundedMs } from './loop.ts'
import type { FailedRun } from './plays.ts'

export interface LocateLimits {
  /** Until then, a loop that fails slowly does not end the phase. */
  readonly betterUntilMs: number
  readonly untilMs: number
  /** The hits that confirm a loop. */
  readonly hits: number
  /** The phase also ends after so many tries, with a confirmed loop or without one. */
  readonly tries: { readonly confirmed: number; readonly unconfirmed: number }
  /** Leaves out the whole plan, which would only give new leads. Default: false. */
  readonly isNarrow?: boolean
}

interface Arm extends Omit<Candidate, 'loop' | 'weight'> {
  loop: Loop
  weight: number
  tally: Tally
  /** Its tries in progress. */
  running: number
}

/** A reader can follow this many faults. */
const fewFaults = 6
/** A plan with all faults is slow, so only this share of the time for its rate is set aside. */
const broadRateShare = 0.6

/**
 * Always tries the candidate that is most likely to fail, by its weight and its tries so far. Returns `undefined` if no
 * try has reproduced the failure.
 */
export async function locate(run: FailedRun, attempts: Attempts, limits: LocateLimits): Promise<Measured | undefined> {
  const { mode, sought } = attempts
  const candidates = candidatesWithLeadUp(run, sought, mode).filter(({ isBroad }) => !(isBroad && limits.isNarrow))
  const arms: Arm[] = candidates.map((candidate) => ({ ...candidate, tally: untried, running: 0 }))
  const isConfirmed = ({ tally }: Arm): boolean => tally.hits >= limits.hits && isFaithful(tally)
  const isReadable = ({ isBroad, tally }: Arm): boolean =>
    !isBroad &&
    !hasDrifted(tally) &&
    costOf(tally, mode) / tally.hits <= quickMs / 1000 &&
    (tally.best?.outcome.faults.begun ?? 0) <= fewFaults
  const isGood = (arm: Arm): boolean => isConfirmed(arm) && isReadable(arm)
  const tooLong = new Set<Arm>()
  let begun = 0
  const tryOnce = async (arm: Arm, untilMs: number): Promise<void> => {
    // If the nodes take long to start and stop, a longer try uses the time better.
    const durationMs = Math.min(run.plan.durationMs, roundedMs(1.25 * attempts.overheadMs))
    if (!arm.isBroad && durationMs > arm.loop.plan.durationMs) arm.loop = changed(arm.loop, { durationMs })
    const { hits } = arm.tally
    arm.running++
    begun++
    if (!(await attempts.add(arm, { untilMs }))) tooLong.add(arm)
    arm.running--
    const { last } = arm.tally
    if (arm.isBroad && arm.tally.hits > hits && last) addLeads(arms, candidatesOf(last, sought))
  }
  await attempts.sideBySide({ plan: run.plan }, () => {
    const hasOne = arms.some((arm) => !arm.isBroad && isConfirmed(arm))
    const open = arms.filter((arm) => !isConfirmed(arm) && !tooLong.has(arm))
    const [arm] = open.sort((a, b) => promiseOf(b) - promiseOf(a))
    const isOver = arms.some(isGood) || begun >= limits.tries[hasOne ? 'confirmed' : 'unconfirmed']
    const untilMs = Math.min(hasOne ? limits.betterUntilMs : limits.untilMs, rateBeginsMs(arms, attempts))
    return arm === undefined || isOver ? undefined : tryOnce(arm, untilMs)
  })
  // A loop of few faults is worth twice the time of the whole plan.
  const cost = ({ isBroad, tally }: Arm): number => ((isBroad ? 2 : 1) * costOf(tally, mode)) / (tally.hits - 0.75)
  const drift = ({ tally }: Arm): number => Number(hasDrifted(tally))
  return (
    arms.find(isGood) ??
    arms.filter(({ tally }) => isFaithful(tally)).sort((a, b) => drift(a) - drift(b) || cost(a) - cost(b))[0]
  )
}

/** Once a loop has failed on real processes, the time for its rate is not spent on a better one. */
function rateBeginsMs(arms: readonly Arm[], attempts: Attempts): number {
  const failing = arms.filter(({ tally }) => isFaithful(tally))
  if (attempts.mode === 'sim' || failing.length === 0) return Infinity
  return attempts.endMs - Math.min(...failing.map((arm) => (arm.isBroad ? broadRateShare : 1) * attempts.rateMs(arm)))
}

/**
 * Each miss lowers the promise so far that the neighbours get their turn early, and so does a try in progress. A broad try
 * only gives new leads.
 */
function promiseOf({ isBroad, loop, running, tally, weight }: Arm): number {
  const { deepHits, hits } = tally
  const tries = tally.tries + running
  if (isBroad) return weight * 0.6 ** tries
  const misses = tries - (hits + deepHits) / 2
  // A test that plays once misses more often than a loop.
  const afterMiss = loop.plan.scenarios?.endsMain ? 0.65 : 0.35
  return (weight + deepHits) * afterMiss ** (misses / (1 + deepHits))
}

/** Another failure of the whole plan has its own moment of damage. */
function addLeads(arms: Arm[], leads: readonly Candidate[]): void {
  for (const lead of leads.filter(({ isBroad }) => !isBroad)) {
    const known = arms.find(({ key }) => key === lead.key)
    if (known === undefined) arms.push({ ...lead, tally: untried, running: 0 })
    else known.weight += lead.weight
  }
}
