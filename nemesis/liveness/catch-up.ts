/** The tasks that need no fault. Each returns whether the liveness check can go on. */
import { type NodeId, type NodeStatus, type System, servingNodesOf } from '../../cluster/interfaces/system.ts'
import type { Replication } from '../../cluster/messages/audit/replication.ts'
import { polling, type Waiting } from '../coroutine.ts'
import { type Lag, lagFields } from '../recovery/lag.ts'
import type { ActiveLivenessCheck, Context } from './active.ts'

/** A leader is watched for so many failovers. If the cluster elects another one, it is watched for longer. */
const watchedFailovers = { usual: 2.5, longest: 15 }
const statusTimeoutMs = 500
const pollMs = { shortest: 20, longest: 500 }

/** After one write, every member must catch up. Each node is then read. */
export function* catchUp(liveness: ActiveLivenessCheck): Waiting<boolean> {
  const { clock, health, timeLimits, system } = liveness.context
  // Some stores send the commit index only with the next entry, so the write itself need not be applied everywhere.
  const targets = health.catchesUp === false ? undefined : yield* highestApplied(system)
  const servedBy = yield* liveness.serve()
  if (servedBy === undefined) return false
  if (targets !== undefined) {
    const limitMs = health.catchesUp ? timeLimits.catchUpMs(awayMs(liveness)) : 2 * timeLimits.failoverMs
    const sinceUs = clock.monotonicUs()
    const { behind, lagging = [] } = lagFields(yield* stillBehind(liveness, targets, limitMs))
    if (behind.length > 0 && health.catchesUp) {
      timeLimits.ranOut(lagging, { sinceUs, limitMs })
      return liveness.giveUp(`a node did not catch up after a write (${behind.join('; ')})`)
    }
    health.catchesUp = behind.length === 0
  }
  health.caughtUpUs = liveness.nowUs
  yield* liveness.read(servingNodesOf(system), servedBy)
  return true
}

/** The nodes that may lack an entry which another follower has acknowledged. */
export function unconfirmedFollowers(nodes: readonly NodeId[], replication: Replication | undefined): NodeId[] {
  if (replication === undefined) return [...nodes]
  const { acknowledged, leader } = replication
  const highest = Math.max(...acknowledged.values())
  return nodes.filter((node) => node !== leader && acknowledged.get(node) !== highest)
}

/** Lets the last entries reach all nodes. A voter that never stands for election could otherwise block the others. */
export function* equalizeLogs(liveness: ActiveLivenessCheck): Waiting<boolean> {
  const { health, timeLimits, system } = liveness.context
  const quietMs = Math.min(Math.max(timeLimits.failoverMs, awayMs(liveness)), timeLimits.stallMs)
  if (!(yield* catchUp(liveness))) return false
  if (health.catchesUp) yield* stillBehind(liveness, yield* highestApplied(system), timeLimits.failoverMs)
  else yield { ms: quietMs }
  return true
}

/** Records what a cluster with one leader does without any request. */
export function* stayIdle(liveness: ActiveLivenessCheck): Waiting<boolean> {
  const { health, timeLimits, service, system } = liveness.context
  if (service.needsClients || !(yield* awaitOneLeader(liveness.context))) return true
  const [fromUs, changes] = [liveness.nowUs, health.changesOf(system.nodes)]
  yield* watchLeader(liveness.context)
  const isCompared = health.catchesUp && timeLimits.expectsIdleCatchUp && !health.hasLaggedIdle
  const limitMs = timeLimits.idleCatchUpMs(awayMs(liveness))
  const behind = isCompared ? yield* stillBehind(liveness, yield* highestApplied(system), limitMs) : []
  health.hasLaggedIdle ||= behind.length > 0
  if (health.changesOf(system.nodes) === changes) liveness.idle = { fromUs, toUs: liveness.nowUs, ...lagFields(behind) }
  return true
}

