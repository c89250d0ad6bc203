import { expect, test } from 'vitest'
import type { MemberState } from '../cluster/interfaces/members.ts'
import { Scheduler } from '../cluster/runtimes/sim/scheduler.ts'
import { ScriptedSystem } from '../workloads/fixtures/scripted-system.ts'
import { Director } from './director.ts'
import type { Step } from './plan/scenario.ts'
import { basicFaults as known } from './registry.ts'
import { Schedule } from './schedule.ts'

const nodes = ['n1', 'n2', 'n3']
const target = { pick: 'these', draw: 0 }

/** Pauses the leader until another node serves, and then for one more failover time. */
const steps: readonly Step[] = [
  { step: 'choose', as: 'old', role: 'leader', count: 1, outside: [], draw: 0 },
  { step: 'begin', as: 'pause', fault: 'pause', target, on: 'old' },
  { step: 'failover', outside: ['old'] },
  { step: 'wait', failovers: 1 },
]

interface Cluster {
  /** The time after which the next node replaces a paused leader. */
  readonly failoverMs: number
  readonly saysWhoLeads?: boolean
  /** Whether followers pass writes on to the leader. */
  readonly forwards?: boolean
  /** The state of the last node. */
  readonly state?: MemberState
}

/** A write is acknowledged every 10 ms, unless the leader is paused. Returns each fault as `NODE FROM LENGTH`, in seconds. */
function played(
  { failoverMs, saysWhoLeads = true, forwards = false, state = 'member' }: Cluster,
  durationMs: number,
): string[] {
  const clock = new Scheduler()
  const system = Object.assign(new ScriptedSystem({ nodes, scheduler: clock }), {
    memberState: (node: string) => (node === 'n3' ? state : 'member'),
  })
  const list = [{ id: 's1', name: 'test', steps }]
  const schedule = new Schedule({
    known,
    faults: [],
    scenarios: { failoverMs: 1000, durationMs, list },
    system,
    clock,
    startUs: 0,
  })
  let [term, downMs] = [0, 0]
  for (let ms = 0; ms < durationMs; ms += 10) {
    const isPaused = (node: string) => schedule.active().some((fault) => fault.target.nodes?.includes(node))
    downMs = isPaused(nodes[term % 3]!) ? downMs + 10 : 0
    if (downMs >= failoverMs) [term, downMs] = [term + 1, 0]
    if (saysWhoLeads) system.elect(nodes[term % 3]!, term)
    const serving = forwards ? nodes.filter((node) => !isPaused(node)) : [nodes[term % 3]!]
    if (downMs === 0) schedule.acknowledged(serving[(ms / 10) % serving.length])
    clock.runUntil((ms + 10) * 1000)
  }
  schedule.heal()
  return schedule.evidence().map(({ beganUs = 0, endedUs = 0, resolved }) => {
    return `${resolved?.text} ${((endedUs - beganUs) / 1e6).toFixed(0)}`
  })
}

test('waits are multiples of the measured failover time, so one scenario fits fast and slow systems', () => {
  expect(played({ failoverMs: 500 }, 5000).slice(0, 3)).toEqual(['n1 1', 'n2 1', 'n3 1'])
  expect(played({ failoverMs: 20_000 }, 125_000).slice(0, 3)).toEqual(['n1 40', 'n2 40', 'n3 40'])
})

test('a system that never fails over gets one long wait, and then short ones', () => {
  expect(played({ failoverMs: Infinity }, 30_000).slice(0, 3)).toEqual(['n1 10', 'n1 4', 'n1 4'])
})

test.each<[MemberState, string]>([
  ['learner', 'n1 1'],
  ['removed', 'n1 1'],
  ['leaving', 'n1 10'],
])('a failover is awaited only if the other voters may be a majority: the third node is %s', (state, expected) => {
  expect(played({ failoverMs: Infinity, state }, 30_000)[0]).toBe(expected)
})

