/** Runs plans until enough of them have failed as expected: to shrink a plan, to measure a rate, or to catch a known bug. */

import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import { faultsOf, type Plan, withEnd } from '../../nemesis/plan/plan.ts'
import { diskHarmOf } from '../../nemesis/registry.ts'
import { kindsOf, type RunFailure } from '../../results/findings/failures.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import type { Layer } from '../../results/findings/relation.ts'
import { reproduces, type Sought, shows, soughtOf, type Wanted } from '../../results/findings/wanted.ts'
import type { FailedTry } from '../../results/store/experiments.ts'
import { isFailure, outcomes } from '../../results/store/outcome.ts'
import { doRunsHere, type RunsOptions } from '../run/parallel/do-runs.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import { type Hurry, isStall, waitIn, withoutHasteFailures } from './stalls.ts'

/** Where and how plans are tried. */
export interface Trials extends Pick<RunsOptions, 'mode' | 'root' | 'signal' | 'jobs'> {
  /** Asked after each try, also a simulated one. Says whether its files stay. Default: they are removed. */
  readonly isKept?: (finished: FinishedRun) => boolean
  /** Default: `doRunsHere`. */
  readonly doRuns?: (options: RunsOptions) => Promise<void>
  /** The clock of all time limits. Default: `performance.now`. */
  readonly nowMs?: () => number
}

/** Replaces the runs and the clock of a command, for tests. */
export type Runner = Pick<Trials, 'doRuns' | 'nowMs'>

export interface Tried {
  /** In the order of the plans. Their ids count from 1. */
  readonly hits: readonly FinishedRun[]
  /** Number of runs that have ended. Those that Ctrl-C or the time limit interrupted do not count. */
  readonly tries: number
}

export interface AllTried extends Tried {
  /**
   * The real runs that were interrupted, without their files. Their failures prove nothing. For example, only the final
   * reads tell a lost write from a stale read.
   */
  readonly interrupted: readonly FinishedRun[]
}

export interface TryOptions extends Pick<RunsOptions, 'isParallel'> {
  readonly isHit: (finished: FinishedRun) => boolean
  /** Asked before each run, with the number of runs in progress. Default: all plans are run. */
  readonly isOver?: (tried: Tried, running: number) => boolean
  /**
   * A hard limit. No real run begins that could not pass within it, as counting only the quick failures would overstate
   * a rate. A run that is still in progress is stopped. Default: no limit.
   */
  readonly forMs?: number
  /** The time that a real run takes beyond its main phase, until a run has shown it. Default: 5 s. */
  readonly overheadMs?: number
  /** See `PlannedRun`. */
  readonly repeatsProbe?: boolean
  /** Shortens the waits of real runs. Default: they wait for the whole bound. */
  readonly hurry?: Hurry | undefined
  /** Called after each run, while its files still exist. */
  readonly onTry?: (finished: FinishedRun, isHit: boolean) => void
  /** The files of the first hit on real processes for which this is true stay. Default: none stay. */
  readonly keepsHit?: (finished: FinishedRun) => boolean
}

export const usualOverheadMs = 5_000
/** An interrupted real run needs this time to stop its nodes and to check its history. */
const stopMs = 2_000
/** Longer delays overflow the timers of Node.js. */
export const longestTimerMs = 2 ** 31 - 1

