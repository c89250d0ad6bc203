/** The clients of a session. They run one generator after another, and record all operations in one history. */
import { setDeadline } from '../../cluster/deadline.ts'
import type { Cancel, Clock } from '../../cluster/env.ts'
import type { LeaderTracker } from '../../cluster/events.ts'
import { seededRandom } from '../../cluster/random.ts'
import type { System } from '../../cluster/system.ts'
import type { Plan } from '../../nemesis/plan.ts'
import type { Generator } from '../../workloads/generator.ts'
import type { History } from '../../workloads/history.ts'
import { type Interpretation, interpret } from '../../workloads/interpreter.ts'

export interface ClientsOptions {
  readonly plan: Plan
  readonly system: System
  readonly clock: Clock
  readonly leaders: LeaderTracker
  readonly history: History
}

export interface Work {
  readonly generator: Generator
  /** Default: that of the plan. */
  readonly opTimeoutMs?: number | undefined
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

  constructor(options: ClientsOptions) {
    this.#options = options
    this.history = options.history
  }

  /** Calls `done` when all operations of this work have ended. */
  run({ generator, opTimeoutMs, limitMs, needsMoreTime }: Work, done: () => void): void {
    const { plan, ...options } = this.#options
    this.#interpreter = interpret({
      ...options,
      clients: plan.clients,
      generator,
      opTimeoutMs: opTimeoutMs ?? plan.opTimeoutMs,
      random: seededRandom(plan.seed).fork('interpreter'),
      done: () => {
        this.#cancelDeadline()
        done()
      },
    })
    if (limitMs !== undefined) this.#stopAfter(limitMs, needsMoreTime)
  }

  /** Begins no further operations; open ones end or time out. */
  stop(): void {
    this.#cancelDeadline()
    this.#interpreter?.stop()
  }

  #stopAfter(limitMs: number, needsMoreTime: Work['needsMoreTime']): void {
    this.#cancelDeadline = setDeadline(this.#options.clock, limitMs * 1000, () =>
      needsMoreTime?.() ? this.#stopAfter(limitMs, needsMoreTime) : this.stop(),
    )
  }
}
