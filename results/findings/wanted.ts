/** Decides whether a run shows a finding, for the searches that repeat or shrink a plan. */
import { causeOf, isWorse } from './causes.ts'
import type { RunFailure } from './failures.ts'
import type { Finding } from './finding.ts'
import { findingOf, isOwn, joinedCauses } from './grouping.ts'

/** A finding, which no campaign needs to have stored. */
export interface Wanted extends Pick<Finding, 'signature' | 'sightings' | 'isByCause'> {
  /** The signatures that the symptoms of one run have without the evidence of their cause. */
  readonly symptomSignatures?: readonly string[]
}

/** A failure of a run, and its finding. */
export interface Sought {
  readonly failure: RunFailure
  readonly finding: Wanted
}

export function soughtOf(failure: RunFailure, findings: readonly Finding[] = []): Sought {
  const { signature, formerSignature, explains } = failure
  // If only the anomaly is known, as in runs of older releases, each run with that anomaly shows it.
  const finding = findingOf(failure, findings) ?? { signature, sightings: [], isByCause: formerSignature !== undefined }
  return { failure, finding: { ...finding, symptomSignatures: [...explains, formerSignature ?? signature] } }
}

/** Whether a failure shows this finding, under any symptom. */
export function shows(failure: RunFailure, wanted: Wanted): boolean {
  const others = [...joinedCauses(wanted), ...(wanted.symptomSignatures ?? []).map(causeOf)]
  return isOwn(failure, wanted) || others.includes(causeOf(failure.signature))
}

/**
 * Whether a failure may replace the sought one in a reproducer. Its symptoms may differ, but it keeps the evidence of the
 * cause and is at least as bad. Otherwise a shallow bug, which needs fewer faults, would displace a deep one.
 */
export function reproduces(failure: RunFailure, sought: Sought): boolean {
  const isSame = isOwn(failure, sought.finding) || causeOf(failure.signature) === causeOf(sought.failure.signature)
  return isSame && !isWorse(sought.failure, failure)
}
