/** Finds the cause of a failure. It joins recorded facts about the nodes that gave the responses, and never guesses. */

import type { Matched } from 'porcupine-ts/formats'
import type { BrokenInvariant } from '../../cluster/system/system.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { upgradeOf } from '../report/panels/versions.ts'
import { isKind, type KnownKind } from '../store/anomaly-kinds.ts'
import { type ShownOperation, shownOperation } from '../store/operations.ts'
import type { Fact, Loss, Origin, OriginKind, Response } from '../store/origin.ts'
import { isAboutLiveness } from '../store/problems.ts'
import { endOf } from '../store/statistics.ts'
import { lastChanges } from '../timeline/isolations.ts'
import { lagOf, leadersAt, type Reign, reignsOf, twoLeaders } from '../timeline/reigns.ts'
import { type Timeline, timelineOf } from '../timeline/timeline.ts'
import { recordsOf } from './incidents.ts'
import { nodeIncidentsOf } from './node-incidents.ts'
import { lastReports, nearUs } from './nodes.ts'
import type { Observed, Symptom } from './observed.ts'
import {
  activeFault,
  claims,
  type FailureRecords,
  follower,
  lossBetween,
  near,
  outdated,
  ownFault,
  responsesOf,
} from './responses.ts'
import { suspectsOf } from './suspects.ts'
import { fateOf, otherKeyOf, withoutFailed } from './values.ts'

export function originOf(symptom: Symptom, observed: Observed): Origin {
  const facts = factsOf(symptom, observed).filter((fact) => fact !== undefined)
  const kind = facts.map(kindOf).find((each) => each !== undefined) ?? 'unknown'
  const timeline = recordsOf(observed)
  const stories = nodeIncidentsOf(suspectsOf(symptom, { ...observed, facts, timeline }), timeline)
  return { kind, facts, ...(stories.length > 0 && { stories }) }
}

type Facts = (Fact | undefined)[]

/** A wrong change of members shows only after the next election. */
const changeNearUs = 5_000_000

const missedChanges: readonly KnownKind[] = [
  'lost update',
  'non-repeatable read',
  'read skew',
  'long fork',
  'G-nonadjacent',
  'write skew',
]
/** These anomalies are about a write. The reads that miss it may have come much later. */
const lostWrites: readonly KnownKind[] = ['lost acknowledged write', 'lost write', 'lost update', 'split-brain CAS']

function factsOf({ type, anomaly, timesUs: [timeUs] }: Symptom, observed: Observed): Facts {
  if (anomaly?.class === 'no progress' && timeUs !== undefined) return [changesBefore(timeUs, observed)]
  if (anomaly !== undefined) return anomalyFacts(anomaly, observed)
  if (type === 'recovery') return recoveryFacts(observed)
  if (timeUs === undefined) return []
  const { events, faults, invariant } = observed
  const death = events.find((event) => type === 'crash' && event.type === 'node-dead' && event.timeUs === timeUs)
  const crashed = death?.type === 'node-dead' ? death.node : undefined
  const upgrade = upgradeOf(events, timeUs)
  return [
    memberChange({ node: crashed ?? invariant?.node ?? '', timeUs }, timelineOf(events)),
    upgrade && crashed !== undefined ? { type: 'versions', upgrade, atUs: timeUs, crashed } : undefined,
    withoutFaults(faults, timeUs),
  ]
}

function recoveryFacts(observed: Observed): Facts {
  const { operations, events, statuses = [], recovery } = observed
  const isServing = recovery?.servedMs !== undefined
  const endUs = Math.max(endOf(operations), events.at(-1)?.timeUs ?? 0)
  const succeeded = operations.filter(({ completion }) => completion?.type === 'ok')
  const nodes = lastReports({ operations, events, statuses }, endUs)
  const upgrade = upgradeOf(events)
  const leaderlessUs = Math.max(...reignsOf(events).map(({ toUs }) => toUs))
  const leaders = statuses.filter(({ role }) => role === 'leader')
  const rivals = [...Map.groupBy(leaders, ({ group }) => group).values()].find(({ length }) => length > 1)
  const isLeaderless = Number.isFinite(leaderlessUs) && leaders.length === 0
  return [
    isServing ? undefined : { type: 'outage', ...(succeeded.length > 0 && { lastOkUs: endOf(succeeded) }), endUs },
    isServing || succeeded.length === 0 ? undefined : changesBefore(lastWriteUs(observed), observed),
    rivals && { type: 'claims', nodes: rivals.map(({ node }) => node).sort() },
    nodes.length > 0 ? { type: 'last-reports', nodes, ...(isLeaderless && { leaderlessUs }) } : undefined,
    upgrade && { type: 'versions', upgrade },
  ]
}

/** A node without a majority may still serve reads. */
function lastWriteUs({ operations, reads = ['read'] }: Observed): number {
  return endOf(operations.filter(({ completion }) => completion?.type === 'ok' && !reads.includes(completion.f)))
}

