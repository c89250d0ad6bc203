/**
 * Reads the messages of any store as those of Raft (figure 2 of the paper). An unclear field stays `undefined`, so that
 * the audit can take the reading that blames no correct store.
 */
import type { FieldRole, MessageKind, RaftMapping } from '../../interfaces/audit-settings.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { MessageMap } from '../message-map.ts'
import { BareReplies } from './bare-replies.ts'
import { EtcdPorts } from './etcd-ports.ts'
import { FieldFinder, type Fields, type Path, type Rivals } from './fields.ts'
import { contradicts, hasFlag, isReplyBy, mayMatter, requestKind, topicOf } from './kinds.ts'
import { type Label, Labels, type Topic } from './labels.ts'
import { LibraryReader } from './libraries.ts'
import { PlainRequests } from './plain-requests.ts'
import { Roles, rolesOfKind } from './roles.ts'
import { TermPosition } from './term-position.ts'

export interface RaftMessage {
  readonly wire: WireMessage
  readonly kind: MessageKind
  readonly label: Label
  /** As in the message. A reply may have none. */
  readonly fields: Readonly<Fields>
  /** The request that it responds to, if the transport proves that. */
  readonly request: RaftMessage | undefined
  /** Whether a reply grants or accepts. `undefined` if it may do either. */
  readonly isYes: boolean | undefined
  /** The terms of the entries of an `append`. */
  readonly entryTerms: readonly (number | undefined)[]
  /** As in the reader when the message was read. An entry with a lower term is a placeholder. */
  readonly firstTerm: number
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
  /** A field without a role was a number. */
  readonly hasNumbers: boolean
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
  readonly paths: Set<Path>
  hasNumbers: boolean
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
const usualRoles = new Roles()

export class RaftReader {
  readonly #finder: FieldFinder
  readonly #labels: Labels
  readonly #libraries = new LibraryReader()
  readonly #plainRequests = new PlainRequests()
  readonly #bareReplies = new BareReplies<RaftMessage>()
  readonly #read = new MessageMap<RaftMessage>()
  readonly #seen = new Map<MessageKind, Seen>()
  readonly #replies = { vote: noReplies(), append: noReplies(), snapshot: noReplies(), heartbeat: noReplies() }
  /** A pair of the transport has been wrong, as in a mailbox whose responses carry any waiting message. */
  #hasWrongPairs = false
  #firstTerm: number | undefined
  /** The roles that two fields have claimed with different values. */
  readonly rivals = new Map<FieldRole, Rivals['paths']>()
  /** Absent if the definition says where entries have their term. */
  readonly termPosition: TermPosition | undefined
  readonly etcdPorts: EtcdPorts

  constructor({ fields, kinds }: RaftMapping = {}) {
    this.#finder = new FieldFinder(fields)
    this.etcdPorts = new EtcdPorts(fields)
    this.#labels = new Labels(kinds)
    this.termPosition = fields?.entryTerm === undefined ? new TermPosition() : undefined
  }

  /**
   * The lowest term that a leader can have: 1, unless a vote request or the first append of the run has a lower one.
   * Stores use the numbers below it for "no term", so a term 0 means nothing in one store, and is real in another.
   */
  get firstTerm(): number {
    return this.#firstTerm ?? 1
  }

  /** Messages must be read in the order in which they were sent. Reading one again gives the same result. */
  read(wire: WireMessage): RaftMessage {
    const known = this.#read.get(wire)
    if (known) return known
    const request = wire.request && this.read(wire.request)
    const message = wire.library ? this.#ofLibrary(wire, request) : this.#interpret(wire, request)
    this.#read.set(wire, message)
    this.#count(message)
    if (!wire.library) this.#bareReplies.sent(message)
    return message
  }

  /** Withdraws the kind of a message that does not fit its sender. */
  retract(message: RaftMessage): RaftMessage {
    const other: RaftMessage = { ...message, kind: 'other', isOpaque: true }
    const seen = this.#seen.get(message.kind)
    if (seen && --seen.count === 0) this.#seen.delete(message.kind)
    this.#read.set(message.wire, other)
    this.#count(other)
    return other
  }

  summary(): KindSummary[] {
    const position = this.termPosition?.isFound ? String(this.termPosition.position) : undefined
    const { entryTermName = position } = this.#finder
    return [...this.#seen].map(([kind, { count, example, paths, hasNumbers }]) => {
      const found = [...paths].flatMap((path) => (path.role === undefined ? [] : [[roleIn(kind, path), path.text]]))
      const ofEntries = kind === 'append' && entryTermName !== undefined && { entryTerm: entryTermName }
      const ofTable = this.#libraries.paths.get(kind) ?? this.etcdPorts.paths.get(kind)
      const fields = { ...Object.fromEntries(found), ...ofEntries, ...ofTable }
      return { kind, count, example, hasNumbers, fields }
    })
  }

