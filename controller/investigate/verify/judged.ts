/** Says of one run whether the named failure occurred, and otherwise whether the run could have shown it. */
import { crashSignature, kindNamed, kindsOf } from '../../../results/findings/failures.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { failureNamed, labelOf } from '../../../results/findings/signatures.ts'
import { relationTo, shows } from '../../../results/findings/wanted.ts'
import { headlineOf, warningText } from '../../../results/headline/headline.ts'
import { fewOks } from '../../run/judge/reasons.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { type Beside, hidingFailure, isOfSystem, sortedNearby } from '../ledger/beside.ts'
import type { Judgement } from '../ledger/try.ts'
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
  const hiding = hidingFailure(reproducer, finished, beside)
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

/** The same for a nearby plan, which has its own faults and length. */
export function judgedNearby(reproducer: Reproducer, finished: FinishedRun, beside: Beside): Judgement {
  const { operations: _operations, shownMs: _shownMs, keptFingerprint: _fingerprint, ...general } = reproducer
  const {
    isRelated: _isRelated,
    form: _form,
    ...judgement
  } = judged({ ...general, plan: finished.plan, faults: [], isFromFile: false }, finished)
  return sortedNearby({ ...reproducer, layer: layerOf(reproducer) }, { finished, judgement }, beside)
}

/** The warning of a try in which the named leak may have stayed below its limit. */
export function remainingGrowth({ finding }: Reproducer, { outcome }: FinishedRun): string | undefined {
  const warning = outcome.warnings?.find(({ kind }) => kind === 'memory-growth')
  return warning && finding.signature.endsWith('/runaway/memory-leak') ? warningText(warning) : undefined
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
