/** Says in one line what a message is, and how much it matters to a reader. */
import { isObject } from '../../base/schema.ts'
import type { RaftFacts } from '../../interfaces/raft-facts.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { describeRaft } from '../raft/describe.ts'
import type { RaftReader } from '../raft/reader.ts'
import { cut } from './bodies.ts'

export interface Summary {
  readonly type: string
  /** Absent if only the body tells what the message says. */
  readonly raft?: RaftFacts
  readonly term?: number
  /** `rare`: votes, snapshots, refusals and errors. */
  readonly rank: 'heartbeat' | 'usual' | 'rare'
}

interface Link {
  /** Whether the last append that arrived was a heartbeat. */
  isIdle: boolean
  lastReply: RaftFacts | undefined
}

export class Summaries {
  readonly #reader: RaftReader
  /** By leader and follower. */
  readonly #links = new Map<string, Link>()

  constructor(reader: RaftReader) {
    this.#reader = reader
  }

  /** Call it once for each message, in order. */
  of(message: WireMessage): Summary {
    const read = this.#reader.read(message)
    const described = describeRaft(read)
    if (described === undefined) return summaryOfOther(message)
    const { type, raft, term } = described
    let isHeartbeat = described.isHeartbeat === true
    if (read.kind === 'append-reply' && read.request === undefined) {
      // Such a reply does not name its request. It is a heartbeat's if it follows one and says nothing new.
      const link = this.#link(message.to, message.from)
      const { isIdle, lastReply } = link
      const isRepeated = lastReply !== undefined && lastReply.isYes === raft.isYes && lastReply.index === raft.index
      isHeartbeat = read.isYes !== false && isIdle && isRepeated
      link.lastReply = raft
    }
    const isRare = read.isYes === false || !(type.startsWith('append') || type.startsWith('heartbeat'))
    return {
      type,
      raft,
      ...(term !== undefined && { term }),
      rank: isHeartbeat ? 'heartbeat' : isRare ? 'rare' : 'usual',
    }
  }

  delivered({ from, to }: WireMessage, { type, rank }: Summary): void {
    if (type === 'append-request') this.#link(from, to).isIdle = rank === 'heartbeat'
  }

  #link(leader: string, follower: string): Link {
    const key = `${leader} ${follower}`
    return this.#links.getOrInsert(key, { isIdle: false, lastReply: undefined })
  }
}

const typeFields = ['type', 'kind', 'method', 'op', 'action', 'event']
/** Fields that only connect a reply with its request. */
const idFields = ['msg_id', 'in_reply_to', 'jsonrpc']

function summaryOfOther(message: WireMessage): Summary {
  const { request, status = 200 } = message
  const type = typeOf(message) ?? (request ? `${typeOf(request) ?? 'message'}-reply` : 'message')
  const isHeartbeat = /heart.?beat|keep.?alive|(?<![a-z])p[io]ng(?![a-z])/i.test(type)
  return { type, rank: status >= 400 || type === 'error' ? 'rare' : isHeartbeat ? 'heartbeat' : 'usual' }
}

function typeOf({ path, body }: WireMessage): string | undefined {
  const named = isObject(body)
    ? typeFields.map((name) => body[name]).find((each) => typeof each === 'string')
    : undefined
  const type = named ?? path?.split('?', 1)[0]
  return type === undefined ? undefined : cut(type, 60)
}

/** The line of a message that is not one of Raft: its type or status, and the start of its masked body. */
export function textOfOther(type: string, status: number | undefined, body: unknown): string {
  const isShown = ([name, value]: [string, unknown]): boolean => value !== type && !idFields.includes(name)
  const content = isObject(body) ? Object.fromEntries(Object.entries(body).filter(isShown)) : body
  const json = JSON.stringify(content) ?? '{}'
  const text = `${status ?? type}${json === '{}' ? '' : ` ${json}`}`
  return text.length <= 120 ? text : `${text.slice(0, 119).toWellFormed()}…`
}
