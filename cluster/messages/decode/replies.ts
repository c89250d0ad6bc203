/**
 * Pairs replies with their requests by ids, where the transport does not. A wrong pair could convict a correct node, so a
 * reply gets a request only if exactly one fits: it has the id, has reached the replying node, and is not answered yet.
 */
import { isObject } from '../../base/schema.ts'
import type { Decoded } from '../formats.ts'
import type { WireMessage } from '../wire.ts'

export type Ids = Pick<Decoded, 'id' | 'replyTo'>

interface OpenRequest {
  readonly message: WireMessage
  readonly connection: object
  readonly bytes: number
}

/** Beyond these limits, the oldest requests are forgotten. Each counts as at least a kilobyte. */
const bytesAtMost = 16 * 2 ** 20
const requestsPerIdAtMost = 4

export class OpenRequests {
  readonly #byId = new Map<string, OpenRequest[]>()
  #bytes = 0

  delivered(id: string | number, request: OpenRequest): void {
    const key = `${request.message.from} ${request.message.to} ${id}`
    const others = (this.#byId.get(key) ?? []).filter(({ message }) => message !== request.message)
    this.#set(key, [...others, request].slice(-requestsPerIdAtMost))
    if (this.#bytes <= bytesAtMost) return
    for (const oldest of this.#byId.keys()) {
      this.#set(oldest, [])
      if (this.#bytes <= bytesAtMost / 2) break
    }
  }

  /** Ids often start again on each connection, so requests on the reply's own connection come first. */
  take(id: string | number, reply: Pick<WireMessage, 'from' | 'to'>, connection: object): WireMessage | undefined {
    const key = `${reply.to} ${reply.from} ${id}`
    const all = this.#byId.get(key) ?? []
    const own = all.filter((request) => request.connection === connection)
    const [found, second] = own.length > 0 ? own : all
    if (found === undefined || second !== undefined) return undefined
    this.#set(
      key,
      all.filter((request) => request !== found),
    )
    return found.message
  }

  #set(key: string, requests: OpenRequest[]): void {
    this.#bytes += weightOf(requests) - weightOf(this.#byId.get(key) ?? [])
    if (requests.length === 0) this.#byId.delete(key)
    else this.#byId.set(key, requests)
  }
}

function weightOf(requests: readonly OpenRequest[]): number {
  return requests.reduce((sum, { bytes }) => sum + Math.max(1024, bytes), 0)
}

/**
 * Finds the id in a body. Two nodes may count their requests on one connection with the same numbers, so an equal id
 * alone proves nothing. The message must also look like a reply.
 */
export function idsIn(body: unknown): Ids {
  if (!isObject(body)) return {}
  let id: string | number | undefined
  let rank = 0
  for (const name in body) {
    const [value, role] = [body[name], roleOf(name)]
    if (typeof value !== 'string' && typeof value !== 'number') continue
    if (role === 'reply-to') return { replyTo: value }
    const ownRank = role === 'request-id' ? 2 : role === 'id' ? 1 : 0
    if (ownRank > rank) [id, rank] = [value, ownRank]
  }
  if (id === undefined) return {}
  return looksLikeReply(body) ? { replyTo: id } : { id }
}

function looksLikeReply(body: Readonly<Record<string, unknown>>, depth = 0): boolean {
  return Object.entries(body).some(([name, value]) => {
    const role = roleOf(name)
    if (role === 'result') return value !== null || name === 'result'
    if (role === 'label')
      return typeof value === 'string' && /(reply|resp|response|result|[_.-]res|[_.-]ack)$/i.test(value)
    return depth === 0 && name !== 'params' && isObject(value) && looksLikeReply(value, 1)
  })
}

const roles = [
  ['reply-to', /^(inreplyto|responseto|replytoid)$/],
  ['request-id', /^(correlation|corr|request|req|rpc|call|msg|message)id$/],
  ['id', /^id$/],
  ['result', /^(result|error|success|ok|granted|votegranted|response|reply)$/],
  ['label', /^(type|kind|method|rpc|action|event)$/],
] as const

type Role = (typeof roles)[number][0] | 'other'

const knownRoles = new Map<string, Role>()

function roleOf(name: string): Role {
  let role = knownRoles.get(name)
  if (role === undefined) {
    const plain = name.toLowerCase().replace(/[_-]/g, '')
    role = roles.find(([, pattern]) => pattern.test(plain))?.[0] ?? 'other'
    if (knownRoles.size < 1000) knownRoles.set(name, role)
  }
  return role
}
