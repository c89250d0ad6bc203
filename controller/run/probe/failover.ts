/** Measures how long the probe's cluster needs to replace its leader. Only a run judges whether it has to. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Reply, Request } from '../../../cluster/interfaces/operation.ts'
import { type NodeId, type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'

export interface Failover {
  /** The longest of the measured times. */
  readonly ms: number
  /** Whether the healthy cluster accepted changes at only one node. */
  readonly hasOneWriter: boolean
}

/** No other node has accepted a change while this one was paused. */
export interface NoFailover {
  readonly paused: NodeId
  readonly forMs: number
  /** The last error of each other node. */
  readonly errors: Readonly<Record<NodeId, string>>
}

export interface FailoverOptions {
  /** A request that only a working cluster serves. */
  readonly change: Request
  readonly requestMs: number
  readonly limitMs: number
}

/** Election timeouts are random, so one measurement says little. */
const measurements = 3
const retryMs = 100

/**
 * Pauses the leader, and waits until another node accepts a change. A pause closes no connection, so the other nodes have to
 * wait for their timeouts. If the leader is unknown, each node is paused in turn. Returns `undefined` if the cluster does not
 * accept the same change again and again.
 */
export async function measureFailover(
  system: System,
  options: FailoverOptions,
): Promise<Failover | NoFailover | undefined> {
  const serving = servingNodesOf(system)
  let failover = { ms: 0, hasOneWriter: false }
  let awaited = serving
  for (let round = 0, rounds = measurements; round < rounds; round++) {
    if (await errorsAt(system, awaited, options)) return undefined
    // The nodes get the change in turn, because concurrent transactions may abort each other.
    const writers: NodeId[] = []
    for (const node of serving) if ((await send(system, node, options)).type === 'ok') writers.push(node)
    if (writers.length === 0) return undefined
    const leader = writers.length === 1 ? writers[0] : system.leader?.(round)
    if (leader === undefined) rounds = system.nodes.length
    const paused = leader ?? system.nodes[round % system.nodes.length] ?? ''
    const startMs = performance.now()
    system.controls.pause?.pause(paused)
    const errors = await errorsAt(
      system,
      serving.filter((node) => node !== paused),
      options,
    )
    system.controls.pause?.resume(paused)
    if (errors) return { paused, forMs: options.limitMs, errors }
    failover = {
      ms: Math.max(failover.ms, performance.now() - startMs),
      hasOneWriter: failover.hasOneWriter || writers.length === 1,
    }
    // A node may need time to rejoin. Until then, the next measurement would leave no majority.
    awaited = writers.length > 1 && writers.includes(paused) ? [paused] : serving
  }
  return failover
}

/** Repeats the change at each of these nodes. Returns their last errors if none accepts it in time. */
async function errorsAt(
  system: System,
  nodes: readonly NodeId[],
  options: FailoverOptions,
): Promise<NoFailover['errors'] | undefined> {
  const errors: Record<NodeId, string> = {}
  let endMs = performance.now() + options.limitMs
  const repeatAt = async (node: NodeId): Promise<undefined> => {
    for (; performance.now() < endMs; await sleep(retryMs)) {
      const reply = await send(system, node, options)
      if (reply.type === 'ok') return undefined
      errors[node] = reply.error
    }
    throw new Error(`${node} has accepted no change`)
  }
  const result = await Promise.any(nodes.map(repeatAt)).catch(() => errors)
  endMs = 0
  return result
}

function send(system: System, node: NodeId, { change, requestMs }: FailoverOptions): Promise<Reply> {
  const connection = system.connect(node)
  return new Promise<Reply>((done) => connection.call(change, requestMs, done)).finally(() => connection.close())
}
