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
  #acknowledged = none
  /** Since its log last grew: the lowest position that it has refused, and the furthest chunk of a snapshot. */
  #refused = Number.POSITIVE_INFINITY
  #chunk = none

  acknowledged(reply: RaftMessage, { index, committed }: { readonly index: number; readonly committed: number }): void {
    if (index > this.#acknowledged) {
      if (this.#acknowledged < committed) this.lastStepUs = reply.wire.sentUs
      this.#refused = Number.POSITIVE_INFINITY
      this.#chunk = none
    }
    this.#acknowledged = index
  }

  refused(reply: RaftMessage, index = none): void {
    if (index < 0 || index >= this.#refused) return
    this.#refused = index
    this.lastStepUs = reply.wire.sentUs
  }

  acceptedChunk(reply: RaftMessage, offset: number): void {
    if (offset <= this.#chunk) return
    this.#chunk = offset
    this.lastStepUs = reply.wire.sentUs
  }
}