test('without a known leader, the only node that acknowledges writes is taken for it', () => {
  expect(played({ failoverMs: 2000, saysWhoLeads: false }, 15_000).slice(0, 3)).toEqual(['n1 4', 'n2 4', 'n3 4'])
})

test('if all nodes acknowledge writes and none says that it leads, each is tried in turn', () => {
  const faults = played({ failoverMs: Infinity, saysWhoLeads: false, forwards: true }, 30_000)
  expect(faults.slice(0, 4)).toEqual(['n1 10', 'n2 1', 'n3 1', 'n1 4'])
})

test('a failover that sends writes ends soon after the election, although no client writes', () => {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes, scheduler: clock })
  const endedMs: number[] = []
  const cued = { sent: 1, open: 0, ok: 1 }
  const eager = [...steps.slice(0, 2), { step: 'failover', outside: ['old'], sendsWrites: true } as const]
  const director = new Director({
    scenarios: { failoverMs: 1000, healthyWrites: 1, list: [{ id: 's1', name: 'test', steps: eager }] },
    system,
    clock,
    durationMs: 30_000,
    hasOddList: () => false,
    begin: () => ({ end: () => void endedMs.push(clock.monotonicUs() / 1000), isDone: () => true }),
    cues: {
      whyNot: undefined,
      silence: () => () => {},
      read: () => cued,
      write(node) {
        if (node === system.leader()) clock.after(1, () => director.acknowledged(node))
        return cued
      },
    },
  })
  system.elect('n1', 1)
  clock.runUntil(200_000)
  director.acknowledged('n1')
  clock.runUntil(700_000)
  system.elect('n3', 2)
  clock.runUntil(800_000)
  expect(endedMs[0]).toBeGreaterThan(700)
  expect(endedMs[0]).toBeLessThan(735)
})

test.each([
  [0, 0],
  [2000, 2],
  [Infinity, 5],
])('after a list of members that is wrong for %d ms, the next scenario waits %d s', (wrongMs, expected) => {
  const clock = new Scheduler()
  const beganUs: number[] = []
  const director = new Director({
    scenarios: { failoverMs: 1000, list: [{ id: 's1', name: 'test', steps }] },
    system: new ScriptedSystem({ nodes, scheduler: clock }),
    clock,
    durationMs: 30_000,
    begin() {
      beganUs.push(clock.monotonicUs())
      return { end() {}, isDone: () => true }
    },
    hasOddList: () => clock.monotonicUs() < wrongMs * 1000,
  })
  for (let ms = 10; beganUs.length === 0; ms += 10) {
    director.acknowledged('n1')
    clock.runUntil(ms * 1000)
  }
  expect(Math.round((beganUs[0] ?? 0) / 1e6)).toBe(expected)
})

/** Plays these steps once, at a leader that acknowledges its first `accepted` writes. Returns what happened, in order. */
function playedOnce(
  steps: readonly Step[],
  { accepted = Infinity, durationMs = 30_000, snapshotEvery = 0, struckAfter = 0 } = {},
) {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes, scheduler: clock })
  const happened: string[] = []
  const bursts: string[] = []
  const inVain: unknown[] = []
  const cued = { sent: 1, open: 0, ok: 1 }
  let acknowledged = 0
  const note = (what: string): void => void happened.push(`${what} after ${acknowledged} writes`)
  const acknowledge = (node: string): void => {
    if (acknowledged >= accepted) return
    acknowledged++
    if (acknowledged % snapshotEvery === 0)
      system.emit({ type: 'trace', node, event: { type: 'snapshot-taken', index: acknowledged } })
    director.acknowledged(node)
  }
  const list = ['s1', 's2'].map((id) => ({ id, name: 'test', steps }))
  const director = new Director({
    scenarios: { failoverMs: 1000, playsOnce: true, endsMain: true, list },
    system,
    clock,
    durationMs,
    hasOddList: () => false,
    begin() {
      note('fault')
      return {
        end(lacks, vainSteps) {
          if (lacks) note(`no ${lacks}`)
          inVain.push(vainSteps)
        },
        isDone: () => acknowledged >= struckAfter,
      }
    },
    checkLiveness: () => note('check'),
    onPlayed: () => note('end'),
    cues: {
      whyNot: undefined,
      silence: () => () => {},
      read: () => cued,
      write(node, { count = 1 } = {}) {
        bursts.push(`${count} at ${node}`)
        for (let at = 1; at <= count; at++) clock.after(at * 1000, () => acknowledge(node))
        return cued
      },
    },
  })
  system.elect('n2', 1)
  clock.runUntil(600e6)
  return { bursts, happened, inVain }
}

