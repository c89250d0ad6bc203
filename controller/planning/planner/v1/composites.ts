/**
 * Composites: several faults at fixed times, which version 1 draws in varied plans without scenarios. In a plan, a
 * composite is a list of ordinary planned faults. Parts that must hit the same node have the same draw.
 */

import { type Random, weighted } from '../../../../cluster/base/random.ts'
import type { Target } from '../../../../cluster/interfaces/fault-target.ts'
import type { PlannedFault } from '../../../../nemesis/plan/plan.ts'
import type { basicFaults as faults } from '../../../../nemesis/registry.ts'

/** One fault of a composite. */
export type Part = Omit<PlannedFault, 'id' | 'composite'>

export interface Composite {
  readonly summary: string
  /** The faults that it is made of. It is drawn only if the user chose all of them. */
  readonly uses: readonly (keyof typeof faults)[]
  /** Draws the parts. They begin at `fromMs` of the main phase or later. */
  plan(random: Random, fromMs: number): readonly Part[]
}

/** An isolated leader with a wrong clock may believe for too long that its lease is valid. */
const skewedLeader: Composite = {
  summary: 'change the clock of the leader and isolate it at the same moment',
  uses: ['clock', 'partition'],
  plan(random, fromMs) {
    const draw = random.below(0x80000000) * 2
    const pick = weighted(random, [
      { item: 'slow', weight: 60 },
      { item: 'fast', weight: 20 },
      { item: 'back', weight: 20 },
    ])
    const forMs = random.between(800, 3000)
    return [
      { fault: 'clock', target: { pick, at: 'leader', draw }, begin: { atMs: fromMs }, forMs },
      isolateLeader(draw, { atMs: fromMs }, forMs - random.between(0, 400)),
    ]
  },
}

/** A node whose term rose while it was isolated returns while the others elect a leader. */
const returningTerm: Composite = {
  summary:
    'isolate a node until its term has increased, pause it, heal the links, kill the leader, and resume the node',
  uses: ['partition', 'pause', 'kill'],
  plan(random, fromMs) {
    const draw = random.uint32()
    const cutMs = random.between(600, 1800)
    const pauseMs = random.between(600, 1600)
    const resumeMs = fromMs + cutMs + pauseMs
    return [
      { fault: 'partition', target: { pick: 'isolate-one', draw }, begin: { atMs: fromMs }, forMs: cutMs },
      {
        fault: 'pause',
        target: { pick: 'one', draw },
        begin: { atMs: fromMs + cutMs - 50 },
        forMs: pauseMs + 50,
      },
      {
        fault: 'kill',
        target: { pick: 'leader', draw },
        begin: { atMs: resumeMs - random.between(50, 600) },
        forMs: random.between(300, 1500),
      },
    ]
  },
}

/** Two nodes are down at once, and one of them may have lost unsynced writes. */
const killAndPower: Composite = {
  summary: 'kill the leader and cut the power of another node at the same moment',
  uses: ['power', 'kill'],
  plan(random, fromMs) {
    const draw = random.uint32()
    // The power cut comes first, because it needs a living leader to choose a node that is not the leader.
    return [
      {
        fault: 'power',
        target: { pick: 'follower', draw },
        begin: { atMs: fromMs },
        forMs: random.between(200, 2000),
      },
      { fault: 'kill', target: { pick: 'leader', draw }, begin: { atMs: fromMs }, forMs: random.between(200, 2000) },
    ]
  },
}

/** The last acknowledged write is on few nodes, and the entries after it are on fewer (figure 8 of the Raft paper). */
const cutAfterWrite: Composite = {
  summary: 'isolate the leader right after it acknowledged a write, and then the next one',
  uses: ['partition'],
  plan(random, fromMs) {
    const firstMs = random.between(500, 1500)
    const after = (notBeforeMs: number): Part['begin'] => ({
      on: 'write-acknowledged',
      notBeforeMs,
      afterMs: random.below(5),
    })
    const secondMs = fromMs + firstMs + random.between(-200, 600)
    return [
      isolateLeader(random.uint32(), after(fromMs), firstMs),
      isolateLeader(random.uint32(), after(secondMs), random.between(500, 1500)),
    ]
  },
}

/** A node forgets the votes and terms that it did not write to disk in time. */
const flap: Composite = {
  summary: 'kill a node and restart it within 5 to 60 ms, several times',
  uses: ['kill'],
  plan(random, fromMs) {
    const draw = random.uint32()
    const pick = weighted(random, [
      { item: 'one', weight: 40 },
      { item: 'leader', weight: 40 },
      { item: 'minority', weight: 20 },
    ])
    const gapMs = random.between(60, 400)
    const parts: Part[] = []
    let atMs = fromMs
    for (let left = random.between(3, 8); left > 0; left--) {
      const forMs = random.between(5, 60)
      parts.push({ fault: 'kill', target: { pick, draw }, begin: { atMs }, forMs })
      atMs += forMs + random.between(20, gapMs)
    }
    return parts
  },
}

/** Each leader is replaced before it has made the logs of its followers equal to its own. */
const rotateLeader: Composite = {
  summary: 'isolate each leader soon after it was elected',
  uses: ['partition'],
  plan(random, fromMs) {
    const parts: Part[] = [isolateLeader(random.uint32(), { atMs: fromMs }, random.between(400, 1200))]
    let notBeforeMs = fromMs
    for (let left = random.between(2, 4); left > 0; left--) {
      const begin = { on: 'leader-elected', notBeforeMs: notBeforeMs + 50, afterMs: random.between(0, 150) } as const
      parts.push(isolateLeader(random.uint32(), begin, random.between(400, 1200)))
      // Waits until the previous part has probably begun, so that one election does not trigger both.
      notBeforeMs += random.between(600, 1200)
    }
    return parts
  },
}

/** All composites by name. */
export const composites = {
  'skewed-leader': skewedLeader,
  'returning-term': returningTerm,
  'kill-and-power': killAndPower,
  'cut-after-write': cutAfterWrite,
  flap,
  'rotate-leader': rotateLeader,
} satisfies Record<string, Composite>

/** Returns the composites that use only these faults, in the order of the registry. */
export function compositesOf(faultNames: ReadonlySet<string>): readonly (readonly [name: string, Composite])[] {
  return Object.entries(composites).filter(([, { uses }]) => uses.every((name) => faultNames.has(name)))
}

function isolateLeader(draw: number, begin: Part['begin'], forMs: number): Part {
  const target: Target = { pick: 'isolate-leader', draw }
  return { fault: 'partition', target, begin, forMs }
}
