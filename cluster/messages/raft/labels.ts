/** Reads the kind of a message from its label: the path of its request, its field `type`, or the name of its envelope. */
import type { MessageKind, RaftMapping } from '../../interfaces/audit-settings.ts'

export type Topic = 'vote' | 'append' | 'snapshot' | 'heartbeat'

/** What a label says. Each part is absent if it does not say that. */
export interface Label {
  /** `other`: a message that belongs to no rule, such as a forwarded request of a client. */
  readonly topic?: Topic | 'other'
  readonly isPre?: boolean
  readonly isReply?: boolean
  /** The definition names it. */
  readonly isGiven?: boolean
  /** The type, path or envelope, as `audit.kinds` would list it. */
  readonly name?: string
}

const topics: readonly (readonly [Topic | 'other', RegExp])[] = [
  ['snapshot', /snap/],
  ['other', /\b(forward\w*|propos\w*|timeout|transfer|status|state|join|leave|client|read)\b/],
  ['vote', /vote|voting|\belection\b/],
  ['append', /append|replicat|\blog (request|response)\b/],
  ['heartbeat', /heart ?beat|\b(ping|pong)\b/],
]
const preWords = /\bpre ?(vote|elect|candida|request)|requestprevote|\b(straw|dry ?run|probe|trial)\b/
const replyWords =
  /reply|response|result|\b(resp?|rsp|ack|ok|pong|granted|denied|answer|nack|done|error|(reject|accept|fail|success)\w*)\b/
const requestWords = /request|entries|install|\b(req|args)\b/
/** Paths may contain the user's keys, so the number of remembered labels is limited. */
const maxLabels = 1_000

export class Labels {
  readonly #given = new Map<string, Label>()
  readonly #known = new Map<string, Label>()

  constructor(kinds: RaftMapping['kinds'] = {}) {
    for (const [kind, marks] of Object.entries(kinds)) {
      for (const mark of [marks].flat()) this.#given.set(String(mark), labelOfKind(kind as MessageKind))
    }
  }

  /** The type is more exact than the path, which may be the same for all messages. */
  of(path: string | undefined, type: string | undefined, envelope: string): Label {
    const [ofType, ofPath] = [this.#read(type), this.#read(path)]
    if (ofType.isGiven || (ofType.topic && !ofPath.isGiven && !ofPath.isPre)) return ofType
    const outer = ofPath.topic ? ofPath : this.#read(envelope)
    if (outer.isGiven || (type === undefined && outer.topic)) return outer
    const name = (outer.topic ? outer.name : undefined) ?? ofType.name ?? ofPath.name ?? outer.name
    return {
      ...outer,
      ...ofType,
      ...(name !== undefined && { name }),
      isPre: outer.isPre === true || ofType.isPre === true,
    }
  }

  #read(text: string | undefined): Label {
    if (text === undefined || text === '') return unknown
    const known = this.#known.get(text)
    if (known) return known
    const [bare = ''] = text.split('?')
    // A gRPC method may be given without its service, and one of several fields `type` is enough.
    const types = bare.split('\n')
    const marks = [...types, ...(bare.startsWith('/') ? [bare.slice(bare.lastIndexOf('/') + 1)] : [])]
    const given = marks.find((mark) => this.#given.has(mark))
    const name = given ?? types.find((type) => guess(type).topic) ?? types[0] ?? bare
    const label = { ...(this.#given.get(name) ?? guess(bare)), name }
    if (this.#known.size < maxLabels) this.#known.set(text, label)
    return label
  }
}

const unknown: Label = {}

function guess(text: string): Label {
  // The name of a service, as in `/raft.Election/Heartbeat`, counts only if the method says nothing.
  const [method, whole] = [wordsOf(text.slice(text.lastIndexOf('/') + 1)), wordsOf(text)]
  const topicIn = (words: string) => topics.find(([, pattern]) => pattern.test(words))?.[0]
  const topic = topicIn(method) ?? topicIn(whole)
  const isPre = preWords.test(whole)
  const isReply = replyWords.test(whole) || (requestWords.test(whole) ? false : undefined)
  if (topic === undefined && !isPre && isReply === undefined) return unknown
  return { ...(topic && { topic }), ...(isPre && { isPre }), ...(isReply !== undefined && { isReply }) }
}

function wordsOf(text: string): string {
  return text
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, ' ')
}

function labelOfKind(kind: MessageKind): Label {
  const topic = kind.replace(/^pre-|-reply$/g, '') as Topic | 'other'
  return { topic, isPre: kind.startsWith('pre-'), isReply: kind.endsWith('-reply'), isGiven: true }
}
