/** The parts from which rounds are drawn. Nothing heals between two rounds, so a fault may last for several of them. */
import type { HeldMessage } from '../../cluster/interfaces/hold.ts'
import type { Label } from '../plan/scenario.ts'
import type { Script } from './script.ts'

interface ExtraFault {
  readonly needs: string
  begin(chain: Chain, node: Label): void
}

const lateMessages = ['stored', 'ack', 'voted', 'vote', 'pre-vote', 'entries', 'snapshot'] as const

/**
 * How a message of a node that catches up is disturbed. It is overtaken, or arrives together with its retransmissions, or
 * a fault begins before or just after its arrival.
 */
const extents = { late: 'first', repeated: 'each', before: 'onward', after: 'onward' } as const

/** The extra faults of a round. Each run uses only some of them. */
const extraFaults: Readonly<Record<string, ExtraFault>> = {
  power: { needs: 'power', begin: (chain, node) => chain.restart('power', node) },
  pause: { needs: 'pause', begin: (chain, node) => chain.keep(chain.s.hit('pause', node)) },
  'slow disk': { needs: 'disk:slow', begin: (chain, node) => chain.keep(chain.s.hit('disk:slow', node)) },
  'disk step': {
    needs: 'disk-step:kill',
    begin: (chain, node) => chain.keep(chain.s.dieAtStep(node, chain.s.random.between(1, 10))),
  },
  'one way': {
    needs: 'partition:one-way',
    begin(chain, node) {
      const { s } = chain
      chain.keep(chain.cut(node, s.choose('follower', 1, [node]), 'partition:one-way'), s.random.between(1, 2))
    },
  },
  'late message': {
    needs: 'hold',
    begin(chain, node) {
      const { s } = chain
      const message = s.random.pick(lateMessages)
      const hold = s.random.chance(0.5) ? s.hold('first', message, node) : s.hold('first', message, chain.all, node)
      chain.keep(hold, s.random.between(1, 3))
    },
  },
}

export class Chain {
  readonly s: Script
  readonly all: Label
  /** The faults that are active, each with the number of rounds that it still lasts. */
  #active: { readonly fault: string; readonly rounds: number }[] = []

  constructor(s: Script) {
    this.s = s
    this.all = s.choose('follower', s.nodes)
  }

  keep(fault: string, rounds = 1): void {
    this.#active.push({ fault, rounds })
  }

  /** Ends the faults whose last round is over. */
  endRound(): void {
    for (const { fault, rounds } of this.#active) if (rounds === 1) this.s.end(fault)
    this.#active = this.#active.flatMap(({ fault, rounds }) => (rounds > 1 ? { fault, rounds: rounds - 1 } : []))
  }

  /** Cuts the nodes off. In some runs, the data that the cut has blocked is lost. */
  cut(nodes: Label, from?: Label, fault = 'partition'): string {
    const { s } = this
    return s.hit(fault, nodes, from, { isLossy: s.mixes('lossy heals', 0.5) && s.random.chance(0.7) })
  }

  /** Takes the nodes out of the cluster. */
  remove(nodes: Label): string {
    const { s } = this
    return s.has('kill') && s.random.chance(0.25) ? s.hit(s.anyDeath(), nodes) : this.cut(nodes)
  }

  /** Sometimes most nodes restart, so that only their disks remember. */
  restart(death: string, node: Label): void {
    const { s } = this
    s.endSoon(
      s.hit(death, s.mixes('blackouts', 0.5) && s.random.chance(0.5) ? s.choose('follower', s.nodes - 1) : node),
    )
  }

  /** Begins one extra fault: a restart, which shows what the node has stored, or one of the run's mix. */
  addFault(node: Label): void {
    const { s } = this
    const mixed = Object.entries(extraFaults).filter(([name, { needs }]) => s.has(needs) && s.mixes(name, 0.35))
    if (s.has('kill') && (mixed.length === 0 || s.random.chance(0.4))) this.restart('kill', node)
    else if (mixed.length > 0) s.random.pick(mixed)[1].begin(this, node)
  }

  /** Writes at a leader that has a majority: nothing, a few writes, a burst, or enough for a snapshot. */
  commit(leader: Label, absent: readonly Label[], { compacts = false } = {}): void {
    const { s } = this
    if (compacts) s.manyWrites(absent, s.random.pick([3, 5, 10, 10]))
    this.propose(leader, [0, 1, 1, 3, 3, s.mixes('bursts', 0.5) ? 30 : 10])
    if (s.mixes('idle periods', 0.3) && s.random.chance(0.3)) s.wait(1.2, 2.5)
  }

  /** Writes at a node that may be unable to commit. Some clients wait long enough to get a response in a later round. */
  propose(node: Label, counts: readonly number[] = [0, 1, 1, 3, 3, 10, 25]): void {
    const { s } = this
    const count = s.random.pick(counts)
    if (count > 0) s.write(node, count, s.random.pick([200, 3000]))
    s.wait(0.02, s.random.pick([0.03, 0.15]))
  }

  /** Ends the round. The nodes that were absent begin to catch up, and one message of their catching up triggers a fault. */
  interruptReturn(nodes: Label, leader: Label, { compacted = false } = {}): void {
    const { s } = this
    if (!s.has('hold')) {
      this.endRound()
      s.wait(0, 0.2)
      return this.addFault(nodes)
    }
    const message: HeldMessage = s.random.pick(compacted ? ['snapshot', 'installed'] : ['entries', 'stored'])
    const [senders, receivers] = message === 'snapshot' || message === 'entries' ? [leader, nodes] : [nodes, leader]
    const timing = s.random.pick(['late', 'repeated', 'before', 'before', 'after'] as const)
    const hold = s.hold(extents[timing], message, senders, receivers)
    this.endRound()
    s.held(hold, 1)
    if (timing === 'late') return this.keep(hold, s.random.between(1, 2))
    if (timing === 'repeated') {
      s.wait(0.5, 1.5)
      s.end(hold)
      return s.wait(0.05, 0.3)
    }
    if (timing === 'after') {
      s.end(hold)
      s.wait(0, 0, s.random.pick([1, 2, 5, 30]))
    }
    this.addFault(nodes)
    if (timing === 'before' && s.random.chance(0.5)) s.end(hold)
    else if (timing === 'before') this.keep(hold)
    s.wait(0.05, 0.3)
  }
}
