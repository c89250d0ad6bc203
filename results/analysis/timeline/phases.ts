/** The timeline as a sequence of states of the whole cluster. */
import type { Endpoint } from '../../../cluster/interfaces/controls.ts'
import type { NodeId } from '../../../cluster/interfaces/system.ts'
import { type Period, slicesOf, type Timeline } from './timeline.ts'

/** A node is `starting` until it accepts requests. */
export type NodeState = 'running' | 'paused' | 'starting' | 'dead'

/** A period in which no node and no link changed its state. */
export interface Phase extends Period {
  readonly nodes: ReadonlyMap<NodeId, NodeState>
  /** The directed links that are cut. Read them with `reaches`. */
  readonly cuts: ReadonlySet<string>
}

/** The phases of these nodes that cover the period, in order. A node runs unless an event says otherwise. */
export function phasesOf(timeline: Timeline, names: readonly NodeId[], period: Period): Phase[] {
  const { cuts, dead, paused, starting } = timeline
  return slicesOf([...dead, ...starting, ...paused, ...cuts], period).map(({ active, fromUs, toUs }) => {
    const nodes = new Map<NodeId, NodeState>(names.map((node) => [node, 'running']))
    const links = new Set<string>()
    for (const span of active) {
      if ('link' in span) links.add(`${span.link.from} ${span.link.to}`)
      else if (nodes.has(span.node) && nodes.get(span.node) !== 'paused') nodes.set(span.node, statesAfter[span.type])
    }
    return { fromUs, toUs, nodes, cuts: links }
  })
}

const statesAfter = { 'node-dead': 'dead', 'node-started': 'starting', 'node-paused': 'paused' } as const

/** Whether both ends run, and the link from one to the other is not cut. */
export function reaches({ cuts, nodes }: Phase, from: Endpoint, to: Endpoint): boolean {
  return !cuts.has(`${from} ${to}`) && [from, to].every((end) => end === 'clients' || nodes.get(end) === 'running')
}

export function areConnected(phase: Phase, one: Endpoint, other: Endpoint): boolean {
  return reaches(phase, one, other) && reaches(phase, other, one)
}

/** The nodes that exchange messages with this one. A running node is among its own peers. */
export function peersOf(phase: Phase, node: NodeId): NodeId[] {
  return [...phase.nodes.keys()].filter((other) => areConnected(phase, node, other))
}

/** Whether each of these nodes exchanges messages with all the others. Default: all nodes. */
export function areAllConnected(phase: Phase, nodes: readonly NodeId[] = [...phase.nodes.keys()]): boolean {
  return nodes.every((from) => nodes.every((to) => reaches(phase, from, to)))
}
