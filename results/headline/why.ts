/**
 * Writes the cause in the headline of a run: at most three sentences, each of them certain. They name no event because it
 * was near in time. Further sentences are the circumstances, which only the page shows.
 */
import { asSentence } from '../format/figures.ts'
import { isKind } from '../store/anomaly-kinds.ts'
import type { Clues } from '../store/clues.ts'
import { type Fact, isAtWrongNode, type Origin, requestViewOf } from '../store/origin.ts'
import type { Anomaly, Explainable, Explanation } from '../store/outcome.ts'
import { traitsOf } from '../store/traits.ts'
import { handlingSentence, standstillSentence, votesSentence } from './clues.ts'
import { explainedIn, sentencesOf } from './facts.ts'

const sentencesAtMost = 3

export function explain({
  origin,
  anomaly,
  storedExplanation,
}: Explainable & { readonly anomaly?: Anomaly }): Explanation {
  if (storedExplanation || origin === undefined) return storedExplanation ?? { traits: [] }
  const { clues } = origin
  const { handling, standstill, trail, votes } = clues ?? {}
  const facts = origin.facts.filter((fact) => concernsFailure(fact, origin, anomaly))
  const isDirect = (fact: Fact): boolean => isAtWrongNode(fact) || directFacts.includes(fact.type)
  const direct = [
    facts.filter(({ type }) => type === 'halted').flatMap((fact) => sentencesOf(fact)),
    standstill ? standstillSentence(standstill) : [],
    handling ? handlingSentence(handling) : [],
    facts.filter(isDirect).flatMap((fact) => sentencesOf(fact, trail)),
  ].flat()
  const rule = facts.filter(({ type }) => type === 'invariant').flatMap((fact) => sentencesOf(fact))
  const first = [...direct.slice(0, sentencesAtMost - rule.length), ...rule, ...(votes ? [votesSentence(votes)] : [])]
  const all = [...new Set([...first, ...facts.flatMap((fact) => sentencesOf(fact, trail))].map(asSentence))]
  // Beside a stall or a broken rule, the state of the cluster would only distract.
  const length = Math.min(sentencesAtMost, standstill || rule.length > 0 ? first.length : all.length)
  const explained = openingOf(clues) ?? explainedIn(origin.facts)
  return {
    ...(all.length > 0 && { why: all.slice(0, length).join(' ') }),
    ...(all.length > 0 && direct.length === 0 && !votes && { isCircumstantial: true }),
    ...(all.length > length && { circumstances: all.slice(length) }),
    traits: traitsOf(origin),
    ...(explained && { explained }),
  }
}

const directFacts: readonly Fact['type'][] = ['two-leaders', 'deposed', 'other-key', 'isolation-level', 'stalled-since']

/** The state of a node matters only if that node itself produced the failure. */
function concernsFailure(fact: Fact, { actor, clues }: Origin, anomaly: Anomaly | undefined): boolean {
  if (fact.type === 'member-change') return actor === fact.change.node
  if (!('response' in fact)) return true
  const { response } = fact
  if (requestViewOf(response, clues?.trail)?.forwarder !== undefined) return false
  // A node that lags cannot explain a value that no node should have.
  if (response.isRead && isKind(anomaly?.class, 'double apply', 'phantom', 'value of a failed write', 'aborted read'))
    return false
  const wrong = anomaly?.focus && anomaly.core[anomaly.focus.wrong]
  return fact.type !== 'follower' || wrong === undefined || wrong.returnUs === response.timeUs
}

function openingOf({ standstill, quoted: [first] = [] }: Partial<Clues> = {}): Explanation['explained'] {
  if (standstill === undefined) return undefined
  if (first === undefined) return { timeUs: standstill.fromUs, what: 'the nodes fell silent' }
  return { timeUs: first.timeUs, what: `${first.node} sent ${first.to} the quoted request` }
}
