/**
 * Collects the recorded facts about a failure and the nodes that gave its responses. The facts name and group the findings.
 * A report words only those that are certain, and shows the trail.
 */

import type { Matched } from 'porcupine-ts/formats'
import { isKind, type KnownKind, lostWrites } from '../../store/anomaly-kinds.ts'
import { isAboutLiveness } from '../../store/failure.ts'
import { shownOperation } from '../../store/operations.ts'
import {
  type Fact,
  isAtWrongNode,
  type Loss,
  type Origin,
  type OriginKind,
  type Response,
  requestViewOf,
} from '../../store/origin.ts'
import type { Trail } from '../../store/trail.ts'
import {
  brokenBefore,
  type Records,
  type RunRecords,
  recordsOf,
  responsesOf,
  type Symptom,
} from '../records/records.ts'
import { fateOf, otherKeyOf } from '../records/values.ts'
import { leadersAt, type Reign, twoLeaders } from '../timeline/reigns.ts'
import { upgradeOf } from '../timeline/versions.ts'
import { faultListOf } from '../trail/faults.ts'
import { trailOf } from '../trail/trail.ts'
import { quotesOf, seenIn } from './clues/clues.ts'
import { sourcesOf, wrongResponseOf } from './clues/sources.ts'
import { strikesOf } from './clues/strikes.ts'
import {
  activeFault,
  claims,
  deposedMeanwhile,
  follower,
  lossBetween,
  memberChange,
  near,
  outdated,
  ownFault,
} from './responses.ts'
import { haltedNodes, recoveryFacts, stalledSince } from './stuck.ts'

export function originOf(symptom: Symptom, observed: RunRecords): Origin {
  const records = recordsOf(symptom, observed)
  const facts = factsOf(records).filter((fact) => fact !== undefined)
  const kind = facts.map(kindOf).find((each) => each !== undefined) ?? 'unknown'
  const seen = seenIn(facts, records)
  const trail = trailOf(records)
  const faults = faultListOf(trail, records)
  const strikes = strikesOf(records)
  const { messages, ...found } = {
    ...seen,
    ...(trail.length > 0 && { trail }),
    ...(faults && { faults }),
    ...(strikes.length > 0 && { strikes }),
  }
  const clues = { ...found, quoted: quotesOf(seen), sources: sourcesOf({ facts, seen, trail }, records) }
  const hasClues = Object.keys(found).length + clues.sources.length > 0
  const actor = actorOf(facts, trail, records)
  return { kind, facts, ...(actor && { actor }), ...(hasClues && { clues }) }
}

/** The node that crashed, broke the rule or produced the wrong response. */
function actorOf(facts: readonly Fact[], trail: Trail, records: Records): string | undefined {
  const { crashed, type } = records
  if (crashed !== undefined) return crashed
  const broken = type === 'rule' && brokenBefore(records)
  if (broken) return broken.node
  const response = wrongResponseOf(facts, records)
  return response && (requestViewOf(response, trail) ?? response).node
}

type Facts = (Fact | undefined)[]

const missedChanges: readonly KnownKind[] = [
  'lost update',
  'non-repeatable read',
  'read skew',
  'long fork',
  'G-nonadjacent',
  'write skew',
]

function factsOf(records: Records): Facts {
  const { type, kind, timesUs, crashed, events, invariant } = records
  const [timeUs] = timesUs
  if (kind === 'no progress' && timeUs !== undefined) return [haltedNodes(records), stalledSince(records)]
  if (type === 'anomaly') return anomalyFacts(records)
  if (type === 'recovery') return records.hasNeverServed ? [] : recoveryFacts(records)
  if (timeUs === undefined) return []
  const upgrade = upgradeOf(events, timeUs)
  return [
    memberChange({ node: crashed ?? invariant?.node ?? '', timeUs }, records),
    upgrade && crashed !== undefined ? { type: 'versions', upgrade, atUs: timeUs, crashed } : undefined,
    type === 'crash' && invariant && hasBroken(records) ? { type: 'invariant', invariant } : undefined,
    withoutFaults(records),
  ]
}

