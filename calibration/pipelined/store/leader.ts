/**
 * One term of leadership. The leader appends writes in batches, and replicates each batch while it writes it to its
 * own disk. It serves a read after a round of heartbeats. Sections 10.2.1 and 6.4 of Ongaro's thesis.
 */
import { currentTerm } from './files.ts'
import { append, lastIndex, storedIndex, whenStored } from './log.ts'
import { notLeader, type Outcome, type Read, type Write } from './messages.ts'
import { type Leadership, Replicator } from './replicator.ts'
import { hasBug, heartbeatMs, leaderLeaseMs, peers, quorum } from './settings.ts'
import { commitIndex, commitUpTo, readKey, whenApplied, writers } from './state-machine.ts'

interface Proposal {
  readonly command: Write
  readonly respond: (outcome: Outcome) => void
}

interface Verification {
  readonly round: number
  readonly resolve: (isLeader: boolean) => void
}

export class Leader implements Leadership {
  readonly term = currentTerm
  readonly stepDown: (term: number) => void
  isStopped = false
  round = 0

  readonly #noopIndex = lastIndex() + 1
  readonly #replicators: readonly Replicator[]
  readonly #leaseTimer = setInterval(() => this.#checkLease(), heartbeatMs)
  readonly #proposals: Proposal[] = []
  readonly #verifications: Verification[] = []
  #isDispatching = false

  constructor(stepDown: (term: number) => void) {
    this.stepDown = stepDown
    append([{ index: this.#noopIndex, term: this.term }])
    this.#replicators = [...peers.keys()].map((peer) => new Replicator(peer, this))
  }

  write(command: Write): Promise<Outcome> {
    return new Promise((respond) => {
      this.#proposals.push({ command, respond })
      if (!this.#isDispatching) void this.#dispatch()
    })
  }

  async read({ key }: Read): Promise<Outcome> {
    const commitAtArrival = commitIndex
    if (!(await this.#verify())) return notLeader
    await whenApplied(hasBug('read-index-before-own-commit') ? commitAtArrival : commitIndex)
    return { status: 200, body: { value: readKey(key) } }
  }

  /** Advances the commit index and confirms reads, after a response or a write to the own disk. */
  onProgress(): void {
    if (this.isStopped) return
    const ownIndex = hasBug('leader-counts-unsynced-entries') ? lastIndex() : storedIndex
    const index = this.#quorumValue(ownIndex, ({ matchIndex }) => matchIndex)
    if (index >= this.#noopIndex) commitUpTo(index)
    if (commitIndex < this.#noopIndex) return
    const round = this.#quorumValue(this.round, ({ confirmedRound }) => confirmedRound)
    while ((this.#verifications[0]?.round ?? Infinity) <= round) this.#verifications.shift()?.resolve(true)
  }

  stop(): void {
    this.isStopped = true
    clearInterval(this.#leaseTimer)
    for (const replicator of this.#replicators) replicator.stop()
    for (const { resolve } of this.#verifications.splice(0)) resolve(false)
    if (hasBug('queued-write-outlives-leader')) return
    for (const { respond } of this.#proposals.splice(0)) respond(notLeader)
  }

  /** The writes that arrive during a disk write form the next batch. */
  async #dispatch(): Promise<void> {
    this.#isDispatching = true
    while (this.#proposals.length > 0) {
      const firstIndex = lastIndex() + 1
      const batch = this.#proposals.splice(0)
      for (const [offset, { respond }] of batch.entries()) writers.set(firstIndex + offset, respond)
      append(batch.map(({ command }, offset) => ({ index: firstIndex + offset, term: currentTerm, command })))
      for (const replicator of this.#replicators) replicator.appendSignal.raise()
      await whenStored()
    }
    this.#isDispatching = false
  }

  /** Waits until the no-op is committed, and a quorum has confirmed a heartbeat that was sent after this call. */
  #verify(): Promise<boolean> {
    return new Promise((resolve) => {
      this.#verifications.push({ round: ++this.round, resolve })
      for (const replicator of this.#replicators) replicator.heartbeatSignal.raise()
      this.onProgress()
    })
  }

  #checkLease(): void {
    const nowMs = performance.now()
    const contactMs = this.#quorumValue(nowMs, ({ lastContactMs }) => lastContactMs)
    if (nowMs - contactMs > leaderLeaseMs) this.stepDown(this.term)
  }

  /** The highest value that a quorum has reached. */
  #quorumValue(own: number, ofFollower: (replicator: Replicator) => number): number {
    return [own, ...this.#replicators.map(ofFollower)].sort((a, b) => b - a)[quorum - 1] ?? 0
  }
}
