/** Scenarios that hold a message of Raft until the cluster has moved on, and then deliver it. */
import type { Label } from '../../../../nemesis/plan/scenario.ts'
import type { Scenario, Script } from './script.ts'

const needs = ['hold', 'partition']

export const lateScenarios: Readonly<Record<string, Scenario>> = {
  /** An append arrives after later ones, which its follower has acknowledged for a bare majority. */
  'late-append': {
    needs,
    keepsLinks: true,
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
    needs,
    keepsLinks: true,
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
      if (s.version >= 6) s.manyWrites([], 10)
      s.wait(0.2, 0.2)
      s.end(hold)
      s.wait(0.1, 0.1)
      s.read(node)
      s.makeLeader(node)
    },
  },

  /** Acknowledgements reach a leader that was replaced, right after a read. */
  'late-ack': {
    needs: [...needs, 'pause'],
    keepsLinks: true,
    write(s) {
      s.silence()
      const old = s.choose('leader', 1)
      const acks = s.hold('each', 'ack', s.choose('follower', s.nodes, [old]), old)
      s.held(acks)
      s.wait(0.05, 0.1)
      const pause = s.hit('pause', old)
      // A partition would also stop the acknowledgements.
      s.hold('onward', 'any', old)
      writeAtSuccessor(s, old)
      s.end(pause)
      s.read(old)
      s.end(acks)
      s.wait(0.3, 0.3)
    },
  },

  /** A leader gets acknowledgements of entries that it has lost since, when it leads again and lacks one follower. */
  'second-term': {
    needs,
    minNodes: 5,
    keepsLinks: true,
    write(s) {
      s.silence()
      const old = s.choose('leader', 1)
      const late = s.choose('follower', 1, [old])
      const others = s.choose('follower', s.nodes, [old, late])
      const acks = s.hold('each', 'stored', late, old)
      s.hit('partition', late, others)
      const cut = s.hold('onward', 'any', old, others)
      s.wait(0.02, 0.02)
      s.write(old, 10)
      s.election([old, late])
      s.hold('onward', 'any', old, late)
      const truncated = s.hold('onward', 'stored', old)
      const next = s.choose('leader', 1, [old, late])
      s.write(next, 1)
      s.end(cut)
      s.held(truncated)
      s.end(truncated)
      s.wait(0.05, 0.05)
      s.hit('partition', next)
      s.hold('each', 'candidacy', others)
      const missing = s.choose('follower', (s.nodes - 3) >> 1, [old, late, next])
      s.held(s.hold('onward', 'entries', old, missing), 3)
      s.end(acks)
      s.write(old, 3)
      s.wait(0.3, 0.3)
      s.hit('partition', old)
    },
  },

  /**
   * Figure 8 of the Raft paper. A leader returns with more old entries than fit into one append, and is cut off at its
   * first commit. A rival whose entries of a later term reached no other node then tries to replace them.
   */
  'figure-8': {
    needs,
    keepsLinks: true,
    write(s) {
      s.silence()
      s.wait(0.2, 0.2)
      const old = s.choose('leader', 1)
      const rival = s.choose('follower', 1, [old])
      const voters = s.hold('each', 'candidacy', s.choose('follower', s.nodes, [old, rival]))
      const rivalCut = s.hold('onward', 'entries', rival)
      const oldCut = s.hold('onward', 'any', old)
      s.wait(0.02, 0.02)
      if (s.random.chance(0.75)) s.longTail(old)
      else s.write(old, 3)
      s.election([old])
      s.write(rival, 1)
      s.held(rivalCut)
      const commit = s.hold('onward', 'commit', old)
      s.end(oldCut)
      s.held(commit, 4)
      // Until the nodes were asked again, the rival still seems to lead.
      s.wait(0.25, 0.25)
      s.end(rivalCut)
      s.election([old], 2)
      s.end(voters)
      writeAtSuccessor(s, old)
      s.end(commit)
      s.wait(0.5, 0.5)
      s.makeLeader(old)
    },
  },
}

export function writeAtSuccessor(s: Script, old: Label): void {
  s.election([old])
  s.write(s.choose('leader', 1, [old]), 1)
  s.writes(1, [old], 1)
}
