/**
 * Decides whether one try of a reproducer failed, passed, or says nothing about its bug. A proof asks whether the bug is
 * gone in all its forms. If another failure stands in its way, `verify` asks only whether the cause in its name is gone.
 */
import { causesOf, isAmong } from '../../results/findings/causes.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import { failuresIn, isOwn } from '../../results/findings/grouping.ts'
import { failureNamed } from '../../results/findings/signatures.ts'
import { shows, type Wanted } from '../../results/findings/wanted.ts'
import { headlineOf } from '../../results/report/headline/headline.ts'
import { outcomes } from '../../results/store/outcome.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { fewOks } from '../judge/reasons.ts'
import type { Reproducer } from './reproducer.ts'
import type { TryResult } from './tries.ts'

export interface Judgement {
  readonly result: TryResult
  /** Why the try is neither a failure nor a pass. The same for all tries that one other bug has spoiled. */
  readonly reason?: string
  /** The names of the other bugs that the try showed. */
  readonly others: readonly string[]
  /** One of them is not known as another bug from before the fix, so it may be this one in another form. */
  readonly isNewFailure?: boolean
}

/**
 * - `fails`: the try has failed.
 * - `blocks`: the failure may be this bug, so the passes of this call prove nothing.
 * - `allows`: the try is a pass, unless the failure may have hidden this bug.
 */
type Effect = 'fails' | 'blocks' | 'allows'

/** What a failure in a try does to each of the two proofs. `kindOf` picks the first row that fits. */
const effects = {
  'has the same cause': { bug: 'fails', cause: 'fails' },
  'is a form of this bug that the rate has counted': { bug: 'fails', cause: 'blocks' },
  'is a form that this bug can have': { bug: 'fails', cause: 'allows' },
  'is older, but the rate has counted it': { bug: 'blocks', cause: 'blocks' },
  'is older': { bug: 'allows', cause: 'allows' },
  // An assertion may catch this bug, and a cluster that hangs breaks no rule.
  'is a new crash or stall': { bug: 'blocks', cause: 'blocks' },
  'is new, and the rate has counted it': { bug: 'blocks', cause: 'blocks' },
  'is new': { bug: 'blocks', cause: 'allows' },
} as const satisfies Record<string, Record<'bug' | 'cause', Effect>>

function kindOf(failure: RunFailure, reproducer: Reproducer): keyof typeof effects {
  if (isOwn(failure, reproducer.finding)) return 'has the same cause'
  const isCounted = isInRate(failure, reproducer)
  if (shows(failure, reproducer.finding))
    return isCounted ? 'is a form of this bug that the rate has counted' : 'is a form that this bug can have'
  if (olderOf(failure, reproducer)) return isCounted ? 'is older, but the rate has counted it' : 'is older'
  if (isCrashOrStall(failure)) return 'is a new crash or stall'
  return isCounted ? 'is new, and the rate has counted it' : 'is new'
}

export function judged(reproducer: Reproducer, finished: FinishedRun): Judgement {
  const { finding, isFromFile, isByCauseAlone } = reproducer
  const all = failuresIn(finished.run)
  const that = (effect: Effect): RunFailure[] =>
    all.filter((failure) => effects[kindOf(failure, reproducer)][isByCauseAlone ? 'cause' : 'bug'] === effect)
  const nameOf = (failure: RunFailure): string => (olderOf(failure, reproducer) ?? failure).signature
  const failing = that('fails')
  const others = [...new Set(all.filter((failure) => !failing.includes(failure)).map(nameOf))]
  if (failing.length > 0 || (isFromFile && isOfSystem(finished.outcome))) return { result: 'failed', others }
  const newer = that('blocks').find((failure) => !olderOf(failure, reproducer) && !shows(failure, finding))
  const blocking = newer ?? that('blocks')[0]
  if (blocking) {
    const reason = `${blocking.signature}, which ${newer ? 'is new' : 'may be this bug'}`
    return { result: 'neither', reason, others, isNewFailure: true }
  }
  if (mayHideCrash(reproducer, finished))
    return {
      result: 'neither',
      reason: 'An uncaught error was ignored, which may be this crash',
      others,
      isNewFailure: true,
    }
  const hiding = all.find((failure) => mayHide(failure, reproducer, finished))
  const reason = hiding ? `${nameOf(hiding)}, which may hide this bug` : whyUntested(reproducer, finished)
  return reason === undefined ? { result: 'passed', others } : { result: 'neither', reason, others }
}

