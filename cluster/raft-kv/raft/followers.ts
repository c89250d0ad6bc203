/**
 * A leader's view of the other members: how far each of them is, what a quorum of the voters has reached, and which
 * learners have caught up. Thesis sections 4.1 and 4.2.
 */
import { isVoter, votersOf } from './configuration.ts'
import type { Configuration, MemberId } from './message.ts'
import { Progress } from './progress.ts'
import type { Rules } from './rules.ts'

/** The leader's last index, and its newest round of heartbeats. */
interface Goal {
  readonly index: number
  readonly heartbeat: number
}

export class Followers {
  readonly #self: MemberId
  readonly #rules: Rules
  #all: readonly Progress[] = []
  #voters: readonly Progress[] = []
  #learners: readonly Progress[] = []
  /** Number of voters in the configuration, which may include the leader. */
  #size = 0
  #countsItself = true
  /** The current round of catching up of each learner. */
  readonly #rounds = new WeakMap<Progress, { readonly goal: Goal; ticks: number }>()

  constructor(self: MemberId, rules: Rules) {
    this.#self = self
    this.#rules = rules
  }

  /** Voters and learners, in the order of the configuration. */
  get all(): readonly Progress[] {
    return this.#all
  }

  get(id: MemberId): Progress | undefined {
    return this.#all.find((progress) => progress.peer === id)
  }

  /** Adopts a configuration. The first request to a new member begins at index `next`. */
  configure(configuration: Configuration, next: number): void {
    const others = configuration.members.filter(({ id }) => id !== this.#self)
    this.#all = others.map(({ id }) => this.get(id) ?? new Progress(id, next))
    this.#voters = this.#all.filter(({ peer }) => isVoter(configuration, peer))
    this.#learners = this.#all.filter(({ peer }) => !isVoter(configuration, peer))
    this.#size = votersOf(configuration).length
    this.#countsItself = this.#rules.leaderCountsItself(isVoter(configuration, this.#self))
  }

  /** The highest index that a quorum has on disk, if the leader has `synced`. */
  replicated(synced: number): number {
    return this.#reachedBy(this.#rules.commitQuorum(this.#size), synced, (progress) => progress.match)
  }

  /** The newest round of heartbeats that a quorum has answered, if the leader has sent `round`. */
  confirmed(round: number): number {
    return this.#reachedBy(this.#rules.quorum(this.#size), round, (progress) => progress.round)
  }

  /** Whether a quorum has answered since the last call. */
  takeActiveQuorum(): boolean {
    // Called for every voter, as the call also starts the voter's next period.
    const active = this.#voters.filter((progress) => progress.takeActive()).length
    return active + (this.#countsItself ? 1 : 0) >= this.#rules.quorum(this.#size)
  }

  /** The voter that has most of the log. */
  furthestVoter(): MemberId | undefined {
    return this.#voters.toSorted((a, b) => b.match - a.match)[0]?.peer
  }

  /**
   * Counts one tick, and returns the learners that have just caught up. In each round, a learner must reach the goal
   * that the leader had when the round began. After a short round it would not delay commits. Thesis section 4.2.1.
   */
  tickLearners(goal: Goal, electionTicks: number): readonly MemberId[] {
    const caughtUp: MemberId[] = []
    for (const learner of this.#learners) {
      const round = this.#rounds.get(learner) ?? { goal, ticks: 0 }
      // The learner must also answer a later heartbeat. Otherwise a dead learner would complete a round of an idle cluster.
      const hasEnded = learner.match >= round.goal.index && learner.round > round.goal.heartbeat
      round.ticks++
      this.#rounds.set(learner, hasEnded ? { goal, ticks: 0 } : round)
      if (hasEnded && this.#rules.isCaughtUp(round.ticks, electionTicks)) caughtUp.push(learner.peer)
    }
    return caughtUp
  }

  /** The highest value that at least `quorum` voters have reached. */
  #reachedBy(quorum: number, own: number, of: (progress: Progress) => number): number {
    const values = this.#voters.map(of)
    if (this.#countsItself) values.push(own)
    // With so few values, counting is several times faster than sorting.
    let highest = 0
    for (const value of values) {
      if (value > highest && values.reduce((count, other) => count + Number(other >= value), 0) >= quorum)
        highest = value
    }
    return highest
  }
}
