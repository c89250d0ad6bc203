/**
 * One cause is one finding. A broken invariant gives wrong responses in some runs and stays hidden from clients in others,
 * so these runs have different signatures. Their finding has one of these signatures, and all of them name it.
 */

import { type OutcomeName, outcomes } from '../store/outcome.ts'
import { failureNamed, type Signature, signatureOf } from './signatures.ts'

export const worstFirst: readonly OutcomeName[] = [
  'illegal',
  'invariant',
  'node-crash',
  'runaway',
  'harness',
  'stuck',
  'data-race',
  'unknown',
]

export function isWorse(one: Pick<Signature, 'outcome'>, other: Pick<Signature, 'outcome'>): boolean {
  return worstFirst.indexOf(one.outcome) < worstFirst.indexOf(other.outcome)
}

/** The key under which a name is counted and stored. To compare failures, use `relation.ts`. */
export function causeOf(signature: string): string {
  const failure = failureNamed({ signature })
  return signatureOf({ ...failure, outcome: worstOutcomeOf(failure) })
}

/**
 * The worst outcome that the cause of a failure can have. A broken invariant stays hidden from clients in some runs, and
 * gives wrong responses in others. A failure of the tester never becomes one of the system.
 */
export function worstOutcomeOf({ cause, outcome }: Signature): OutcomeName {
  return cause !== '' && outcomes[outcome].exitCode === 1 ? 'illegal' : outcome
}

export function findingNamed<Named extends { readonly signature: string }>(
  findings: readonly Named[],
  signature: string | undefined,
): Named | undefined {
  if (signature === undefined) return undefined
  const cause = causeOf(signature)
  return findings.find((finding) => causeOf(finding.signature) === cause)
}

/** The signature that a run with this outcome has in the finding of this name. */
export function withOutcome(signature: string, outcome: OutcomeName): string {
  return signatureOf({ ...failureNamed({ signature }), outcome })
}
