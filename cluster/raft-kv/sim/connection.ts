/** A client's connection to a simulated node. Requests and answers cross two directed links. */

import type { Reply, Request } from '../../interfaces/operation.ts'
import type { ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import { fromApi, toApi } from '../../interfaces/program/program-api.ts'
import type { NodeId, Unreachable } from '../../interfaces/system.ts'
import { type Connection, replyToUnreachable } from '../../interfaces/system.ts'
import type { Scheduler } from '../../runtimes/sim/scheduler.ts'
import type { SimLink } from './network.ts'
import type { SimNode } from './node.ts'

type Lost = { readonly lost: Unreachable }

/** The parts of the simulation that a connection uses. */
export interface ConnectionParts {
  readonly node: SimNode
  readonly requests: SimLink
  readonly answers: SimLink
  readonly scheduler: Scheduler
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
    const { node, requests, scheduler } = this.#parts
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
    requests.send({
      deliver: () => node.handle(request, (answer) => this.#answer(answer, finish)),
      lose: (cause) => finish({ lost: cause }),
    })
  }

  #answer(answer: ApiAnswer, finish: (end: ApiAnswer | Lost) => void): void {
    this.#parts.answers.send({
      deliver: () => {
        finish(answer)
        return true
      },
      lose: () => finish({ lost: 'reset' }),
    })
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
