/**
 * Reads that wait until a quorum has confirmed that this node still leads: ReadIndex, thesis section 6.4.
 * Leases (thesis section 6.4.1) would save the round of heartbeats, but they rely on clocks, so they are not used.
 */
import type { ReadyRead } from './ready.ts'

interface PendingRead {
  readonly id: number
  /** The round of heartbeats that a quorum must answer: the first one after the read arrived. */
  readonly round: number
  /** Unknown until an entry of the leader's own term is committed. */
  index: number | undefined
}

export class Reads {
  #pending: PendingRead[] = []

  get hasPending(): boolean {
    return this.#pending.length > 0
  }

  /** Whether a read needs a later round than `round`. The newest read needs the latest round. */
  needsRoundAfter(round: number): boolean {
    return (this.#pending.at(-1)?.round ?? 0) > round
  }

  add(read: PendingRead): void {
    this.#pending.push(read)
  }

  /** The leader now knows the commit index: it becomes the index of all reads that have none yet. */
  commitIsKnown(commit: number): void {
    for (const read of this.#pending) read.index ??= commit
  }

  /** Removes and returns the reads that may be answered once a quorum has confirmed `round`, in order of arrival. */
  take(round: number): readonly ReadyRead[] {
    const taken: ReadyRead[] = []
    this.#pending = this.#pending.filter(({ id, index, round: needed }) => {
      const isWaiting = index === undefined || needed > round
      if (!isWaiting) taken.push({ id, index })
      return isWaiting
    })
    return taken
  }

  /** Removes reads that the driver has given up; a leader without a quorum would keep them for ever. */
  forget(ids: readonly number[]): void {
    const forgotten = new Set(ids)
    this.#pending = this.#pending.filter(({ id }) => !forgotten.has(id))
  }

  /** Removes all pending reads and returns their ids. */
  removeAll(): readonly number[] {
    const ids = this.#pending.map((read) => read.id)
    this.#pending = []
    return ids
  }
}
