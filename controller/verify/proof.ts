import type { Options } from '../../cluster/base/settings.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import { failuresIn, isOwn } from '../../results/findings/grouping.ts'
import { isRare } from '../../results/findings/reproducers.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { keepingOnlyMisses, nowOf, type Trials, tryPlans, withSeed } from '../batch/try-plans.ts'
import { mostPassesWithoutBranch } from '../shrink/chance.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { storeSimulated } from '../simulate/store-simulated.ts'
import type { Better, BetterSearch } from './better.ts'
import { isCrashOrStall, judged, olderOf } from './judged.ts'
import type { Assignments } from './options.ts'
import type { Reproducer } from './reproducer.ts'
import type { Standing } from './series.ts'
import { randomSeed, Series, type Try } from './series.ts'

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
  readonly search?: Pick<BetterSearch, 'onExample' | 'onProgress' | 'onOldCode' | 'trustsRuns'> | undefined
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

/** With so many failures, a rate is known well enough: more would save fewer passes than they cost. */
const enoughHits = 4
/** A call that has seen a failure ends after so many tries, even if the rate is not known well. */
const mostMeasuring = 100
/** The share of the time in which the rate may be measured. */
const measuringShare = 1 / 3
/** A call ends after so many tries in a row that were neither failures nor passes. */
const mostUseless = { real: 5, sim: 100 }
/** A call that has seen a new failure ends after at most so many tries. */
const mostWithNewFailure = 30
/** A search begins if a proof still needs so many passes after so many tries. It gets this share of the remaining time. */
export const searching = { needed: 100, afterTries: { real: 5, sim: 10 }, share: 0.5 }

/** The tries of one reproducer in one call. */
export class Proof {
  readonly given: Reproducer
  series: Series
  readonly tries: Try[] = []
  /** The time that the exact repetition of a simulated run took. */
  storedRunMs = 0
  readonly #options: VerifyOptions
  readonly #endMs: number
  #hasDiverged = false

  constructor(reproducer: Reproducer, options: VerifyOptions, endMs: number) {
    this.given = reproducer
    this.series = new Series(reproducer, options.trials.root, options.set)
    this.#options = options
    this.#endMs = endMs
  }

