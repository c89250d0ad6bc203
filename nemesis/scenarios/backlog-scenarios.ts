/**
 * A follower misses many writes. With payloads, these have more bytes than many servers accept in one request. Their liveness
 * check then needs that follower for a majority, makes it lead, and restarts all nodes.
 */
import type { Scenario } from './script.ts'

/**
 * The short one comes first, because the long one uses up the budget for large values, and a leader that resends megabytes
 * in vain is slow to simulate. Its bursts are small, so that the other followers keep up.
 */
export const backlogScenarios: Readonly<Record<string, Scenario>> = {
  'short-backlog': backlogOf({
    summary: 'a follower misses some writes, is needed for a majority and leads, and all nodes restart',
    bursts: 8,
    writes: 2,
    test: { rank: 4, plays: 1, count: 16 },
  }),
  // A compaction replaces a backlog by a snapshot. So the test has over 1 MB in few entries, and is played three times.
  'long-backlog': backlogOf({
    summary: 'a follower misses many writes, is needed for a majority and leads, and all nodes restart',
    bursts: 10,
    writes: 24,
    test: { rank: 5, plays: 3, count: 72 },
  }),
}

interface Backlog extends Pick<Scenario, 'summary'> {
  readonly bursts: number
  /** In each burst. */
  readonly writes: number
  /** A test has `count` writes in each play. */
  readonly test: Readonly<Record<'rank' | 'plays' | 'count', number>>
}

function backlogOf({ bursts, summary, test: { count, ...test }, writes }: Backlog): Scenario {
  return {
    summary,
    needs: ['partition'],
    uses: ['kill'],
    keepsLinks: true,
    hasNoOverlap: true,
    checks: ['lead', 'bare-restart'],
    test: { setup: 'payloads', ...test },
    write(s) {
      // Meanwhile, the ordinary clients write to many keys, and read what the last play has left.
      s.wait(0, 0, 1000)
      s.silence()
      const node = s.choose('follower', 1)
      // Behind a cut link, each unanswered request would keep its copy of the backlog in the leader's memory.
      s.hit(s.has('kill') ? 'kill' : 'partition', node)
      s.wait(0.1, 0.1)
      if (s.isTest) return s.fillInBursts(count, [node], writes)
      const leader = s.choose('leader', 1, [node])
      for (let left = bursts; left > 0; left--) {
        s.write(leader, writes)
        s.writes(writes, [node], 0.5)
      }
    },
  }
}
