/**
 * The search for a reproducer, in simulation and on real processes. It has these phases:
 *
 * 1. `locate` tries the test or the faults around the moment of the damage alone, until one such plan fails quickly.
 * 2. `reduce` removes steps, nodes, clients and keys.
 * 3. New tries measure the rate of the result. The tries that chose it would overstate the rate.
 * 4. `experimentsOn` shows which faults the failure needs.
 *
 * `verify` needs a rate more than a small plan, so the other phases get only the time that the third one leaves.
 */

import { payloadsOf } from '../../../nemesis/plan/plan.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import { isRare } from '../../../results/findings/reproducers.ts'
import type { Sought } from '../../../results/findings/wanted.ts'
import { plural } from '../../../results/format/figures.ts'
import { amountsOf } from '../../../results/store/counts.ts'
import type { ReproducerFacts } from '../../../results/store/experiments.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { needsFewestPasses } from '../ledger/chance.ts'
import { hurryFor } from '../stalls.ts'
import type { MeasuredTry, Trials } from '../try-plans.ts'
import { Attempts, type Counting, type Measured, rateTries, type Tally, untried } from './attempts.ts'
import { type Experiments, experimentsOn } from './experiments.ts'
import { aimsAtRule, isAmbiguous } from './focus.ts'
import { locate } from './locate.ts'
import { changed, roundedMs } from './loop.ts'
import { type FailedRun, withPlayedLength } from './plays.ts'
import { reduce } from './reduce.ts'

export interface ShrinkSearch {
  readonly trials: Trials
  /** A hard limit for all phases together. With 0, the plan stays as it is. */
  readonly forMs: number
  /** Called after each try, and when a phase begins. */
  readonly onProgress?: (progress: Progress) => void
  /** The start of the seeds of the tries. Default: `try`. */
  readonly seedPrefix?: string
}

export interface Progress {
  readonly phase: keyof typeof phases
  readonly tries: number
  /** The faults of the best failed run. Absent until there is one. */
  readonly faults?: number | undefined
}

export interface Shrunk extends Experiments {
  /** The best run of the smallest plan. The files of a real one are kept. Absent if no try reproduced the failure. */
  readonly hit?: FinishedRun
  /** The rate of the plan of `hit`, or else of the original plan. Absent if no try of that plan has ended in time. */
  readonly rate?: Rate
  readonly secondsPerFailure?: number
  readonly signatures?: Pick<ReproducerFacts, 'counted' | 'others'>
  /** The tries of the rate, for the ledger. */
  readonly measured: readonly MeasuredTry[]
}

const phases = {
  locate: 'looking for the test or the faults that cause it',
  reduce: 'making the plan smaller',
  rate: 'measuring how often it fails',
  experiments: 'testing which faults it needs',
}

/** The shares of the time after which the first phase ends: with a loop that fails slowly, and without any. */
const locateShares = { sim: { better: 0.2, any: 0.35 }, real: { better: 0.4, any: 0.75 } }
const locateHits = { sim: 4, real: 2 }
const locateTries = { confirmed: 40, unconfirmed: 150 }
/** The share of the time that is set aside for real experiments at most, and for the rate of a rare simulation at least. */
const lateShares = { experiments: 0.25, rare: 0.3 }
/** A simulation with payloads sets aside the time of so many tries, to find the kinds that it needs. */
const payloadExperiments = { tries: 16, mostShare: 0.5 }
/** The time for the fine passes. */
const fine = { share: 0.05, leastMs: 5_000 }
/** A slow simulation sets aside the time of so many tries, because `verify` needs a rate more than a smaller plan. */
const lateTries = { frequent: 16, rare: 30 }
/** A rate without hits could never show that a finding is gone, so a rare simulated failure gets more tries. */
const rare = { hits: 3, tries: 500 }
/** A simulated rate ends after so many tries if more could not lower the passes that a fix needs. */
const frequentTries = 10

