/** Scenarios about the disk work of nodes. Most lead a node into rare work while `disk-step` watches it. */
import type { Scenario, Script } from './script.ts'

/** A system that must not be killed, such as one without files, gets no deaths at disk steps either. */
const deaths = ['disk-step:kill', 'kill']

export const diskScenarios: Readonly<Record<string, Scenario>> = {
  /** All nodes die at their disk steps. The deaths of leaders bring the steps of elections. */
  stumble: {
    summary: 'all nodes die between two of their disk operations',
    needs: deaths,
    minNodes: 1,
    keepsLinks: true,
    test: { isReplacedByFailpoints: true },
    write(s) {
      s.drawn(stepFault(s))
      s.wait(2, 3)
      // A program may have steps only in its recovery, for example if it writes through mmap.
      s.endSoon(s.drawn('kill:one'))
      s.wait(1, 1)
    },
  },

  /** A node returns with a stale or conflicting log, and dies at the steps of truncating it or installing a snapshot. */
  setback: {
    summary: 'a stale node dies between the disk operations of catching up',
    needs: [...deaths, 'partition'],
    keepsLinks: true,
    test: { isReplacedByFailpoints: true },
    write(s) {
      const role = s.random.pick(['leader', 'follower'] as const)
      const behind = s.choose(role, 1)
      const cut = s.hit('partition', behind)
      if (role === 'leader') s.failover([behind])
      if (s.random.chance(0.7)) s.manyWrites([behind], 10)
      s.hit(stepFault(s), behind)
      s.end(cut)
      s.wait(2.5, 3.5)
    },
  },

  /** The same, but the conflict may span several files, and may reach beyond the snapshot that replaces it. */
  backtrack: {
    summary: 'a node with a long conflicting log dies while it catches up',
    needs: [...deaths, 'partition'],
    keepsLinks: true,
    write(s) {
      const role = s.random.pick(['leader', 'leader', 'leader', 'follower'] as const)
      const behind = s.choose(role, 1)
      const cut = s.hit('partition', behind)
      if (role === 'leader' && s.random.chance(0.75)) s.longTail(behind)
      if (role === 'leader') s.failover([behind])
      const bursts = s.random.pick([0, 0, 3, 5, 10])
      if (bursts > 0) s.manyWrites([behind], bursts)
      // Further writes would soon bring a newer snapshot, which repairs the node.
      if (s.random.chance(0.7)) s.silence()
      s.hit(stepFault(s), behind)
      s.end(cut)
      s.wait(2.5, 3.5)
    },
  },

  /** A disk fails for a moment. A node that survives it serves on, and is then restarted, as an operator would do. */
  hiccup: {
    summary: 'a disk fails briefly, and its node restarts',
    needs: ['disk:full', 'disk:error', 'kill'],
    minNodes: 1,
    keepsLinks: true,
    hasNoOverlap: true,
    needsFinalRestart: true,
    test: { plays: 2, isReplacedByFailpoints: true },
    write(s) {
      const node = s.choose(s.random.pick(['leader', 'follower']), 1)
      // Further writes would soon bring a compaction, which repairs the files.
      const isQuiet = s.random.chance(0.5)
      if (isQuiet) s.silence()
      const fault = s.hit(s.random.pick(['disk:full', 'disk:error']), node)
      s.wait(0.05, 0.05)
      const leader = s.choose('leader', 1)
      s.write(leader, 2)
      s.wait(0.1, 0.5)
      s.end(fault)
      if (isQuiet) s.write(leader, 2)
      s.writes(10, [], isQuiet ? 0.3 : 1)
      s.endSoon(s.hit('kill', node))
    },
  },
}

function stepFault(s: Script): string {
  if (s.names('disk-step:names')) return 'disk-step:names'
  return s.has('power') || s.has('disk-step:power') ? 'disk-step:power' : 'disk-step:kill'
}
