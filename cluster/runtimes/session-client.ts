/**
 * A client of our own store that writes in a session, and retries an op whose outcome is unknown at other nodes. All
 * attempts together are one op. It fails only if no attempt can have taken effect. Uses callbacks, never promises.
 */
import type { Clock } from '../base/clock.ts'
import type { Delivery, NodeId, Reply, Request } from '../interfaces/operation.ts'
import { type ApiAnswer, type ApiRequest, fromApi, toApi } from '../interfaces/program/program-api.ts'
import { type SessionSettings, tinyTimeoutMs } from '../interfaces/runtime.ts'
import type { Unreachable } from '../interfaces/system.ts'
import { type Connection, replyToUnreachable } from '../interfaces/system.ts'

/** A connection to the HTTP API of one node. `send` calls `done` exactly once and asynchronously, also after `close`. */
export interface ApiConnection {
  send(request: ApiRequest, timeoutMs: number, done: (end: ApiAnswer | { readonly lost: Unreachable }) => void): void
  close(): void
}

export interface SessionClientOptions extends SessionSettings {
  /** The node that gets the first attempt of each op. */
  readonly node: NodeId
  readonly nodes: readonly NodeId[]
  readonly clock: Clock
  open(node: NodeId): ApiConnection
}

/** The timeout of an op is this many times that of its first attempt. */
export const attemptsPerTimeout = 4
const firstBackOffUs = 100_000
const redirectUs = 5000

type Failure = Exclude<Reply, { type: 'ok' }>

interface Op {
  readonly request: Request
  readonly serial: number
  readonly deadlineUs: number
  /** The op has only one attempt. */
  readonly isDirect: boolean
  readonly done: (reply: Reply) => void
  node: NodeId
  /** Doubles after each timeout, so that a slow system still responds in time. */
  attemptMs: number
  /** The wait before the next attempt. It doubles each time. */
  backOffUs: number
  /** The last attempt that may have taken effect. */
  unclear?: { readonly node: NodeId; readonly error: string }
}

export class SessionClient implements Connection {
  readonly #options: SessionClientOptions
  readonly #connections = new Map<NodeId, ApiConnection>()
  #session: number | undefined
  #serial = 0
  #isClosed = false

  constructor(options: SessionClientOptions) {
    this.#options = options
  }

  call(request: Request, timeoutMs: number, done: (reply: Reply) => void, { isDirect = false }: Delivery = {}): void {
    const { clock, node, opTimeoutMs } = this.#options
    if (this.#isClosed) return void clock.after(0, () => done(replyToUnreachable('refused')))
    const deadlineUs = clock.monotonicUs() + timeoutMs * 1000
    // Probes and final reads have a longer timeout than the plan's ops.
    const sharedMs = opTimeoutMs < tinyTimeoutMs ? timeoutMs : opTimeoutMs
    const attemptMs = isDirect ? timeoutMs : sharedMs / attemptsPerTimeout
    const op = {
      request,
      serial: ++this.#serial,
      deadlineUs,
      isDirect,
      done,
      node,
      attemptMs,
      backOffUs: firstBackOffUs,
    }
    this.#attempt(op, this.#session)
  }

  close(): void {
    this.#isClosed = true
    for (const connection of this.#connections.values()) connection.close()
  }

  /** All attempts that may take effect have the same session, as only that session can recognize a retry. */
  #attempt(op: Op, session: number | undefined): void {
    const api = toApi(op.request)
    const isRead = api.method === 'GET'
    if (!isRead && session === undefined) return this.#open(op)
    this.#send(op, isRead ? api : { ...api, path: `/sessions/${session}/${op.serial}${api.path}` }, (reply, body) => {
      if (reply.type === 'ok') return op.done(op.node === this.#options.node ? reply : { ...reply, node: op.node })
      if (reply.type === 'info') op.unclear = { node: op.node, error: reply.error }
      if (body?.error === 'unknown_session') {
        this.#session = undefined
        return op.unclear || this.#isOver(op) ? giveUp(op, reply) : this.#open(op)
      }
      // The caller learns from a definite failure which node to ask next.
      if (!op.unclear || op.isDirect) return op.done(reply)
      this.#retry(op, session, reply)
    })
  }

  #retry(op: Op, session: number | undefined, failure: Failure): void {
    const { clock, nodes } = this.#options
    const hint = failure.type === 'fail' ? nodes.find((node) => node === failure.leader) : undefined
    // The node that gave no clear response may be frozen or isolated, although others still name it.
    const leader = hint === op.unclear?.node ? undefined : hint
    op.node = leader ?? nodes[(nodes.indexOf(op.node) + 1) % nodes.length] ?? op.node
    const waitUs = leader === undefined ? op.backOffUs : redirectUs
    if (leader === undefined) op.backOffUs *= 2
    if (this.#isClosed || clock.monotonicUs() + waitUs >= op.deadlineUs) return giveUp(op, failure)
    clock.after(waitUs, () => (this.#isOver(op) ? giveUp(op, failure) : this.#attempt(op, session)))
  }

  #open(op: Op): void {
    this.#send(op, { method: 'POST', path: '/sessions', body: { ttl: this.#options.ttl } }, (reply, body) => {
      // The op itself was not sent, even if the session may have been opened.
      if (reply.type !== 'ok') return op.done({ ...reply, type: 'fail' })
      this.#session = Number(body?.session)
      if (this.#isOver(op)) return op.done({ type: 'fail', error: 'time-out', contact: 'timed-out' })
      this.#attempt(op, this.#session)
    })
  }

  #send(op: Op, request: ApiRequest, done: (reply: Reply, body?: ApiAnswer['body']) => void): void {
    const { clock, open } = this.#options
    const connection = this.#connections.getOrInsertComputed(op.node, () => open(op.node))
    const leftMs = (op.deadlineUs - clock.monotonicUs()) / 1000
    connection.send(request, Math.ceil(Math.max(1, Math.min(op.attemptMs, leftMs))), (end) => {
      if (!('lost' in end)) return done(fromApi(op.request, end), end.body)
      if (end.lost === 'timeout') op.attemptMs *= 2
      done(replyToUnreachable(end.lost))
    })
  }

  #isOver({ deadlineUs }: Op): boolean {
    return this.#isClosed || this.#options.clock.monotonicUs() >= deadlineUs
  }
}

function giveUp({ done, unclear }: Op, { contact, error }: Failure): void {
  if (!unclear) done({ type: 'fail', error, contact })
  else done({ type: 'info', error: error === unclear.error ? error : `${unclear.error}, then ${error}`, contact })
}
