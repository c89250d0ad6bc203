/**
 * Sends some writes again with the same client id and serial, at once and seconds later (Raft, section 8). A store that
 * detects duplicates executes each at most once, so the history records only the first attempt:
 *
 * - An indeterminate write may take effect at any later time, which covers its repetitions.
 * - An acknowledged write has taken effect, so its repetitions must have none. Its client id sends nothing else afterwards.
 *   To the store, that is a client which has lost the response.
 * - A write that has certainly failed is never repeated.
 *
 * Only a definition can promise this. A store that drops one duplicate may still expire its sessions, or cache few ids.
 * Uses callbacks, never promises.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import type { Random } from '../../cluster/base/random.ts'
import { isEmpty } from '../../cluster/interfaces/members.ts'
import type { Reply, Request, RequestIds, Response } from '../../cluster/interfaces/operation.ts'
import type { Connection, NodeId, System } from '../../cluster/interfaces/system.ts'
import type { OperationSpecs } from '../../cluster/interfaces/workload-spec.ts'

export interface RepeatedWritesOptions {
  readonly system: System
  /** Default: that of the system. */
  readonly connect?: System['connect'] | undefined
  readonly clock: Clock
  readonly random: Random
  readonly operations: OperationSpecs
  /** The share of acknowledged writes that are repeated, as all indeterminate ones then are. `undefined`: no write is. */
  readonly share: number | undefined
}

export interface Repetitions {
  /** The invocations of the writes that were sent again. */
  readonly writes: readonly HistoryEvent[]
  /** The number of repetitions that succeeded. */
  readonly acknowledged: number
}

export interface SentOp {
  readonly request: Request
  readonly node: NodeId
  readonly invocation: HistoryEvent
}

interface Attempt extends SentOp {
  readonly ids: RequestIds
}

/** The longest wait before each repetition. Stores may forget a client after a longer silence. */
const waitsMs = [100, 3000, 5000]
const timeoutMs = 1000

export class RepeatedWrites {
  readonly #options: RepeatedWritesOptions
  readonly #repeated = new Set<HistoryEvent>()
  /** Ends the timers and calls that are open. */
  readonly #cancels = new Set<Cancel>()
  #acknowledged = 0
  #hasIds = false
  /** The node that has acknowledged the newest write. */
  #writer: NodeId | undefined
  #isStopped = false

  constructor(options: RepeatedWritesOptions) {
    this.#options = options
  }

  /** `undefined` if no write had a client id and a serial. */
  get repetitions(): Repetitions | undefined {
    return this.#hasIds ? { writes: [...this.#repeated], acknowledged: this.#acknowledged } : undefined
  }

  /** Takes each ended op. Returns whether it will be repeated, in which case its connection must not be used again. */
  offer(op: SentOp, reply: Reply, { ids }: Response = {}): boolean {
    const { operations, random, share } = this.#options
    if (!ids || operations[op.request.f]?.readOnly) return false
    this.#hasIds = true
    if (this.#isStopped || share === undefined || reply.type === 'fail') return false
    if (reply.type === 'ok') {
      this.#writer = reply.node ?? op.node
      if (!random.chance(share)) return false
    }
    this.#repeat({ ...op, ids }, reply.type === 'ok' ? waitsMs.slice(1) : waitsMs)
    return true
  }

  stop(): void {
    this.#isStopped = true
    for (const cancel of this.#cancels) cancel()
    this.#cancels.clear()
  }

  #repeat(attempt: Attempt, [waitMs, ...laterMs]: readonly number[]): void {
    const { clock, random, system } = this.#options
    if (waitMs === undefined) return
    const cancel = clock.after(random.between(0, waitMs * 1000), () => {
      this.#cancels.delete(cancel)
      const node = this.#writer ?? attempt.node
      if (isEmpty(system.memberState?.(node))) return
      this.#repeated.add(attempt.invocation)
      this.#send(node, attempt, ({ type }) => {
        if (type === 'ok') this.#acknowledged++
        this.#repeat(attempt, laterMs)
      })
    })
    this.#cancels.add(cancel)
  }

  #send(node: NodeId, { ids, request }: Attempt, done: Parameters<Connection['call']>[2]): void {
    const connection = this.#options.connect?.(node) ?? this.#options.system.connect(node)
    const close = (): void => connection.close()
    this.#cancels.add(close)
    const ended: typeof done = (reply, response) => {
      if (this.#isStopped) return
      this.#cancels.delete(close)
      close()
      done(reply, response)
    }
    connection.call(request, timeoutMs, ended, { ids })
  }
}
