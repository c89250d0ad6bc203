/** What the messages show to have happened to single nodes. The cause of a failure tells it, and no rule depends on it. */

import type { NodeId } from '../../interfaces/system.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'
import { pushRecent } from './cluster.ts'
import { isLastChunk } from './snapshots.ts'

/** `peer` sent the message. */
export type Sighting = { readonly node: NodeId; readonly peer: NodeId; readonly timeUs: number } & (
  | { readonly type: 'snapshot-received'; readonly delayUs: number; readonly isPart: boolean }
  /** The last snapshot for the node did not arrive, or its reply did not. */
  | { readonly type: 'snapshot-unanswered' }
  | { readonly type: 'log-truncated' }
  /** The node acknowledged `index` for a request that reached only `end`, and the leader continued from there. */
  | { readonly type: 'overstated'; readonly index: number; readonly end: number }
  /** The node was already in a later term. */
  | { readonly type: 'late-reply'; readonly term: number }
)

const keptAtMost = 10_000

export class Sightings {
  readonly #all: Sighting[] = []
  /** By receiver. */
  readonly #unanswered = new Map<NodeId, RaftMessage>()
  /** Some stores reply to a snapshot as to an append, or not at all. */
  #hasSnapshotReplies = false

  add(sighting: Sighting): void {
    pushRecent(this.#all, sighting, keptAtMost)
  }

  sent(message: RaftMessage): void {
    if (message.kind === 'snapshot') this.#unanswered.set(message.wire.to, message)
    if (message.kind === 'snapshot-reply') this.#hasSnapshotReplies = true
  }

  /** Must also be called for duplicates. */
  delivered(message: RaftMessage, timeUs: number): void {
    const { from, to, sentUs } = message.wire
    if (message.kind === 'snapshot-reply') this.#unanswered.delete(from)
    if (message.kind !== 'snapshot') return
    const isPart = isLastChunk(message) === false
    this.add({ type: 'snapshot-received', node: to, peer: from, timeUs, delayUs: timeUs - sentUs, isPart })
  }

  /** `startUs` becomes time 0. */
  result(startUs: number): Sighting[] {
    const unanswered = [...this.#unanswered.values()]
      .filter(({ deliveredUs }) => deliveredUs === undefined || this.#hasSnapshotReplies)
      .map(
        ({ wire }): Sighting => ({ type: 'snapshot-unanswered', node: wire.to, peer: wire.from, timeUs: wire.sentUs }),
      )
    return [...this.#all, ...unanswered].map((each) => ({ ...each, timeUs: each.timeUs - startUs }))
  }
}
