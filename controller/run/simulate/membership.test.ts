/** @module-tag slow */

import { expect, test } from 'vitest'
import { seededRandom } from '../../../cluster/base/random.ts'
import type { Target } from '../../../cluster/interfaces/fault-target.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { faultsOf, type Plan, type PlannedFault } from '../../../nemesis/plan/plan.ts'
import { builtInFaults } from '../../../nemesis/registry.ts'
import { changeScenarios } from '../../../nemesis/scenarios/change-scenarios.ts'
import { Script } from '../../../nemesis/scenarios/script.ts'
import { timelineOf } from '../../../results/analysis/timeline/timeline.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { memberStates } from '../../../results/html/run/panels/lane-states.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { checkedPlan } from '../../planning/inputs/read-plan.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated, type SimulatedRun } from './simulate.ts'

test('a replaced node is wiped only after its removal, and returns as a learner under a new id', async () => {
  const run = await simulate([fault('membership', 'replace', 1000, 2000, { from: ['n2'] })], { sweep: true })
  expect(run.outcome.outcome).toBe('valid')
  expect(statesOf(run, 'n2')).toEqual(['leaving', 'removed', 'wiped', 'joining', 'learner', 'member'])
  expect(run.evidence[0]?.effect).toBe('removed n2; added n2')
  expect(memberStates(timelineOf(run.events), 1e8).map(({ node, text }) => `${node} ${text}`)).toEqual([
    'n2 removal requested',
    'n2 removed, with its data',
    'n2 wiped',
    'n2 addition requested',
    'n2 learner',
  ])
})

test('a removed node keeps running, but other faults, the recovery and the final reads leave it out', async () => {
  const faults = [
    fault('membership', 'remove', 1000, 500, { from: ['n2'] }),
    fault('pause', 'all', 2000, 100),
    fault('pause', 'minority', 2500, 100),
  ]
  const run = await simulate(faults, { sweep: true })
  expect(run.outcome.outcome).toBe('valid')
  expect(run.evidence[1]?.resolved?.nodes).toEqual(['n1', 'n3', 'n4', 'n5'])
  expect(run.evidence[2]?.resolved?.nodes).toHaveLength(1)
  expect(run.nodes.map(({ node }) => node)).toEqual(['n1', 'n3', 'n4', 'n5'])
  expect(run.events.filter((event) => event.type === 'node-dead' && event.node === 'n2')).toEqual([])
  const lastAtRemoved = run.history.findLast(({ node, type }) => node === 'n2' && type === 'invoke')
  expect((lastAtRemoved?.timeUs ?? 0) / 1000).toBeLessThanOrEqual(durationMs)
})

test('removals that an isolated leader never commits wipe no node, and leave the run vacuous', async () => {
  const run = await simulate([
    fault('partition', 'isolate-leader', 1000, 2000),
    fault('membership', 'remove-several', 1010, 1000),
  ])
  const states = run.events.flatMap((event) => (event.type === 'member' ? event.state : []))
  expect(states.filter((state) => state === 'leaving')).toHaveLength(4)
  expect(new Set(states)).toEqual(new Set(['leaving', 'member']))
  expect(run.nodes).toHaveLength(5)
  expect([run.outcome.outcome, summaryText(run.outcome)]).toEqual([
    'vacuous',
    expect.stringContaining('membership is unconfirmed'),
  ])
})

/** All nodes are frozen for longer than a request waits, so its response is lost, and it commits afterwards. */
test.each([
  ['removal', 'remove', [], ['leaving', 'removed']],
  [
    'addition',
    'grow',
    [fault('membership', 'remove', 600, 200, { from: ['n2'] }), fault('membership', 'grow', 1000, 5)],
    ['leaving', 'removed', 'wiped', 'joining', 'learner', 'member'],
  ],
] as const)('a %s that has timed out is noticed when it commits', async (_name, pick, before, states) => {
  const late = [fault('pause', 'all', 1500, 2500), fault('membership', pick, 1510, 100, { from: ['n2'] })]
  const run = await simulate([...before, ...late], { durationMs: 5000 })
  expect(run.evidence.at(-1)?.unconfirmed).toContain('time-out')
  expect(statesOf(run, 'n2')).toEqual(states)
  expect(run.recovery?.behind).toEqual([])
})

test('a node that joins while another fault keeps it dead starts when that fault ends', async () => {
  const run = await simulate([
    fault('kill', 'these', 900, 2000, { nodes: ['n2'] }),
    fault('membership', 'replace', 1000, 1500, { from: ['n2'] }),
  ])
  const starts = run.events.filter((event) => event.type === 'node-started' && event.node === 'n2')
  expect(starts.slice(1).map(({ timeUs }) => timeUs / 1000)).toEqual([2900])
  expect([run.outcome.outcome, statesOf(run, 'n2').at(-1)]).toEqual(['valid', 'member'])
})