/** Records a period in which a cluster with one leader serves its clients. */
export function* stayBusy(liveness: ActiveLivenessCheck): Waiting<boolean> {
  const { health, system } = liveness.context
  if (!(yield* awaitOneLeader(liveness.context))) return true
  const [fromUs, changes] = [liveness.nowUs, health.changesOf(system.nodes)]
  yield* liveness.withClients(watchLeader(liveness.context))
  if (health.changesOf(system.nodes) === changes) liveness.busy = { fromUs, toUs: liveness.nowUs }
  return true
}

function awaitOneLeader({ system, timeLimits }: Context): Waiting<boolean> {
  return polling(() => system.hasOneLeader?.() ?? true, timeLimits.stallMs)
}

function* watchLeader({ health, timeLimits }: Context): Waiting {
  const { longest, usual } = watchedFailovers
  const periods = timeLimits.savesIdleTime ? Array<number>(longest / usual).fill(usual) : [usual, longest - usual]
  for (const failovers of periods) {
    const { elections } = health
    yield { ms: failovers * timeLimits.idleFailoverMs }
    if (health.elections === elections) break
  }
}

/** A node may need as long to reconnect as it may have been away. */
function awayMs({ context, nowUs }: ActiveLivenessCheck): number {
  return (nowUs - context.health.caughtUpUs) / 1000
}

/** A count of applied entries for each group. */
type Targets = ReadonlyMap<string | undefined, number>

function highestApplied(system: System): Waiting<Targets> {
  return appliedAt(system, servingNodesOf(system), Math.max)
}

/** `choose` decides between the counts of two nodes of a group. */
export function* appliedAt(system: System, nodes: readonly NodeId[], choose: typeof Math.max): Waiting<Targets> {
  const targets = new Map<string | undefined, number>()
  for (const status of (yield* statusesOf(system, nodes)).values())
    if (status) targets.set(status.group, choose(status.applied, targets.get(status.group) ?? status.applied))
  return targets
}

/** Waits until each node has reached the target of its group. Returns the others after `limitMs`. */
export function stillBehind(
  liveness: ActiveLivenessCheck,
  targets: Targets,
  limitMs: number,
  nodes?: readonly NodeId[],
): Waiting<Lag[]> {
  return liveness.awaiting({ what: 'catch-up', limitMs }, pollLags(liveness.context, targets, limitMs, nodes))
}

function* pollLags(context: Context, targets: Targets, limitMs: number, nodes?: readonly NodeId[]): Waiting<Lag[]> {
  const { clock, system, timeLimits } = context
  for (let waitedMs = 0; ;) {
    const askedUs = clock.monotonicUs()
    const statuses = [...(yield* statusesOf(system, nodes ?? servingNodesOf(system)))]
    const behind = statuses.flatMap(([node, status]) => {
      if (status === undefined) return { node, text: 'no response' }
      const target = targets.get(status.group) ?? 0
      return status.applied < target ? { node, text: `applied ${status.applied} of ${target}` } : []
    })
    const hasWaited = statuses.some(([, status]) => status === undefined)
    if (hasWaited) waitedMs += Math.min(statusTimeoutMs, (clock.monotonicUs() - askedUs) / 1000)
    const hung = timeLimits.hungAmong(behind.map(({ node }) => node))
    if (hung.length === behind.length || waitedMs >= limitMs) return behind
    const ms = hasWaited ? pollMs.longest : Math.min(pollMs.longest, Math.max(pollMs.shortest, waitedMs / 4))
    waitedMs += ms
    yield { ms }
  }
}

function* statusesOf(system: System, nodes: readonly NodeId[]): Waiting<Map<NodeId, NodeStatus | undefined>> {
  const statuses = new Map<NodeId, NodeStatus | undefined>()
  for (const node of nodes) system.status?.(node, statusTimeoutMs, (status) => statuses.set(node, status))
  yield* polling(() => statuses.size === nodes.length, 2 * statusTimeoutMs)
  return new Map(nodes.map((node) => [node, statuses.get(node)]))
}
