/** A kind of system under test: its options, what its nodes report, and the runtimes that can run them. */

import * as v from 'valibot'
import { described, type Fields, object, type Schema } from '../base/schema.ts'
import type { KnownBug, OptionSpec, Options, RunSettings, Variations } from '../base/settings.ts'
import type { AuditSettings } from './audit-settings.ts'
import type { Control, Fault } from './fault.ts'
import type { MessageFormats } from './message-formats.ts'
import type { PayloadSupport } from './payloads.ts'
import type { RealRuntime, SimulatedRuntime } from './runtime.ts'
import type { NodeId } from './system.ts'

export interface SystemKind {
  readonly summary: string
  /** The repository with the code of a built-in system: faultline's, or that of the current directory. Default: neither. */
  readonly source?: 'faultline' | 'project'
  /** At least one, by the `Mode` of its runs. */
  readonly runtimes: { readonly real?: RealRuntime; readonly sim?: SimulatedRuntime }
  readonly nodes: { readonly default: number; readonly min: number; readonly max: number }
  /** The names of its nodes. Default: `n1`, `n2` … */
  readonly names?: readonly NodeId[]
  /** The number in the name of its first node. Default: 1. */
  firstNumber?(options: Options): number
  readonly options: Readonly<Record<string, OptionSpec>>
  readonly operations: readonly string[]
  /** Default: it gets payloads only on request, and its client escapes them. */
  readonly payloads?: PayloadSupport
  /** The only workloads that it serves. Default: all that its operations allow. */
  readonly workloads?: readonly string[]
  /** The faults of its definition. */
  readonly faults?: readonly Fault[]
  /** The bugs that `--bug` can switch on in its nodes. */
  readonly bugs?: Readonly<Record<string, KnownBug>>
  /**
   * Whether the tester knows the system only through a definition. It then polls the nodes for their roles, and expects
   * after the faults only what the system did before them.
   */
  readonly isBlackBox: boolean
  /** The protocol whose rules its nodes promise to keep. Default: none, so only their responses are checked. */
  readonly protocol?: Protocol
  readonly promises?: Promises
  /** How its messages are audited with `protocol: raft`. `false`: only if the plan asks for that. */
  readonly audit?: AuditSettings | false
  /** How to decode the messages between its nodes. Default: as JSON. */
  readonly messageFormats?: MessageFormats
  /** Its definition turns the recording of messages off. */
  readonly isUnrecorded?: boolean
  /** Whether campaigns reorder and duplicate whole requests between its nodes. Default: false. */
  readonly hasRequestFaults?: boolean
  /** The events that the tester learns of. */
  readonly reports: readonly Report[]
  /** The fields that would let its definition report more. Default: none. */
  readonly reportingFields?: readonly ('leads' | 'logEvents')[]
  /** The field that its definition lacks for a control. Default: none. */
  readonly lackingFields?: { readonly [control in Control]?: string }
  /** What its nodes never do, so that no run can reach the coverage points that need it. */
  readonly lacks?: readonly ('failover' | 'snapshots' | 'disk' | 'crash points')[]
  /** Options with which its nodes take snapshots often. `sentOnlyIf` is a clause with a further condition for sending one. */
  readonly frequentSnapshots?: { readonly options: Options; readonly sentOnlyIf?: string }
  /** Present if its clients can retry in sessions. They make this many attempts within the timeout of an operation. */
  readonly sessions?: { readonly attempts: number }
  /** The settings of its runs, where they differ from those of other systems. */
  readonly defaults?: RunSettings
  /** Its own defaults for the options of single workloads, by their names. */
  readonly workloadDefaults?: Readonly<Record<string, Options>>
  /** What campaigns vary, beyond what the defaults leave open. */
  readonly vary?: Variations
  /** Its definition leaves the number of nodes open, so campaigns also try four. Default: false. */
  readonly hasOpenSize?: boolean
  /** The only number of nodes for campaigns, if its definition lists the members for these options. */
  listedNodes?(options: Options): number | undefined
  /** The faults from which runs draw if none are named. Default: those that every correct store survives. */
  readonly usualFaults?: readonly string[]
  /** The workloads of campaigns that name none. Default: those that its operations allow. */
  readonly usualWorkloads?: readonly string[]
  /** The isolation level that these settings promise; `undefined` if they promise none. Default: strict serializability. */
  isolation?(options: Options, nodes: number): PromisedIsolation | undefined
  /** The levels that `isolation` returns for any settings, if the definition lists them. */
  readonly isolationLevels?: readonly string[]
  /** The files that its nodes can read with these options. Returns `undefined` if they are unknown, which is the default. */
  code?(options: Options): StoreCode | undefined
  /** Its definition, for advice on it. */
  readonly written?: Written
  /** Warnings about its definition, such as an unknown field. Each run stores them. */
  definitionWarnings?(): readonly string[]
}

