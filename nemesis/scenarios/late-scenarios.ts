/** Scenarios that hold a message of Raft until the cluster has moved on, and then deliver it. */
import type { Label } from '../plan/scenario.ts'
import { chooseRoles, leadAgain, nominate, strandWrites } from './elections.ts'
import type { Scenario, Script } from './script.ts'

const needs = ['hold', 'partition']

export const lateScenarios: Readonly<Record<string, Scenario>> = {
  /** An append arrives after later ones, which its follower has acknowledged for a bare majority. */
  'late-append': {
    summary: 'an append arrives after later ones',
    needs,
    keepsLinks: true,
    test: { rank: 3 },
    write(s) {
      const leader = s.choose('leader', 1)
      const behind = s.choose('follower', s.minority, [leader])
      const late = s.choose('follower', s.nodes, [leader, behind])
      const cut = s.hit('partition', behind)
      s.wait(0.1, 0.15)
      const hold = s.hold('first', 'entries', leader, late)
      s.silence()
      s.wait(0.02, 0.02)
      s.write(leader, 1)
      s.held(hold)
      s.write(leader, 5)
      s.writes(6, [behind], 2)
      // The followers have not applied the writes yet, so their state cannot hide a loss.
      s.hold('onward', 'any', leader)
      s.end(hold)
      s.wait(0.05, 0.1)
      s.hit('partition', leader)
      s.wait(0.1, 0.5)
      s.end(cut)
      s.election([leader])
      s.read(late)
      s.resume()
      s.writes(5, [leader])
    },
  },

  /** A snapshot arrives after its follower has caught up, in the same term or in the next one. */
  'late-snapshot': {
    summary: 'a snapshot arrives after its follower has caught up',
    needs,
    keepsLinks: true,
    test: { needsSnapshots: 'sent' },
    write(s) {
      s.silence()
      const node = s.choose('follower', 1)
      const cut = s.hold('onward', 'any', node)
      const leader = s.manyWrites([node])
      const hold = s.hold('first', 'snapshot', leader, node)
      s.end(cut)
      s.held(hold)
      if (s.random.chance(0.25)) {
        s.hit('partition', leader, s.choose('follower', s.nodes, [leader, node]))
        s.hold('onward', 'any', leader, node)
        s.election([leader])
      }
      s.resume()
      s.wait(0.5, 1)
      s.writes(5, [], 2)
      s.silence()
      // The follower then has a newer snapshot, and no longer the last entry of the late one.
      s.manyWrites([], 10)
      s.wait(0.2, 0.2)
      s.end(hold)
      s.wait(0.1, 0.1)
      s.read(node)
      s.makeLeader(node)
    },
  },

  'late-ack': {
    summary: 'acknowledgements reach a replaced leader right after a read',
    needs: [...needs, 'pause'],
    keepsLinks: true,
    test: { rank: 3 },
    write(s) {
      const roles = chooseRoles(s)
      const { leader, voters, rivals } = roles
      // The successor already stands when the acknowledgements are held, so they may arrive before their calls time out.
      const { request } = nominate(s, roles)
      s.end(rivals)
      const acks = s.hold('each', 'ack', voters, leader)
      s.held(acks)
      s.wait(0.05, 0.1)
      const pause = s.hit('pause', leader)
      s.hold('onward', 'any', leader)
      s.end(request)
      writeAtSuccessor(s, leader)
      s.end(pause)
      s.read(leader)
      s.end(acks)
      s.wait(0.3, 0.3)
    },
  },

  /** A leader gets acknowledgements of entries that it has lost since, when it leads again and lacks one follower. */
  'second-term': {
    summary: 'a re-elected leader gets acknowledgements of its earlier term',
    needs,
    minNodes: 5,
    keepsLinks: true,
    write: (s) => leadAgain(s, 'late'),
  },

  /**
   * Figure 8 of the Raft paper. A leader returns with more old entries than fit into one append, and is cut off at its
   * first commit. A rival whose entries of a later term reached no other node then tries to replace them.
   */
  'figure-8': {
    summary: 'a leader returns with old entries, and is isolated at its first commit',
    needs,
    keepsLinks: true,
    test: { rank: 3 },
    write(s) {
      const roles = chooseRoles(s)
      const { leader: old, candidate: rival, voters, rivals } = roles
      const { cut, request } = nominate(s, roles)
      const rivalCut = s.hold('onward', 'entries', rival, voters)
      const oldCut = strandWrites(s, roles, 3)
      s.end(request)
      if (s.random.chance(0.75)) s.longTail(old)
      s.election([old])
      s.write(rival, 1)
      s.held(rivalCut)
      const commit = s.hold('onward', 'commit', old, voters)
      s.end(oldCut)
      headStart(s, old, voters)
      s.election([rival, voters])
      // A leader without a no-op commits nothing, unless it has the bug.
      s.held(commit, 1)
      s.wait(0.1, 0.1)
      const gone = s.hold('onward', 'any', old, voters)
      s.end(rivalCut)
      headStart(s, rival, voters)
      s.election([old], 2)
      s.end(rivals)
      writeAtSuccessor(s, old)
      for (const hold of [cut, commit, gone]) s.end(hold)
      s.wait(0.5, 0.5)
      s.makeLeader(old)
    },
  },
}

/** Only the suite and `--scenario` play these. */
export const earlierLifeScenarios: Readonly<Record<string, Scenario>> = {
  /** Requests of a leader arrive when it has restarted and leads again. Their replies must not count in the new term. */
  'earlier-life': {
    summary: "a leader's requests arrive after it has restarted and leads again, and it is then isolated",
    needs: [...needs, 'kill'],
    keepsLinks: true,
    needsCues: true,
    test: { rank: 4 },
    write(s) {
      s.silence()
      // Counters that begin at 0 in each process are then ahead of those of the next one.
      s.fillInBursts(60, [], 1)
      const leader = s.choose('leader')
      const confirmation = s.hold('first', 'any', leader)
      s.read(leader)
      s.held(confirmation)
      const append = s.hold('first', 'entries', leader)
      s.write(leader)
      s.held(append)
      s.wait(0.02)
      s.endSoon(s.hit('kill', leader))
      s.ready(leader)
      s.elect(leader)
      s.fill(1)
      s.end(confirmation)
      s.end(append)
      s.wait(0.1)
      s.hit('partition', leader)
      s.write(leader)
      s.failover([leader])
      s.read(leader)
      s.wait(0.2)
    },
  },
}

export function writeAtSuccessor(s: Script, old: Label): void {
  s.election([old])
  s.write(s.choose('leader', 1, [old]), 1)
  s.writes(1, [old], 1)
}

/** The voters have no leader. They are frozen until the candidate has stood twice, as each may enter one term when it wakes. */
function headStart(s: Script, candidate: Label, voters: Label): void {
  if (!s.has('pause')) return
  // Their refusals tell the candidate of the current term.
  s.wait(0.15, 0.15)
  const pause = s.hit('pause', voters)
  for (let left = 2; left > 0; left--) {
    s.pass('candidacy', candidate, voters)
    s.wait(0.03, 0.03)
  }
  s.end(pause)
}