function anomalyFacts(records: Records): Facts {
  const { kind, example, responses, operations, isolation } = records
  if (responses.length === 0 || isAboutLiveness(kind)) return []
  // The roles of the nodes do not explain a wrong byte.
  if (isKind(kind, 'damaged value')) return []
  // The isolation level decides whether transactions miss changes of others that run at the same time.
  if (isolation !== undefined && isKind(kind, ...missedChanges))
    return [{ type: 'isolation-level', level: isolation }, ...backgroundFacts(records)]
  return [isKind(kind, 'phantom') ? otherKeyOf(example, operations) : undefined, ...clusterFacts(traced(records))]
}

/** The facts about the nodes that gave the responses, the most telling first. */
function clusterFacts(trace: Trace): Facts {
  const { shown, staleRead, invariant } = trace
  if (staleRead !== undefined) return [staleRead, ...backgroundFacts(trace)]
  const leaders = twoLeaders(seenReigns(trace))
  const blamed = { ...trace, responses: blamable(trace) }
  const ofNodes = nodeFacts(blamed, { isExplained: leaders !== undefined || hasBroken(trace) })
  // The rule of one leader in a term says the same as the two elections.
  const isTold = invariant?.timeUs === leaders?.second.timeUs
  return [
    leaders && { type: 'two-leaders', ...leaders },
    ...ofNodes,
    ofNodes.some((fact) => fact.type === 'outdated' && isAtWrongNode(fact)) ? undefined : deposedMeanwhile(trace),
    shown && { type: 'returned', shown },
    ...factsAround(ofNodes[0], blamed),
    ...backgroundFacts(isTold ? { ...trace, invariant: undefined } : trace),
  ]
}

interface Trace extends Records {
  readonly loss?: Loss
  /** The anomaly proves that the value is gone. Otherwise the read that lacked it may only have been stale. */
  readonly isLost: boolean
  /** The response in which the value returned. */
  readonly shown?: Response | undefined
  /** The read that only made a write seem lost. */
  readonly staleRead?: Fact | undefined
}

/** Follows the value that an anomaly lacks through the history. A loss is complete when the value is first missed. */
function traced(whole: Records): Trace {
  const { kind, example, operations, reads } = whole
  const responsesTo = (matched: readonly Matched[]): Response[] => responsesOf(matched.map(shownOperation), reads)
  const isLost = isKind(kind, ...lostWrites, 'lost element')
  const fate = fateOf(example, operations)
  const [shown] = responsesTo(fate?.type === 'returned' && !isLost ? [fate.shown] : [])
  const [had, ...lacking] = responsesTo(fate?.type === 'vanished' ? [fate.had, ...fate.lacked] : [])
  const [lacked] = lacking
  if (had === undefined || lacked === undefined) return { ...whole, isLost, shown }
  const records = isLost ? { ...whole, lastUs: lacked.timeUs } : whole
  const isUnconfirmed = !isConfirmed(had, lacking, records)
  const isLater = !isLost && had.timeUs > whole.lastUs
  const loss = {
    ...lossBetween({ had, lacked }, records),
    ...(isUnconfirmed && { isUnconfirmed }),
    ...(isLater && { isLater }),
  }
  const staleRead = isKind(kind, 'lost acknowledged write') ? onlyStaleRead(had, lacking, records) : undefined
  return { ...records, loss, isLost, staleRead }
}

/** A run that ends at its first anomaly has no final reads, so the last reads of a key may all be those of outdated nodes. */
function onlyStaleRead(had: Response, lacking: readonly Response[], records: Records): Fact | undefined {
  const isStale = (each: Response): boolean => each.isRead && each.node !== had.node && !!outdated(each, records)
  const first = lacking[0] && outdated(lacking[0], records)
  return first?.type === 'outdated' && lacking.every(isStale) ? { ...first, isOnlyWitness: true } : undefined
}

