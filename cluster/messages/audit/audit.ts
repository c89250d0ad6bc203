/**
 * Audits Raft from the messages between the nodes of any store, while the run goes on. `cluster.ts` says what the order
 * of messages proves, and `assumptions/` when a rule switches itself off.
 */

import {
  type AuditSettings,
  type MessageKind,
  type MessageRule,
  messageRules,
} from '../../interfaces/audit-settings.ts'
import type { BrokenInvariant, NodeId, QuotedLine, Reading } from '../../interfaces/system.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import { datedUs, type Gap, type WireListener, type WireMessage } from '../../interfaces/wire.ts'
import { CallTimeouts, type SeenTimeouts } from '../../messages/raft/call-timeouts.ts'
import { typeOfEntry } from '../../messages/raft/facts.ts'
import { Participants } from '../../messages/raft/participants.ts'
import { none, termOf } from '../../messages/raft/positions.ts'
import { type KindSummary, type RaftMessage, RaftReader } from '../../messages/raft/reader.ts'
import { type SeenSituation, Situations } from '../../messages/raft/situations.ts'
import { Adviser } from './advice/adviser.ts'
import { type BlindSpot, blindness, blindSpots, uncertainty } from './advice/blind-spots.ts'
import { Samples } from './advice/samples.ts'
import { type ConfirmedField, confirmedFields } from './assumptions/confirmed-fields.ts'
import { Cluster, type Suspicion } from './cluster.ts'
import { Contents } from './contents.ts'
import { Events } from './events.ts'
import { Followers } from './followers.ts'
import { acknowledgementDelivered, leaderSent } from './leaders.ts'
import { OpenRequests } from './open-requests.ts'
import { quoteEntries } from './quote.ts'
import { Reached, type ReachedCounts } from './reached.ts'
import type { Replication } from './replication.ts'
import { type Assumption, assumptionsOf, factsOf, rules } from './rules/rules.ts'
import { Snapshots } from './snapshots.ts'
import { checkRequestTerm } from './terms.ts'
import { Understanding } from './understanding.ts'
import { grantDelivered, refusalDelivered, voteReplied, voteRequestDelivered, voteRequested } from './votes.ts'

export interface MessageAuditResult {
  /** The first violation of each rule, in order of time. */
  readonly broken: readonly BrokenInvariant[]
  readonly readings: readonly Reading[]
  /** The rules that were not checked in full, by reason. */
  readonly switchedOff: readonly BlindSpot[]
  /** The rules in `audit.skip`. */
  readonly skipped?: readonly MessageRule[]
  /** The number of messages, and of those that were read as Raft. */
  readonly messages: number
  readonly understood: number
  /** By kind of message: the path of the field with each role. */
  readonly mapping: Readonly<Record<string, KindSummary['fields']>>
  /** The roles for which the definition names a field that no message had. */
  readonly unseenRoles: readonly string[]
  /** Absent if the appends and their replies were not understood. */
  readonly reached?: ReachedCounts
  /** Absent like `reached`, and if messages are missing. */
  readonly situations?: readonly SeenSituation[]
  /** Absent like `situations`. */
  readonly timeouts?: SeenTimeouts
  /** For how long the nodes granted or refused votes. Present only if it is certain that they sent nothing else. */
  readonly leaderlessVotingMs?: number
}

/** Is called at once. A later message may still show that an assumption was wrong. */
export type OnSuspicion = (suspicion: {
  timeUs: number
  rule: MessageRule
  quoted: readonly WireMessage[]
  isProven: boolean
}) => void

