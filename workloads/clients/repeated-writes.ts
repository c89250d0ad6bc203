/**
 * Sends some writes again with the same client id and serial, at once and seconds later (Raft, section 8). A store that
 * detects duplicates executes each at most once, so the history records only the first attempt:
 *
 * - An indeterminate write may take effect at any later time, which covers its repetitions.
 * - An acknowledged write has taken effect, so its repetitions must have none. Its client id sends nothing else afterwards.
 *   To the store, that is a client which has lost the response.
 * - A write that has certainly failed is never repeated.
 *
 * Uses callbacks, never promises.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import type { Random } from '../../cluster/base/random.ts'
import { isEmpty } from '../../cluster/system/members.ts'
import type { Output, Reply, Request, RequestIds, Response } from '../../cluster/system/operation.ts'
import type { Connection, NodeId, System } from '../../cluster/system/system.ts'
import type { OperationSpecs } from '../../cluster/system/workload-spec.ts'
import type { KeyRequests } from './cues.ts'

export interface RepeatedWritesOptions {
  readonly system: System
  readonly clock: Clock
  readonly random: Random
  readonly operations: OperationSpecs
  /** The share of acknowledged writes that are repeated. All indeterminate ones are. */
  readonly share: number
  /** Whether the definition promises to detect duplicates. Otherwise a trial with `requests` must show that. */
  readonly isPromised: boolean
  readonly requests: KeyRequests | undefined
}

export interface Repetitions {
  /** How the store was judged. Absent if no write had a client id and a serial. */
  readonly basis?: 'promised' | 'drops duplicates' | 'executes duplicates' | 'undecided'
  readonly sent: number
  readonly acknowledged: number
}

interface Attempt {
  readonly request: Request
  readonly ids?: RequestIds | undefined
}

/** Yields requests, and continues only if they succeed. */
type Trial = Generator<Attempt, boolean, { readonly output: Output; readonly ids: RequestIds | undefined }>

/** The longest wait before each repetition. Stores may forget a client after a longer silence. */
const waitsMs = [100, 3000, 5000]
const timeoutMs = 1000
const mostTrials = 5

export class RepeatedWrites {
  readonly #options: RepeatedWritesOptions
  readonly #counts = { sent: 0, acknowledged: 0 }
  /** Ends the timers and calls that are open. */
  readonly #cancels = new Set<Cancel>()
  #basis: Repetitions['basis']
  /** The operation whose duplicate the store has dropped in the trial. */
  #tried: string | undefined
  #trials = 0
  #isTrying = false
  /** The node that has acknowledged the newest write. */
  #writer: NodeId | undefined
  #isStopped = false

  constructor(options: RepeatedWritesOptions) {
    this.#options = options
  }

  get repetitions(): Repetitions {
    return { ...this.#counts, ...(this.#basis && { basis: this.#basis }) }
  }

  /** Takes each ended op. Returns whether it will be repeated, in which case its connection must not be used again. */
  offer(request: Request, node: NodeId, reply: Reply, { ids }: Response = {}): boolean {
    const { isPromised, operations, random, share } = this.#options
    if (this.#isStopped || !ids || reply.type === 'fail' || operations[request.f]?.readOnly) return false
    this.#basis ??= isPromised ? 'promised' : 'undecided'
    if (reply.type === 'ok') {
      this.#writer = reply.node ?? node
      this.#beginTrial(this.#writer)
    }
    if (!(isPromised || request.f === this.#tried) || (reply.type === 'ok' && !random.chance(share))) return false
    this.#repeat({ request, ids }, node, reply.type === 'ok' ? waitsMs.slice(1) : waitsMs)
    return true
  }

  stop(): void {
    this.#isStopped = true
    for (const cancel of this.#cancels) cancel()
    this.#cancels.clear()
  }

  #repeat(attempt: Attempt, first: NodeId, [waitMs, ...laterMs]: readonly number[]): void {
    const { clock, random, system } = this.#options
    if (waitMs === undefined) return
    const cancel = clock.after(random.between(0, waitMs * 1000), () => {
      this.#cancels.delete(cancel)
      const node = this.#writer ?? first
      if (isEmpty(system.memberState?.(node))) return
      this.#counts.sent++
      this.#send(node, attempt, ({ type }) => {
        if (type === 'ok') this.#counts.acknowledged++
        this.#repeat(attempt, first, laterMs)
      })
    })
    this.#cancels.add(cancel)
  }

  #beginTrial(node: NodeId): void {
    const { requests } = this.#options
    if (!requests || this.#basis !== 'undecided' || this.#isTrying || this.#trials === mostTrials) return
    const key = `duplicate-probe-${++this.#trials}`
    // The writes on cue count up from 0.
    const writes = [requests.write(key, -2 * this.#trials), requests.write(key, 1 - 2 * this.#trials)] as const
    const trial = dropsDuplicate(writes, requests.read(key))
    const advance = (step: ReturnType<Trial['next']>): void => {
      this.#isTrying = !step.done
      if (step.done) {
        this.#basis = step.value ? 'drops duplicates' : 'executes duplicates'
        this.#tried = step.value ? writes[0].f : undefined
        return
      }
      this.#send(node, step.value, (reply, response) => {
        if (reply.type === 'ok') advance(trial.next({ output: reply.output, ids: response?.ids }))
        else this.#isTrying = false
      })
    }
    advance(trial.next())
  }

  #send(node: NodeId, { ids, request }: Attempt, done: Parameters<Connection['call']>[2]): void {
    const connection = this.#options.system.connect(node)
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

/** The second write must change the key. Otherwise the operation may be one that has no effect the second time anyway. */
function* dropsDuplicate([first, second]: readonly [Request, Request], read: Request): Trial {
  const { ids } = yield { request: first }
  const afterFirst = yield { request: read }
  yield { request: second }
  const afterSecond = yield { request: read }
  if (ids === undefined || isDeepStrictEqual(afterFirst.output, afterSecond.output)) return false
  yield { request: first, ids }
  return isDeepStrictEqual((yield { request: read }).output, afterSecond.output)
}