export async function tryPlans(plans: Iterable<Plan>, trials: Trials, options: TryOptions): Promise<AllTried> {
  const { isHit, isOver = () => false, forMs = Number.POSITIVE_INFINITY, keepsHit = () => false, onTry } = options
  const { mode, root, jobs, isKept = () => false } = trials
  const left = plans[Symbol.iterator]()
  const hurry = mode === 'real' ? options.hurry : undefined
  const hits: FinishedRun[] = []
  const interrupted: FinishedRun[] = []
  let tries = 0
  let given = 0
  let { overheadMs = usualOverheadMs } = options
  const endMs = nowOf(trials) + forMs
  const fits = (plan: Plan): boolean => mode === 'sim' || nowOf(trials) + plan.durationMs + overheadMs + stopMs <= endMs
  const timeUp = new AbortController()
  const isTimed = (mode === 'real' || trials.nowMs === undefined) && forMs < longestTimerMs
  const timer = isTimed
    ? setTimeout(() => timeUp.abort(), Math.max(0, forMs - (mode === 'real' ? stopMs : 0)))
    : undefined
  const signal = AbortSignal.any([trials.signal, timeUp.signal])
  await (trials.doRuns ?? doRunsHere)({
    mode,
    root,
    signal,
    jobs,
    isParallel: options.isParallel,
    removesInterrupted: true,
    next() {
      if (signal.aborted || nowOf(trials) >= endMs || isOver({ hits, tries }, given - tries)) return undefined
      const { value: plan } = left.next()
      if (plan === undefined || !fits(plan)) return undefined
      const id = String(++given)
      return {
        id,
        mode,
        group: whileShrinking,
        plan,
        isTry: true,
        ...(options.repeatsProbe && { repeatsProbe: true }),
        ...(hurry && { ending: { boundMs: hurry.ms } }),
      }
    },
    onFinished(ended) {
      const finished = hurry ? withoutHasteFailures(ended, hurry) : ended
      const { isInterrupted, outcome } = finished.outcome
      if (signal.aborted && (isInterrupted || (mode === 'real' && outcomes[outcome].exitCode !== 1))) {
        interrupted.push(finished)
        return removeFiles(finished)
      }
      tries++
      const hasHit = isHit(finished)
      if (hasHit) hits.push(finished)
      overheadMs = overheadOf(finished) ?? overheadMs
      onTry?.(finished, hasHit)
      if (hits.find(keepsHit) !== finished && !isKept(finished)) removeFiles(finished)
    },
  }).finally(() => clearTimeout(timer))
  hits.sort((a, b) => Number(a.run.id) - Number(b.run.id))
  return { hits, tries, interrupted }
}

function removeFiles({ run: { dir } }: FinishedRun): void {
  if (dir !== undefined) rmSync(dir, { recursive: true, force: true })
}

/** A signal that is also aborted after this time, which may be `Infinity`. */
export function withTimeLimit(signal: AbortSignal, forMs: number): AbortSignal {
  if (forMs >= longestTimerMs) return signal
  // The garbage collector may remove an `AbortSignal.timeout` to which only `AbortSignal.any` refers.
  const timeUp = new AbortController()
  setTimeout(() => timeUp.abort(), Math.max(0, forMs)).unref()
  return AbortSignal.any([signal, timeUp.signal])
}

export function nowOf({ nowMs }: Pick<Trials, 'nowMs'>): number {
  return nowMs?.() ?? performance.now()
}

/** The time that a run took beyond its main phase. A failed run may have waited in vain for the recovery, or skipped its sweep. */
export function overheadOf({ outcome, plan, run }: FinishedRun): number | undefined {
  return isFailure(outcome.outcome) ? undefined : Math.max(0, run.seconds * 1000 - plan.durationMs)
}

/** The same plan, which ends at its first violation. A simulated run of it still replays exactly. */
export function endingAtViolation(plan: Plan): Plan {
  return withEnd(plan, { atViolation: plan.end?.atViolation === 'hurry' ? 'hurry' : 'heal' })
}

/**
 * The same plan, with its whole main phase even after a failure. Overtime would excuse an edit that refuses requests. A test
 * keeps it, because a short scenario may end before any store has served enough operations.
 */
export function runningToEnd(plan: Plan): Plan {
  const atBrokenRule = plan.end?.hasOpenPace ? 'go on' : undefined
  const overtimeMs = plan.scenarios?.endsMain && plan.end?.overtimeMs
  return withEnd(plan, { atViolation: undefined, atBrokenRule, overtimeMs })
}

export function withUsualEnd(plan: Plan): Plan {
  return withEnd(plan, { atViolation: undefined, atBrokenRule: undefined })
}

