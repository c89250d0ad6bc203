/**
 * How many passes in a row confirm a fix. With these numbers, an unfixed bug passes in at most 1 of 20 cases on average:
 *
 * 1. The rate is an estimate, so it is not taken as the truth. The reproducer failed in `hits` of `tries`. If nothing has
 *    changed, earlier and later tries are alike, and the failures may fall on any of them. All of them fall before m later
 *    passes with the chance C(tries, hits) / C(tries + m, hits). This is Fisher's exact test, which needs no true rate.
 * 2. Each attempt is another chance of a lucky streak. The nth one gets the risk 5 % / (n (n + 1)), and these sum to 5 %.
 *
 * For example, a reproducer has failed in 3 of 5 real tries. The first attempt has the risk 2.5 %. It needs 10 passes,
 * because C(5, 3) / C(15, 3) is 2.2 %.
 */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Rate } from '../../../results/findings/finding.ts'

const risk = 0.05
const simulated = { riskShare: 1 / 40, least: 10, mostAdded: 100, mostAddedToSaved: 30 }
/** 30 passes exclude a rate above 10 %. */
const unmeasured = { least: 30, perRun: 10 }

/** How many tries in a row must pass in this attempt. The rate has at least one hit. */
export function passesNeeded(rate: Rate, attempt = 1): number {
  return passesFor(rate, { allowed: riskOf(attempt) })
}

/**
 * The same for a simulation. Its tries are cheap, and any edit shifts their timing, which can lower the rate. So it accepts
 * only a 40th of the risk. That about doubles the first count for a well-known rate, and adds more if a few hits may have been luck.
 */
export function simulatedPassesNeeded(rate: Rate, attempt = 1): number {
  const most = passesNeeded(rate, attempt) + simulated.mostAdded
  return Math.max(simulated.least, passesFor(rate, { allowed: riskOf(attempt) * simulated.riskShare, most }))
}

/**
 * The passes that need no rate. They rest on the search that found the bug, which failed once in so many runs.
 *
 * A plan with the rate p fails once and then passes m tries with the chance p (1 - p)^m, which is below 1 / (e m). If one
 * of n plans fails, a failed one therefore passes m tries with a chance below n / (e m). With m = 10 n, that is 3.7 %.
 * A search of a few runs says little about n, so there is a minimum.
 */
export function passesWithoutRate(runsPerFailure: number, attempt = 1): number {
  return attempt * Math.max(unmeasured.least, Math.ceil(unmeasured.perRun * runsPerFailure))
}

/** Whether further hits could not lower the passes of a simulation. */
export function needsFewestPasses(rate: Rate): boolean {
  return rate.hits > 0 && simulatedPassesNeeded(rate) === simulated.least
}

/** A saved reproducer runs with every build, which gives a bug many chances to show. A doubling is margin enough. */
export function savedPassesNeeded(rate: Rate, mode: Mode): number {
  const passes = passesNeeded(rate)
  return mode === 'real' ? passes : Math.max(simulated.least, passes + Math.min(passes, simulated.mostAddedToSaved))
}

/** The chance that all hits fall before so many later passes, if nothing has changed (Fisher's exact test, one-sided). */
export function chanceOfPasses(passes: number, { hits, tries }: Rate): number {
  let chance = 1
  for (let hit = 0; hit < hits; hit++) chance *= (tries - hit) / (tries + passes - hit)
  return chance
}

/** Whether so many passes in a row differ from the rate (p < 0.05). */
export function isBeyondChance(passes: number, rate: Rate): boolean {
  return chanceOfPasses(passes, rate) < 0.05
}

function riskOf(attempt: number): number {
  return risk / (attempt * (attempt + 1))
}

function passesFor(rate: Rate, { allowed, most = Infinity }: { allowed: number; most?: number }): number {
  let passes = 0
  // With the margin, rounding does not decide a chance that equals the risk.
  while (passes < most && chanceOfPasses(passes, rate) > allowed * (1 + 1e-9)) passes++
  return passes
}
