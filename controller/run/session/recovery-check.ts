/** Checks that a system recovers from the faults of a run: it serves again, its nodes catch up, and no node hangs. */

import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel, Clock } from '../../../cluster/base/clock.ts'
import { type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { TimeLimits } from '../../../nemesis/liveness/time-limits.ts'
import type { Plan, Recovery } from '../../../nemesis/plan/plan.ts'
import { checkFullRecovery } from '../../../nemesis/recovery/absent-nodes.ts'
import type { Baseline, probesOf } from '../../../nemesis/recovery/baseline.ts'
import { checkHungNodes, type HungResult, suspectsOf, unclearNodes } from '../../../nemesis/recovery/hung-nodes.ts'
import type { Schedule } from '../../../nemesis/schedule.ts'
import type { Clients } from './clients.ts'

export interface RecoveryCheckOptions extends ReturnType<typeof probesOf> {
  readonly plan: Plan
  readonly system: System
  readonly clock: Clock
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
  /** When the last check began, on the history's clock. */
  #healedUs = 0

  constructor(options: RecoveryCheckOptions) {
    this.#options = options
  }

  /** Without probes, only the ops of the workload can show that the system serves requests again. */
  get hasProbes(): boolean {
    return this.#options.probes(1).length > 0
  }

  /** Waits until all faults have ended, and then until the system has recovered or its time is up. */
  begin(done: (recovery: Recovery) => void): Cancel {
    const { baseline, clients, clock, timeLimits, probes, schedule, startUs, system, timeoutMs } = this.#options
    let cancel: Cancel
    const end = (recovery: Recovery): void => {
      const hasFailed = !hasRecovered(recovery) || recovery.absent !== undefined
      const boundMs = recovery.boundMs + (hasFailed ? timeLimits.waitedMs : 0)
      timeLimits.sawRecovery({ hasFailed })
      done({ ...recovery, boundMs })
    }
    const check = (): void => {
      this.#healedUs = clock.monotonicUs() - startUs
      cancel =
        system.hasOpenFaults?.() || schedule.hasOpenFaults()
          ? clock.after(pollMs * 1000, check)
          : checkFullRecovery({
              system,
              clock,
              boundMs: timeLimits.recoveryMs(),
              probes,
              awaitOp: this.hasProbes ? undefined : clients.awaitOp.bind(clients),
              timeoutMs,
              baseline,
              unsettled: () => schedule.unsettled(),
              done: end,
            })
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
    return suspects.length === 0 ? unclearNodes(options) : checkHungNodes(suspects, options, done)
  }

  /** Adds what the rest of the history shows about a recovery. */
  completed(recovery: Recovery): Recovery {
    const { clients, system } = this.#options
    return withLaterService(recovery, { history: clients.history.events, healedUs: this.#healedUs, system })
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
