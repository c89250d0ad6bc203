/**
 * Audits Raft from the messages between the nodes of any store, while the run goes on. `cluster.ts` says what the order
 * of messages proves, and `assumptions.ts` when a rule switches itself off.
 */
import { type KindSummary, type RaftMessage, RaftReader } from '../../messages/raft/reader.ts'
import type { Gap, WireListener, WireMessage } from '../../messages/wire.ts'
import { type AuditSettings, type MessageKind, type MessageRule, messageRules } from '../../system/audit-settings.ts'
import type { BrokenInvariant, QuotedLine, Reading, SystemEvent } from '../../system/system.ts'
import { rules } from '../rules.ts'
import { assumptionsOf, type Doubt } from './assumptions.ts'
import { Cluster, none, pushRecent, type Suspicion, termOf } from './cluster.ts'
import { Followers } from './followers.ts'
import { acknowledgementDelivered, leaderSent, typeOfEntry } from './leaders.ts'
import { quoteOf } from './quote.ts'
import { grantDelivered, voteReplied, voteRequestDelivered, voteRequested } from './votes.ts'

export interface MessageAuditResult {
  /** The first violation of each rule, in order of time. */
  readonly broken: readonly BrokenInvariant[]
  readonly readings: readonly Reading[]
  /** The rules that were off for the whole run or from some time on, by reason. */
  readonly switchedOff: readonly (Doubt & { readonly rules: readonly MessageRule[] })[]
  /** The number of messages, and of those that were read as Raft. */
  readonly messages: number
  readonly understood: number
  /** By kind of message: the path of the field with each role. */
  readonly mapping: Readonly<Record<string, KindSummary['fields']>>
  /** The roles for which the definition names a field that no message had. */
  readonly unseenRoles: readonly string[]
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
  readonly #settings: AuditSettings
  readonly #cluster = new Cluster((suspicion) => this.#suspect(suspicion))
  readonly #followers = new Followers(this.#cluster)
  /** The first one of each rule and its assumptions. An excuse for it holds for all later ones. */
  readonly #suspicions = new Map<string, Suspicion>()
  readonly #listeners: OnSuspicion[] = []
  /** What tells Raft groups apart: the group in messages and in events, and the path of appends on each link. */
  readonly #groups = new Map<string, string>()
  #firstFaultUs = Number.POSITIVE_INFINITY
  /** The highest index of an entry that changes the members. */
  #configurationIndex = none

  constructor(settings: AuditSettings = {}) {
    this.#settings = settings
    this.reader = new RaftReader(settings)
  }

  subscribe(listener: OnSuspicion): void {
    this.#listeners.push(listener)
  }

