/**
 * Raft as a pure state machine: ticks, messages and requests go in, and a `Ready` comes out. It follows Ongaro &
 * Ousterhout (extended version), figure 2, with PreVote (thesis section 9.6), CheckQuorum (6.2), ReadIndex (6.4),
 * changes of one member at a time (4) and leadership transfer (3.10).
 * The safety rules are in `rules.ts`, a leader's work in `leadership.ts`, a follower's in `follower.ts`.
 */
import assert from 'node:assert/strict'
import type { Random } from '../../base/random.ts'
import { type Change, isVoter, memberOf, votersOf } from './configuration.ts'
import { Election, isAboutNextTerm } from './election.ts'
import { Follower } from './follower.ts'
import { type ChangeRefusal, Leadership, type TransferRefusal } from './leadership.ts'
import { Log } from './log.ts'
import { Membership } from './membership.ts'
import type {
  AppendRequest,
  Configuration,
  HardState,
  LogPosition,
  Member,
  MemberId,
  Message,
  Snapshot,
  SnapshotRequest,
  VoteReply,
  VoteRequest,
} from './message.ts'
import type { RaftCounters, RaftOptions, RaftStatus, Ready, ReadyRead, Restored, Role } from './ready.ts'
import { rules as correctRules, type Rules, type VoteAnswer } from './rules.ts'

