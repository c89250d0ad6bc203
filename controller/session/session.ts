/**
 * One run from the start of the nodes to the last final op, as a state machine. It works on real processes and in
 * simulation, as it uses only the given clock and system. Phases: start → main (clients and faults) → recover → final →
 * sweep (optional) → over.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel } from '../../cluster/base/clock.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import { crashesIn, type Death } from '../../cluster/system/crashes.ts'
import { LeaderTracker } from '../../cluster/system/events.ts'
import {
  type MessageCounts,
  membersOf,
  type NodeId,
  type NodeStatus,
  type SystemEvent,
} from '../../cluster/system/system.ts'
import { checkFullRecovery } from '../../nemesis/absent-nodes.ts'
import { type Baseline, measureBaseline, probesOf } from '../../nemesis/baseline.ts'
import type { FaultEvidence, PlannedFault, Recovery } from '../../nemesis/plan.ts'
import { isAcknowledgedWrite, Schedule, triggerEventOf } from '../../nemesis/schedule.ts'
import type { Traffic } from '../../results/store/outcome.ts'
import { History } from '../../workloads/clients/history.ts'
import { withGuardedClients } from '../../workloads/definition/guard.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import { atEveryNode } from '../../workloads/generators/every-node.ts'
import { Clients } from './clients.ts'
import { FinalReads, type FinalReadsOptions, finalMs } from './final-reads.ts'
import type { Alarm, Watcher } from './watcher.ts'

export type Phase = 'start' | 'main' | 'recover' | 'final' | 'sweep' | 'over'

/** What a session has recorded, from which the outcome is decided. The first three fields are those of a `LoadedRun`. */
export interface SessionResult {
  readonly history: readonly HistoryEvent[]
  readonly events: readonly SystemEvent[]
  readonly evidence: readonly FaultEvidence[]
  /** How a third-party system behaved before the first fault. */
  readonly baseline?: Baseline
  readonly recovery: Recovery | undefined
  readonly nodes: readonly NodeStatus[]
  /** Keys for which no final read was answered, although the system had recovered. */
  readonly unread: readonly string[]
  /** Nodes that died without being killed by a fault, and how they died. */
  readonly crashes: readonly Death[]
  /** Failures of the tester or its environment. */
  readonly harness: readonly string[]
  /** Why the system did not start. Absent if it did. */
  readonly startError?: Error
  readonly traffic?: Traffic
  /** Whether the tester carries all messages, and no node sent one to a node in any phase. Default: false. */
  readonly hasSilentNodes?: boolean
  readonly isInterrupted: boolean
  /** Why and when the main phase was ended before its time. Absent if it was not. */
  readonly shortened?: { readonly reason: string; readonly timeUs: number } | undefined
  /** The node that led whenever one did. Absent if several nodes have led, or if no leader is known. */
  readonly onlyLeader?: NodeId
  /** Why and when the system was frozen by `failFast`, on the history's clock. Absent if it was not. */
  readonly frozen?: { readonly alarm: Alarm; readonly timeUs: number }
}

export interface SessionOptions extends FinalReadsOptions {
  /** Receives every event at once, so that the history is on disk even if the tester crashes. */
  readonly onHistory: (event: HistoryEvent) => void
  readonly onSystem: (event: SystemEvent) => void
  readonly onPhase: (phase: Phase) => void
  /** Checks the history during the run. As soon as it is illegal, freeze all nodes and end the run. */
  readonly failFast?: Watcher | undefined
  readonly isSimulated?: boolean
  readonly done: (result: SessionResult) => void
}

/** Time without ops between recovery and final ops, so that late effects of the faults come to an end. */
const quietMs = 1_000
const statusTimeoutMs = 2_000
/** Interval of the checks that run while all clients are silent, or while commands still end the faults. */
const watchMs = 100
const untestedRecovery =
  'recovery could not be checked, because the clients sent no operation after the faults. Give the workload a `probe`'

export class Session {
  readonly leaders = new LeaderTracker()
  #options: SessionOptions
  #workload: Workload
  /** Time 0 of the history: the begin of the main phase. Earlier events have negative times. */
  #startUs: number
  #phase: Phase = 'start'
  #schedule: Schedule | undefined
  #clients: Clients | undefined
  #finalReads: FinalReads | undefined
  #shortened: SessionResult['shortened']
  #baseline: Baseline | undefined
  #recovery: Recovery | undefined
  #startError: Error | undefined
  #messagesBefore: MessageCounts | undefined
  #traffic: Traffic | undefined
  #harness: string[] = []
  #isInterrupted = false
  #events: SystemEvent[] = []
  /** Events before time 0. They are passed on when the main phase begins and their times are known. */
  #early: SystemEvent[] = []
  #cancelTimer: Cancel = () => undefined
  #monitor: Watcher | undefined
  #alarm: Alarm | undefined
  #frozenUs: number | undefined
  #cancelWatch: Cancel = () => undefined
  #unsubscribe: () => void

