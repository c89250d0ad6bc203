/**
 * Watches for signs that messages were misread or read only in part, and ends the assumptions that this breaks. The reader
 * judges each message alone. These checks compare it with the rest of the traffic.
 */

import { type AuditSettings, type MessageKind, messageRules } from '../../interfaces/audit-settings.ts'
import { hasFlag, unreadParts } from '../../messages/raft/kinds.ts'
import { hasSnapshot, none, termOf } from '../../messages/raft/positions.ts'
import type { RaftMessage, RaftReader } from '../../messages/raft/reader.ts'
import { wholeNumber } from '../../messages/raft/roles.ts'
import { Groups } from './assumptions/groups.ts'
import type { Cluster } from './cluster.ts'
import { differs } from './contents.ts'
import type { Position } from './leader-log.ts'
import { majorityOf } from './rules/elections.ts'

/** The unread parts of the first message of a kind. */
interface Outline {
  readonly first: RaftMessage
  readonly parts: readonly string[]
}

const maxForms = 100

export class Understanding {
  readonly #cluster: Cluster
  readonly #reader: RaftReader
  /** Absent if the definition says that there is only one group. */
  readonly #groups: Groups | undefined
  /** The first value of each thing that one group has only once. */
  readonly #firstValues = new Map<string, string>()
  readonly #leaderForms = new Set<string>()
  readonly #outlines = new Map<MessageKind, Outline>()
  /** By kind: how the first reply that said yes was sent. */
  readonly #firstYes = new Map<MessageKind, RaftMessage>()
  /** By receiver: where its last append would end if the items were lists of entries, if that is further. */
  readonly #unpackedEnds = new Map<string, number | undefined>()
  #hasShortList = false
  /** By link: the last append with entries, until a later one has been compared with it. */
  readonly #lastAppends = new Map<string, RaftMessage['fields']>()
  /** By sender: where its last append with falling terms would end if it listed the newest entry first. */
  readonly #reversedEnds = new Map<string, Position>()
  /** The nodes whose first vote request in the first term came after they had followed its leader. */
  readonly #lateCandidates = new Set<string>()

  constructor(cluster: Cluster, reader: RaftReader, { fields }: AuditSettings) {
    this.#cluster = cluster
    this.#reader = reader
    this.#groups = fields?.group === false ? undefined : new Groups(reader)
  }