export class MessageAudit implements WireListener {
  readonly reader: RaftReader
  readonly participants: Participants
  readonly #settings: AuditSettings
  readonly #cluster = new Cluster((suspicion) => this.#suspect(suspicion))
  readonly #snapshots = new Snapshots(this.#cluster)
  readonly #reached = new Reached(this.#cluster)
  readonly #followers = new Followers(this.#cluster, this.#snapshots, this.#reached)
  readonly #contents = new Contents(this.#cluster)
  readonly #openRequests = new OpenRequests(this.#cluster)
  /** The first one of each rule and its assumptions. An exemption for it holds for all later ones. */
  readonly #suspicions = new Map<string, Suspicion>()
  readonly #listeners: OnSuspicion[] = []
  readonly #understanding: Understanding
  readonly #events: Events
  readonly #situations = new Situations()
  readonly #timeouts = new CallTimeouts()
  readonly #samples = new Samples()
  /** Why the first messages that are missing were not decoded, as a clause. */
  #explainedGap: Gap | undefined
  /** The highest index of an entry that changes the members. */
  #configurationIndex = none
  /** When the first and the last vote was granted or refused. */
  #voting: { readonly fromUs: number; readonly toUs: number } | undefined

  constructor(settings: AuditSettings = {}) {
    this.#settings = settings
    for (const role of Object.keys(settings.fields ?? {})) this.#cluster.assumptions.stated.add(role)
    this.reader = new RaftReader(settings)
    this.participants = new Participants(this.reader)
    this.#understanding = new Understanding(this.#cluster, this.reader, settings)
    this.#events = new Events(this.#cluster, settings, (node) => this.#followers.wiped(node))
  }

  subscribe(listener: OnSuspicion): void {
    this.#listeners.push(listener)
  }

  observe(event: SystemEvent): void {
    this.#events.observe(event)
    this.#situations.observe(event)
    this.#timeouts.observe(event)
    if (event.type === 'trace' && event.event.type === 'role') this.#understanding.inGroup('event', event.event.group)
  }

  /** The keys of the clients show which part of an entry is its command. */
  keyUsed(key: string): void {
    this.#contents.keyUsed(key)
  }

  gap(gap: Gap): void {
    const { detail, from, isOtherProtocol, to, timeUs } = gap
    const { assumptions } = this.#cluster
    const failedAssumption = {
      why: `messages between ${from} and ${to} are missing`,
      commonWhy: 'messages between two nodes are missing',
      fromUs: timeUs,
    }
    if (detail !== undefined) this.#explainedGap ??= gap
    this.#understanding.missed()
    this.participants.gap(gap)
    if (!isOtherProtocol) assumptions.end('capture', failedAssumption)
    else if (timeUs < (assumptions.otherProtocol?.fromUs ?? Infinity)) assumptions.otherProtocol = failedAssumption
  }

  sent(wire: WireMessage): void {
    const cluster = this.#cluster
    this.#events.reach(wire.sentUs)
    const message = this.#understanding.sent(this.reader.read(wire))
    const { kind, fields } = message
    this.participants.sent(wire)
    this.#situations.sent(message)
    this.#timeouts.sent(message)
    if (!wire.library) this.#samples.sent(message)
    // A message from before a wipe does not bind the new node. Its delivery still exempts its receiver.
    if (cluster.node(wire.from).isFromBeforeWipe(message)) return
    cluster.hints.sent(message, cluster.members.isSettled(wire.from))
    if (kind === 'other') return
    if (kind === 'vote') this.#mayEnter(wire.from, message)
    const asked = kind.endsWith('-reply') ? this.#openRequests.replied(message) : undefined
    if (asked) checkRequestTerm(cluster, message, asked)
    if (kind === 'vote-reply' || kind === 'pre-vote-reply') {
      if (message.isYes !== undefined && (wire.status ?? 0) < 400)
        this.#voting = { fromUs: this.#voting?.fromUs ?? wire.sentUs, toUs: wire.sentUs }
      return voteReplied(cluster, message, asked)
    }
    if (kind === 'append-reply') return this.#followers.replied(message, asked)
    if (kind === 'snapshot-reply') this.#snapshots.replied(message)
    const term = cluster.term(fields.term)
    if (term === undefined) return
    if (kind === 'vote' || kind === 'pre-vote') voteRequested(cluster, message, term)
    if (kind === 'vote') this.#snapshots.voteRequested(message)
    if (kind === 'append') {
      this.#appended(message)
      this.#reached.holds(wire.from, message)
    }
    if (kind === 'append' || kind === 'snapshot') leaderSent(cluster, message, term)
    if (kind === 'append') this.#contents.sent(message)
  }

