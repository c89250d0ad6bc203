/**
 * One run from the start of the nodes to the last final op, as a state machine. It works on real processes and in
 * simulation, as it uses only the given clock and system. Phases: start → main (clients and faults) → recover → final →
 * sweep (optional) → examine (optional) → over.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel } from '../../../cluster/base/clock.ts'
import { type Random, seededRandom } from '../../../cluster/base/random.ts'
import { CrashAtStart, crashesIn, type Death } from '../../../cluster/interfaces/crashes.ts'
import { LeaderTracker } from '../../../cluster/interfaces/events.ts'
import type { MessageCounts, NodeStatus } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { probeValue } from '../../../cluster/interfaces/workload-spec.ts'
import type { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import { Patience } from '../../../nemesis/examinations/patience.ts'
import { openingOf, type PlannedFault, type Recovery } from '../../../nemesis/plan/plan.ts'
import { type Baseline, measureBaseline, probesOf } from '../../../nemesis/recovery/baseline.ts'
import { remainingBackoffMs } from '../../../nemesis/recovery/recovery.ts'
import { Schedule } from '../../../nemesis/schedule.ts'
import { isAcknowledgedWrite } from '../../../nemesis/triggers.ts'
import type { Traffic } from '../../../results/store/outcome.ts'
import { History } from '../../../workloads/clients/history.ts'
import { withGuardedClients } from '../../../workloads/definition/guard.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { atEveryNode } from '../../../workloads/generators/every-node.ts'
import { checkRules, mayBreakRule } from '../judge/rules/rules.ts'
import type { Alarm, SessionResult } from '../judge/session-result.ts'
import { Clients } from './clients.ts'
import { EventLog } from './event-log.ts'
import { Examinations } from './examinations.ts'
import { FailFast } from './fail-fast.ts'
import { FinalReads, type FinalReadsOptions } from './final-reads.ts'
import { hasRecovered, pollMs, RecoveryCheck } from './recovery-check.ts'
import { requestStatuses, trafficSince } from './result.ts'
import { recoveryMsOf } from './slow-operations.ts'
import { sweep } from './sweep.ts'
import { type Watcher, watcherIfAny } from './watcher.ts'

export type Phase = 'start' | 'main' | 'recover' | 'final' | 'sweep' | 'examine' | 'over'

export interface SessionOptions extends FinalReadsOptions {
  /** Receives every event at once, so that the history is on disk even if the tester crashes. */
  readonly onHistory: (event: HistoryEvent) => void
  readonly onSystem: (event: SystemEvent) => void
  readonly onPhase: (phase: Phase) => void
  /** Checks the history during the run. As soon as it is illegal, freeze all nodes and end the run. */
  readonly failFast?: Watcher | undefined
  /** Listens to the messages of the system. The session passes the events on to it, and may end at a violation. */
  readonly audit?: MessageAudit | undefined
  readonly isSimulated?: boolean
  /** See `PatienceOptions`. */
  readonly majorityWaitMs?: number | undefined
  /** See `ExaminationsOptions`. */
  readonly ignoresStalls?: boolean | undefined
  /** Draws the operations. Default: the stream of the plan's seed. */
  readonly random?: Random | undefined
  readonly done: (result: SessionResult) => void
}

