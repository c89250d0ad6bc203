/** What a verification shows about the other failures of its tries: their rates, and whether their reproducers still fail. */

import { UsageError } from '../../../cluster/base/usage.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { passesNeeded } from '../ledger/chance.ts'
import { drawnFrom, hasKind } from '../ledger/comparison.ts'
import { idOf } from '../ledger/rated-plan.ts'
import type { Measurement } from '../ledger/rates.ts'
import { idWith } from '../ledger/tries.ts'
import { lastSeedOf, type Trials, tryPlans } from '../try-plans.ts'
import { judged } from './judged.ts'
import { planOfTry, randomSeed } from './plans.ts'
import { reproducerOfFinding } from './reproducer.ts'
import type { OtherFailure, Verification } from './verify.ts'

/** The most passes after which a reproducer counts as outdated. A rare one may only have been lucky. */
const mostRechecks = 8

/** The tries that measure another failure too. Returns `undefined` if its own try had no siblings with the same plan. */
export function sharedWith(verification: Verification, { made }: OtherFailure): Measurement | undefined {
  const { call, changes, now, plan, used } = verification
  const drawn = drawnFrom(now, plan.id)
  if (!drawn.includes(made) || drawn.length === 1 || plan.isBranch) return undefined
  return { shared: { call, reproducer: idWith(used, changes) }, keepsSeed: used.keepsSeed }
}

/** Whether another failure has occurred in more than one try of the reproducer. */
export function hasRepeated({ now, plan }: Verification, { failure }: OtherFailure): boolean {
  return drawnFrom(now, plan.id).filter((each) => hasKind(each, failure.signature)).length > 1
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
