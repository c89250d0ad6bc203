/**
 * One run from the start of the nodes to the last final op. `start` has the whole flow. The session works on real processes
 * and in simulation, as it uses only the given clock and system, and callbacks instead of promises.
 */

import assert from 'node:assert/strict'
import type { Cancel } from '../../../cluster/base/clock.ts'
import { type Random, seededRandom } from '../../../cluster/base/random.ts'
import { CrashAtStart } from '../../../cluster/interfaces/crashes.ts'
import { LeaderTracker } from '../../../cluster/interfaces/events.ts'
import type { MessageCounts, NodeStatus } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { PlannedFault } from '../../../nemesis/plan/plan.ts'
import { type Baseline, measureBaseline } from '../../../nemesis/recovery/baseline.ts'
import type { RunWait } from '../../../nemesis/recovery/run-wait.ts'
import type { Traffic } from '../../../results/store/outcome.ts'
import type { History } from '../../../workloads/clients/history.ts'
import { withGuardedClients } from '../../../workloads/definition/guard.ts'
import { atEveryNode } from '../../../workloads/generators/every-node.ts'
import { fewOks } from '../judge/reasons.ts'
import type { Alarm, SessionResult, Shortened } from '../judge/session-result.ts'
import { type HarnessError, harnessErrorOf } from '../judge/session-result.ts'
import { EventLog } from './event-log.ts'
import type { FailFast } from './fail-fast.ts'
import { FinalChecks } from './final-checks.ts'
import { createParts, probesFor, type SessionParts, type Startup } from './parts.ts'
import { pollMs } from './recovery-check.ts'
import { requestStatuses, resultOf, trafficSince } from './result.ts'
import { recoveryMsOf } from './slow-operations.ts'
import type { Phase, SessionOptions, SessionState } from './state.ts'
import { type FirstFailure, Violations } from './violations.ts'

/** The phases that may follow each phase. The system recovers a second time after a sweep. */
const nextPhases: Readonly<Record<Exclude<Phase, 'over'>, readonly Phase[]>> = {
  start: ['start', 'main', 'over'],
  main: ['recover', 'over'],
  recover: ['final', 'liveness', 'over'],
  final: ['sweep', 'liveness', 'over'],
  sweep: ['recover', 'liveness', 'over'],
  liveness: ['over'],
}

export class Session {
  readonly leaders = new LeaderTracker()
  readonly #options: SessionOptions
  readonly #state: SessionState
  readonly #log: EventLog
  readonly #violations: Violations
  readonly #unsubscribe: () => void
  /** These fields exist from the main phase on. */
  #parts: SessionParts | undefined
  #checks: FinalChecks | undefined
  #failFast: FailFast | undefined
  #stopWatchingRules: Cancel | undefined
  #messagesBefore: MessageCounts | undefined
  /** Heals the faults, and goes on to the final checks. */
  #leaveMain: () => void = () => undefined
  /** For the result. */
  #traffic: Traffic | undefined
  #shortened: SessionResult['shortened']
  #openWaitMs: number | undefined
  #startError: Error | undefined
  #harness: HarnessError[] = []

