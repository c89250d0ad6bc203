/** Scenarios that vary the load. The suite gives each the clients that it needs, so no seed draws them. */
import type { Scenario } from './script.ts'

/** Many stores compact their logs, or fill a request, at 1,000 entries. */
const longLogEntries = 2000

export const loadScenarios: Readonly<Record<string, Scenario>> = {
  /** A follower misses a long log. The leader then fails, a node restarts, and the majority needs that follower. */
  'long-log': {
    summary: 'a follower misses the end of 2,000 writes, and is needed after the leader has failed',
    needs: ['partition'],
    uses: ['kill'],
    needsCues: true,
    keepsLinks: true,
    checks: ['restart', 'followers-away'],
    test: { setup: 'long-log' },
    write(s) {
      s.silence()
      s.fill(longLogEntries - 200, [])
      const behind = s.choose('follower', 1)
      const absence = s.hit(s.has('kill') ? 'kill' : 'partition', behind)
      s.fill(200, [behind])
      const old = s.choose('leader', 1, [behind])
      s.hit('partition', old)
      s.end(absence)
      s.resume()
      s.failover([old])
      s.writes(5, [old])
    },
  },

  /** Many clients write over slow links, so that entries are committed in batches. Then each node restarts from its files. */
  crowd: {
    summary: 'many clients write over slow links, and all nodes restart',
    needs: ['weather:slow'],
    uses: ['kill'],
    keepsLinks: true,
    test: { setup: 'crowd' },
    write(s) {
      const slow = s.drawn('weather:slow', 'all')
      // A later snapshot would replace a wrong one, so there is a restart after the usual thresholds.
      for (const count of [150, 950]) {
        s.writes(count, [], 12)
        if (!s.has('kill:all')) continue
        s.endSoon(s.drawn('kill:all'))
        s.failover([])
      }
      s.end(slow)
    },
  },

  /**
   * A follower of a quiet cluster loses only its link to the leader. Its log stays complete, so the other nodes may elect it
   * while they still confirm the old leader. That one is read right after the first write at its successor.
   */
  'quiet-cut': {
    summary: 'a follower of a quiet cluster loses only its link to the leader',
    needs: ['partition'],
    needsCues: true,
    keepsLinks: true,
    test: { plays: 3 },
    write(s) {
      s.silence()
      s.wait(0.3, 0.3, 300)
      const old = s.choose('leader', 1)
      const follower = s.choose('follower', 1, [old])
      const others = s.choose('follower', s.nodes, [old, follower])
      s.hit('partition', follower, old)
      s.steps.push({ step: 'failover', outside: [old, others], sendsWrites: true })
      s.read(old)
    },
  },
}