/** A new handler of uncaught errors ends the crashes, but not the error that caused them. */
function mayHideCrash({ finding, ignoresErrors, isFromFile }: Reproducer, { outcome }: FinishedRun): boolean {
  return outcome.ignoredError !== undefined && failureNamed(finding).layer === 'crash' && !ignoresErrors && !isFromFile
}

/** Whether a failure that remains after the cause is gone is known to be another bug. Only then is the answer "fixed". */
export function isAnotherBug(failure: RunFailure, { finding, older = [] }: Reproducer): boolean {
  // One bug can show different symptoms in different runs. A different broken rule, however, points to a different bug.
  return isRule(finding) && (failure.layer === 'rule' || older.some((other) => isOwn(failure, other)))
}

export function isRule(finding: Wanted): boolean {
  const { layer, outcome } = failureNamed(finding)
  return layer === 'rule' || outcome === 'invariant'
}

/** The bug from before the fix that this failure shows. */
export function olderOf(failure: RunFailure, { older = [] }: Reproducer): Wanted | undefined {
  return older.find((other) => shows(failure, other))
}

/** A failure of the setup or the checker has no layer, and counts too. */
export function isCrashOrStall({ layer }: RunFailure): boolean {
  return layer === undefined || layer === 'crash' || layer === 'recovery'
}

function isOfSystem({ outcome }: Pick<RunFailure, 'outcome'>): boolean {
  return outcomes[outcome].exitCode === 1
}

/** A failure may have counted as a symptom when the rate was measured, and become a separate finding since. */
function isInRate(failure: RunFailure, { counted, finding, rate }: Reproducer): boolean {
  if (counted) return isAmong(failure.signature, counted)
  return rate !== undefined && shows(failure, { ...finding, otherCauses: [] })
}

/** Whether an older bug has cut the try short, left it unchecked, or taken the blame for a symptom of this one. */
function mayHide(failure: RunFailure, { finding, operations = fewOks }: Reproducer, finished: FinishedRun): boolean {
  const { counts, isInterrupted, verdict } = finished.outcome
  const isCutShort = finished.mainMs !== undefined || isInterrupted || counts.ok * 2 < operations
  if (isCutShort || verdict === 'unknown' || !isOfSystem(failure)) return true
  // A run shows only one kind of stall, so each kind can hide the others.
  return [failure.signature, ...failure.explains].some((signature) => isAmong(signature, causesOf(finding.signature)))
}

/** Says what a try lacks that the failed run had. */
function whyUntested(reproducer: Reproducer, finished: FinishedRun): string | undefined {
  const { faults, keptFingerprint, operations = fewOks * 2, rule, weakenedRules } = reproducer
  const { outcome, effects = [], branchFingerprint } = finished
  if (keptFingerprint !== undefined && branchFingerprint !== keptFingerprint) return 'The run changed before its branch'
  // A small reproducer may never have the operations of a valid run. It showed the bug with about as many.
  const { ok } = outcome.counts
  const isSmall = ok < fewOks && ok * 2 >= operations && outcome.verdict === 'valid' && !outcome.isInterrupted
  if (outcome.outcome === 'vacuous' && !isSmall) return headlineOf(outcome).title
  if (rule !== undefined && (!outcome.audited?.understood || outcome.audited.uncheckedRules.includes(rule)))
    return `The rule ${rule} was not checked`
  if (rule !== undefined && outcome.audited?.weakenedRules?.includes(rule) && weakenedRules?.includes(rule) === false)
    return `The rule ${rule} was checked only in part`
  const missing = faults.find((fault) => !effects.includes(fault))
  return missing && `The fault ${missing} had no effect`
}