  constructor(options: SessionOptions) {
    const { system, clock } = options
    // Not synchronously, because a client calls the workload.
    const workload = withGuardedClients(options.parts.workload, (what) => {
      this.#harness.push({ what, kind: 'workload' })
      clock.after(0, () => this.interrupt())
    })
    const plan = { ...options.plan, recoveryMs: recoveryMsOf(options.plan, options.kind) }
    this.#options = { ...options, plan, parts: { ...options.parts, workload } }
    this.#state = {
      phase: 'start',
      startUs: clock.monotonicUs(),
      isInterrupted: false,
      hasViolation: false,
      cancelWait: () => undefined,
    }
    this.#log = new EventLog(options.onSystem)
    this.#violations = new Violations({
      ...this.#options,
      state: this.#state,
      events: this.#log.events,
      timeLimits: () => this.#parts?.timeLimits,
      endMain: (reason) => this.shorten(reason, { isPlanned: true }),
      freeze: (alarm) => this.#freeze(alarm),
      interrupt: () => this.interrupt(),
    })
    this.#unsubscribe = system.subscribe((event) => this.#onSystemEvent(event))
  }

  /** A step that cannot go on ends the run instead of calling the next one. */
  start(): void {
    this.#startNodes((startup) =>
      this.#runClientsAndFaults(startup, (checks) =>
        inTurn([
          (next) => checks.recover(next),
          (next) => checks.readAllKeys(next),
          (next) => checks.findHungNodes(next),
          (next) => checks.sweep(next),
          (next) => checks.checkLiveness(next),
          () => this.#collectStatuses(),
        ]),
      ),
    )
  }

  get phase(): Phase {
    return this.#state.phase
  }

  /** Time 0 of the events. Before the main phase, it is the start of the session. */
  get originUs(): number {
    return this.#state.startUs
  }

  /** Time 0 of the history, on the session's clock. Absent before the main phase. */
  get startUs(): number | undefined {
    return this.#parts && this.#state.startUs
  }

  /** Absent before the main phase. */
  get history(): History | undefined {
    return this.#parts?.clients.history
  }

  get payloads(): SessionResult['payloads'] {
    return this.#parts?.clients.payloads?.facts
  }

  activeFaults(): readonly PlannedFault[] {
    return this.#parts?.schedule.active() ?? []
  }

  get isCheckingLiveness(): boolean {
    return this.#parts?.livenessChecks.isBusy === true
  }

  /** Ends the run because of a failure of the tester. */
  fail(what: string, kind?: HarnessError['kind']): void {
    if (this.phase === 'over') return
    this.#harness.push({ what, kind })
    this.interrupt()
  }

  /** Ends the main phase before its time. The recovery and the final reads follow as usual. */
  shorten(reason: string, how: Omit<Shortened, 'reason' | 'timeUs'> = {}): void {
    const state = this.#state
    if (state.phase !== 'main' || state.isInterrupted || this.#shortened !== undefined) return
    const { clock } = this.#options
    this.#shortened = { reason, timeUs: clock.monotonicUs() - state.startUs, ...how }
    state.cancelWait()
    // Not synchronously, because this may have been called by a client.
    state.cancelWait = clock.after(0, () => this.#endMain())
  }

  /** Ends the run early, in any phase: heals all faults and waits for open ops. */
  interrupt(): void {
    if (this.#state.isInterrupted || this.phase === 'over') return
    this.#state.isInterrupted = true
    this.#openWaitMs = Math.round(this.waitedUs / 1000)
    this.#state.cancelWait()
    this.#heal()
    if (this.phase === 'start') this.#finish([])
    else this.#stopClients()
  }

  /** Ends the wait for open ops after an interrupt. Their results are indeterminate. */
  abandonOps(): void {
    if (this.phase !== 'over') this.#parts?.clients.abandon()
  }

  /** What the run is waiting for. It stays the same object until the wait changes. */
  get wait(): RunWait | undefined {
    return this.#parts?.livenessChecks.wait ?? this.#state.wait
  }

  /** For how long the system has kept the run waiting, after its start. */
  get waitedUs(): number {
    const { wait } = this
    return wait === undefined || wait.what === 'start' ? 0 : this.#options.clock.monotonicUs() - wait.sinceUs
  }

  get firstFailure(): FirstFailure | undefined {
    return this.#violations.first
  }

  /** A simulation calls this between its events. A timer would change the fingerprint of a run that passes. */
  poll(): void {
    if (this.phase !== 'over') this.#failFast?.poll()
  }

  /** Whether a crash or an anomaly is certain by now. Checks the whole history, and does not change the run. */
  hasFailed(): boolean {
    return this.#violations.areCertain(this.history?.events ?? [])
  }

  /** Ends a simulated run at this instant. Its faults stay active, and its open ops get no response. */
  abort(): void {
    if (this.phase === 'over') return
    this.#state.isInterrupted = true
    this.#finish([])
    this.#state.cancelWait()
    this.#parts?.clients.stop()
  }

  /** Freezes all nodes without healing, to keep the state at the violation. Then waits for open ops to time out. */
  #freeze(alarm: Alarm): void {
    if (this.#state.isInterrupted || this.phase === 'over') return
    this.#state.isInterrupted = true
    this.#state.cancelWait()
    this.#parts?.schedule.stop()
    this.#parts?.livenessChecks.stop()
    this.#failFast?.freeze(alarm)
    this.#stopClients()
  }

  /** The other phases go on when their clients have stopped, and then skip their work. */
  #stopClients(): void {
    const clients = this.#parts?.clients
    if (this.phase === 'recover' || this.phase === 'liveness') clients?.finish(() => this.#collectStatuses())
    else clients?.stop()
  }

  /** Starts the system, and observes a black box before the first fault. */
  #startNodes(next: (startup: Startup) => void): void {
    const { clock, system, kind } = this.#options
    this.#enter('start')
    system.start((error) => {
      if (this.phase !== 'start') return
      if (error instanceof CrashAtStart) return this.#finish([])
      if (error) {
        this.#startError = error
        this.#harness = [{ what: `the system did not start: ${error.message}` }]
        return this.#finish([])
      }
      const startMs = (clock.monotonicUs() - this.#state.startUs) / 1000
      if (!kind.isBlackBox) return next({ startMs })
      // A lag before any fault exempts the nodes from catching up, but not from a promise to do so.
      const done = (baseline: Baseline): void =>
        next({ startMs, baseline: kind.promises?.catchesUpIdle ? { ...baseline, behind: [] } : baseline })
      this.#state.cancelWait = measureBaseline({ system, clock, ...probesFor(this.#options), done })
    })
  }

  /** The main phase. Calls `next` when it has ended, and all faults are healed. */
  #runClientsAndFaults(startup: Startup, next: (checks: FinalChecks) => void): void {
    const { plan, parts, system, clock, random = seededRandom(plan.seed) } = this.#options
    const state = this.#state
    this.#enter('main')
    state.startUs = clock.monotonicUs()
    this.#messagesBefore = system.messageCounts?.()
    this.#log.begin(state.startUs)
    this.#failFast = this.#violations.watchHistory()
    state.cancelWait = () => undefined
    const { checks, clients, schedule, timeLimits } = this.#connect(startup, random)
    this.#stopWatchingRules = this.#violations.watchRules(timeLimits)
    this.#leaveMain = () => {
      state.cancelWait()
      this.#heal()
      next(checks)
    }
    const generator = parts.workload.generator(plan.workload.options, random.fork('workload'))
    const spread = plan.availability === undefined ? generator : atEveryNode(generator)
    clients.run(
      { generator: spread, prefersLeader: plan.retries?.prefersLeader },
      () => this.phase === 'main' && this.#leaveMain(),
    )
    if (!plan.scenarios?.endsMain)
      state.cancelWait = schedule.after(plan.durationMs * 1000, () => this.#endMainWithin())
    // The first election may have broken a rule already.
    this.#violations.checkReports()
  }

  #connect(startup: Startup, random: Random): SessionParts & { readonly checks: FinalChecks } {
    const shared = { ...this.#options, state: this.#state, leaders: this.leaders }
    const fail = (what: string): void => this.fail(what)
    this.#parts = createParts({
      ...shared,
      ...startup,
      random,
      events: this.#log.events,
      onHistory: (event) => {
        this.#options.onHistory(event)
        if (event.type === 'invoke' && event.key !== undefined) this.#options.audit?.keyUsed(event.key)
        this.#failFast?.observe(event)
      },
      onMistake: (what, isInCode) => this.fail(what, isInCode ? 'fault' : undefined),
      onPlayed: () => this.#shortened ?? this.#endMainWithin(),
      endMain: (reason) => {
        this.#options.onStall?.()
        this.shorten(reason, { isPlanned: true })
      },
    })
    this.#checks = new FinalChecks({
      ...shared,
      ...this.#parts,
      fail,
      isFrozen: () => this.#failFast?.frozen !== undefined,
      enter: (phase) => this.#enter(phase),
      skipRest: () => this.#collectStatuses(),
      finish: () => this.#finish([]),
    })
    return { ...this.#parts, checks: this.#checks }
  }

  /** Ends the main phase as soon as enough ops have succeeded. */
  #endMainWithin(leftMs = this.#options.plan.end?.overtimeMs ?? 0): void {
    const { clock, plan } = this.#options
    if (leftMs > 0 && (this.history?.counts().ok ?? 0) < fewOks)
      this.#state.cancelWait = clock.after(pollMs * 1000, () => this.#endMainWithin(leftMs - pollMs))
    else if (plan.scenarios?.endsMain)
      this.shorten('the last scenario had ended', { isPlanned: true, hasPlayedAll: true })
    else this.#endMain()
  }

  #endMain(): void {
    this.#heal()
    this.#parts?.clients.endMain()
    if (this.#parts === undefined || this.#parts.recoveryCheck.needsClients) this.#leaveMain()
    else if (this.#options.plan.end?.atViolation === 'hurry' && this.#state.hasViolation) this.#parts.clients.abandon()
    else this.#parts.clients.stop()
  }

  #heal(): void {
    this.#parts?.schedule.heal()
    this.#parts?.livenessChecks.endMain()
  }

  /** Requests the status of all nodes, and then ends the run. */
  #collectStatuses(): void {
    const { clock, system } = this.#options
    // After an interrupt, the code that ends a fault may still need the nodes.
    if (this.#parts?.schedule.hasOpenFaults() || this.#failFast?.isFreezing)
      return void clock.after(pollMs * 1000, () => this.#collectStatuses())
    if (this.#failFast?.frozen) return this.#finish([])
    requestStatuses(system, (statuses) => this.#finish(statuses))
  }

  #finish(nodes: readonly NodeStatus[]): void {
    if (this.phase === 'over') return
    if (this.phase === 'start') this.#log.begin(this.#state.startUs)
    this.#enter('over')
    this.#failFast?.stop()
    this.#stopWatchingRules?.()
    this.#parts?.schedule.stop()
    this.#parts?.livenessChecks.stop()
    this.#unsubscribe()
    const noted = {
      nodes,
      leaders: this.leaders,
      events: this.#log.events,
      recovery: this.#checks?.recovery,
      isRecoveryUndecided: this.#checks?.isRecoveryUndecided === true,
      harness: this.#harness,
      startError: this.#startError,
      traffic: this.#traffic,
      isInterrupted: this.#state.isInterrupted,
      openWaitMs: this.#openWaitMs,
      shortened: this.#shortened,
      frozen: this.#failFast?.frozen,
    }
    this.#options.done(resultOf(this.#options, this.#parts, noted))
  }

  #onSystemEvent(event: SystemEvent): void {
    this.leaders.observe(event)
    this.#options.audit?.observe(event)
    this.#options.participants?.observe(event)
    this.#log.add(event)
    this.#failFast?.observeSystem(event)
    if (event.type === 'node-dead' && event.cause === 'runaway') return this.abort()
    this.#violations.observe(event)
    if (event.type !== 'harness') return
    this.#harness.push(harnessErrorOf(event))
    // Not synchronously, because this may have been called by a fault.
    this.#options.clock.after(0, () => this.interrupt())
  }

  #enter(phase: Phase): void {
    const from = this.phase
    // The timers of an aborted simulation still run while it closes. They must not reopen the session.
    if (from === 'over') return
    assert(nextPhases[from].includes(phase), `the phase ${phase} cannot follow ${from}`)
    if (from === 'main')
      this.#traffic = trafficSince(this.#messagesBefore, this.#options.system, this.history?.events ?? [])
    this.#state.phase = phase
    this.#state.wait = phase === 'start' ? { what: 'start', sinceUs: this.#state.startUs } : undefined
    this.#options.onPhase(phase)
  }
}

/** Runs each step when the one before it has called `next`. */
function inTurn([step, ...later]: readonly ((next: () => void) => void)[]): void {
  step?.(() => inTurn(later))
}
