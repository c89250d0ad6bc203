import { failuresIn } from '../../results/findings/grouping.ts'
import { nowOf } from '../batch/try-plans.ts'
import { runsBesideSearch } from '../shrink/example.ts'
import { byCauseAlone, shrunkWithOldCode } from './before-fix.ts'
import { type Better, type BetterSearch, betterThan } from './better.ts'
import { canUseOldCode, oldCodeSearch } from './duration.ts'
import { isAnotherBug } from './judged.ts'
import {
  isFailed,
  isNew,
  Proof,
  searching,
  type Verification,
  type VerifyOptions,
  withDirectory,
  withoutOldOptions,
} from './proof.ts'
import type { Reproducer } from './reproducer.ts'

export type { Answer, Verification, VerifyOptions } from './proof.ts'

export const usualVerifyMs = 300_000

/** Throws a `UsageError` if the reproducer cannot run with these options, and a `StoreError` if a try cannot be stored. */
export async function verify(reproducer: Reproducer, options: VerifyOptions): Promise<Verification> {
  const { search, trials } = options
  const endMs = nowOf(trials) + options.forMs
  const first = new Proof(reproducer, options, endMs)
  await first.begin()
  await first.repeatUnshrunk()
  if (search === undefined) return first.test().then(() => first.result({ hasSearched: false }))

  const limits = (share = searching.share): Omit<BetterSearch, 'hit'> => ({
    ...search,
    trials: { ...trials, mode: reproducer.mode },
    forMs: share * (endMs - nowOf(trials)),
  })
  const measured = await withOldCode(first, limits(1))
  let proof = measured ?? first
  // Today's code cannot show a better plan than the old code has.
  const wantsBetter = (): boolean => measured === undefined && proof.wantsBetter()
  await proof.test(() => wantsBetter() || proof.otherFailure()?.isNewFailure === true)
  const hasSearched = wantsBetter()
  if (hasSearched) {
    proof = await withBetter(proof, limits())
    await proof.test(() => proof.otherFailure()?.isNewFailure === true)
  }
  const ofCause = await proofOfCause(proof, limits())
  if (ofCause === undefined) await proof.test()
  return ofCause ?? proof.result({ hasSearched })
}

/** Returns `undefined` unless the old code gives a reproducer that needs fewer passes. */
async function withOldCode(proof: Proof, search: Omit<BetterSearch, 'hit'>): Promise<Proof | undefined> {
  const { reproducer } = proof.series
  const { passes, needed } = proof.series.standing()
  if (proof.hasOwnFailure() || !canUseOldCode(proof.series, search)) return undefined
  const forMs = oldCodeSearch.share * search.forMs - runsBesideSearch * proof.storedRunMs
  if (forMs <= 0 || search.trials.signal.aborted) return undefined
  // With the seeds of an earlier call, the search would end as that one did.
  const seeds = passes > 0 && { seedPrefix: `try-${passes}` }
  const measured = await shrunkWithOldCode(reproducer, { ...search, ...seeds, forMs })
  const next = measured && proof.of(measured)
  await next?.begin()
  return next && (next.tries.length > 0 || next.series.standing().needed < needed - passes) ? next : undefined
}

async function withBetter(proof: Proof, search: Omit<BetterSearch, 'hit'>): Promise<Proof> {
  const hasOwnOptions = proof.series.original === undefined
  const failed = proof.tries.find(isFailed)?.finished
  const known = { ...search, hit: hasOwnOptions ? failed : undefined }
  const better: Better = await betterThan(proof.given, known).catch(withoutOldOptions)
  const hit = failed ?? (hasOwnOptions ? better.hit : undefined)
  if (hit && !failed) proof.addChosen(hit)
  if (better.reproducer === undefined) return proof
  const next = proof.of(better.reproducer)
  if (hit) next.addChosen(hit)
  else await next.begin()
  return next
}

/**
 * If only other failures have stopped the proof, tests the cause alone. Returns `undefined` unless that cause is gone, shows
 * again, or only needs more passes.
 */
async function proofOfCause(whole: Proof, search: Omit<BetterSearch, 'hit'>): Promise<Verification | undefined> {
  const other = whole.otherFailure()?.finished
  if (other === undefined) return undefined
  const proof = whole.of(await byCauseAlone(whole.series, other, search))
  const { reproducer } = proof.series
  await proof.repeatFailedSeeds()
  await proof.test(() => proof.tries.some(isNew))
  const result = await proof.result({ hasSearched: false })
  const isOnItsWay = result.passes > 0 && !proof.tries.some(isNew)
  if (result.failure || (result.answer !== 'fixed' && !isOnItsWay)) return result.failure && result
  const newFailure = await withDirectory(other, search.trials.root)
  const beside = { ...result, ...(newFailure && { newFailure }) }
  if (result.answer !== 'fixed') return beside
  const failures = [other, ...proof.tries.map(({ finished }) => finished)].flatMap(({ run }) => failuresIn(run))
  const answer = failures.every((failure) => isAnotherBug(failure, reproducer)) ? 'fixed' : 'undecided'
  return { ...beside, answer, isCauseGone: true }
}