export class Raft {
  readonly #options: RaftOptions
  readonly #random: Random
  readonly #rules: Rules
  readonly #newestSnapshot: () => Snapshot | undefined
  readonly #log: Log
  readonly #membership: Membership
  readonly #follower: Follower
  readonly #election: Election
  readonly #counters: RaftCounters = {
    elections: 0,
    appendsSent: 0,
    appendsRefused: 0,
    snapshotsSent: 0,
    snapshotsInstalled: 0,
    entriesTruncated: 0,
  }
  #term: number
  #vote: MemberId | undefined
  #role: Role = 'follower'
  #leader: MemberId | undefined
  #leadership: Leadership | undefined
  #electionElapsed = 0
  #electionTimeout = 0
  /** Whether the leader has asked for the current election. */
  #isTransfer = false
  /** Whether the leader's last request said that this node lacks the configuration in force. */
  #lacksConfiguration = false
  /** The configuration as of the last applied entry. */
  #appliedConfiguration: Configuration

  /** Term and vote that the driver has written or is writing. */
  #saved: HardState
  /** Append and snapshot requests, which need not wait for a sync. */
  #messages: Message[] = []
  /** All other messages: they may reveal state that is not synced yet. */
  #afterSync: Message[] = []
  #reads: ReadyRead[] = []
  #lostReads: number[] = []
  /** How far the log is synced and applied when the driver has finished the current Ready, if there is one. */
  #pendingReady:
    | { readonly synced: number; readonly applied: number; readonly configuration: Configuration }
    | undefined

  /** `newestSnapshot` returns the newest snapshot on disk, for followers that need compacted entries. */
  constructor(
    options: RaftOptions,
    restored: Restored,
    random: Random,
    rules: Rules = correctRules,
    newestSnapshot: () => Snapshot | undefined = () => undefined,
  ) {
    assert(options.voters.length === 0 || options.voters.includes(options.id), `${options.id} is not one of the voters`)
    this.#options = options
    this.#random = random
    this.#rules = rules
    this.#newestSnapshot = newestSnapshot
    this.#election = new Election(rules)
    this.#log = new Log(restored)
    this.#membership = new Membership(options, restored, rules)
    this.#follower = new Follower({ log: this.#log, membership: this.#membership, rules, counters: this.#counters })
    this.#appliedConfiguration = this.#membership.at(restored.snapshot.index)
    this.#log.commitTo(rules.committedAtStart(this.#log.base.index, this.#log.lastIndex))
    this.#term = restored.hardState.term
    this.#vote = restored.hardState.vote
    this.#saved = restored.hardState
    this.#resetElectionTimer()
  }

  get role(): Role {
    return this.#role
  }
  get term(): number {
    return this.#term
  }
  /** The leader of this term, if known. */
  get leader(): MemberId | undefined {
    return this.#leader
  }
  /** The configuration in force, which may not be committed. */
  get configuration(): Configuration {
    return this.#membership.current
  }
  get committedConfiguration(): Configuration {
    return this.#membership.at(this.#log.commit)
  }
  /** What a snapshot of the applied entries must store as its configuration. */
  get snapshotConfiguration(): Configuration | undefined {
    return this.#membership.forSnapshot(this.#appliedConfiguration)
  }

  /** Also finds a member that was removed recently, such as a leader that still commits its own removal. */
  member(id: MemberId): Member | undefined {
    return this.#membership.find(id)
  }

  status(): RaftStatus {
    const { firstIndex, lastIndex, commit, applied } = this.#log
    return {
      id: this.#options.id,
      role: this.#role,
      term: this.#term,
      vote: this.#vote,
      leader: this.#leader,
      firstIndex,
      lastIndex,
      commit,
      applied,
      match: this.#leadership?.match,
      counters: { ...this.#counters },
    }
  }

  /** One unit of time has passed. */
  tick(): void {
    if (this.#leadership !== undefined) {
      if (!this.#leadership.tick()) this.#follow(this.#term, undefined)
      return
    }
    if (++this.#electionElapsed >= this.#electionTimeout) {
      const role = this.#options.preVote ? 'pre-candidate' : 'candidate'
      if (this.#membership.mayCampaign(this.#log.commit)) this.#campaign(role)
      else this.#follow(this.#term, undefined)
      return
    }
    if (this.#isCampaigning()) {
      for (const peer of this.#election.tick(this.#options.voteTimeoutTicks)) {
        this.#onVoteAnswer(peer, 'timeout')
        if (this.#election.isWaitingFor(peer)) this.#requestVote(peer)
      }
    }
  }

  /** Handles a message of a peer. Requests may come from members that this node does not know yet. Thesis 4.1. */
  step(message: Message): void {
    if (!this.#rules.isRecipient(message.to, this.#options.id) || message.from === this.#options.id) return
    if (message.type === 'vote-request' && this.#dismisses(message)) return
    if (this.#ignores(message)) return
    if (message.term > this.#term && !isAboutNextTerm(message)) this.#follow(message.term, undefined)
    switch (message.type) {
      case 'vote-request':
        this.#onVoteRequest(message)
        break
      case 'vote-reply':
        this.#onVoteReply(message)
        break
      case 'append-request':
      case 'snapshot-request':
        this.#onLeaderRequest(message)
        break
      case 'append-reply':
        if (message.term === this.#term) this.#leadership?.onAppendReply(message)
        break
      case 'snapshot-reply':
        if (message.term === this.#term) this.#leadership?.onSnapshotReply(message)
        break
      case 'timeout-now':
        if (message.term === this.#term) this.#onTimeoutNow()
        break
      default:
        message satisfies never
    }
  }

  /** Appends a command. It has taken effect once an entry with the returned index and term is committed. */
  propose(payload: string): LogPosition | 'not_leader' | 'overloaded' | 'transfer_in_progress' {
    if (this.#leadership === undefined) return 'not_leader'
    if (this.#leadership.isTransferring) return 'transfer_in_progress'
    if (this.#leadership.uncommitted >= this.#options.maxUncommittedEntries) return 'overloaded'
    return this.#leadership.propose(payload)
  }

  /** Appends a change of the members. Like a command, it has taken effect once its entry is committed. */
  change(change: Change): LogPosition | 'not_leader' | ChangeRefusal {
    return this.#leadership?.change(change) ?? 'not_leader'
  }

  /** Begins to hand the leadership to a voter, or says why not. `leader` shows whether it has succeeded. */
  transfer(to: MemberId): 'not_leader' | TransferRefusal | undefined {
    return this.#leadership === undefined ? 'not_leader' : this.#leadership.transfer(to)
  }

  /**
   * Starts a linearizable read. Its id then comes back in `Ready.reads`, with the index that must be applied first, or
   * in `Ready.lostReads`. Returns false if this node does not lead.
   */
  readIndex(id: number): boolean {
    this.#leadership?.read(id)
    return this.#leadership !== undefined
  }

  /** Forgets reads that the driver has given up. Those already collected for the next Ready still appear there. */
  forgetReads(ids: readonly number[]): void {
    if (ids.length > 0) this.#leadership?.forgetReads(ids)
  }

  /** A message to this peer was lost, or may have been lost. */
  unreachable(peer: MemberId): void {
    this.#leadership?.unreachable(peer)
    if (this.#isCampaigning() && this.#election.isWaitingFor(peer)) this.#onVoteAnswer(peer, 'unreachable')
  }

  /** A snapshot up to this position is durable: drops older entries, but keeps `keep` for slow followers. */
  compact(position: LogPosition, keep: number): void {
    this.#log.compact(position.index - keep)
    this.#membership.compacted(this.#log.base.index)
  }

  hasReady(): boolean {
    if (this.#pendingReady !== undefined) return false
    this.#collect()
    return (
      this.#messages.length > 0 ||
      this.#afterSync.length > 0 ||
      this.#reads.length > 0 ||
      this.#lostReads.length > 0 ||
      this.#follower.hasChunk ||
      this.#log.hasUnsaved ||
      this.#log.hasUnapplied ||
      this.#mustPersist()
    )
  }

  /** The next work for the driver; `undefined` if there is none or the last Ready was not advanced yet. */
  ready(): Ready | undefined {
    if (!this.hasReady()) return undefined
    const mustPersist = this.#mustPersist()
    const hardState = mustPersist ? { term: this.#term, vote: this.#vote } : undefined
    // A leader's term is synced before it sends requests, except in a cluster of one or with a broken rule.
    const ready: Ready = {
      send: mustPersist ? [] : this.#messages,
      hardState,
      entries: this.#log.takeUnsaved(),
      chunk: this.#follower.takeChunk(),
      sendAfterSync: mustPersist ? [...this.#afterSync, ...this.#messages] : this.#afterSync,
      committed: this.#log.unapplied(),
      reads: this.#reads,
      lostReads: this.#lostReads,
      configuration: this.#membership.current,
    }
    this.#saved = hardState ?? this.#saved
    const applied = ready.committed.at(-1)?.index ?? (ready.chunk?.done ? ready.chunk.index : this.#log.applied)
    this.#pendingReady = { synced: this.#log.lastIndex, applied, configuration: this.#membership.at(applied) }
    this.#messages = []
    this.#afterSync = []
    this.#reads = []
    this.#lostReads = []
    return ready
  }

  /** The driver has written, synced, sent, applied and answered all of the Ready. */
  advance(): void {
    assert(this.#pendingReady !== undefined, 'advance was called without a Ready')
    this.#log.syncedTo(this.#pendingReady.synced)
    this.#log.appliedTo(this.#pendingReady.applied)
    this.#appliedConfiguration = this.#pendingReady.configuration
    this.#pendingReady = undefined
    this.#leadership?.commit()
  }

  #collect(): void {
    if (this.#leadership === undefined) return
    this.#leadership.flush()
    this.#reads.push(...this.#leadership.takeReads())
  }

  #mustPersist(): boolean {
    return this.#rules.mustPersist(this.#saved, { term: this.#term, vote: this.#vote })
  }

  /** Tells a candidate whose removal is committed to stop. Returns false for other candidates. */
  #dismisses({ from, to, pre }: VoteRequest): boolean {
    if (!this.#rules.dismissesCandidate(from, this.committedConfiguration)) return false
    const refusal = { granted: false, isRemoved: true } as const
    this.#afterSync.push({ type: 'vote-reply', from: to, to: from, term: this.#term, pre, ...refusal })
    return true
  }

  #ignores(message: Message): boolean {
    switch (message.type) {
      case 'vote-reply':
      case 'append-reply':
      case 'snapshot-reply':
        return !this.#rules.heedsReply(memberOf(this.configuration, message.from) !== undefined)
      case 'vote-request':
        return (
          message.term > this.#term &&
          this.#rules.ignoresCandidate({
            isTransfer: message.isTransfer === true,
            hasLiveLeader: this.#hasLiveLeader(message.from),
          })
        )
      default:
        return false
    }
  }

  /** Without PreVote and CheckQuorum, a voter may depose a live leader, as in the paper. Other candidates may not. */
  #hasLiveLeader(candidate: MemberId): boolean {
    const isKnown = this.#rules.isKnownVoter(isVoter(this.configuration, candidate), this.#lacksConfiguration)
    if (isKnown && !this.#options.checkQuorum && !this.#options.preVote) return false
    // A deposed leader may learn of the new term only from a voter that was added since.
    if (this.#leadership !== undefined) return isKnown || this.#leadership.hasQuorum
    return this.#leader !== undefined && this.#electionElapsed < this.#options.electionTicks
  }

  #isCampaigning(): boolean {
    return this.#role === 'candidate' || this.#role === 'pre-candidate'
  }

  #resetElectionTimer(): void {
    const { electionTicks } = this.#options
    this.#electionElapsed = 0
    this.#electionTimeout = this.#random.between(electionTicks, 2 * electionTicks - 1)
  }

  /** Becomes a follower in this term, which may be a new one. */
  #follow(term: number, leader: MemberId | undefined): void {
    if (term > this.#term) {
      const ballot = { vote: this.#vote, granted: this.#election.granted }
      const carried = this.#rules.carriedIntoTerm(this.#role, ballot)
      this.#term = term
      this.#vote = carried.vote
      this.#election.end(carried.granted)
    }
    if (this.#leadership !== undefined) this.#lostReads.push(...this.#leadership.end())
    this.#leadership = undefined
    // A follower that only learns of a new term keeps its timer running. Otherwise a candidate that cannot win would
    // keep the others from starting elections.
    if (this.#role !== 'follower' || leader !== undefined) this.#resetElectionTimer()
    this.#role = 'follower'
    this.#leader = leader
  }

  #campaign(role: 'pre-candidate' | 'candidate', isTransfer = false): void {
    this.#role = role
    this.#isTransfer = isTransfer
    this.#leader = undefined
    this.#resetElectionTimer()
    if (role === 'candidate') {
      this.#term++
      this.#vote = this.#options.id
      this.#counters.elections++
    }
    const peers = votersOf(this.configuration).filter((voter) => voter !== this.#options.id)
    this.#election.begin(this.#options.id, peers)
    for (const peer of peers) this.#requestVote(peer)
    this.#countVotes()
  }

  #requestVote(to: MemberId): void {
    const pre = this.#role === 'pre-candidate'
    const term = pre ? this.#term + 1 : this.#term
    // An older request that was not sent yet is a duplicate or belongs to an earlier election.
    this.#afterSync = this.#afterSync.filter((message) => message.type !== 'vote-request' || message.to !== to)
    const request = { type: 'vote-request', from: this.#options.id, to, term, pre, last: this.#log.last } as const
    this.#afterSync.push(this.#isTransfer ? { ...request, isTransfer: true } : request)
  }

  #onVoteRequest({ from, term, pre, last }: VoteRequest): void {
    // A vote that was given in the current term does not forbid a pre-vote for a later term.
    const granted =
      term >= this.#term &&
      ((pre && term > this.#term) || this.#rules.mayVoteFor(this.#vote, from)) &&
      this.#rules.grantsVote(this.#log.last, last)
    if (granted && !pre) {
      this.#vote = from
      this.#resetElectionTimer()
    }
    const replyTerm = granted ? term : this.#term
    this.#afterSync.push({ type: 'vote-reply', from: this.#options.id, to: from, term: replyTerm, pre, granted })
  }

  #onVoteReply(reply: VoteReply): void {
    if (reply.isRemoved) {
      this.#membership.dismissed()
      if (this.#isCampaigning()) this.#follow(this.#term, undefined)
    }
    if (!this.#rules.voteReplyCounts({ role: this.#role, term: this.#term }, reply)) return
    this.#onVoteAnswer(reply.from, reply.granted ? 'granted' : 'refused')
  }

  #onVoteAnswer(peer: MemberId, answer: VoteAnswer): void {
    const isGrant = this.#rules.countsAsGrant(answer)
    // A voter that did not answer gets another request, until the election itself times out.
    if (isGrant || answer === 'refused') this.#election.answered(peer, isGrant)
    if (isGrant) this.#countVotes()
  }

  #countVotes(): void {
    // A candidate that is being removed does not count its own vote. Thesis section 4.2.2.
    const voters = votersOf(this.configuration)
    const votes = this.#election.granted.filter((id) => voters.includes(id))
    if (votes.length < this.#rules.quorum(voters.length)) return
    if (this.#role === 'pre-candidate') this.#campaign('candidate')
    else this.#lead()
  }

  #lead(): void {
    this.#lacksConfiguration = false
    this.#role = 'leader'
    this.#leader = this.#options.id
    this.#election.end([])
    this.#leadership = new Leadership(
      {
        options: this.#options,
        log: this.#log,
        membership: this.#membership,
        rules: this.#rules,
        newestSnapshot: this.#newestSnapshot,
        send: (message) => {
          if (message.type === 'append-request') this.#counters.appendsSent++
          if (message.type === 'snapshot-request' && message.chunk.offset === 0) this.#counters.snapshotsSent++
          this.#messages.push(message)
        },
      },
      this.#term,
    )
  }

  #onLeaderRequest(request: AppendRequest | SnapshotRequest): void {
    if (request.term === this.#term) {
      assert(this.#rules.mayMeetLeader(this.#role), `${request.from} also leads term ${this.#term}`)
      this.#follow(this.#term, request.from)
      this.#lacksConfiguration = request.lacksConfiguration === true
    }
    const reply = this.#follower.handle(request, this.#term)
    if (reply !== undefined) this.#afterSync.push(reply)
  }

  #onTimeoutNow(): void {
    if (this.#role !== 'leader' && this.#membership.mayCampaign(this.#log.commit)) this.#campaign('candidate', true)
  }
}
