/** What one client knows: the node that it believes to be the leader, and its recent failures. */

import type { Random } from '../../cluster/base/random.ts'
import type { LeaderTracker } from '../../cluster/interfaces/events.ts'
import type { Reply } from '../../cluster/interfaces/operation.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'
import type { Destination } from '../generators/generator.ts'

/** A client that prefers the leader sends one in this many requests for a refusing node to that node. */
const retryEvery = 5

/** A client learns only from the answers of nodes. The one exception is `previous`, which comes from the nodes' events. */
export class ClientView {
  readonly #nodes: readonly NodeId[]
  readonly #random: Random
  readonly #isEmpty: (node: NodeId) => boolean
  #leader: number
  /**
   * The believed leader that failed last without naming another one. Hints to it are ignored: during a partition, nodes
   * cut off together would otherwise send the client back and forth.
   */
  #suspected: NodeId | undefined
  #failures = 0
  /** The nodes at which this client's last request failed, with the number of requests for them since. */
  readonly #refusing = new Map<NodeId, number>()

  /**
   * `nodes` are those that serve clients. Clients start with different ones as their believed leader.
   * They skip a node while it `isEmpty`. A removed node that still runs gets requests, as it must not serve old data.
   */
  constructor(client: number, nodes: readonly NodeId[], random: Random, isEmpty = (_node: NodeId) => false) {
    this.#isEmpty = isEmpty
    this.#nodes = nodes
    this.#random = random
    this.#leader = client % nodes.length
  }

  nodeFor(destination: Destination, leaders: LeaderTracker): NodeId {
    switch (destination.at) {
      case 'leader':
        return this.#believed()
      case 'previous':
        return this.#nodes.find((node) => node === leaders.previous && !this.#isEmpty(node)) ?? this.#believed()
      case 'any':
        return this.#at(destination.draw)
      default:
        return destination satisfies never
    }
  }

  /**
   * Replaces a node that refuses requests by the believed leader, but not always: the node may begin to serve stale data. A
   * deposed leader that still serves requests keeps its whole share.
   */
  preferred(node: NodeId): NodeId {
    const count = this.#refusing.get(node)
    if (count === undefined) return node
    this.#refusing.set(node, count + 1)
    return count + 1 >= retryEvery ? node : this.#believed()
  }

  /** Learns from an answer. Returns how many microseconds the client must wait before its next op. */
  learn(node: NodeId, reply: Reply): number {
    if (reply.type === 'ok') this.#refusing.delete(node)
    else this.#refusing.set(node, 0)
    if (reply.type === 'ok') {
      if (reply.node !== undefined) this.#leader = Math.max(0, this.#nodes.indexOf(reply.node))
      this.#failures = 0
      this.#suspected = undefined
      return 0
    }
    this.#changeLeader(node, reply.type === 'fail' ? reply.leader : undefined)
    this.#failures++
    return this.#backOffUs()
  }

  /** After a failure, believes in the leader that the answer names, or else in the next node. */
  #changeLeader(from: NodeId, hint: NodeId | undefined): void {
    const hinted = hint === undefined || hint === from ? -1 : this.#nodes.indexOf(hint)
    if (hinted >= 0 && hint !== this.#suspected) {
      this.#leader = hinted
      return
    }
    // The failure of another node says nothing about the believed leader.
    if (from !== this.#believed()) return
    if (hinted < 0) this.#suspected = from
    this.#leader = (this.#nodes.indexOf(from) + 1) % this.#nodes.length
  }

  /** 5 to 20 ms, doubled after each further failure in a row, up to 100 ms. */
  #backOffUs(): number {
    const doubled = this.#random.between(5_000, 20_000) * 2 ** Math.min(this.#failures - 1, 5)
    return Math.min(doubled, 100_000)
  }

  #believed(): NodeId {
    return this.#at(this.#leader)
  }

  #at(number: number): NodeId {
    const { length } = this.#nodes
    for (let skipped = 0; ; skipped++) {
      const node = this.#nodes[(number + skipped) % length]
      if (node === undefined) throw new RangeError('the system has no nodes')
      if (skipped === length || !this.#isEmpty(node)) return node
    }
  }
}
