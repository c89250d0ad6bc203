/**
 * A leader's work during one term: replicating entries, committing them, confirming that it still leads, changing
 * the members and handing over. Raft sections 5.3, 5.4 and 7, thesis sections 3.10, 4, 6.2 and 6.4. Each term has a
 * new object, so that no older state remains.
 */
import { type Change, encodeChange, type InvalidChange, isVoter, memberOf, whyInvalid } from './configuration.ts'
import { Followers } from './followers.ts'
import type { Log } from './log.ts'
import type { Membership } from './membership.ts'
import type {
  AppendReply,
  AppendRequest,
  Entry,
  LogPosition,
  MemberId,
  Message,
  Snapshot,
  SnapshotReply,
  SnapshotRequest,
} from './message.ts'
import type { Progress } from './progress.ts'
import { Reads } from './reads.ts'
import type { RaftOptions, ReadyRead } from './ready.ts'
import type { Rules } from './rules.ts'

/** Maximum number of characters of payload in one append request: heartbeats must not wait behind huge requests. */
const maxPayloadPerAppend = 1_000_000

/** The parts of a node that its leadership works with. */
export interface LeadershipParts {
  readonly options: RaftOptions
  readonly membership: Membership
  readonly log: Log
  readonly rules: Rules
  readonly newestSnapshot: () => Snapshot | undefined
  readonly send: (message: Message) => void
}

/** Why a leader makes no change. Only the reasons beside `InvalidChange` pass with time. */
export type ChangeRefusal = InvalidChange | 'transfer_in_progress' | 'change_in_progress' | 'leader_not_ready'

export type TransferRefusal = 'no_such_member' | 'is_learner' | 'transfer_in_progress'

export class Leadership {
  readonly #parts: LeadershipParts
  readonly #term: number
  readonly #followers: Followers
  readonly #reads = new Reads()
  /** Last index of the log when this term began. */
  readonly #lastIndexBefore: number
  /** Number of the newest round of heartbeats, and whether the next one is due. */
  #round = 0
  #isHeartbeatDue = true
  #heartbeatElapsed = 0
  #quorumElapsed = 0
  #hasQuorum = true
  /** The voter that is to lead next, and whether it was told since the last tick. */
  #transfer: { readonly to: MemberId; ticks: number; isTold: boolean } | undefined

  constructor(parts: LeadershipParts, term: number) {
    this.#parts = parts
    this.#term = term
    this.#followers = new Followers(parts.options.id, parts.rules)
    this.#followers.configure(parts.membership.current, parts.log.lastIndex + 1)
    this.#lastIndexBefore = parts.log.lastIndex
    this.#append('noop', '')
  }

