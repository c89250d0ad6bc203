/** Creates the clients, the schedule and the checks of a session when its nodes have started, and connects them. */

import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Random } from '../../../cluster/base/random.ts'
import type { LeaderTracker } from '../../../cluster/interfaces/events.ts'
import { servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { probeValue } from '../../../cluster/interfaces/workload-spec.ts'
import { TimeLimits } from '../../../nemesis/liveness/time-limits.ts'
import { openingOf } from '../../../nemesis/plan/plan.ts'
import { type Baseline, hasTimedOut, probesOf } from '../../../nemesis/recovery/baseline.ts'
import { remainingBackoffMs } from '../../../nemesis/recovery/recovery.ts'
import { Silence } from '../../../nemesis/recovery/silence.ts'
import { Schedule } from '../../../nemesis/schedule.ts'
import { isAcknowledgedWrite } from '../../../nemesis/triggers.ts'
import { History } from '../../../workloads/clients/history.ts'
import { Clients } from './clients.ts'
import { FinalReads } from './final-reads.ts'
import { LivenessChecks } from './liveness-checks.ts'
import { RecoveryCheck } from './recovery-check.ts'

import type { SessionOptions, SessionState } from './state.ts'

export interface SessionParts {
  readonly clients: Clients
  readonly schedule: Schedule
  readonly timeLimits: TimeLimits
  readonly livenessChecks: LivenessChecks
  readonly recoveryCheck: RecoveryCheck
  readonly finalReads: FinalReads
  readonly baseline: Baseline | undefined
}

/** What the start of the system has shown. */
export interface Startup {
  /** The time that the system needed to start. */
  readonly startMs: number
  /** Only a black box has one. */
  readonly baseline?: Baseline
}

export interface PartsOptions extends SessionOptions, Startup {
  readonly random: Random
  readonly state: SessionState
  readonly leaders: LeaderTracker
  /** Called after the last scenario, if the main phase ends with it. */
  readonly onPlayed: () => void
  /** The events of the system so far, on the history's clock. */
  readonly events: readonly SystemEvent[]
  readonly onMistake: (what: string, isInCode: boolean) => void
  readonly endMain: (reason: string) => void
}

/** The schedule sets its timers at once. Simulated histories depend on the order in which the parts are created. */
export function createParts(given: PartsOptions): SessionParts {
  const silence = silenceOf(given)
  const options = { ...given, system: silence?.system ?? given.system }
  const { baseline, clock, events, isSimulated = false, kind, leaders, parts, plan, random, state, system } = options
  const { workload } = parts
  const { startUs } = state
  const sink = (event: HistoryEvent): void => {
    options.onHistory(event)
    clients.observe(event)
    livenessChecks.observe(event)
    if (isAcknowledgedWrite(event) && !workload.operations[event.f]?.readOnly) schedule.acknowledged(event.node)
  }
  const history = new History({ clock, startUs, clients: plan.clients, isSimulated, sink })
  const exactlyOnce = kind.promises?.exactlyOnce
  const clients = new Clients({ plan, system, clock, leaders, history, random, workload, exactlyOnce, isSimulated })
  const finalReads = new FinalReads(options, clients, () => state.isInterrupted)
  const schedule: Schedule = new Schedule({
    faults: plan.faults,
    known: parts.faults,
    cues: clients.cues,
    scenarios: plan.scenarios && { ...plan.scenarios, durationMs: plan.durationMs },
    opening: openingOf(plan),
    hasOpenPace: plan.end?.hasOpenPace,
    isInMemory: kind.audit && kind.audit.durable === false,
    rotation: plan.rotation,
    checkLiveness: (livenessCheck, aftermath) => livenessChecks.checkLiveness(livenessCheck, aftermath),
    system: given.system,
    clock,
    startUs,
    onMistake: options.onMistake,
    onPlayed: options.onPlayed,
  })
  const probes = probesFor(options, baseline)
  const timeLimits = new TimeLimits({
    ...options.ending,
    plan,
    isSimulated,
    silence,
    startMs: options.startMs,
    timeoutMs: probes.timeoutMs,
    catchesUpIdle: kind.promises?.catchesUpIdle,
    backoffMs: () => remainingBackoffMs(events, clock.monotonicUs() - startUs),
  })
  const run = { ...options, clients, schedule, timeLimits, startUs, baseline }
  const recoveryCheck = new RecoveryCheck({ ...run, ...probes })
  const livenessChecks = new LivenessChecks(run)
  return { clients, schedule, timeLimits, livenessChecks, recoveryCheck, finalReads, baseline }
}

/** In some systems, a healthy follower answers nothing. */
function silenceOf({ baseline, clock, system }: PartsOptions): Silence | undefined {
  if (baseline === undefined || baseline.refusals.some(hasTimedOut)) return undefined
  const { responding = system.nodes } = baseline
  return servingNodesOf(system).every((node) => responding.includes(node)) ? new Silence(system, clock) : undefined
}

/** The requests that show whether the system serves. */
export function probesFor({ kind, parts, plan }: SessionOptions, baseline?: Baseline): ReturnType<typeof probesOf> {
  const probes = probesOf(plan, parts.workload, kind.operations, probeValue)
  // A probe that failed before any fault says nothing about the recovery.
  if (baseline?.unserved !== undefined) return { ...probes, probes: () => [] }
  return kind.isBlackBox ? probes : { ...probes, timeoutMs: 1000 }
}
