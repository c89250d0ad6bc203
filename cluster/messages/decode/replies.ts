/**
 * Pairs replies with their requests by ids, where the transport does not. A wrong pair could convict a correct node, so a
 * reply gets a request only if exactly one fits: it has the id, has reached the replying node, and is not answered yet.
 */

import { isObject } from '../../base/schema.ts'
import type { Decoded } from '../../interfaces/message-formats.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { isJsonRpc } from '../raft/fields.ts'

export interface Ids extends Pick<Decoded, 'id' | 'replyTo'> {
  /** `replyTo` may be no echo, but the number that the sender gives to each of its messages. */
  readonly mayBeCounter?: boolean
}

export interface Pair {
  readonly request: WireMessage
  readonly isGuessed: boolean
}

interface OpenRequest {
  readonly message: WireMessage
  readonly connection: object
  readonly bytes: number
  /** The number of open requests with this id on the connection, once there have been several. No reply tells them apart. */
  readonly sharers?: number
}

/** Beyond these limits, the oldest requests are forgotten. Each counts as at least a kilobyte. */
const bytesAtMost = 16 * 2 ** 20
const requestsPerIdAtMost = 4
/** After so many replies that skipped a number and still named a request, the ids are known to be echoes. */
const manySkips = 16

export class OpenRequests {
  readonly #byId = new Map<string, OpenRequest[]>()
  #bytes = 0
  /** By link of the requests: the one that arrived last, and the number in the last reply. */
  readonly #latest = new Map<string, WireMessage>()
  readonly #lastNumbers = new Map<string, number>()
  #skips = 0
  /** A reply has had a number that no open request had. */
  #hasCounters = false

  delivered(id: string | number, request: OpenRequest): void {
    const link = `${request.message.from} ${request.message.to}`
    const key = `${link} ${id}`
    this.#latest.set(link, request.message)
    const others = (this.#byId.get(key) ?? []).filter(({ message }) => message !== request.message)
    const twin = others.find(({ connection }) => connection === request.connection)
    const added = twin ? { ...request, sharers: (twin.sharers ?? 1) + 1 } : request
    this.#set(key, [...others.filter((other) => other !== twin), added].slice(-requestsPerIdAtMost))
    if (this.#bytes <= bytesAtMost) return
    for (const oldest of this.#byId.keys()) {
      this.#set(oldest, [])
      if (this.#bytes <= bytesAtMost / 2) break
    }
  }

  /**
   * Two counters stay in step only while each request gets its reply. After a lost request, a reply names none. After an
   * ignored one, each reply names an older request than the latest.
   */
  take({ replyTo, mayBeCounter }: Ids, reply: Pick<WireMessage, 'from' | 'to'>, connection: object): Pair | undefined {
    if (replyTo === undefined) return undefined
    const link = `${reply.to} ${reply.from}`
    const isEcho = !mayBeCounter || this.#skips >= manySkips
    this.#hasCounters ||= !isEcho && !this.#byId.has(`${link} ${replyTo}`)
    const request = this.#takeOnly(`${link} ${replyTo}`, connection, isEcho)
    if (request === undefined || isEcho) return request && { request, isGuessed: false }
    if (this.#hasCounters) return undefined
    const number = Number(String(replyTo).replace(/^\D*/, ''))
    if (number > (this.#lastNumbers.get(link) ?? number) + 1) this.#skips++
    this.#lastNumbers.set(link, number)
    return { request, isGuessed: this.#latest.get(link) !== request }
  }

  /**
   * Ids often start again on each connection, so requests on the reply's own connection come first. A client may also give
   * all requests the same id. It pairs again once each of them has got a reply.
   */
  #takeOnly(key: string, connection: object, isEcho: boolean): WireMessage | undefined {
    const all = this.#byId.get(key) ?? []
    const own = all.filter((request) => request.connection === connection)
    const [found, second] = own.length > 0 ? own : all
    if (found === undefined || second !== undefined) return undefined
    const { sharers } = found
    if (sharers !== undefined && (!isEcho || own.length === 0)) return undefined
    const remaining = sharers !== undefined && sharers > 1 ? [{ ...found, sharers: sharers - 1 }] : []
    this.#set(key, [...all.filter((request) => request !== found), ...remaining])
    return sharers === undefined ? found.message : undefined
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
  if (!looksLikeReply(body)) return { id }
  return { replyTo: id, mayBeCounter: !isJsonRpc(body) && /^\D*\d+$/.test(String(id)) }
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
