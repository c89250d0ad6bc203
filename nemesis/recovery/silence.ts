/**
 * Notes which nodes let every request time out, so that a run waits only once for such a node. It sends nothing itself.
 *
 * For example, n2 hangs, and a majority that needs it serves nothing for 120 s. That wait gives n2 up. When the others serve
 * again, n2 gets a few more failovers. If it answers anything, it has all its time again. Otherwise no wait goes on for it.
 */
import type { Clock } from '../../cluster/base/clock.ts'
import type { Connection, NodeId, System } from '../../cluster/interfaces/system.ts'

/** The requests that have timed out since the last sign of life. Times are on the clock of the run. */
interface Timeouts {
  readonly firstUs: number
  lastUs: number
  isGivenUp: boolean
}

export class Silence {
  /** The same system. Only the requests that are sent through it count. */
  readonly system: System
  readonly #clock: Clock
  readonly #timeouts = new Map<NodeId, Timeouts>()
  readonly #aliveUs = new Map<NodeId, number>()
  /** The nodes for which a wait has run out or was cut short, and for how long each had been silent by then. */
  readonly abandoned = new Map<NodeId, number>()
  #chanceUs = 0

  constructor(system: System, clock: Clock) {
    this.#clock = clock
    const status: System['status'] = (node, timeoutMs, done) => {
      const askedUs = clock.monotonicUs()
      system.status?.(node, timeoutMs, (answer) => {
        // An error comes before the timeout. A timer may be a little early.
        this.#note(node, askedUs, answer === undefined && clock.monotonicUs() - askedUs > 900 * timeoutMs)
        done(answer)
      })
    }
    const connect = (node: NodeId): Connection => this.#watched(node, system.connect(node))
    this.system = overriding(system, { connect, ...(system.status && { status }) })
    system.subscribe((event) => {
      if (event.type === 'node-dead' || event.type === 'node-ready' || event.type === 'node-resumed')
        this.#sawLife(event.node)
    })
  }

  /** A wait has used its whole limit. Gives up those of these nodes that have answered nothing after `sinceUs`. */
  giveUp(nodes: readonly NodeId[], sinceUs: number): void {
    for (const node of nodes) {
      const timeouts = this.#timeouts.get(node)
      if (timeouts === undefined || timeouts.lastUs <= sinceUs || (this.#aliveUs.get(node) ?? 0) > sinceUs) continue
      timeouts.isGivenUp = true
      this.abandon([node])
    }
  }

  /** Records that a wait does not go on for these nodes. The record stays if they answer later. */
  abandon(nodes: readonly NodeId[]): void {
    for (const node of nodes) {
      const timeouts = this.#timeouts.get(node)
      if (timeouts) this.abandoned.set(node, (timeouts.lastUs - timeouts.firstUs) / 1000)
    }
  }

  /** The faults have ended, or the others serve again. A node that has waited for that could answer now. */
  giveChance(): void {
    this.#chanceUs = this.#clock.monotonicUs()
  }

  isGivenUp(node: NodeId): boolean {
    return this.#timeouts.get(node)?.isGivenUp === true
  }

  /** For how long the node has let every request time out since its last chance. `undefined` if it has answered the last one. */
  silentMs(node: NodeId): number | undefined {
    const timeouts = this.#timeouts.get(node)
    return timeouts && (timeouts.lastUs - Math.max(timeouts.firstUs, this.#chanceUs)) / 1000
  }

  #watched(node: NodeId, connection: Connection): Connection {
    const call: Connection['call'] = (request, timeoutMs, done, delivery) => {
      const askedUs = this.#clock.monotonicUs()
      const ended: typeof done = (reply, response) => {
        this.#note(node, askedUs, reply.type !== 'ok' && reply.contact === 'timed-out')
        done(reply, response)
      }
      connection.call(request, timeoutMs, ended, delivery)
    }
    return overriding(connection, { call })
  }

  #note(node: NodeId, askedUs: number, hasTimedOut: boolean): void {
    if (!hasTimedOut) return this.#sawLife(node)
    const lastUs = this.#clock.monotonicUs()
    const firstUs = Math.max(askedUs, this.#aliveUs.get(node) ?? 0)
    this.#timeouts.getOrInsert(node, { firstUs, lastUs, isGivenUp: false }).lastUs = lastUs
  }

  #sawLife(node: NodeId): void {
    this.#timeouts.delete(node)
    this.#aliveUs.set(node, this.#clock.monotonicUs())
  }
}

/** A copy would lose the getters and private fields of the object. */
function overriding<Target extends object>(target: Target, members: Partial<Target>): Target {
  return new Proxy(target, {
    get(_target, name) {
      const value: unknown = Reflect.get(Object.hasOwn(members, name) ? members : target, name)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}
