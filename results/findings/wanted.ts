/** Decides whether a run shows a finding, for the commands that repeat or shrink a plan. `relationTo` has the rules. */

import { causeOf, isWorse } from './causes.ts'
import type { RunFailure } from './failures.ts'
import type { Finding, FindingName } from './finding.ts'
import { findingOf, joinedCauses } from './grouping.ts'
import { explains, hasName, isSame, isVague, type Layer, namesOf } from './relation.ts'
import { failureNamed, signatureOf } from './signatures.ts'

/** A finding, which no campaign needs to have stored. */
export interface Wanted extends FindingName, Pick<Finding, 'sightings'> {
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
  const { signature, explains, isBeforeFaults, layer } = failure
  const finding = findingOf(failure, findings) ?? wantedNamed(signature)
  const symptomSignatures = [...explains, ...(failure.symptomSignatures ?? [signature])]
  const otherCauses = findings
    .filter((other) => other !== finding)
    .flatMap((other) => [causeOf(other.signature), ...joinedCauses(other)])
  const kin = layer !== undefined && !isBeforeFaults && { layer }
  return { failure, finding: { ...finding, symptomSignatures, otherCauses, ...kin } }
}

/**
 * Keeps the name that a command was given. The run of that name may show its bug in another form, which then counts too.
 * If the name is listed under another finding, the failures of that one do not count.
 */
export function soughtAs(named: Wanted | undefined, sought: Sought): Sought {
  const { failure, finding } = sought
  if (named === undefined || causeOf(named.signature) === causeOf(finding.signature)) return sought
  const { layer, otherCauses = [], symptomSignatures = [] } = finding
  return {
    failure,
    finding: {
      ...named,
      ...(layer && { layer }),
      symptomSignatures: [...symptomSignatures, failure.signature],
      otherCauses: [...otherCauses, causeOf(finding.signature)].filter((cause) => !isSame(failure, cause)),
    },
  }
}

/** A finding of which only the name is known. */
export function wantedNamed(signature: string): Wanted {
  return { signature, sightings: [] }
}

/** `deeper`: the failure can lead to the finding. `peer`: they are two causes of one layer. */
type Relation = 'same' | 'deeper' | 'shallower' | 'peer' | 'unrelated'

/**
 * Says whether a failure is the `same` as a finding. With any other result than `unrelated`, it may be the same bug in
 * another form. A failure of another stored finding never is.
 */
export function relationTo(wanted: Wanted, tried: RunFailure): Relation {
  const { otherCauses = [], symptomSignatures = [] } = wanted
  const { isTransient, signature } = tried
  if (isSame(tried, wanted)) return 'same'
  // If a finding is named after a symptom, each run with that symptom shows it. A vague one has too many causes for that.
  if (!isVague(failureNamed(wanted)) && tried.symptomSignatures?.some((each) => hasName(each, wanted))) return 'same'
  if (isSame(signature, ...otherCauses)) return 'unrelated'
  const relation = relationOfLayers(wanted, tried)
  if (relation !== 'unrelated') return relation
  // As within a run, a read from a node that was only behind is no symptom, although it may have the name of one.
  // One bug can stall a cluster in several ways.
  const symptoms = isTransient ? [] : symptomSignatures.flatMap((each) => namesOf(each).own)
  return isSame(signature, ...joinedCauses(wanted), ...symptoms) ? 'shallower' : 'unrelated'
}

/** Whether a failure shows this finding, in any form. */
export function shows(failure: RunFailure, wanted: Wanted): boolean {
  return relationTo(wanted, failure) !== 'unrelated'
}

/**
 * Whether a failure may replace the sought one in a reproducer. Its symptoms may differ, but it keeps the evidence of the
 * cause or has a deeper one, and its run is at least as bad. Otherwise a shallow bug, which needs fewer faults, would
 * displace a deep one. `ofRun` are all failures of its run.
 */
export function reproduces(failure: RunFailure, sought: Sought, ofRun: readonly RunFailure[] = [failure]): boolean {
  const { finding } = sought
  const relation = relationTo(finding, failure)
  const isSought = relation === 'same' || isSame(failure.signature, sought.failure.signature)
  const keepsEvidence = isSought || relation === 'deeper' || (relation === 'peer' && sought.isAmbiguous === true)
  const isAsBad = (each: RunFailure): boolean =>
    (each === failure || shows(each, finding)) && !isWorse(sought.failure, each)
  return keepsEvidence && ofRun.some(isAsBad)
}

/** A single try supports a relation between two names only if the failure needs faults, and the shallower one is vague. */
function relationOfLayers(wanted: Wanted, tried: RunFailure): Relation {
  if (tried.isBeforeFaults) return 'unrelated'
  const finding = failureNamed(wanted)
  // The definition may have been renamed since the finding was stored.
  const failure = { ...failureNamed(tried), system: finding.system }
  // A broken rule or a missing write is evidence for the cause of a wrong read. Another anomaly is only another symptom.
  if (failure.layer === 'anomaly') return 'unrelated'
  if (isSame(signatureOf(failure), wanted)) return isVague(failure) ? 'same' : 'unrelated'
  if (explains(failure, finding)) return isVague(finding) ? 'deeper' : 'unrelated'
  if (!isVague(failure)) return 'unrelated'
  if (failure.layer === finding.layer) return 'peer'
  return explains(finding, failure) && !tried.isTransient ? 'shallower' : 'unrelated'
}