const filling: readonly Step[] = [{ step: 'fill', count: 60, outside: [] }, ...steps.slice(0, 2)]

test('a step fill writes at the leader in bursts, until all its writes are acknowledged', () => {
  const { bursts, happened } = playedOnce(filling)
  expect(bursts.slice(0, 3)).toEqual(['25 at n2', '25 at n2', '10 at n2'])
  expect(happened[0]).toBe('fault after 60 writes')
})

test('a step fill ends its scenario if the nodes stop acknowledging, and the liveness check follows', () => {
  expect(playedOnce(filling, { accepted: 30 }).happened).toEqual(
    ['check', 'check', 'end'].map((what) => `${what} after 30 writes`),
  )
})

test('the faults of a scenario learn which of its steps waited in vain', () => {
  const { inVain } = playedOnce([
    ...steps.slice(0, 2),
    { step: 'election', outside: [], failovers: 1 },
    { step: 'election', outside: ['old'], failovers: 1 },
    { step: 'ready', on: 'old', failovers: 1 },
    { step: 'writes', count: 1, outside: [], failovers: 1 },
  ])
  expect(inVain[0]).toEqual([3, 5])
})

const compacting: readonly Step[] = [
  { step: 'choose', as: 'node', role: 'leader', count: 1, outside: [], draw: 0 },
  { step: 'begin', as: 'first', fault: 'kill', target: { pick: 'one', draw: 0 } },
  { step: 'fill', count: 100, outside: [], burst: 10, snapshotOf: 'node', needsSnapshot: true },
  { step: 'begin', as: 'second', fault: 'kill', target: { pick: 'one', draw: 0 } },
]

test.each([
  [{ snapshotEvery: 70 }, 'fault after 70 writes', 'fault after 140 writes'],
  [{ snapshotEvery: 900 }, 'no snapshot after 100 writes', 'no snapshot after 200 writes'],
  [{ accepted: 30 }, 'no writes after 30 writes', 'no writes after 30 writes'],
])('with %j, each fill waits for its own snapshot, or tells the faults what it lacks', (store, first, second) => {
  const { bursts, happened } = playedOnce(compacting, store)
  expect([bursts[0], happened[1], happened[4]]).toEqual(['10 at n2', first, second])
})

test.each([
  [{ struckAfter: 50 }, false],
  [{ struckAfter: 1 }, true],
  [{ struckAfter: Infinity, snapshotEvery: 50 }, true],
])('with %j, the fault that waits for a snapshot has missed its aim: %s', (store, isMissed) => {
  const { happened } = playedOnce(
    [
      ...compacting.slice(0, 2),
      { step: 'fill', count: 1, outside: [] },
      { step: 'fill', count: 100, outside: [], fault: 'first', snapshotOf: 'node', needsSnapshot: true },
    ],
    store,
  )
  expect(happened[1]).toMatch(isMissed ? /^no aim/ : /^check/)
})

test('scenarios that end the main phase are each played once, also after its estimated duration', () => {
  const { happened } = playedOnce([...steps.slice(0, 2), { step: 'wait', failovers: 5 }], { durationMs: 2000 })
  expect(happened.map((each) => each.split(' ')[0])).toEqual(['fault', 'check', 'fault', 'check', 'end'])
})
