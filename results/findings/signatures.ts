/** Prints and parses the names of failures and findings, such as `raft-kv/illegal/stale-read`. No other file takes one apart. */

import { parse } from 'node:path'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { KnownKind } from '../store/anomaly-kinds.ts'
import { brokenRules, word } from '../store/failure.ts'
import { type Outcome, type OutcomeName, outcomes } from '../store/outcome.ts'

/** What went wrong, apart from seed, version and workload. */
export interface Signature {
  readonly system: string
  readonly outcome: OutcomeName
  /** `election-safety`, `missing-write`. Empty if the outcome says all. */
  readonly cause: string
  /** Absent if the setup or the checker failed, or only the name was stored. */
  readonly layer?: Layer | undefined
}

/** `write`: a write went missing. `read`: a read was wrong, which may have any deeper cause. `anomaly`: any other anomaly. */
export type Layer = 'rule' | 'write' | 'anomaly' | 'read' | 'crash' | 'recovery' | 'race'

export function signatureOf({ system, outcome, cause }: Signature): string {
  return cause === '' ? `${system}/${outcome}` : `${system}/${outcome}/${cause}`
}

/** The name of a fixed finding whose own name a later bug has taken. No failure has it, as a cause is one word. */
export function fixedSignature(signature: string, number: number): string {
  return `${signature}/fixed-${number}`
}

/** Undoes `fixedSignature`. */
export function originalSignatureOf(signature: string): string {
  return signature.replace(/\/fixed-\d+$/, '')
}

/** The failure that a stored record names. A name without an outcome, as a user may type it, matches no other name. */
export function failureNamed({
  signature,
  layer,
}: {
  readonly signature: string
  readonly layer?: Layer | undefined
}): Signature {
  const [system = '', outcome = '', ...cause] = signature.split('/')
  if (!isOutcome(outcome)) return { system: '', outcome: 'unknown', cause: signature }
  return { system, outcome, cause: cause.join('/').replace(jsonError, 'syntaxerror-in-json'), layer }
}

/** `JSON.parse` words its error after the byte at which a torn file ends, so all its messages are one cause. */
const jsonError = /^syntaxerror-.*?json(-input|-at-position-n(-line-n-column-n)?)?(?=-in-|$)/

function isOutcome(name: string): name is OutcomeName {
  return Object.hasOwn(outcomes, name)
}

/** Kinds of anomalies that have the signature of another kind, because chance decides which of the two a bug shows. */
const sameCause: Readonly<Record<string, string>> = {
  // A non-monotonic read is a stale read whose newer value was seen by another operation.
  'non-monotonic read': 'stale read',
  // A missing entry counts as lost if the final polls happen to miss it too.
  'skipped entry': 'lost write',
} satisfies Partial<Record<KnownKind, KnownKind>>

/**
 * The signature of a run's symptom: system, outcome, and the first invariant that an audit found broken, or else the kind
 * of anomaly.
 */
export function symptomSignatureOf(
  system: string,
  { outcome, failures }: Pick<Outcome, 'outcome' | 'failures'>,
): string {
  const audited = brokenRules({ failures }).find(({ isFromEvents }) => outcome === 'invariant' || !isFromEvents)
  const kind = audited?.name ?? failures[0]?.anomaly?.class
  return signatureOf({ system: systemWord(system), outcome, cause: anomalyWord(kind ?? '') })
}

export function anomalyWord(kind: string): string {
  return word(sameCause[kind] ?? kind)
}

/** The first part of the signatures of a system. A system may be given as its label, or the path of its definition. */
export function systemWord(system: string): string {
  return /^[a-z0-9-]+@[a-z0-9-]+$/.test(system) ? system : word(parse(system).name)
}

/** The first part of the signatures of a plan's failures. See `definitions.ts`. */
export function labelOf({ label, system }: Plan): string {
  return systemWord(label ?? system.name)
}

/** `kv@b`. No file name gives such a label. */
export function qualifiedLabel(system: string, qualifier: string): string {
  return `${systemWord(system)}@${word(qualifier)}`
}