/** The last changes of members around the beginning of a stall. The tester may learn of a change only a little later. */
function changesBefore(stallUs: number, { events }: Observed): Fact | undefined {
  const changes = timelineOf(events)
    .members.filter(
      ({ state, timeUs }) => state !== 'wiped' && stallUs - changeNearUs <= timeUs && timeUs <= stallUs + nearUs,
    )
    .map(({ node, state, timeUs }) => ({ node, state, timeUs }))
  return changes.length > 0 ? { type: 'changes-before-stall', changes: changes.slice(-4) } : undefined
}

/** The operations that show an anomaly, and the responses among them. */
interface Sample {
  readonly kind: string
  readonly example: readonly ShownOperation[]
  readonly all: readonly Response[]
}

function anomalyFacts(
  { class: kind = '', core, mentioned }: NonNullable<Symptom['anomaly']>,
  observed: Observed,
): Facts {
  const { operations, reads, isolation, invariant } = observed
  const example = core.filter((_, place) => mentioned?.includes(place) ?? true)
  // A refusal is no response that a node could be blamed for.
  const all = responsesOf(withoutFailed(example, operations), reads)
  if (all.length === 0 || isAboutLiveness(kind)) return []
  // The isolation level decides whether transactions miss changes of others that run at the same time.
  if (isolation !== undefined && isKind(kind, ...missedChanges))
    return [{ type: 'isolation-level', level: isolation }, ...backgroundFacts(sceneUntil(all, observed), invariant)]
  return [
    isKind(kind, 'phantom') ? otherKeyOf(example, operations) : undefined,
    ...clusterFacts({ kind, example, all }, observed),
  ]
}

/** The facts about the nodes that gave the responses, the most telling first. */
function clusterFacts(sample: Sample, observed: Observed): Facts {
  const { kind, all } = sample
  const { invariant } = observed
  const { records, loss, isLost, shown, staleRead } = traceValue(sample, observed)
  if (staleRead !== undefined) return [staleRead, ...backgroundFacts(records, invariant)]
  const leaders = twoLeaders(seenBy(all, records))
  const responses = blamable(all, { kind, hasReturned: shown !== undefined })
  const isExplained = leaders !== undefined || hasBroken(invariant, records)
  const ofNodes = nodeFacts({ responses, loss, isLost, isExplained }, records)
  // The rule of one leader in a term says the same as the two elections.
  const otherInvariant = invariant?.timeUs === leaders?.second.timeUs ? undefined : invariant
  return [
    leaders && { type: 'two-leaders', ...leaders },
    ...ofNodes,
    shown && { type: 'returned', shown },
    ...factsAround(ofNodes[0], responses, records),
    ...backgroundFacts(records, otherInvariant),
  ]
}

interface Trace extends Pick<Clues, 'loss' | 'isLost'> {
  readonly records: FailureRecords
  /** The response in which the value returned. */
  readonly shown: Response | undefined
  /** The read that only made a write seem lost. */
  readonly staleRead?: Fact | undefined
}

/** Follows the value that an anomaly lacks through the history. The records of a lost value ends when it is first missed. */
function traceValue({ kind, example, all }: Sample, observed: Observed): Trace {
  const responsesTo = (matched: readonly Matched[]): Response[] =>
    responsesOf(matched.map(shownOperation), observed.reads)
  const isLost = isKind(kind, ...lostWrites, 'lost element')
  const fate = fateOf(example, observed.operations)
  const [shown] = responsesTo(fate?.type === 'returned' && !isLost ? [fate.shown] : [])
  const [had, ...lacking] = responsesTo(fate?.type === 'vanished' ? [fate.had, ...fate.lacked] : [])
  const [lacked] = lacking
  if (had === undefined || lacked === undefined)
    return { records: sceneUntil(all, observed), loss: undefined, isLost, shown }
  const records = sceneUntil(isLost ? [lacked] : all, observed)
  const isUnconfirmed = !isConfirmed({ example: all, had, lacking }, records)
  return {
    records,
    loss: { ...lossBetween({ had, lacked }, records), ...(isUnconfirmed && { isUnconfirmed }) },
    isLost,
    shown,
    staleRead: isKind(kind, 'lost acknowledged write') ? onlyStaleRead(had, lacking, records) : undefined,
  }
}

/** A run that ends at its first anomaly has no final reads, so the last reads of a key may all be those of outdated nodes. */
function onlyStaleRead(had: Response, lacking: readonly Response[], records: FailureRecords): Fact | undefined {
  const isStale = (each: Response): boolean => each.isRead && each.node !== had.node && !!outdated(each, records)
  const first = lacking[0] && outdated(lacking[0], records)
  return first?.type === 'outdated' && lacking.every(isStale) ? { ...first, isOnlyWitness: true } : undefined
}