/** Time without ops between recovery and final ops, so that late effects of the faults come to an end. */
const quietMs = 1_000
/** A run with an open pace goes on for so many failovers after a broken rule, so that the clients can see the harm. */
const harmFailovers = 2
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
  #examinations: Examinations | undefined
  #patience: Patience | undefined
  #shortened: SessionResult['shortened']
  #baseline: Baseline | undefined
  #recovery: Recovery | undefined
  #recoveryCheck: RecoveryCheck | undefined
  #startError: Error | undefined
  #messagesBefore: MessageCounts | undefined
  #traffic: Traffic | undefined
  #harness: string[] = []
  #workloadErrors: string[] = []
  #isInterrupted = false
  /** The plan ends at a violation, and one has been seen. */
  #hasViolation = false
  #ruleBrokenAtStart: string | undefined
  #log: EventLog
  #cancelTimer: Cancel = () => undefined
  #failFast: FailFast | undefined
  #unsubscribe: () => void

  constructor(options: SessionOptions) {
    const { system, clock } = options
    // Not synchronously, because a client calls the workload.
    this.#workload = withGuardedClients(options.parts.workload, (what) => {
      this.#harness.push(what)
      this.#workloadErrors.push(what)
      clock.after(0, () => this.interrupt())
    })
    const plan = { ...options.plan, recoveryMs: recoveryMsOf(options.plan, options.kind) }
    this.#options = { ...options, plan, parts: { ...options.parts, workload: this.#workload } }
    this.#startUs = clock.monotonicUs()
    this.#log = new EventLog(options.onSystem)
    this.#unsubscribe = system.subscribe((event) => this.#onSystemEvent(event))
    options.audit?.subscribe(({ isProven, rule, timeUs }) => isProven && this.#onBrokenRule(rule, timeUs))
  }

  get phase(): Phase {
    return this.#phase
  }

  /** Time 0 of the events. Before the main phase, it is the start of the session. */
  get originUs(): number {
    return this.#startUs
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

  get isExamining(): boolean {
    return this.#examinations?.isBusy === true
  }

  start(): void {
    this.#enter('start')
    this.#options.system.start((error) => {
      if (this.#phase !== 'start') return
      if (error instanceof CrashAtStart) return this.#finish([])
      if (error) {
        this.#startError = error
        this.#harness = [`the system did not start: ${error.message}`]
        return this.#finish([])
      }
      const { clock, system, kind } = this.#options
      const startMs = (clock.monotonicUs() - this.#startUs) / 1000
      if (!kind.isBlackBox) return this.#main(startMs)
      const done = (baseline: Baseline): void => {
        this.#baseline = baseline
        this.#main(startMs)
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
  shorten(reason: string, { isPlanned = false } = {}): void {
    if (this.#phase !== 'main' || this.#isInterrupted || this.#shortened !== undefined) return
    const { clock } = this.#options
    this.#shortened = { reason, timeUs: clock.monotonicUs() - this.#startUs, ...(isPlanned && { isPlanned }) }
    this.#cancelTimer()
    // Not synchronously, because this may have been called by a client.
    this.#cancelTimer = clock.after(0, () => this.#endMain())
  }

  /** Ends the run early, in any phase: heals all faults and waits for open ops. */
  interrupt(): void {
    if (this.#isInterrupted || this.#phase === 'over') return
    this.#isInterrupted = true
    this.#cancelTimer()
    this.#heal()
    switch (this.#phase) {
      case 'start':
        return this.#finish([])
      case 'main':
      case 'final':
      case 'sweep':
        return this.#clients?.stop()
      case 'recover':
      case 'examine':
        return this.#clients?.finish(() => this.#collectStatuses())
      default:
        return this.#phase satisfies never
    }
  }

  /** Ends a simulated run at this instant. Its faults stay active, and its open ops get no response. */
  abort(): void {
    if (this.#phase === 'over') return
    this.#isInterrupted = true
    this.#finish([])
    this.#cancelTimer()
    this.#clients?.stop()
  }

  /** `startMs` is the time that the system needed to start. */
  #main(startMs: number): void {
    this.#enter('main')
    const { plan, parts, system, clock, failFast, random = seededRandom(plan.seed) } = this.#options
    const startUs = clock.monotonicUs()
    this.#startUs = startUs
    this.#messagesBefore = system.messageCounts?.()
    this.#log.begin(startUs)
    const watcher = failFast ?? (plan.endsAtViolation ? watcherIfAny(parts.workload, plan) : undefined)
    const onAlarm = (alarm: Alarm): void =>
      failFast ? this.#freeze(alarm) : this.#endAtViolation('the history had become illegal')
    this.#failFast = watcher && new FailFast({ watcher, system, clock, startUs, onAlarm })
    const history = new History({
      clock,
      startUs,
      clients: plan.clients,
      isSimulated: this.#options.isSimulated,
      sink: (event) => {
        this.#options.onHistory(event)
        this.#failFast?.observe(event)
        this.#clients?.observe(event)
        this.#examinations?.observe(event)
        if (isAcknowledgedWrite(event) && !this.#workload.operations[event.f]?.readOnly)
          this.#schedule?.acknowledged(event.node)
      },
    })
    const clients = new Clients({
      plan,
      system,
      clock,
      leaders: this.leaders,
      history,
      random,
      workload: this.#workload,
      exactlyOnce: this.#options.kind.promises?.exactlyOnce,
      isSimulated: this.#options.isSimulated,
    })
    const reads = new FinalReads(this.#options, clients, () => this.#isInterrupted)
    this.#clients = clients
    this.#finalReads = reads
    const scenarios = plan.scenarios && { ...plan.scenarios, durationMs: plan.durationMs }
    this.#schedule = new Schedule({
      faults: plan.faults,
      known: this.#options.parts.faults,
      cues: clients.cues,
      scenarios,
      opening: openingOf(plan),
      hasOpenPace: plan.hasOpenPace,
      rotation: plan.rotation,
      examine: (examination, aftermath) => this.#examinations?.examine(examination, aftermath),
      system,
      clock,
      startUs,
      onMistake: (what) => this.fail(what),
    })
    this.#prepareChecks(clients, this.#schedule, startMs)
    const generator = this.#workload.generator(plan.workload.options, random.fork('workload'))
    const spread = plan.availability === undefined ? generator : atEveryNode(generator)
    clients.run(
      { generator: spread, prefersLeader: plan.prefersLeader },
      () => this.#phase === 'main' && this.#recover(),
    )
    this.#cancelTimer = this.#schedule.after(plan.durationMs * 1000, () => this.#endMain())
    // The first election may have broken a rule already.
    if (plan.endsAtBrokenRule) this.#endIfRuleIsBroken()
  }

  #prepareChecks(clients: Clients, schedule: Schedule, startMs: number): void {
    const { clock, isSimulated = false, kind, majorityWaitMs, plan } = this.#options
    const { events } = this.#log
    const probes = this.#probes()
    const patience = new Patience({
      plan,
      startMs,
      isSimulated,
      majorityWaitMs,
      timeoutMs: probes.timeoutMs,
      catchesUpIdle: kind.promises?.catchesUpIdle,
      backoffMs: () => remainingBackoffMs(events, clock.monotonicUs() - this.#startUs),
    })
    const startUs = this.#startUs
    const run = { ...this.#options, clients, schedule, patience, events, startUs, baseline: this.#baseline }
    this.#patience = patience
    this.#recoveryCheck = new RecoveryCheck({ ...run, ...probes })
    this.#examinations = new Examinations({ ...run, endMain: (reason) => this.shorten(reason, { isPlanned: true }) })
  }

  #heal(): void {
    this.#schedule?.heal()
    this.#examinations?.endMain()
  }

  #endIfRuleIsBroken(): void {
    const rule = this.#ruleBrokenAtStart ?? checkRules(this.#log.events, this.#options.kind.protocol).broken[0]?.name
    if (rule !== undefined) this.#endAtViolation(`the rule ${rule} had been broken`)
  }

  #endMain(): void {
    this.#heal()
    this.#clients?.endMain()
    if (this.#recoveryCheck?.hasProbes) this.#clients?.stop()
    else this.#recover()
  }

  #endAtViolation(reason: string): void {
    this.#hasViolation = true
    this.shorten(reason, { isPlanned: true })
  }

  /** Freezes all nodes without healing, to keep the state at the violation. Then waits for open ops to time out. */
  #freeze(alarm: Alarm): void {
    if (this.#isInterrupted || this.#phase === 'over') return
    this.#isInterrupted = true
    this.#cancelTimer()
    this.#schedule?.stop()
    this.#examinations?.stop()
    this.#failFast?.freeze(alarm)
    if (this.#phase === 'recover' || this.#phase === 'examine') this.#clients?.finish(() => this.#collectStatuses())
    else this.#clients?.stop()
  }

  #recover(): void {
    this.#cancelTimer()
    this.#heal()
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
    const boundMs = this.#patience?.recoveryMs() ?? this.#options.plan.recoveryMs
    // The run has failed, and reads that no node serves would only time out.
    if (this.#options.plan.hasOpenPace && this.#hasViolation && this.#recovery?.servedMs === undefined)
      return this.#collectStatuses()
    this.#enter('final')
    reads?.run({ baseline: this.#baseline, boundMs }, () => this.#findHungNodes(() => this.#sweep(reads)))
  }

  /** The status of built-in nodes shows a hang. */
  #findHungNodes(then: () => void): void {
    const { clock, kind } = this.#options
    const recovery = this.#recovery
    if (!kind.isBlackBox || this.#isInterrupted || !recovery || recovery.absent) return then()
    const cancel = this.#recoveryCheck?.findHungNodes((hung) => {
      this.#cancelTimer = () => undefined
      if (hung) this.#recovery = { ...recovery, hung }
      then()
    })
    if (cancel === undefined) return then()
    // No client runs now whose end would finish an interrupted session.
    this.#cancelTimer = () => {
      cancel()
      clock.after(0, () => this.#collectStatuses())
    }
  }

  #probes(): ReturnType<typeof probesOf> {
    const { isSimulated, kind, plan } = this.#options
    // Simulated nodes get small values, on which their stored runs depend.
    const probes = probesOf(plan, this.#workload, kind.operations, isSimulated ? undefined : probeValue)
    // A probe that failed before any fault says nothing about the recovery.
    if (this.#baseline?.unserved !== undefined) return { ...probes, probes: () => [] }
    return kind.isBlackBox ? probes : { ...probes, timeoutMs: 1000 }
  }

  #sweep(reads: FinalReads): void {
    const isStuck = !hasRecovered(this.#recovery) || this.#recovery?.absent !== undefined || reads.unread.length > 0
    if (this.#hasViolation || isStuck) return this.#collectStatuses()
    if (!this.#options.plan.sweep) return this.#close()
    sweep({
      ...this.#options,
      leaders: this.leaders,
      reads,
      isInterrupted: () => this.#isInterrupted,
      isFrozen: () => this.#failFast?.frozen !== undefined,
      onBegin: () => this.#enter('sweep'),
      done: (end) => {
        if (end === 'complete') this.#recoverOnceMore()
        else if (end === 'frozen') this.#finish([])
        else this.#close()
      },
    })
  }

  /** After the sweep all nodes run again, so the system must recover in the same way as after the heal. */
  #recoverOnceMore(): void {
    this.#awaitRecovery((recovery) => {
      if (hasRecovered(recovery)) return this.#close()
      if (!this.#isInterrupted) this.#recovery = recovery
      this.#collectStatuses()
    })
  }

  /** Examines the calm cluster, if the main phase has left a doubt whether a majority serves. */
  #close(): void {
    const examination = this.#isInterrupted ? undefined : this.#examinations?.closing()
    if (examination === undefined) return this.#collectStatuses()
    this.#enter('examine')
    this.#examinations?.close(examination, () => this.#collectStatuses())
  }

  #awaitRecovery(done: (recovery: Recovery) => void): void {
    if (this.#phase !== 'recover') this.#enter('recover')
    if (this.#recoveryCheck) this.#cancelTimer = this.#recoveryCheck.begin(done)
  }

  /** Requests the status of all nodes, and then ends the run. */
  #collectStatuses(): void {
    const { clock, system } = this.#options
    // After an interrupt, the code that ends a fault may still need the nodes.
    if (this.#schedule?.hasOpenFaults() || this.#failFast?.isFreezing)
      return void clock.after(pollMs * 1000, () => this.#collectStatuses())
    if (this.#failFast?.frozen) return this.#finish([])
    requestStatuses(system, (statuses) => this.#finish(statuses))
  }

  #finish(nodes: readonly NodeStatus[]): void {
    if (this.#phase === 'over') return
    if (this.#phase === 'start') this.#log.begin(this.#startUs)
    this.#enter('over')
    this.#failFast?.stop()
    this.#schedule?.stop()
    this.#examinations?.stop()
    this.#unsubscribe()
    const { examined = [] } = this.#examinations ?? {}
    const { system } = this.#options
    // Open ops may still end.
    const history = this.#options.isSimulated ? [...(this.history?.events ?? [])] : (this.history?.events ?? [])
    const onlyLeader = this.leaders.previous === undefined ? this.leaders.newest : undefined
    const mayExitIfRemoved = this.#options.kind.isBlackBox
    // The error of a failed start already describes its crashes.
    const crashes = this.#startError ? [] : crashesIn(this.#log.events, { mayExitIfRemoved })
    this.#options.done({
      history,
      ...(this.history && { responses: this.history.responses }),
      events: this.#log.events,
      evidence: this.#schedule?.evidence() ?? [],
      ...(this.#baseline && { baseline: this.#baseline }),
      recovery: this.#recovery && this.#recoveryCheck?.completed(this.#recovery),
      ...(examined.length > 0 && { examinations: examined }),
      nodes,
      unread: this.#finalReads?.unread ?? [],
      crashes,
      harness: this.#harness,
      ...(this.#workloadErrors.length > 0 && { workloadErrors: this.#workloadErrors }),
      ...(this.#startError && { startError: this.#startError }),
      ...(this.#clients?.repeats.repetitions && { repetitions: this.#clients.repeats.repetitions }),
      ...(this.#traffic && { traffic: this.#traffic }),
      ...(system.messageCounts?.()?.betweenNodes === 0 && { hasSilentNodes: true }),
      isInterrupted: this.#isInterrupted,
      ...(this.#shortened && { shortened: this.#shortened }),
      ...(onlyLeader === undefined ? {} : { onlyLeader }),
      ...(this.#failFast?.frozen && { frozen: this.#failFast.frozen }),
    })
  }

  #onSystemEvent(event: SystemEvent): void {
    this.leaders.observe(event)
    this.#options.audit?.observe(event)
    this.#log.add(event)
    this.#failFast?.observeSystem(event)
    if (event.type === 'node-dead' && event.cause === 'runaway') return this.abort()
    if (event.type === 'node-dead' && isCertainCrash(event, this.#log.events)) {
      if (this.#options.plan.hurriesAfterCrash) this.#patience?.sawCrash()
      if (this.#options.plan.endsAtViolation) this.#endAtViolation(`${event.node} had crashed`)
    }
    if (this.#options.plan.endsAtBrokenRule && this.#phase === 'main' && mayBreakRule(event)) this.#endIfRuleIsBroken()
    if (event.type !== 'harness') return
    this.#harness.push(event.what)
    // Not synchronously, because this may have been called by a fault.
    this.#options.clock.after(0, () => this.interrupt())
  }

  #onBrokenRule(rule: string, timeUs: number): void {
    const { clock, failFast, plan } = this.#options
    if (this.#phase === 'start') this.#ruleBrokenAtStart ??= rule
    if (this.#phase === 'start' || this.#phase === 'over') return
    const reason = `the rule ${rule} had been broken`
    this.#patience?.sawBrokenRule()
    // Not synchronously, because a node is sending the message.
    if (failFast) clock.after(0, () => this.#freeze({ rule, time: timeUs - this.#startUs }))
    else if (plan.endsAtBrokenRule && this.#phase === 'main') this.#endAtViolation(reason)
    else if (plan.hasOpenPace && plan.endsAtBrokenRule !== false && this.#patience && this.#phase === 'main')
      clock.after(harmFailovers * this.#patience.failoverMs * 1000, () => this.#endAtViolation(reason))
  }

  #enter(phase: Phase): void {
    if (this.#phase === 'main')
      this.#traffic = trafficSince(this.#messagesBefore, this.#options.system, this.history?.events ?? [])
    this.#phase = phase
    this.#options.onPhase(phase)
  }
}

/** The exit of a node whose membership has changed may turn out to be no crash. */
function isCertainCrash({ node, wanted }: Death, events: readonly SystemEvent[]): boolean {
  return !wanted && !events.some((event) => event.type === 'member' && event.node === node)
}