  get match(): Readonly<Record<MemberId, number>> {
    const { log, membership } = this.#parts
    return Object.fromEntries(
      membership.current.members.map(({ id }) => [id, this.#followers.get(id)?.match ?? log.synced]),
    )
  }

  /** Whether a quorum has answered in the last election time-out that has ended. */
  get hasQuorum(): boolean {
    return this.#hasQuorum
  }

  /** During a transfer the log must not grow, or the successor might never have all of it. */
  get isTransferring(): boolean {
    return this.#transfer !== undefined
  }

  /** Number of uncommitted entries of this term. Older ones do not count, as only a new entry can commit them. */
  get uncommitted(): number {
    const { log } = this.#parts
    return log.lastIndex - Math.max(log.commit, this.#lastIndexBefore)
  }

  propose(payload: string): LogPosition {
    return this.#append('command', payload)
  }

  /** Appends the new configuration, which is in force at once. */
  change(change: Change): LogPosition | ChangeRefusal {
    const { log, membership, rules } = this.#parts
    if (this.isTransferring) return 'transfer_in_progress'
    if (!rules.mayChangeInTerm(log.termAt(log.commit), this.#term)) return 'leader_not_ready'
    if (!rules.previousChangeIsDone(membership.current.index, log.commit)) return 'change_in_progress'
    const invalid = whyInvalid(membership.current, change)
    if (invalid !== undefined) return invalid
    const position = this.#append('configuration', encodeChange(membership.current, change))
    membership.appended(log.slice(position.index, 1))
    this.#followers.configure(membership.current, position.index)
    return position
  }

  /** Begins to hand the leadership to a voter. The attempt ends after an election time-out. */
  transfer(to: MemberId): TransferRefusal | undefined {
    const { membership, options } = this.#parts
    const member = memberOf(membership.current, to)
    if (member === undefined) return 'no_such_member'
    if (member.isLearner) return 'is_learner'
    if (this.#transfer !== undefined) return this.#transfer.to === to ? undefined : 'transfer_in_progress'
    if (to !== options.id) this.#transfer = { to, ticks: 0, isTold: false }
    return undefined
  }

  read(id: number): void {
    const { log, rules } = this.#parts
    this.#reads.add({ id, round: rules.readNeedsQuorum() ? this.#round + 1 : 0, index: undefined })
    if (this.#mayRead()) this.#reads.commitIsKnown(log.commit)
  }

  forgetReads(ids: readonly number[]): void {
    this.#reads.forget(ids)
  }

  /** One unit of time has passed. Returns false if this node is removed, or no quorum has answered for too long. */
  tick(): boolean {
    const { log, membership, options, rules } = this.#parts
    if (!rules.mayKeepLeading(isVoter(membership.current, options.id), membership.current.index, log.applied)) {
      // This spares the others an election time-out.
      const successor = this.#followers.furthestVoter()
      if (successor !== undefined) this.#sendTimeoutNow(successor)
      return false
    }
    if (this.#transfer !== undefined) {
      this.#transfer.isTold = false // The message may have been lost.
      if (++this.#transfer.ticks >= options.electionTicks) this.#transfer = undefined
    }
    for (const progress of this.#followers.all) progress.tick(2 * options.electionTicks)
    // If a promotion is refused, the learner's next round leads to another attempt.
    const goal = { index: log.lastIndex, heartbeat: this.#round }
    for (const id of this.#followers.tickLearners(goal, options.electionTicks)) this.change({ type: 'promote', id })
    if (++this.#heartbeatElapsed >= options.heartbeatTicks) this.#isHeartbeatDue = true
    if (++this.#quorumElapsed < options.electionTicks) return true
    this.#quorumElapsed = 0
    this.#hasQuorum = this.#followers.takeActiveQuorum()
    return !options.checkQuorum || this.#hasQuorum
  }

  onAppendReply(reply: AppendReply): void {
    const { log, rules } = this.#parts
    const progress = this.#followers.get(reply.from)
    if (progress === undefined) return
    progress.answered(reply.round)
    if (reply.ok) {
      this.#acknowledged(progress, reply.match)
    } else if (progress.isCurrentRefusal(reply.refused)) {
      const next = rules.nextAfterRefusal(reply, (term, upTo) => log.lastOfTerm(term, upTo))
      progress.refused(reply.refused, next)
    }
  }

  onSnapshotReply(reply: SnapshotReply): void {
    const progress = this.#followers.get(reply.from)
    if (progress === undefined) return
    progress.answered(reply.round)
    progress.receivedChunks(reply.index, reply.received)
    this.#acknowledged(progress, reply.match)
  }

  unreachable(peer: MemberId): void {
    this.#followers.get(peer)?.lost()
  }

  /** Commits what a quorum has on disk. The leader counts only what it has synced itself. Raft 5.3, 5.4.2. */
  commit(): void {
    const { log, rules } = this.#parts
    const index = this.#followers.replicated(log.synced)
    if (index <= log.commit || !rules.mayCommit(log.termAt(index), this.#term)) return
    log.commitTo(index)
    if (this.#mayRead()) this.#reads.commitIsKnown(log.commit)
  }

  /** Removes and returns the reads that may now be answered. */
  takeReads(): readonly ReadyRead[] {
    return this.#reads.hasPending ? this.#reads.take(this.#followers.confirmed(this.#round)) : []
  }

  /** Ends this leadership. Returns the ids of the reads that it can no longer answer. */
  end(): readonly number[] {
    return this.#reads.removeAll()
  }

  /** Sends what is due. Runs once per Ready, so that proposals and reads that arrived together share messages. */
  flush(): void {
    if (this.#reads.needsRoundAfter(this.#round) && this.#followers.confirmed(this.#round) === this.#round)
      this.#isHeartbeatDue = true
    const isHeartbeatDue = this.#isHeartbeatDue
    if (isHeartbeatDue) {
      this.#isHeartbeatDue = false
      this.#heartbeatElapsed = 0
      this.#round++
    }
    // Requests with entries carry the round as well, so their receivers need no heartbeat.
    if (isHeartbeatDue) this.#heartbeat(this.#followers.all.filter((progress) => !this.#replicate(progress)))
    else for (const progress of this.#followers.all) this.#replicate(progress)
    this.#handOver()
  }

  #handOver(): void {
    const transfer = this.#transfer
    if (transfer === undefined || transfer.isTold) return
    const { log, rules } = this.#parts
    transfer.isTold = rules.mayHandOver(this.#followers.get(transfer.to)?.match ?? 0, log.lastIndex)
    if (transfer.isTold) this.#sendTimeoutNow(transfer.to)
  }

  #sendTimeoutNow(to: MemberId): void {
    const { options, send } = this.#parts
    send({ type: 'timeout-now', from: options.id, to, term: this.#term })
  }

  #append(kind: Entry['kind'], payload: string): LogPosition {
    const { log, options } = this.#parts
    const entry = { index: log.lastIndex + 1, term: this.#term, kind, payload }
    if (kind !== 'noop' || options.noopOnElection) log.append([entry])
    return { index: entry.index, term: entry.term }
  }

  /** Sends empty append requests. The replies confirm leadership and show whether earlier requests were lost. */
  #heartbeat(followers: readonly Progress[]): void {
    const { log, rules } = this.#parts
    const terms = rules.prevTerms(
      followers.map((progress) => progress.next),
      (index) => log.termAt(index),
    )
    followers.forEach((progress, i) => {
      const term = terms[i]
      if (term === undefined) progress.previousCompacted()
      // If the previous entry is compacted, the position before the first entry takes its place. It matches every log.
      this.#sendAppend(progress, term === undefined ? { index: 0, term: 0 } : { index: progress.next - 1, term }, [])
    })
  }

  /** Sends the entries or the chunk of a snapshot that a follower lacks, as far as it may be sent. True if entries were sent. */
  #replicate(progress: Progress): boolean {
    const { log, options, rules } = this.#parts
    let hasSent = false
    while (progress.maySend && progress.next <= log.lastIndex) {
      if (rules.needsSnapshot(progress.next, log.firstIndex)) {
        this.#sendChunk(progress)
        break
      }
      const prev = { index: progress.next - 1, term: log.termAt(progress.next - 1) ?? 0 }
      const entries = log.sliceUpTo(progress.next, options.maxEntriesPerAppend, maxPayloadPerAppend)
      if (entries.length === 0) break
      this.#sendAppend(progress, prev, entries)
      progress.sent(prev.index + entries.length)
      hasSent = true
    }
    return hasSent
  }

  #sendAppend(progress: Progress, prev: LogPosition, entries: ReturnType<Log['slice']>): void {
    const { log, options } = this.#parts
    const { commit } = log
    const to = progress.peer
    this.#request(progress, {
      type: 'append-request',
      from: options.id,
      to,
      term: this.#term,
      prev,
      entries,
      commit,
      round: this.#round,
    })
  }

  /** Sends the next chunk of the newest snapshot. If there is a new snapshot since the last chunk, it starts over. */
  #sendChunk(progress: Progress): void {
    const { log, options, newestSnapshot } = this.#parts
    const snapshot = newestSnapshot()
    // A snapshot that ends before the log begins would leave a gap.
    if (snapshot === undefined || snapshot.index < log.base.index) return
    const { chunks, ...head } = snapshot
    const offset = progress.nextChunk(head.index)
    const data = chunks[offset]
    if (data === undefined) return
    this.#request(progress, {
      type: 'snapshot-request',
      from: options.id,
      to: progress.peer,
      term: this.#term,
      chunk: { ...head, offset, data, done: offset === chunks.length - 1 },
      round: this.#round,
    })
    progress.sentChunk()
  }

  #request(progress: Progress, request: AppendRequest | SnapshotRequest): void {
    const { membership, send } = this.#parts
    send(progress.match < membership.current.index ? { ...request, lacksConfiguration: true } : request)
  }

  #acknowledged(progress: Progress, match: number): void {
    const { log } = this.#parts
    // A follower can only have committed entries beyond this log if a safety rule is broken.
    progress.acknowledged(Math.min(match, log.lastIndex), log.firstIndex)
    this.commit()
  }

  #mayRead(): boolean {
    const { log, rules } = this.#parts
    return rules.mayRead(log.termAt(log.commit), this.#term)
  }
}
