/** Repeats a reproducer until it fails, or has passed often enough. `verify`, campaigns and the library share this. */
import type { Options } from '../../cluster/base/settings.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import type { Plan } from '../../nemesis/plan.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { nowOf, type Trials, tryPlans } from '../batch/try-plans.ts'
import { runSimulated } from '../simulate/simulate.ts'
import { storeSimulated } from '../simulate/store-simulated.ts'
import type { Assignments } from './options.ts'
import type { Reproducer } from './reproducer.ts'
import { judged, Series, type Standing, type Try } from './series.ts'

export type Answer = 'fixed' | 'still failing' | 'undecided'

export interface VerifyOptions {
  readonly trials: Omit<Trials, 'mode'>
  readonly forMs: number
  /** The options of the system that contain the fix. Default: those of the reproducer. */
  readonly set?: Assignments
  readonly onTry?: (tried: Try, standing: Standing) => void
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
}

export const usualVerifyMs = 300_000

/** With so many failures, a rate is known well enough: more would save fewer passes than they cost. */
const enoughHits = 4
/** A call that has seen a failure ends after so many tries, even if the rate is not known well. */
const mostMeasuring = 100
/** The share of the time in which the rate may be measured. */
const measuringShare = 1 / 3
/** A call ends after so many tries in a row that were neither failures nor passes. */
const mostUseless = { real: 5, sim: 100 }

/** Throws a `UsageError` if the reproducer cannot run with these options, and a `StoreError` if a try cannot be stored. */
export async function verify(reproducer: Reproducer, options: VerifyOptions): Promise<Verification> {
  const { set = {}, forMs, trials } = options
  const endMs = nowOf(trials) + forMs
  const series = new Series(reproducer, trials.root, set)
  const { original, changes } = series
  const isMeasured = (): boolean => series.standing().rate.hits >= enoughHits
  if (original !== undefined && !reproducer.isFromFile) {
    // The reproducer's own options still have the bug, unless it now passes three times as often as expected.
    const isOver = (): boolean => {
      const { hits, tries } = original.earlierRate()
      return isMeasured() || original.tally().passes >= (3 * tries) / hits
    }
    const measuring = { ...options, trials: { ...trials, isKept: () => false }, forMs: forMs * measuringShare }
    await repeat(original, measuring, { purpose: 'measure', isOver }).catch((error: unknown) => {
      // The old options may no longer run, for example if their program was removed.
      if (!(error instanceof UsageError)) throw error
    })
  }
  // After a failure, further tries measure the rate, so that a later fix needs few passes.
  const isOver = (tries: readonly Try[], running: number): boolean => {
    if (tries.some(isFailed)) return reproducer.isFromFile || isMeasured() || tries.length >= mostMeasuring
    // The pass that completes the count must be the last try to end, because a failure may take longer than a pass.
    const { passes, needed } = series.standing()
    return series.isProved || (running > 0 && passes + running >= needed)
  }
  const tries = await repeat(series, { ...options, forMs: endMs - nowOf(trials) }, { purpose: 'test', isOver })
  const failure = await withDirectory(tries.find(isFailed)?.finished, trials.root)
  const answer = failure ? 'still failing' : series.isProved ? 'fixed' : 'undecided'
  return { answer, ...series.standing(), changes, tries, ...(failure && { failure }) }
}

function isFailed({ result }: Try): boolean {
  return result === 'failed'
}

async function repeat(
  series: Series,
  { trials, forMs, onTry, nextSeed }: VerifyOptions,
  { purpose, isOver }: { readonly purpose: Try['purpose']; isOver(tries: readonly Try[], running: number): boolean },
): Promise<Try[]> {
  const { mode } = series.reproducer
  const tries: Try[] = []
  const isUseless = (): boolean => tries.length - tries.findLastIndex(({ reason }) => !reason) > mostUseless[mode]
  const isHit = (finished: FinishedRun): boolean => judged(series.reproducer, finished).result === 'failed'
  function* plans(): Generator<Plan> {
    // A simulation repeats its failure for certain while the code behaves as before, however rare the failure is.
    if (mode === 'sim' && purpose === 'test') yield series.plan()
    yield* series.plans(nextSeed)
  }
  await tryPlans(
    plans(),
    { ...trials, mode, isKept: (finished) => !isHit(finished) && trials.isKept?.(finished) === true },
    {
      forMs,
      isHit,
      keepsHit: () => purpose === 'test',
      isOver: (_tried, running) => isOver(tries, running) || isUseless(),
      onTry(finished) {
        const tried = series.add(finished, purpose, { mayProve: purpose === 'test' })
        if (tried.isExact && !isFailed(tried)) return
        tries.push(tried)
        onTry?.(tried, series.standing())
      },
    },
  )
  return tries
}

/** A simulated try has no files until it is repeated. */
async function withDirectory(finished: FinishedRun | undefined, root: string): Promise<FinishedRun | undefined> {
  if (finished?.run.mode !== 'sim') return finished
  const { plan, run } = finished
  const { dir } = await storeSimulated(plan, await runSimulated(plan), { root })
  return { ...finished, run: { ...run, dir } }
}
