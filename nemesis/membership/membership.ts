/**
 * The membership changes of one run. They outlast the occurrences of the fault: a removed node stays outside until a
 * later occurrence adds it again.
 */
import type { Clock } from '../../cluster/base/clock.ts'
import type { MemberChange } from '../../cluster/interfaces/fault.ts'
import type { Target } from '../../cluster/interfaces/fault-target.ts'
import type { MembersControl } from '../../cluster/interfaces/members.ts'
import { membersOf, type NodeId, type System } from '../../cluster/interfaces/system.ts'
import type { Lag } from '../recovery/lag.ts'
import { Change } from './change.ts'
import { Roster } from './roster.ts'

export interface MembershipOptions {
  readonly system: System
  readonly control: MembersControl
  /** Knows what other faults do to the nodes. */
  readonly shared: { isDead(node: NodeId): boolean; startUnlessKilled(node: NodeId): void }
  readonly clock: Clock
}

export class Membership {
  readonly #options: MembershipOptions
  readonly #roster: Roster
  /** Requests that have failed at the known leader since it became known, and at any node. */
  #failures = { leader: undefined as NodeId | undefined, atLeader: 0, all: 0 }
  #awaitsList = false

  constructor(options: MembershipOptions) {
    const { clock, control, shared, system } = options
    this.#options = options
    this.#roster = new Roster({
      clock,
      control,
      nodes: system.nodes,
      receiver: () => this.#receiver(),
      onFailure: (node) => this.#onFailure(node),
      start: (node) => shared.startUnlessKilled(node),
    })
  }

  /** Whether the last list contradicts an earlier one. */
  get hasContradiction(): boolean {
    return this.#roster.hasContradiction
  }

  /** `target.nodes` names the node that gets all requests, and `target.from` those that are removed or added first. */
  begin(change: MemberChange, { draw, fewestVoters, from = [], nodes = [] }: Target): Change {
    const { clock, control, system } = this.#options
    const damaged = (): number => control.damagedNodes?.().length ?? 0
    const fewest = (): number => {
      // Only with learners can a single voter get a second one without losing its quorum.
      if (fewestVoters === 1 && !this.#roster.hasLearners) return 2
      return fewestVoters ?? (system.nodes.length >= 5 ? 3 : 2)
    }
    return new Change({
      change,
      clock,
      draw,
      roster: this.#roster,
      subjects: from,
      receiver: () => nodes[0] ?? this.#receiver(),
      onFailure: (node) => nodes.length === 0 && this.#onFailure(node),
      // Damaged nodes must remain a minority.
      fewestVoters: () => Math.max(fewest(), 2 * damaged() + 1),
      hasDamage: () => damaged() > 0,
    })
  }

  /** All faults have ended. The recovery needs a list from after this moment. */
  heal(): void {
    if (this.#roster.in('member').length === this.#options.system.nodes.length) return
    this.#awaitsList = true
    this.#roster.refresh(() => {
      this.#awaitsList = false
    })
  }

  /** What keeps the recovery from being complete. */
  unsettled(): readonly Lag[] {
    if (this.#awaitsList) return [{ text: 'no node has listed the members' }]
    // Such a system has accepted no request, so it may take its time.
    if (this.#roster.joinsByItself && !this.#options.control.promote) return []
    const advice = this.#options.control.promote ? '' : ', and the definition has no `members.promote`'
    return this.#roster.in('learner').map((node) => ({ node, text: `still a learner${advice}` }))
  }

  stop(): void {
    this.#roster.stop()
  }

  /** The known leader. If there is none, or if it has failed repeatedly, the members are tried in turn until one succeeds. */
  #receiver(): NodeId {
    const { shared, system } = this.#options
    const members = membersOf(system)
    const living = members.filter((node) => !shared.isDead(node))
    const candidates = living.length > 0 ? living : members
    const leader = candidates.find((node) => node === system.leader?.())
    if (leader !== this.#failures.leader) this.#failures = { ...this.#failures, leader, atLeader: 0 }
    const { all, atLeader } = this.#failures
    if (leader !== undefined && atLeader < timeLimits) return leader
    return candidates[all % candidates.length] ?? system.nodes[0] ?? ''
  }

  #onFailure(node: NodeId): void {
    this.#failures.all++
    if (node === this.#failures.leader) this.#failures.atLeader++
  }
}

/** Failures at the known leader after which the other members are tried as well. */
const timeLimits = 3
