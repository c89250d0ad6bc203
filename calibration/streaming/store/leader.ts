/** The work of a leader in one term: replication with etcd's flow control, commits, and reads by ReadIndex. */
import type { Log } from './log.ts'
import type { AppendResponse, Command, ConfirmedRead, HeartbeatResponse, RaftBody, RaftMessage } from './messages.ts'
import { batchSize, electionTicks, hasBug, peers, quorum, stallTicks, windowSize } from './settings.ts'

/** The parts of its node that a leader uses. */
export interface LeaderNode {
  readonly term: number
  readonly log: Log
  send(to: string, body: RaftBody): void
  confirmRead(origin: string, read: ConfirmedRead): void
}

/** In `probe` and `snapshot`, one message is in flight. In `replicate`, appends are streamed up to the window. */
type Mode = 'probe' | 'replicate' | 'snapshot'

/** The leader's view of one follower. */
interface Progress {
  readonly peer: string
  mode: Mode
  match: number
  next: number
  inFlight: number
  isPaused: boolean
  /** Ticks in which the follower was behind, since it last advanced or changed its mode. */
  stalledTicks: number
  /** Ticks since its last response. */
  silentTicks: number
  /** The highest read counter that it has echoed. */
  readSeq: number
}

interface PendingRead {
  readonly origin: string
  readonly read: string
  readonly seq: number
}

export class Leader {
  readonly #node: LeaderNode
  readonly #log: Log
  readonly #followers: readonly Progress[]
  readonly #reads: PendingRead[] = []
  #readSeq = 0
  /** The last entry of this term on the leader's own disk. */
  #ownMatch = 0

  constructor(node: LeaderNode) {
    this.#node = node
    this.#log = node.log
    this.#followers = [...peers.keys()].map((peer) => ({
      peer,
      mode: 'probe',
      match: 0,
      next: node.log.lastIndex + 1,
      inFlight: 0,
      isPaused: false,
      stalledTicks: 0,
      silentTicks: 0,
      readSeq: 0,
    }))
  }

  /** Whether a quorum has responded recently. */
  get hasQuorum(): boolean {
    return this.#followers.filter(isActive).length + 1 >= quorum
  }

  tick(): void {
    for (const follower of this.#followers) {
      follower.silentTicks++
      if (follower.match < this.#log.lastIndex && ++follower.stalledTicks >= stallTicks)
        setMode(follower, 'probe', follower.mode === 'replicate' ? follower.match + 1 : follower.next)
    }
  }

  propose(command: Command | null): void {
    this.#log.push({ index: this.#log.lastIndex + 1, term: this.#node.term, command })
    for (const follower of this.#followers) this.#replicate(follower)
  }

  /** Begins a read, which a round of heartbeats must confirm. */
  readIndex(origin: string, read: string): void {
    this.#reads.push({ origin, read, seq: ++this.#readSeq })
    this.heartbeat()
    this.#releaseReads()
  }

  heartbeat(followers = this.#followers): void {
    for (const { peer, match } of followers)
      this.#node.send(peer, { type: 'Heartbeat', commit: Math.min(match, this.#log.commit), readSeq: this.#readSeq })
  }

  /** Called when the leader's own entries up to `index` are on disk. */
  onSaved(index: number): void {
    this.#ownMatch = index
    this.#advanceCommit()
  }

  onResponse(response: RaftMessage<AppendResponse | HeartbeatResponse>): void {
    const follower = this.#followers.find(({ peer }) => peer === response.from)
    if (!follower) return
    follower.silentTicks = 0
    if (response.type === 'AppendResp') this.#onAppendResponse(follower, response)
    else {
      follower.readSeq = Math.max(follower.readSeq, response.readSeq)
      this.#releaseReads()
    }
    this.#replicate(follower)
  }

  #onAppendResponse(follower: Progress, response: AppendResponse): void {
    const { match, mode, next } = follower
    follower.inFlight = Math.max(0, follower.inFlight - 1)
    if (response.success) {
      if (response.matchIndex > match) this.#onMatch(follower, response.matchIndex)
      return
    }
    if (response.refusedIndex <= match) return // The refusal is outdated.
    if (mode === 'replicate') setMode(follower, 'probe', match + 1)
    else if (mode === 'probe' && response.refusedIndex === next - 1)
      setMode(follower, 'probe', Math.max(match, response.hint) + 1)
  }

  #onMatch(follower: Progress, match: number): void {
    follower.match = match
    follower.next = Math.max(follower.next, match + 1)
    follower.stalledTicks = 0
    if (follower.mode === 'probe' || (follower.mode === 'snapshot' && match >= this.#log.base.index))
      setMode(follower, 'replicate', match + 1)
    this.#advanceCommit()
  }

  #replicate(follower: Progress): void {
    while (canSendTo(follower) && follower.next <= this.#log.lastIndex) {
      if (follower.next <= this.#log.base.index) this.#sendSnapshot(follower)
      else this.#sendAppend(follower)
      follower.inFlight++
      follower.isPaused = follower.mode !== 'replicate'
    }
  }

  #sendSnapshot(follower: Progress): void {
    const { index, term, data } = this.#log.snapshot
    this.#node.send(follower.peer, { type: 'Snapshot', snapshotIndex: index, snapshotTerm: term, data })
    setMode(follower, 'snapshot', follower.next)
  }

  #sendAppend(follower: Progress): void {
    const { peer, next } = follower
    const entries = this.#log.slice(next, next + batchSize - 1)
    this.#node.send(peer, {
      type: 'Append',
      prevLogIndex: next - 1,
      prevLogTerm: this.#log.termAt(next - 1),
      entries,
      commit: this.#log.commit,
    })
    if (follower.mode === 'replicate') follower.next += entries.length
  }

  /** Only an entry of the current term is committed by counting replicas. Raft 5.4.2. */
  #advanceCommit(): void {
    const log = this.#log
    const index = reachedByQuorum([this.#ownMatch, ...this.#followers.map(({ match }) => match)])
    if (index <= log.commit || log.termAt(index) !== this.#node.term) return
    const origins = log.slice(log.commit + 1, index).map(({ command }) => command?.origin)
    log.commitTo(index)
    // Followers with waiting clients learn the commit at once.
    this.heartbeat(this.#followers.filter(({ peer }) => origins.includes(peer)))
    this.#releaseReads()
  }

  /** Reads wait until the leader has committed an entry of its term, and a quorum has echoed their counter. */
  #releaseReads(): void {
    const index = this.#log.commit
    if (this.#log.termAt(index) !== this.#node.term) return
    const confirmed = reachedByQuorum([this.#readSeq, ...this.#followers.map(({ readSeq }) => readSeq)])
    const count = this.#reads.findLastIndex(({ seq }) => seq <= confirmed) + 1
    for (const { origin, read } of this.#reads.splice(0, count)) this.#node.confirmRead(origin, { read, index })
  }
}

function isActive({ silentTicks }: Progress): boolean {
  return silentTicks < 2 * electionTicks
}

function canSendTo(follower: Progress): boolean {
  return !follower.isPaused && follower.inFlight < windowSize && isActive(follower)
}

function setMode(follower: Progress, mode: Mode, next: number): void {
  follower.mode = mode
  follower.next = next
  follower.isPaused = false
  follower.stalledTicks = 0
  if (!hasBug('window-slots-leak')) follower.inFlight = 0
}

/** The highest number that a quorum of the nodes has reached. */
function reachedByQuorum(numbers: number[]): number {
  return numbers.sort((a, b) => b - a)[hasBug('commit-needs-extra-node') ? quorum : quorum - 1] ?? 0
}
