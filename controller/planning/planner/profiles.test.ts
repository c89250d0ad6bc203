/** @module-tag slow */
import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { scenarioAims } from '../../../results/analysis/coverage/scenario-aims.ts'
import { campaignRuns, simulatedRuns } from '../../campaign/schedule/planned-runs.ts'
import type { PlanOptions } from '../inputs/options.ts'

beforeAll(() => assumeMachine({}))

const system = 'docs/example/raft.yaml'
const firstTen = (mode: string, seed: string, common: Omit<PlanOptions, 'seed'>): Plan[] => {
  const open = { firstSeed: seed, common }
  const runs = mode === 'sim' ? simulatedRuns({ ...common, seed }, 10) : campaignRuns({ campaign: 1, runs: [], open })
  return Array.from({ length: 10 }, (_none, at) => runs.at(at).plan)
}

test.for([
  ['sim', 'v6-1', system],
  ['sim', 'v6-77', system],
  ['sim', 'v6-3', 'raft-kv'],
  ['real', 'v6-1', system],
  ['real', 'v6-20261231000007', 'raft-kv'],
] as const)('the first ten runs have an even cluster and each rule of Raft: %s %s %s', ([mode, seed, system]) => {
  const plans = firstTen(mode, seed, { system })
  const even = plans.filter((plan) => plan.system.nodes % 2 === 0)
  const openers = even.flatMap(({ scenarios }) => scenarios?.list[0] ?? [])
  expect(openers.some(({ isCutShort, name }) => name === 'no-majority' && !isCutShort)).toBe(true)
  const played = plans.flatMap(({ scenarios }) => scenarios?.list.filter(({ isCutShort }) => !isCutShort) ?? [])
  expect([...scenarioAims.keys()].filter((aimed) => !played.some(({ name }) => name === aimed))).toEqual([])
})

test.for(['sim', 'real'])('a given size holds for all runs: %s', (mode) => {
  expect(firstTen(mode, 'v6-1', { system, nodes: 3 }).filter((plan) => plan.system.nodes !== 3)).toEqual([])
})

test('the first simulated run has three nodes, unless another size is given', () => {
  const sizes = [{ system }, { system, nodes: 5 }].map((common) => firstTen('sim', 'v6-1', common)[0]?.system.nodes)
  expect(sizes).toEqual([3, 5])
})

test.for([
  ['sim', system, [2]],
  ['sim', 'raft-kv', [2]],
  ['sim', 'cluster/runtimes/raft-host/my-raft.yaml', [2]],
  ['real', system, [2]],
  ['real', 'calibration/systems/store.ts', []],
] as const)('one of the first five runs has payloads, unless the client is code: %s %s', ([mode, system, places]) => {
  const plans = firstTen(mode, 'v6-1', { system })
  expect(plans.flatMap(({ workload }, at) => (workload.options.payloads ? at : []))).toEqual(places)
  for (const at of places)
    expect(plans[at]?.scenarios?.list.map(({ examination }) => examination?.[0]?.task)).toEqual(['lead', 'lead'])
})

test.for<[Partial<PlanOptions>, number[]]>([
  [{ nodes: 1 }, [2]],
  [{ faults: ['kill', 'pause'] }, [2]],
  [{ nodes: 1, workloadOptions: { payloads: 'none' } }, []],
  [{ scenarios: ['tie'] }, []],
])('runs without a backlog write payloads too, unless the user has chosen the runs: %j', ([given, places]) => {
  const plans = firstTen('sim', 'v6-1', { system, ...given })
  expect(plans.flatMap(({ workload }, at) => (workload.options.payloads === 'all' ? at : []))).toEqual(places)
})
