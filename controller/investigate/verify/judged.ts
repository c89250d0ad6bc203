/** Says of one run whether the named failure occurred, and otherwise whether the run could have shown it. */
import { planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import { crashSignature, type Kind, kindNamed, kindsOf, type RunFailure } from '../../../results/findings/failures.ts'
import { isSame, isVague, namesOf } from '../../../results/findings/relation.ts'
import { failureNamed, labelOf } from '../../../results/findings/signatures.ts'
import { relationTo, shows } from '../../../results/findings/wanted.ts'
import { headlineOf, warningText } from '../../../results/headline/headline.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { fewOks } from '../../run/judge/reasons.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { standsFor } from '../ledger/comparison.ts'
import type { Judgement, TriedKind } from '../ledger/try.ts'
import { waitIn } from '../stalls.ts'
import { isCutShort } from '../try-plans.ts'
import { changedFields } from './changes.ts'
import { ignoredError, layerOf, type Reproducer } from './reproducer.ts'

/** `beside` has the signatures of the failures that have occurred in one run with the named one. */
export function judged(reproducer: Reproducer, finished: FinishedRun, beside: readonly string[] = []): Judgement {
  const { finding, isFromFile } = reproducer
  const { outcome, plan, run } = finished
  const found = run.failures
  const own = found.filter((each) => relationTo(finding, each) === 'same').map(({ signature }) => signature)
  const isNamed = (signature: string): boolean => own.includes(signature) || isSame(signature, finding.signature)
  // An edit may have turned the failure into a crash that the definition now tolerates.
  const tolerated = (outcome.expectedCrashes ?? []).map((name) => crashSignature(labelOf(plan), name))
  const exempt = tolerated.filter((each) => isNamed(each) || changedFields(reproducer).includes('expectedCrashes'))
  const isIgnored = outcome.ignoredError !== undefined && failureNamed(finding).layer === 'crash' && !isFromFile
  const failures = [...kindsOf(found), ...[...exempt, ...(isIgnored ? [ignoredError] : [])].map(kindNamed)].map(
    (kind) => (isNamed(kind.signature) ? { ...kind, signature: finding.signature } : kind),
  )
  const seen = { failures, ...waitIn(finding, finished), ...(isCutShort(finished) && { isCutShort: true as const }) }
  if (failures.some(({ signature }) => signature === finding.signature) || (isFromFile && isOfSystem(outcome)))
    return { ...seen, result: 'failed' }
  const form = found.find((each) => shows(each, finding))?.signature
  const hiding = found.find(
    (each) => displaces(each, reproducer, finished) || cutsOff(reproducer, finished, isSame(each.signature, ...beside)),
  )
  const hidden =
    hiding &&
    (hiding.outcome === 'harness' ? headlineOf(outcome).title : `${hiding.signature} may have hidden this failure`)
  const reason = hidden ?? whyUntested(reproducer, finished)
  return {
    ...seen,
    ...(form && { isRelated: true, form }),
    ...(reason ? { result: 'neither', reason } : { result: 'passed' }),
  }
}

/** The other failures in the tries of the reproducer. */
export interface Beside {
  /** The signatures of those that the unfixed code had so often that their absence would be no chance. */
  readonly before: readonly string[]
  readonly now: readonly Kind[]
}

/**
 * The same for a nearby plan, which has its own faults and length. It reaches other bugs too, so another failure does not
 * affect the answer, and neither do its symptoms. The exception is a failure that may be the named one in another form:
 *
 * - It has the same layer, in which chance decides the name. Both are wrong reads, for example.
 * - Or the edit has removed it from the reproducer, together with the named failure.
 * - Or the named rule of Raft broke again after it. One mistake often breaks several rules, in any order.
 *
 * A failure that remains in the reproducer, or was a finding before the edit, belongs to another bug.
 */
export function judgedNearby(reproducer: Reproducer, finished: FinishedRun, beside: Beside): Judgement {
  const { operations: _operations, shownMs: _shownMs, keptFingerprint: _fingerprint, ...general } = reproducer
  const { finding, isFromFile, older = [] } = reproducer
  const {
    isRelated: _isRelated,
    form: _form,
    ...judgement
  } = judged({ ...general, plan: finished.plan, faults: [], isFromFile: false }, finished)
  const otherCauses = (finding.otherCauses ?? []).filter((cause) => older.some((each) => isSame(each, cause)))
  const isOtherForm = (failure: RunFailure): boolean => {
    const isAlike =
      failure.layer === layerOf(reproducer) &&
      (isVague(failureNamed(failure)) || shows(failure, { ...finding, otherCauses }))
    const isOfOtherBug =
      isSame(failure.signature, ...otherCauses, ...beside.now.map(({ signature }) => signature)) ||
      (!isAlike && beside.now.some((kind) => !kind.isSymptom && standsFor(kind, failure)))
    const leadsToRule =
      layerOf(reproducer) === 'rule' && failure.explains.some((each) => isSame(each, finding.signature))
    return !isFromFile && !isOfOtherBug && (isAlike || leadsToRule || isSame(failure.signature, ...beside.before))
  }
  const forms = finished.run.failures.filter((each) => isOfSystem(each) && isOtherForm(each))
  const failures = judgement.failures.map((kind): TriedKind => {
    if (kind.signature === finding.signature && !kind.isSymptom) return kind
    const isForm = !kind.isSymptom && forms.some(({ signature }) => signature === kind.signature)
    return isForm ? { ...kind, isOtherForm: true } : { ...kind, isAside: true }
  })
  const named = failures.filter(({ signature }) => signature === finding.signature)
  if (named.some(({ isSymptom }) => !isSymptom)) return { ...judgement, failures }
  const other = failures.find((kind) => kind.isOtherForm) ?? (named.length > 0 ? failures[0] : undefined)
  if (other === undefined) return { ...judgement, failures }
  return {
    ...judgement,
    failures: failures.filter((kind) => !named.includes(kind)),
    result: 'neither',
    reason: `${other.signature} may ${other.isOtherForm ? 'be another form of' : 'have hidden'} this failure`,
  }
}

/** The warning of a try in which the named leak may have stayed below its limit. That limit was lower in 0.5.0. */
export function remainingGrowth({ finding }: Reproducer, { outcome }: FinishedRun): string | undefined {
  const warning = outcome.warnings?.find(({ kind }) => kind === 'memory-growth')
  return warning && finding.signature.endsWith('/runaway/memory-leak') ? warningText(warning) : undefined
}

export function isOfSystem({ outcome }: Pick<RunFailure, 'outcome'>): boolean {
  return outcomes[outcome].exitCode === 1
}

/** Whether another failure has left the run unchecked, or may have taken the place of the named one. */
function displaces(other: RunFailure, { finding }: Reproducer, { outcome }: FinishedRun): boolean {
  // A run names one kind of stall, and one example of its lost writes or wrong reads.
  const isReplaced =
    (isVague(failureNamed(other)) && other.layer === finding.layer) ||
    [other.signature, ...other.explains].some((each) => isSame(each, ...namesOf(finding.signature).own))
  return isReplaced || !isOfSystem(other) || outcome.verdict === 'unknown'
}

/**
 * Whether another failure has ended a run too early, or stopped most operations. If the named one has occurred beside it,
 * the earlier rate includes that effect, and a run with about as many operations counts.
 */
function cutsOff(reproducer: Reproducer, finished: FinishedRun, isPricedIn: boolean): boolean {
  const { finding, operations = fewOks, plan, shownMs = Number.POSITIVE_INFINITY } = reproducer
  const { counts, examinations: livenessResults, isInterrupted, problems = [] } = finished.outcome
  if (isPricedIn && counts.ok * 2 >= operations) return false
  const [runawayUs = 0] = problems.find(({ outcome }) => outcome === 'runaway')?.timesUs ?? []
  const lastedMs = isInterrupted ? planTimeUs(runawayUs, livenessResults) / 1000 : (finished.mainMs ?? plan.durationMs)
  // An interrupted run has no recovery and no final reads.
  const isOver = isInterrupted
    ? failureNamed(finding).layer === 'recovery' || lastedMs < shownMs
    : lastedMs < Math.min(shownMs, plan.durationMs)
  return isOver || counts.ok * 2 < operations * Math.min(1, lastedMs / plan.durationMs)
}

/** Says what a try lacks that the failed run had. */
function whyUntested(reproducer: Reproducer, finished: FinishedRun): string | undefined {
  if (remainingGrowth(reproducer, finished)) return 'The memory of a node kept growing'
  if (finished.refusedPayloads) return `The store no longer takes ${finished.refusedPayloads}`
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
