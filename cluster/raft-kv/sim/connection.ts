/** A client's connection to a simulated node. Requests and answers cross two directed links. */

import type { Reply, Request } from '../../interfaces/operation.ts'
import type { ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import { fromApi, toApi } from '../../interfaces/program/program-api.ts'
import type { NodeId, Unreachable } from '../../interfaces/system.ts'
import { type Connection, replyToUnreachable } from '../../interfaces/system.ts'
import type { Instant } from '../../interfaces/tape.ts'
import type { Scheduler } from '../../runtimes/sim/scheduler.ts'
import type { SimLink } from './network.ts'
import type { SimNode } from './node.ts'
import type { SimTape } from './tape.ts'

type Lost = { readonly lost: Unreachable }

/** The parts of the simulation that a connection uses. */
export interface ConnectionParts {
  readonly node: SimNode
  readonly requests: SimLink
  readonly answers: SimLink
  readonly scheduler: Scheduler
  readonly tape?: SimTape | undefined
  /** Called when the connection is closed. */
  onClose(connection: SimConnection): void
}

export class SimConnection implements Connection {
  #parts: ConnectionParts
  #open = new Set<(end: ApiAnswer | Lost) => void>()
  #isClosed = false

  constructor(parts: ConnectionParts) {
    this.#parts = parts
  }

  call(request: Request, timeoutMs: number, done: (reply: Reply) => void): void {
    this.send(toApi(request), timeoutMs, (end) => {
      done('lost' in end ? replyToUnreachable(end.lost) : fromApi(request, end))
    })
  }

  /** Like `call`, for any path of the API. */
  send(request: ApiRequest, timeoutMs: number, done: (end: ApiAnswer | Lost) => void): void {
    const { answers, node, requests, scheduler, tape } = this.#parts
    const finish = (end: ApiAnswer | Lost): void => {
      if (!this.#open.delete(finish)) return
      cancelTimeout()
      done(end)
    }
    this.#open.add(finish)
    const cancelTimeout = scheduler.after(timeoutMs * 1000, () => finish({ lost: 'timeout' }))
    // A cut link also holds requests to a dead node, so the client does not learn that it is dead.
    if (this.#isClosed || (!node.isAlive && !requests.isCut)) {
      scheduler.after(100, () => finish({ lost: 'refused' }))
      return
    }
    let received: Instant | undefined
    const onRead = (): void => {
      received = tape?.now()
    }
    const sentUs = scheduler.monotonicUs()
    const reply = (answer: ApiAnswer): void => {
      const exchange = tape && received && { sentUs, received, responded: tape.now() }
      answers.send({
        deliver: () => {
          if (exchange && this.#open.has(finish)) tape?.returned(node.id, exchange)
          finish(answer)
          return true
        },
        lose: () => finish({ lost: 'reset' }),
      })
    }
    requests.send({ deliver: () => node.handle(request, reply, onRead), lose: (cause) => finish({ lost: cause }) })
  }

  /** Must be called when a node dies. Requests that are open on a connection to it end as indeterminate. */
  nodeDied(id: NodeId): void {
    if (id !== this.#parts.node.id) return
    for (const finish of this.#open) this.#parts.scheduler.after(200, () => finish({ lost: 'reset' }))
  }

  close(): void {
    this.#isClosed = true
    for (const finish of this.#open) this.#parts.scheduler.after(0, () => finish({ lost: 'reset' }))
    this.#parts.onClose(this)
  }
}
