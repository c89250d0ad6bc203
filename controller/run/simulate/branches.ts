/** Gives a simulated run new random numbers at each branch of its plan. */
import { type Random, seededRandom, switchingRandom } from '../../../cluster/base/random.ts'
import type { Branch } from '../../../cluster/interfaces/world.ts'

/** `nowMs` is the time on the history's clock, which is negative before the main phase. */
export function branchedRandom(seed: string, branches: readonly Branch[], nowMs: () => number): Random {
  const streams = [seed, ...branches.map((branch) => `${seed}/${branch.seed}`)].map(seededRandom)
  return switchingRandom(streams, () => branches.findLastIndex(({ atMs }) => atMs <= nowMs()) + 1)
}