/** The same plan, which ends soon after this failure. Only a reproducer of a stall needs to wait one out. */
export function endingAt(failure: Sought['failure'], plan: Plan): Plan {
  const isPrompt = ['read', 'write', 'anomaly', 'crash', 'rule'].includes(failure.layer ?? '') && !isStall(failure)
  return withEnd(endingAtViolation(plan), {
    ...(failure.outcome === 'invariant' && { atBrokenRule: 'heal' }),
    ...(isPrompt && { atViolation: 'hurry' }),
  })
}

/**
 * The same plan, for tries of a failure in this layer. A crash or a broken rule shows by itself, so these tries need not
 * wait for minutes until a crashed cluster serves again.
 */
export function hurriedFor(layer: Layer | undefined, plan: Plan): Plan {
  if (plan.end?.recovery === undefined) return plan
  return withEnd(plan, { recovery: layer === 'crash' || layer === 'rule' ? 'open until crash' : 'open' })
}

/** Whether the main phase of a run has ended before its time. */
export function isCutShort({ hasPlayedAll, mainMs, outcome }: FinishedRun): boolean {
  return (mainMs !== undefined && !hasPlayedAll) || outcome.isInterrupted === true
}

export function lastSeedOf({ seed, world }: Plan): string {
  return world?.branches?.at(-1)?.seed ?? seed
}

/** What a rate keeps of a try. */
export interface MeasuredTry extends FailedTry, Pick<CampaignRun, 'codeFingerprint' | 'outcome' | 'seconds'> {}

export function measuredTryOf(finished: FinishedRun, wanted: Wanted): MeasuredTry {
  const { codeFingerprint, failures, outcome, seconds } = finished.run
  const shown = failures.find((failure) => shows(failure, wanted))
  return {
    seed: lastSeedOf(finished.plan),
    failures: kindsOf(failures),
    ...(shown && { isHit: true, form: shown.signature, ...waitIn(wanted, finished) }),
    ...(isCutShort(finished) && { isCutShort: true }),
    ...(codeFingerprint && { codeFingerprint }),
    outcome,
    seconds: Math.round(seconds * 10) / 10,
  }
}

/** A try is a hit if it shows this finding, under any symptom. */
export function showing(wanted: Wanted): TryOptions['isHit'] {
  return ({ run }) => run.failures.some((failure) => shows(failure, wanted))
}

/** A try is a hit if it can be the reproducer of this failure. */
export function reproducing(sought: Sought): TryOptions['isHit'] {
  return ({ run }) => run.failures.some((failure, _at, all) => reproduces(failure, sought, all))
}

/** A hit may have another name than its finding, and must not be kept as a second one. */
export function keepingOnlyMisses(trials: Trials, isHit: TryOptions['isHit']): Trials {
  return { ...trials, isKept: (finished) => !isHit(finished) && trials.isKept?.(finished) === true }
}

const whileShrinking = 'while shrinking'

/**
 * A search for one failure may find others. Keeps the first run of each cause that is not in `known`, and passes it
 * to `onOther`.
 */
export function keepingOthers(
  known: readonly Wanted[],
  onOther: (finished: FinishedRun, others: readonly RunFailure[]) => void,
): (finished: FinishedRun) => boolean {
  const seen = [...known]
  return (finished) => {
    const { plan, run } = finished
    // A node may need a restart after a disk error, and the search may have removed that restart from the plan.
    if (run.outcome === 'stuck' && hasDiskErrors(plan)) return false
    const others = run.failures.filter(
      (failure) => outcomes[failure.outcome].exitCode === 1 && !seen.some((wanted) => shows(failure, wanted)),
    )
    if (others.length === 0) return false
    seen.push(...others.map((failure) => soughtOf(failure).finding))
    // A simulated try has no directory to make its id unique.
    const name = run.dir === undefined ? `another finding (${others[0]?.signature})` : basename(run.dir)
    const id = `${whileShrinking} ${name}`
    onOther({ ...finished, run: { ...run, id, group: run.workload ?? run.group, isFromShrinking: true } }, others)
    return true
  }
}

function hasDiskErrors(plan: Plan): boolean {
  return faultsOf(plan).some((fault) => diskHarmOf(fault) === 'errors')
}
