/** A liveness check in progress, and the steps from which its tasks are built. */
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import { membersOf, type NodeId, type System, servingNodesOf } from '../../cluster/interfaces/system.ts'
import type { MessageAudit } from '../../cluster/messages/audit/audit.ts'
import type { Cues } from '../../workloads/clients/cues.ts'
import { polling, type Waiting } from '../coroutine.ts'
import type { DirectedFault } from '../director.ts'
import {
  type Absence,
  type Exemption,
  type FaultTask,
  type Idleness,
  type LivenessResult,
  livenessCheckName,
} from '../plan/liveness-check.ts'
import type { RunWait } from '../recovery/run-wait.ts'
import type { Schedule } from '../schedule.ts'
import type { Health } from './health.ts'
import type { Attempt, Service } from './service.ts'
import type { TimeLimits } from './time-limits.ts'

/** What all liveness checks of a run share. */
export interface Context {
  readonly system: System
  /** See `Plan`. Default: 0. */
  readonly rotation?: number | undefined
  /** See `Plan`. Default: 0. */
  readonly checkDelayMs?: number | undefined
  readonly clock: Clock
  /** Time 0 of the history, on `clock`. */
  readonly startUs: number
  readonly schedule: Pick<Schedule, 'beginNow' | 'hold' | 'isCalm' | 'isReady' | 'measured'>
  readonly cues: Cues
  readonly service: Service
  readonly timeLimits: TimeLimits
  readonly health: Health
  readonly audit?: Pick<MessageAudit, 'replication' | 'catchingUp'> | undefined
  /** Whether any majority of the nodes should serve. If not, no minority is taken away. */
  readonly hasMajorities: boolean
  /** Why a correct system might not serve in this state. */
  exemptionFor(absence: Absence): Exemption | undefined
  /** Called if the system has failed, or does not recover. `reason` is a clause. */
  endMain(reason: string): void
}

/** Until a fault has taken effect or ended, responses say nothing about it. */
const settleMs = 120
/** The node that serves is asked for so many keys, and the others for one. */
const keysAtLeader = 8

export class ActiveLivenessCheck {
  readonly context: Context
  readonly absences: Absence[] = []
  idle: Idleness | undefined
  busy: LivenessResult['busy']
  /** The node that has lost its disk. */
  wiped: NodeId | undefined
  pace = 1
  /** The main phase ends with this liveness check. */
  isLast = false
  /** The node that has served since the last fault ended. */
  servedBy: NodeId | undefined
  /** Present while the system keeps it waiting. */
  wait: RunWait | undefined
  readonly fromUs: number
  readonly #id: string
  readonly #faults: Pick<DirectedFault, 'end'>[] = []
  readonly #cleanups: Cancel[]
  #endSilence: Cancel | undefined
  /** When its last fault ended, or else when it began. */
  #healedUs: number

  /** Stops the time of the plan, and silences the clients. */
  constructor(id: string, context: Context) {
    this.context = context
    this.#id = id
    this.fromUs = this.#healedUs = this.nowUs
    this.#cleanups = [context.schedule.hold(), () => this.#endSilence?.()]
    this.#silence()
  }

  /** The time of the history. */
  get nowUs(): number {
    return this.context.clock.monotonicUs() - this.context.startUs
  }

