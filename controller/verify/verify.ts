/**
 * Repeats a reproducer until it fails, or has passed often enough. `verify`, campaigns and the library share this.
 *
 * 1. A simulated run is repeated exactly. That also shows whether the rate of its branch still holds.
 * 2. If the fix is an option, the old options measure an unknown rate.
 * 3. If the proof would take long and the run has kept its code, that old code is shrunk and measured.
 * 4. New tries count passes. After a failure they measure the rate, so that a later fix needs few passes.
 * 5. If a few tries leave a need for many passes, the call looks for a better reproducer, and starts over with that.
 * 6. If only other failures stand in the way, a second proof asks whether the cause in the finding's name is gone.
 *
 * Steps 3, 5 and 6 need the option `search`.
 */
import type { Options } from '../../cluster/base/settings.ts'
import { failuresIn } from '../../results/findings/grouping.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { nowOf, type Trials } from '../batch/try-plans.ts'
import { runsBesideSearch } from '../findings/example.ts'
import { byCauseAlone, shrunkWithOldCode } from './before-fix.ts'
import { type Better, type BetterSearch, betterThan } from './better.ts'
import { canUseOldCode, oldCodeSearch } from './duration.ts'
import { isAnotherBug } from './judged.ts'
import type { Assignments } from './options.ts'
import { isFailed, isNew, Proof, searching, withDirectory, withoutOldOptions } from './proof.ts'
import type { Reproducer } from './reproducer.ts'
import type { Standing, Try } from './series.ts'

export type Answer = 'fixed' | 'still failing' | 'undecided'

export interface VerifyOptions {
  readonly trials: Omit<Trials, 'mode'>
  readonly forMs: number
  /** The options of the system that contain the fix. Default: those of the reproducer. */
  readonly set?: Assignments
  readonly onTry?: (tried: Try, standing: Standing) => void
  /** Receives the exact repetition of a simulated run, before all other tries. */
  readonly onStored?: (tried: Try) => void
  /** Allows the search for a better reproducer. Default: there is none. */
  readonly search?: Pick<BetterSearch, 'onExample' | 'onProgress'> | undefined
  /** Draws the seed of each try. Default: random, as a repeated simulated try would count twice. */
  readonly nextSeed?: () => string
}

export interface Verification extends Standing {
  readonly answer: Answer
  /** The options that differ from those of the reproducer. */
  readonly changes: Options
  /** The tries of this call, without those that measured the rate with the reproducer's own options. */
  readonly tries: readonly Try[]
  /** The first try that failed. Its run is stored. */
  readonly failure?: FinishedRun
  /** Without such a try, the first one with a failure that is new since the fix. A simulated one is stored. */
  readonly newFailure?: FinishedRun
  /** The reproducer of the last tries: the given one, its branch, or a better one. */
  readonly used: Reproducer
  /** The stored run now differs before its branch, so the rate of that branch was not used. */
  readonly hasDiverged: boolean
  /** The call has looked for a better reproducer. */
  readonly hasSearched: boolean
  /** The cause in the finding's name is gone, although `newFailure` remains. */
  readonly isCauseGone?: boolean
}

export const usualVerifyMs = 300_000

/** Throws a `UsageError` if the reproducer cannot run with these options, and a `StoreError` if a try cannot be stored. */
export async function verify(reproducer: Reproducer, options: VerifyOptions): Promise<Verification> {
  const { search, trials } = options
  const endMs = nowOf(trials) + options.forMs
  const first = new Proof(reproducer, options, endMs)
  await first.begin()
  if (search === undefined) return first.test().then(() => first.result({ hasSearched: false }))

  const limits = (share = searching.share): Omit<BetterSearch, 'hit'> => ({
    ...search,
    trials: { ...trials, mode: reproducer.mode },
    forMs: share * (endMs - nowOf(trials)),
  })
  // With the old code, a later call can measure the rate, so a failure is the whole answer.
  if (first.hasOwnFailure() && canUseOldCode(first.series)) return first.result({ hasSearched: false })
  let proof = (await withOldCode(first, limits(oldCodeSearch.share))) ?? first
  await proof.test(() => proof.wantsBetter() || proof.otherFailure()?.isNewFailure === true)
  const hasSearched = proof.wantsBetter()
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
  const { needed } = proof.series.standing()
  if (!canUseOldCode(proof.series)) return undefined
  const forMs = Math.min(search.forMs, oldCodeSearch.ms + runsBesideSearch * proof.storedRunMs)
  const measured = await shrunkWithOldCode(reproducer, { ...search, forMs })
  const next = measured && proof.of(measured)
  await next?.begin()
  return next && (next.tries.length > 0 || next.series.standing().needed < needed) ? next : undefined
}

async function withBetter(proof: Proof, search: Omit<BetterSearch, 'hit'>): Promise<Proof> {
  const hasOwnOptions = proof.series.original === undefined
  const failed = proof.tries.find(isFailed)?.finished
  const known = { ...search, hit: hasOwnOptions ? failed : undefined }
  const better: Better = await betterThan(proof.given, known).catch(withoutOldOptions)
  const hit = failed ?? (hasOwnOptions ? better.hit : undefined)
  if (hit && !failed) proof.addChosen(hit)
  if (better.reproducer === undefined) return proof
  const next = proof.of({ reproducer: better.reproducer, seeds: [] })
  if (hit) next.addChosen(hit)
  else await next.begin()
  return next
}

/** Returns `undefined` unless only other failures have stopped the proof, and the cause is gone or shows again. */
async function proofOfCause(whole: Proof, search: Omit<BetterSearch, 'hit'>): Promise<Verification | undefined> {
  const other = whole.otherFailure()?.finished
  if (other === undefined) return undefined
  const proof = whole.of(await byCauseAlone(whole.series, other, search))
  const { reproducer } = proof.series
  await proof.test(() => proof.tries.some(isNew))
  const result = await proof.result({ hasSearched: false })
  if (result.answer !== 'fixed') return result.failure && result
  const failures = [other, ...proof.tries.map(({ finished }) => finished)].flatMap(({ run }) => failuresIn(run))
  const answer = failures.every((failure) => isAnotherBug(failure, reproducer)) ? 'fixed' : 'undecided'
  const newFailure = await withDirectory(other, search.trials.root)
  return { ...result, answer, isCauseGone: true, ...(newFailure && { newFailure }) }
}
