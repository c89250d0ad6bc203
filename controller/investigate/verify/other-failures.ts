/** What a verification shows about the other failures of its tries: their rates, and whether their reproducers still fail. */
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { passesNeeded } from '../shrink/chance.ts'
import type { Shrunk } from '../shrink/shrink.ts'
import { failedTryOf, type Trials, tryPlans } from '../try-plans.ts'
import { drawnFrom, hasKind } from './comparison.ts'
import type { Made } from './experiments.ts'
import { judged } from './judged.ts'
import { lastSeedOf, planOfTry, randomSeed } from './plans.ts'
import { idOf, reproducerOfFinding } from './reproducer.ts'
import type { OtherFailure, Verification } from './verify.ts'

/** The most passes after which a reproducer counts as outdated. A rare one may only have been lucky. */
const mostRechecks = 8

/** The rate of another failure. Its own try was chosen because it failed, so it is no part of the rate. */
export function measuredIn({ now, plan, used }: Verification, { failure, made }: OtherFailure): Shrunk | undefined {
  const drawn = now.filter(({ isExact, reproducer }) => reproducer === plan.id && !isExact)
  if (!drawn.includes(made) || drawn.length === 1 || plan.isBranch) return undefined
  const tries = drawn.filter((each) => each !== made)
  const isHit = (each: Made): boolean => hasKind(each, failure.signature)
  const failedTries = tries.flatMap((each) => (each.failures.length > 0 ? failedTryOf(each.finished, isHit(each)) : []))
  return {
    rate: { hits: tries.filter(isHit).length, tries: tries.length },
    failedTries,
    experiments: [],
    keepsSeed: used.keepsSeed,
  }
}

/**
 * Whether a confirmed fix has also made the simulated reproducer of a remaining failure pass. Two bugs can have one name,
 * and the next call would then prove the fix of the wrong one.
 */
export async function isOutdated(
  finding: Finding,
  verification: Verification,
  { forMs, trials }: { readonly trials: Omit<Trials, 'mode'>; readonly forMs: number },
): Promise<boolean> {
  const { answer, changes, mode, now, plan, used } = verification
  const own = reproducerOfFinding(trials.root, finding)
  if (answer !== 'fixed' || Object.keys(changes).length > 0 || mode === 'real' || own?.mode !== mode) return false
  const hasJustFailed =
    idOf({ ...own, finding: used.finding }) === plan.id &&
    drawnFrom(now, plan.id).some((each) => hasKind(each, finding.signature))
  // The finding may stem from a definition that has moved since.
  if (hasJustFailed || own.plan.system.name !== used.plan.system.name) return false
  const times = Math.min(mostRechecks, own.rate?.hits ? passesNeeded(own.rate) : mostRechecks)
  const seeds = [lastSeedOf(own.plan), ...Array.from({ length: times - 1 }, randomSeed)]
  try {
    const { hits, tries } = await tryPlans(
      seeds.map((seed) => planOfTry(own, {}, seed)),
      { ...trials, mode, isKept: () => false },
      {
        forMs,
        isHit: (finished) => judged(own, finished).result !== 'passed',
        isOver: (tried) => tried.hits.length > 0,
      },
    )
    return hits.length === 0 && tries === times
  } catch (error) {
    // The plan may need an operation or a fault that the definition no longer has.
    if (error instanceof UsageError) return false
    throw error
  }
}
