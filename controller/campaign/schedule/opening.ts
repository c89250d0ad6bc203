/**
 * The order of the consecutive seeds in a campaign on real processes. Most seeds concentrate on a few special scenarios, so
 * some that play the general ones come first. `short-runs.ts` has the runs between them.
 */
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { seedAfter } from '../../planning/inputs/seed.ts'
import { hasOwnScenarios } from '../../planning/planner/planner.ts'

const generalRuns = 4
/** More than one turn of all profiles. */
const seedsSearched = 50

/** The options of the run with this index, if it gets this seed. Its faults decide which profiles it can have. */
type OptionsOf = (index: number, seed: string) => PlanOptions

/** Returns the seed of each run. No seed is left out. */
export function generalRunsFirst(firstSeed: string, optionsOf: OptionsOf): (index: number) => string {
  let opening: readonly number[] | undefined
  return (index) => {
    opening ??= openingOf(firstSeed, optionsOf)
    const later = opening.reduce((offset, taken) => (taken <= offset ? offset + 1 : offset), index - opening.length)
    return seedAfter(firstSeed, opening[index] ?? later)
  }
}

/** The distances from the first seed, in ascending order. */
function openingOf(firstSeed: string, optionsOf: OptionsOf): number[] {
  const offsets: number[] = []
  for (let offset = 0; offset < seedsSearched && offsets.length < generalRuns; offset++)
    if (!hasOwnScenarios(optionsOf(offsets.length, seedAfter(firstSeed, offset)))) offsets.push(offset)
  return offsets
}
