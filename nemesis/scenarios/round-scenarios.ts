/**
 * Generated scenarios, after Twins (Bano et al., 2021). Each round draws a leader and the nodes that it cannot reach, and
 * the next round begins before the cluster has recovered. Where messages cannot be held, the timeouts choose the leader.
 */
import type { Label } from '../plan/scenario.ts'
import { Chain } from './round-chain.ts'
import type { Scenario, Script } from './script.ts'

const common = {
  needs: ['partition'],
  uses: ['hold', 'kill', 'power', 'pause', 'disk:slow', 'disk-step:kill'],
  keepsLinks: true,
} as const

export const roundScenarios: Readonly<Record<string, Scenario>> = {
  /** Two to six short reigns. Former leaders often lead again. */
  rounds: {
    summary: 'leaders follow each other quickly, without a full heal between them',
    ...common,
    test: { plays: 2, rank: 3 },
    write(s) {
      s.silence()
      const chain = new Chain(s)
      const leaders = [s.choose('leader', 1)]
      for (let left = s.random.between(2, 6); left > 0; left--) {
        const isBare = s.has('power') && mixes(s, 'bare quorums') && s.random.chance(0.25)
        const isOutdated = s.random.chance(0.12)
        leaders.unshift(isBare ? bareQuorum(chain) : isOutdated ? outdatedCandidate(chain) : shortReign(chain, leaders))
      }
    },
  },

  /** One leader stays, while its followers miss writes and fail as they catch up. An election would reset its view of them. */
  'long-reign': {
    summary: 'one leader stays, while its followers miss writes and fail again',
    ...common,
    test: { plays: 2 },
    write(s) {
      if (mixes(s, 'silent clients')) s.silence()
      const chain = new Chain(s)
      const leader = s.choose('leader', 1)
      const followers = s.choose('follower', s.random.pick([1, s.minority]), [leader])
      for (let left = s.random.between(1, 4); left > 0; left--) {
        const isUnheard = s.has('partition:one-way') && mixes(s, 'lossy heals') && s.random.chance(0.5)
        if (isUnheard) loseAcknowledgements(chain, leader, followers)
        else missWrites(chain, leader, followers)
      }
    },
  },
}

/** The share of runs whose rounds may have each ingredient. */
const ingredientShares = {
  'bare quorums': 0.4,
  'silent clients': 0.7,
  'lossy heals': 0.5,
  'split votes': 0.4,
  snapshots: 0.5,
  returns: 0.5,
} as const

function mixes(s: Script, ingredient: keyof typeof ingredientShares): boolean {
  return s.mixes(ingredient, ingredientShares[ingredient])
}

/** The messages at which a candidate is cut off. With `none`, it becomes an ordinary leader. */
const stops = ['vote', 'voted', 'entries', 'entries', 'commit', 'none', 'none', 'none'] as const

/** A client that waits so long gets the response of a deposed leader that has caught up. */
const longTimeoutMs = 10_000

/** What a reign leaves behind. */
interface Legacy {
  /** The leader has so many uncommitted entries that a snapshot of its successor may end among them. */
  readonly hasLongTail?: boolean
  /** Its last entries have reached the followers, and their clients still wait for a response. */
  readonly hasWaitingClients?: boolean
  /** A follower that lacks committed entries. */
  readonly behind?: Label
}

/** The probabilities of a short reign, each given that the round allows it. */
const reignChances = {
  /** After a legacy, the successor is elected and commits without further faults. */
  orderlySuccessor: 0.75,
  /** The old leader is deposed by a restart. */
  leaderRestarts: 0.3,
  /** The heir has led in an earlier round. */
  formerLeaderWins: 0.5,
  /** The restarted leader is its own heir. */
  restartedLeaderWins: 0.4,
  /** The rivals are stopped only at their vote requests. */
  rivalsPassPreVote: 0.6,
  /** A hold keeps the rivals of the heir from winning. */
  rivalsBarred: 0.8,
  /** Another fault begins before the election. */
  faultInElection: 0.4,
  /** A snapshot replaces the entries for which clients still wait. */
  waitingEntriesCompacted: 0.7,
  /** The successor writes enough for a snapshot. */
  successorCompacts: 0.4,
  /** The absent nodes return, and fail as they catch up. */
  returnInterrupted: 0.6,
  /** Otherwise, another fault ends the round. */
  faultAfterElection: 0.4,
} as const