  /** Ends its faults and requests, and lets the plan and the clients go on. */
  end(): LivenessResult {
    const { absences, busy, idle, nowUs: toUs, pace } = this
    for (const fault of this.#faults) fault.end()
    for (const cleanup of this.#cleanups) cleanup()
    return {
      fromUs: this.fromUs,
      toUs,
      absences,
      ...(idle && { idle }),
      ...(busy && { busy }),
      ...(this.isLast && { isLast: true }),
      ...(pace > 1 && { pace }),
    }
  }

  /**
   * Ends the main phase, so that no later write or election cures the system before its recovery is checked. The time since
   * `healedUs` counts as a part of that recovery.
   */
  giveUp(reason: string, healedUs = this.#healedUs): false {
    this.isLast = true
    this.context.timeLimits.waitedInVain((this.nowUs - healedUs) / 1000)
    this.context.endMain(reason)
    return false
  }

  /** Ends this fault together with those that the liveness check has begun itself. */
  own<Fault extends Pick<DirectedFault, 'end'>>(fault: Fault | undefined): Fault | undefined {
    if (fault) this.#faults.push(fault)
    return fault
  }

  /** Runs `code`, and says meanwhile what it waits for. */
  *awaiting<Result>(wait: Omit<RunWait, 'sinceUs'> & Partial<RunWait>, code: Waiting<Result>): Waiting<Result> {
    this.wait = { sinceUs: this.context.clock.monotonicUs(), ...wait }
    const result = yield* code
    this.wait = undefined
    return result
  }

  /** Lets the clients send requests meanwhile. */
  *withClients<Result>(code: Waiting<Result>): Waiting<Result> {
    this.#endSilence?.()
    this.#endSilence = undefined
    const result = yield* code
    this.#silence()
    return result
  }

  #silence(): void {
    const { cues, service } = this.context
    if (!service.needsClients) this.#endSilence = cues.silence()
  }

  ask(nodes: readonly NodeId[]): Attempt {
    const attempt = this.context.service.ask(nodes)
    this.#cleanups.push(() => attempt.stop())
    return attempt
  }

  /** Waits until the whole cluster serves, and returns the node that did. */
  *serve(): Waiting<NodeId | undefined> {
    const { clock, timeLimits, system } = this.context
    const nodes = servingNodesOf(system)
    const attempt = this.ask(nodes)
    const wait = { what: 'service', sinceUs: clock.monotonicUs(), limitMs: timeLimits.recoveryMs() } as const
    const hasHung = (): boolean => timeLimits.isHangKnown && timeLimits.hungAmong(nodes).length > 0
    timeLimits.silence?.giveChance()
    const served = polling(() => attempt.isOver || hasHung(), wait.limitMs)
    if (!(yield* this.awaiting(wait, served))) timeLimits.ranOut(nodes, wait)
    timeLimits.silence?.giveChance()
    attempt.stop()
    this.servedBy = attempt.servedBy
    if (this.servedBy === undefined) this.giveUp('no node served after the faults had ended')
    return this.servedBy
  }

  /** The history records these reads, so the checker sees what each node has kept. */
  *read(nodes: readonly NodeId[], leader: NodeId): Waiting {
    const { cues, timeLimits } = this.context
    const { timeoutMs } = timeLimits
    const reads = nodes.map((node) => cues.read(node, { timeoutMs, keys: node === leader ? keysAtLeader : 1 }))
    yield* polling(() => reads.every(({ open }) => open === 0), timeoutMs)
  }

  /** Begins a fault on these nodes, and then ends the earlier ones. */
  *hit({ draw, fault }: FaultTask, nodes: readonly NodeId[]): Waiting {
    const { schedule } = this.context
    const earlier = [...this.#faults]
    const id = `${this.#id}.${earlier.length + 1}`
    this.#faults.push(
      schedule.beginNow({ id, composite: livenessCheckName, fault, target: { pick: 'these', draw, nodes } }),
    )
    for (const each of earlier) each.end()
    yield* this.settle()
  }

  /** Waits until the last faults have taken effect. */
  *settle(): Waiting {
    const { system, checkDelayMs = 0 } = this.context
    let isInEffect = system.commands === undefined
    system.commands?.whenFinished(() => {
      isInEffect = true
    })
    yield* polling(() => isInEffect, Infinity)
    yield { ms: settleMs + checkDelayMs }
  }

  /**
   * Ends the faults, and waits for all members. It forces no election. Returns false if the cluster cannot be checked,
   * because its members are changing, or a node cannot be expected to work.
   */
  *heal(): Waiting<boolean> {
    const { timeLimits, schedule, checkDelayMs = 0 } = this.context
    for (const fault of this.#faults) fault.end()
    this.#healedUs = this.nowUs
    this.servedBy = undefined
    yield { ms: settleMs + checkDelayMs }
    const limitMs = timeLimits.briefMs(0)
    const calm = polling(() => schedule.isCalm() || !this.canWork(), limitMs)
    return (yield* this.awaiting({ what: 'restart', limitMs }, calm)) && this.canWork()
  }

  /** Whether the members are not changing, and each of them can be expected to work. */
  canWork(): boolean {
    const { health, system } = this.context
    const isSettled = (node: NodeId): boolean =>
      ['member', 'removed', 'wiped'].includes(system.memberState?.(node) ?? 'member')
    return system.nodes.every(isSettled) && membersOf(system).every((node) => health.isFit(node))
  }
}
