/** The result of a session, and the parts of it that must be requested or counted. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Death } from '../../cluster/interfaces/crashes.ts'
import {
  type MessageCounts,
  membersOf,
  type NodeId,
  type NodeStatus,
  type System,
  servingNodesOf,
} from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { type Examined, historyTimeUs } from '../../nemesis/plan/examination.ts'
import type { FaultEvidence, Plan, Recovery } from '../../nemesis/plan/plan.ts'
import type { Baseline } from '../../nemesis/recovery/baseline.ts'
import type { Traffic } from '../../results/store/outcome.ts'
import type { Repetitions } from '../../workloads/clients/repeated-writes.ts'
import type { Responses } from '../../workloads/clients/responses.ts'
import type { Alarm } from './watcher.ts'

/** What a session has recorded, from which the outcome is decided. The first three fields are those of a `LoadedRun`. */
export interface SessionResult {
  readonly history: readonly HistoryEvent[]
  readonly events: readonly SystemEvent[]
  readonly evidence: readonly FaultEvidence[]
  /** Absent if the clients never began, or if the run was read from its files. */
  readonly responses?: Responses
  /** How a third-party system behaved before the first fault. */
  readonly baseline?: Baseline
  readonly recovery: Recovery | undefined
  /** Absent if the run had none. */
  readonly examinations?: readonly Examined[] | undefined
  readonly nodes: readonly NodeStatus[]
  /** Keys for which no final read was answered, although the system had recovered. */
  readonly unread: readonly string[]
  /** Nodes that died without being killed by a fault, and how they died. */
  readonly crashes: readonly Death[]
  /** Failures of the tester or its environment. */
  readonly harness: readonly string[]
  /** Those of `harness` that a client of the workload has thrown. Default: none. */
  readonly workloadErrors?: readonly string[]
  /** Why the system did not start. Absent if it did. */
  readonly startError?: Error
  readonly traffic?: Traffic
  /** Absent if no write had a client id and a serial. */
  readonly repetitions?: Repetitions
  /** Whether the tester carries all messages, and no node sent one to a node in any phase. Default: false. */
  readonly hasSilentNodes?: boolean
  readonly isInterrupted: boolean
  /** Why and when the main phase was ended before its time. Absent if it was not. */
  readonly shortened?: { readonly reason: string; readonly timeUs: number; readonly isPlanned?: boolean } | undefined
  /** The node that led whenever one did. Absent if several nodes have led, or if no leader is known. */
  readonly onlyLeader?: NodeId
  /** Why and when the system was frozen by `failFast`, on the history's clock. Absent if it was not. */
  readonly frozen?: { readonly alarm: Alarm; readonly timeUs: number }
}

/** When the main phase ended, on the history's clock. Its length does not include the examinations. */
export function mainEndUs(
  { durationMs }: Pick<Plan, 'durationMs'>,
  { examinations, shortened }: Pick<SessionResult, 'examinations' | 'shortened'>,
): number {
  return shortened?.timeUs ?? historyTimeUs(durationMs * 1000, examinations)
}

const statusTimeoutMs = 2_000

/** Requests the status of all members. `done` receives those that have responded, sorted by node. */
export function requestStatuses(system: System, done: (statuses: readonly NodeStatus[]) => void): void {
  if (system.status === undefined) return done([])
  const statuses: NodeStatus[] = []
  const members = membersOf(system)
  let open = members.length
  for (const node of members) {
    system.status(node, statusTimeoutMs, (status) => {
      if (status) statuses.push(status)
      open--
      if (open === 0) done(statuses.sort((a, b) => (a.node < b.node ? -1 : 1)))
    })
  }
}

/** Adds to a failed recovery what the clients were served after the heal, because the probe is no part of the history. */
export function withLaterService(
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

/** Counts the messages that the system has carried since `before`, for the ops of this history. */
export function trafficSince(
  before: MessageCounts | undefined,
  system: System,
  history: readonly HistoryEvent[],
): Traffic | undefined {
  const now = system.messageCounts?.()
  if (before === undefined || now === undefined) return undefined
  const betweenNodes = now.betweenNodes - before.betweenNodes
  const withServices = now.withServices - before.withServices
  const ops = history.filter(({ type }) => type === 'invoke').length
  return ops === 0 ? undefined : { betweenNodes, withServices, ops, perOp: (betweenNodes + withServices) / ops }
}