test('move-leader hands over to the named node', async () => {
  const run = await simulate(
    ['n2', 'n4'].map((node, at) => fault('move-leader', 'these', 1000 * (at + 1), 900, { nodes: [node] })),
  )
  expect(run.evidence[1]?.effect).toMatch(/^n4 took over from/)
  expect(run.events.findLast(isElection)).toMatchObject({ node: 'n4' })
})

test.each(['1', '2', '3'])(
  'correct nodes survive the scenarios of seed %s, which repeat exactly',
  { tags: ['slow'] },
  async (seed) => {
    const faults = ['membership', 'move-leader', 'partition', 'kill', 'pause', 'power', 'weather', 'disk']
    const plan = planOf({
      hasScenarios: true,
      faults,
      clients: 3,
      durationMs: 15_000,
      systemOptions: { snapshotEvery: 20 },
      seed,
      isSimulated: true,
    })
    const run = await runSimulated(plan, { hashes: true })
    expect(run.outcome.outcome).toBe('valid')
    expect(
      (await runSimulated(checkedPlan(JSON.parse(JSON.stringify(plan)), { mode: 'sim' }), { hashes: true })).digest,
    ).toBe(run.digest)
  },
)

test.each([[['move-leader']], [[]]])('the absentee misses a change, restarts, and leads, with %j', async (transfer) => {
  const random = seededRandom(1)
  const options = { faults: ['membership', 'partition', 'kill', ...transfer], without: [], nodes: 5 }
  const script = new Script({ ...options, known: builtInFaults, random })
  changeScenarios.absentee?.write(script)
  const scenarios = { failoverMs: 500, calmMs: 9000, list: [{ id: 's1', name: 'absentee', steps: script.steps }] }
  const { events, evidence, outcome } = await simulate([], { scenarios, durationMs: 9000 })
  const [absence, change] = evidence
  const [node] = absence?.resolved?.nodes ?? []
  expect(outcome.outcome).toBe('valid')
  expect(change?.effect).toMatch(/^removed/)
  expect(change?.endedUs).toBeLessThanOrEqual(absence?.endedUs ?? 0)
  expect(events.findLast(({ type }) => type === 'node-started')).toMatchObject({ node })
  expect(events.findLast(isElection)).toMatchObject({ node })
})

test.each<[Partial<PlanOptions>, string[]]>([
  [{ hasChanges: false }, []],
  [{ hasChanges: true }, ['membership', 'move-leader']],
  [{ hasChanges: true, faults: ['kill'] }, []],
  [{ hasChanges: true, system: 'raft-kv-blind' }, ['membership']],
])('varied plans with %j draw %j', (options, expected) => {
  const seeds = Array.from({ length: 12 }, (_none, at) => String(at))
  const plans = seeds.map((seed) => planOf({ seed: `v6-${seed}`, isSimulated: true, hasScenarios: true, ...options }))
  const drawn = plans.flatMap(faultsOf).map(({ fault }) => fault)
  expect(['membership', 'move-leader'].filter((name) => drawn.includes(name))).toEqual(expected)
})

test.each<[Partial<PlanOptions>, string]>([
  [{ faults: ['membership'], nodes: 2 }, 'at least 3 nodes'],
  [{ faults: ['membership'], system: 'stale-replica' }, 'cannot add and remove nodes'],
  [{ faults: ['move-leader'], nodes: 1 }, 'at least 2 nodes'],
])('%j is refused', (options, text) => {
  expect(() => planOf({ seed: '1', isSimulated: true, ...options })).toThrow(text)
})

const durationMs = 4000

async function simulate(faults: readonly Omit<PlannedFault, 'id'>[], more: Partial<Plan> = {}): Promise<SimulatedRun> {
  const plan = planOf({ seed: '1', isSimulated: true, faults: [], clients: 3, durationMs })
  return await runSimulated({ ...plan, faults: faults.map((each, at) => ({ id: `f${at + 1}`, ...each })), ...more })
}

function fault(name: string, pick: string, atMs: number, forMs: number, more: Partial<Target> = {}) {
  return { fault: name, target: { pick, draw: 0, ...more }, begin: { atMs }, forMs }
}

function statesOf({ events }: SimulatedRun, node: string): string[] {
  return events.flatMap((event) => (event.type === 'member' && event.node === node ? event.state : []))
}

function isElection(event: SystemEvent): boolean {
  return event.type === 'trace' && event.event.type === 'role' && event.event.role === 'leader'
}
