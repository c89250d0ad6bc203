/**
 * Runs the clients: takes each op from the generator, sends it to a node, and records the answer in the history. Uses
 * callbacks, never promises or files.
 */
import assert from 'node:assert/strict'
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import type { Random } from '../../cluster/base/random.ts'
import type { LeaderTracker } from '../../cluster/interfaces/events.ts'
import { isEmpty } from '../../cluster/interfaces/members.ts'
import type { Reply, Request, Response } from '../../cluster/interfaces/operation.ts'
import { type Connection, type NodeId, type System, servingNodesOf } from '../../cluster/interfaces/system.ts'
import type { DrawnOp, Generator } from '../generators/generator.ts'
import { ClientView } from './client-view.ts'
import type { History } from './history.ts'
import type { RepeatedOp, RepeatedWrites } from './repeated-writes.ts'

export interface InterpretOptions {
  readonly system: System
  /** Default: that of the system. */
  readonly connect?: System['connect'] | undefined
  readonly clock: Clock
  /** Draws how long clients wait after failures. The generator has its own random stream for ops. */
  readonly random: Random
  /** Number of clients, the same as in the options of `history`. */
  readonly clients: number
  readonly generator: Generator
  /** An op that has no answer after this time ends as `info`. */
  readonly opTimeoutMs: number
  /** Returns the timeout of an op, if it is another one. */
  readonly timeoutFor?: ((client: number, request: Request) => number | undefined) | undefined
  readonly repeats?: RepeatedWrites | undefined
  /** See `ClientView.preferred`. Default: false. */
  readonly prefersLeader?: boolean | undefined
  readonly history: History
  readonly leaders: LeaderTracker
  /** Called once and asynchronously, when every client is done or, after `stop`, when all open ops have ended. */
  readonly done: () => void
}

export interface Interpretation {
  /** Begins no further ops; open ops end or time out. May be called twice. */
  stop(): void
  /** Like `stop`, but the open ops time out now. Their responses are ignored. */
  abandon(): void
  /** Begins no op until the returned function is called. Silences may overlap. */
  silence(): Cancel
}

/** Begins a phase of a run. This moment is time 0 of the generator. */
export function interpret(options: InterpretOptions): Interpretation {
  return new Interpreter(options)
}

interface Client {
  readonly number: number
  readonly view: ClientView
  readonly connections: Map<NodeId, Connection>
  /** Ops begun in this phase. */
  count: number
  /**
   * - `pending`: the client is silenced, or the generator had no op yet. It is called again at a set time, or after a change.
   * - `scheduled`: the client takes its next op at a set time.
   * - `open`: the client waits for an answer.
   */
  state: 'pending' | 'scheduled' | 'open' | 'done'
  /** Cancels the client's timer. */
  cancel: Cancel
  /** Ends the latest op as timed out, if it is open. */
  abandon?: () => void
}

class Interpreter implements Interpretation {
  readonly #options: InterpretOptions
  readonly #startUs: number
  readonly #clients: readonly Client[]
  #generator: Generator
  readonly #silences = new Set<Cancel>()
  #isStopped = false
  #isOver = false

