/** Checks that a system recovers from its faults: it serves a write and a read, its nodes catch up, and no node hangs. */

import { type HistoryEvent, matched } from 'porcupine-ts/base'
import type { Cancel } from '../../../cluster/base/clock.ts'
import type { Request } from '../../../cluster/interfaces/operation.ts'
import { type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { probeValue, scratchRequests } from '../../../cluster/interfaces/workload-spec.ts'
import type { TimeLimits } from '../../../nemesis/liveness/time-limits.ts'
import type { Recovery } from '../../../nemesis/plan/plan.ts'
import { checkFullRecovery } from '../../../nemesis/recovery/absent-nodes.ts'
import { type Baseline, probeKey, type probesOf } from '../../../nemesis/recovery/baseline.ts'
import {
  checkHungNodes,
  type HungResult,
  hungLimitMs,
  suspectsOf,
  unclearNodes,
} from '../../../nemesis/recovery/hung-nodes.ts'
import type { Lag } from '../../../nemesis/recovery/lag.ts'
import type { RecoveryOptions } from '../../../nemesis/recovery/recovery.ts'
import { refusalsText } from '../../../nemesis/recovery/refusals.ts'
import type { Schedule } from '../../../nemesis/schedule.ts'
import { isAcknowledgedWrite } from '../../../nemesis/triggers.ts'
import type { Clients } from './clients.ts'
import type { FinalReadsOptions } from './final-reads.ts'
import type { SessionState } from './state.ts'
import { isWrite, refusalsOf } from './writes.ts'

export interface RecoveryCheckOptions extends FinalReadsOptions, ReturnType<typeof probesOf> {
  readonly state: SessionState
  /** Time 0 of the history, on `clock`. */
  readonly startUs: number
  readonly clients: Clients
  readonly schedule: Schedule
  readonly timeLimits: TimeLimits
  readonly baseline: Baseline | undefined
  readonly events: readonly SystemEvent[]
}

/** Interval of the checks whether commands still end the faults. */
export const pollMs = 100

export class RecoveryCheck {
  readonly #options: RecoveryCheckOptions
  /** If `scratch` names a write, only that operation counts as one. A log may commit offsets although it takes no entry. */
  readonly #mainWrite: string | undefined
  /** When the last check began, on the history's clock. */
  #healedUs = 0
  /** A check has ended before its limit, because it waited for a node that answers nothing. */
  #isCutShort = false

  constructor(options: RecoveryCheckOptions) {
    this.#options = options
    this.#mainWrite = this.#scratchWrite(1)?.f
  }

  get hasProbes(): boolean {
    return this.#options.probes(1).length > 0
  }

  /** Whether the clients must run on after the faults, because only their ops can show the recovery. */
  get needsClients(): boolean {
    return !this.hasProbes || this.#lacksWrite
  }

  /**
   * Waits until all faults have ended, and then until the system has recovered or its time is up. `isHistoryOver`: no
   * further op will be recorded.
   */
  begin({ isHistoryOver }: { readonly isHistoryOver: boolean }, done: (recovery: Recovery) => void): Cancel {
    const { clock, timeLimits, probes, schedule, startUs, state, system } = this.#options
    let cancel: Cancel
    const end = (recovery: Recovery): void => {
      const hasFailed = !hasRecovered(recovery) || recovery.absent !== undefined
      const boundMs = recovery.boundMs + (hasFailed ? timeLimits.waitedMs : 0)
      // The nodes may only have waited for the absent ones, so this short wait proves nothing.
      if (this.#isCutShort && recovery.servedMs === undefined && timeLimits.hasFailedMajority)
        state.hasBriefRecovery = true
      timeLimits.sawRecovery({ hasFailed })
      done({ ...recovery, boundMs })
    }
    const withWrite = (attempt: number): Request[] => [this.#scratchWrite(attempt) ?? [], probes(attempt)].flat()
    const check = (): void => {
      this.#healedUs = clock.monotonicUs() - startUs
      if (system.hasOpenFaults?.() || schedule.hasOpenFaults()) cancel = clock.after(pollMs * 1000, check)
      else if (!this.#lacksWrite) cancel = this.#check({ done: end })
      // A system may have a single object, so an unrecorded write is safe only after the last read.
      else if (isHistoryOver && this.hasProbes) cancel = this.#check({ done: end, probes: withWrite })
      else cancel = this.#checkWithClientWrite(end)
    }
    check()
    return () => cancel()
  }

  /** Returns the result at once, and never calls `done`, if the final reads leave no node to ask. */
  findHungNodes(done: (result: HungResult) => void): Cancel | HungResult {
    const { clients, clock, events, timeLimits, plan, probes, schedule, system, timeoutMs } = this.#options
    const history = clients.history.events
    const healedUs = this.#healedUs
    // If no node serves clients, the failed recovery says it all.
    if (!this.hasProbes || !history.some(({ timeUs, type }) => type === 'ok' && timeUs > healedUs)) return {}
    const faultsUs = schedule.evidence().flatMap(({ beganUs }) => beganUs ?? [])
    const options = {
      system,
      clock,
      probes,
      timeoutMs,
      history,
      greeted: this.#options.baseline?.responding ?? [],
      responses: clients.history.responses,
      healedUs,
      healthyUntilUs: Math.min(plan.durationMs * 1000, ...faultsUs),
      restarted: events.flatMap((event) => (event.type === 'node-dead' ? event.node : [])),
      boundMs: timeLimits.recoveryMs(),
      shortBoundMs: timeLimits.briefMs(0),
    }
    const suspects = suspectsOf(options)
    if (suspects.length === 0) return unclearNodes(options)
    const leftMs = Math.max(2 * timeoutMs, ...suspects.map((node) => timeLimits.silenceLeftMs(node)))
    const limitMs = Math.min(hungLimitMs(suspects, options), 1000 * Math.ceil(leftMs / 1000))
    if (leftMs < Infinity) timeLimits.silence?.abandon(suspects)
    this.#options.state.wait = { what: 'response', nodes: suspects, sinceUs: clock.monotonicUs(), limitMs }
    return checkHungNodes(suspects, { ...options, limitMs }, done)
  }

  /** The nodes that were not waited for any longer. */
  get #silent(): Pick<Recovery, 'silent'> {
    const { isHangKnown, silence } = this.#options.timeLimits
    // A node that has answered since matters only if its silence has shortened the recovery.
    const silent = [...(silence?.abandoned ?? [])].filter(
      ([node]) => silence?.isGivenUp(node) || this.#isCutShort || isHangKnown,
    )
    if (silent.length === 0) return {}
    const nodes = silent.map(([node]) => node).sort()
    const forMs = Math.round(Math.min(...silent.map(([, ms]) => ms)))
    return { silent: { nodes, forMs, ...(isHangKnown && { isHangKnown }) } }
  }

  /** Adds what the rest of the history shows about a recovery. */
  completed(recovery: Recovery): Recovery {
    const { clients, system } = this.#options
    const served = withLaterService(recovery, { history: clients.history.events, healedUs: this.#healedUs, system })
    return { ...served, ...this.#silent }
  }

  /** Whether the probes only read, although the system has accepted writes. A run that has failed needs no such proof. */
  get #lacksWrite(): boolean {
    const { clients, parts, probes, state } = this.#options
    if (state.hasViolation || probes(1).some((request) => isWrite(parts.workload, request))) return false
    return clients.history.events.some((event) => isAcknowledgedWrite(event) && this.#isMainWrite(event))
  }

  #isMainWrite(event: HistoryEvent): boolean {
    return isWrite(this.#options.parts.workload, event) && event.f === (this.#mainWrite ?? event.f)
  }

  #scratchWrite(attempt: number): Request | undefined {
    const { kind, parts } = this.#options
    return scratchRequests(parts.workload, kind.operations, { key: probeKey, number: probeValue(attempt) }).change
  }

  /** A write of the clients must succeed before the probes begin. */
  #checkWithClientWrite(done: (recovery: Recovery) => void): Cancel {
    const { clients, system } = this.#options
    let hasWritten = false
    const awaitOp = (served: () => void): void =>
      this.#awaitOp(
        (event) => isAcknowledgedWrite(event) && this.#isMainWrite(event),
        () => {
          hasWritten = true
          served()
        },
      )
    const end = (recovery: Recovery): void => {
      if (hasWritten) return done(recovery)
      const writes = matched(clients.history.events).filter(
        ({ invocation }) => invocation.timeUs >= this.#healedUs && this.#isMainWrite(invocation),
      )
      const refusals = refusalsOf(writes, this.#healedUs + (1000 * recovery.boundMs) / 2, system)
      if (refusals) done({ ...recovery, behind: [`no write succeeded (last error: ${refusalsText(refusals)})`] })
      else cancel = this.#check({ done: (ofReads) => done({ ...ofReads, isWriteUntested: true }) })
    }
    let cancel = this.#check({ awaitOp, done: end })
    return () => cancel()
  }

  #awaitOp(counts: (event: HistoryEvent) => boolean, served: () => void): void {
    const { clients, timeoutMs } = this.#options
    clients.awaitOp({ counts, timeoutMs, served })
  }

  #check(given: Pick<RecoveryOptions, 'done'> & Partial<RecoveryOptions>): Cancel {
    const { baseline, clients, clock, probes, schedule, state, system, timeLimits, timeoutMs } = this.#options
    const [sinceUs, boundMs] = [clock.monotonicUs(), timeLimits.recoveryMs()]
    const done: RecoveryOptions['done'] = (recovery, failures) => {
      if (!hasRecovered(recovery)) timeLimits.ranOut(servingNodesOf(system), { sinceUs, limitMs: boundMs })
      given.done(recovery, failures)
    }
    return checkFullRecovery({
      system,
      clock,
      boundMs,
      probes,
      timeoutMs,
      baseline,
      unsettled: () => schedule.unsettled(),
      awaitOp: this.hasProbes ? undefined : (served) => this.#awaitOp(() => true, served),
      isHopeless: (behind) => {
        this.#isCutShort = this.#isHopeless(behind)
        return this.#isCutShort
      },
      onWait: (what) => {
        timeLimits.silence?.giveChance()
        state.wait = { what, sinceUs, limitMs: boundMs }
        // Further writes could cure a node that is behind.
        if (what !== 'service' && this.hasProbes) clients.stop()
      },
      ...given,
      done,
    })
  }

  /** A system that has yet to serve keeps its whole time, unless the run or its campaign has already failed. */
  #isHopeless(behind: readonly Lag[] | undefined): boolean {
    const { system, timeLimits } = this.#options
    const hung = timeLimits.hungAmong(servingNodesOf(system))
    if (hung.length === 0) return false
    if (behind === undefined) return timeLimits.hasFailedMajority || timeLimits.isHangKnown
    return behind.every(({ node }) => node === undefined || hung.includes(node))
  }
}

export function hasRecovered(recovery: Recovery | undefined): boolean {
  return recovery?.servedMs !== undefined && recovery.behind.length === 0 && recovery.hung?.mayBeNormal !== false
}

/** Adds to a failed recovery what the clients were served after the heal, because the probe is no part of the history. */
function withLaterService(
  recovery: Recovery,
  { history, healedUs, system }: { history: readonly HistoryEvent[]; healedUs: number; system: System },
): Recovery {
  if (recovery.servedMs !== undefined) return recovery
  const served = history.filter(({ timeUs, type }) => type === 'ok' && timeUs > healedUs)
  if (served.length === 0) return recovery
  const nodes = [...new Set(served.flatMap(({ node }) => node ?? []))].sort()
  const functions = [...new Set(served.map(({ f }) => f))].sort()
  const others = servingNodesOf(system).filter((node) => !nodes.includes(node))
  return { ...recovery, stillServed: { nodes, functions, others } }
}
