/**
 * The votes of one election: which voters granted theirs, and how long the others have not answered. Raft section 5.2.
 */
import type { MemberId, Message } from './message.ts'
import type { Rules } from './rules.ts'

export class Election {
  #addVote: Rules['addVote']
  #granted: readonly MemberId[] = []
  /** Ticks since each unanswered vote request, in the order of the voters. */
  #waited = new Map<MemberId, number>()

  constructor({ addVote }: Pick<Rules, 'addVote'>) {
    this.#addVote = addVote
  }

  get granted(): readonly MemberId[] {
    return this.#granted
  }

  /** Starts an election with this node's own vote; the votes of `peers` are still missing. */
  begin(self: MemberId, peers: readonly MemberId[]): void {
    this.#granted = [self]
    this.#waited = new Map(peers.map((peer) => [peer, 0]))
  }

  /** Ends the election and keeps only these votes. */
  end(granted: readonly MemberId[]): void {
    this.#granted = granted
    this.#waited = new Map()
  }

  isWaitingFor(peer: MemberId): boolean {
    return this.#waited.has(peer)
  }

  answered(peer: MemberId, isGrant: boolean): void {
    this.#waited.delete(peer)
    if (isGrant) this.#granted = this.#addVote(this.#granted, peer)
  }

  /** Counts one tick. Returns the voters that have not answered within the time-out, and restarts their time-out. */
  tick(voteTimeoutTicks: number): readonly MemberId[] {
    const late: MemberId[] = []
    for (const [peer, ticks] of this.#waited) {
      const isLate = ticks + 1 >= voteTimeoutTicks
      this.#waited.set(peer, isLate ? 0 : ticks + 1)
      if (isLate) late.push(peer)
    }
    return late
  }
}

/** Pre-vote requests and granted pre-votes name the next term, but move no node into it. Thesis section 9.6. */
export function isAboutNextTerm(message: Message): boolean {
  switch (message.type) {
    case 'vote-request':
      return message.pre
    case 'vote-reply':
      return message.pre && message.granted
    default:
      return false
  }
}