/** The change of members and the system's own fault near the response that the best fact blames, or else near the last one. */
function factsAround(best: Fact | undefined, records: Records): Facts {
  let response = records.responses.at(-1)
  if (best?.type === 'loss' && !best.isLater) response = best.lacked
  else if (best && 'response' in best) response = best.response
  if (response === undefined) return []
  const isExplainedLoss = best?.type === 'loss' && kindOf(best) !== undefined
  return [
    // An outdated leader is already said to act as one.
    best?.type === 'follower' ? claims(response, records) : undefined,
    memberChange(response, records),
    isExplainedLoss ? undefined : ownFault(response, records),
  ]
}

/** The facts that hold for the whole cluster when the failure was complete. */
function backgroundFacts(records: Records): Facts {
  const { events, invariant, lastUs } = records
  const upgrade = upgradeOf(events, lastUs)
  return [
    upgrade && { type: 'versions', upgrade, atUs: lastUs },
    invariant && hasBroken(records) ? { type: 'invariant', invariant } : undefined,
    withoutFaults(records),
    onlyFault(records),
  ]
}

function onlyFault({ faults, lastUs }: Records): Fact | undefined {
  const begun = faults.filter(({ beganUs = Infinity }) => beganUs <= lastUs)
  const fault = begun[0]?.planned.fault
  if (fault === undefined || begun.some(({ isOwn, planned }) => !isOwn || planned.fault !== fault)) return undefined
  const { effect } = begun.find((each) => each.effect !== undefined) ?? {}
  return { type: 'only-fault', fault, ...(effect && { effect }) }
}

function hasBroken({ invariant, lastUs }: Records): boolean {
  return invariant !== undefined && invariant.timeUs <= lastUs
}

function withoutFaults({ faults, hasCutSegments, lastUs, type }: Records): Fact | undefined {
  // A simulated node can die at the very instant at which a fault begins, for example in its handler of SIGTERM.
  const hasBegun = faults.some(({ beganUs = Infinity }) => beganUs < lastUs || (type === 'crash' && beganUs === lastUs))
  return hasBegun
    ? undefined
    : {
        type: 'no-fault',
        hasLaterFaults: faults.length > 0,
        ...(type === 'crash' && hasCutSegments && { hasCutSegments }),
      }
}

/**
 * Whether a loss rests on more than reads that may be stale: those of followers, or a single one of a leader. A stale read
 * can also be the only sign that a write took effect at all.
 */
function isConfirmed(had: Response, lacking: readonly Response[], { reigns, responses }: Records): boolean {
  const isChange = ({ isRead }: Response): boolean => !isRead
  const mayLead = (each: Response): boolean => reigns.length === 0 || leadersAt(reigns, each).own !== undefined
  const hasExisted = [...responses, had].some(isChange) || mayLead(had)
  return hasExisted && (lacking.some(isChange) || lacking.filter(mayLead).length > 1)
}

/** The reigns that had begun by the end of the failure. That of a responding node may have been recorded just after it. */
function seenReigns({ reigns, responses, lagUs, lastUs }: Records): Reign[] {
  const hasResponded = (node: string): boolean => responses.some((each) => each.node === node)
  return reigns.filter(({ node, fromUs }) => fromUs <= lastUs + (hasResponded(node) ? lagUs : 0))
}

