/** Follows the events of a system, to know whether all its nodes can be expected to work. */
import type { NodeId } from '../../cluster/system/system.ts'
import type { SystemEvent } from '../../cluster/system/system-event.ts'

export class Fitness {
  /** The number of deaths and changes of members so far, by node. */
  readonly #changes = new Map<NodeId, number>()
  readonly #failingDisks = new Set<NodeId>()
  /** A correct node may refuse to work from a disk error until its restart. */
  readonly #needRestart = new Set<NodeId>()
  /** A node that has crashed stays down, and one with damaged files may never work again. */
  readonly #lost = new Set<NodeId>()

  observe(event: SystemEvent): void {
    if (event.type === 'node-dead' || event.type === 'member')
      this.#changes.set(event.node, this.changesOf([event.node]) + 1)
    if (event.type === 'node-dead' && !event.wanted && !event.wasJoining) this.#lost.add(event.node)
    if (event.type === 'member' && event.state === 'wiped') this.#lost.delete(event.node)
    if (event.type === 'disk-broken' && (event.how === 'flip' || event.how === 'truncate')) this.#lost.add(event.node)
    else if (event.type === 'disk-broken' && event.how !== 'slow') {
      this.#failingDisks.add(event.node)
      this.#needRestart.add(event.node)
    }
    if (event.type === 'disk-healed') this.#failingDisks.delete(event.node)
    if (event.type === 'node-started' && !this.#failingDisks.has(event.node)) this.#needRestart.delete(event.node)
  }

  isFit(node: NodeId): boolean {
    return !this.#lost.has(node) && !this.#needRestart.has(node)
  }

  /** A number that grows whenever one of these nodes dies or changes its membership. */
  changesOf(nodes: readonly NodeId[]): number {
    return nodes.reduce((sum, node) => sum + (this.#changes.get(node) ?? 0), 0)
  }
}
