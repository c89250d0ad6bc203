/**
 * One cause is one finding. A broken invariant gives wrong responses in some runs and stays hidden from clients in others,
 * so these runs have different signatures. Their finding has the signature with the worst outcome, and all of them name it.
 */

import type { OutcomeName } from '../store/outcome.ts'
import type { Finding } from './finding.ts'
import { relate, withAssumedRoles, worstOutcomeOf } from './relation.ts'
import { failureNamed, signatureOf } from './signatures.ts'
import { generalStall } from './stalls.ts'

export const worstFirst: readonly OutcomeName[] = [
  'illegal',
  'invariant',
  'node-crash',
  'runaway',
  'harness',
  'stuck',
  'unknown',
]

export function isWorse(one: Pick<Finding, 'outcome'>, other: Pick<Finding, 'outcome'>): boolean {
  return worstFirst.indexOf(one.outcome) < worstFirst.indexOf(other.outcome)
}

/** The key under which a name is counted and stored. To compare failures, use `isAmong`. */
export function causeOf(signature: string): string {
  const failure = failureNamed({ signature })
  return signatureOf({ ...failure, outcome: worstOutcomeOf(failure) })
}

/** The keys that stand for a failure: its own, and then the general one if it is a kind of stall. */
export function causesOf(signature: string): string[] {
  const failure = failureNamed({ signature })
  const general = generalStall(failure.cause)
  return [causeOf(signature), ...(general ? [signatureOf({ ...failure, ...general })] : [])]
}

/** Whether the failure with this signature is the same as one of these. */
export function isAmong(signature: string, names: readonly string[]): boolean {
  const failure = failureNamed({ signature })
  return names.some((name) => relate(failure, failureNamed({ signature: name })) === 'same')
}

/** The keys under which a known issue covers a failure. An issue about one observed role does not accept another one. */
export function issueKeysOf(signature: string): string[] {
  return [...causesOf(signature), ...withAssumedRoles(failureNamed({ signature })).map(signatureOf).map(causeOf)]
}

/** Whether a list has this very name, or its general one. */
export function isListed(signature: string, names: readonly string[]): boolean {
  const causes = causesOf(signature)
  return names.some((name) => causes.includes(causeOf(name)))
}

export function findingNamed(findings: readonly Finding[], signature: string | undefined): Finding | undefined {
  if (signature === undefined) return undefined
  const cause = causeOf(signature)
  return findings.find((finding) => causeOf(finding.signature) === cause)
}

/** The signature that a run with this outcome has in the finding of this name. */
export function withOutcome(signature: string, outcome: OutcomeName): string {
  return signatureOf({ ...failureNamed({ signature }), outcome })
}
