/**
 * Scenarios that change the members while nodes are cut off or restart. Most begin with an even number of voters: only
 * there can two changes of one member each lead to majorities that do not overlap.
 */
import type { Label } from '../plan/scenario.ts'
import type { Scenario, Script } from './script.ts'

export const changeScenarios: Readonly<Record<string, Scenario>> = {
  /** Replace a member, and perhaps take the leader out meanwhile. */
  turnover: {
    summary: 'a member is removed and added again',
    needs: ['membership'],
    mayOpen: true,
    write(s) {
      s.finish(s.change(s.random.pick(['remove', 'remove-leader'])))
      s.writes(s.random.pick([5, 50]), [], 2)
      const add = s.change('grow')
      if (s.has('partition') && s.random.chance(0.5)) {
        s.wait(0, 0.5)
        const old = s.choose('leader', 1)
        s.hit(s.anyWay(), old)
        s.failover([old])
      }
      s.finish(add)
    },
  },

  purge: {
    summary: 'an isolated leader is asked to remove all others',
    needs: ['membership', 'partition'],
    write(s) {
      s.finish(s.change(s.random.pick(['even', 'grow'])))
      const old = s.choose('leader', 1)
      s.hit('partition', old)
      s.wait(0.05, 0.2)
      s.change('remove-several', { at: old })
      s.failover([old])
      s.writes(20, [old], 2)
      s.wait(0.3, 0.6)
    },
  },

  /** An isolated leader accepts a change that is lost. It returns, and is in one half of a split with another change. */
  revoked: {
    summary: 'an isolated leader accepts a removal, which is lost, and the cluster then splits in half',
    minNodes: 4,
    needs: ['membership', 'partition'],
    write(s) {
      s.finish(s.change('even'))
      const { cut, gone, old } = loseChange(s)
      s.failover([old])
      s.writes(5, [old])
      s.end(cut)
      splitAround(s, old, gone)
    },
  },

  /** The same with a long tail: while no side has a majority, the leader accepts many writes, and then a change. It restarts later. */
  backlog: {
    summary: 'a leader whose removal of a member was lost may need a snapshot to catch up',
    minNodes: 4,
    needs: ['membership', 'partition', 'kill'],
    keepsLinks: true,
    write(s) {
      s.finish(s.change('even'))
      const old = s.choose('leader', 1)
      const gone = s.choose('follower', half(s) - 1, [old])
      const [cut, stall] = [s.hit('partition', old), s.hit('partition', gone)]
      s.wait(2, 4)
      s.finish(s.change('remove', { at: old, of: gone }), 0.1)
      // A dead node misses the first entries of the next leader, so it may need a snapshot.
      const kill = s.hit('kill', old)
      s.end(cut)
      s.end(stall)
      s.writes(s.random.pick([10, 20]), [old], 6)
      s.end(kill)
      splitAround(s, old, gone)
    },
  },

  /** Two leaders in a row each accept a change. The second gets its request as soon as it is elected, and then loses a voter. */
  rivals: {
    summary: 'an isolated leader and its successor accept different removals',
    minNodes: 4,
    needs: ['membership', 'partition'],
    keepsLinks: true,
    write(s) {
      s.finish(s.change('even'))
      const behind = s.choose('follower', half(s) - 1)
      const lag = s.hit('partition', behind)
      // The next leader cannot commit before this node has caught up, which then takes several round trips.
      s.writes(150, [behind], 5)
      const slow = s.has('weather:slow') ? s.drawn('weather:slow', 'all') : undefined
      const { cut, old } = loseChange(s, [behind])
      s.end(lag)
      s.election([old])
      const next = s.choose('leader', 1, [old, behind])
      const rest = s.choose('follower', s.nodes, [old, behind])
      s.hit('partition', behind, rest)
      s.hit('partition', old, rest)
      s.change('remove', { at: next, of: old })
      if (slow) s.end(slow)
      s.end(cut)
      s.wait(2.5, 3)
    },
  },

  /** The leader removes itself while its followers are frozen. They wake up on both sides of a split. */
  farewell: {
    summary: 'the leader removes itself, and its followers are partitioned',
    minNodes: 4,
    needs: ['membership', 'partition', 'pause'],
    keepsLinks: true,
    write(s) {
      s.finish(s.change('even'))
      s.writes(10, [], 2)
      const old = s.choose('leader', 1)
      const ally = s.choose('follower', half(s) - 1, [old])
      const rest = s.choose('follower', s.nodes, [old, ally])
      const [frozenAlly, frozenRest] = [s.hit('pause', ally), s.hit('pause', rest)]
      // Writes pile up at the leader, so that an ally can later confirm them together with the change.
      s.wait(0.1, 0.25)
      s.change('remove-leader', { at: old })
      s.wait(0.01, 0.1)
      s.hit('partition', old, rest)
      s.hit('partition', ally, rest)
      s.wait(0.05, 0.2)
      s.end(frozenAlly)
      s.end(frozenRest)
      s.wait(2, 2.5)
    },
  },

  /** A node restarts several times with many writes in between, and must then know its peers without their help. */
  relapse: {
    summary: 'a follower restarts twice after a change of members, the second time in isolation',
    needs: ['membership', 'partition', 'kill'],
    keepsLinks: true,
    write(s) {
      s.finish(s.change(s.random.pick(['even', 'add'])))
      const node = s.choose('follower', 1)
      const writes = s.random.pick([100, 600])
      s.writes(writes, [], 10)
      s.endSoon(s.hit('kill', node))
      s.writes(writes, [], 10)
      s.hit('partition', node)
      s.endSoon(s.hit('kill', node))
      s.wait(2, 2.5)
    },
  },

  /** A follower misses a change among other writes. It catches up, restarts many writes later, and must then lead. */
  absentee: {
    summary: 'a follower misses a change of members, catches up, restarts and becomes leader',
    minNodes: 4,
    needs: ['membership', 'partition', 'kill'],
    mayOpen: true,
    keepsLinks: true,
    write(s) {
      const node = s.choose('follower', 1)
      const other = s.choose('follower', 1, [node])
      const absence = s.hit(s.random.pick(['kill', 'partition']), node)
      s.writes(5, [node], 1)
      s.finish(s.change(s.random.pick(['remove', 'add']), { of: other }))
      s.end(absence)
      // Enough for snapshots to replace the entry of the change.
      s.writes(s.random.pick([200, 600]), [], 10)
      s.endSoon(s.hit('kill', node))
      s.wait(1, 1.5)
      makeLeader(s, node)
      s.wait(1.5, 2)
    },
  },
}

