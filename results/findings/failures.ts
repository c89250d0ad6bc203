/**
 * Groups the failures of one run by their cause. A failure that began after a deeper one is a symptom of it, and each
 * other one can become a finding. `grouping.ts` joins the failures of many runs.
 */

import { type Rule, ruleNamed } from '../../cluster/messages/audit/rules/rules.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { type StoredHeadline, storedHeadlineOf } from '../headline/headline.ts'
import { explain } from '../headline/why.ts'
import { type Failure, failureIn, idOfName, isMembershipRule } from '../store/failure.ts'
import { isFailure, type Outcome, type OutcomeName } from '../store/outcome.ts'
import type { Trait } from '../store/traits.ts'
import { type Cause, causeOfFailure, mayAllBe } from './origins.ts'
import { deepestFirst, explains, hasName, isSame, type Layer, type Name, type Signature } from './relation.ts'
import { labelOf, originalSignatureOf, signatureOf, symptomSignatureOf, systemWord } from './signatures.ts'

/** The failures of one run that have one cause. */
export interface RunFailure extends Pick<Cause, 'mayBe' | 'isTransient'> {
  /** Names the cause: `raft-kv/illegal/election-safety`. It does not depend on seed, version or workload. */
  readonly signature: string
  /** The id of its worst failure in the run. Absent if the setup or the checker failed, or if it is unknown. */
  readonly id?: string
  /** Its other names without the evidence of its cause, such as `raft-kv/illegal/stale-read`. They decide no finding. */
  readonly symptomSignatures?: readonly string[]
  /** Another signature that fits all its failures. */
  readonly alias?: string
  /** The outcome of its worst failure. */
  readonly outcome: OutcomeName
  /** Absent if the setup or the checker failed. */
  readonly layer?: Layer
  /** The failure showed before any fault had begun. */
  readonly isBeforeFaults?: boolean
  /** The test of the example of its cause. */
  readonly test?: Failure['test']
  /** The names of its anomalies and broken rules of member lists, and `no recovery`. */
  readonly symptoms: readonly string[]
  /** The signatures that the failures which it explains would have by themselves. */
  readonly explains: readonly string[]
  /** The example of its cause, and the traits of its worst failure. Absent if they are those of the run. */
  readonly headline?: StoredHeadline & { readonly traits: readonly Trait[] }
}

/** The first failure contains the headline of the run. There is none if the run is valid or vacuous. */
export function failuresOf(system: string, judged: Outcome): RunFailure[] {
  const { outcome } = judged
  if (!isFailure(outcome)) return []
  const all = judged.failures.map((failure) => caused(system, failure))
  const groups = [...Map.groupBy(all, (each) => keyOf(rootOf(each, all))).values()].flatMap(([worst, ...others]) =>
    worst ? groupOf(system, judged, [worst, ...others], rootOf(worst, all)) : [],
  )
  if (failureIn(judged)) return groups
  // The setup or the checker failed, perhaps beside failures of the system.
  return [{ signature: symptomSignatureOf(system, judged), outcome, symptoms: [], explains: [] }, ...groups]
}

/** A kind of failure in one run. */
export interface Kind extends Pick<RunFailure, 'signature' | 'layer' | 'alias'> {
  /** The failure began after another failure that can explain it. */
  readonly isSymptom?: true
}

export function kindNamed(signature: string): Kind {
  return { signature }
}

/** These failures, and then their symptoms, which may also come from a second bug. A failed recovery after a crash does not. */
export function kindsOf(failures: readonly RunFailure[]): Kind[] {
  const symptoms = [...new Set(failures.flatMap(({ explains, layer }) => (layer === 'crash' ? [] : explains)))]
  return [
    ...failures.map(({ signature, layer, alias }) => ({ signature, ...(layer && { layer }), ...(alias && { alias }) })),
    ...symptoms.map((signature): Kind => ({ signature, isSymptom: true })),
  ]
}

/** The signature of a crash with this name. */
export function crashSignature(system: string, name: string): string {
  return signatureOf({ system: systemWord(system), outcome: 'node-crash', cause: idOfName(name) })
}

/**
 * The id of the failure that has the name of a finding in this run, even if it is a symptom, or explains a worse one.
 * `undefined` if the run has none, which stands for its headline.
 */
export function failureIdOf(name: Name | undefined, { outcome, plan }: NamedRun): string | undefined {
  if (name === undefined) return undefined
  const wanted = originalSignatureOf(typeof name === 'string' ? name : name.signature)
  const fitting = [hasName, isSame].flatMap((fits) =>
    (outcome?.failures ?? []).filter((each) => fits(signatureOfFailure(labelOf(plan), each), wanted)),
  )
  return fitting[0]?.id
}

