/** The clients of a session. They run one generator after another, and record all operations in one history. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import { setDeadline } from '../../cluster/base/clock.ts'
import type { Random } from '../../cluster/base/random.ts'
import type { LeaderTracker } from '../../cluster/system/events.ts'
import type { System } from '../../cluster/system/system.ts'
import type { Plan } from '../../nemesis/plan.ts'
import type { History } from '../../workloads/clients/history.ts'
import { type Interpretation, interpret } from '../../workloads/clients/interpreter.ts'
import type { Generator } from '../../workloads/generators/generator.ts'

export interface ClientsOptions {
  readonly plan: Plan
  readonly system: System
  readonly clock: Clock
  readonly leaders: LeaderTracker
  readonly history: History
  readonly random: Random
}

export interface Work {
  readonly generator: Generator
  /** Default: that of the plan. */
  readonly opTimeoutMs?: number | undefined
  /** See `Plan`. Default: false, as the final reads must reach every node. */
  readonly prefersLeader?: boolean | undefined
  /** The clients stop after this time. Default: they run until the generator ends or `stop` is called. */
  readonly limitMs?: number
  /** Called when `limitMs` has passed. If it returns true, the clients get this time once more. */
  readonly needsMoreTime?: () => boolean
}

export class Clients {
  readonly history: History
  readonly #options: ClientsOptions
  #interpreter: Interpretation | undefined
  #cancelDeadline: Cancel = () => undefined
  /** Called when the present work has ended. */
  #atEnd: (() => void)[] = []
  /** Waits for a successful op of one of the clients that have begun an op since. */
  #awaited: { readonly served: () => void; readonly begun: Set<number | undefined> } | undefined

  constructor(options: ClientsOptions) {
    this.#options = options
    this.history = options.history
  }

  /** Calls `done` when all operations of this work have ended. */
  run({ generator, opTimeoutMs, limitMs, needsMoreTime, prefersLeader }: Work, done: () => void): void {
    const { plan, ...options } = this.#options
    this.#interpreter = interpret({
      ...options,
      clients: plan.clients,
      generator,
      prefersLeader,
      opTimeoutMs: opTimeoutMs ?? plan.opTimeoutMs,
      random: options.random.fork('interpreter'),
      done: () => {
        this.#cancelDeadline()
        this.#interpreter = undefined
        const waiting = this.#atEnd.splice(0)
        done()
        for (const each of waiting) each()
      },
    })
    if (limitMs !== undefined) this.#stopAfter(limitMs, needsMoreTime)
  }

  /** Begins no further operations; open ones end or time out. */
  stop(): void {
    this.#cancelDeadline()
    this.#interpreter?.stop()
  }

  /** Stops the clients, and calls `done` as soon as no op is open. */
  finish(done: () => void): void {
    this.#awaited = undefined
    if (this.#interpreter === undefined) return done()
    this.#atEnd.push(done)
    this.stop()
  }

  /** Calls `served` when an op succeeds that begins from now on, or when the clients have no ops left. */
  awaitOp(served: () => void): void {
    if (this.#interpreter === undefined) return served()
    const awaited = { served, begun: new Set<number | undefined>() }
    this.#awaited = awaited
    this.#atEnd.push(() => this.#awaited === awaited && served())
  }

  /** Whether `awaitOp` still waits, and no client has begun an op since. */
  get isIdle(): boolean {
    return this.#awaited?.begun.size === 0
  }

  /** Must be called with each event of the history. */
  observe({ client, type }: HistoryEvent): void {
    const awaited = this.#awaited
    if (type === 'invoke') awaited?.begun.add(client)
    if (type !== 'ok' || !awaited?.begun.has(client)) return
    this.#awaited = undefined
    // Not synchronously, because a client is recording this event.
    this.#options.clock.after(0, awaited.served)
  }

  #stopAfter(limitMs: number, needsMoreTime: Work['needsMoreTime']): void {
    this.#cancelDeadline = setDeadline(this.#options.clock, limitMs * 1000, () =>
      needsMoreTime?.() ? this.#stopAfter(limitMs, needsMoreTime) : this.stop(),
    )
  }
}
