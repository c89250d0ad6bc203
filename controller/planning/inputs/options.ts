/** What a user can ask of the planner, and the defaults of a run. */

import { defaultSystem } from '../../../cluster/systems/index.ts'
import type { Inline } from './parts.ts'

/** All options but the seed have defaults, or are drawn. */
export interface PlanOptions {
  /** Also says whether the settings that are left open are drawn: see `seed.ts`. */
  readonly seed: string
  /** The plan is for the system's simulated runtime. Default: false. */
  readonly isSimulated?: boolean
  /** The seed of a simulation for everything but ops and faults, such as latencies. Default: `seed`. */
  readonly worldSeed?: string
  readonly system?: string
  /** A known bug. A simulation takes several, separated by commas, and each seed draws one. */
  readonly bug?: string
  readonly nodes?: number
  readonly workload?: string
  readonly faults?: readonly string[]
  /** Kinds of faults that are left out, as on a machine that lacks them, and `long-checks`. Default: none. */
  readonly without?: readonly string[]
  readonly clients?: number
  /** The length of the main phase, as with `--time`. */
  readonly durationMs?: number
  /** The length of each fault. */
  readonly faultLengthMs?: number
  /** The time without faults after each fault. */
  readonly calmMs?: number
  /** The timeout of an operation. */
  readonly opTimeoutMs?: number
  /** The time that the system has to recover after the last fault. */
  readonly recoveryMs?: number
  /** The clients retry in sessions, which expire after this many log entries; 0 for none. Default: 0, or that of the bug. */
  readonly sessionTtl?: number
  /** The share of requests that must succeed, from 0 to 1; `total` is 1. Default: failed requests are no finding. */
  readonly availability?: number | 'total'
  /** Whether clients send most requests to the leader instead of a node that has refused their last one. */
  readonly prefersLeader?: boolean
  /** Whether the messages between the nodes are audited. Default: for a definition with `protocol: raft`. */
  readonly isAudited?: boolean
  /** As with `--set`. */
  readonly systemOptions?: Readonly<Record<string, unknown>>
  /** As with `--with`. */
  readonly workloadOptions?: Readonly<Record<string, unknown>>
  /** Whether the faults may be scenarios, which react to the system. Otherwise they have fixed times. */
  readonly hasScenarios?: boolean
  /** As with `--scenario all`. */
  readonly hasAllScenarios?: boolean
  /** The only scenarios that are played. Their faults are added, unless `faults` is given. Default: the seed decides. */
  readonly scenarios?: readonly string[]
  /** Scenarios and faults that come first, so that the run has time for them. Default: none. */
  readonly startsWith?: readonly string[]
  /** Whether the faults that are left open may include those that change the cluster, such as `membership`. */
  readonly hasChanges?: boolean
  /** The objects behind `system`, `workload` and `faults`. Default: none, and all names are looked up. */
  readonly inline?: Inline
}

export const defaults = {
  system: defaultSystem,
  workload: 'register',
  /** For systems without `usualFaults`. */
  faults: ['partition', 'kill', 'pause'],
  clients: 10,
  durationMs: 30_000,
  opTimeoutMs: 1_000,
  recoveryMs: 15_000,
} as const