  abandoned(wire: WireMessage, timeUs: number): void {
    const message = this.reader.read(wire)
    this.#situations.abandoned(message)
    this.#timeouts.abandoned(message, timeUs)
  }

  delivered(wire: WireMessage, timeUs: number): void {
    const cluster = this.#cluster
    this.#events.reach(timeUs)
    const message = this.reader.read(wire)
    const node = cluster.node(wire.to)
    this.#openRequests.delivered(message)
    if ((message.deliveredUs ?? none) > node.wipedUs) return
    message.deliveredUs = timeUs
    this.#reached.delivered(message)
    this.#situations.delivered(message, timeUs)
    const { fields, kind, isYes } = message
    const mayHideCommit = kind === 'other' || (kind === 'heartbeat' && fields.otherNumber !== undefined)
    const hidden = mayHideCommit ? cluster.node(wire.from).knownCommit : none
    node.knownCommit = Math.max(node.knownCommit, hidden, fields.commit ?? none, fields.otherCommit ?? none)
    if (!kind.startsWith('pre-vote')) this.#mayEnter(wire.to, message)
    if (message.isOpaque) return this.#opaqueDelivered(message)
    if (kind === 'vote-reply' && isYes !== false) return grantDelivered(cluster, message)
    if (kind === 'vote-reply') return refusalDelivered(cluster, message)
    if (acknowledging.has(kind) && isYes !== false) return acknowledgementDelivered(cluster, message)
    const term = kind === 'other' ? undefined : cluster.term(fields.term)
    if (term === undefined) return
    if (kind === 'vote') voteRequestDelivered(message, term)
    if (kind === 'append' || kind === 'snapshot') this.#followers.delivered(message, term, timeUs)
  }

