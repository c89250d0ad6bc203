/** Creates the failures of a run, and finds them by their ids. */

import type { BrokenInvariant } from '../../cluster/interfaces/system.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import type { Clues } from './clues.ts'
import { type Anomaly, type Failure, type Outcome, outcomes } from './outcome.ts'

export type { Failure }

export type AnomalyFailure = Extract<Failure, { readonly anomaly: Anomaly }>

/** A chart has no room for more marks. */
const maxTimes = 200

/** The failure with this id, or else the one that decides the run. `undefined` if the run has another outcome. */
export function failureIn(outcome: Outcome | undefined, id?: string): Failure | undefined {
  if (outcome === undefined) return undefined
  const deciding = outcomes[outcome.outcome].exitCode === 1 ? outcome.failures[0] : undefined
  return outcome.failures.find((failure) => failure.id === id) ?? deciding
}

/** The clues of that failure, or of a cluster that never served. */
export function cluesIn(outcome: Outcome | undefined, id?: string): Clues | undefined {
  return (failureIn(outcome, id) ?? outcome)?.origin?.clues
}

/** The first violation of each rule, in order of time. */
export function brokenRules(outcome: Pick<Outcome, 'failures'> | undefined): BrokenInvariant[] {
  return outcome?.failures.flatMap(({ invariant }) => invariant ?? []) ?? []
}

/** The rule of that failure, or the first one of the run if it broke before the failure was complete. */
export function ruleBehind(outcome: Outcome | undefined, id?: string): BrokenInvariant | undefined {
  const { anomaly, invariant, timesUs = [] } = failureIn(outcome, id) ?? {}
  const completeUs = lastResponseUs(anomaly?.core) ?? timesUs[0] ?? Infinity
  return invariant ?? brokenRules(outcome).find(({ timeUs }) => timeUs <= completeUs)
}

export function lastResponseUs(operations: Anomaly['core'] = []): number | undefined {
  return operations.length === 0 ? undefined : Math.max(...operations.map(({ callUs, returnUs = callUs }) => returnUs))
}

/** Without `timesUs`, the example is the only known occurrence. It occurs when the last operation of its sentence returns. */
export function anomalyFailure(anomaly: Anomaly, timesUs?: readonly number[]): AnomalyFailure {
  const lastUs = lastResponseUs(anomaly.core.filter((_op, at) => anomaly.mentioned?.includes(at) ?? true))
  const all = timesUs ?? [lastUs ?? []].flat()
  return { type: 'anomaly', outcome: 'illegal', ...occurrences(anomaly.class ?? 'anomaly', all), anomaly }
}

export function ruleFailure(invariant: BrokenInvariant): Failure {
  return { type: 'rule', outcome: 'invariant', ...occurrences(invariant.name, [invariant.timeUs]), invariant }
}

/** Numbers the failures whose names give the same id, such as two rules of one invariant. */
export function withUniqueIds(failures: readonly Failure[]): Failure[] {
  const taken = new Set<string>()
  return failures.map((failure) => {
    let { id } = failure
    for (let number = 2; taken.has(id); number++) id = `${failure.id}-${number}`
    taken.add(id)
    return { ...failure, id }
  })
}

export function idOfName(name: string): string {
  return word(name).replace(/^-|-$/g, '')
}

/** A name as a part of an id or a signature. */
export function word(text: string): string {
  return text.toLowerCase().replace(/[^a-z0-9]+/g, '-')
}

/** The rules of member lists hold for any system. All other rules are those of Raft. */
export function isMembershipRule(name: string): boolean {
  return name === 'member-vanished' || name === 'removed-member-returned'
}

/** Whether an anomaly is about service that was missing, and not about a wrong response. */
export function isAboutLiveness(kind: string | undefined): boolean {
  return ['unavailable', 'no progress', 'needless election', 'idle lag'].includes(kind ?? '')
}

export function isMessageStorm(kind: string | undefined): boolean {
  return kind === 'message flood' || kind === 'message loop'
}

/** The fields that all failures have, from the times of all occurrences. */
export function occurrences<Name extends string>(name: Name, all: readonly number[]) {
  const sorted = all.toSorted((a, b) => a - b)
  return {
    id: idOfName(name),
    name,
    count: Math.max(1, sorted.length),
    timesUs: sorted.length <= maxTimes ? sorted : sampled(sorted),
  }
}

/** One from each slice of time, so that a burst does not displace a single occurrence elsewhere. */
function sampled(sorted: readonly number[]): number[] {
  const [first = 0, last = 0] = [sorted[0], sorted.at(-1)]
  const slices = Map.groupBy(sorted, (timeUs) => Math.floor(((timeUs - first) / (last - first || 1)) * (maxTimes - 1)))
  return [...slices.values()].flatMap((slice) => slice.slice(0, 1))
}

/** Adds whether a fault had begun. */
export function withFaults(failure: Failure, evidence: readonly FaultEvidence[]): Failure {
  const [firstUs] = failure.timesUs
  if (firstUs === undefined) return failure
  return { ...failure, isAfterFault: evidence.some(({ beganUs }) => beganUs !== undefined && beganUs <= firstUs) }
}