  /** The proof of another reproducer in the same call. */
  of(reproducer: Reproducer): Proof {
    const { onStored: _onStored, ...options } = this.#options // The user has read about the stored run already.
    return new Proof(reproducer, options, this.#endMs)
  }

  hasOwnFailure(): boolean {
    return this.#failures().some((failure) => isOwn(failure, this.given.finding))
  }

  /** The first try that has stopped the proof, unless a try has shown the finding's own cause, or a new crash or stall. */
  otherFailure(): Try | undefined {
    const { reproducer } = this.series
    const isHalt = (failure: RunFailure): boolean => isCrashOrStall(failure) && !olderOf(failure, reproducer)
    if (this.hasOwnFailure() || this.#failures().some(isHalt)) return undefined
    return this.tries.find((tried) => isFailed(tried) || isNew(tried))
  }

  #failures(): RunFailure[] {
    return this.tries.flatMap(({ finished }) => failuresIn(finished.run))
  }

  async begin(): Promise<void> {
    const { mode, isFromFile } = this.series.reproducer
    if (mode === 'sim') {
      // A simulation repeats its failure for certain while the code behaves as before, however rare the failure is.
      const onTry = (finished: FinishedRun): void => this.#addStored(finished)
      const forMs = this.#leftMs()
      await tryPlans([this.series.plan()], this.#trials(), { forMs, isHit: () => false, onTry })
      this.storedRunMs = forMs - this.#leftMs()
      await this.repeatFailedSeeds()
    }
    const { original } = this.series
    if (original === undefined || isFromFile) return
    // The reproducer's own options still have the bug, unless it now passes three times as often as expected.
    const isOver = (): boolean => {
      const { hits, tries } = original.earlierRate()
      return this.#isMeasured() || original.tally().passes >= (3 * tries) / hits
    }
    await this.#repeat(original, 'measure', isOver).catch(withoutOldOptions)
  }

  /**
   * A partial fix can close the path of the stored run, and so pass all tries of its branch. Other seeds have reached the
   * bug on other paths. They fail again for certain, unless the edit has changed their runs.
   */
  async repeatFailedSeeds(): Promise<void> {
    const { series } = this
    const { failedSeeds = [], keptFingerprint, plan, rate } = series.reproducer
    // New seeds find a frequent failure just as soon, and their passes count.
    const isFrequent = keptFingerprint === undefined && rate !== undefined && !isRare(rate)
    if (isFrequent || this.tries.some(isFailed)) return
    const isExact = (seed: string): boolean => seed === plan.seed && plan.world?.branches === undefined
    const plans = failedSeeds.filter((seed) => !isExact(seed)).map((seed) => withSeed(series.plan(), seed))
    await tryPlans(plans, this.#trials(), {
      forMs: this.#leftMs(),
      isHit: () => false,
      isOver: () => this.tries.some(isFailed),
      onTry: (finished) => this.#addRepeated(finished),
    })
  }

  /** The run that the user has named may still fail, although the reproducer that was made from it passes. */
  async repeatUnshrunk(): Promise<void> {
    const { unshrunk } = this.given
    if (unshrunk?.mode !== 'sim' || this.tries.some(isFailed)) return
    const plan = new Series(unshrunk, this.#options.trials.root, this.#options.set).plan()
    const isHit = ({ run }: FinishedRun): boolean => failuresIn(run).some((each) => isOwn(each, unshrunk.finding))
    const [hit] = (await tryPlans([plan], this.#trials(), { forMs: this.#leftMs(), isHit })).hits
    if (hit) this.addChosen(hit)
  }

  test(isPaused = (): boolean => false): Promise<void> {
    const { series, tries } = this
    const { isFromFile } = series.reproducer
    return this.#repeat(series, 'test', (running) => {
      if (isPaused()) return true
      if (tries.some(isFailed)) return isFromFile || this.#isMeasured() || tries.length >= mostMeasuring
      const { passes, needed } = series.standing()
      // A new failure rules out a proof, but a few more tries may still show the bug itself.
      if (tries.some(isNew)) return tries.length >= Math.min(needed, mostWithNewFailure)
      // The pass that completes the count must be the last try to end, because a failure may take longer than a pass.
      return series.isProved || (running > 0 && passes + running >= needed)
    })
  }

  wantsBetter(): boolean {
    const { series, tries } = this
    const { passes, needed } = series.standing()
    const counted = tries.filter(({ result }) => result !== 'neither').length
    const isBlocked = tries.some(isNew) && !tries.some(isFailed)
    return !isBlocked && needed - passes >= searching.needed && counted >= searching.afterTries[series.reproducer.mode]
  }

  /** Adds a failure of another plan. It ends the count, but says nothing about the rate. */
  addChosen(hit: FinishedRun): void {
    this.tries.push(this.series.add(hit, 'test', { isChosen: true }))
  }

  async result({ hasSearched }: Pick<Verification, 'hasSearched'>): Promise<Verification> {
    const { series, tries } = this
    const { root } = this.#options.trials
    const failure = await withDirectory(tries.find(isFailed)?.finished, root)
    const newFailure = failure ? undefined : await withDirectory(tries.find(isNew)?.finished, root)
    return {
      answer: failure ? 'still failing' : series.isProved ? 'fixed' : 'undecided',
      ...series.standing(),
      changes: series.changes,
      tries,
      ...(failure && { failure }),
      ...(newFailure && { newFailure }),
      used: series.reproducer,
      hasDiverged: this.#hasDiverged,
      hasSearched,
    }
  }

  /** The repetition of a failed run counts only if it fails, in the old way or a new one. */
  #addRepeated(finished: FinishedRun): Try {
    const tried = this.series.add(finished, 'test', { isChosen: true })
    if (isFailed(tried) || isNew(tried)) this.tries.push(tried)
    return tried
  }

  /** Goes on from the branch if the stored run has reached it as before, and no longer fails. */
  #addStored(finished: FinishedRun): void {
    const { onStored, set, trials } = this.#options
    const { reproducer } = this.series
    const tried = this.#addRepeated(finished)
    onStored?.(tried)
    if (reproducer.branch === undefined) return
    const { fingerprint, rate } = reproducer.branch
    const branched = new Series({ ...reproducer, rate, keptFingerprint: fingerprint }, trials.root, set)
    branched.add(finished, 'test') // A failure ends the count of the branch too.
    this.#hasDiverged = finished.branchFingerprint !== fingerprint
    const { needed } = this.series.standing()
    const isShorter = needed > mostPassesWithoutBranch && branched.standing().needed < needed
    if (!this.#hasDiverged && !isFailed(tried) && isShorter) this.series = branched
  }

  async #repeat(series: Series, purpose: Try['purpose'], isOver: (running: number) => boolean): Promise<void> {
    const { nextSeed = randomSeed, onTry } = this.#options
    const isTest = purpose === 'test'
    const tries = isTest ? this.tries : []
    const isUseless = (): boolean =>
      tries.length - tries.findLastIndex(({ reason }) => !reason) > mostUseless[series.reproducer.mode]
    const plans = isTest ? series.testPlans(nextSeed) : series.plans(nextSeed)
    await tryPlans(plans, isTest ? this.#trials() : { ...this.#trials(), isKept: () => false }, {
      forMs: this.#leftMs() * (isTest ? 1 : measuringShare),
      isHit: (finished) => this.#isHit(finished),
      keepsHit: () => isTest,
      isOver: (_tried, running) => isOver(running) || isUseless(),
      onTry(finished) {
        const tried = series.add(finished, purpose, { mayProve: isTest })
        tries.push(tried)
        onTry?.(tried, series.standing())
      },
    })
  }

  #trials(): Trials {
    const trials = { ...this.#options.trials, mode: this.series.reproducer.mode }
    return keepingOnlyMisses(trials, (finished) => this.#isHit(finished))
  }

  #isHit(finished: FinishedRun): boolean {
    return judged(this.series.reproducer, finished).result === 'failed'
  }

  #isMeasured(): boolean {
    return this.series.standing().rate.hits >= enoughHits
  }

  #leftMs(): number {
    return this.#endMs - nowOf(this.#options.trials)
  }
}

export function isFailed({ result }: Try): boolean {
  return result === 'failed'
}

export function isNew({ isNewFailure = false }: Try): boolean {
  return isNewFailure
}

/** The old options may no longer run, for example if their program was removed. */
export function withoutOldOptions(error: unknown): Better {
  if (error instanceof UsageError) return {}
  throw error
}

/** A simulated try has no files until it is repeated. */
export async function withDirectory(finished: FinishedRun | undefined, root: string): Promise<FinishedRun | undefined> {
  if (finished?.run.mode !== 'sim') return finished
  const { plan, run } = finished
  const { dir } = await storeSimulated(plan, await runSimulated(plan), { root })
  return { ...finished, run: { ...run, dir } }
}
