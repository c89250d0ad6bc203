/** Scenarios that each put one rule of figure 2 of the Raft paper to the test. `elections.ts` has their common parts. */
import type { Label } from '../plan/scenario.ts'
import { deposedWithTail } from './aftermath-scenarios.ts'
import { askAfterRestart, chooseRoles, leadAgain, nominate, type Roles, settle, strandWrites } from './elections.ts'
import { writeAtSuccessor } from './late-scenarios.ts'
import type { Scenario, Script } from './script.ts'

const common = { needs: ['hold', 'partition'], keepsLinks: true, hasNoOverlap: true, test: { rank: 2 } } as const

export const ruleScenarios: Readonly<Record<string, Scenario>> = {
  /** Like `after-vote`, but with a power cut if the run has any, and also in a cluster of three. */
  'forgotten-vote': {
    summary: 'a node votes, loses power, and is asked again in that term',
    ...common,
    needs: [...common.needs, 'kill'],
    uses: ['pause', 'power'],
    write: (s) => askAfterRestart(s, (voter) => s.hit(s.worstDeath(), voter)),
  },

  /** Several nodes stand in the same term, and their requests cross. One of them is the last leader, if it may restart. */
  'own-vote': {
    summary: 'two candidates of one term ask each other for a vote',
    ...common,
    write(s) {
      settle(s)
      const all = s.choose('leader', s.nodes)
      // A longer delay lets more nodes stand, but the first may have given up by then.
      for (const delay of s.has('kill') ? [0.35, 0.6] : [0.5]) {
        const leader = s.choose('leader', 1)
        const requests = s.hold('onward', 'candidacy', all, all)
        if (s.has('kill')) s.endSoon(s.hit('kill', leader))
        else s.hit('partition', leader)
        s.held(requests, 4)
        s.wait(delay, delay)
        s.end(requests)
        s.wait(0.2, 0.2)
        s.election([])
        s.wait(0.2, 0.2)
      }
    },
  },

  /**
   * A candidate enters a new term, but its requests are lost, and the leader stays. With pre-vote, it cannot stand again, so
   * it rejoins only if the leader learns of that term from its responses.
   */
  'lost-candidacy': {
    summary: 'a candidate enters a new term, but its requests are lost, and the leader stays',
    ...common,
    needs: [...common.needs, 'pause'],
    write(s) {
      const { leader, candidate } = chooseRoles(s)
      const requests = s.hold('onward', 'vote', candidate)
      const pause = s.hit('pause', leader)
      s.held(requests, 3)
      const cut = s.hit('partition', candidate, undefined, { isLossy: true })
      s.end(pause)
      s.wait(0.1, 0.1)
      s.end(requests)
      s.write(leader, 1)
      s.writes(1, [candidate], 0.5)
      dropPendingRequests(s)
      s.end(cut)
      s.wait(0.3, 0.3)
    },
  },

  /**
   * An isolated leader gets the longest log, while a candidate reaches higher terms in elections whose requests are lost. A
   * majority then needs both, and only the former leader can win. So it must step down, adopt that term, and stand.
   */
  'only-winner': {
    summary: 'a deposed leader has the longest log but the lowest term of a bare majority',
    ...common,
    write(s) {
      const { leader, candidate, voters, rivals } = chooseRoles(s)
      const requests = s.hold('each', 'vote', candidate, voters)
      const cut = s.hit('partition', leader, undefined, { isLossy: true })
      s.wait(0.1, 0.1)
      s.write(leader, 1, 50)
      s.wait(4, 4)
      const absent = s.choose('follower', s.minority, [leader, candidate])
      s.hit('partition', absent)
      s.wait(0.1, 0.1)
      s.end(requests)
      s.end(rivals)
      dropPendingRequests(s)
      s.end(cut)
      s.resume()
      // The rule of progress judges only long periods.
      s.writes(1, [absent], 30)
    },
  },

  /** The first candidate lacks the last committed entry. The voters may restart when they have learned of its term. */
  'shorter-log': {
    summary: 'the first candidate lacks the last committed entry',
    ...common,
    write(s) {
      const { leader, candidate, voters, rivals } = chooseRoles(s)
      const { request } = nominate(s, { leader, candidate, voters })
      s.write(leader, 1)
      s.writes(1, [candidate], 1)
      s.hit('partition', leader)
      s.end(request)
      s.wait(0.1, 0.1)
      if (s.has('kill') && s.random.chance(0.5)) {
        const cut = s.hit('partition', candidate)
        s.endSoon(s.hit(s.worstDeath(), voters))
        s.ready(voters)
        s.held(rivals)
        s.end(cut)
      }
      electAnother(s, leader, rivals)
    },
  },

  /** A deposed leader is the first candidate. Its log is the longest, but lacks the committed entry of its successor. */
  'longer-log': {
    summary: 'the first candidate has the longest log, which ends in an older term',
    ...common,
    write(s) {
      const roles = chooseRoles(s)
      const { leader, candidate: successor, voters, rivals } = roles
      const { entries } = depose(s, roles, { lost: 6, committed: 1 })
      const request = s.hold('onward', 'candidacy', leader, voters)
      s.end(entries)
      s.held(request, 4)
      s.hit('partition', successor)
      s.end(request)
      electAnother(s, successor, rivals)
    },
  },

  /**
   * The entries of a deposed leader reach the followers of its successor. Its clients still wait when other entries are
   * committed at their indexes. It restarts after that truncation.
   */
  'old-append': {
    summary: "a deposed leader's entries arrive in the next term, while its clients still wait",
    ...common,
    write(s) {
      const roles = chooseRoles(s)
      const { leader, candidate: successor, rivals } = roles
      const { cut, entries } = depose(s, roles, { lost: s.random.pick([3, 6]), committed: 3 })
      s.read(leader)
      s.end(entries)
      s.wait(0.05, 0.15)
      s.read(leader)
      s.end(cut)
      s.pass('ack', leader, successor)
      s.wait(0.2, 0.2)
      s.hit('partition', successor)
      if (s.has('kill')) s.endSoon(s.hit(s.anyDeath(), leader))
      electAnother(s, successor, rivals)
    },
  },

  're-election': {
    summary: 'a former leader leads again, while its followers stay away',
    ...common,
    write: (s) => leadAgain(s, 'timely'),
  },

  /** The leader is cut off before it announces its last commit. Its successor gets reads, but no write. */
  'quiet-failover': {
    summary: 'a new leader does not know of the last commit, and gets reads but no write',
    ...common,
    write(s) {
      settle(s)
      const old = s.choose('leader', 1)
      const others = s.choose('follower', s.nodes, [old])
      s.hold('onward', 'commit', old)
      s.wait(0.02, 0.02)
      s.write(old, 1)
      s.writes(1, [], 1)
      s.hit('partition', old)
      // A read may be an entry too. So it comes either before the successor can commit, or after an idle period.
      const entries = s.random.chance(0.6) ? s.hold('each', 'entries', others, others) : undefined
      s.election([old])
      if (entries) {
        s.read(others)
        s.end(entries)
        s.wait(0.2, 0.2)
      } else s.wait(1.5, 2)
      s.read(others)
      s.wait(0.2, 0.2)
    },
  },

  /** The cluster splits into two sides that each lack one node for a majority. Both get writes and reads. */
  'no-majority': {
    summary: 'two sides each lack one node for a majority',
    ...common,
    needs: ['partition'],
    test: { setup: 'even' },
    write(s) {
      const first = s.choose('leader', s.nodes >> 1)
      const second = s.choose('follower', s.nodes >> 1, [first])
      s.hit('partition', first)
      const cut = s.hit('partition', second)
      s.wait(0.1, 0.1)
      s.write(first, 1)
      s.election([first], 2)
      s.write(second, 1)
      s.wait(0.1, 0.2)
      s.read(first)
      s.end(cut)
      s.election([first], s.nodes % 2 === 1 ? 3 : 0.1)
      s.read(second)
    },
  },

  /**
   * A follower dies before it syncs an entry, finds the entry in its file, and acknowledges it for a bare majority. It then
   * loses power, is the only witness of the next election, and restarts once more on the log that it has repaired.
   */
  'second-crash': {
    summary: 'a follower dies before a sync, acknowledges that entry, and then loses power',
    ...common,
    needs: ['partition', 'kill', 'power', 'crash-point:before-sync'],
    write(s) {
      settle(s)
      const leader = s.choose('leader', 1)
      const node = s.choose('follower', 1, [leader])
      const behind = s.choose('follower', s.minority, [leader, node])
      const others = s.choose('leader', s.minority, [node, behind])
      const absence = s.hit('kill', behind)
      const crash = s.hit('crash-point:before-sync', node)
      s.wait(0.2, 0.2)
      s.write(leader, 1)
      s.wait(0.15, 0.15, 150)
      s.end(crash)
      s.writes(1, [behind], 2)
      s.hit('partition', others)
      s.endSoon(s.hit('power', node))
      s.end(absence)
      s.election([others])
      s.read(s.choose('leader', 1, [others]))
      writeAtSuccessor(s, others)
      s.endSoon(s.hit('kill', node))
      s.ready(node)
    },
  },

  /**
   * A deposed leader installs a snapshot that ends within its uncommitted entries. It stands for election right after that,
   * and again when it has stored further entries and restarted.
   */
  'conflicting-snapshot': {
    summary: 'a deposed leader installs a snapshot that ends within its uncommitted entries',
    ...common,
    needs: [...common.needs, 'kill'],
    test: { needsSnapshots: 'sent' },
    write(s) {
      const { cut, node } = deposedWithTail(s, 'long')
      // Behind a partition, the first appends of its successor would only wait, and then remove the conflict.
      const death = s.hit('kill', node)
      s.end(cut)
      s.manyWrites([node], 9)
      s.wait(1, 1, 1000)
      const installed = s.hold('onward', 'installed', node)
      s.end(death)
      s.held(installed, 4)
      s.wait(1.5, 1.5, 1100)
      s.end(installed)
      s.wait(0.3, 0.3)
      s.election([node])
      s.write(s.choose('leader', 1, [node]), 1)
      s.wait(1, 1)
      s.hold('onward', 'any', node)
      s.endSoon(s.hit(s.anyDeath(), node))
      s.ready(node)
      s.wait(1.5, 1.5)
    },
  },
}

/** The candidate replaces the leader and commits writes. Returns the two holds that keep the old leader unaware of that. */
function depose(
  s: Script,
  roles: Roles,
  { committed, lost }: { readonly lost: number; readonly committed: number },
): { readonly cut: string; readonly entries: string } {
  const { leader, candidate } = roles
  const { cut, request } = nominate(s, roles)
  const entries = strandWrites(s, roles, lost)
  s.end(request)
  s.election([leader])
  s.write(candidate, committed)
  s.writes(committed, [leader], 1)
  return { cut, entries }
}

/** Lets the only candidate try, and then all nodes. The winner is read before a write can hide a loss. */
function electAnother(s: Script, absent: Label, rivals: string): void {
  s.election([absent], 1.5)
  s.end(rivals)
  s.election([absent])
  s.read(s.choose('leader', 1, [absent]))
  s.resume()
  s.writes(2, [absent], 2)
}

/** A request that still waits for its connection would arrive after the heal, so this lets its sender give up. */
function dropPendingRequests(s: Script): void {
  s.wait(1.5, 1.5, 1200)
}
