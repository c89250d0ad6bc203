/**
 * Reads the messages of any store as those of Raft (figure 2 of the paper). An unclear field stays `undefined`, so that
 * the audit can take the reading that blames no correct store.
 */
import type { FieldRole, MessageKind, RaftMapping } from '../../system/audit-settings.ts'
import { MessageMap } from '../message-map.ts'
import type { WireMessage } from '../wire.ts'
import { FieldFinder, type Fields } from './fields.ts'
import { type Label, Labels, type Topic } from './labels.ts'

export interface RaftMessage {
  readonly wire: WireMessage
  readonly kind: MessageKind
  /** As in the message. A reply may have none. */
  readonly fields: Readonly<Fields>
  /** The request that it responds to, if the transport proves that. */
  readonly request: RaftMessage | undefined
  /** Whether a reply grants or accepts. `undefined` if it may do either. */
  readonly isYes: boolean | undefined
  /** The terms of the entries of an `append`. */
  readonly entryTerms: readonly (number | undefined)[]
  /** A message of the kind `other` that may still carry a vote, an acknowledgement or entries. */
  readonly isOpaque: boolean
  /** When it first reached its receiver. The audit sets this. */
  deliveredUs: number | undefined
}

/** The messages of one kind so far, and the paths of their fields. */
export interface KindSummary {
  readonly kind: MessageKind
  readonly count: number
  readonly fields: Readonly<Partial<Record<FieldRole, string>>>
  readonly example: WireMessage
}

/** What the replies of one topic have shown of the store's habits. */
interface Replies {
  hasYes: boolean
  hasNo: boolean
  /** Replies are sent as separate messages, so the response to a request is only a receipt. */
  areSeparate: boolean
}

interface Seen {
  count: number
  example: WireMessage
  readonly paths: Set<FieldFinder['found'][number]>
}

const requestTopics: Partial<Record<MessageKind, Topic>> = {
  'pre-vote': 'vote',
  vote: 'vote',
  append: 'append',
  snapshot: 'snapshot',
  heartbeat: 'heartbeat',
}
const replyKinds = {
  vote: 'vote-reply',
  append: 'append-reply',
  snapshot: 'snapshot-reply',
  heartbeat: 'heartbeat-reply',
} as const
const noTerms: readonly number[] = []

export class RaftReader {
  readonly #finder: FieldFinder
  readonly #labels: Labels
  readonly #read = new MessageMap<RaftMessage>()
  readonly #seen = new Map<MessageKind, Seen>()
  readonly #replies = { vote: noReplies(), append: noReplies(), snapshot: noReplies(), heartbeat: noReplies() }

  constructor({ fields, kinds }: RaftMapping = {}) {
    this.#finder = new FieldFinder(fields)
    this.#labels = new Labels(kinds)
  }

  /** Messages must be read in the order in which they were sent. Reading one again gives the same result. */
  read(wire: WireMessage): RaftMessage {
    const known = this.#read.get(wire)
    if (known) return known
    const message = this.#interpret(wire, wire.request && this.read(wire.request))
    this.#read.set(wire, message)
    this.#count(message)
    return message
  }

