/** The two ways to learn whether some nodes serve. Uses callbacks, never promises. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import type { Connection, NodeId, System } from '../../cluster/interfaces/system.ts'
import { probeValue, scratchRequests } from '../../cluster/interfaces/workload-spec.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import type { Absence } from '../plan/liveness-check.ts'

export interface Service {
  /** The service depends on the operations of the ordinary clients, which therefore cannot be silenced. */
  readonly needsClients: boolean
  /** Tries these nodes until one of them serves, or the attempt is stopped. */
  ask(nodes: readonly NodeId[]): Attempt
  /** Must be called with each event of the history that belongs to a write. */
  observe?(event: HistoryEvent): void
}

export class Attempt {
  servedBy: NodeId | undefined
  /** A write has succeeded, and a read has yet to. */
  awaitsRead = false
  readonly errors = new Map<NodeId, string>()
  readonly #cleanups = new Set<Cancel>()
  #isOver = false

  get isOver(): boolean {
    return this.#isOver
  }

  result(): Pick<Absence, 'servedBy' | 'refusals' | 'lacksOnlyReads'> {
    const { awaitsRead, errors, servedBy } = this
    if (servedBy !== undefined) return { servedBy, refusals: [] }
    const refusals = Array.from(errors, ([node, error]) => ({ node, error }))
    return { refusals, ...(awaitsRead && { lacksOnlyReads: true }) }
  }

  served(node: NodeId): void {
    this.servedBy ??= node
    this.stop()
  }

  /** Calls `cleanup` when the attempt ends. */
  atEnd(cleanup: Cancel): void {
    this.#cleanups.add(cleanup)
  }

  stop(): void {
    this.#isOver = true
    for (const cleanup of this.#cleanups) cleanup()
    this.#cleanups.clear()
  }
}

export interface ServiceOptions {
  readonly system: System
  readonly clock: Clock
  readonly workload: Workload
  /** The operations that the system has. */
  readonly operations: readonly string[]
  /** The time limit of a request to a healthy system. */
  readonly timeoutMs: number
}

/** A workload with a `probe` may have a single object, which a write to another key would change. */
export function serviceFor(options: ServiceOptions): Service {
  const { operations, workload } = options
  const { change } = scratchRequests(workload, operations, { key: keyPrefix, number: probeValue(firstValue) })
  return change && !workload.probe ? new OwnRequests(options) : new ClientWrites()
}

const keyPrefix = 'examination'
/** The probes of the recovery use the values below this one. */
const firstValue = 50_000
/** The leader gets this lead, so that a healthy cluster sees only one write. */
const leaderFirstMs = 100
const pauseMs = { shortest: 50, longest: 1000 }
/** A leader may wait for the timeout of a lost follower before it responds. */
const longTimeoutMs = 30_000

/** Sends a write to a new key, and then a read of it. The history records neither. */
class OwnRequests implements Service {
  readonly needsClients = false
  readonly #options: ServiceOptions
  #keys = 0
  #requests = 0

  constructor(options: ServiceOptions) {
    this.#options = options
  }

  /**
   * Each node gets two clients. The hasty one soon notices a new leader, although a node may have forwarded its last
   * request to the old one. The one with the long timeout sees the responses of a slow leader.
   */
  ask(nodes: readonly NodeId[]): Attempt {
    const { system, timeoutMs } = this.#options
    const attempt = new Attempt()
    const key = `${keyPrefix}-${++this.#keys}`
    const leader = nodes.find((node) => node === system.leader?.())
    for (const node of nodes) {
      const afterMs = leader === undefined || node === leader ? 0 : leaderFirstMs
      this.#repeat(attempt, { node, key, afterMs, timeoutMs })
      this.#repeat(attempt, { node, key, afterMs: 2 * timeoutMs, timeoutMs: Math.max(longTimeoutMs, timeoutMs) })
    }
    return attempt
  }

  #repeat(attempt: Attempt, client: { node: NodeId; key: string; afterMs: number; timeoutMs: number }): void {
    const { afterMs, key, node, timeoutMs } = client
    const { clock, operations, system, workload } = this.#options
    const startUs = clock.monotonicUs()
    let connection: Connection | undefined
    const send = (): void => {
      const { change, read } = scratchRequests(workload, operations, {
        key,
        number: probeValue(firstValue + this.#requests++),
      })
      const request = attempt.awaitsRead ? read : change
      if (request === undefined) return attempt.served(node)
      connection ??= system.connect(node)
      const ended: Parameters<Connection['call']>[2] = (reply) => {
        if (attempt.isOver) return
        if (reply.type === 'ok' && request === read) return attempt.served(node)
        if (reply.type === 'ok') {
          attempt.awaitsRead = true
          return send()
        }
        attempt.errors.set(node, reply.error)
        // After `info`, a late response must not be taken for that to a later request.
        if (reply.type === 'info') disconnect()
        const waitedMs = (clock.monotonicUs() - startUs) / 1000
        cancel = clock.after(1000 * Math.min(pauseMs.longest, Math.max(pauseMs.shortest, waitedMs / 10)), send)
      }
      connection.call(request, timeoutMs, ended, { isDirect: true })
    }
    const disconnect = (): void => {
      connection?.close()
      connection = undefined
    }
    let cancel = clock.after(afterMs * 1000, send)
    attempt.atEnd(() => {
      cancel()
      disconnect()
    })
  }
}

/** Watches the writes that the ordinary clients begin from now on. */
class ClientWrites implements Service {
  readonly needsClients = true
  #present: { readonly attempt: Attempt; readonly nodes: readonly NodeId[]; readonly begun: Set<number> } | undefined

  ask(nodes: readonly NodeId[]): Attempt {
    this.#present = { attempt: new Attempt(), nodes, begun: new Set() }
    return this.#present.attempt
  }

  observe({ error = 'no response', node = '', process, type }: HistoryEvent): void {
    if (this.#present === undefined || this.#present.attempt.isOver) return
    const { attempt, begun, nodes } = this.#present
    if (type === 'invoke') begun.add(process)
    else if (!begun.has(process) || !nodes.includes(node)) return
    else if (type === 'ok') attempt.served(node)
    else attempt.errors.set(node, error)
  }
}