  constructor(options: SessionOptions) {
    const { system, clock } = options
    // Not synchronously, because a client calls the workload.
    this.#workload = withGuardedClients(options.parts.workload, (what) => {
      this.#harness.push(what)
      clock.after(0, () => this.interrupt())
    })
    this.#options = { ...options, parts: { ...options.parts, workload: this.#workload } }
    this.#startUs = clock.monotonicUs()
    this.#monitor = options.failFast
    this.#unsubscribe = system.subscribe((event) => this.#onSystemEvent(event))
  }

  get phase(): Phase {
    return this.#phase
  }

  /** Time 0 of the history, on the session's clock. Absent before the main phase. */
  get startUs(): number | undefined {
    return this.#clients && this.#startUs
  }

  /** Absent before the main phase. */
  get history(): History | undefined {
    return this.#clients?.history
  }

  activeFaults(): readonly PlannedFault[] {
    return this.#schedule?.active() ?? []
  }

  start(): void {
    this.#enter('start')
    this.#options.system.start((error) => {
      if (this.#phase !== 'start') return
      if (error) {
        this.#startError = error
        this.#harness = [`the system did not start: ${error.message}`]
        return this.#finish([])
      }
      const { clock, system, kind } = this.#options
      if (!kind.isBlackBox) return this.#main()
      const done = (baseline: Baseline): void => {
        this.#baseline = baseline
        this.#main()
      }
      this.#cancelTimer = measureBaseline({
        system,
        clock,
        ...this.#probes(),
        done,
      })
    })
  }

  /** Ends the run because of a failure of the tester. */
  fail(what: string): void {
    if (this.#phase === 'over') return
    this.#harness.push(what)
    this.interrupt()
  }

  /** Ends the main phase before its time. The recovery and the final reads follow as usual. */
  shorten(reason: string): void {
    if (this.#phase !== 'main' || this.#isInterrupted || this.#shortened !== undefined) return
    const { clock } = this.#options
    this.#shortened = { reason, timeUs: clock.monotonicUs() - this.#startUs }
    this.#cancelTimer()
    // Not synchronously, because this may have been called by a client.
    this.#cancelTimer = clock.after(0, () => this.#endMain())
  }

  /** Ends the run early, in any phase: heals all faults and waits for open ops. */
  interrupt(): void {
    if (this.#isInterrupted || this.#phase === 'over') return
    this.#isInterrupted = true
    this.#cancelTimer()
    this.#schedule?.heal()
    switch (this.#phase) {
      case 'start':
        return this.#finish([])
      case 'main':
      case 'final':
      case 'sweep':
        return this.#clients?.stop()
      case 'recover':
        return this.#clients?.finish(() => this.#collectStatuses())
      default:
        return this.#phase satisfies never
    }
  }

  #main(): void {
    this.#enter('main')
    const { plan, system, clock } = this.#options
    const startUs = clock.monotonicUs()
    this.#startUs = startUs
    this.#messagesBefore = system.messageCounts?.()
    this.#forwardEarly()
    this.#watch()
    const history = new History({
      clock,
      startUs,
      clients: plan.clients,
      isSimulated: this.#options.isSimulated,
      sink: (event) => {
        this.#options.onHistory(event)
        this.#onAlarm(this.#monitor?.observe(event))
        this.#clients?.observe(event)
        if (isAcknowledgedWrite(event) && !this.#workload.operations[event.f]?.readOnly)
          this.#schedule?.acknowledged(event.node)
      },
    })
    const clients = new Clients({ plan, system, clock, leaders: this.leaders, history })
    const reads = new FinalReads(this.#options, clients, () => this.#isInterrupted)
    this.#clients = clients
    this.#finalReads = reads
    const scenarios = plan.scenarios && { ...plan.scenarios, durationMs: plan.durationMs }
    this.#schedule = new Schedule({
      faults: plan.faults,
      known: this.#options.parts.faults,
      scenarios,
      system,
      clock,
      startUs,
      onMistake: (what) => this.fail(what),
    })
    const generator = this.#workload.generator(plan.workload.options, seededRandom(plan.seed).fork('workload'))
    const spread = plan.availability === undefined ? generator : atEveryNode(generator)
    clients.run({ generator: spread }, () => this.#phase === 'main' && this.#recover())
    this.#cancelTimer = this.#schedule.after(plan.durationMs * 1000, () => this.#endMain())
  }

  #endMain(): void {
    this.#schedule?.heal()
    // Without probes, only the ops of the workload can show that the system serves requests again.
    if (this.#probes().probes(1).length > 0) this.#clients?.stop()
    else this.#recover()
  }

  /** Passes the time to the monitor regularly, so that it also finds violations while no op begins or ends. */
  #watch(): void {
    const { clock } = this.#options
    if (this.#monitor === undefined) return
    this.#onAlarm(this.#monitor.advance(clock.monotonicUs() - this.#startUs))
    this.#cancelWatch = clock.after(watchMs * 1000, () => this.#watch())
  }

  #onAlarm(alarm: Alarm | undefined): void {
    if (alarm === undefined || this.#alarm !== undefined) return
    this.#alarm = alarm
    // Not synchronously, because this may have been called by a client.
    this.#options.clock.after(0, () => this.#freeze())
  }

  /** Freezes all nodes without healing, to keep the state at the violation. Then waits for open ops to time out. */
  #freeze(): void {
    if (this.#isInterrupted || this.#phase === 'over') return
    this.#isInterrupted = true
    const { system, clock } = this.#options
    this.#frozenUs = clock.monotonicUs() - this.#startUs
    this.#cancelTimer()
    this.#schedule?.stop()
    for (const node of system.nodes) system.controls.pause?.pause(node)
    if (this.#phase === 'recover') this.#clients?.finish(() => this.#collectStatuses())
    else this.#clients?.stop()
  }

  #recover(): void {
    this.#cancelTimer()
    this.#schedule?.heal()
    if (this.#isInterrupted) return this.#collectStatuses()
    this.#awaitRecovery((recovery) => {
      if (this.#isInterrupted) return
      if (this.#clients?.isIdle) return this.fail(untestedRecovery)
      this.#recovery = recovery
      this.#clients?.finish(() => {
        if (!this.#isInterrupted) this.#cancelTimer = this.#options.clock.after(quietMs * 1000, () => this.#final())
      })
    })
  }

  #final(): void {
    const reads = this.#finalReads
    this.#enter('final')
    reads?.run(this.#baseline, () => this.#sweep(reads, 1))
  }

  #probes(): ReturnType<typeof probesOf> {
    const { plan, kind } = this.#options
    const probes = probesOf(plan, this.#workload, kind.operations)
    // A probe that failed before any fault says nothing about the recovery.
    if (this.#baseline?.unserved !== undefined) return { ...probes, probes: () => [] }
    return kind.isBlackBox ? probes : { ...probes, timeoutMs: 1000 }
  }

  /** Kills the leader, reads all keys from its successor, and restarts the killed node. One round for each node. */
  #sweep(reads: FinalReads, round: number): void {
    const { plan, system } = this.#options
    const leader = this.leaders.newest
    const { crash } = system.controls
    // A third-party system that never changed its leader may not be able to.
    const mayFailOver = !this.#options.kind.isBlackBox || this.leaders.previous !== undefined
    if (!plan.sweep || !mayFailOver || !crash || leader === undefined || this.#isInterrupted)
      return this.#collectStatuses()
    const members = membersOf(system)
    // Of fewer than three members, none can be spared.
    if (members.length < Math.min(3, system.nodes.length)) return this.#collectStatuses()
    if (round > members.length) return this.#recoverOnceMore()
    if (round === 1) this.#enter('sweep')
    crash.kill(leader)
    // Before the election, the reads would use up their attempts.
    const isElected = (event: SystemEvent): boolean => triggerEventOf(event) === 'leader-elected'
    this.#awaitEvent(isElected, () => {
      reads.readAgain(`sweep ${round}`, () => {
        if (this.#frozenUs !== undefined) return this.#finish([])
        crash.restart(leader)
        // Killing the next node earlier could leave no majority.
        const isBack = (event: SystemEvent): boolean => event.type === 'node-ready' && event.node === leader
        this.#awaitEvent(isBack, () => this.#sweep(reads, round + 1))
      })
    })
  }

  /** After the sweep all nodes run again, so the system must recover in the same way as after the heal. */
  #recoverOnceMore(): void {
    this.#awaitRecovery((recovery) => {
      const isBack = recovery.servedMs !== undefined && recovery.behind.length === 0
      if (!isBack && !this.#isInterrupted) this.#recovery = recovery
      this.#collectStatuses()
    })
  }

  #awaitRecovery(done: (recovery: Recovery) => void): void {
    const { plan, system, clock } = this.#options
    if (this.#phase !== 'recover') this.#enter('recover')
    const { probes, timeoutMs } = this.#probes()
    const awaitOp = probes(1).length > 0 ? undefined : this.#clients?.awaitOp.bind(this.#clients)
    this.#cancelTimer =
      system.hasOpenFaults?.() || this.#schedule?.hasOpenFaults()
        ? clock.after(watchMs * 1000, () => this.#awaitRecovery(done))
        : checkFullRecovery({
            system,
            clock,
            boundMs: plan.recoveryMs,
            probes,
            awaitOp,
            timeoutMs,
            baseline: this.#baseline,
            unsettled: () => this.#schedule?.unsettled() ?? [],
            done,
          })
  }

  /** Goes on after the first such event, or after `finalMs` without one. */
  #awaitEvent(isAwaited: (event: SystemEvent) => boolean, next: () => void): void {
    const { clock, system } = this.#options
    const goOn = (): void => {
      unsubscribe()
      cancel()
      next()
    }
    const unsubscribe = system.subscribe((event) => {
      if (isAwaited(event)) goOn()
    })
    const cancel = clock.after(finalMs * 1000, goOn)
  }

  /** Requests the status of all nodes, and then ends the run. */
  #collectStatuses(): void {
    const { clock, system } = this.#options
    // After an interrupt, the code that ends a fault may still need the nodes.
    if (this.#schedule?.hasOpenFaults()) return void clock.after(watchMs * 1000, () => this.#collectStatuses())
    const requestStatus = system.status?.bind(system)
    if (!requestStatus || this.#frozenUs !== undefined) return this.#finish([])
    const statuses: NodeStatus[] = []
    const members = membersOf(system)
    let open = members.length
    for (const node of members) {
      requestStatus(node, statusTimeoutMs, (status) => {
        if (status) statuses.push(status)
        open--
        if (open === 0) this.#finish(statuses.sort((a, b) => (a.node < b.node ? -1 : 1)))
      })
    }
  }

  #finish(nodes: readonly NodeStatus[]): void {
    if (this.#phase === 'over') return
    this.#forwardEarly()
    this.#enter('over')
    this.#cancelWatch()
    this.#schedule?.stop()
    this.#unsubscribe()
    const onlyLeader = this.leaders.previous === undefined ? this.leaders.newest : undefined
    const mayExitIfRemoved = this.#options.kind.isBlackBox
    // The error of a failed start already describes its crashes.
    const crashes = this.#startError ? [] : crashesIn(this.#events, { mayExitIfRemoved })
    this.#options.done({
      history: this.history?.events ?? [],
      events: this.#events,
      evidence: this.#schedule?.evidence() ?? [],
      ...(this.#baseline && { baseline: this.#baseline }),
      recovery: this.#recovery,
      nodes,
      unread: this.#finalReads?.unread ?? [],
      crashes,
      harness: this.#harness,
      ...(this.#startError && { startError: this.#startError }),
      ...(this.#traffic && { traffic: this.#traffic }),
      ...(this.#options.system.messageCounts?.()?.betweenNodes === 0 && { hasSilentNodes: true }),
      isInterrupted: this.#isInterrupted,
      ...(this.#shortened && { shortened: this.#shortened }),
      ...(onlyLeader === undefined ? {} : { onlyLeader }),
      ...(this.#alarm === undefined || this.#frozenUs === undefined
        ? {}
        : { frozen: { alarm: this.#alarm, timeUs: this.#frozenUs } }),
    })
  }

  #onSystemEvent(event: SystemEvent): void {
    this.leaders.observe(event)
    if (this.#phase === 'start') this.#early.push(event)
    else this.#forward(event)
    // A node that was just starting when all others were frozen is frozen as well.
    const isStarting = event.type === 'node-started' || event.type === 'node-ready'
    if (isStarting && this.#frozenUs !== undefined) this.#options.system.controls.pause?.pause(event.node)
    if (event.type !== 'harness') return
    this.#harness.push(event.what)
    // Not synchronously, because this may have been called by a fault.
    this.#options.clock.after(0, () => this.interrupt())
  }

  /** Passes an event on, with its time on the history's clock. */
  #forward(event: SystemEvent): void {
    const onHistoryClock = { ...event, timeUs: event.timeUs - this.#startUs }
    this.#events.push(onHistoryClock)
    this.#options.onSystem(onHistoryClock)
  }

  #forwardEarly(): void {
    for (const event of this.#early) this.#forward(event)
    this.#early = []
  }

  /** Counts the messages of the main phase, at its end. */
  #countTraffic(): Traffic | undefined {
    const [before, now] = [this.#messagesBefore, this.#options.system.messageCounts?.()]
    if (before === undefined || now === undefined) return undefined
    const betweenNodes = now.betweenNodes - before.betweenNodes
    const withServices = now.withServices - before.withServices
    const ops = this.history?.events.filter(({ type }) => type === 'invoke').length ?? 0
    return ops === 0 ? undefined : { betweenNodes, withServices, ops, perOp: (betweenNodes + withServices) / ops }
  }

  #enter(phase: Phase): void {
    if (this.#phase === 'main') this.#traffic = this.#countTraffic()
    this.#phase = phase
    this.#options.onPhase(phase)
  }
}
