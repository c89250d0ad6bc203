/** The state of each node and link at each moment of a run, from its events. */
import type { Endpoint, NodeId, SystemEvent } from '../../cluster/system/system.ts'

export interface Period {
  readonly fromUs: number
  readonly toUs: number
}

/** A node is `starting` until it accepts requests. */
export type NodeState = 'running' | 'paused' | 'starting' | 'dead'

/** A period in which no node and no link changed its state. */
export interface Phase extends Period {
  readonly nodes: ReadonlyMap<NodeId, NodeState>
  /** The directed links that are cut. Read them with `reaches`. */
  readonly cuts: ReadonlySet<string>
}

/** The phases that cover the period, in order. A node runs unless an event says otherwise. */
export function timelineOf(names: readonly NodeId[], events: readonly SystemEvent[], period: Period): Phase[] {
  const phases: Phase[] = []
  const states = new Map<NodeId, NodeState>(names.map((node) => [node, 'running']))
  const paused = new Set<NodeId>()
  const cuts = new Set<string>()
  let { fromUs } = period
  const close = (toUs: number): void => {
    if (toUs <= fromUs) return
    const nodes = new Map([...states].map(([node, state]) => [node, paused.has(node) ? 'paused' : state]))
    phases.push({ fromUs, toUs, nodes, cuts: new Set(cuts) })
    fromUs = toUs
  }
  for (const event of events) {
    if (event.timeUs >= period.toUs || !changes.has(event.type)) continue
    close(event.timeUs)
    if (event.type === 'link-cut') cuts.add(`${event.link.from} ${event.link.to}`)
    if (event.type === 'link-healed') cuts.delete(`${event.link.from} ${event.link.to}`)
    if (event.type === 'node-paused') paused.add(event.node)
    if (event.type === 'node-resumed' || event.type === 'node-dead') paused.delete(event.node)
    if (event.type === 'node-dead') states.set(event.node, 'dead')
    if (event.type === 'node-started') states.set(event.node, 'starting')
    if (event.type === 'node-ready') states.set(event.node, 'running')
  }
  close(period.toUs)
  return phases
}

const changes = new Set<SystemEvent['type']>([
  'link-cut',
  'link-healed',
  'node-paused',
  'node-resumed',
  'node-dead',
  'node-started',
  'node-ready',
])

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

export function overlap(a: Period, b: Period): boolean {
  return a.fromUs <= b.toUs && b.fromUs <= a.toUs
}
