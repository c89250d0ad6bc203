/**
 * Scenarios that spare the leader. Each change of leader resets what the leader knows about its followers, so mistakes in
 * that state need a long term. They get no slow links, which could depose the leader.
 */
import type { Scenario, Script } from './script.ts'

export const followerScenarios: Readonly<Record<string, Scenario>> = {
  /** Followers miss writes, and fail again while they catch up. Then the majority needs them. */
  dropout: {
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
