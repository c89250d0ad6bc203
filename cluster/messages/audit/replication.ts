/** How far the followers have come, for the liveness checks. It tells them where to look and whom to excuse, and fails no run. */
import type { NodeId } from '../../interfaces/system.ts'
import { none } from '../raft/positions.ts'
import type { RaftMessage } from '../raft/reader.ts'

export interface Replication {
  /** The leader of the highest term. */
  readonly leader: NodeId
  /** By follower: the highest index that it has surely acknowledged in that term. */
  readonly acknowledged: ReadonlyMap<NodeId, number>
}

/** The steps of one follower toward the committed entries. Each must go further than the last, so a loop makes none. */
export class CatchUp {
  lastStepUs = none
  readonly #cluster: { readonly committed: number }
  #acknowledged = none
  /** Since its log last grew: the lowest position that it has refused, and the furthest chunk of a snapshot. */
  #refused = Number.POSITIVE_INFINITY
  #chunk = none

  constructor(cluster: { readonly committed: number }) {
    this.#cluster = cluster
  }

  acknowledged(reply: RaftMessage, index: number): void {
    if (index > this.#acknowledged) {
      this.#step(reply)
      this.#refused = Number.POSITIVE_INFINITY
      this.#chunk = none
    }
    this.#acknowledged = index
  }

  refused(reply: RaftMessage, index = none): void {
    if (index < 0 || index >= this.#refused) return
    this.#refused = index
    // A later leader may replace entries that the follower has acknowledged.
    this.#acknowledged = Math.min(this.#acknowledged, index)
    this.#step(reply)
  }

  acceptedChunk(reply: RaftMessage, offset: number): void {
    if (offset <= this.#chunk) return
    this.#chunk = offset
    this.#step(reply)
  }

  #step({ wire }: RaftMessage): void {
    if (this.#acknowledged < this.#cluster.committed) this.lastStepUs = wire.sentUs
  }
}