/** The facts that name the finding. Beside a broken rule, mere nearness in time does not count. */
function nodeFacts(records: Trace, { isExplained }: { isExplained: boolean }): Fact[] {
  const { responses, loss, isLost } = records
  const about = (find: (response: Response, records: Records) => Fact | undefined): Fact[] =>
    responses.flatMap((response) => (response.timeUs <= records.lastUs && find(response, records)) || [])
  const stale = about(outdated).slice(-1)
  const hasLostData = loss?.outages.some(({ hadUnsyncedData }) => hadUnsyncedData)
  const isEventful = loss !== undefined && kindOf(loss) !== undefined
  if (loss !== undefined && isLost && (isEventful || stale.length === 0))
    return hasLostData ? [loss, ...stale] : [...stale, loss]
  if (stale.length > 0) return stale
  if (loss !== undefined && hasLostData) return [loss]
  const followers = about(follower).slice(-1)
  if (isEventful) return [loss, ...followers]
  if (isExplained) return []
  const nearby = about((response) => follower(response, records) ?? near(response, records))
    .slice(-2)
    .filter((fact, _, [, next]) => fact === next || !areWritesOfOneNode(fact, next))
  return nearby.length > 0 ? nearby : about(activeFault).slice(-1)
}

/** Two writes of one node before the same event say the same thing. */
function areWritesOfOneNode(a: Fact, b: Fact | undefined): boolean {
  if (a.type !== 'near' || b?.type !== 'near') return false
  return a.response.node === b.response.node && !a.response.isRead && !b.response.isRead
}

function kindOf(fact: Fact): OriginKind | undefined {
  switch (fact.type) {
    case 'isolation-level':
    case 'other-key':
    case 'two-leaders':
    case 'follower':
    case 'member-change':
    case 'no-fault':
      return fact.type
    case 'outdated':
    case 'stopped':
      return 'outdated-node'
    case 'loss':
      if (fact.outages.some(({ hadUnsyncedData }) => hadUnsyncedData)) return 'power-cut'
      if (fact.elections.length > 0) return 'election'
      if (fact.outages.length > 0) return 'restart'
      return fact.faults.some(({ effect }) => effect !== undefined) ? 'own-fault' : undefined
    case 'near':
      if (fact.event.type === 'elected') return 'new-leader'
      if (fact.event.type === 'died') return fact.event.deaths.hadUnsyncedData ? 'power-cut' : 'restart'
      return fact.response.isRead ? 'restarted-node' : undefined
    case 'fault':
      return fact.isOwn ? 'own-fault' : undefined
    default:
      return undefined
  }
}

/** The responses whose nodes may be to blame, with the flags that a sentence needs to tell each from the others. */
function blamable({ responses: all, kind, shown }: Trace): Response[] {
  const named = all.map((each) => ({ ...each, isOnlyOfFunction: all.filter(({ f }) => f === each.f).length === 1 }))
  // An earlier read gave the newer value, so the role of its node says nothing about the stale one.
  const lastCallUs = Math.max(...all.flatMap(({ callUs, isRead }) => (isRead ? callUs : [])))
  const isWitness = ({ isRead, timeUs }: Response): boolean => isRead && timeUs < lastCallUs
  const wrong = isKind(kind, 'stale read', 'non-monotonic read') ? named.filter((each) => !isWitness(each)) : named
  // A write whose value returned was not lost, so its node is not to blame for a read that lacked it.
  const reads = wrong.filter(({ isRead }) => isRead)
  const chosen = shown !== undefined && reads.length > 0 ? reads : chosenOf(wrong, kind)
  const told = [...chosen, ...named.filter((each) => !wrong.includes(each))]
  return chosen.map((each) => ({ ...each, isOnlyOfNode: told.filter(({ node }) => node === each.node).length === 1 }))
}

function chosenOf(responses: readonly Response[], kind: string): readonly Response[] {
  const writes = responses.filter(({ isRead }) => !isRead)
  const reads = responses.filter(({ isRead }) => isRead)
  const [write] = writes
  if (write === undefined) return responses
  if (isKind(kind, ...lostWrites)) return writes
  // These entries exist, or their write was not acknowledged.
  if (isKind(kind, 'skipped entry', 'aborted read')) return reads
  if (!isKind(kind, 'lost element')) return responses
  // Other nodes may show the element.
  const lacking = reads.filter(({ node }) => node !== write.node)
  return [write, ...lacking.map(({ node }) => ({ ...write, node, isMissed: true }))]
}
