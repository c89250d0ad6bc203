/** The clients of a session. They run one generator after another, and record all operations in one history. */
import assert from 'node:assert/strict'
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel, Clock } from '../../../cluster/base/clock.ts'
import { setDeadline } from '../../../cluster/base/clock.ts'
import type { Random } from '../../../cluster/base/random.ts'
import type { LeaderTracker } from '../../../cluster/interfaces/events.ts'
import type { Request } from '../../../cluster/interfaces/operation.ts'
import { type NodeId, type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import { type Plan, payloadsOf } from '../../../nemesis/plan/plan.ts'
import { isAcknowledgedWrite } from '../../../nemesis/triggers.ts'
import { CuedClients } from '../../../workloads/clients/cues.ts'
import type { History } from '../../../workloads/clients/history.ts'
import { type Interpretation, interpret } from '../../../workloads/clients/interpreter.ts'
import { RepeatedWrites } from '../../../workloads/clients/repeated-writes.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import type { Generator } from '../../../workloads/generators/generator.ts'
import { PayloadWrapper, type Sender } from '../../../workloads/payloads/wrapper.ts'

export interface ClientsOptions {
  readonly plan: Plan
  readonly system: System
  readonly clock: Clock
  readonly leaders: LeaderTracker
  readonly history: History
  readonly random: Random
  readonly workload: Workload
  /** What the definition promises about repeated writes. */
  readonly exactlyOnce?: boolean | undefined
  readonly isSimulated?: boolean | undefined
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

export interface AwaitedOp {
  /** Whether the success of this op ends the wait. */
  readonly counts: (event: HistoryEvent) => boolean
  /** Ops get at least this time meanwhile, because a healthy system may not meet the timeout of the plan. */
  readonly timeoutMs: number
  readonly served: () => void
}

/** The limit on open ops on cue. A real connection may be a process. */
const mostCued = { simulated: 128, real: 32 }

export class Clients {
  readonly history: History
  readonly cues: CuedClients
  readonly repeats: RepeatedWrites
  /** Absent if the clients write numbers. The requests that no history records always have numbers. */
  readonly payloads: PayloadWrapper | undefined
  readonly #readBackRandom: Random
  readonly #silences: Cancel[] = []
  #isMain = true
  /** The leader that was deposed when the last write was acknowledged. */
  #deposed: NodeId | undefined
  readonly #options: ClientsOptions
  #interpreter: Interpretation | undefined
  #cancelDeadline: Cancel = () => undefined
  /** Called when the present work has ended. */
  #atEnd: (() => void)[] = []
  /** Waits for a successful op of one of the clients that have begun an op since. */
  #awaited: (AwaitedOp & { readonly begun: Set<number | undefined> }) | undefined

  constructor(options: ClientsOptions) {
    this.#options = options
    this.history = options.history
    const { clock, exactlyOnce, history, isSimulated, plan, random, system, workload } = options
    this.#readBackRandom = random.fork('read back')
    const payloads = payloadsOf(plan)
    this.payloads = payloads && new PayloadWrapper(payloads, plan.seed, plan.backlogBytes)
    this.cues = new CuedClients({
      system,
      connect: this.#connectorOf('cued'),
      history,
      workload,
      options: plan.workload.options,
      mostOpen: isSimulated ? mostCued.simulated : mostCued.real,
      // More payloads then remain for snapshots, and for the final reads.
      ...(payloads && { writesPerKey: 4 }),
      silence: () => this.#silence(),
    })
    this.repeats = new RepeatedWrites({
      system,
      connect: this.#connectorOf('ordinary'),
      clock,
      random: random.fork('repeats'),
      operations: workload.operations,
      cues: this.cues,
      share: exactlyOnce ? plan.retries?.repeatShare : undefined,
    })
  }

  /** Calls `done` when all operations of this work have ended. */
  run({ generator, opTimeoutMs, limitMs, needsMoreTime, prefersLeader }: Work, done: () => void): void {
    assert(this.#interpreter === undefined, 'the clients are still running an earlier generator')
    const { plan, ...options } = this.#options
    const ended = (): void => {
      this.#cancelDeadline()
      this.#interpreter = undefined
      const waiting = this.#atEnd.splice(0)
      done()
      for (const each of waiting) each()
    }
    this.#interpreter = interpret({
      ...options,
      connect: this.#connectorOf('ordinary'),
      clients: plan.clients,
      generator,
      prefersLeader,
      opTimeoutMs: opTimeoutMs ?? plan.opTimeoutMs,
      random: options.random.fork('interpreter'),
      timeoutFor: (client, request) => this.#timeLimitsOf(client, request),
      repeats: this.repeats,
      done: () => {
        this.endMain()
        this.cues.finish(ended)
      },
    })
    if (limitMs !== undefined) this.#stopAfter(limitMs, needsMoreTime)
  }

  /** Begins no further operations; open ones end or time out. */
  stop(): void {
    this.#cancelDeadline()
    this.#interpreter?.stop()
    this.endMain()
  }

  /** Lets the open ops time out now. */
  abandon(): void {
    this.cues.abandon()
    this.#interpreter?.abandon()
    this.repeats.stop()
  }

  /** Ends cues, silences, long timeouts and repetitions. The ordinary clients continue. */
  endMain(): void {
    this.#isMain = false
    this.cues.stop()
    this.repeats.stop()
    for (const end of this.#silences.splice(0)) end()
  }

  /** Stops the clients, and calls `done` as soon as no op is open. */
  finish(done: () => void): void {
    this.#awaited = undefined
    if (this.#interpreter === undefined) return done()
    this.#atEnd.push(done)
    this.stop()
  }

  /** Calls `served` when an op succeeds that begins from now on, or when the clients have no ops left. */
  awaitOp(op: AwaitedOp): void {
    if (this.#interpreter === undefined) return op.served()
    const awaited = { ...op, begun: new Set<number | undefined>() }
    this.#awaited = awaited
    this.#atEnd.push(() => this.#awaited === awaited && op.served())
  }

  /** Whether `awaitOp` still waits, and no client has begun an op since. */
  get isIdle(): boolean {
    return this.#awaited?.begun.size === 0
  }

  /** Must be called with each event of the history. */
  observe(event: HistoryEvent): void {
    const { client, f, type } = event
    if (this.#isMain && isAcknowledgedWrite(event) && !this.#options.workload.operations[f]?.readOnly) {
      this.cues.acknowledged(event)
      this.#readBack(event.node)
    }
    const awaited = this.#awaited
    if (type === 'invoke') awaited?.begun.add(client)
    if (type !== 'ok' || !awaited?.begun.has(client) || !awaited.counts(event)) return
    this.#awaited = undefined
    // Not synchronously, because a client is recording this event.
    this.#options.clock.after(0, awaited.served)
  }

  #connectorOf(sender: Sender): System['connect'] | undefined {
    const { payloads } = this
    return payloads && ((node) => payloads.around(this.#options.system.connect(node), sender))
  }

  #silence(): Cancel {
    const end = this.#isMain ? this.#interpreter?.silence() : undefined
    if (end) this.#silences.push(end)
    return () => end?.()
  }

  #timeLimitsOf(client: number, { f }: Request): number | undefined {
    const { plan, workload } = this.#options
    if (this.#awaited) return Math.max(plan.opTimeoutMs, this.#awaited.timeoutMs)
    return this.#isMain && client % 3 === 2 && !workload.operations[f]?.readOnly ? plan.patienceMs : undefined
  }

  /** The first write after a change of leader is always read at the old one, which may serve stale data only briefly. */
  #readBack(writer: NodeId | undefined): void {
    const { clock, leaders, plan, system } = this.#options
    const share = plan.readBackShare
    if (share === undefined) return
    const random = this.#readBackRandom
    const others = servingNodesOf(system).filter((node) => node !== writer)
    const deposed = others.find((node) => node === leaders.previous)
    const isFirst = leaders.previous !== this.#deposed
    this.#deposed = leaders.previous
    if (others.length === 0 || !(isFirst || random.chance(share))) return
    const node = deposed !== undefined && (isFirst || random.chance(0.5)) ? deposed : random.pick(others)
    // A read that began in the same microsecond would count as concurrent with the write.
    clock.after(1, () => this.cues.read(node, { timeoutMs: plan.opTimeoutMs }))
  }

  #stopAfter(limitMs: number, needsMoreTime: Work['needsMoreTime']): void {
    this.#cancelDeadline = setDeadline(this.#options.clock, limitMs * 1000, () =>
      needsMoreTime?.() ? this.#stopAfter(limitMs, needsMoreTime) : this.stop(),
    )
  }
}