  /** The roles that a message had under the name that the definition gives. */
  givenRolesSeen(): string[] {
    const paths = [...this.#seen.values()].flatMap(({ paths }) => [...paths])
    const ofEntries = this.#finder.entryTermName === undefined ? [] : ['entryTerm']
    return [...paths.flatMap(({ isGiven, role }) => (isGiven && role ? role : [])), ...ofEntries]
  }

  #ofLibrary(wire: WireMessage, request: RaftMessage | undefined): RaftMessage {
    const { kind, fields, entryTerms } = this.#libraries.read(wire)
    const { firstTerm } = this
    this.#firstTerm = firstTerm
    const isYes = fields.granted ?? fields.success
    return {
      wire,
      kind,
      label: {},
      fields,
      request,
      isYes,
      entryTerms,
      firstTerm,
      isOpaque: false,
      deliveredUs: undefined,
    }
  }

  /** etcd's messages are one-way, so a response may carry any of them, and is paired with no request. */
  #ofPort(wire: WireMessage, label: Label, { kind, fields }: Pick<RaftMessage, 'kind' | 'fields'>): RaftMessage {
    const isYes = fields.granted ?? fields.success
    if (kind.endsWith('-reply')) for (const replies of Object.values(this.#replies)) replies.areSeparate = true
    this.#firstTerm ??= 1
    const entryTerms = this.#entryTerms(kind, fields, wire)
    const topic = requestTopics[kind] ?? 'other'
    return {
      wire,
      kind,
      label: { ...label, topic },
      fields,
      request: undefined,
      isYes,
      entryTerms,
      firstTerm: this.firstTerm,
      isOpaque: false,
      deliveredUs: undefined,
    }
  }

  #interpret(wire: WireMessage, ofWire: RaftMessage | undefined): RaftMessage {
    const fields = this.#finder.fieldsOf(wire.body)
    const own = this.#labels.of(wire.path, fields.type ?? eventOf(wire.body), fields.envelope)
    const ported = this.etcdPorts.read(wire, own, fields)
    if (ported) return this.#ofPort(wire, own, ported)
    const paired = ofWire ?? this.#bareReplies.takeRequest(wire, own, fields)
    const request = paired && this.#answers(wire, paired, own, fields) ? paired : undefined
    const label = paired ? own : this.#plainRequests.labelOf(wire, this.#bareReplies.labelOf(wire, own, fields), fields)
    const topic = request ? requestTopics[request.kind] : topicOf(label, fields)
    const isReceipt = request && topic && this.#replies[topic].areSeparate && !label.topic && isBare(fields)
    const kind = topic === undefined || isReceipt ? 'other' : kindOf(topic, label, fields, request)
    if (kind === 'vote' || (kind === 'append' && this.#firstTerm === undefined))
      this.#firstTerm = Math.min(this.firstTerm, fields.term ?? 1)
    const { firstTerm } = this
    // etcd-io/raft gives the term 0 to the proposals that followers forward.
    const isTermUnset = fields.term === 0 && firstTerm > 0
    if (topic === undefined || kind === 'other' || (kind === 'append' && isTermUnset)) {
      const isOpaque = !isReceipt && isOpaqueOther(label, fields, { request, isTermUnset })
      return {
        wire,
        kind: 'other',
        label,
        fields,
        request,
        isYes: undefined,
        entryTerms: noTerms,
        firstTerm,
        isOpaque,
        deliveredUs: undefined,
      }
    }
    this.#noteRivals(kind, fields)
    if (topic === 'vote')
      for (const path of this.#finder.found) {
        if (roleIn(kind, path) === 'lastIndex') fields.lastIndex ??= fields.snapshotIndex
        if (roleIn(kind, path) === 'lastTerm') fields.lastTerm ??= fields.snapshotTerm
      }
    return {
      wire,
      kind,
      label,
      fields,
      request,
      isYes: kind.endsWith('-reply') ? this.#isYes(wire, fields, topic, paired !== undefined) : undefined,
      entryTerms: this.#entryTerms(kind, fields, wire),
      firstTerm,
      isOpaque: false,
      deliveredUs: undefined,
    }
  }

  #entryTerms(kind: MessageKind, fields: Fields, { to }: WireMessage): RaftMessage['entryTerms'] {
    const inArrays = kind === 'append' ? this.termPosition?.termsOf(fields, to, this.firstTerm) : undefined
    return inArrays ?? (fields.entries?.length ? fields.entries.map((each) => this.#finder.termOfEntry(each)) : noTerms)
  }

  /** Whether a message is the reply to the request that the transport or an id has paired it with. */
  #answers(wire: WireMessage, request: RaftMessage, label: Label, fields: Fields): boolean {
    // An id that two requests share by chance pairs nothing.
    if (wire.status === undefined && label.isReply === false && !hasFlag(fields)) return false
    const [own, asked] = [topicOf(label, fields), requestTopics[request.kind]]
    if (own === undefined || fields.term === undefined) return true
    if (asked === undefined) return request.isOpaque || label.topic === undefined
    // Replies of all kinds may share their fields, so only a label or a granted vote contradicts the request.
    const isOfVotes = label.topic === undefined ? fields.granted || asked === 'vote' : own === 'vote'
    const isRequest = !hasFlag(fields) && fields.prevTerm !== undefined && fields.entries !== undefined
    this.#hasWrongPairs ||= isOfVotes !== (asked === 'vote') || isRequest
    return !this.#hasWrongPairs && !wire.isPairGuessed
  }

  #noteRivals(kind: MessageKind, fields: Fields): void {
    const { found, rivals } = this.#finder
    for (const { role, paths } of rivals) if (rolesOfKind[kind]?.includes(role)) this.rivals.set(role, paths)
    if (kind !== 'snapshot') return
    // An index that is not beside the term of the snapshot may count its chunks.
    const [index, term] = ['snapshotIndex', 'snapshotTerm'].map((role) => found.find((path) => path.role === role))
    const isApart = index?.names.at(-2) === 'chunk' && !index.isGiven && index.envelope !== term?.envelope
    if (isApart || rivals.some(({ role }) => role.startsWith('snapshot'))) fields.snapshotIndex = undefined
  }

  #isYes({ status = 200 }: WireMessage, fields: Fields, topic: Topic, isPaired: boolean): boolean | undefined {
    const replies = this.#replies[topic]
    replies.areSeparate ||= !isPaired
    const granted = topic === 'vote' ? fields.granted : undefined
    const flag = granted ?? fields.success
    const hasTerm = fields.term !== undefined
    // Some encodings omit `false`.
    const isOmitted = hasTerm && !(replies.hasNo && fields.match)
    if (flag === undefined) return replies.hasYes && (isOmitted || status >= 400) ? false : undefined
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

  #count({ kind, fields, wire, isOpaque }: RaftMessage): void {
    // A receipt with the status "No Content" has nothing to read, so it does not count as an unread message.
    if (kind === 'other' && !isOpaque && wire.status === 204 && wire.request) return
    const seen = this.#seen.get(kind) ?? { count: 0, example: wire, paths: new Set(), hasNumbers: false }
    if (seen.count++ === 0) this.#seen.set(kind, seen)
    // The most telling example has the most fields, or may matter although it was not understood.
    const pathsBefore = seen.paths.size
    if (kind !== 'other' && !wire.library) for (const path of this.#finder.found) seen.paths.add(path)
    seen.hasNumbers ||= fields.otherNumber !== undefined
    if (isOpaque || seen.paths.size > pathsBefore) seen.example = wire
  }
}

/** hashicorp/raft has `LastLogIndex` in snapshots and in vote requests. Naming it for the first leaves it to the second too. */
function roleIn(kind: MessageKind, { names, role }: Path): FieldRole | undefined {
  const isShared = (kind === 'vote' || kind === 'pre-vote') && role?.startsWith('snapshot')
  return (isShared ? usualRoles.of(names)?.role : undefined) ?? role
}

function kindOf(topic: Topic, label: Label, fields: Fields, request: RaftMessage | undefined): MessageKind {
  const isReply = request ? true : isReplyBy(label, fields, topic)
  if (isReply === undefined || (!isReply && fields.term === undefined)) return 'other'
  const isPre = topic === 'vote' && (request ? request.kind === 'pre-vote' : label.isPre || fields.isPre)
  const ofPreVote = isReply ? 'pre-vote-reply' : 'pre-vote'
  const kind = isPre ? ofPreVote : isReply ? replyKinds[topic] : requestKind(topic, fields)
  const isEcho = request?.kind === 'append' && fields.prevIndex === request.fields.prevIndex && hasFlag(fields)
  return !isEcho && contradicts(kind, label, fields) ? 'other' : kind
}

function isOpaqueOther(
  label: Label,
  fields: Fields,
  { request, isTermUnset }: { readonly request: RaftMessage | undefined; readonly isTermUnset: boolean },
): boolean {
  // A reply asks for nothing, so the response to it matters only by its own content.
  if (request === undefined || request.kind.endsWith('-reply')) return mayMatter(label, fields, { isTermUnset })
  return (
    request.isOpaque ||
    request.kind !== 'other' ||
    mayMatter(label.topic ? label : request.label, fields, { isTermUnset, request: request.fields })
  )
}

function isBare({ granted, match, term, unread }: Fields): boolean {
  return (granted ?? match ?? term) === undefined && unread.every(({ shape }) => shape === 'scalar')
}

/** Socket.IO and similar libraries send `["name", { … }]`. */
function eventOf(body: unknown): string | undefined {
  return Array.isArray(body) && typeof body[0] === 'string' ? body[0] : undefined
}

function noReplies(): Replies {
  return { hasYes: false, hasNo: false, areSeparate: false }
}
