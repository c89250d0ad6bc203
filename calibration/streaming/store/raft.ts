/**
 * Raft without input or output, as in etcd-io/raft. `tick` and `step` change only memory. `ready` returns what must be
 * stored, sent and applied, and `advance` reports that this is done.
 */
import { Leader, type LeaderNode } from './leader.ts'
import type { Log } from './log.ts'
import type {
  ConfirmedRead,
  Entry,
  HardState,
  Heartbeat,
  Message,
  RaftBody,
  RaftMessage,
  RelayedBody,
  Snapshot,
  VoteRequest,
  VoteResponse,
} from './messages.ts'
import { electionTicks, hasBug, heartbeatTicks, me, peers, quorum, trailingEntries } from './settings.ts'

/** All work since the previous `Ready`. */
export interface Ready {
  readonly state: HardState
  /** A snapshot of the leader, which replaces the log. */
  readonly snapshot: Snapshot | undefined
  readonly entries: readonly Entry[]
  readonly committed: readonly Entry[]
  readonly messages: readonly Message[]
  /** The confirmed reads of this node's clients. */
  readonly reads: readonly ConfirmedRead[]
}

type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export class Raft implements LeaderNode {
  readonly log: Log
  term: number
  role: Role = 'follower'
  leaderId: string | undefined
  #vote: string | null
  /** Present while this node leads. */
  #leader: Leader | undefined
  #votes = new Set<string>()
  #elapsedTicks = 0
  #timeoutTicks = 0
  /** The highest read counter of the current leader. */
  #seenReadSeq = 0
  readonly #outbox: Message[] = []
  readonly #confirmedReads: ConfirmedRead[] = []

  constructor({ term, vote }: HardState, log: Log) {
    this.log = log
    this.term = term
    this.#vote = vote
    this.#become('follower', term)
  }

  get hasReady(): boolean {
    return this.#outbox.length > 0 || this.log.hasUnapplied
  }

  tick(): void {
    this.#elapsedTicks++
    if (!this.#leader) {
      if (this.#elapsedTicks >= this.#timeoutTicks) this.#campaign('PreVote')
      return
    }
    this.#leader.tick()
    if (!this.#leader.hasQuorum) this.#become('follower', this.term)
    else if (this.#elapsedTicks % heartbeatTicks === 0 && !hasBug('idle-leader-silent')) this.#leader.heartbeat()
  }

  step(message: Message): void {
    if (message.type === 'Forward') this.#leader?.propose(message.command)
    else if (message.type === 'ReadIndex') this.#leader?.readIndex(message.from, message.read)
    else if (message.type === 'ReadIndexResp') this.#confirmedReads.push(message)
    else if (message.term < this.term) this.#refuseOutdated(message)
    else {
      this.#followSender(message)
      this.#dispatch(message)
    }
  }

  ready(): Ready {
    return {
      state: { term: this.term, vote: this.#vote },
      snapshot: this.log.incoming,
      ...this.log.handOut(),
      messages: this.#outbox.splice(0),
      reads: this.#confirmedReads.splice(0),
    }
  }

  advance({ snapshot, entries }: Ready): void {
    if (this.log.incoming === snapshot) this.log.incoming = undefined
    const last = entries.at(-1)
    if (last?.term === this.term) this.#leader?.onSaved(last.index)
  }

  compact(snapshot: Snapshot): void {
    this.log.compact(snapshot, this.#leader ? trailingEntries : 0)
  }

  send(to: string, body: RaftBody, term = this.term): void {
    // The header comes first on the wire.
    this.#outbox.push(Object.assign({ type: body.type, from: me, to, term }, body))
  }

  relay(to: string, body: RelayedBody): void {
    this.#outbox.push(Object.assign({ type: body.type, from: me, to }, body))
  }

  confirmRead(origin: string, read: ConfirmedRead): void {
    if (origin === me) this.#confirmedReads.push(read)
    else this.relay(origin, { type: 'ReadIndexResp', ...read })
  }

  #become(role: Role, term: number, leaderId?: string): void {
    if (this.role === 'leader') console.log(`stepped down in term ${this.term}`)
    if (term > this.term) {
      this.#vote = null
      if (!hasBug('read-counter-outlives-term')) this.#seenReadSeq = 0
    }
    this.role = role
    this.term = term
    this.leaderId = leaderId
    this.#leader = role === 'leader' ? new Leader(this) : undefined
    this.#votes = new Set([me])
    this.#elapsedTicks = 0
    this.#timeoutTicks = electionTicks + Math.floor(Math.random() * electionTicks)
  }

  /** Tells a deposed leader or a late pre-candidate the current term. */
  #refuseOutdated(message: RaftMessage): void {
    if (hasBug('cut-before-term-check') && message.type === 'Append' && this.role === 'follower')
      this.log.truncateAtConflict(message.entries)
    if (isFromLeader(message)) this.send(message.from, { type: 'HeartbeatResp', readSeq: 0 })
    if (message.type === 'PreVote') this.send(message.from, { type: 'PreVoteResp', granted: false })
  }

  /** Adopts a higher term, and the sender as leader if only leaders send such a message. */
  #followSender(message: RaftMessage): void {
    // Pre-votes and their grants carry a term that has not begun yet.
    const isFutureTerm = message.type === 'PreVote' || (message.type === 'PreVoteResp' && message.granted)
    if (message.term > this.term && !isFutureTerm) this.#become('follower', message.term)
    if (!isFromLeader(message)) return
    if (this.leaderId !== message.from) this.#become('follower', message.term, message.from)
    this.#elapsedTicks = 0
  }

  #dispatch(message: RaftMessage): void {
    switch (message.type) {
      case 'PreVote':
        return this.#onPreVote(message)
      case 'PreVoteResp':
        return this.#onPreVoteResponse(message)
      case 'Vote':
        return this.#onVote(message)
      case 'VoteResp':
        return this.#onVoteResponse(message)
      case 'Append':
        return this.send(message.from, this.log.append(message))
      case 'Snapshot':
        return this.send(message.from, this.log.install(message))
      case 'Heartbeat':
        return this.#onHeartbeat(message)
      case 'AppendResp':
      case 'HeartbeatResp':
        return this.#leader?.onResponse(message)
    }
  }

  #campaign(type: VoteRequest['type']): void {
    const term = this.term + 1
    if (type === 'PreVote') this.#become('pre-candidate', this.term)
    else {
      this.#become('candidate', term)
      this.#vote = me
    }
    const lastLogIndex = this.log.lastIndex
    const request = { type, lastLogIndex, lastLogTerm: this.log.termAt(lastLogIndex) }
    for (const peer of peers.keys()) this.send(peer, request, term)
  }

  #onPreVote(request: RaftMessage<VoteRequest>): void {
    const hasLeader = this.role === 'leader' || (this.leaderId !== undefined && this.#elapsedTicks < electionTicks)
    const granted = request.term > this.term && !hasLeader && this.log.allowsVoteFor(request)
    this.send(request.from, { type: 'PreVoteResp', granted }, granted ? request.term : this.term)
  }

  #onPreVoteResponse({ from, granted, term }: RaftMessage<VoteResponse>): void {
    if (this.role !== 'pre-candidate' || !granted || term !== this.term + 1) return
    if (this.#votes.add(from).size >= quorum) this.#campaign('Vote')
  }

  #onVote(request: RaftMessage<VoteRequest>): void {
    const canVote = this.#vote === request.from || (this.#vote === null && this.leaderId === undefined)
    const granted = canVote && this.log.allowsVoteFor(request)
    if (granted) {
      this.#vote = request.from
      this.#elapsedTicks = 0
    }
    this.send(request.from, { type: 'VoteResp', granted })
  }

  #onVoteResponse({ from, granted }: RaftMessage<VoteResponse>): void {
    if (this.role !== 'candidate' || !granted) return
    if (this.#votes.add(from).size < (hasBug('election-needs-extra-vote') ? quorum + 1 : quorum)) return
    this.#become('leader', this.term, me)
    console.log(`became leader at term ${this.term}`)
    this.#leader?.propose(null)
  }

  #onHeartbeat({ from, commit, readSeq }: RaftMessage<Heartbeat>): void {
    if (!hasBug('heartbeat-commit-ignored')) this.log.commitTo(commit)
    this.#seenReadSeq = Math.max(this.#seenReadSeq, readSeq)
    this.send(from, { type: 'HeartbeatResp', readSeq: this.#seenReadSeq })
  }
}

function isFromLeader({ type }: RaftMessage): boolean {
  return type === 'Append' || type === 'Heartbeat' || type === 'Snapshot'
}