/** Deposes the first of the leaders, and returns its successor. */
function shortReign(chain: Chain, [old = chain.all, ...earlier]: readonly Label[]): Label {
  const { s } = chain
  const { random } = s
  const { behind, hasLongTail = false, hasWaitingClients = false } = endReign(chain, old)
  // Such a legacy matters only under a successor that commits.
  const isOrderly =
    (hasLongTail || hasWaitingClients || behind !== undefined) && random.chance(reignChances.orderlySuccessor)
  const restarts = !isOrderly && s.has('kill') && random.chance(reignChances.leaderRestarts)
  const known = !isOrderly && random.chance(reignChances.formerLeaderWins) ? [...earlier, ...earlier.slice(0, 1)] : []
  const anyFollower = (): Label => s.choose('follower', 1, isOrderly && behind ? [old, behind] : [old])
  const heir =
    known.length > 0
      ? random.pick(known)
      : restarts && random.chance(reignChances.restartedLeaderWins)
        ? old
        : anyFollower()
  const rivals = s.choose('follower', s.nodes, [heir])
  // Rivals that get through the pre-vote split the votes, and their requests arrive when the term has a leader.
  const bar = mixes(s, 'split votes') && random.chance(reignChances.rivalsPassPreVote) ? 'vote' : 'candidacy'
  const barred = s.has('hold') && random.chance(reignChances.rivalsBarred) ? s.hold('each', bar, rivals) : undefined
  const count = isOrderly ? 1 : random.pick([s.minority, s.minority, restarts ? 0 : 1])
  const absent =
    count === 0 ? [] : [restarts ? s.choose('follower', count, [heir, old]) : s.choose('leader', count, [heir])]
  const outages = absent.map((nodes) => chain.remove(nodes))
  if (restarts) s.endSoon(s.hit(s.anyDeath(), old))
  // The absent nodes of the last round return only now.
  chain.endRound()
  for (const outage of outages) chain.keep(outage)
  if (!isOrderly && random.chance(reignChances.faultInElection)) chain.addFault(anyOf(s, [heir, old]))

  const stop = s.has('hold') && !isOrderly ? random.pick(stops) : 'none'
  if (stop === 'none') s.election(barred ? [rivals] : absent, 2)
  else {
    const missed = s.choose('follower', random.pick([1, s.nodes, s.nodes]), [heir, ...absent])
    const hold = stop === 'voted' ? s.hold('onward', stop, missed, heir) : s.hold('onward', stop, heir, missed)
    s.held(hold, 2)
    chain.keep(hold, random.pick([1, 1, 2]))
  }
  if (barred) s.end(barred)

  const leader = stop === 'none' ? s.choose('leader', 1, absent) : heir
  const replacesTail =
    isOrderly && (hasLongTail || (hasWaitingClients && random.chance(reignChances.waitingEntriesCompacted)))
  const compacts =
    replacesTail || (stop === 'none' && mixes(s, 'snapshots') && random.chance(reignChances.successorCompacts))
  // The first read may come before the leader has committed anything, and the second one comes before any new write.
  s.read(leader)
  s.read(leader)
  if (stop === 'none') chain.commit(leader, absent, { compacts })
  else chain.propose(leader)
  s.read(old)
  const [returning] = absent
  const returns =
    replacesTail || (stop === 'none' && mixes(s, 'returns') && random.chance(reignChances.returnInterrupted))
  if (returning && returns) chain.interruptReturn(returning, leader, { compacted: compacts })
  else if (random.chance(reignChances.faultAfterElection)) chain.addFault(anyOf(s, [leader, old]))
  return leader
}

/** Leaves the last entries of a leader uncommitted, or committed without the knowledge of a follower, or settled. */
function endReign(chain: Chain, leader: Label): Legacy {
  const { s } = chain
  // The leader may then still be writing a snapshot when it is deposed.
  if (mixes(s, 'snapshots') && s.random.chance(0.4)) s.manyWrites([], 1)
  if (s.has('partition:one-way') && s.random.chance(0.15)) {
    chain.keep(s.mute(s.choose('follower', s.nodes, [leader]), leader, { isLossy: mixes(s, 'lossy heals') }))
    s.write(leader, s.random.pick([1, 3]), longTimeoutMs)
    s.wait(0.03, 0.1)
    return { hasWaitingClients: true }
  }
  const ending = s.random.pick(['uncommitted', 'uncommitted', 'uncommitted', 'unannounced', 'settled', 'settled'])
  if (ending === 'uncommitted') {
    chain.keep(chain.cut(leader, s.choose('follower', s.random.between(s.nodes - s.minority, s.nodes - 1), [leader])))
    const hasLongTail = mixes(s, 'snapshots') && s.random.chance(0.35)
    if (hasLongTail) s.longTail(leader)
    else chain.propose(leader)
    return { hasLongTail }
  }
  if (ending === 'settled' || !s.has('partition:one-way')) return {}
  // A follower that forwards writes gets no response. Its write takes effect, and is then overwritten.
  const behind = s.choose('follower', 1, [leader])
  chain.keep(s.mute(leader, behind, { isLossy: mixes(s, 'lossy heals') }))
  for (const node of [behind, leader]) {
    s.write(node, 1)
    s.wait(0.03, 0.05)
    s.read(leader)
  }
  return { behind }
}

