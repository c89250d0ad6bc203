/**
 * How far one follower is, as its leader sees it. Three states, as in etcd's `tracker`:
 * - probe: where the logs differ is not known; one request at a time.
 * - replicate: the follower keeps up; requests go out before earlier ones are answered, up to a bound.
 * - snapshot: it gets a snapshot, one chunk at a time; entries wait.
 */
import type { MemberId } from './message.ts'

/** Maximum number of unanswered append requests with entries. Flow control by bytes would go here. */
const maxInFlight = 8

export class Progress {
  readonly peer: MemberId
  #state: 'probe' | 'replicate' | 'snapshot' = 'probe'
  #match = 0
  #next: number
  /** The last index of each unanswered request, in ascending order. */
  #inFlight: number[] = []
  /** A probe or chunk is unanswered, or the peer is unreachable. The reply to a heartbeat ends the wait for a probe. */
  #isWaiting = false
  #chunkTicks = 0
  /** The snapshot that was sent last, and how many of its chunks have arrived. A lost message does not change them. */
  #snapshot = { index: 0, received: 0 }
  #round = 0
  #isActive = false

  constructor(peer: MemberId, next: number) {
    this.peer = peer
    this.#next = next
  }

  get match(): number {
    return this.#match
  }
  get next(): number {
    return this.#next
  }
  /** The newest round of heartbeats that it answered. */
  get round(): number {
    return this.#round
  }
  get maySend(): boolean {
    switch (this.#state) {
      case 'probe':
      case 'snapshot':
        return !this.#isWaiting
      case 'replicate':
        return this.#inFlight.length < maxInFlight
      default:
        return this.#state satisfies never
    }
  }

  /** Entries up to `last` were sent. */
  sent(last: number): void {
    if (this.#state === 'probe') {
      this.#isWaiting = true
    } else {
      this.#inFlight.push(last)
      this.#next = last + 1
    }
  }

  /** The offset of the next chunk that the follower needs of the snapshot that ends at `index`. */
  nextChunk(index: number): number {
    if (this.#snapshot.index !== index) this.#snapshot = { index, received: 0 }
    return this.#snapshot.received
  }

  sentChunk(): void {
    this.#state = 'snapshot'
    this.#isWaiting = true
    this.#chunkTicks = 0
  }

  /** The follower has this many chunks; fewer than before if it has restarted. */
  receivedChunks(index: number, received: number): void {
    // A repeated reply must not send the next chunk twice.
    if (this.#snapshot.index !== index || this.#snapshot.received === received) return
    this.#snapshot = { index, received }
    if (this.#state === 'snapshot') this.#isWaiting = false
  }

  /** A chunk that is unanswered for too long counts as lost. */
  tick(chunkTimeoutTicks: number): void {
    if (this.#state === 'snapshot' && ++this.#chunkTicks >= chunkTimeoutTicks) this.lost()
  }

  /** A request may be lost: probe again, but only once the peer has answered a heartbeat. */
  lost(): void {
    this.#probe(this.#state === 'replicate' ? this.#match + 1 : this.#next)
    this.#isWaiting = true
  }

  /**
   * The entry before `next` is compacted, so no heartbeat can find out whether the requests in flight arrived. If they
   * use up the bound, nothing else would ever be sent: they count as lost, and a snapshot takes their place.
   */
  previousCompacted(): void {
    if (this.#state === 'replicate') this.lost()
  }

  answered(round: number): void {
    this.#round = Math.max(this.#round, round)
    this.#isActive = true
  }

  /** The logs are equal up to `match`. Within a term that stays true, so late replies count too. */
  acknowledged(match: number, firstIndex: number): void {
    this.#match = Math.max(this.#match, match)
    // The follower answered a heartbeat, not the snapshot: it still needs entries that are compacted.
    if (this.#state === 'snapshot' && this.#match + 1 < firstIndex) return
    if (this.#state === 'probe' && this.#match + 1 < this.#next) {
      this.#isWaiting = false // The follower is reachable, but this was not the reply to the probe.
      return
    }
    this.#next = this.#state === 'replicate' ? Math.max(this.#next, this.#match + 1) : this.#match + 1
    this.#state = 'replicate'
    this.#isWaiting = false
    while ((this.#inFlight[0] ?? Number.POSITIVE_INFINITY) <= this.#match) this.#inFlight.shift()
  }

  /** Whether a refusal at index `refused` belongs to the latest requests. A late one must not move `next`. */
  isCurrentRefusal(refused: number): boolean {
    switch (this.#state) {
      case 'probe':
        return refused === this.#next - 1
      case 'replicate':
        return refused > this.#match
      case 'snapshot':
        return false
      default:
        return this.#state satisfies never
    }
  }

  /**
   * The follower refused a request: continue at `next`, within the bounds of what is known. Only in a broken cluster
   * does a refusal not move `next` back. Then the next probe waits for a heartbeat, as leader and follower would
   * otherwise repeat the same request and refusal at full speed.
   */
  refused(refused: number, next: number): void {
    const bounded = Math.max(this.#match + 1, Math.min(next, refused))
    const hasMoved = this.#state !== 'probe' || bounded < this.#next
    this.#probe(bounded)
    this.#isWaiting = !hasMoved
  }

  /** Whether the follower has answered since the last call. */
  takeActive(): boolean {
    const wasActive = this.#isActive
    this.#isActive = false
    return wasActive
  }

  #probe(next: number): void {
    this.#state = 'probe'
    this.#next = next
    this.#inFlight = []
    this.#isWaiting = false
  }
}
