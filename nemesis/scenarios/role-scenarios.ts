/** Scenarios about the roles of leader and follower. They need no messages. */

import type { Label } from '../plan/scenario.ts'
import { writeAtSuccessor } from './late-scenarios.ts'
import type { Scenario, Script } from './script.ts'

/** Scenarios about when a leader must give way, and when it must stay. */
export const leaderScenarios: Readonly<Record<string, Scenario>> = {
  /** Isolate the leader while its clock goes back, write at its successor, and read at the old leader. */
  rewind: {
    summary: 'an isolated leader gets a read after its clock went back',
    needs: ['partition:isolate-leader', 'clock:back'],
    keepsLinks: true,
    write(s) {
      const old = s.choose('leader', 1)
      s.silence()
      s.hit('partition', old)
      // A later heartbeat would renew the lease by the new time.
      s.wait(0.1, 0.15)
      s.hit('clock:back', old)
      const pause = s.has('pause:leader') && s.random.chance(0.3) ? s.hit('pause', old) : undefined
      writeAtSuccessor(s, old)
      s.read(old)
      if (pause) s.end(pause)
      s.resume()
      s.wait(0.3, 0.5)
    },
  },

  /** The leader hears no majority, but still reaches a follower that the connected majority needs. */
  holdout: {
    summary: 'the leader hears no majority, but still reaches a follower',
    needs: ['partition'],
    keepsLinks: true,
    test: { rank: 9 },
    write(s) {
      const old = s.choose('leader', 1)
      if (s.nodes < 5) s.mute(s.choose('follower', s.nodes, [old]))
      else {
        const kept = s.choose('follower', 1, [old])
        s.hit('partition', s.choose('follower', s.minority - 1, [old, kept]))
        s.hit('partition', old, s.choose('follower', s.nodes, [old, kept]))
      }
      // The rule of progress judges only long periods.
      s.wait(11, 11, 9000)
    },
  },

  /** As many leaders in a row as the cluster can spare are isolated, and stay away for long. */
  exile: {
    summary: 'leaders are isolated in turn, and the remaining majority must make progress',
    needs: ['partition:isolate-leader'],
    keepsLinks: true,
    test: { rank: 9 },
    write(s) {
      const gone: Label[] = []
      do {
        if (gone.length > 0) s.failover([...gone])
        const leader = s.choose('leader', 1, [...gone])
        s.hit('partition', leader)
        gone.push(leader)
      } while (gone.length < s.minority)
      s.wait(11, 11, 9000)
    },
  },

  /** A follower returns from isolation to a healthy cluster, which needs no election. */
  returnee: {
    summary: 'an isolated follower returns to a healthy cluster',
    needs: ['partition'],
    keepsLinks: true,
    test: { rank: 9 },
    write(s) {
      s.wait(1.5, 1.5, 1200)
      const cut = s.hit('partition', s.choose('follower', 1))
      s.wait(3, 3)
      s.end(cut)
      s.wait(2, 2)
    },
  },
}

/**
 * Scenarios that spare the leader. Each change of leader resets what the leader knows about its followers, so mistakes in
 * that state need a long term. They get no slow links, which could depose the leader.
 */
export const followerScenarios: Readonly<Record<string, Scenario>> = {
  /** Followers miss writes, and fail again while they catch up. Then the majority needs them. */
  dropout: {
    summary: 'followers fail again while they catch up',
    needs: ['partition', 'kill'],
    keepsLinks: true,
    write(s) {
      const behind = s.choose('follower', s.minority)
      const kill = s.hit('kill', behind)
      burst(s)
      s.writes(s.random.pick([5, 20, 50]), [behind], 2)
      s.end(kill)
      s.wait(0.05, 0.4)
      burst(s)
      s.endSoon(s.hit(s.anyWay(), behind))
      s.hit('kill', s.choose('follower', s.minority, [behind]))
      s.wait(0.3, 0.6)
      s.writes(5, [], 2)
    },
  },

  /** The links of a follower fail in one direction, so the leader misjudges what it has received. */
  unheard: {
    summary: "a follower's links fail in one direction",
    needs: ['partition'],
    keepsLinks: true,
    write(s) {
      const follower = s.choose('follower', 1)
      const cut = s.hit(s.has('partition:one-way') ? 'partition:one-way' : 'partition', follower)
      s.wait(0.05, 0.1)
      burst(s)
      s.wait(0.1, s.random.pick([0.3, 1.5]))
      // A restart loses the messages that the cut has held.
      if (s.has('kill') && s.random.chance(0.5)) s.endSoon(s.hit('kill', follower))
      s.end(cut)
      s.wait(0.2, 0.5)
    },
  },
}

/** Concurrent writes fill the batches and pipelines that a low rate leaves empty. */
function burst(s: Script): void {
  s.write(s.choose('leader', 1), s.random.pick([5, 15, 30]))
}
