/**
 * Groups the problems of one run by their cause. A problem that began after a deeper one is a symptom of it, and each
 * other problem is a failure that can become a finding. `grouping.ts` joins the failures of many runs.
 */

import { type Rule, ruleNamed } from '../../cluster/messages/audit/rules/rules.ts'
import { type StoredHeadline, storedHeadlineOf } from '../headline/headline.ts'
import { explain } from '../headline/why.ts'
import { isFailure, type Outcome, type OutcomeName, outcomes } from '../store/outcome.ts'
import { isMembershipRule, type Problem } from '../store/problems.ts'
import type { Trait } from '../store/traits.ts'
import { type Cause, causeOfProblem, mayAllBe } from './origins.ts'
import { deepestFirst, explains, type Failure, hasName, isSame, type Layer, type Name } from './relation.ts'
import { signatureOf, symptomSignatureOf, systemWord } from './signatures.ts'

/** The problems of one run that have one cause. */
export interface RunFailure extends Pick<Cause, 'mayBe' | 'isTransient'> {
  /** Names the cause: `raft-kv/illegal/election-safety`. It does not depend on seed, version or workload. */
  readonly signature: string
  /** Its other names without the evidence of its cause, such as `raft-kv/illegal/stale-read`. They decide no finding. */
  readonly symptomSignatures?: readonly string[]
  /** Another signature that fits all its problems. */
  readonly alias?: string
  /** The outcome of its worst problem. */
  readonly outcome: OutcomeName
  /** Absent if the setup or the checker failed. */
  readonly layer?: Layer
  /** The failure showed before any fault had begun. */
  readonly isBeforeFaults?: boolean
  /** That of the example of its cause. */
  readonly test?: Problem['test']
  /** The names of its anomalies and broken rules of member lists, and `no recovery`. */
  readonly symptoms: readonly string[]
  /** The signatures that the problems which it explains would have by themselves. */
  readonly explains: readonly string[]
  /** The example of its cause, and the traits of its worst problem. Absent if they are those of the run. */
  readonly headline?: StoredHeadline & { readonly traits: readonly Trait[] }
}

/** The first failure contains the headline of the run. There is none if the run is valid or vacuous. */
export function failuresOf(system: string, judged: Outcome): RunFailure[] {
  return groupsOf(system, judged).map(({ failure }) => failure)
}

/** A kind of failure in one run. */
export interface Kind extends Pick<RunFailure, 'signature' | 'layer' | 'alias'> {
  /** It began after another failure that can explain it. */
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
  const problem = { type: 'crash', outcome: 'node-crash', name, cause: '', count: 1, timesUs: [] } as const
  return signatureOf(caused(system, problem).failure)
}

/** The outcome with the worst problem of the first wanted failure as its headline. Unchanged if there is none. */
export function focusedOn(system: string, judged: Outcome, isWanted: (failure: RunFailure) => boolean): Outcome {
  return groupsOf(system, judged).find(({ failure }) => isWanted(failure))?.focused ?? judged
}

/**
 * The outcome with the example and the trail of this name as its headline, even if that problem is a symptom, or explains a
 * worse one. If the run has no such problem, the first failure that `isOtherForm` accepts takes its place.
 */
export function withProblemNamed(
  system: string,
  judged: Outcome,
  name: Name,
  isOtherForm: (failure: RunFailure) => boolean = () => false,
): Outcome {
  const [problem] = [hasName, isSame].flatMap((fits) =>
    judged.problems.filter((each) => fits(signatureOf(caused(system, each).failure), name)),
  )
  if (problem === undefined) return focusedOn(system, judged, isOtherForm)
  const isHeadline = problem === judged.problems[0] && outcomes[judged.outcome].exitCode === 1
  return isHeadline ? judged : withHeadline(judged, problem, problem)
}

interface Caused {
  readonly problem: Problem
  readonly cause: Cause
  readonly failure: Failure
}