function sceneUntil(responses: readonly Response[], observed: Observed): FailureRecords {
  return { ...recordsOf(observed), lastUs: Math.max(...responses.map(({ timeUs }) => timeUs)) }
}

/** The change of members and the system's own fault near the response that the best fact blames, or else near the last one. */
function factsAround(best: Fact | undefined, responses: readonly Response[], records: FailureRecords): Facts {
  const response = (best && blamedBy(best)) ?? responses.at(-1)
  if (response === undefined) return []
  const isExplainedLoss = best?.type === 'loss' && kindOf(best) !== undefined
  // An outdated leader is already said to act as one.
  const isFollower = best?.type === 'follower'
  return [
    isFollower ? claims(response, records) : undefined,
    memberChange(response, records),
    isExplainedLoss ? undefined : ownFault(response, records),
  ]
}

function blamedBy(fact: Fact): Response | undefined {
  if (fact.type === 'loss') return fact.lacked
  return 'response' in fact ? fact.response : undefined
}

/** The facts that hold for the whole cluster at the end of the records. */
function backgroundFacts(records: FailureRecords, invariant: BrokenInvariant | undefined): Facts {
  const { events, faults, lastUs } = records
  const upgrade = upgradeOf(events, lastUs)
  return [
    upgrade && { type: 'versions', upgrade, atUs: lastUs },
    invariant && hasBroken(invariant, records) ? { type: 'invariant', invariant } : undefined,
    withoutFaults(faults, lastUs),
  ]
}

function hasBroken(invariant: BrokenInvariant | undefined, { lastUs }: FailureRecords): boolean {
  return invariant !== undefined && invariant.timeUs <= lastUs
}

/**
 * Whether a loss rests on more than reads that may be stale: those of followers, or a single one of a leader. A stale read
 * can also be the only sign that a write took effect at all.
 */
function isConfirmed(
  { example, had, lacking }: { example: readonly Response[]; had: Response; lacking: readonly Response[] },
  { reigns }: FailureRecords,
): boolean {
  const isChange = ({ isRead }: Response): boolean => !isRead
  const mayLead = (each: Response): boolean => reigns.length === 0 || leadersAt(reigns, each).own !== undefined
  const hasExisted = [...example, had].some(isChange) || mayLead(had)
  return hasExisted && (lacking.some(isChange) || lacking.filter(mayLead).length > 1)
}

/** The reigns that had begun by the end of the failure. That of a responding node may have been recorded just after it. */
function seenBy(responses: readonly Response[], { events, reigns, lastUs }: FailureRecords): Reign[] {
  const lagUs = lagOf(events)
  return reigns.filter(
    ({ node, fromUs }) => fromUs <= lastUs + (responses.some((each) => each.node === node) ? lagUs : 0),
  )
}

interface Clues {
  readonly responses: readonly Response[]
  readonly loss: Loss | undefined
  /** The anomaly proves that the value is gone. Otherwise the read that lacked it may only have been stale. */
  readonly isLost: boolean
  /** A broken rule is known, so mere nearness in time is not worth a sentence. */
  readonly isExplained: boolean
}

/** The best explanation of the responses. */
function nodeFacts({ responses, loss, isLost, isExplained }: Clues, records: FailureRecords): Fact[] {
  const about = (find: (response: Response, records: FailureRecords) => Fact | undefined): Fact[] =>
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

/** The responses whose nodes may be to blame, with what tells them from the others. */
function blamable(all: readonly Response[], { kind, hasReturned }: { kind: string; hasReturned: boolean }): Response[] {
  const named = all.map((each) => ({ ...each, isOnlyOfFunction: all.filter(({ f }) => f === each.f).length === 1 }))
  // A write whose value returned was not lost, so its node is not to blame for a read that lacked it.
  const reads = named.filter(({ isRead }) => isRead)
  const chosen = hasReturned && reads.length > 0 ? reads : chosenOf(named, kind)
  return chosen.map((each) => ({ ...each, isOnlyOfNode: chosen.filter(({ node }) => node === each.node).length === 1 }))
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

/** The removal of the node, or else its own last change or that of any node shortly before this time. */
function memberChange({ node, timeUs }: Pick<Response, 'node' | 'timeUs'>, timeline: Timeline): Fact | undefined {
  // A member list that breaks a rule is recorded as a change too, and is not its own cause.
  const changes = lastChanges(timeline, timeUs - 1)
  const recent = changes.filter((each) => timeUs - each.timeUs <= changeNearUs)
  const change =
    changes.find((each) => each.node === node && each.what === 'removed') ??
    recent.find((each) => each.node === node) ??
    recent.at(-1)
  return change && { type: 'member-change', change, atUs: timeUs }
}

function withoutFaults(faults: readonly FaultEvidence[], untilUs: number): Fact | undefined {
  const hasBegun = faults.some(({ beganUs = untilUs }) => beganUs < untilUs)
  return hasBegun ? undefined : { type: 'no-fault', hasLaterFaults: faults.length > 0 }
}
