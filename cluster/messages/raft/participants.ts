/**
 * Notes which nodes take part in Raft. A node that runs need not be a member, and a member need not be a voter. The liveness
 * checks need this also if the messages are not audited.
 */
import type { NodeId } from '../../interfaces/system.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import type { Gap, WireListener, WireMessage } from '../../interfaces/wire.ts'
import type { RaftReader } from './reader.ts'

export class Participants implements WireListener {
  readonly reader: RaftReader
  readonly #ofRaft = new Set<NodeId>()
  readonly #ofAnyTraffic = new Set<NodeId>()
  readonly #voters = new Set<NodeId>()
  readonly #running = new Set<NodeId>()
  readonly #witnesses = new Set<NodeId>()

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

  /** The nodes that were running when a vote was granted. Such a node is a learner, unless it is among the voters. */
  get witnesses(): NodeId[] {
    return [...this.#witnesses]
  }

  /** Messages were understood, but no two nodes have taken part in an election. */
  get lacksElection(): boolean {
    return this.#ofRaft.size > 0 && this.#voters.size < 2
  }

  observe(event: SystemEvent): void {
    if (event.type === 'node-started') this.#running.add(event.node)
    if (event.type === 'node-dead') this.#running.delete(event.node)
  }

  sent(wire: WireMessage): void {
    const { isYes, kind } = this.reader.read(wire)
    const nodes = kind === 'other' ? this.#ofAnyTraffic : this.#ofRaft
    nodes.add(wire.from).add(wire.to)
    const isGrant = isYes && (kind === 'vote-reply' || kind === 'pre-vote-reply')
    if (isGrant || kind === 'vote' || kind === 'pre-vote') this.#voters.add(wire.from)
    if (isGrant) for (const node of this.#running) this.#witnesses.add(node)
  }

  delivered(): void {}

  gap({ from, to }: Gap): void {
    this.#ofAnyTraffic.add(from).add(to)
  }
}
