/**
 * Writes the cause in the headline of a run. It has at most three sentences, in this order:
 *
 * 1. What the nodes did during a stall, or what a node was handling when it crashed.
 * 2. The state of a node that responded without a majority behind it. That needs no other explanation.
 * 3. A broken rule, the votes of two leaders, and what had happened to the node that broke the rule or crashed.
 * 4. The other facts about the responses, what had happened to their nodes, and the state of the cluster.
 *
 * After a stall or a broken rule, the fourth group would only distract. It is then among the circumstances, which only the
 * page shows, together with all further sentences.
 */
import type { Clues } from '../store/clues.ts'
import {
  type Deaths,
  type Fact,
  type Incident,
  isAtWrongNode,
  type NodeIncidents,
  type Origin,
  togetherUs,
} from '../store/origin.ts'
import type { Outcome } from '../store/outcome.ts'
import { isAboutLiveness, type Problem } from '../store/problems.ts'
import { traitsOf } from '../store/traits.ts'
import { handlingSentence, standstillSentence, votesSentence } from './clues.ts'
import { calmSentences, explainedIn, isAmbiguous, namedInLoss, otherLossSentences, sentencesOf } from './facts.ts'
import { asSentence } from './headline.ts'
import { minorSentences, storySentences } from './incidents.ts'

/** The sentences, their traits and evidence, and the moment that they explain. */
export type Explanation = Pick<Outcome, 'why' | 'isCircumstantial' | 'circumstances' | 'clues' | 'traits' | 'explained'>

const sentencesAtMost = 3

/** Crashes, broken rules and unavailability name their own reasons. Other anomalies say if their cause is unknown. */
export function explain({ type, origin, anomaly }: Pick<Problem, 'type' | 'origin' | 'anomaly'>): Explanation {
  if (origin === undefined) return {}
  const { kind, facts, stories = [], clues } = origin
  const needsCause = type === 'anomaly' && stories.length === 0 && !isAboutLiveness(anomaly?.class)
  const isUnknown = needsCause && kind === 'unknown' && !facts.some((fact) => fact.type === 'invariant')
  // A follower lags, which cannot explain a value that it should never have had.
  const relevant = ['double apply', 'phantom'].includes(anomaly?.class ?? '')
    ? facts.filter((fact) => fact.type !== 'follower')
    : facts
  const told = stories.length === 0 ? relevant : relevant.flatMap((fact) => beside(fact, origin))
  const untold = stories.map((story) => ({
    ...story,
    incidents: story.incidents
      .filter((incident) => !told.some((fact) => tells(fact, story.node, incident)))
      .map((incident) => (isOvertaken(incident, story, told) ? { ...incident, isMinor: true as const } : incident)),
  }))
  const [aside, main] = [
    untold.filter((each) => isBystander(each, told)),
    untold.filter((each) => !isBystander(each, told)),
  ]
  const { decisive, others } = rankedSentences(told, main, clues, { hasStories: stories.length > 0 })
  const ranked = [...new Set([...(isUnknown ? ['The cause is unknown'] : []), ...decisive, ...others])]
  const minor = [
    ...told.flatMap((fact) => (fact.type === 'loss' ? otherLossSentences(fact) : [])),
    ...aside.flatMap(storySentences),
    ...untold.flatMap(minorSentences),
  ]
  const all = [...new Set([...ranked, ...minor].map(asSentence))]
  const isExplained = clues?.standstill !== undefined || told.some(({ type }) => type === 'invariant')
  const length = Math.min(sentencesAtMost, isExplained ? decisive.length : ranked.length || 1)
  const explained = openingOf(clues) ?? explainedIn(facts)
  return {
    ...(all.length > 0 && { why: all.slice(0, length).join(' ') }),
    ...(all.length > 0 && !isUnknown && !hasDirectEvidence(told, clues) && { isCircumstantial: true }),
    ...(all.length > length && { circumstances: all.slice(length) }),
    ...(clues && { clues }),
    traits: traitsOf(origin),
    ...(explained && { explained }),
  }
}

/**
 * Whether the facts link an event to the failure. An earlier event alone is no evidence: a kill before a lost value
 * may only have exposed a log that diverged long before. A power cut that removed data, or the death of all nodes, is enough.
 */
function hasDirectEvidence(facts: readonly Fact[], { handling, standstill, votes }: Partial<Clues> = {}): boolean {
  const isDirect = (fact: Fact): boolean => {
    if (fact.type !== 'loss') return isAtWrongNode(fact) || directFacts.includes(fact.type)
    const { deaths } = namedInLoss(fact)
    return deaths !== undefined && (deaths.hadUnsyncedData || deaths.areAll)
  }
  return (handling ?? standstill ?? votes) !== undefined || facts.some(isDirect)
}

const directFacts: readonly Fact['type'][] = ['two-leaders', 'deposed', 'other-key', 'isolation-level']