  summary(): KindSummary[] {
    const { entryTermName } = this.#finder
    return [...this.#seen].map(([kind, { count, example, paths }]) => {
      const found = [...paths].flatMap(({ role, text }) => (role === 'otherCommit' ? [] : [[role, text]]))
      const ofEntries = kind === 'append' && entryTermName !== undefined && { entryTerm: entryTermName }
      return { kind, count, example, fields: { ...Object.fromEntries(found), ...ofEntries } }
    })
  }

  /** The roles that a message had under the name that the definition gives. */
  givenRolesSeen(): string[] {
    const paths = [...this.#seen.values()].flatMap(({ paths }) => [...paths])
    const ofEntries = this.#finder.entryTermName === undefined ? [] : ['entryTerm']
    return [...paths.flatMap(({ isGiven, role }) => (isGiven && role ? role : [])), ...ofEntries]
  }

  #interpret(wire: WireMessage, paired: RaftMessage | undefined): RaftMessage {
    const fields = this.#finder.fieldsOf(wire.body)
    const label = this.#labels.of(wire.path, fields.type ?? eventOf(wire.body), fields.envelope)
    // An id that two requests share by chance pairs nothing.
    const request = wire.status === undefined && label.isReply === false && !hasFlag(fields) ? undefined : paired
    const topic = request ? requestTopics[request.kind] : topicOf(label, fields)
    const isReply = request ? true : topic && isReplyBy(label, fields, topic)
    const isReceipt = request && topic && this.#replies[topic].areSeparate && fields.term === undefined
    if (topic === undefined || isReply === undefined || isReceipt || (!isReply && fields.term === undefined)) {
      const isOpaque = !label.isGiven && !isReceipt && mayMatter(label, fields, request)
      return {
        wire,
        kind: 'other',
        fields,
        request,
        isYes: undefined,
        entryTerms: noTerms,
        isOpaque,
        deliveredUs: undefined,
      }
    }
    const isPre = topic === 'vote' && (request ? request.kind === 'pre-vote' : label.isPre || fields.isPre)
    return {
      wire,
      kind: isPre
        ? isReply
          ? 'pre-vote-reply'
          : 'pre-vote'
        : isReply
          ? replyKinds[topic]
          : requestKind(topic, fields),
      fields,
      request,
      isYes: isReply ? this.#isYes(wire, fields, topic, request !== undefined) : undefined,
      entryTerms: fields.entries?.length ? fields.entries.map((entry) => this.#finder.termOfEntry(entry)) : noTerms,
      isOpaque: false,
      deliveredUs: undefined,
    }
  }

  #isYes({ status = 200 }: WireMessage, fields: Fields, topic: Topic, isPaired: boolean): boolean | undefined {
    const replies = this.#replies[topic]
    replies.areSeparate ||= !isPaired
    const granted = topic === 'vote' ? fields.granted : undefined
    const flag = granted ?? fields.success
    const hasTerm = fields.term !== undefined
    // Some encodings omit `false`.
    if (flag === undefined) return replies.hasYes && (hasTerm || status >= 400) ? false : undefined
    replies.hasNo ||= !flag && status < 400
    if (flag && granted === undefined && this.#mayBeReceipt(fields, replies)) return undefined
    replies.hasYes ||= flag
    return flag
  }

  /**
   * Whether `success` in the message that was read last may only say that the request has arrived. It is trusted if the
   * definition names it, or once it has been `false`. `ok` is too vague for that if another field may be the answer.
   */
  #mayBeReceipt({ envelope, mayRefuse, term }: Fields, { hasNo }: Replies): boolean {
    if (term !== undefined && !mayRefuse && envelope === '') return false
    const path = this.#finder.found.find(({ role }) => role === 'success')
    if (path === undefined || path.isGiven) return false
    if (hasNo) return mayRefuse && path.names.at(-1) === 'ok'
    return mayRefuse || term === undefined || path.envelope.length < envelope.length
  }

  #count({ kind, wire, isOpaque }: RaftMessage): void {
    const seen = this.#seen.get(kind) ?? { count: 0, example: wire, paths: new Set() }
    if (seen.count++ === 0) this.#seen.set(kind, seen)
    // The most telling example has the most fields, or may matter although it was not understood.
    const pathsBefore = seen.paths.size
    if (kind !== 'other') for (const path of this.#finder.found) seen.paths.add(path)
    if (isOpaque || seen.paths.size > pathsBefore) seen.example = wire
  }
}

/** Without a label, the fields must be those of exactly one topic. Some stores send all fields in each message. */
function topicOf({ topic, isGiven, isPre }: Label, fields: Fields): Topic | undefined {
  const { commit, entries, granted, lastIndex, lastTerm, prevIndex, snapshotIndex, success, term } = fields
  if (isGiven || topic === 'other') return topic === 'other' ? undefined : topic
  if (term === undefined && !hasFlag(fields)) return undefined
  if (topic === 'heartbeat' && prevIndex !== undefined && !hasFlag(fields)) return 'append'
  if (topic !== undefined) return topic
  const isAppend = prevIndex !== undefined || (entries !== undefined && commit !== undefined)
  const isVote =
    isPre || granted !== undefined || (lastIndex !== undefined && lastTerm !== undefined && !hasFlag(fields))
  if (Number(isAppend) + Number(isVote) + Number(snapshotIndex !== undefined) > 1) return undefined
  if (isAppend || (success !== undefined && fields.match !== undefined)) return 'append'
  // A bare `{ term, success }` may respond to any request.
  return isVote ? 'vote' : snapshotIndex === undefined ? undefined : 'snapshot'
}

/** `undefined` if the message may be a request or a reply. */
function isReplyBy({ isGiven, isReply }: Label, fields: Fields, topic: Topic): boolean | undefined {
  if (isReply || fields.isReply) return true
  if (isGiven) return false
  const { granted, success, prevIndex, lastTerm, entries } = fields
  if (granted || success) return true
  if (!hasFlag(fields)) {
    if (fields.match !== undefined && entries === undefined) return true
    // With omitted zeros, a refusal is only a term.
    const isRequest =
      topic === 'vote' ? lastTerm !== undefined : topic !== 'append' || (entries ?? prevIndex) !== undefined
    return isRequest || isReply === false ? false : undefined
  }
  const hasAllFields = prevIndex !== undefined && lastTerm !== undefined
  return hasAllFields ? (fields.isReply ?? isReply) : true
}

/** Only a leader sends an append, so one that shows nothing of the log is not taken for it. */
function requestKind(topic: Topic, { entries, prevTerm }: Fields): MessageKind {
  return topic === 'append' && entries === undefined && prevTerm === undefined ? 'heartbeat' : topic
}

function hasFlag({ granted, success }: Fields): boolean {
  return granted !== undefined || success !== undefined
}

/** A client's request has no term and no entries. The response to it may name a term, but is no vote or acknowledgement. */
function mayMatter({ topic }: Label, { term, entries }: Fields, request: RaftMessage | undefined): boolean {
  if (topic === 'snapshot' || topic === 'vote' || entries?.length) return true
  return request ? request.isOpaque : term !== undefined && topic !== 'other'
}

/** Socket.IO and similar libraries send `["name", { … }]`. */
function eventOf(body: unknown): string | undefined {
  return Array.isArray(body) && typeof body[0] === 'string' ? body[0] : undefined
}

function noReplies(): Replies {
  return { hasYes: false, hasNo: false, areSeparate: false }
}
