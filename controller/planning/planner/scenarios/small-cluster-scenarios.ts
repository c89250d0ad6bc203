/**
 * Scenarios for clusters of two voters and of one. Two voters need each other for every decision. A single one takes
 * shortcuts, such as committing without a reply, which it must stop taking when the cluster grows.
 */
import type { Label } from '../../../../nemesis/plan/scenario.ts'
import { makeLeader } from './change-scenarios.ts'
import type { Scenario, Script } from './script.ts'

export const smallClusterScenarios: Readonly<Record<string, Scenario>> = {
  /** The cluster shrinks to two voters, and perhaps to one. It is disturbed at each size, and while it grows again. */
  dwindle: {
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
