/** Decides whether a run shows a finding, for the searches that repeat or shrink a plan. */
import { causeOf, isWorse } from './causes.ts'
import type { RunFailure } from './failures.ts'
import type { Finding } from './finding.ts'
import { findingOf, isOwn, joinedCauses } from './grouping.ts'
import { effects, type Layer } from './origins.ts'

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
  /** Its run allows other causes than the one in its name, so each failure of its layer can be the reproducer. */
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
  const kin = layer !== undefined && !isBeforeFaults && { layer, otherCauses }
  return { failure, finding: { ...finding, symptomSignatures, ...kin } }
}

/** Whether a failure shows this finding, under any symptom. */
export function shows(failure: RunFailure, wanted: Wanted): boolean {
  const others = [...joinedCauses(wanted), ...(wanted.symptomSignatures ?? []).map(causeOf)]
  return isOwn(failure, wanted) || others.includes(causeOf(failure.signature)) || kinOf(failure, wanted) !== undefined
}

/**
 * Whether a failure may replace the sought one in a reproducer. Its symptoms may differ, but it keeps the evidence of the
 * cause or has a deeper one, and its run is at least as bad. Otherwise a shallow bug, which needs fewer faults, would
 * displace a deep one. `ofRun` are all failures of its run.
 */
export function reproduces(failure: RunFailure, sought: Sought, ofRun: readonly RunFailure[] = [failure]): boolean {
  const { finding } = sought
  const isSame = isOwn(failure, finding) || causeOf(failure.signature) === causeOf(sought.failure.signature)
  const isAsBad = (each: RunFailure): boolean =>
    (each === failure || shows(each, finding)) && !isWorse(sought.failure, each)
  const kin = kinOf(failure, finding)
  const isPeer = sought.isAmbiguous === true && kin !== undefined && failure.layer === finding.layer
  return (isSame || isPeer || kin === 'deeper') && ofRun.some(isAsBad)
}

/**
 * How a failure with another name may come from the same bug; `undefined` if it is clearly different. Chance decides
 * whether a client notices a lost write as such, or as a stale read. Crashes and failed recoveries have no such kin.
 */
function kinOf(failure: RunFailure, { layer, otherCauses = [] }: Wanted): 'deeper' | 'shallower' | undefined {
  const own = failure.layer
  if (layer === undefined || own === undefined || failure.isBeforeFaults) return undefined
  if (otherCauses.includes(causeOf(failure.signature))) return undefined
  const isVague = (each: Layer): boolean => each === 'write' || each === 'read'
  if (isVague(layer) && effects[own].includes(layer)) return 'deeper'
  return isVague(own) && (own === layer || effects[layer].includes(own)) ? 'shallower' : undefined
}