  /** Returns the message, or an opaque one in its place. */
  sent(read: RaftMessage): RaftMessage {
    if (read.wire.library) return this.#ofLibrary(read)
    const message = read.kind === 'append' && !this.#isOfLeader(read) ? this.#reader.retract(read) : read
    const { fields, firstTerm, isOpaque, isYes, kind, wire } = message
    if (isOpaque) this.#opaque(message)
    if (fields.hexadecimal !== undefined && (isOpaque || kind !== 'other')) {
      const why = `the numbers in ${fields.hexadecimal} are not decimal`
      this.#cluster.assumptions.end('terms', { why, fix: { decodes: true } })
    }
    if (kind === 'other') return message
    this.inGroup('field', fields.group)
    this.#groups?.sent(message)
    if (this.#groups && (kind === 'vote' || message.entryTerms.length > 0)) this.#comparePort(message)
    if (kind === 'append') this.#countEntries(message)
    if (kind === 'append') this.#compareOrder(message)
    if (kind === 'append') this.#compareEntries(message)
    this.#compareTerm(message)
    if (kind === 'append' && this.#reader.termPosition?.isMisread)
      this.#cluster.assumptions.end('positions', {
        why: 'the number that was read as the term of an entry does not fit the appends',
        fix: { roles: ['entryTerm'] },
      })
    if (kind === 'vote') this.#voteRequested(message)
    if (!hasSnapshot(message) && (wire.status ?? 200) < 400) this.#compareOutline(message)
    // openraft orders leaders by their term and their node, so a term may have several.
    if (fields.envelope !== '' && /leader_?id$/i.test(fields.envelope))
      this.#cluster.assumptions.end('terms', {
        why: 'the term is a part of the id of its leader, so it may have several leaders',
      })
    if (isYes) this.#saidYes(message)
    // In one group, such a request has only been delayed, and the voters refuse it.
    if (isYes && kind === 'vote-reply' && termOf(message) === firstTerm && this.#lateCandidates.has(wire.to))
      this.#cluster.habits.beginsTwice ||= this.#cluster.terms.get(firstTerm)?.election.votes.has(wire.from) === true
    return message
  }

  inGroup(source: string, group: string | undefined): void {
    const first = group === undefined ? group : this.#firstOf(source, group)
    if (first === group) return
    const commonWhy = 'the nodes run several Raft groups'
    const why = `${commonWhy}, such as ${first} and ${group}`.replaceAll('\n', '/')
    this.#cluster.assumptions.end('one-group', {
      why,
      commonWhy,
      ...(source === 'field' && { fix: { hasOneGroup: true } }),
    })
  }

  /** Any message may be missing from now on. */
  missed(): void {
    this.#groups?.missed()
  }

  /** Brings the assumptions up to date, before suspicions with these messages are judged. */
  review(quoted: readonly RaftMessage[]): void {
    const { habits } = this.#cluster
    habits.groupMark = this.#groups?.mark(quoted)
    habits.rivals = this.#reader.rivals
    const { misfit } = this.#reader.etcdPorts
    if (misfit === undefined) return
    const why = `the messages resemble those of etcd, but ${JSON.stringify(misfit)} has another meaning`
    this.#cluster.assumptions.end('terms', {
      why,
      fix: wholeNumber(misfit) === undefined ? { decodes: true } : { label: misfit },
    })
  }

  /** The message cannot be misread, but a node may run the library once for each of several groups. */
  #ofLibrary(message: RaftMessage): RaftMessage {
    if (message.kind !== 'other') this.#cluster.habits.adoptLibrary()
    if (this.#groups) this.#comparePort(message)
    return message
  }

  /**
   * Followers may send something like an append, such as a forwarded proposal. A form of message therefore proves
   * leadership only after a node has used it that is a leader for another reason.
   */
  #isOfLeader({ entryTerms, fields, label, wire }: RaftMessage): boolean {
    const form = `${nameOf(label.name)} ${fields.prevTerm === undefined}`
    // If each message has all fields, a refusal looks like a heartbeat.
    const mayBeRefusal = hasFlag(fields) && entryTerms.length === 0 && !fields.prevTerm
    if (!mayBeRefusal && (label.isGiven || this.#leaderForms.has(form))) return true
    const term = this.#cluster.terms.get(fields.term ?? none)
    const isClear = !mayBeRefusal && (label.topic !== undefined || fields.type === undefined || entryTerms.length > 0)
    const part = term?.parts.get(wire.from)
    // After a removal this asks too much, which only leaves the message unread.
    const majority = majorityOf(this.#cluster.members.seenVoters.size)
    const hasMajority = part !== undefined && part.grants.size > 0 && part.grants.size + 1 >= majority
    const isElected = isClear ? part?.candidacy !== undefined || this.#leaderForms.size === 0 : hasMajority
    const leads = term?.leader ? term.leader.node === wire.from : isElected
    if (leads && isClear && this.#leaderForms.size < maxForms) this.#leaderForms.add(form)
    return leads
  }

  /** An opaque message of one term exempts its receiver in that term. One that may hold any messages is a gap. */
  #opaque({ fields, label: own, request, wire }: RaftMessage): void {
    const { assumptions } = this.#cluster
    const { name, topic } = request?.label ?? own
    const isSealed = fields.unread.some(({ shape }) => shape === 'sealed')
    const fromUs = wire.sentUs
    const which = name === undefined ? 'some messages' : `the messages ${JSON.stringify(name)}`
    if (fields.messageCount > 1 || (isSealed && fields.term === undefined && topic !== 'snapshot')) {
      this.missed()
      return assumptions.end('capture', { why: `${which} may contain others`, fromUs, fix: { decodes: true } })
    }
    if (topic === 'vote') this.missed()
    if ((request?.fields ?? fields).term === undefined && (fields.prevIndex || fields.match))
      return assumptions.end('capture', { why: `${which} have no term`, fromUs, fix: { roles: ['term'] } })
    const fix = fields.term === undefined && topic ? { roles: ['term'] as const } : { label: name }
    // A few labels are enough for the notes.
    if (assumptions.weakened.size < 8)
      assumptions.weaken(`opaque ${nameOf(name)}`, messageRules, { why: `${which} were not understood`, fromUs, fix })
  }

  /** An unread part that only some messages of a kind have may be a snapshot, packed entries or another message. */
  #compareOutline(message: RaftMessage): void {
    const { fields, kind } = message
    const parts = unreadParts(fields)
    const outline = this.#outlines.get(kind)
    if (outline === undefined) this.#outlines.set(kind, { first: message, parts })
    if (outline === undefined || outline.parts.length + parts.length === 0) return
    const dropped = outline.parts.findLast((part) => !parts.includes(part))
    const part = dropped ?? parts.findLast((each) => !outline.parts.includes(each))
    if (part === undefined) return
    const { label, request, wire } = dropped === undefined ? message : outline.first
    const { isGiven, name, topic } = request?.label ?? label
    if (isGiven) return
    const why = `some messages of the kind ${kind} have the unread part ${part || 'in their body'}`
    this.missed()
    this.#cluster.assumptions.end('capture', {
      why,
      fromUs: wire.sentUs,
      fix: topic ? { label: name, kind: request?.kind ?? kind } : { decodes: true },
    })
  }

  /** An item of `entries` may hold several entries. The leader then continues after entries that it never seemed to send. */
  #countEntries({ fields: { entries = [], prevIndex = 0 }, wire }: RaftMessage): void {
    if (prevIndex === this.#unpackedEnds.get(wire.to)) {
      const why = 'some items of an append seem to hold several entries'
      this.#cluster.assumptions.end('positions', { why, fix: { decodes: true } })
    }
    const lengths = listIn(entries[0]) ? entries.map((item) => listIn(item)?.length ?? 1) : []
    const count = lengths.reduce((sum, length) => sum + length, 0)
    // Commands may be lists too, such as `["set", "x", 1]`. But a run of entries often has only one.
    this.#hasShortList ||= lengths.includes(1)
    this.#unpackedEnds.set(wire.to, this.#hasShortList && count > entries.length ? prevIndex + count : undefined)
  }

  /** Falling terms mean a damaged log, unless the leader then continues after the first entry of the list. */
  #compareOrder({ entryTerms, fields: { prevIndex = 0, prevTerm }, firstTerm, wire }: RaftMessage): void {
    const end = this.#reversedEnds.get(wire.from)
    if (end !== undefined && prevIndex === end.index && prevTerm === end.term) {
      const why = 'appends seem to list their newest entry first'
      this.#cluster.assumptions.end('positions', { why, fix: { decodes: true } })
    }
    const [term = none, last = none] = [entryTerms[0], entryTerms.at(-1)]
    if (term > last && last >= firstTerm)
      this.#reversedEnds.set(wire.from, { index: prevIndex + entryTerms.length, term })
  }

  /** A field is the term if a reply repeats it, an entry has it, or a candidate leads in it or raises it by one. */
  #compareTerm({ entryTerms, fields: { term }, kind, wire }: RaftMessage): void {
    const { habits, terms } = this.#cluster
    if (habits.agreesOnTerm || term === undefined) return
    const part = terms.get(term)?.parts.get(wire.from)
    if (kind.endsWith('-reply'))
      habits.agreesOnTerm = part?.firstRequestUs !== undefined || part?.voteRequests.has(wire.to) === true
    if (kind === 'append') habits.agreesOnTerm = entryTerms.includes(term) || part?.hasCampaigned === true
    if (kind === 'vote') habits.agreesOnTerm = this.#cluster.node(wire.from).campaigned === term - 1
  }

  /**
   * Confirms that the entries of an append begin after its previous index. If one append has the entries 5 to 9, the next
   * one with a higher previous index follows entry 9, or follows entry 7 and repeats 8 and 9. A leader that always sends
   * its whole log does neither.
   */
  #compareEntries(append: RaftMessage): void {
    const { habits } = this.#cluster
    const { entries = [], prevIndex = 0, term } = append.fields
    if (habits.continuations.isProven) return
    const link = `${append.wire.from} ${append.wire.to}`
    const last = this.#lastAppends.get(link)
    const { entries: before = [], prevIndex: start = 0 } = last ?? {}
    const isAhead = last !== undefined && last.term === term && prevIndex > start
    if (isAhead && prevIndex <= start + before.length) {
      const overlap = before.slice(prevIndex - start)
      if (entries.length > 0 || overlap.length === 0) habits.continuations.add(prevIndex, !differs(overlap, entries))
    }
    if (isAhead && (entries.length > 0 || prevIndex >= start + before.length)) this.#lastAppends.delete(link)
    if (entries.length > 0) this.#lastAppends.set(link, append.fields)
    habits.hasLaterEntries ||= entries.length > 0 && prevIndex > 0
  }

  #comparePort({ kind, wire: { port, to } }: RaftMessage): void {
    if (port === undefined || this.#firstOf(`port ${to} ${kind}`, `${port}`) === `${port}`) return
    const got = 'got the same kind of request at two ports, as if the nodes ran several Raft groups'
    this.#cluster.assumptions.end('one-group', {
      why: `${to} ${got}`,
      commonWhy: `a node ${got}`,
      fix: { hasOneGroup: true },
    })
  }

  #voteRequested({ fields, firstTerm, label, wire }: RaftMessage): void {
    const { assumptions, firstFaultUs } = this.#cluster
    const name = nameOf(label.name)
    const first = this.#firstOf(`votes ${wire.from} ${wire.to}`, name)
    if (first !== name && !label.isGiven) {
      const why = `both ${JSON.stringify(first)} and ${JSON.stringify(name)} look like vote requests`
      assumptions.end('real-votes', { why, fix: { label: first, kind: 'pre-vote' } })
    }
    // Groups without any visible mark may show when the second one holds its first election.
    const part = this.#cluster.terms.get(fields.term ?? none)?.parts.get(wire.from)
    const beginsAgain =
      part?.hasFollowed && part.candidacy === undefined && fields.term === firstTerm && (fields.lastTerm ?? 0) <= 0
    if (beginsAgain && this.#groups && wire.sentUs < firstFaultUs) this.#lateCandidates.add(wire.from)
  }

  /** If replies are also sent as requests, a response that says yes may only be a receipt. */
  #saidYes(reply: RaftMessage): void {
    const first = this.#firstYes.get(reply.kind) ?? reply
    if (first === reply) this.#firstYes.set(reply.kind, reply)
    if ((first.wire.path === undefined) === (reply.wire.path === undefined)) return
    const response = first.wire.path === undefined ? first : reply
    if (response.label.topic) return
    const why = 'some replies are responses and others are requests, so the responses may only be receipts'
    this.#cluster.assumptions.end('terms', { why, fix: { decodes: true } })
  }

  #firstOf(key: string, value: string): string {
    const first = this.#firstValues.get(key)
    if (first === undefined) this.#firstValues.set(key, value)
    return first ?? value
  }
}

/** An array without a list in it may be a term that is followed by several commands. */
function listIn(item: unknown): unknown[] | undefined {
  if (typeof item !== 'object' || item === null) return undefined
  return Object.values(item).find(Array.isArray) ?? (Array.isArray(item) ? item.slice(1) : undefined)
}

/** A path may also have the number of a node, a term or a request. */
function nameOf(name = ''): string {
  return name.startsWith('/') ? name.replace(/\/[^/]*\d[^/]*/g, '') : name
}
