/** Sends changes through every node of a healthy system, and reads their keys at every node before and after. */

import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { type Call, callOn, resultIn, type Sent } from '../../../cluster/definitions/clients/calls.ts'
import type { Request } from '../../../cluster/interfaces/operation.ts'
import type { Connection, NodeId, System } from '../../../cluster/interfaces/system.ts'

/** A change of a key that no other experiment uses. */
export interface KeyExperiment<Kind = string> {
  readonly kind: Kind
  readonly node: NodeId
  readonly change: Request
  readonly read: Request
  /** A change that must be visible first. */
  readonly setup?: Request | undefined
}

/** Of the reads, only those that succeeded are kept. */
export interface ObservedCall<Kind = string> extends Call {
  readonly kind: Kind
  readonly before: readonly Call[]
  readonly after: readonly Call[]
}

export interface Laboratory {
  readonly system: Pick<System, 'connect'>
  readonly written?: Call['written']
  readonly timeoutMs: number
  /** Time in which a change must become visible. */
  readonly visibleMs: number
}

export interface Series<Kind> {
  readonly experiments: readonly KeyExperiment<Kind>[]
  readonly readers: readonly NodeId[]
  /** The node that gets the `setup` of each experiment. */
  readonly writer?: NodeId
}

/** Long enough for heartbeats, which most systems send at least once a second. */
export const cutMs = 2_000
const pollMs = 50

/** Leaves out the experiments whose setup did not become visible at all readers. */
export async function observe<Kind>(
  laboratory: Laboratory,
  { experiments, readers, writer }: Series<Kind>,
): Promise<ObservedCall<Kind>[]> {
  const nodes = new Nodes(laboratory)
  const readAll = async (read: Request): Promise<Call[]> =>
    (await Promise.all(readers.map((node) => nodes.call(node, read)))).filter(({ reply }) => reply.type === 'ok')
  /** Repeats the reads of each item until they settle, or the time for all items is over. */
  const settled = async <Item extends { readonly read: Request }>(
    items: readonly Item[],
    isSettled: (item: Item, reads: readonly Call[]) => boolean,
  ): Promise<(Item & { readonly reads: Call[] })[]> => {
    const endMs = performance.now() + laboratory.visibleMs
    const results = []
    for (const item of items) {
      let reads = await readAll(item.read)
      while (!isSettled(item, reads) && performance.now() < endMs)
        reads = await sleep(pollMs).then(() => readAll(item.read))
      results.push({ ...item, reads })
    }
    return results
  }
  const isPrepared = ({ setup }: KeyExperiment<Kind>, reads: readonly Call[]): boolean =>
    reads.length > 0 && reads.every((read) => setup === undefined || resultIn(read) === setup.value)
  try {
    for (const { setup } of experiments) if (setup && writer) await nodes.call(writer, setup)
    const sent = []
    for (const { reads: before, ...experiment } of await settled(experiments, isPrepared)) {
      if (!isPrepared(experiment, before)) continue
      const { kind, node, change, read } = experiment
      sent.push({ ...(await nodes.call(node, change)), kind, read, before })
    }
    // The changes that should have no effect are read last, so that they have had time to show one.
    const ordered = [...sent.filter(claimsChange), ...sent.filter((each) => !claimsChange(each))]
    const observed = await settled(
      ordered,
      (each, reads) => !claimsChange(each) || (reads.length > 0 && reads.every((read) => isNew(read, each))),
    )
    return observed.map(({ reads: after, ...each }) => ({ ...each, after }))
  } finally {
    nodes.close()
  }
}

/** The calls of the same requests before and while all nodes were isolated. */
export type CutCalls = Readonly<Record<'healthy' | 'isolated', readonly Call[]>>

/** Whether the definition takes the response for a change that took effect. */
export function claimsChange(call: Sent): boolean {
  return call.reply.type === 'ok' && !(call.request.f === 'cas' && resultIn(call) === false)
}

export function hasEffect(observed: ObservedCall<unknown>): boolean {
  return observed.after.some((read) => isNew(read, observed))
}

/** Whether no node had returned the result of this read before the change. */
export function isNew(read: Call, { before }: Pick<ObservedCall, 'before'>): boolean {
  return !before.some((earlier) => isDeepStrictEqual(resultIn(earlier), resultIn(read)))
}

/** One connection to each node. An operation that has timed out at a node is not sent there again. */
class Nodes {
  readonly #laboratory: Laboratory
  readonly #connections = new Map<NodeId, Connection>()
  readonly #timeouts = new Map<string, Call>()

  constructor(laboratory: Laboratory) {
    this.#laboratory = laboratory
  }

  async call(node: NodeId, request: Request): Promise<Call> {
    const { system, timeoutMs, written } = this.#laboratory
    const earlier = this.#timeouts.get(`${node} ${request.f}`)
    if (earlier) return { ...earlier, request }
    const connection = this.#connections.getOrInsertComputed(node, () => system.connect(node))
    const call = await callOn(connection, { node, request, written }, timeoutMs)
    if (call.reply.type !== 'ok' && call.reply.contact === 'timed-out') this.#timeouts.set(`${node} ${request.f}`, call)
    return call
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close()
  }
}
