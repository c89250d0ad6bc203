/**
 * Decides when a session checks the liveness of its system. The plan asks for most liveness checks. Three more follow from what the run shows,
 * if the system promises progress:
 *
 * - While a connected majority stalls, its faults last until it serves.
 * - If that would prove nothing, or no fault has lasted long enough for a failover, the run ends by taking the same nodes
 *   away from the calm cluster.
 * - If the recovery cannot see whether the last faults have left a follower behind, the run ends with the plan's `catch-up`.
 */
import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import type { Cancel } from '../../../cluster/base/clock.ts'
import type { MemberState } from '../../../cluster/interfaces/members.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { promisedProgress } from '../../../cluster/interfaces/system-kind.ts'
import type { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import type { Participants } from '../../../cluster/messages/raft/participants.ts'
import type { Aftermath } from '../../../nemesis/due-liveness-checks.ts'
import { stallMs } from '../../../nemesis/liveness/bound.ts'
import { LivenessChecker } from '../../../nemesis/liveness/liveness-checker.ts'
import { type Service, serviceFor } from '../../../nemesis/liveness/service.ts'
import type { TimeLimits } from '../../../nemesis/liveness/time-limits.ts'
import {
  type Absence,
  type Exemption,
  hasFailed,
  type LivenessCheck,
  type LivenessResult,
  type Majority,
} from '../../../nemesis/plan/liveness-check.ts'
import { tasksOf } from '../../../nemesis/plan/plan.ts'
import type { Baseline } from '../../../nemesis/recovery/baseline.ts'
import type { RunWait } from '../../../nemesis/recovery/run-wait.ts'
import type { Schedule } from '../../../nemesis/schedule.ts'
import { reignsOf } from '../../../results/analysis/timeline/reigns.ts'
import { matchedOperations } from '../../../results/store/operations.ts'
import { exemptionFor, whyUnpromised } from '../judge/liveness/exemptions.ts'
import { failoverOf } from '../judge/liveness/failover.ts'
import { isSharded, periodsOfRun, type RunPeriods } from '../judge/liveness/periods.ts'
import { knowsVoters } from '../judge/liveness/settled-voters.ts'
import { stallsIn } from '../judge/liveness/stalls.ts'
import type { Clients } from './clients.ts'
import type { FinalReadsOptions } from './final-reads.ts'
import { isWrite } from './writes.ts'

export interface LivenessChecksOptions extends FinalReadsOptions {
  /** Time 0 of the history, on `clock`. */
  readonly startUs: number
  readonly schedule: Schedule
  readonly clients: Clients
  readonly timeLimits: TimeLimits
  /** The events of the system so far, on the history's clock. */
  readonly events: readonly SystemEvent[]
  readonly baseline: Baseline | undefined
  readonly audit?: MessageAudit | undefined
  readonly participants?: Participants | undefined
  endMain(reason: string): void
}

/** The shortest interval of the checks for a stall. */
const watchMs = 1000

export class LivenessChecks {
  readonly #options: LivenessChecksOptions
  readonly #livenessChecker: LivenessChecker
  readonly #service: Service
  readonly #checksStalls: boolean
  #nextWatchUs: number
  #cancelWatch: Cancel = () => undefined
  /** When the clients last had reason to expect no further wait. */
  #servedUs = 0
  /** The first stall that only the calm cluster can decide. */
  #undecided: Majority | undefined

  constructor(options: LivenessChecksOptions) {
    const { baseline, clients, kind, parts, timeLimits } = options
    const { workload } = parts
    const hasMajorities = baseline?.hasOneLeader !== false && !isSharded(reignsOf(options.events))
    // A Raft store may have failed the baseline only because its commit index travels with the next entry.
    const mayLagByOne = kind.protocol === 'raft' && hasMajorities
    this.#options = options
    this.#service = serviceFor({ ...options, workload, operations: kind.operations, timeoutMs: timeLimits.timeoutMs })
    this.#livenessChecker = new LivenessChecker({
      ...options,
      rotation: options.plan.rotation,
      checkDelayMs: options.plan.examinationDelayMs,
      cues: clients.cues,
      service: this.#service,
      hasMajorities: hasMajorities && kind.promises?.progress !== false,
      catchesUp: baseline?.behind.length && mayLagByOne ? undefined : !baseline?.behind.length,
      exemptionFor: (absence) => this.#exemptionFor(absence),
    })
    this.#checksStalls = !timeLimits.hasGivenUp && hasMajorities && !!promisedProgress(kind)
    this.#nextWatchUs = this.#checksStalls ? 0 : Infinity
  }

  get results(): readonly LivenessResult[] {
    return this.#livenessChecker.results
  }

  get isBusy(): boolean {
    return this.#livenessChecker.isBusy
  }

  get wait(): RunWait | undefined {
    return this.#livenessChecker.wait
  }

  /** Performs a liveness check of the plan. */
  checkLiveness(livenessCheck: LivenessCheck, aftermath: Aftermath): void {
    const { baseline, plan } = this.#options
    // A probe that failed before any fault says nothing about the system.
    if (this.#livenessChecker.isBusy || baseline?.unserved !== undefined) return
    const isCalm = livenessCheck === plan.examination
    this.#livenessChecker.checkLiveness(livenessCheck, { ...aftermath, isCalm }, () => {
      this.#servedUs = this.#nowUs
    })
  }

  /** Must be called with each event of the history. */
  observe(event: HistoryEvent): void {
    const { workload } = this.#options.parts
    if (event.type === 'ok' && !workload.operations[event.f]?.readOnly) this.#servedUs = event.timeUs
    if (this.#livenessChecker.isBusy && isWrite(workload, event)) this.#service.observe?.(event)
    if (event.timeUs >= this.#nextWatchUs) this.#watch(event.timeUs)
  }

  /** Ends the liveness check in progress, and watches no further stall. */
  endMain(): void {
    this.#nextWatchUs = Infinity
    this.#cancelWatch()
    this.#livenessChecker.abandon()
  }

  stop(): void {
    this.endMain()
    this.#livenessChecker.stop()
  }

  /** The liveness check for a follower that the last faults may have left behind, unseen by the recovery. */
  lastCatchUp(): LivenessCheck | undefined {
    const { baseline, plan } = this.#options
    const task = tasksOf(plan).find((each) => 'using' in each)
    if (task === undefined || !this.#mayClose || baseline?.unserved !== undefined) return undefined
    return this.#livenessChecker.mayHideLag ? [task] : undefined
  }

  /** The liveness check that decides what the main phase has left open, if there is any. */
  closing(): LivenessCheck | undefined {
    const absences = this.#absences
    if (!this.#mayClose) return undefined
    const open =
      absences.find(({ excuse: exemption }) => exemption?.needsCalm) ?? this.#undecided ?? this.#withoutFailover()
    if (open === undefined) return undefined
    const { absent, faults, leader } = open
    // A crash point may never be reached on a calm cluster.
    const [fault = 'kill'] = faults.flatMap((each) => (each.fault === 'crash-point' ? [] : each.fault))
    const common = { fault, draw: 0, most: absent.length }
    const hasHitLeader = leader === undefined || absent.includes(leader)
    return [
      { task: 'followers-away', ...common, nodes: absent },
      ...(hasHitLeader ? [{ task: 'leader-away', ...common } as const] : []),
    ]
  }

  /** Performs the result of `lastCatchUp` or `closing`. */
  close(livenessCheck: LivenessCheck, done: () => void): void {
    this.#livenessChecker.checkLiveness(livenessCheck, { faulted: [], isCalm: true }, done)
  }

  /** The faults of the built-in store fit its timeouts, so only a black box may need longer ones. */
  #withoutFailover(): Omit<Majority, 'nodes'> | undefined {
    const { baseline, events, plan, schedule } = this.#options
    if (baseline === undefined || this.#absences.some(({ isCalm }) => isCalm)) return undefined
    const run = { events, changes: this.#changes(), evidence: schedule.evidence(), nodes: plan.system.nodes }
    const { isSeen, outages } = failoverOf({ ...run, absences: this.#absences })
    return isSeen ? undefined : outages[0]
  }

  /**
   * The history is searched only while no write succeeds, and less often the longer that lasts. A timer would change every
   * simulated run, so the events of the history trigger this.
   */
  #watch(nowUs: number): void {
    const waitedMs = (nowUs - this.#servedUs) / 1000
    if (waitedMs <= stallMs(0)) return
    this.#nextWatchUs = nowUs + 1000 * Math.max(watchMs, Math.round(waitedMs / 16))
    if (this.#openStall() === undefined) return
    // Not synchronously, because a client has called this. A fault may begin or end meanwhile.
    this.#cancelWatch()
    this.#cancelWatch = this.#options.clock.after(0, () => {
      const stall = this.#openStall()
      if (stall) this.#livenessChecker.prolong(stall.majority, stall.fromUs)
    })
  }

  /** The present stall, if waiting can decide it. Remembers one that only the calm cluster can decide. */
  #openStall(): { readonly majority: Majority; readonly fromUs: number } | undefined {
    if (this.#livenessChecker.isBusy) return undefined
    const periods = this.#periods()
    const stall = stallsIn(periods).find(({ toUs }) => toUs === periods.endUs)
    if (stall === undefined || isSharded(periods.reigns) || whyUnpromised(stall, this.#options.kind)) return undefined
    if (this.#absences.some(({ fromUs }) => fromUs === stall.fromUs)) return undefined
    const { fromUs, toUs: _toUs, ...majority } = stall
    const exemption = this.#exemptionFor({ ...stall, refusals: [] })
    if (exemption?.needsCalm) this.#undecided ??= majority
    return exemption === undefined || exemption.remedy ? { majority, fromUs } : undefined
  }

  #exemptionFor(absence: Absence): Exemption | undefined {
    const { audit, events, kind, participants, system } = this.#options
    const reported = events.flatMap((each) =>
      each.type === 'trace' && each.event.type === 'role' && ['candidate', 'leader'].includes(each.event.role)
        ? each.node
        : [],
    )
    const changes = events.filter((each) => each.type === 'member')
    const hasChangedMembers = changes.length > 0
    const has = (state: MemberState): boolean => changes.some((each) => each.state === state)
    // A removed node has voted, and a new one may not have yet. The member list says which nodes are learners.
    const {
      lacksElection = false,
      members = [],
      voters = [],
      witnesses = [],
    } = (!hasChangedMembers && participants) || {}
    return exemptionFor(absence, {
      kind,
      members,
      voters,
      witnesses,
      lacksElection,
      candidates: [...(audit?.candidates() ?? []), ...reported],
      mayHideLearners: system.controls.members?.promote !== undefined && has('joining') && !has('learner'),
      mayMissChange: hasChangedMembers && !knowsVoters(absence, this.#periods()),
      ...(this.#service.needsClients && { clientWrites: this.#changes() }),
    })
  }

  #periods(): RunPeriods {
    const { events, plan, schedule } = this.#options
    const run = { plan, events, evidence: schedule.evidence(), livenessResults: this.results }
    return periodsOfRun({ ...run, changes: this.#changes(), endUs: this.#nowUs })
  }

  #changes(): Matched[] {
    const { clients, parts } = this.#options
    const all = matchedOperations(clients.history.events)
    return all.filter(({ invocation }) => !parts.workload.operations[invocation.f]?.readOnly)
  }

  get #mayClose(): boolean {
    return this.#checksStalls && !this.#service.needsClients && !this.#absences.some(hasFailed)
  }

  get #absences(): Absence[] {
    return this.results.flatMap(({ absences }) => absences)
  }

  get #nowUs(): number {
    return this.#options.clock.monotonicUs() - this.#options.startUs
  }
}
