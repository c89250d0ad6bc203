/**
 * Writes the cause in the headline of a run. It has at most three sentences, in this order:
 *
 * 1. What the nodes did during a stall, or what a node was handling when it crashed.
 * 2. The state of a node that served a read although it did not lead. That needs no other explanation.
 * 3. A broken rule, the votes of two leaders, and what had happened to the node that broke the rule or crashed.
 * 4. The other facts about the responses, what had happened to their nodes, and the state of the cluster.
 *
 * All further sentences are the circumstances, which only the page shows.
 */
import type { Clues } from '../../store/clues.ts'
import {
  type Deaths,
  type Fact,
  type Incident,
  isReadAtWrongNode,
  type NodeIncidents,
  togetherUs,
} from '../../store/origin.ts'
import type { Outcome } from '../../store/outcome.ts'
import { isAboutLiveness, type Problem } from '../../store/problems.ts'
import { traitsOf } from '../../store/traits.ts'
import { handlingSentence, standstillSentence, votesSentence } from './clues.ts'
import { calmSentences, explainedIn, namedInLoss, otherLossSentences, sentencesOf } from './facts.ts'
import { asSentence } from './headline.ts'
import { minorSentences, storySentences } from './incidents.ts'

/** The sentences, their traits and evidence, and the moment that they explain. */
export type Explanation = Pick<Outcome, 'why' | 'circumstances' | 'clues' | 'traits' | 'explained'>

const sentencesAtMost = 3

/** Crashes, broken rules and unavailability name their own reasons. Other anomalies say if their cause is unknown. */
export function explain({ type, origin, anomaly }: Pick<Problem, 'type' | 'origin' | 'anomaly'>): Explanation {
  if (origin === undefined) return {}
  const { kind, facts, stories = [], clues } = origin
  const needsCause = type === 'anomaly' && stories.length === 0 && !isAboutLiveness(anomaly?.class)
  const isUnknown = needsCause && kind === 'unknown' && !facts.some((fact) => fact.type === 'invariant')
  const told = stories.length === 0 ? facts : facts.flatMap((fact) => beside(stories, fact))
  const untold = stories.map((story) => ({
    ...story,
    incidents: story.incidents.filter((incident) => !told.some((fact) => tells(fact, story.node, incident))),
  }))
  const ranked = [...(isUnknown ? ['The cause is unknown'] : []), ...rankedSentences(told, untold, clues)]
  const minor = [
    ...told.flatMap((fact) => (fact.type === 'loss' ? otherLossSentences(fact) : [])),
    ...untold.flatMap(minorSentences),
  ]
  const all = [...new Set([...ranked, ...minor].map(asSentence))]
  const length = Math.min(
    sentencesAtMost,
    clues?.standstill ? stallSentences(clues, untold).length : ranked.length || 1,
  )
  const explained = openingOf(clues) ?? explainedIn(facts)
  return {
    ...(all.length > 0 && { why: all.slice(0, length).join(' ') }),
    ...(all.length > length && { circumstances: all.slice(length) }),
    ...(clues && { clues }),
    traits: traitsOf(origin),
    ...(explained && { explained }),
  }
}

function rankedSentences(facts: readonly Fact[], stories: readonly NodeIncidents[], clues?: Clues): string[] {
  const ofFacts = (isWanted: (fact: Fact) => boolean): string[] =>
    facts
      .filter(isWanted)
      .flatMap((fact) => [...sentencesOf(fact), ...(stories.length === 0 ? calmSentences(fact) : [])])
  const ofStories = (...acts: NodeIncidents['act'][]): string[] =>
    stories.filter(({ act }) => acts.includes(act)).flatMap(storySentences)
  const isOfCluster = ({ type }: Fact): boolean =>
    ['member-change', 'returned', 'versions', 'last-reports'].includes(type)
  // A sentence counts at its first place.
  return [
    ...new Set([
      ...stallSentences(clues, stories),
      ...(clues?.handling ? [handlingSentence(clues.handling)] : []),
      ...ofFacts(({ type }) => type === 'two-leaders'),
      ...ofFacts(isReadAtWrongNode),
      ...ofFacts(({ type }) => type === 'invariant'),
      ...(clues?.votes ? [votesSentence(clues.votes)] : []),
      ...ofStories('broke-rule', 'crashed', 'ran-wild', 'refused'),
      ...(facts.some(isReadAtWrongNode) ? ofStories('served').slice(0, 1) : []),
      ...ofFacts((fact) => !isOfCluster(fact)),
      ...ofStories('served', 'acknowledged', 'left-open'),
      ...ofFacts(isOfCluster),
      ...ofStories(undefined),
    ]),
  ]
}