  /** Events may be ahead of the messages, so only their times count. */
  observe(event: SystemEvent): void {
    const { assumptions } = this.#cluster
    const from = (why: string): Doubt => ({ why, fromUs: event.timeUs })
    if (event.type === 'node-started') pushRecent(this.#cluster.node(event.node).startsUs, event.timeUs, 16)
    if (event.type === 'node-dead' || event.type === 'node-paused' || event.type === 'link-cut')
      this.#firstFaultUs = Math.min(this.#firstFaultUs, event.timeUs)
    if (event.type === 'node-dead' && this.#settings.durable === false)
      assumptions.end('storage', from(`${event.node} lost its state, which it keeps only in memory`))
    if (event.type === 'member') {
      assumptions.end('members', from('the members changed'))
      if (event.state === 'wiped') assumptions.end('storage', from(`${event.node} was wiped`))
    }
    if (event.type === 'disk-broken' && event.how !== 'slow') {
      if (event.how === 'flip' || event.how === 'truncate')
        assumptions.end('storage', from(`a fault damaged a file of ${event.node}`))
      else assumptions.end('disks', from(`the disk of ${event.node} failed`))
    }
    if (event.type === 'trace' && event.event.type === 'role') this.#inGroup('event', event.event.group)
  }

  gap({ from, to, timeUs }: Gap): void {
    this.#cluster.assumptions.end('capture', { why: `messages between ${from} and ${to} are missing`, fromUs: timeUs })
  }

  sent(wire: WireMessage): void {
    const cluster = this.#cluster
    const message = this.reader.read(wire)
    const { kind, fields } = message
    cluster.hints.sent(message)
    if (kind === 'other') return
    this.#inGroup('field', fields.group)
    if (kind === 'vote-reply' || kind === 'pre-vote-reply') return voteReplied(cluster, message)
    if (kind === 'append-reply') return this.#followers.replied(message)
    const term = cluster.term(fields.term)
    if (term === undefined) return
    if (kind === 'vote' || kind === 'pre-vote') voteRequested(cluster, message, term)
    if (kind === 'append') this.#appended(message)
    if (kind === 'append' || kind === 'snapshot') leaderSent(cluster, message, term)
  }

  delivered(wire: WireMessage, timeUs: number): void {
    const cluster = this.#cluster
    const message = this.reader.read(wire)
    if (message.deliveredUs !== undefined) return
    message.deliveredUs = timeUs
    const { fields, kind, isYes } = message
    const node = cluster.node(wire.to)
    const told =
      kind === 'other'
        ? cluster.node(wire.from).knownCommit
        : Math.max(fields.commit ?? none, fields.otherCommit ?? none)
    node.knownCommit = Math.max(node.knownCommit, told)
    if (message.isOpaque) return this.#opaqueDelivered(message)
    if (kind === 'vote-reply' && isYes !== false) return grantDelivered(cluster, message)
    if (acknowledging.has(kind) && isYes !== false) return acknowledgementDelivered(cluster, message)
    const term = kind === 'other' ? undefined : cluster.term(fields.term)
    if (term === undefined) return
    if (kind === 'vote') voteRequestDelivered(message, term)
    if (kind === 'append' || kind === 'snapshot') this.#followers.delivered(message, term, timeUs)
  }

  /** `startUs` becomes time 0. */
  result(startUs = 0): MessageAuditResult {
    const quote = ({ wire }: RaftMessage): QuotedLine => ({ ...quoteOf(wire), timeUs: wire.sentUs - startUs })
    const proven = [...this.#suspicions.values()].filter((suspicion) => this.#isProven(suspicion))
    const broken = proven
      .filter((suspicion) => proven.find(({ rule }) => rule === suspicion.rule) === suspicion)
      .map(({ assumes: _assumes, quoted, timeUs, ...facts }) => ({
        ...{ name: rules[facts.rule].invariant, ...facts },
        ...{ timeUs: timeUs - startUs, lines: quoted.toSorted((a, b) => a.wire.id - b.wire.id).map(quote) },
      }))
    const doubts = this.#checkedRules().flatMap((rule) => {
      const doubt = this.#cluster.assumptions.doubtAt(Number.POSITIVE_INFINITY, assumptionsOf(rule))
      return doubt ? { rule, ...doubt } : []
    })
    const switchedOff = [...Map.groupBy(doubts, ({ why }) => why)].map(([why, all]) => {
      const fromUs = all[0]?.fromUs
      return { why, ...(fromUs !== undefined && { fromUs: fromUs - startUs }), rules: all.map(({ rule }) => rule) }
    })
    const kinds = this.reader.summary()
    const messages = kinds.reduce((sum, { count }) => sum + count, 0)
    const understood = messages - (kinds.find(({ kind }) => kind === 'other')?.count ?? 0)
    const isProven = (hint: string) =>
      hint === 'refused-old-position' && broken.some(({ rule }) => rule === 'acknowledged-entry-forgotten')
    const readings = this.#groups.has(several)
      ? []
      : this.#cluster.hints.readings(quote).filter(({ name }) => !isProven(name))
    const mapping = Object.fromEntries(kinds.map(({ kind, fields }) => [kind, fields]))
    const given = Object.entries(this.#settings.fields ?? {}).flatMap(([role, names]) => (names === false ? [] : role))
    const unseenRoles = given.filter((role) => !this.reader.givenRolesSeen().includes(role))
    return { broken, readings, switchedOff, messages, understood, mapping, unseenRoles }
  }

  #checkedRules(): readonly MessageRule[] {
    return messageRules.filter((rule) => !this.#settings.skip?.includes(rule))
  }

  #suspect(suspicion: Suspicion): void {
    const { assumes, quoted, rule, timeUs } = suspicion
    const key = `${rule} ${assumes}`
    if (this.#suspicions.has(key) || this.#settings.skip?.includes(rule)) return
    this.#suspicions.set(key, suspicion)
    const isProven = this.#isProven(suspicion)
    for (const listener of this.#listeners) listener({ timeUs, rule, quoted: quoted.map(({ wire }) => wire), isProven })
  }

  #isProven({ assumes, rule, timeUs }: Suspicion): boolean {
    return this.#cluster.assumptions.doubtAt(timeUs, [...assumptionsOf(rule), ...assumes]) === undefined
  }

  /** A message that was not understood may be a vote, an acknowledgement or a snapshot, so it excuses all of these. */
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
    if (term && (term.leader?.node ?? from) === from) term.of(to).covered = Number.POSITIVE_INFINITY
  }

  #appended({ fields: { entries = [], prevIndex = 0 }, wire }: RaftMessage): void {
    if (wire.path !== undefined && entries.length > 0)
      this.#inGroup(`${wire.from} ${wire.to}`, wire.path.split('?', 1)[0])
    if (prevIndex + entries.length <= this.#configurationIndex) return
    const at = entries.findLastIndex((entry) => changesMembers.test(typeOfEntry(entry)))
    if (at < 0 || prevIndex + 1 + at <= this.#configurationIndex) return
    this.#configurationIndex = prevIndex + 1 + at
    // Before the first fault, such entries build the cluster. Later, the store may be removing a node by itself.
    if (wire.sentUs > this.#firstFaultUs)
      this.#cluster.assumptions.end('members', { why: 'the members changed', fromUs: wire.sentUs })
  }

  #inGroup(source: string, group: string | undefined): void {
    if (group === undefined) return
    const known = this.#groups.get(source)
    if (known === undefined) this.#groups.set(source, group)
    else if (known !== group && !this.#groups.has(several)) {
      this.#groups.set(several, group)
      this.#cluster.assumptions.end('one-group', {
        why: `the nodes run several Raft groups, such as ${known} and ${group}`,
      })
    }
  }
}

const acknowledging = new Set<MessageKind>(['append-reply', 'snapshot-reply', 'heartbeat-reply'])
const changesMembers = /conf|member|peer|voter|server/i
const several = ''
