/** Scenarios about when a leader must give way, and when it must stay. They need no messages. */

import type { Label } from '../../../../nemesis/plan/scenario.ts'
import { writeAtSuccessor } from './late-scenarios.ts'
import type { Scenario } from './script.ts'

export const leaderScenarios: Readonly<Record<string, Scenario>> = {
  /** Isolate the leader while its clock goes back, write at its successor, and read at the old leader. */
  rewind: {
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
    needs: ['partition'],
    keepsLinks: true,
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
    needs: ['partition:isolate-leader'],
    keepsLinks: true,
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
    needs: ['partition'],
    keepsLinks: true,
    write(s) {
      s.wait(1.5, 1.5, 1200)
      const cut = s.hit('partition', s.choose('follower', 1))
      s.wait(3, 3)
      s.end(cut)
      s.wait(2, 2)
    },
  },
}