/** Whether the tries so far, with those in progress, are enough for a rate. */
type IsKnown = (rate: Rate) => boolean

const isKnownRate: Readonly<Record<Trials['mode'], IsKnown>> = {
  real: ({ tries }) => tries >= rateTries.real,
  sim: (rate) =>
    rate.tries < rateTries.sim
      ? rate.tries >= frequentTries && needsFewestPasses(rate)
      : rate.hits >= rare.hits || rate.tries >= rare.tries,
}

export async function shrink(failed: FailedRun, sought: Sought, search: ShrinkSearch): Promise<Shrunk> {
  const { trials, forMs, onProgress, seedPrefix } = search
  const { mode } = trials
  // A plan that always hits the same node would pass after a fix for only that node. Real tries are too few to vary it.
  const run = withPlayedLength(mode === 'sim' ? { ...failed, plan: { rotation: 0, ...failed.plan } } : failed)
  let phase: Progress['phase'] = 'locate'
  let smallest: Measured = { loop: { plan: run.plan }, tally: untried }
  const report = (): void => {
    const { outcome } = smallest.tally.best ?? failed
    onProgress?.({ phase, tries: attempts.count, faults: outcome && amountsOf(outcome).faults })
  }
  const enter = (next: Progress['phase']): void => {
    if (trials.signal.aborted) return
    phase = next
    report()
  }
  const hurry = hurryFor(sought.finding, run)
  const attempts = new Attempts(aimOf(run, sought), trials, {
    forMs,
    hurry,
    original: run.outcome,
    seedPrefix,
    onTry: report,
  })
  const startMs = attempts.nowMs
  let hit: FinishedRun | undefined
  let tested: Experiments = { experiments: [] }
  try {
    enter('locate')
    const { any, better } = locateShares[mode]
    // If no loop fails, the remaining time measures the whole plan, unless that is too long for it.
    const anyShare = attempts.passMs(smallest.loop) < (1 - any) * forMs ? any : 1
    const limits = { betterUntilMs: startMs + better * forMs, untilMs: startMs + anyShare * forMs }
    const located = await locate(run, attempts, { ...limits, hits: locateHits[mode], tries: locateTries })
    const countable = located && countableTries(located, attempts)
    smallest = located ?? smallest

    enter('reduce')
    smallest = await reduce(smallest, attempts, {
      untilMs: (measured) => startMs + forMs * (1 - lateShare(measured, attempts, forMs)),
      fineMs: Math.max(fine.leastMs, fine.share * forMs),
      onSmaller: (smaller) => {
        smallest = smaller
        report()
      },
    })

    enter('rate')
    attempts.settle()
    smallest = withinTime(smallest, attempts)
    const carried = located && smallest.tally === located.tally && isShortOfTime(located, attempts) && countable
    const counting: Counting = carried ? { ...carried } : { loop: smallest.loop, tally: untried }
    await attempts.addSideBySide(counting, ({ hits, tries }, running) =>
      isKnownRate[mode]({ hits, tries: tries + running }),
    )
    hit = counting.tally.best ?? smallest.tally.best
    // An earlier hit may have had a shorter plan than the one that was measured.
    const isOverstated = counting.tally.hits > 0 && (hit?.plan ?? run.plan).durationMs < counting.loop.plan.durationMs
    const isMeasured = counting.tally.tries > 0 && !isOverstated
    const keepsSmaller = trials.signal.aborted && smallest.tally !== located?.tally
    const earlier = isMeasured || keepsSmaller ? undefined : countable
    hit = earlier?.tally.best ?? hit
    const { loop, tally } = earlier ?? (isMeasured ? counting : { ...counting, tally: untried })
    const found = { ...(hit && { hit }), ...rateOf(tally, attempts) }
    if (found.rate === undefined) return { ...found, experiments: [] }

    enter('experiments')
    tested = await experimentsOn(loop, found.rate, attempts)
    return { ...found, ...tested }
  } finally {
    attempts.finish([hit, ...(tested.kept?.values() ?? [])])
  }
}

