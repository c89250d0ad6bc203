/** The kinds of failure of the system that a run showed: anomalies, crashes, broken rules, and a failed recovery. */

import type { Death } from '../../cluster/interfaces/crashes.ts'
import type { BrokenInvariant } from '../../cluster/interfaces/system.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import type { Anomaly, Outcome, Problem, Reason } from './outcome.ts'

export type { Problem, Reason }

/** A chart has no room for more marks. */
const maxTimes = 200

export function isProblem(reason: Reason): reason is Problem {
  return 'type' in reason
}

/** Without `timesUs`, the example is the only known occurrence. */
export function anomalyProblem(anomaly: Anomaly, timesUs: readonly number[] = timesOf(anomaly)): Problem {
  const name = anomaly.class ?? 'anomaly'
  return { outcome: 'illegal', cause: namedSentence(anomaly), type: 'anomaly', name, ...occurrences(timesUs), anomaly }
}

export function ruleProblem({ name, rule, sentence, timeUs }: BrokenInvariant): Problem {
  return { outcome: 'invariant', cause: sentence, type: 'rule', name, ...(rule && { rule }), ...occurrences([timeUs]) }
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

/** The count and the sampled times of a problem, from the times of all its occurrences. */
export function occurrences(all: readonly number[]): Pick<Problem, 'count' | 'timesUs'> {
  const sorted = all.toSorted((a, b) => a - b)
  if (sorted.length <= maxTimes) return { count: Math.max(1, sorted.length), timesUs: sorted }
  // One from each slice of time, so that a burst does not displace a single occurrence elsewhere.
  const [first = 0, last = 0] = [sorted[0], sorted.at(-1)]
  const slices = Map.groupBy(sorted, (timeUs) => Math.floor(((timeUs - first) / (last - first || 1)) * (maxTimes - 1)))
  return { count: sorted.length, timesUs: [...slices.values()].flatMap((slice) => slice.slice(0, 1)) }
}

/** Adds whether a fault had begun. */
export function withFaults(problem: Problem, evidence: readonly FaultEvidence[]): Problem {
  const [firstUs] = problem.timesUs
  if (firstUs === undefined) return problem
  return { ...problem, isAfterFault: evidence.some(({ beganUs }) => beganUs !== undefined && beganUs <= firstUs) }
}

/** The sentences of an anomaly, for places without a title. Those of the checker's models begin with their name. */
export function namedSentence({ class: kind, damage, sentence, description = sentence }: Anomaly): string {
  return damage === undefined ? sentence : `${kind}, ${damage}: ${description}`
}

/** The cause of a node's death, followed by the end of its log. */
export function causeWithLog(
  what: string,
  { node, logEnd }: Pick<Death, 'node' | 'logEnd'>,
): Pick<Problem, 'cause' | 'quote'> {
  if (logEnd === undefined) return { cause: what }
  return { cause: `${what}. ${logHeading(node)}\n${logEnd}`, quote: { what, node, logEnd } }
}

export function logHeading(node: string): string {
  return `The log of ${node} ends with:`
}

/** An anomaly occurs when the last operation of its sentence returns. */
function timesOf({ core, mentioned }: Anomaly): number[] {
  const times = core.flatMap(({ callUs, returnUs = callUs }, at) => (mentioned?.includes(at) === false ? [] : returnUs))
  return times.length === 0 ? [] : [Math.max(...times)]
}

/** An outcome need not list its problems, as when it was stored on a full disk. */
export type BriefOutcome = Omit<Outcome, 'problems'> & Partial<Pick<Outcome, 'problems'>>

/** Derives the problems from the headline, unless the outcome lists them. */
export function withProblems(stored: BriefOutcome): Outcome {
  const { anomaly, cause, invariant, outcome, problems, title } = stored
  const headline = { outcome, cause, ...(title !== undefined && { title }), name: outcome, count: 1, timesUs: [] }
  return {
    ...stored,
    problems: problems ?? [
      ...(anomaly ? [anomalyProblem(anomaly)] : []),
      ...(outcome === 'node-crash' ? [{ ...headline, type: 'crash' } as const] : []),
      ...(outcome === 'stuck' ? [{ ...headline, type: 'recovery' } as const] : []),
      ...(invariant ? [ruleProblem(invariant)] : []),
    ],
  }
}
