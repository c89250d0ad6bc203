/**
 * Notes which nodes take part in Raft. A node that runs need not be a member, and a member need not be a voter. The liveness
 * checks need this also if the messages are not audited.
 */
import type { NodeId } from '../../interfaces/system.ts'
import type { Gap, WireListener, WireMessage } from '../../interfaces/wire.ts'
import type { RaftReader } from './reader.ts'

export class Participants implements WireListener {
  readonly reader: RaftReader
  readonly #ofRaft = new Set<NodeId>()
  readonly #ofAnyTraffic = new Set<NodeId>()
  readonly #voters = new Set<NodeId>()

  constructor(reader: RaftReader) {
    this.reader = reader
  }

  /** The nodes that have exchanged a message of Raft. If no message was understood, those that have exchanged any. */
  get members(): NodeId[] {
    return [...(this.#ofRaft.size > 0 ? this.#ofRaft : this.#ofAnyTraffic)]
  }

  /** The nodes that have asked for a vote or granted one. */
  get voters(): NodeId[] {
    return [...this.#voters]
  }

  /** Messages were understood, but no two nodes have taken part in an election. */
  get lacksElection(): boolean {
    return this.#ofRaft.size > 0 && this.#voters.size < 2
  }

  sent(wire: WireMessage): void {
    const { isYes, kind } = this.reader.read(wire)
    const nodes = kind === 'other' ? this.#ofAnyTraffic : this.#ofRaft
    nodes.add(wire.from).add(wire.to)
    const isGrant = isYes && (kind === 'vote-reply' || kind === 'pre-vote-reply')
    if (isGrant || kind === 'vote' || kind === 'pre-vote') this.#voters.add(wire.from)
  }

  delivered(): void {}

  gap({ from, to }: Gap): void {
    this.#ofAnyTraffic.add(from).add(to)
  }
}