interface NamedRun {
  readonly plan: Plan
  readonly outcome?: Outcome | undefined
}

/** The signature that a failure has by itself. */
export function signatureOfFailure(system: string, failure: Failure): string {
  return signatureOf(caused(system, failure).named)
}

interface Caused {
  readonly failure: Failure
  readonly cause: Cause
  readonly named: Signature
}

function groupOf(
  system: string,
  judged: Outcome,
  [worst, ...others]: readonly [Caused, ...Caused[]],
  root: Caused,
): RunFailure {
  const members = [worst, ...others]
  const { id, outcome } = worst.failure
  const signature = signatureOf({ ...root.named, outcome })
  const own = members.filter((each) => keyOf(each) === keyOf(root))
  const explained = members.filter((each) => !own.includes(each))
  const causes = own.map(({ cause }) => cause)
  const { failure: example } = own[0] ?? root
  const mayBe = mayAllBe(causes)
  const alias = causes.every((each) => each.alias === root.cause.alias) && root.cause.alias
  const errors = members.flatMap(({ failure }) => failure.symptoms ?? []).map((name) => crashSignature(system, name))
  // The symptom of the headline has the name of any broken rule, and that of a further failure only the name of its cause.
  const further = worst.failure.type === 'rule' ? [root.failure] : [worst.failure, root.failure]
  const failures = worst.failure === failureIn(judged) ? judged.failures : further
  const symptomSignatures = [symptomSignatureOf(system, { outcome, failures }), ...errors].filter(
    (each) => each !== signature,
  )
  return {
    signature,
    id,
    ...(symptomSignatures.length > 0 && { symptomSignatures }),
    ...(alias && { alias: signatureOf({ ...root.named, cause: alias }) }),
    outcome,
    layer: root.cause.layer,
    ...(mayBe && { mayBe }),
    ...(causes.some(({ isTransient }) => isTransient) && { isTransient: true }),
    ...(root.failure.isAfterFault === false && { isBeforeFaults: true }),
    ...(example.test && { test: example.test }),
    symptoms: [...new Set(members.flatMap(({ failure }) => symptomOf(failure)))],
    explains: [...new Set(explained.map(({ named }) => signatureOf(named)))],
    ...(example !== failureIn(judged) && {
      headline: { ...storedHeadlineOf(judged, example.id), traits: explain(worst.failure).traits },
    }),
  }
}

function ruleOf({ invariant }: Failure): Rule | undefined {
  return invariant && ruleNamed(invariant.rule ?? invariant.name)
}

function caused(system: string, failure: Failure): Caused {
  const cause = causeOfFailure(failure)
  const named = { system: systemWord(system), outcome: failure.outcome, cause: cause.name, layer: cause.layer }
  return { failure, cause, named }
}

function keyOf({ cause, failure }: Caused): string {
  return `${failure.type} ${cause.name}`
}

/** The deepest failure that may have led to this one, or else this one. A broken rule also explains later ones. */
function rootOf(own: Caused, all: readonly Caused[]): Caused {
  // Failures with one cause stay together, so the first of them decides.
  const same = all.filter((each) => keyOf(each) === keyOf(own))
  if (same.some(({ cause, failure }) => cause.isTransient || ruleOf(failure)?.isOwnMistake)) return own
  const firstUs = Math.min(...same.map(({ failure }) => shownUs(failure)))
  const mayBeRoot = ({ named, failure }: Caused): boolean => {
    if (isSame(signatureOf(named), signatureOf(own.named))) return false
    if (named.layer === 'rule' && own.named.layer === 'rule') return shownUs(failure) < firstUs
    return explains(named, own.named) && beganUs(failure) <= firstUs
  }
  const [root] = all
    .filter(mayBeRoot)
    .sort((a, b) => deepestFirst(a.named, b.named) || beganUs(a.failure) - beganUs(b.failure))
  return root === undefined ? own : rootOf(root, all)
}

/** A failed recovery has no time, and comes last. */
function shownUs({ timesUs: [firstUs = Number.MAX_SAFE_INTEGER] }: Failure): number {
  return firstUs
}

/** A lost write often shows only in the final reads. It may have been gone since it was last seen. */
function beganUs(failure: Failure): number {
  const losses = failure.origin?.facts.flatMap((fact) => (fact.type === 'loss' ? fact.had.timeUs : [])) ?? []
  return Math.min(shownUs(failure), ...losses)
}

function symptomOf({ name, type }: Failure): string[] {
  return type === 'anomaly' || isMembershipRule(name) ? [name] : type === 'recovery' ? ['no recovery'] : []
}
