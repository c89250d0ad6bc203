/** Says of one run whether the named failure occurred, and otherwise whether the run is a pass. */
import { shownScenarioName } from '../../../nemesis/scenarios/names.ts'
import { longRun } from '../../../results/analysis/coverage/suite-rows.ts'
import { emptyTally, sumOf } from '../../../results/analysis/coverage/tally.ts'
import { causeOf } from '../../../results/findings/causes.ts'
import { crashSignature, type Kind, kindNamed, kindsOf, type RunFailure } from '../../../results/findings/failures.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { readIssues } from '../../../results/findings/issues-file.ts'
import { isCovered, isSame, isVague } from '../../../results/findings/relation.ts'
import { failureNamed, labelOf } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { relationTo, shows } from '../../../results/findings/wanted.ts'
import { headlineOf, warningText } from '../../../results/headline/headline.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { fewOks } from '../../run/judge/reasons.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { type IsTolerated, otherFailuresIn } from '../ledger/counts.ts'
import type { Judgement } from '../ledger/try.ts'
import { isStall, waitIn } from '../stalls.ts'
import { isCutShort } from '../try-plans.ts'
import { changedFields } from './changes.ts'
import { layerOf, type Reproducer } from './reproducer.ts'

export function judged(reproducer: Reproducer, finished: FinishedRun, isTolerated: IsTolerated): Judgement {
  const { finding, isFromFile } = reproducer
  const found = finished.run.failures
  const own = found.filter((each) => relationTo(finding, each) === 'same').map(({ signature }) => signature)
  const isNamed = ({ signature }: Kind): boolean => own.includes(signature) || isSame(signature, finding.signature)
  const masked = maskedFailures(reproducer, finished)
  const failures = [...kindsOf(found), ...[...masked.keys()].map(kindNamed)].map((kind) =>
    isNamed(kind) ? { ...kind, signature: finding.signature } : kind,
  )
  const seen = { failures, ...waitIn(finding, finished), ...(isCutShort(finished) && { isCutShort: true as const }) }
  const [other] = otherFailuresIn({ failures }, isTolerated)
  // A known issue may cause the named failure as its symptom, whether or not the bug is fixed.
  const mayBeSymptom = other !== undefined || isFromFile
  const hasFailed = failures.some((kind) => isNamed(kind) && (mayBeSymptom || !kind.isSymptom))
  // A regression test fails in any way.
  if (hasFailed || (isFromFile && otherFailuresIn(finished.run, isTolerated).length > 0))
    return { ...seen, result: 'failed' }
  const form = found.find((each) => shows(each, finding))?.signature
  const reason = other
    ? (masked.get(other.signature) ?? `The run has another failure, ${other.signature}`)
    : whyUntested(reproducer, finished)
  return {
    ...seen,
    ...(form && { isRelated: true, form }),
    ...(reason ? { result: 'neither', reason } : { result: 'passed' }),
  }
}

/** The same for another plan, which has its own faults and length. */
export function judgedElsewhere(reproducer: Reproducer, finished: FinishedRun, isTolerated: IsTolerated): Judgement {
  const { aim: _aim, begunFaults: _begunFaults, operations: _operations, ...general } = reproducer
  return judged({ ...general, faults: [] }, finished, isTolerated)
}

/** The names that the user has listed as known issues, or has marked with `issue --known`. */
export function knownIssuesIn(root: string): string[] {
  const marked = readFindings(root).filter((finding) => finding.issue && statusOf(finding) !== 'gone')
  return [...readIssues().keys(), ...marked.map(({ signature }) => causeOf(signature))]
}

export function tolerating(issues: readonly string[]): IsTolerated {
  return (signature) => isCovered(signature, ...issues)
}