/** The smallest quorum commits a write. One of its nodes loses power, and is then the only one of them in the next quorum. */
function bareQuorum(chain: Chain): Label {
  const { s } = chain
  chain.endRound()
  s.election([], 1)
  const leader = s.choose('leader', 1)
  const behind = s.choose('follower', s.minority, [leader])
  const witness = s.random.chance(0.5) ? leader : s.choose('follower', 1, [leader, behind])
  const others = s.choose('follower', s.minority, [witness, behind])
  chain.keep(chain.cut(behind))
  if (s.has('disk:slow')) chain.keep(s.hit('disk:slow', witness))
  s.wait(0.05, 0.2)
  s.write(leader, 1)
  s.writes(1, [behind], 2)
  const power = s.hit('power', witness)
  const outage = chain.remove(others)
  s.endSoon(power)
  chain.endRound()
  chain.keep(outage)
  s.election([others], 3)
  const heir = s.choose('leader', 1, [others])
  s.read(heir)
  s.read(heir)
  return heir
}

/** A deposed leader has missed a commit, and its log may be longer all the same. It campaigns first in a bare majority. */
function outdatedCandidate(chain: Chain): Label {
  const { s } = chain
  chain.endRound()
  s.election([], 1)
  const outdated = s.choose('leader', 1)
  const cut = chain.cut(outdated)
  s.wait(0.02, 0.05)
  chain.propose(outdated, [0, 10, 10, 25])
  s.election([outdated], 3)
  const leader = s.choose('leader', 1, [outdated])
  s.write(leader, 1)
  s.writes(1, [outdated], 1)
  const absent = s.choose('leader', s.minority, [outdated])
  const rivals = s.has('hold') ? s.hold('each', 'candidacy', s.choose('follower', s.nodes, [outdated])) : undefined
  chain.keep(chain.remove(absent))
  s.end(cut)
  s.election([absent], 1.5)
  if (rivals) s.end(rivals)
  s.election([absent], 2)
  const heir = s.choose('leader', 1, [absent])
  s.read(heir)
  s.read(heir)
  return heir
}

function missWrites(chain: Chain, leader: Label, followers: Label): void {
  const { s } = chain
  const compacts = s.random.chance(mixes(s, 'snapshots') ? 0.7 : 0.1)
  const isOneWay = s.has('partition:one-way') && s.random.chance(0.2)
  chain.keep(isOneWay ? chain.cut(followers, undefined, 'partition:one-way') : chain.remove(followers))
  s.wait(0.01, 0.1)
  // A follower may forward these to the leader.
  if (s.random.chance(0.3)) chain.propose(followers, [1, 3])
  chain.commit(leader, [followers], { compacts })
  s.write(leader, 1)
  chain.interruptReturn(followers, leader, { compacted: compacts })
  chain.commit(leader, [followers], { compacts: compacts && s.random.chance(0.4) })
  if (s.random.chance(0.5)) chain.endRound()
}

/** The followers get and commit entries, but their acknowledgements are lost. They then have more than the leader knows. */
function loseAcknowledgements(chain: Chain, leader: Label, followers: Label): void {
  const { s } = chain
  chain.endRound()
  s.wait(0.1, 0.3)
  const cut = s.mute(followers, leader, { isLossy: true })
  // Each append carries the commit index of the write before it.
  for (let left = s.random.between(3, 15); left > 0; left--) {
    s.write(leader, 1)
    s.writes(1, [followers], 0.1)
  }
  s.wait(0.1, 1.5)
  s.end(cut)
  s.wait(0.1, 0.3)
}

/** One of these nodes, or any follower. */
function anyOf(s: Script, nodes: readonly Label[]): Label {
  return s.random.chance(0.5) ? s.random.pick(nodes) : s.choose('follower', 1)
}