function groupsOf(system: string, judged: Outcome): { failure: RunFailure; focused: Outcome }[] {
  if (!isFailure(judged.outcome)) return []
  const all = judged.problems.map((problem) => caused(system, problem))
  const { outcome } = judged
  // The setup or the checker failed, perhaps beside problems of the system.
  const hasOwnFailure = outcomes[outcome].exitCode !== 1 || all.length === 0
  const own = { signature: symptomSignatureOf(system, judged), outcome, symptoms: [], explains: [] }
  const groups = [...Map.groupBy(all, (each) => keyOf(rootOf(each, all)))].flatMap(([, members], at) => {
    const [worst] = members
    if (worst === undefined) return []
    const root = rootOf(worst, all)
    const isHeadline = at === 0 && !hasOwnFailure
    const focused = isHeadline ? judged : withHeadline(judged, worst.problem, root.problem)
    const signature = signatureOf({ ...root.failure, outcome: worst.problem.outcome })
    const explained = members.filter((each) => keyOf(each) !== keyOf(root))
    const causes = members.flatMap((each) => (keyOf(each) === keyOf(root) ? each.cause : []))
    const { problem: example } = members.find((each) => keyOf(each) === keyOf(root)) ?? root
    const shown = example === worst.problem ? focused : withHeadline(judged, example, example)
    const mayBe = mayAllBe(causes)
    const alias = causes.every((each) => each.alias === root.cause.alias) && root.cause.alias
    const errors = members.flatMap(({ problem }) => problem.symptoms ?? []).map((name) => crashSignature(system, name))
    const symptomSignatures = [symptomSignatureOf(system, focused), ...errors].filter((each) => each !== signature)
    const failure: RunFailure = {
      signature,
      ...(symptomSignatures.length > 0 && { symptomSignatures }),
      ...(alias && { alias: signatureOf({ ...root.failure, cause: alias }) }),
      outcome: worst.problem.outcome,
      layer: root.cause.layer,
      ...(mayBe && { mayBe }),
      ...(causes.some(({ isTransient }) => isTransient) && { isTransient: true }),
      ...(root.problem.isAfterFault === false && { isBeforeFaults: true }),
      ...(example.test && { test: example.test }),
      symptoms: [...new Set(members.flatMap(({ problem }) => symptomOf(problem)))],
      explains: [...new Set(explained.map((each) => signatureOf(each.failure)))],
      ...(shown !== judged && {
        headline: { ...storedHeadlineOf(shown), traits: focused.traits ?? [] },
      }),
    }
    return [{ failure, focused }]
  })
  return hasOwnFailure ? [{ failure: own, focused: judged }, ...groups] : groups
}

function ruleOf({ name, rule = name, type }: Problem): Rule | undefined {
  return type === 'rule' ? ruleNamed(rule) : undefined
}

function caused(system: string, problem: Problem): Caused {
  const cause = causeOfProblem(problem)
  const failure = { system: systemWord(system), outcome: problem.outcome, cause: cause.name, layer: cause.layer }
  return { problem, cause, failure }
}

function keyOf({ cause, problem }: Caused): string {
  return `${problem.type} ${cause.name}`
}

/** The deepest problem that may have led to this one, or else this one. A broken rule also explains later ones. */
function rootOf(own: Caused, all: readonly Caused[]): Caused {
  // Problems with one cause stay together, so the first of them decides.
  const same = all.filter((each) => keyOf(each) === keyOf(own))
  if (same.some(({ cause, problem }) => cause.isTransient || ruleOf(problem)?.isOwnMistake)) return own
  const firstUs = Math.min(...same.map(({ problem }) => shownUs(problem)))
  const mayBeRoot = ({ failure, problem }: Caused): boolean => {
    if (isSame(signatureOf(failure), signatureOf(own.failure))) return false
    if (failure.layer === 'rule' && own.failure.layer === 'rule') return shownUs(problem) < firstUs
    return explains(failure, own.failure) && beganUs(problem) <= firstUs
  }
  const [root] = all
    .filter(mayBeRoot)
    .sort((a, b) => deepestFirst(a.failure, b.failure) || beganUs(a.problem) - beganUs(b.problem))
  return root === undefined ? own : rootOf(root, all)
}

/** A failed recovery has no time, and comes last. */
function shownUs({ timesUs: [firstUs = Number.MAX_SAFE_INTEGER] }: Problem): number {
  return firstUs
}

/** A lost write often shows only in the final reads. It may have been gone since it was last seen. */
function beganUs(problem: Problem): number {
  const losses = problem.origin?.facts.flatMap((fact) => (fact.type === 'loss' ? fact.had.timeUs : [])) ?? []
  return Math.min(shownUs(problem), ...losses)
}

function symptomOf({ name, type }: Problem): string[] {
  return type === 'anomaly' || isMembershipRule(name) ? [name] : type === 'recovery' ? ['no recovery'] : []
}

function withHeadline(judged: Outcome, problem: Problem, root: Problem): Outcome {
  const { anomaly: _anomaly, explained: _explained, invariant: _invariant, invariants, ...facts } = judged
  const {
    setupError: _setupError,
    title: _title,
    why: _why,
    isCircumstantial: _weak,
    circumstances: _rest,
    clues: _clues,
    ...others
  } = facts
  const { anomaly, cause, outcome, title } = problem
  const broken = [judged.invariant ?? [], invariants ?? []].flat()
  const invariant = root.type === 'rule' ? broken.find(({ name }) => name === root.name) : undefined
  return {
    ...others,
    outcome,
    cause,
    traits: [],
    ...(title !== undefined && { title }),
    ...(anomaly && { anomaly }),
    ...(invariant && { invariant }),
    ...explain(problem),
  }
}