/** What merely happened around a stall would only distract from its loop. */
function stallSentences({ standstill }: Partial<Clues> = {}, stories: readonly NodeIncidents[]): string[] {
  if (standstill === undefined) return []
  return [standstillSentence(standstill), ...stories.filter(({ act }) => act === 'stalled').flatMap(storySentences)]
}

function openingOf({ standstill, quoted: [first] = [] }: Partial<Clues> = {}): Outcome['explained'] {
  if (standstill === undefined) return undefined
  if (first === undefined) return { timeUs: standstill.fromUs, what: 'the nodes fell silent' }
  const what = { loop: 'a request of the loop', silence: 'the quoted request', replication: 'the quoted request' }
  return { timeUs: first.timeUs, what: `${first.node} sent ${first.to} ${what[standstill.type]}` }
}

/** Leaves out what merely happened at the same time. */
function beside(suspects: readonly NodeIncidents[], fact: Fact): Fact[] {
  // Any node would have shown a write that was wrongly refused.
  if (['follower', 'near'].includes(fact.type) && suspects.some(({ act }) => act === 'refused')) return []
  if (fact.type === 'fault' && !fact.isOwn) return []
  if (fact.type !== 'loss' || !fact.isUnconfirmed) return [fact]
  // A read that may be stale depends on the other nodes only if its own node had taken over.
  if (fact.elections.at(-1)?.node === fact.lacked.node) return [fact]
  return [{ ...fact, outages: fact.outages.filter(({ hadUnsyncedData }) => hadUnsyncedData), elections: [] }]
}

/** Whether the sentences of a fact already name this incident. */
function tells(fact: Fact, node: string, { type, timeUs, endedUs = Infinity }: Incident): boolean {
  const isAmong = (wanted: Incident['type'], named: readonly { node: string; timeUs: number }[]): boolean =>
    type === wanted && named.some((each) => each.node === node && each.timeUs === timeUs)
  switch (fact.type) {
    case 'outdated': {
      const { sinceUs = -Infinity } = fact.cutWithHolds ?? fact.cut ?? {}
      return type === 'cut' && fact.response.node === node && timeUs <= sinceUs && sinceUs <= endedUs
    }
    case 'stopped':
      return fact.response.node === node && fact.sinceUs === timeUs
    case 'last-reports':
      return type === 'paused' && fact.nodes.some((each) => each.node === node && each.stopped?.sinceUs === timeUs)
    case 'member-change':
      return isAmong('member', [fact.change])
    case 'changes-before-stall':
      return isAmong('member', fact.changes)
    case 'two-leaders':
      return isAmong('elected', [fact.first, fact.second])
    case 'near':
      return fact.response.node === node && fact.event.type === type && fact.event.timeUs === timeUs
    case 'loss': {
      const isDeath = (each: Deaths): boolean =>
        type === 'died' && each.nodes.includes(node) && each.timeUs <= timeUs && timeUs < each.timeUs + togetherUs
      const { deaths, election } = namedInLoss(fact)
      return (deaths !== undefined && isDeath(deaths)) || isAmong('elected', election ? [election] : [])
    }
    default:
      return false
  }
}