/** An edit can turn a failure into something that fails no run. Returns a sentence for the signature of each such thing. */
function maskedFailures(reproducer: Reproducer, { outcome, plan }: FinishedRun): Map<string, string> {
  const { finding, isFromFile } = reproducer
  const label = labelOf(plan)
  const masked = new Map<string, string>()
  for (const name of outcome.expectedCrashes ?? []) {
    const signature = crashSignature(label, name)
    if (isSame(signature, finding.signature) || changedFields(reproducer).includes('expectedCrashes'))
      masked.set(signature, `A node crashed with ${name}, which expectedCrashes tolerates`)
  }
  if (outcome.ignoredError !== undefined && failureNamed(finding).layer === 'crash' && !isFromFile)
    masked.set(crashSignature(label, 'ignored error'), outcome.ignoredError)
  const growth = outcome.warnings?.find(({ kind }) => kind === 'memory-growth')
  if (growth && finding.signature.endsWith('/runaway/memory-leak'))
    masked.set(`${label}/runaway/memory-growth`, `The leak may remain below its limit. ${warningText(growth)}`)
  return masked
}

/** Says why a try could not have shown the failure. It has no other failure of the store than tolerated ones. */
function whyUntested(reproducer: Reproducer, finished: FinishedRun): string | undefined {
  const { faults, operations = fewOks * 2, rule, weakenedRules } = reproducer
  const { effects = [], outcome, run } = finished
  if (run.failures.some((each) => outcomes[each.outcome].exitCode !== 1)) return headlineOf(outcome).title
  const isImpaired = isCutShort(finished) || outcome.verdict === 'unknown' || outcome.counts.ok * 2 < operations
  const hiding = run.failures.find((each) => isImpaired || mayReplace(each, reproducer))
  if (hiding) return `${hiding.signature} may have hidden this failure`
  if (finished.refusedPayloads) return `The store no longer takes ${finished.refusedPayloads}`
  // A small reproducer may never have the operations of a valid run. It showed the bug with about as many.
  const { ok } = outcome.counts
  const isSmall = ok < fewOks && ok * 2 >= operations && outcome.verdict === 'valid' && !outcome.isInterrupted
  if (outcome.outcome === 'vacuous' && !isSmall) return headlineOf(outcome).title
  if (rule !== undefined && (!outcome.audited?.understood || outcome.audited.uncheckedRules.includes(rule)))
    return `The rule ${rule} was not checked`
  if (rule !== undefined && outcome.audited?.weakenedRules?.includes(rule) && weakenedRules?.includes(rule) === false)
    return `The rule ${rule} was checked only in part`
  const missing = faults.find((fault) => !effects.includes(fault))
  return missing ? `The fault ${missing} had no effect` : whyUnreached(reproducer, finished)
}

/** Says why a try of a test has not got as far as the failed run. */
export function whyUnreached(
  reproducer: Reproducer,
  { outcome, plan, run }: Pick<FinishedRun, 'outcome' | 'plan' | 'run'>,
): string | undefined {
  const { aim, begunFaults = 0, operations = 0 } = reproducer
  const { tally = emptyTally } = run
  if (plan.scenarios?.list.at(-1)?.name === longRun.name && outcome.counts.ok * 2 < operations)
    return 'The long run had far fewer operations than its failure'
  const { effects, why = 'the run ended before it' } = tally.scenarios[aim ?? ''] ?? {}
  if (aim !== undefined && !effects) return `The test ${shownScenarioName(aim)} missed its aim, because ${why}`
  const isBrokenOff = sumOf(Object.values(tally.faults)).tries < begunFaults
  return isBrokenOff ? 'The test ended before the fault after which it had failed' : undefined
}

/** A run names only one kind of stall, and one example of its lost writes or wrong reads. */
function mayReplace(other: RunFailure, reproducer: Reproducer): boolean {
  const { finding } = reproducer
  const isAlike = isVague(failureNamed(other)) && other.layer === layerOf(reproducer)
  return isAlike || (isStall(other) && isStall(finding)) || other.explains.some((each) => isSame(each, finding))
}
