/** The parts of a session's result that must be requested or counted. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import {
  type MessageCounts,
  membersOf,
  type NodeStatus,
  type System,
  servingNodesOf,
} from '../../../cluster/interfaces/system.ts'
import type { Recovery } from '../../../nemesis/plan/plan.ts'
import type { Traffic } from '../../../results/store/outcome.ts'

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
