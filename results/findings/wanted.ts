/** Decides whether a run shows a finding, for the searches that repeat or shrink a plan. */

import { causeOf, causesOf, isAmong, isWorse } from './causes.ts'
import type { RunFailure } from './failures.ts'
import type { Finding } from './finding.ts'
import { findingOf, isOwn, joinedCauses } from './grouping.ts'
import { isVague, type Layer, type Relation, relate } from './relation.ts'
import { failureNamed } from './signatures.ts'

/** A finding, which no campaign needs to have stored. */
export interface Wanted extends Pick<Finding, 'signature' | 'sightings' | 'isByCause'> {
  /** The signatures that the symptoms of one run have without the evidence of their cause. */
  readonly symptomSignatures?: readonly string[]
  /** The layer of a failure that needs faults. Its bug may leave evidence in a deeper or shallower layer next time. */
  readonly layer?: Layer
  /** The causes of the other stored findings, which never count for this one. */
  readonly otherCauses?: readonly string[]
}

/** A failure of a run, and its finding. */
export interface Sought {
  readonly failure: RunFailure
  readonly finding: Wanted
  /** The run allows other causes than the one in its name, so each failure of its layer can be the reproducer. */
  readonly isAmbiguous?: boolean
}

export function soughtOf(failure: RunFailure, findings: readonly Finding[] = []): Sought {
  const { signature, formerSignature, explains, isBeforeFaults, layer } = failure
  // If only the anomaly is known, as in runs of older releases, each run with that anomaly shows it.
  const finding = findingOf(failure, findings) ?? { signature, sightings: [], isByCause: formerSignature !== undefined }
  const symptomSignatures = [...explains, formerSignature ?? signature]
  const otherCauses = findings
    .filter((other) => other !== finding)
    .flatMap((other) => [causeOf(other.signature), ...joinedCauses(other)])
  const kin = layer !== undefined && !isBeforeFaults && { layer }
  return { failure, finding: { ...finding, symptomSignatures, otherCauses, ...kin } }
}

/** Whether a failure shows this finding, under any symptom. */
export function shows(failure: RunFailure, wanted: Wanted): boolean {
  const { otherCauses = [], symptomSignatures = [] } = wanted
  const { isTransient, signature } = failure
  if (relationTo(wanted, failure) !== 'unrelated' || isAmong(signature, joinedCauses(wanted))) return true
  // As within a run, a read from a node that was only behind is no symptom, although it may have the name of one.
  if (isTransient || isAmong(signature, otherCauses)) return false
  // One bug can stall a cluster in several ways.
  return isAmong(signature, symptomSignatures.flatMap(causesOf))
}

/**
 * Whether a failure may replace the sought one in a reproducer. Its symptoms may differ, but it keeps the evidence of the
 * cause or has a deeper one, and its run is at least as bad. Otherwise a shallow bug, which needs fewer faults, would
 * displace a deep one. `ofRun` are all failures of its run.
 */
export function reproduces(failure: RunFailure, sought: Sought, ofRun: readonly RunFailure[] = [failure]): boolean {
  const { finding } = sought
  const relation = relationTo(finding, failure)
  const isSame = relation === 'same' || relate(failureNamed(failure), failureNamed(sought.failure)) === 'same'
  const keepsEvidence = isSame || relation === 'deeper' || (relation === 'peer' && sought.isAmbiguous === true)
  const isAsBad = (each: RunFailure): boolean =>
    (each === failure || shows(each, finding)) && !isWorse(sought.failure, each)
  return keepsEvidence && ofRun.some(isAsBad)
}

/**
 * The relation of a failure to a finding, as far as a single try supports it. Another name counts only if the failure
 * needs faults, belongs to no other finding, and the shallower of the two is vague.
 */
function relationTo(wanted: Wanted, tried: RunFailure): Relation {
  if (isOwn(tried, wanted)) return 'same'
  if (tried.isBeforeFaults || isAmong(tried.signature, wanted.otherCauses ?? [])) return 'unrelated'
  const finding = failureNamed(wanted)
  // The definition may have been renamed since the finding was stored.
  const failure = { ...failureNamed(tried), system: finding.system }
  const relation = relate(failure, finding)
  if (relation === 'shallower' && tried.isTransient) return 'unrelated'
  // A broken rule or a missing write is evidence for the cause of a wrong read. Another anomaly is only another symptom.
  if (failure.layer === 'anomaly') return 'unrelated'
  return isVague(relation === 'deeper' ? finding : failure) ? relation : 'unrelated'
}
