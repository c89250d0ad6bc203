/** Compares passes in a row with an earlier rate. The head of `controller/investigate/ledger/comparison.ts` has the argument. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Rate } from '../../../results/findings/finding.ts'

const risk = 0.05
const simulated = { riskShare: 1 / 40, least: 10, mostAdded: 100, mostAddedToSaved: 30 }

/** A simulated rate is measured until so many hits. More would take more tries than they save in a proof. */
export const proofHits = 6

/** A branch tests only one path to the bug, which a partial fix may close. So it replaces only a longer proof than this. */
export const mostPassesWithoutBranch = 100

/** How many tries in a row must pass in this count. The rate has at least one hit. */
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

/** Whether further hits could not shorten a simulated proof. */
export function isShortestProof(rate: Rate): boolean {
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
