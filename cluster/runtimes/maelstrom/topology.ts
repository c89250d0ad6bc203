/** The neighbours that the workload `broadcast` suggests to each node, under the names of Maelstrom's `--topology`. */

import { lookUp, setting } from '../../base/usage.ts'
import type { NodeId } from '../../interfaces/system.ts'

/** Whether the nodes at two places are neighbours, for `low < high`. */
type Topology = (low: number, high: number, count: number) => boolean

const tree =
  (children: number): Topology =>
  (low, high) =>
    low === Math.floor((high - 1) / children)

const topologies: Readonly<Record<string, Topology>> = {
  total: () => true,
  grid(low, high, count) {
    const side = Math.ceil(Math.sqrt(count))
    return high - low === side || (high - low === 1 && high % side !== 0)
  },
  line: tree(1),
  tree: tree(2),
  tree2: tree(2),
  tree3: tree(3),
  tree4: tree(4),
}

/** Throws a `UsageError` for an unknown name. */
export function neighbours(name: string, nodes: readonly NodeId[]): Record<NodeId, NodeId[]> {
  const topology = lookUp('topology', topologies, name, (value) => setting('set', { name: 'topology', value }))
  const areLinked = (a: number, b: number): boolean => a !== b && topology(Math.min(a, b), Math.max(a, b), nodes.length)
  return Object.fromEntries(nodes.map((node, at) => [node, nodes.filter((_other, place) => areLinked(at, place))]))
}
