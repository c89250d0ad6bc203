/** Compares how much of the log the nodes have applied. */
import { type NodeId, type NodeStatus, type System, servingNodesOf } from '../../cluster/system/system.ts'
import { polling, type Waiting } from '../coroutine.ts'

/** The highest count of applied entries in each group. */
export type Targets = ReadonlyMap<string | undefined, number>

const statusTimeoutMs = 500
const pollMs = { shortest: 20, longest: 500 }

export function* highestApplied(system: System): Waiting<Targets> {
  const targets = new Map<string | undefined, number>()
  for (const status of (yield* statusesOf(system)).values())
    if (status) targets.set(status.group, Math.max(status.applied, targets.get(status.group) ?? 0))
  return targets
}

/** Waits until each node has reached the target of its group. Returns the others after `limitMs`, in words. */
export function* stillBehind(system: System, targets: Targets, limitMs: number): Waiting<string[]> {
  for (let waitedMs = 0; ; ) {
    const statuses = [...(yield* statusesOf(system))]
    const behind = statuses.flatMap(([node, status]) => {
      if (status === undefined) return `${node}: no response`
      const target = targets.get(status.group) ?? 0
      return status.applied < target ? `${node}: applied ${status.applied} of ${target}` : []
    })
    if (behind.length === 0 || waitedMs >= limitMs) return behind
    const hasWaited = statuses.some(([, status]) => status === undefined)
    const ms = hasWaited ? pollMs.longest : Math.min(pollMs.longest, Math.max(pollMs.shortest, waitedMs / 4))
    waitedMs += ms
    yield { ms }
  }
}

function* statusesOf(system: System): Waiting<Map<NodeId, NodeStatus | undefined>> {
  const nodes = servingNodesOf(system)
  const statuses = new Map<NodeId, NodeStatus | undefined>()
  for (const node of nodes) system.status?.(node, statusTimeoutMs, (status) => statuses.set(node, status))
  yield* polling(() => statuses.size === nodes.length, 2 * statusTimeoutMs)
  return new Map(nodes.map((node) => [node, statuses.get(node)]))
}