  /** The first rule whose violation is proven by now. */
  brokenRule(): MessageRule | undefined {
    if (this.#suspicions.size > 0) this.#review()
    return [...this.#suspicions.values()].find((suspicion) => this.#isProven(suspicion))?.rule
  }

  /** `startUs` becomes time 0. */
  result(startUs = 0): MessageAuditResult {
    const { assumptions, hints, members } = this.#cluster
    const quote = (message: RaftMessage, indexes: readonly number[] = []): QuotedLine => ({
      ...quoteEntries(message, indexes),
      timeUs: datedUs(message.wire) - startUs,
    })
    this.#review()
    const kinds = this.reader.summary()
    const proven = [...this.#suspicions.values()].filter((suspicion) => this.#isProven(suspicion))
    const broken = proven
      .filter((suspicion) => proven.find(({ rule }) => rule === suspicion.rule) === suspicion)
      .map((suspicion) => ({
        name: rules[suspicion.rule].invariant,
        ...factsOf(suspicion),
        node: suspicion.node,
        timeUs: brokenUs(suspicion) - startUs,
        lines: suspicion.quoted.map((message) => quote(message, suspicion.indexes)),
      }))
    const messages = kinds.reduce((sum, { count }) => sum + count, 0)
    const understood = messages - (kinds.find(({ kind }) => kind === 'other')?.count ?? 0)
    const checked = messageRules.filter((rule) => !this.#settings.skip?.includes(rule))
    const adviser = new Adviser(this.#settings, this.reader, this.#samples.all())
    const spots =
      understood > 0
        ? [
            ...blindSpots(assumptions, checked, this.reader, adviser),
            ...uncertainty(assumptions, checked, members.uncertain),
          ]
        : [blindness(checked, this.reader, adviser, this.#explainedGap)]
    const switchedOff = spots.map((spot) => ({
      ...spot,
      ...(spot.fromUs !== undefined && { fromUs: spot.fromUs - startUs }),
      ...(spot.toUs !== undefined && { toUs: spot.toUs - startUs }),
    }))
    const isMisleading = (hint: string): boolean =>
      assumptions.failedAt(Number.POSITIVE_INFINITY, ['one-group', 'terms', ...(neededByHints[hint] ?? [])]) !==
        undefined || broken.some(({ rule }) => rule === provenForms[hint])
    const readings = hints.readings(quote).filter(({ name }) => !isMisleading(name))
    const mapping = Object.fromEntries(kinds.map(({ kind, fields }) => [kind, fields]))
    const given = Object.entries(this.#settings.fields ?? {}).flatMap(([role, names]) => (names === false ? [] : role))
    const seenRoles = assumptions.habits.isLibrary ? given : this.reader.givenRolesSeen()
    const unseenRoles = given.filter((role) => !seenRoles.includes(role))
    const isComplete = assumptions.failedAt(Number.POSITIVE_INFINITY, ['capture']) === undefined
    const isCounted =
      assumptions.failedAt(startUs, ['one-group', 'terms', 'positions', 'acknowledgements']) === undefined
    const voting = isComplete && kinds.every(({ kind }) => kind.includes('vote')) && this.#voting
    return {
      broken,
      readings,
      switchedOff,
      ...(this.#settings.skip?.length && { skipped: this.#settings.skip }),
      messages,
      understood,
      mapping,
      unseenRoles,
      ...(voting && { leaderlessVotingMs: (voting.toUs - voting.fromUs) / 1000 }),
      ...(isCounted && { reached: { ...this.#reached.counts } }),
      ...(isCounted &&
        isComplete && { situations: this.#situations.seen(startUs), timeouts: this.#timeouts.seen(startUs) }),
    }
  }

  /** The fields that the rules read, and whether the messages so far have confirmed them. A healthy cluster is enough for that. */
  confirmedFields(): ConfirmedField[] {
    this.#review()
    return confirmedFields(this.#cluster.assumptions, this.reader.summary())
  }

  /** The nodes that have asked for a vote so far. */
  candidates(): NodeId[] {
    const parts = [...this.#cluster.terms.values()].flatMap((term) => [...term.parts])
    const candidates = parts.flatMap(([node, { hasCampaigned }]) => (hasCampaigned ? node : []))
    return [...new Set(candidates)]
  }

  /** `undefined` if the latest leader has no acknowledgement that was understood. */
  replication(): Replication | undefined {
    const { terms } = this.#cluster
    const term = terms.get(Math.max(...[...terms.values()].map(({ leader }) => leader?.term ?? none)))
    if (term?.leader === undefined) return undefined
    const indexes = [...term.parts].flatMap(([node, part]) =>
      part.acknowledgements.slice(-1).map(({ index }) => [node, index] as const),
    )
    return indexes.length === 0 ? undefined : { leader: term.leader.node, acknowledged: new Map(indexes) }
  }

  /** The nodes that have come nearer to the committed entries since this time. Empty if a commit did not wait for them. */
  catchingUp(sinceUs: number): NodeId[] {
    if (this.#cluster.committedUs > sinceUs) return []
    return this.#cluster.nodeIds.filter((id) => this.#cluster.catchUpOf(id).lastStepUs > sinceUs)
  }

  #review(): void {
    this.#understanding.review([...this.#suspicions.values()].flatMap(({ quoted }) => quoted))
  }

  /** Sorts messages by time, and puts the request of each reply right before it. */
  #withRequests(quoted: readonly RaftMessage[]): RaftMessage[] {
    const requestOf = ({ request, wire }: RaftMessage) => request ?? this.#cluster.likelyRequests.get(wire)
    const others = quoted.filter((message) => !quoted.some((reply) => requestOf(reply) === message))
    return [...new Set(others.sort((a, b) => a.wire.id - b.wire.id).flatMap((each) => [requestOf(each) ?? each, each]))]
  }

  #mayEnter(id: string, { fields: { term = none } }: RaftMessage): void {
    const node = this.#cluster.node(id)
    node.highestTerm = Math.max(node.highestTerm, term)
  }

  #suspect(suspicion: Suspicion): void {
    const { assumes, rule, timeUs } = suspicion
    const key = `${rule} ${assumes}`
    if (this.#suspicions.has(key) || this.#settings.skip?.includes(rule)) return
    const quoted = this.#withRequests(suspicion.quoted)
    this.#suspicions.set(key, { ...suspicion, quoted })
    this.#review()
    const isProven = this.#isProven(suspicion)
    for (const listener of this.#listeners) listener({ timeUs, rule, quoted: quoted.map(({ wire }) => wire), isProven })
  }

  #isProven({ assumes, rule, timeUs }: Suspicion): boolean {
    return this.#cluster.assumptions.failedAt(timeUs, [...assumptionsOf(rule), ...assumes]) === undefined
  }

  /** A message that was not understood may be a vote, an acknowledgement or a snapshot, so it counts as any of these. */
  #opaqueDelivered(message: RaftMessage): void {
    const cluster = this.#cluster
    const { from, to } = message.wire
    grantDelivered(cluster, message)
    acknowledgementDelivered(cluster, message)
    const sender = cluster.node(from)
    const node = cluster.node(to)
    const number = termOf(message) ?? Math.max(sender.promises.at(-1)?.term ?? none, ...cluster.terms.keys())
    node.anyEntriesUpToTerm = Math.max(node.anyEntriesUpToTerm, number)
    node.lastSnapshotUs = message.deliveredUs ?? none
    const term = cluster.term(number)
    // A leader's message may carry any part of its log.
    if (term && (term.leader?.node ?? from) === from) {
      term.of(to).covered = Number.POSITIVE_INFINITY
      term.of(to).reach.confirm(Number.POSITIVE_INFINITY)
    }
    for (const { parts } of cluster.terms.values()) parts.get(to)?.reach.otherDelivered()
  }

  #appended({ fields: { entries = [], prevIndex = 0, term = none }, wire }: RaftMessage): void {
    const { assumptions, firstFaultUs, members } = this.#cluster
    members.highestIndex = Math.max(members.highestIndex, prevIndex + entries.length)
    if (prevIndex + entries.length <= this.#configurationIndex) return
    const at = entries.findLastIndex((entry) => changesMembers.test(typeOfEntry(entry)))
    if (at < 0 || prevIndex + 1 + at <= this.#configurationIndex) return
    this.#configurationIndex = prevIndex + 1 + at
    // Before the first fault, such entries build the cluster. Later, the store may be removing a node by itself,
    // unless a requested change is under way.
    if (wire.sentUs > firstFaultUs && members.heldBy(wire.from, term).isCertain)
      assumptions.end('members', { why: 'the members changed', fromUs: wire.sentUs })
  }
}

/** A message that a partition has delayed may reveal a violation long after it happened. */
function brokenUs({ quoted, timeUs }: Suspicion): number {
  const wires = quoted.map(({ wire }) => wire)
  return wires.some(({ delayedSinceUs }) => delayedSinceUs !== undefined) ? Math.max(...wires.map(datedUs)) : timeUs
}

/** Besides `one-group` and `terms`, which all hints need. */
const neededByHints: Readonly<Record<string, readonly Assumption[]>> = {
  'commit-lags': ['positions', 'commits'],
  'refused-old-position': ['positions'],
  'reply-fits-no-request': ['positions'],
  'two-entries-at-one-index': ['positions'],
  'candidate-voted-for-another': ['real-votes'],
}
/** The rules whose violation makes a hint redundant. */
const provenForms: Readonly<Record<string, MessageRule>> = {
  'refused-old-position': 'acknowledged-entry-forgotten',
  'two-entries-at-one-index': 'leader-contradicts-itself',
  'reply-term-behind': 'term-went-back',
  'refused-after-snapshot': 'acknowledged-snapshot-refused',
}
/** A follower may report its position in its own heartbeats. */
const acknowledging = new Set<MessageKind>(['heartbeat', 'append-reply', 'snapshot-reply', 'heartbeat-reply'])
const changesMembers = /conf|member|peer|voter|server/i
