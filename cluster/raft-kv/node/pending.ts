/** Client requests without an answer yet: proposals, reads and transfers of leadership, each with a deadline in ticks. */
import type { Answer, ApiAnswer } from '../../interfaces/program/program-api.ts'

interface Waiting {
  readonly answer: Answer
  readonly deadlineTick: number
}

interface WaitingProposal extends Waiting {
  readonly term: number
}

interface WaitingRead extends Waiting {
  /** Makes the response, once the read is confirmed. */
  readonly read: () => ApiAnswer
}

interface WaitingTransfer extends Waiting {
  readonly to: string
}

/** The answer to a request that certainly did not take effect. */
export function notDone(reason: string): ApiAnswer {
  return { status: 503, body: { error: 'not_done', reason, message: 'the request did not take effect' } }
}

/** The answer to a request that may have taken effect, or may still do so. */
function perhapsDone(reason: string): ApiAnswer {
  const message = 'the request may have taken effect, or may still do so'
  return { status: 503, body: { error: 'perhaps_done', reason, message } }
}

export class Pending {
  #proposals = new Map<number, WaitingProposal>()
  #reads = new Map<number, WaitingRead>()
  #transfers: WaitingTransfer[] = []

  get reads(): number {
    return this.#reads.size
  }

  addProposal(index: number, waiting: WaitingProposal): void {
    // This node led before and proposed another entry at this index, which a later leader removed from the log.
    this.#proposals.get(index)?.answer(perhapsDone('leadership_lost'))
    this.#proposals.delete(index) // Keeps the map in the order of the deadlines.
    this.#proposals.set(index, waiting)
  }

  addRead(id: number, waiting: WaitingRead): void {
    this.#reads.set(id, waiting)
  }

  /**
   * Must be called when an entry is committed. Removes the proposal at this index, and returns its `answer` if that
   * very entry was proposed.
   */
  takeProposal(index: number, term: number): Answer | undefined {
    const waiting = this.#proposals.get(index)
    if (!waiting) return undefined
    this.#proposals.delete(index)
    if (waiting.term === term) return waiting.answer
    // Another entry is committed at this index, so the proposed one never will be. Raft figure 3, State Machine Safety.
    waiting.answer(notDone('overwritten'))
    return undefined
  }

  takeRead(id: number): WaitingRead | undefined {
    const waiting = this.#reads.get(id)
    this.#reads.delete(id)
    return waiting
  }

  addTransfer(waiting: WaitingTransfer): void {
    this.#transfers.push(waiting)
  }

  /** Answers the transfers to the member that is now known to lead. */
  confirmTransfers(leader: string | undefined): void {
    if (this.#transfers.length > 0) this.#endTransfers(({ to }) => to === leader, { status: 200, body: { leader } })
  }

  #endTransfers(hasEnded: (waiting: WaitingTransfer) => boolean, answer: ApiAnswer): void {
    const ended = this.#transfers.filter(hasEnded)
    this.#transfers = this.#transfers.filter((waiting) => !hasEnded(waiting))
    for (const waiting of ended) waiting.answer(answer)
  }

  /** This node no longer leads. The next leader may keep the proposed entries or drop them. */
  loseProposals(): void {
    for (const waiting of this.#proposals.values()) waiting.answer(perhapsDone('leadership_lost'))
    this.#proposals.clear()
  }

  /** Answers all requests whose deadline has passed. Returns the ids of the reads among them. */
  expire(tick: number): readonly number[] {
    for (const [index, waiting] of this.#proposals) {
      if (waiting.deadlineTick > tick) break // The map is in the order of the deadlines.
      this.#proposals.delete(index)
      waiting.answer(perhapsDone('deadline'))
    }
    if (this.#transfers.length > 0) this.#endTransfers((each) => each.deadlineTick <= tick, perhapsDone('deadline'))
    const expired: number[] = []
    for (const [id, waiting] of this.#reads) {
      if (waiting.deadlineTick > tick) break
      this.#reads.delete(id)
      expired.push(id)
      waiting.answer(notDone('deadline'))
    }
    return expired
  }
}
