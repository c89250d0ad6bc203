/** Compares passes in a row with an earlier rate. The head of `controller/verify/tries.ts` has the argument. */
import type { Rate } from '../../results/findings/finding.ts'

const risk = 0.05

/** How many tries in a row must pass in this count. The rate has at least one hit. */
export function passesNeeded(rate: Rate, attempt = 1): number {
  const allowed = risk / (attempt * (attempt + 1))
  let passes = 0
  // With the margin, rounding does not decide a chance that equals the risk.
  while (chanceOfPasses(passes, rate) > allowed * (1 + 1e-9)) passes++
  return passes
}

/** The chance that all hits fall before so many later passes, if nothing has changed (Fisher's exact test, one-sided). */
export function chanceOfPasses(passes: number, { hits, tries }: Rate): number {
  let chance = 1
  for (let hit = 0; hit < hits; hit++) chance *= (tries - hit) / (tries + passes - hit)
  return chance
}