/** A definition as its user has written it. */
export interface Written {
  readonly format: 'YAML' | 'TypeScript'
  readonly fields: Readonly<Record<string, unknown>>
  /** In YAML, the fields of each operation, also if `operations` is a list. */
  readonly operations?: Readonly<Record<string, Written['fields']>>
}

/** `raft`: the reported leaders and the messages between the nodes keep the rules of Raft. */
export type Protocol = 'raft'

const promisesFields = {
  /** The partitions under which a connected majority acknowledges writes. Default: clean ones with `protocol: raft`. */
  progress: described(
    'The partitions under which a connected majority acknowledges writes. Default: clean-partitions with protocol: raft.',
    v.optional(
      v.union(
        [v.literal('clean-partitions'), v.literal('partial-partitions'), v.literal(false)],
        "'clean-partitions', 'partial-partitions' or false",
      ),
    ),
  ),
  /** All members apply every committed entry without any further request. */
  catchesUpIdle: described(
    'All members apply every committed entry without any further request. Needs applied.',
    v.optional(v.boolean()),
  ),
  /** A member that has lost all its data catches up again under its old name. This enables the fault `wipe`. */
  rejoinsEmpty: described(
    'A member that has lost all its data catches up again under its old name, also without any request. Needs applied.',
    v.optional(v.boolean()),
  ),
  /** A write that is sent again with its `{clientId}` and `{serial}` takes effect only once, and has one result. Only YAML can promise it. */
  exactlyOnce: described(
    'A write that is repeated with its ids takes effect only once. TypeScript allows only false.',
    v.optional(v.boolean()),
  ),
  /** A node syncs a directory before it relies on a changed name in it. Simulated campaigns then draw `disk-step:names`. */
  syncsDirectories: described(
    'A node syncs a directory before it relies on a changed name in it.',
    v.optional(v.boolean()),
  ),
  /** A leader stays while it reaches a majority, as with pre-votes. Default: only in a simulation without faults, with `protocol: raft`. */
  stableLeader: described(
    'A leader stays while it reaches a majority, as with pre-votes. Needs the terms of the leaders. false also allows a simulated cluster without faults to change its leader.',
    v.optional(v.boolean()),
  ),
}

/** What a system promises while faults last. A broken promise fails the run. `false` also turns the warning off. */
export interface Promises extends Fields<typeof promisesFields, null> {}
export const promisesSchema: Schema<Promises> = object(promisesFields)

export const leaderReports = ['leader-elected', 'leader-deposed'] as const
export const allReports = [...leaderReports, 'snapshot-taken', 'snapshot-installed'] as const

export type Report = (typeof allReports)[number]

/** The isolation level that a system promises for its settings. */
export interface PromisedIsolation {
  /** One of the checker's `isolationLevels`, such as `read-committed` or `strong-session-snapshot-isolation`. */
  readonly level: string
  /** The reason, as a clause for the report: `PostgreSQL implements repeatable read as snapshot isolation`. */
  readonly why: string
}

/** The partitions under which a system promises that a connected majority acknowledges writes, if any. */
export function promisedProgress({
  audit,
  promises,
  protocol,
}: Pick<SystemKind, 'audit' | 'promises' | 'protocol'>): Promises['progress'] {
  const { durable = true, skip = [] } = audit || {}
  const isPlainRaft = protocol === 'raft' && durable && !skip.some((rule) => rule.endsWith('-majority'))
  return promises?.progress ?? (isPlainRaft && 'clean-partitions')
}

/** Whether a fault can wait for an election. */
export function reportsLeaders({ reports }: SystemKind): boolean {
  return reports.includes('leader-elected')
}

export interface StoreCode {
  /** A hash of the names and contents of `files`. The name of the definition's file does not count. */
  digest(definition: string): string
  readonly files: readonly string[]
  /** The binaries and scripts among them that the commands name. */
  readonly programs: readonly string[]
  /** The files from which this command compiles the store, each with the path of a copy that no later edit changes. */
  readonly built: ReadonlyMap<string, string>
  /** Lets later digests show the edits of these files, which simulated nodes have opened. */
  noteOpened(paths: readonly string[]): void
}
