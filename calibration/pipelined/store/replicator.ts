/**
 * The leader's two loops for one follower. The heartbeat loop keeps the follower from campaigning. The replication loop
 * sends one request at a time until the follower has caught up, and then pipelines requests until one fails.
 */
import { snapshot } from './files.ts'
import { entriesFrom, lastIndex, termAt } from './log.ts'
import type { AppendRequest, AppendResponse, FollowerResponse, StorageError } from './messages.ts'
import { hasBug, heartbeatMs, me, sleep } from './settings.ts'
import { commitIndex } from './state-machine.ts'
import { Connection, call } from './transport.ts'

export interface Leadership {
  readonly term: number
  readonly isStopped: boolean
  /** Increases with each read. */
  readonly round: number
  onProgress(): void
  stepDown(term: number): void
}

type Result = 'accepted' | 'rejected' | 'failed'

const maxAppendEntries = 16
const maxInFlight = 32
/** An idle pipeline sends the commit index at this interval. */
const commitTimeoutMs = 200
/** The pause between two batches of a catch-up, which leaves time for the clients. */
const catchUpPauseMs = 5
const minBackoffMs = 10
const maxBackoffMs = 1000

export class Replicator {
  matchIndex = 0
  /** The leader's round when it sent the latest heartbeat that the follower has accepted. */
  confirmedRound = 0
  lastContactMs = performance.now()
  readonly appendSignal = new Signal()
  readonly heartbeatSignal = new Signal()

  readonly #peer: string
  readonly #leader: Leadership
  /** Starts at the leader's no-op. */
  #nextIndex = lastIndex()

  constructor(peer: string, leader: Leadership) {
    this.#peer = peer
    this.#leader = leader
    void this.#sendHeartbeats()
    void this.#replicate()
  }

  /** Wakes both loops, which then see that the leader has stopped. */
  stop(): void {
    this.appendSignal.raise()
    this.heartbeatSignal.raise()
  }

  async #sendHeartbeats(): Promise<void> {
    while (!this.#leader.isStopped) {
      const { term, round } = this.#leader
      const response = await call(this.#peer, 'Heartbeat', { term, leaderId: me })
      if (this.#resultOf(response) === 'accepted') {
        this.confirmedRound = round
        this.#leader.onProgress()
      }
      await this.heartbeatSignal.wait(heartbeatMs)
    }
  }

  async #replicate(): Promise<void> {
    let failures = 0
    while (!this.#leader.isStopped) {
      const request = this.#nextRequest()
      const result = request === undefined ? await this.#sendSnapshot() : await this.#sendAppend(request)
      const hasFailed = result === 'failed' || (result === 'rejected' && hasBug('rejection-backs-off'))
      failures = hasFailed ? failures + 1 : 0
      if (hasFailed) await sleep(Math.min(maxBackoffMs, minBackoffMs * 2 ** failures))
      if (result !== 'accepted') continue
      if (request !== undefined && request.entries.length < maxAppendEntries) await this.#pipeline()
      else await sleep(catchUpPauseMs)
    }
  }

  /** Returns `undefined` if the follower needs entries that are compacted. */
  #nextRequest(): AppendRequest | undefined {
    const prevLogIndex = this.#nextIndex - 1
    const prevLogTerm = termAt(prevLogIndex)
    if (prevLogTerm === undefined) return undefined
    const entries = entriesFrom(this.#nextIndex, maxAppendEntries)
    return { term: this.#leader.term, leaderId: me, prevLogIndex, prevLogTerm, entries, leaderCommit: commitIndex }
  }

  async #sendAppend(request: AppendRequest): Promise<Result> {
    const response = await call(this.#peer, 'AppendEntries', request)
    const result = this.#resultOf(response)
    if (result === 'accepted') this.#advance(indexesOf(response).matchIndex ?? 0)
    if (result === 'rejected') this.#nextIndex = Math.max(1, indexesOf(response).retryFrom ?? 0)
    return result
  }

  async #sendSnapshot(): Promise<Result> {
    const { index, term, data } = snapshot
    const request = { term: this.#leader.term, leaderId: me, lastIncludedIndex: index, lastIncludedTerm: term, data }
    const result = this.#resultOf(await call(this.#peer, 'InstallSnapshot', request))
    if (result === 'accepted') this.#advance(index)
    return result
  }

  /** Sends on its own connection without waiting for responses. Afterwards the loop resumes at the match index. */
  async #pipeline(): Promise<void> {
    const connection = new Connection(this.#peer)
    let inFlight = 0
    let hangs = false
    const onResponse = (response: AppendResponse | StorageError | undefined) => {
      inFlight--
      const isAccepted = this.#resultOf(response) === 'accepted'
      if (isAccepted) this.#advance(indexesOf(response).matchIndex ?? 0)
      else connection.close()
      hangs ||= hasBug('pipeline-hangs-after-refusal') && response !== undefined && !isAccepted && inFlight > 0
      if (!isAccepted || this.#nextIndex <= lastIndex()) this.appendSignal.raise()
    }
    while (true) {
      const isWindowFull = inFlight >= maxInFlight
      if (isWindowFull || this.#nextIndex > lastIndex()) await this.appendSignal.wait(commitTimeoutMs)
      const request = this.#nextRequest()
      if (this.#leader.isStopped || connection.isClosed || request === undefined) break
      if (inFlight >= maxInFlight) continue
      this.appendSignal.clear()
      inFlight++
      this.#nextIndex += request.entries.length
      void connection.send('AppendEntries', request).then(onResponse)
    }
    connection.close()
    if (hangs) await new Promise(() => {})
    this.#nextIndex = this.matchIndex + 1
  }

  /** Also records the contact, and steps down at a higher term. */
  #resultOf(response: FollowerResponse | StorageError | undefined): Result {
    if (response === undefined || 'error' in response || this.#leader.isStopped) return 'failed'
    if (response.term > this.#leader.term) {
      this.#leader.stepDown(response.term)
      return 'failed'
    }
    this.lastContactMs = performance.now()
    return response.success ? 'accepted' : 'rejected'
  }

  #advance(matchIndex: number): void {
    this.matchIndex = Math.max(this.matchIndex, matchIndex)
    this.#nextIndex = Math.max(this.#nextIndex, matchIndex + 1)
    this.#leader.onProgress()
  }
}

function indexesOf(response: AppendResponse | StorageError | undefined): Partial<AppendResponse> {
  return response === undefined || 'error' in response ? {} : response
}

/** Wakes one loop. A signal that is raised while the loop is busy ends its next wait at once. */
class Signal {
  #isRaised = false
  #wake: (() => void) | undefined

  raise(): void {
    this.#isRaised = true
    this.#wake?.()
  }

  clear(): void {
    this.#isRaised = false
  }

  async wait(timeoutMs: number): Promise<void> {
    if (!this.#isRaised) {
      const timer = setTimeout(() => this.raise(), timeoutMs)
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
      clearTimeout(timer)
    }
    this.clear()
  }
}