/**
 * Scenarios for clusters of two voters and of one. Two voters need each other for every decision. A single one takes
 * shortcuts, such as committing without a reply, which it must stop taking when the cluster grows.
 */
export const smallClusterScenarios: Readonly<Record<string, Scenario>> = {
  /** The cluster shrinks to two voters, and perhaps to one. It is disturbed at each size, and while it grows again. */
  dwindle: {
    summary: 'the cluster shrinks to two voters and to one, and a voter fails at each size',
    needs: ['membership', 'partition', 'kill'],
    uses: ['move-leader', 'restart', 'power'],
    keepsLinks: true,
    write(s) {
      s.finish(s.change('grow'))
      const reachesOne = s.random.chance(0.7)
      // This shows whether the system has learners, without which it could not grow again.
      if (reachesOne) s.finish(s.change('replace'))
      for (let voters = s.nodes; voters > 2; voters--)
        s.finish(s.change(s.random.pick(['remove', 'remove', 'remove-leader']), { fewestVoters: 2 }))
      const leader = s.choose('leader', 1)
      if (s.random.chance(0.6)) disturb(s, s.random.chance(0.5) ? leader : s.choose('follower', 1, [leader]))
      if (reachesOne) {
        removeSecond(s)
        if (s.random.chance(0.4)) s.manyWrites([], s.random.pick([3, 10]))
        if (s.random.chance(0.7)) disturb(s, s.choose('leader', 1))
      }
      const founder = s.choose('leader', 1)
      s.finish(s.change('add'))
      if (s.random.chance(0.5)) disturb(s, s.random.chance(0.5) ? founder : s.choose('follower', 1, [founder]))
      s.finish(s.change('grow'))
      makeLeader(s, s.choose('follower', 1, [founder]), { waits: true })
    },
  },
}

/** Hands the leadership to a node. Without a transfer, only this node can reach a majority during the next election. */
export function makeLeader(s: Script, node: Label, { waits = false } = {}): void {
  if (s.has('move-leader')) {
    const transfer = s.hit('move-leader', node)
    return waits ? s.finish(transfer, 3) : undefined
  }
  const old = s.choose('leader', 1, [node])
  const cuts = [s.hit('partition', old)]
  for (const apart = [node, old]; apart.length < s.nodes - 1;) {
    const one = s.choose('follower', 1, [...apart])
    cuts.push(s.hit('partition', one, s.choose('follower', s.nodes, [node, old, one])))
    apart.push(one)
  }
  s.failover([old])
  for (const cut of cuts) s.end(cut)
}

/** Isolates the leader, and asks it to remove a follower that is not `spared`. */
function loseChange(s: Script, spared: readonly Label[] = []) {
  const old = s.choose('leader', 1, spared)
  const gone = s.choose('follower', 1, [old, ...spared])
  const cut = s.hit('partition', old)
  s.wait(0.1, 0.25)
  s.finish(s.change('remove', { at: old, of: gone }), 0.1)
  return { cut, gone, old }
}

/** Lets the old leader catch up, and splits the voters in halves. The half without it is asked to remove one of its allies. */
function splitAround(s: Script, old: Label, gone: Label): void {
  s.wait(1, 1.5)
  const ally = s.choose('follower', half(s) - 1, [old, gone])
  const rest = s.choose('follower', s.nodes, [old, ally])
  const next = s.choose('leader', 1, [old, ally])
  s.hit('partition', old, rest)
  s.hit('partition', ally, rest)
  s.wait(0.05, 0.2)
  s.change('remove', { at: next, of: ally })
  s.wait(2.5, 3)
}

/** Half of the voters after the change `even`. */
function half({ nodes }: Script): number {
  return nodes >> 1
}

/**
 * The two voters may lose their link before the change has committed. The leader stays, because etcd-io/raft documents
 * that its follower may never learn of the commit otherwise.
 */
function removeSecond(s: Script): void {
  const leader = s.choose('leader', 1)
  const cut = s.random.chance(0.3) ? s.hit('partition', leader) : undefined
  const removal = s.change('remove', { fewestVoters: 1 })
  if (cut) {
    s.write(leader, 3)
    s.wait(0.3, 1.5)
    s.end(cut)
  }
  s.finish(removal)
  s.writes(3, [], 3)
}

/** Isolates or restarts the node with writes in flight, and then reads them. */
function disturb(s: Script, node: Label): void {
  const cut = s.random.chance(0.4) ? s.hit('partition', node) : undefined
  s.write(s.choose('leader', 1), s.random.pick([1, 3, 12]))
  s.writes(1, [], cut ? s.random.pick([0.3, 1.5]) : 0.3)
  if (!cut || s.random.chance(0.5)) s.endSoon(s.hit(s.has('power') && s.random.chance(0.6) ? 'power' : 'kill', node))
  if (cut) s.end(cut)
  s.writes(3, [], 4)
  s.read(s.choose('leader', 1))
}
