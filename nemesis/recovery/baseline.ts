/**
 * Observes a third-party system before the first fault. The recovery check then demands only what the healthy system
 * did: a secondary may refuse requests, and shards have several leaders. Uses callbacks, never promises.
 */

import type { Cancel } from '../../cluster/base/clock.ts'
import { lacksResponse, type Refusal, type Reply, type Request } from '../../cluster/interfaces/operation.ts'
import { type NodeId, servingNodesOf } from '../../cluster/interfaces/system.ts'
import { scratchRequests } from '../../cluster/interfaces/workload-spec.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import type { Plan, Recovery } from '../plan/plan.ts'
import { checkRecovery, type RecoveryOptions } from './recovery.ts'

export interface Baseline {
  /** Whether the nodes agreed on one leader for each group. */
  readonly hasOneLeader: boolean
  /** The nodes that did not catch up, as in `Recovery`. */
  readonly behind: readonly string[]
  /** The nodes that did not serve the read, each with its last error. Empty if no read was given. */
  readonly refusals: readonly Refusal[]
  /** The nodes that responded, or may have, to one request. Absent for a single node. */
  readonly responding?: readonly NodeId[]
  /** Why no node served the probe. Absent if one did. */
  readonly unserved?: string
  /** No node served the probe, and its last request to some node timed out. */
  readonly hasProbeTimedOut?: boolean
}

export interface BaselineOptions extends Omit<RecoveryOptions, 'boundMs' | 'baseline' | 'done'> {
  /** Default of `key`: that of the recovery. */
  probes(attempt: number, key?: string): readonly Request[]
  /** Requests that make the nodes apply something. */
  readonly changes: readonly Request[]
  /** A request that changes nothing, for workloads that read every node at the end. */
  readonly read: Request | undefined
  readonly timeoutMs: number
  readonly done: (baseline: Baseline) => void
}

/** All nodes are ready and one has served requests, so a healthy system settles within this time. */
const settleMs = 5000
/** A node counts as refusing after this time, so one that is still joining is not mistaken for a secondary. */
const refusingMs = 1500
/** Includes the start of a client program. */
const greetingMs = 3000
const retryUs = 100_000

/** The key that the probes change and read. No workload uses it. */
export const probeKey = 'recovery-probe'
/** The key of the recovery must still be absent after the baseline. Otherwise its compare-and-set would write nothing. */
const baselineKey = 'faultline-base'

/** The requests that show whether a system with these operations serves a workload. `valueFor` maps their numbers. */
export function probesOf(
  { opTimeoutMs }: Pick<Plan, 'opTimeoutMs'>,
  workload: Workload,
  operations: readonly string[],
  valueFor = (number: number): number => number,
): Omit<BaselineOptions, 'system' | 'clock' | 'done'> {
  const { probe, readsEveryNode } = workload
  const scratch = (key: string, number: number) =>
    scratchRequests(workload, operations, { key, number: valueFor(number) })
  return {
    probes: (attempt, key = probeKey) =>
      probe ? [probe] : Object.values(scratch(key, attempt)).filter((each) => each !== undefined),
    // A prime number of keys. If they belong to several shards, the `applied` of these then differs.
    changes: probe ? [] : [1, 2, 3, 4, 5, 6, 7].flatMap((number) => scratch(`${probeKey}-${number}`, 1).change ?? []),
    read: readsEveryNode === true ? probe : readsEveryNode || undefined,
    timeoutMs: Math.max(1000, opTimeoutMs),
  }
}

export function measureBaseline({ done, read, ...given }: BaselineOptions): Cancel {
  const options = { ...given, probes: (attempt: number) => given.probes(attempt, baselineKey) }
  const { system } = options
  const settled = ({ behind, servedMs }: Recovery, failures: readonly Refusal[]): void => {
    if (servedMs === undefined)
      return done({
        hasOneLeader: true,
        behind: [],
        refusals: [],
        unserved: behind.join(),
        hasProbeTimedOut: failures.some(hasTimedOut),
      })
    const hasOneLeader = system.hasOneLeader?.() ?? true
    const end = (refusals: readonly Refusal[]): void => {
      const baseline = { hasOneLeader, behind, refusals }
      // The first fault may come before a client has reached each node.
      const greeting = system.nodes.length > 1 ? options.probes(1).at(-1) : undefined
      if (greeting === undefined) done(baseline)
      else cancel = greetEachNode(options, greeting, (responding) => done({ ...baseline, responding }))
    }
    if (read === undefined) end([])
    else cancel = askEachNode(options, read, end)
  }
  let cancel = sendToEachNode(options, system.status ? options.changes : [], () => {
    cancel = checkRecovery({ ...options, isStrict: true, boundMs: settleMs + 2 * options.timeoutMs, done: settled })
  })
  return () => cancel()
}

