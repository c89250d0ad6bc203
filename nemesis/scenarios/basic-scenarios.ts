/** The scenarios that any run may draw. They need only the faults of a black box, and no messages. */
import type { Label } from '../plan/scenario.ts'
import type { Scenario, Script } from './script.ts'

const isolation = 'partition:isolate-leader'

export const basicScenarios: Readonly<Record<string, Scenario>> = {
  sleeper: {
    summary: 'a paused leader resumes in isolation, after its successor has acknowledged writes',
    needs: [isolation, 'pause:leader'],
    test: { rank: 1 },
    write(s) {
      const old = s.choose('leader', 1)
      const pause = s.hit('pause', old)
      s.hit('partition', old)
      s.failover([old])
      s.writes(10, [old])
      s.end(pause)
      s.wait(0.5, 1)
    },
  },

  /** Restart the isolated leader, which has writes that no other node has, and hand over until it may lead again. */
  comeback: {
    summary: 'an isolated leader restarts with writes that no other node has',
    needs: [isolation, 'kill:leader'],
    test: { rank: 1 },
    write(s) {
      const old = s.choose('leader', s.has('kill') ? s.minority : 1)
      const cut = s.hit('partition', old)
      s.wait(0.3, 0.6)
      s.endSoon(s.hit('kill', old))
      s.writes(10, [old])
      handOver(s, { nodes: old, fault: cut }, 2)
    },
  },

  /** The isolated leader dies with writes that no other node has, and returns long after the next election. */
  latecomer: {
    summary: 'a leader with writes that no other node has misses the start of the next term',
    needs: [isolation, 'kill:leader'],
    test: { rank: 1 },
    write(s) {
      const old = s.choose('leader', s.has('kill') ? s.minority : 1)
      const cut = s.hit('partition', old)
      s.wait(0.3, 0.6)
      const kill = s.hit('kill', old)
      // The first messages of the next leader are lost, so the node learns of it from later ones.
      s.end(cut)
      s.failover([old])
      s.writes(s.random.pick([0, 10, 30]), [old])
      s.end(kill)
      s.wait(0.6, 1)
      handOver(s, undefined, 2)
    },
  },

  tie: {
    summary: 'two minorities start elections, and a paused node then hears from both',
    needs: ['partition', 'pause'],
    write(s) {
      const hub = s.choose('leader', 1)
      const side = s.choose('follower', (s.nodes - 1) >> 1, [hub])
      s.hit('partition', side, s.choose('follower', s.nodes, [hub, side]))
      const cut = s.hit('partition', hub)
      s.wait(1.2, 2)
      const pause = s.hit('pause', hub)
      s.wait(0.2, 0.3)
      s.end(cut)
      s.wait(0.5, 1)
      s.end(pause)
      s.writes(30, [], 2)
    },
  },

  /** Two sides hold an election in single steps, as only one of them runs at a time. The voter between them restarts. */
  lockstep: {
    summary: 'two elections advance in turns, and the node between them restarts after each vote',
    needs: ['partition', 'pause', 'kill'],
    keepsLinks: true,
    test: { rank: 1 },
    write(s) {
      const voter = s.choose('follower', 1)
      const first = s.choose('follower', (s.nodes - 1) >> 1, [voter])
      const second = s.choose('follower', s.nodes, [voter, first])
      let frozenVoter = s.hit('pause', voter)
      // A node that restarts while it is frozen stops as soon as it is ready.
      const restartVoter = (afterFailovers: number): void => {
        const kill = s.hit('kill', voter)
        s.wait(afterFailovers, afterFailovers)
        s.end(kill)
        s.wait(0.8, 1)
      }
      s.hit('partition', first, second)
      const cut = s.hit('partition', voter)
      restartVoter(0.6)
      s.end(cut)
      s.wait(0.4, 0.5)
      const [frozenFirst, frozenSecond] = [s.hit('pause', first), s.hit('pause', second)]
      s.wait(0.15, 0.15)
      frozenVoter = s.turn(frozenVoter, voter)
      const frozenAgain = s.turn(frozenFirst, first)
      frozenVoter = s.turn(frozenVoter, voter)
      restartVoter(0.03)
      s.end(frozenVoter)
      s.end(frozenSecond)
      s.wait(0.3, 0.5)
      s.end(frozenAgain)
      s.writes(30, [], 2)
    },
  },

  straggler: {
    summary: 'late responses of paused followers reach a replaced leader',
    needs: ['partition', 'pause', 'weather:slow'],
    keepsLinks: true,
    write(s) {
      const slow = s.drawn('weather:slow', 'all')
      s.wait(0.3, 0.3)
      const old = s.choose('leader', 1)
      const late = s.choose('follower', s.nodes >> 1, [old])
      const frozenLate = s.hit('pause', late)
      s.wait(0.8, 1)
      const frozenOld = s.hit('pause', old)
      // The messages that are on their way still arrive.
      s.wait(0.3, 0.3)
      const cut = s.hit('partition', old, late)
      s.hit('partition', old, s.choose('follower', s.nodes, [old, late]))
      s.wait(0.1, 0.1)
      s.end(slow)
      s.end(frozenLate)
      s.failover([old])
      s.writes(10, [old], 2)
      s.wait(0.3, 1)
      s.end(frozenOld)
      s.wait(0.05, 0.25)
      s.end(cut)
      s.wait(0.3, 0.5)
    },
  },

  handover: {
    summary: 'each new leader is taken out, and its predecessor returns',
    needs: [isolation],
    test: { rank: 1 },
    write: (s) => handOver(s, undefined, s.random.between(2, 4)),
  },

  laggard: {
    summary: 'followers miss writes, and are then needed for a majority',
    needs: ['partition'],
    write(s) {
      const behind = s.choose('follower', s.minority)
      const fault = s.hit(s.anyWay(), behind)
      s.writes(s.random.pick([10, 50, 300]), [behind], 8)
      // After a restart, many systems have no old entries left, and must send a snapshot.
      if (s.has('kill') && s.random.chance(0.25)) {
        s.endSoon(s.hit('kill', s.choose('follower', s.nodes, [behind])))
        s.writes(5, [behind])
      }
      handOver(s, { nodes: behind, fault }, 2)
    },
  },

  /** Slow down the disks of the followers, cut the power of all nodes, and start the old leader last. */
  blackout: {
    summary: "all nodes lose power while the followers' disks are slow",
    needs: ['power'],
    minNodes: 1,
    test: { rank: 1 },
    write(s) {
      const old = s.choose('leader', s.minority)
      const others = s.choose('follower', s.nodes, [old])
      const disks = s.has('disk:slow') ? s.hit('disk:slow', others) : undefined
      s.wait(0.6, 1)
      s.writes(5, [], 2)
      const power = s.hit('power', others)
      if (s.minority > 0) s.hit('power', old)
      s.wait(0.1, 0.3)
      if (disks) s.end(disks)
      s.end(power)
      s.failover([old])
    },
  },

  reboot: {
    summary: 'all nodes restart at once',
    needs: ['kill:all'],
    minNodes: 1,
    test: { rank: 1 },
    write(s) {
      s.endSoon(s.drawn('kill:all'))
      s.failover([])
    },
  },

  /** Kill the leader in the middle of a write or a sync, and perhaps cut its power. */
  crash: {
    summary: 'the leader dies at a write or a sync',
    needs: ['crash-point'],
    minNodes: 1,
    write(s) {
      const old = s.choose('leader', 1)
      s.drawn('crash-point', 'leader')
      s.wait(1, 1.5)
      if (s.has('power') && s.random.chance(0.5)) s.endSoon(s.hit('power', old))
    },
  },

  single: {
    summary: 'one fault hits a random target',
    needs: [],
    minNodes: 1,
    write: (s) => single(s),
  },
}

/** Default: a random fault. */
export function single(s: Script, fault?: string): void {
  s.drawn(fault)
  s.wait(1, 3)
}

interface Outage {
  readonly nodes: Label
  readonly fault: string
}

/** Takes the leader out, lets the nodes back in that were out, and waits for the next leader. */
function handOver(s: Script, first: Outage | undefined, times: number): void {
  let out = first
  for (let left = times; left > 0; left--) {
    const nodes = s.choose('leader', s.minority, out && [out.nodes])
    const fault = s.hit(out ? s.anyWay() : 'partition', nodes)
    if (out) {
      // The others forget their leader before the old nodes return, so the first candidate gets their votes.
      s.wait(0.1, s.random.pick([0.2, 1]))
      s.end(out.fault)
    }
    s.failover([nodes])
    s.writes(s.random.pick([0, 0, 5, 30]), [nodes])
    out = { nodes, fault }
  }
}
