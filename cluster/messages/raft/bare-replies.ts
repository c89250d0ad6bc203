/**
 * Finds out what a reply such as `{ term, success }` responds to, if it has no label, no id and no HTTP exchange. Its fields
 * fit any request, but it responds to one that its receiver has sent:
 *
 * 1. If the store opens a connection for each request, the reply belongs to the request on the same connection.
 * 2. Otherwise it is an append, if the receiver has sent this node nothing else that could get such a reply.
 */
import type { MessageKind } from '../../interfaces/audit-settings.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import type { Fields } from './fields.ts'
import { hasFlag, topicOf } from './kinds.ts'
import type { Label } from './labels.ts'

interface Sent {
  readonly wire: WireMessage
  readonly kind: MessageKind
  readonly fields: Readonly<Fields>
  readonly request: unknown
}

/** What one node has sent to another, apart from replies. */
interface Link<Message> {
  readonly kinds: Set<MessageKind>
  /** By the opening time of its connection. `undefined` if there were several. */
  readonly requests: Map<number, Message | undefined>
}

const maxConnections = 64

export class BareReplies<Message extends Sent> {
  readonly #links = new Map<string, Link<Message>>()
  /** A reply on a lasting connection may respond to a request of the connection before. */
  #reusesConnections = false
  #hasGranted = false
  #votesHaveSuccess = false

  /** Must see each message, in order. */
  sent(message: Message): void {
    const { fields, kind, request, wire } = message
    this.#reusesConnections ||= wire.greeting !== undefined
    if (kind.endsWith('vote-reply')) {
      this.#hasGranted ||= fields.granted !== undefined
      this.#votesHaveSuccess ||= fields.success !== undefined
    }
    if (request || kind.endsWith('-reply') || (kind === 'other' && hasFlag(fields))) return
    const key = `${wire.from} ${wire.to}`
    const link = this.#links.getOrInsertComputed(key, () => ({ kinds: new Set(), requests: new Map() }))
    link.kinds.add(kind)
    if (this.#reusesConnections || wire.path !== undefined) return
    const { requests } = link
    requests.set(wire.openedUs, requests.has(wire.openedUs) ? undefined : message)
    const [oldest = 0] = requests.keys()
    if (requests.size > maxConnections) requests.delete(oldest)
  }

  /** Case 1. Only the first reply gets the request. */
  takeRequest(wire: WireMessage, label: Label, fields: Fields): Message | undefined {
    if (this.#reusesConnections || !isBareReply(label, fields)) return undefined
    const requests = this.#links.get(`${wire.to} ${wire.from}`)?.requests
    const request = requests?.get(wire.openedUs)
    if (request) requests?.set(wire.openedUs, undefined)
    return request
  }

  /** Case 2. Returns the label, completed if the message can only be the reply to an append. */
  labelOf({ from, to }: WireMessage, label: Label, fields: Fields): Label {
    if (!isBareReply(label, fields)) return label
    const kinds = [...(this.#links.get(`${to} ${from}`)?.kinds ?? [])]
    const votesDiffer = this.#hasGranted && !this.#votesHaveSuccess
    const [only, other] = kinds.filter((kind) => !(votesDiffer && kind.endsWith('vote')))
    return only === 'append' && other === undefined ? { ...label, topic: 'append', isReply: true } : label
  }
}

/** Whether a message has a term and an answer, and nothing that tells its kind or its request. */
export function isBareReply(label: Label, fields: Fields): boolean {
  const { callIds, entries, granted, lastTerm, prevIndex, snapshotIndex, success, term, unread } = fields
  return (
    term !== undefined &&
    success !== undefined &&
    (entries ?? granted ?? lastTerm ?? prevIndex ?? snapshotIndex) === undefined &&
    (label.name === undefined || (label.isReply === true && callIds.length === 0)) &&
    label.topic === undefined &&
    topicOf(label, fields) === undefined &&
    unread.every(({ shape }) => shape === 'scalar')
  )
}