  constructor(options: InterpretOptions) {
    const { system, random, clients, clock } = options
    this.#options = options
    this.#generator = options.generator
    this.#startUs = clock.monotonicUs()
    this.#clients = Array.from({ length: clients }, (_, number) => ({
      number,
      view: new ClientView(number, servingNodesOf(system), random.fork(`client/${number}`), (node) =>
        isEmpty(system.memberState?.(node)),
      ),
      connections: new Map(),
      count: 0,
      state: 'scheduled',
      cancel: () => {},
    }))
    for (const client of this.#clients) this.#takeOpAfter(client, 0)
    if (clients === 0) this.#finishIfOver()
  }

  abandon(): void {
    this.stop()
    for (const client of this.#clients) client.abandon?.()
  }

  stop(): void {
    if (this.#isStopped) return
    this.#isStopped = true
    for (const client of this.#clients) {
      if (client.state === 'open') continue
      client.cancel()
      client.state = 'done'
    }
    this.#finishIfOver()
  }

  silence(): Cancel {
    const end = (): void => {
      if (this.#silences.delete(end)) this.#wakePending()
    }
    this.#silences.add(end)
    return end
  }

  #takeOpAfter(client: Client, us: number): void {
    client.state = 'scheduled'
    client.cancel = this.#options.clock.after(us, () => this.#takeOp(client))
  }

  #takeOp(client: Client): void {
    assert(client.state === 'scheduled' || client.state === 'pending', 'a client that is busy or done takes an op')
    if (this.#silences.size > 0) {
      client.state = 'pending'
      return
    }
    const timeUs = this.#options.clock.monotonicUs() - this.#startUs
    const next = this.#generator.next({ timeUs, client: client.number, count: client.count })
    switch (next.type) {
      case 'op':
        this.#generator = next.next
        client.count++
        this.#begin(client, next.op)
        return
      case 'pending':
        this.#generator = next.next
        client.state = 'pending'
        client.cancel = Number.isFinite(next.untilUs)
          ? this.#options.clock.after(Math.max(1, next.untilUs - timeUs), () => this.#takeOp(client))
          : () => {}
        return
      case 'done':
        client.state = 'done'
        this.#finishIfOver()
        return
      default:
        next satisfies never
    }
  }

  #begin(client: Client, op: DrawnOp): void {
    const { history, leaders, opTimeoutMs, prefersLeader, repeats, system, timeoutFor } = this.#options
    const wanted = client.view.nodeFor(op.destination, leaders)
    const node = prefersLeader ? client.view.preferred(wanted) : wanted
    const { request } = op
    const connection = client.connections.getOrInsertComputed(
      node,
      () => this.#options.connect?.(node) ?? system.connect(node),
    )
    for (const other of client.connections.values()) if (other !== connection) other.closeStream?.(request.f)
    client.state = 'open'
    const invocation = history.invoke(client.number, { ...request, node })
    this.#update(invocation)
    let isOpen = true
    let isAbandoned = false
    client.abandon = () => {
      if (!isOpen || isAbandoned) return
      isAbandoned = true
      this.#ended(client, node, { type: 'info', error: 'time-out', contact: 'timed-out' })
    }
    connection.call(request, timeoutFor?.(client.number, request) ?? opTimeoutMs, (reply, response) => {
      assert(isOpen, `${node} ended a call of client ${client.number} twice`)
      isOpen = false
      if (isAbandoned) return
      const repeated = repeats?.choose({ request, node, invocation, reply, response })
      if (repeats && repeated) this.#repeat(client, repeated, repeats)
      else this.#ended(client, node, reply, response)
    })
  }

  #repeat(client: Client, op: RepeatedOp, repeats: RepeatedWrites): void {
    const { invocation, node, reply, response } = op
    disconnect(client, node)
    if (reply.type === 'ok') {
      repeats.repeat(op)
      this.#ended(client, node, reply, response)
    } else if (repeats.blocksClient) {
      repeats.retry(op, (last, lastResponse) => this.#ended(client, node, last, lastResponse))
    } else {
      repeats.retry(op, this.#options.history.leaveOpen(client.number))
      // The generator learns only what its client has seen.
      this.#goOn(client, node, reply, { ...invocation, type: 'info', error: reply.error })
    }
  }

  #ended(client: Client, node: NodeId, reply: Reply, response?: Response): void {
    this.#goOn(client, node, reply, this.#options.history.complete(client.number, reply, response))
  }

  #goOn(client: Client, node: NodeId, reply: Reply, event: HistoryEvent): void {
    // A late answer on this connection must not be taken for the answer to a later op.
    if (reply.type === 'info') disconnect(client, node)
    const waitUs = client.view.learn(node, reply)
    if (this.#isStopped) client.state = 'done'
    else this.#takeOpAfter(client, waitUs)
    this.#update(event)
    this.#finishIfOver()
  }

  /** Passes an event to the generator. If that changes the generator, it is called again for pending clients. */
  #update(event: HistoryEvent): void {
    const updated = this.#generator.update(event)
    if (updated === this.#generator) return
    this.#generator = updated
    this.#wakePending()
  }

  #wakePending(): void {
    for (const client of this.#clients) {
      if (client.state !== 'pending') continue
      client.cancel()
      this.#takeOpAfter(client, 0)
    }
  }

  #finishIfOver(): void {
    if (this.#isOver || this.#clients.some(({ state }) => state !== 'done')) return
    this.#isOver = true
    this.#options.clock.after(0, () => {
      for (const { connections } of this.#clients) for (const connection of connections.values()) connection.close()
      this.#options.done()
    })
  }
}

function disconnect({ connections }: Client, node: NodeId): void {
  connections.get(node)?.close()
  connections.delete(node)
}