/**
 * Whether the past of a responding node would only suggest a culprit. If several faults may have lost a value, no fault is
 * named. If one death has, the node that lacked the value matters only as the next leader.
 */
function isBystander({ act, node }: NodeIncidents, facts: readonly Fact[]): boolean {
  const loss = facts.find((fact) => fact.type === 'loss')
  if (loss === undefined || (act !== 'served' && act !== 'acknowledged') || facts.some(isAtWrongNode)) return false
  const { deaths, election } = namedInLoss(loss)
  return isAmbiguous(loss) || (deaths !== undefined && !deaths.nodes.includes(node) && election?.node !== node)
}

/** The state of a node explains its wrong response. Its earlier faults matter only if they ended this shortly before. */
const recentUs = 1_000_000

function isOvertaken(
  { timeUs, endedUs = timeUs, type }: Incident,
  story: NodeIncidents,
  facts: readonly Fact[],
): boolean {
  const isExplained = facts.some(
    (fact) => isAtWrongNode(fact) && 'response' in fact && fact.response.node === story.node,
  )
  return isExplained && type !== 'cut' && endedUs < story.timeUs - recentUs
}

/** A sentence counts at its first place. */
function rankedSentences(
  facts: readonly Fact[],
  stories: readonly NodeIncidents[],
  clues: Partial<Clues> | undefined,
  { hasStories }: { hasStories: boolean },
) {
  const { standstill, handling, votes } = clues ?? {}
  const ofFacts = (isWanted: (fact: Fact) => boolean): string[] =>
    facts.filter(isWanted).flatMap((fact) => [...sentencesOf(fact), ...(hasStories ? [] : calmSentences(fact))])
  const ofStories = (...acts: NodeIncidents['act'][]): string[] =>
    stories.filter(({ act }) => acts.includes(act)).flatMap(storySentences)
  const isOfCluster = (fact: Fact): boolean =>
    ['member-change', 'returned', 'versions', 'no-fault', 'last-reports'].includes(fact.type) ||
    (fact.type === 'loss' && fact.isLater === true)
  const broken = facts.find((fact) => fact.type === 'invariant')?.invariant
  const decisive = [
    ...(standstill ? [standstillSentence(standstill), ...ofStories('stalled')] : []),
    ...ofFacts(({ type }) => type === 'stalled-since'),
    ...(handling ? [handlingSentence(handling)] : []),
    ...ofFacts(({ type }) => type === 'two-leaders' && broken === undefined),
    ...ofFacts(({ type }) => type === 'deposed'),
    ...ofFacts(isAtWrongNode),
    ...ofFacts(({ type }) => type === 'invariant'),
    ...ofFacts((fact) => isLostAfter(fact, broken?.timeUs)),
    ...(votes ? [votesSentence(votes)] : []),
    ...ofStories('broke-rule', 'crashed', 'ran-wild', 'refused'),
  ]
  const others = [
    ...ofFacts((fact) => fact.type === 'loss' && !fact.isUnconfirmed && !fact.isLater),
    ...(facts.some(isAtWrongNode) ? ofStories('served').slice(0, 1) : []),
    ...ofFacts((fact) => !isOfCluster(fact)),
    ...ofStories('served', 'acknowledged', 'left-open'),
    ...ofFacts(isOfCluster),
    ...ofStories(undefined),
  ]
  return { decisive: [...new Set(decisive)], others }
}

/** Whether one death has lost a value that was still there after the broken rule. The rule alone does not explain that. */
function isLostAfter(fact: Fact, brokenUs = Infinity): boolean {
  return fact.type === 'loss' && brokenUs < fact.had.timeUs && namedInLoss(fact).deaths !== undefined
}

function openingOf({ standstill, quoted: [first] = [] }: Partial<Clues> = {}): Outcome['explained'] {
  if (standstill === undefined) return undefined
  if (first === undefined) return { timeUs: standstill.fromUs, what: 'the nodes fell silent' }
  return { timeUs: first.timeUs, what: `${first.node} sent ${first.to} the quoted request` }
}

/** Leaves out what merely happened at the same time. */
function beside(fact: Fact, { stories: suspects = [], facts }: Origin): Fact[] {
  // Any node would have shown a write that was wrongly refused.
  if (['follower', 'near', 'outdated'].includes(fact.type) && suspects.some(({ act }) => act === 'refused')) return []
  if (fact.type === 'fault' && !fact.isOwn) return []
  if (fact.type !== 'loss' || !fact.isUnconfirmed) return [fact]
  // A follower can serve a stale read without any loss, so elections and kills elsewhere are not blamed for it. Without an
  // election or a known role, the node may only have forwarded the read to the leader, and they stay in the cause.
  const isAtFollower = fact.elections.length > 0 || facts.some(({ type }) => type === 'follower' || type === 'outdated')
  if (fact.elections.at(-1)?.node === fact.lacked.node || !isAtFollower) return [fact]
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
    case 'deposed':
      return type === 'deposed' && fact.response.node === node && fact.timeUs === timeUs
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
