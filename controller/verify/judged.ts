/** Decides whether one try of a reproducer failed, passed, or says nothing about its bug. */
import { causeOf } from '../../results/findings/causes.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import { failuresIn } from '../../results/findings/grouping.ts'
import { shows, type Wanted } from '../../results/findings/wanted.ts'
import { headlineOf } from '../../results/report/headline.ts'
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

export function judged(reproducer: Reproducer, finished: FinishedRun): Judgement {
  const { finding, isFromFile, older = [] } = reproducer
  const all = failuresIn(finished.run)
  const failures = all.filter((failure) => !shows(failure, finding))
  const olderOf = (failure: RunFailure): Wanted | undefined => older.find((other) => shows(failure, other))
  const others = [...new Set(failures.map((failure) => (olderOf(failure) ?? failure).signature))]
  if (failures.length < all.length || (isFromFile && isOfSystem(finished.outcome))) return { result: 'failed', others }
  const newer = failures.find((failure) => olderOf(failure) === undefined)
  if (newer) return { result: 'neither', reason: `${newer.signature}, which is new`, others, isNewFailure: true }
  const twin = failures.find((failure) => isInRate(failure, reproducer))
  if (twin) return { result: 'neither', reason: `${twin.signature}, which may be this bug`, others, isNewFailure: true }
  const hiding = failures.find((failure) => mayHide(failure, reproducer, finished))
  const reason = hiding ? `${olderOf(hiding)?.signature}, which may hide this bug` : whyUntested(reproducer, finished)
  return reason === undefined ? { result: 'passed', others } : { result: 'neither', reason, others }
}

function isOfSystem({ outcome }: Pick<RunFailure, 'outcome'>): boolean {
  return outcomes[outcome].exitCode === 1
}

/** A failure may have counted as a symptom when the rate was measured, and become a separate finding since. */
function isInRate(failure: RunFailure, { counted, finding, rate }: Reproducer): boolean {
  if (counted) return counted.some((signature) => causeOf(signature) === causeOf(failure.signature))
  return rate !== undefined && shows(failure, { ...finding, otherCauses: [] })
}

/** Whether an older bug has cut the try short, left it unchecked, or taken the blame for a symptom of this one. */
function mayHide(failure: RunFailure, { finding, operations = fewOks }: Reproducer, finished: FinishedRun): boolean {
  const { counts, isInterrupted, verdict } = finished.outcome
  const isCutShort = finished.mainMs !== undefined || isInterrupted || counts.ok * 2 < operations
  if (isCutShort || verdict === 'unknown' || !isOfSystem(failure)) return true
  return failure.explains.some((signature) => causeOf(signature) === causeOf(finding.signature))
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
