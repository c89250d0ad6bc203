/** A kind of system under test: its options, and how its nodes are created. */

import type { Clock } from './env.ts'
import type { Fault } from './fault.ts'
import type { SessionSettings } from './program-api.ts'
import type { OptionSpec, RunSettings, Variations } from './settings.ts'
import type { NodeId, System } from './system.ts'
import type { WorkloadSpec } from './workload-spec.ts'

export interface RealSetup {
  readonly nodes: readonly NodeId[]
  readonly options: Readonly<Record<string, string | number | boolean>>
  /** Each node keeps its data in a sub-directory of it. */
  readonly directory: string
  readonly logDirectory: string
  readonly clock: Clock
  readonly seed: string
  /** Says what the operations of a definition return. */
  readonly workload: WorkloadSpec
  /** The kinds of the planned faults. Foreign programs must be started differently if faults change their clocks. */
  readonly faults?: readonly string[]
  /** Present if the clients use sessions and retry. */
  readonly sessions?: SessionSettings | undefined
}

/**
 * The faults that a system does not support, with the reasons. Each is a name (`disk`) or a name with a target
 * (`disk:flip`).
 */
export type UnsupportedFaults = Readonly<Record<string, string | undefined>>

/** The isolation level that a system promises for its settings. */
export interface PromisedIsolation {
  /** One of the checker's `isolationLevels`, such as `read-committed` or `strong-session-snapshot-isolation`. */
  readonly level: string
  /** The reason, as a clause for the report: `PostgreSQL implements repeatable read as snapshot isolation`. */
  readonly why: string
}

export interface SystemKind {
  readonly summary: string
  readonly nodes: { readonly default: number; readonly min: number; readonly max: number }
  /** The names of its nodes. Default: `n1`, `n2` … */
  readonly names?: readonly NodeId[]
  /** What the tester will do to nodes that it has not started. It asks before the first run. Default faults: its own. */
  warning?(options: RealSetup['options'], faults?: readonly Fault[]): string
  /** Warnings about its definition, such as an unknown field. Each run has them in its notes. */
  definitionWarnings?(): readonly string[]
  readonly options: Readonly<Record<string, OptionSpec>>
  /** Whether its nodes can have a known bug. */
  readonly supportsBugs: boolean
  /** Whether nodes can be added and removed, as the fault `membership` does. Default: false. */
  readonly hasMembers?: boolean
  /** Whether it has the built-in fault `move-leader`. Default: false. */
  readonly movesLeader?: boolean
  /** Whether it reports its leader, so that a fault can wait for an election. Default: true. */
  readonly reportsLeaders?: boolean
  /** Which of `leads` and the `logEvents` its definition has. Absent if it cannot have `logEvents`. */
  readonly reports?: readonly string[]
  readonly operations: readonly string[]
  /** The only workloads that it serves. Default: all that its operations allow. */
  readonly workloads?: readonly string[]
  /** The faults of its definition. */
  readonly faults?: readonly Fault[]
  /** Whether its definition has a second version, for the fault `upgrade`. Default: false. */
  readonly definesUpgrade?: boolean
  /** Its clients may repeat a request by themselves. Default: false. */
  readonly retries?: boolean
  /** Its clients can retry in the sessions of our own store. Default: false. */
  readonly hasSessions?: boolean
  /** The settings of its runs, where they differ from those of other systems. */
  readonly defaults?: RunSettings
  /** Its own defaults for the options of single workloads, by their names. */
  readonly workloadDefaults?: Readonly<Record<string, RealSetup['options']>>
  /** What campaigns vary, beyond what the defaults leave open. */
  readonly vary?: Variations
  /** The isolation level that these settings promise; `undefined` if they promise none. Default: strict serializability. */
  isolation?(options: RealSetup['options'], nodes: number): PromisedIsolation | undefined
  /** The levels that `isolation` returns for any settings, if the definition lists them. */
  readonly isolationLevels?: readonly string[]
  /** The faults that real processes with these options, or this machine, do not support. Default: none. */
  withoutFaults?(options: RealSetup['options'], nodes: number): UnsupportedFaults
  /** Describes how the nodes are connected in a run with these kinds of faults. Absent if there is only one way. */
  network?(faults: readonly string[]): string
  /**
   * Checks whether the system can run on this machine. Returns the version of its program, unless it is a program of
   * this project. Throws a `DefinitionError` if it cannot run, or not with these faults (`disk:slow`).
   */
  prepare?(nodes: number, options: RealSetup['options'], faults?: readonly string[]): string | undefined
  /** Creates a system of real processes, which is not started yet. */
  real(setup: RealSetup): System | Promise<System>
  /** The links that faults may cut in simulation. Absent if the nodes are no programs of faultline: only those run there. */
  readonly simulatedLinks?: 'peers' | 'clients'
  /** The program of faultline that runs behind the definition. The simulation then shows only what the definition shows. */
  readonly blackBoxOf?: string
}