/** What the tries of one plan say, none of which has chosen it. */
export function rateOf({ all, hits, seconds, tries }: Tally, attempts: Attempts): Omit<Shrunk, 'experiments'> {
  return {
    measured: all,
    ...(tries > 0 && { rate: { hits, tries } }),
    ...(hits > 0 && { secondsPerFailure: Math.round((10 * seconds) / hits) / 10 }),
    ...(attempts.count > 0 && { signatures: { counted: [...attempts.counted], others: [...attempts.others] } }),
  }
}

/** `making the plan smaller: 12 tries, 3 faults`. */
export function progressText({ faults, phase, tries }: Progress): string {
  return `${phases[phase]}: ${plural(tries, 'try', 'tries')}${faults === undefined ? '' : `, ${plural(faults, 'fault')}`}`
}

/** A search that aims at a broken rule accepts a reproducer in which clients notice nothing. */
export function aimOf(run: FailedRun, sought: Sought): Sought {
  const outcome = aimsAtRule(run, sought) ? 'invariant' : sought.failure.outcome
  return { ...sought, failure: { ...sought.failure, outcome }, isAmbiguous: isAmbiguous(run, sought) }
}

/** Whether the time is too short for a new rate on real processes. */
function isShortOfTime(located: Measured, attempts: Attempts): boolean {
  const neededMs = attempts.rateMs(located) + attempts.passMs(located.loop)
  return attempts.mode === 'real' && attempts.endMs - attempts.nowMs < neededMs
}

/**
 * The tries of the first phase from which a rate can go on. If only one loop has failed, its first hit alone has chosen
 * it. That hit is left out, unless no other loop was tried.
 */
function countableTries({ loop, tally }: Measured, attempts: Attempts): Counting | undefined {
  if (tally.hits < attempts.hits) return undefined
  if (tally.tries === attempts.count) return { loop, tally }
  if (tally.hits === 1) return undefined
  const first = tally.all.findIndex(({ isHit }) => isHit)
  const all = tally.all.toSpliced(first, 1)
  const seconds = tally.seconds * (1 - 1 / tally.tries)
  return { loop, tally: { ...tally, hits: tally.hits - 1, tries: tally.tries - 1, all, seconds } }
}

/** The share of the time that the rate will take, with the experiments on payloads or a few real ones. The others get what reducing has left. */
function lateShare({ loop, tally }: Measured, attempts: Attempts, forMs: number): number {
  if (attempts.mode === 'sim') {
    const shareOf = (tries: number, ms: number): number => (Math.ceil(tries / attempts.jobs(loop)) * ms) / forMs
    if (isRare(tally)) return Math.max(lateShares.rare, shareOf(lateTries.rare, attempts.passMs(loop)))
    // Most tries end at their failure, but the last one begins only if it has the time to pass.
    const rateShare = shareOf(lateTries.frequent, tally.spentMs / tally.tries) + shareOf(1, attempts.passMs(loop))
    const { mostShare, tries } = payloadExperiments
    return rateShare + (payloadsOf(loop.plan) ? Math.min(mostShare, shareOf(tries, attempts.passMs(loop))) : 0)
  }
  const experimentsMs = (attempts.jobs(loop) === 1 ? 3 : 2) * attempts.passMs(loop)
  return attempts.rateMs({ loop, tally }) / forMs + Math.min(lateShares.experiments, experimentsMs / forMs)
}

/** Takes back as much of a longer duration as would leave no time for two passes. */
function withinTime({ loop, tally }: Measured, attempts: Attempts): Measured {
  if (attempts.mode === 'sim') return { loop, tally }
  const triedMs = tally.last?.plan.durationMs ?? loop.plan.durationMs
  const affordableMs = roundedMs((attempts.endMs - attempts.nowMs) / 2 - attempts.overheadMs)
  return { tally, loop: changed(loop, { durationMs: Math.min(loop.plan.durationMs, Math.max(triedMs, affordableMs)) }) }
}