/** How many nodes may serve no final read. Roles move between nodes, so only their number is kept. */
export function refusingCount(baseline: Baseline | undefined): number {
  return baseline?.refusals.filter((refusal) => !hasTimedOut(refusal)).length ?? 0
}

/** A node that hangs has not refused anything. */
export function hasTimedOut({ contact }: Pick<Refusal, 'contact'>): boolean {
  return contact === 'timed-out'
}

/** `not_leader`, `409 not the leader`, `NotLeader`. A healthy follower responds so, which is not worth a note. Decides no outcome. */
export function isFollowersRefusal(error: string): boolean {
  return /not[ _-]?(the |a )?leader/i.test(error)
}

/** Describes a node at which no operation succeeded. Only a node that never responded may have a wrong address. */
export function unservedNote(node: NodeId, failures: readonly Omit<Refusal, 'node'>[]): string {
  const response = failures.findLast(({ contact }) => !lacksResponse(contact))
  return response === undefined
    ? `${node} never responded (${failures.at(-1)?.error}). Check its address in the definition`
    : `no operation succeeded at ${node} (${response.error})`
}

/** Says what the run could not check because of the baseline, and how the definition could allow it. */
export function baselineNotes({ behind, hasOneLeader, refusals, unserved }: Baseline): string[] {
  if (unserved !== undefined)
    return [`the probe failed before any fault: ${unserved}. Recovery was checked by the clients' operations instead`]
  const notes = refusals
    .filter((refusal) => !hasTimedOut(refusal) && !isFollowersRefusal(refusal.error))
    .map(
      ({ error, node }) =>
        `${node} refused reads before any fault (${error}), so reads were not required from every node`,
    )
  if (!hasOneLeader) {
    notes.push(
      'the nodes did not agree on one leader before any fault, so recovery was checked by requests alone. ' +
        'Check `leads`. If each shard has a leader, define `group`; if a node is an arbiter, define `servesClients`',
    )
  } else if (behind.length > 0) {
    notes.push(
      `some nodes did not catch up before any fault (${behind.join('; ')}), so \`applied\` was not checked. ` +
        'If the nodes form shards, define `group`; if a node is an arbiter, define `servesClients`',
    )
  }
  return notes
}

function greetEachNode(
  options: Omit<BaselineOptions, 'done' | 'read'>,
  request: Request,
  done: (responding: readonly NodeId[]) => void,
): Cancel {
  return sendToEachNode({ ...options, timeoutMs: Math.max(greetingMs, options.timeoutMs) }, [request], done)
}

/** Sends each request to each node. `done` gets the nodes that have responded, or may have. */
function sendToEachNode(
  { clock, system, timeoutMs }: Omit<BaselineOptions, 'done' | 'read'>,
  requests: readonly Request[],
  done: (responding: readonly NodeId[]) => void,
): Cancel {
  const calls = servingNodesOf(system).flatMap((node) =>
    requests.map((request) => ({ node, request, to: system.connect(node) })),
  )
  if (calls.length === 0) return clock.after(0, () => done([]))
  const responding = new Set<NodeId>()
  let open = calls.length
  const cancel = (): void => {
    open = -1
    for (const { to } of calls) to.close()
  }
  for (const { node, request, to } of calls) {
    to.call(request, timeoutMs, (reply) => {
      if (reply.type === 'ok' || !lacksResponse(reply.contact)) responding.add(node)
      if (--open !== 0) return
      cancel()
      done([...responding])
    })
  }
  return cancel
}

function askEachNode(
  { clock, system, timeoutMs }: Omit<BaselineOptions, 'done' | 'read'>,
  read: Request,
  done: (refusals: readonly Refusal[]) => void,
): Cancel {
  const connections = new Map(servingNodesOf(system).map((node) => [node, system.connect(node)]))
  const replies = new Map<NodeId, Reply>()
  const untilUs = clock.monotonicUs() + refusingMs * 1000
  let isCancelled = false
  const cancel = (): void => {
    isCancelled = true
    for (const connection of connections.values()) connection.close()
  }
  const ask = (node: NodeId): void => {
    if (isCancelled) return
    connections.get(node)?.call(read, timeoutMs, (reply) => {
      if (isCancelled) return
      if (reply.type !== 'ok' && clock.monotonicUs() < untilUs) return void clock.after(retryUs, () => ask(node))
      replies.set(node, reply)
      if (replies.size < connections.size) return
      cancel()
      const refusals = [...replies].flatMap(([node, last]) =>
        last.type === 'ok' ? [] : { node, error: last.error, contact: last.contact },
      )
      done(refusals.sort((a, b) => (a.node < b.node ? -1 : 1)))
    })
  }
  for (const node of connections.keys()) ask(node)
  return cancel
}
