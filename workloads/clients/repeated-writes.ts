/**
 * Sends some writes again with the same client id and serial, at once and seconds later (Raft, section 8). A store that
 * detects duplicates executes at most one of these attempts, and responds to each with the result of that execution. So the
 * history has one operation for all attempts:
 *
 * - An acknowledged write has taken effect, so its repetitions must have none. Its client id sends nothing else afterwards.
 *   To the store, that is a client which has lost the response.
 * - An indeterminate write stays open, and the first acknowledged repetition completes it. The one execution cannot have begun
 *   before the first attempt was sent, and it has ended before this response. The operation spans just these two moments.
 * - A failed repetition says nothing about the other attempts. Without an acknowledgement, the write ends as indeterminate.
 *   It may then take effect at any later time, which covers all attempts.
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
import type { NodeId, System } from '../../cluster/interfaces/system.ts'
import type { OperationSpecs } from '../../cluster/interfaces/workload-spec.ts'
import type { Cues } from './cues.ts'

export interface RepeatedWritesOptions {
  readonly system: System
  /** Default: that of the system. */
  readonly connect?: System['connect'] | undefined
  readonly clock: Clock
  readonly random: Random
  readonly operations: OperationSpecs
  readonly cues: Pick<Cues, 'read' | 'whyNot'>
  /** The share of acknowledged writes that are repeated, as all indeterminate ones then are. `undefined`: no write is. */
  readonly share: number | undefined
}

export interface Repetitions {
  /** The invocations of the writes that were sent again. */
  readonly writes: readonly HistoryEvent[]
  /** The number of repetitions that succeeded. */
  readonly acknowledged: number
}

/** The first attempt of an op. */
export interface EndedOp {
  readonly request: Request
  readonly node: NodeId
  readonly invocation: HistoryEvent
  readonly reply: Reply
  readonly response?: Response | undefined
}

/** Records the end of an op in the history. */
export type Complete = (reply: Reply, response?: Response) => void

export interface RepeatedOp extends EndedOp {
  readonly ids: RequestIds
}

/** The longest wait before each repetition. Stores may forget a client after a longer silence. */
const waitsMs = [100, 3000, 5000]
const timeoutMs = 1000
/**
 * The share of the writes that are read instead of repeated, once a repetition has completed them. If the store has lost such
 * a write, a further repetition would execute it again and hide the loss.
 */
const readShare = 0.5

export class RepeatedWrites {
  readonly #options: RepeatedWritesOptions
  readonly #repeated = new Set<HistoryEvent>()
  /** The indeterminate writes that the history has not completed yet. */
  readonly #open = new Map<RepeatedOp, Complete>()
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

  /**
   * Whether a client must wait while its write is open. A workload without cues may rely on the order of a client's ops, as
   * in "it held the lock until its next release". Its write stays open only for the first repetition, to keep the wait short.
   */
  get blocksClient(): boolean {
    return this.#options.cues.whyNot !== undefined
  }

  /** Takes each ended op, and returns it if it is to be repeated. Its connection must then not be used again. */
  choose(op: EndedOp): RepeatedOp | undefined {
    const { operations, random, share } = this.#options
    const { reply, response: { ids } = {} } = op
    if (!ids || operations[op.request.f]?.readOnly) return undefined
    this.#hasIds = true
    if (this.#isStopped || share === undefined || reply.type === 'fail') return undefined
    if (reply.type === 'ok') this.#writer = reply.node ?? op.node
    return reply.type === 'info' || random.chance(share) ? { ...op, ids } : undefined
  }

  /** Repeats an acknowledged write. */
  repeat(op: RepeatedOp): void {
    this.#repeat(op, waitsMs.slice(1))
  }

  /** Repeats an indeterminate write. Calls `complete` once and later, at the latest in `stop`. */
  retry(op: RepeatedOp, complete: Complete): void {
    this.#open.set(op, complete)
    this.#repeat(op, waitsMs)
  }

  stop(): void {
    this.#isStopped = true
    for (const cancel of this.#cancels) cancel()
    this.#cancels.clear()
    for (const op of this.#open.keys()) this.#complete(op)
  }

  #repeat(op: RepeatedOp, [waitMs, ...laterMs]: readonly number[]): void {
    const { random, system } = this.#options
    if (waitMs === undefined) return this.#complete(op)
    this.#within(waitMs, () => {
      const node = this.#writer ?? op.node
      if (isEmpty(system.memberState?.(node))) return this.#complete(op)
      this.#repeated.add(op.invocation)
      this.#send(node, op, (reply, response) => {
        const isCompleting = reply.type === 'ok' && this.#open.has(op)
        if (reply.type === 'ok') this.#acknowledged++
        if (isCompleting) this.#complete(op, { reply: { ...reply, node: reply.node ?? node }, response })
        else if (this.blocksClient) this.#complete(op)
        if (isCompleting && random.chance(readShare)) this.#read(op, [1, ...laterMs])
        else this.#repeat(op, laterMs)
      })
    })
  }

  /** Without cues, only the ordinary clients and the final reads read the key. */
  #read(op: RepeatedOp, [waitMs, ...laterMs]: readonly number[]): void {
    if (waitMs === undefined) return
    this.#within(waitMs, () => {
      this.#options.cues.read(this.#writer ?? op.node, { key: op.request.key, timeoutMs })
      this.#read(op, laterMs)
    })
  }

  /** Does nothing unless the write is open. Default: it ends as its first attempt did. */
  #complete(op: RepeatedOp, { reply, response }: Pick<EndedOp, 'reply' | 'response'> = op): void {
    const complete = this.#open.get(op)
    this.#open.delete(op)
    complete?.(reply, response)
  }

  #within(mostMs: number, action: () => void): void {
    const { clock, random } = this.#options
    // A completion may have ended the run.
    if (this.#isStopped) return
    const cancel = clock.after(random.between(0, mostMs * 1000), () => {
      this.#cancels.delete(cancel)
      action()
    })
    this.#cancels.add(cancel)
  }

  #send(node: NodeId, { ids, request }: RepeatedOp, done: Complete): void {
    const connection = this.#options.connect?.(node) ?? this.#options.system.connect(node)
    const close = (): void => connection.close()
    this.#cancels.add(close)
    const ended: Complete = (reply, response) => {
      if (this.#isStopped) return
      this.#cancels.delete(close)
      close()
      done(reply, response)
    }
    connection.call(request, timeoutMs, ended, { ids })
  }
}
