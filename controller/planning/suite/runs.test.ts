/** @module-tag slow */
import { beforeAll, describe, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { planProblem, unknownPlanFields } from '../../../nemesis/plan/plan-schema.ts'
import { nameIn } from '../../../nemesis/registry.ts'
import { testTitle } from '../../../results/analysis/coverage/suite-rows.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { checkedPlan } from '../inputs/read-plan.ts'
import { runsFor, type SuiteRun } from './runs.ts'
import { definitionWith } from './suite.fixture.ts'
import { type SuiteTest, suiteOf } from './suite.ts'

beforeAll(() => assumeMachine({}))

const stores = 'controller/tests/fixtures/stores'
const raft = { system: `${stores}/open-raft.yaml`, isSimulated: true }

function runsOf(options: Partial<PlanOptions>, seed = '1'): SuiteRun[] {
  const suite = suiteOf({ ...options, seed })
  return runsFor(suite, suite.tests, seed)
}

function plays(plan: Plan, { kind, name, pick, setup, sizes }: SuiteTest): boolean {
  if (setup === 'payloads') return plan.workload.options.payloads === 'all'
  if (!sizes.includes(plan.system.nodes) && kind !== 'workload') return false
  if (['scenario', 'load', 'leader'].includes(kind))
    return plan.scenarios?.list.some((each) => each.name === name) ?? false
  if (kind === 'fault')
    return faultsOf(plan).some(({ fault, target }) => fault === nameIn(name) && (pick ?? target.pick) === target.pick)
  return name === (kind === 'nodes' ? String(plan.system.nodes) : plan.workload.name)
}

describe.each<Partial<PlanOptions>>([
  { isSimulated: true },
  { system: 'etcd' },
  raft,
  { ...raft, isSimulated: false },
  { ...raft, faults: ['kill:n5', 'disk:full'] },
  { ...raft, faults: [] },
  { system: `${stores}/raft.yaml`, isSimulated: true },
  { system: `${stores}/journal.yaml`, isSimulated: true },
])('the runs of the suite of %j', (options) => {
  let runs: SuiteRun[] = []
  beforeAll(() => {
    runs = runsOf(options)
  })

  test('play each test exactly once', () => {
    const titles = suiteOf({ ...options, seed: '1' }).tests.map(testTitle)
    expect(runs.flatMap(({ tests }) => tests.map(testTitle)).sort()).toEqual(titles.sort())
    expect(runs.flatMap(({ plan, tests }) => tests.filter((each) => !plays(plan, each)))).toEqual([])
  })

  test('have plans that can be stored and run again', () => {
    for (const { plan } of runs) {
      const stored: unknown = JSON.parse(JSON.stringify(plan))
      expect([planProblem(stored), unknownPlanFields(stored)]).toEqual([undefined, []])
      expect(checkedPlan(stored, { mode: options.isSimulated ? 'sim' : 'real' })).toEqual(plan)
    }
  })

  test('have their own seeds, and end with their last scenario', () => {
    expect(new Set(runs.map(({ plan }) => plan.seed)).size).toBe(runs.length)
    expect(runs.filter(({ plan: { scenarios } }) => scenarios && !scenarios.endsMain)).toEqual([])
  })
})

test('the first seed decides the runs', () => {
  const options = { ...raft, faults: ['partition', 'kill'] }
  const orderOf = (seed: string) => runsOf(options, seed).flatMap(({ tests }) => tests.map(testTitle))
  expect(runsOf(options, '7')).toEqual(runsOf(options, '7'))
  expect(orderOf('7')).not.toEqual(orderOf('8'))
})

test('no run has a fault that the definition leaves out, also for its sweep', () => {
  const plans = runsOf({ system: `${stores}/raft.yaml`, isSimulated: true }).map(({ plan }) => plan)
  expect(new Set(plans.flatMap(faultsOf).map(({ fault }) => fault))).toEqual(new Set(['partition', 'pause']))
  expect(plans.filter(({ sweep }) => sweep)).toEqual([])
})

test.each<Partial<PlanOptions>>([{}, { nodes: 1 }])('with %j, one run has payloads, and kills nodes', (options) => {
  const plans = runsOf({ system: definitionWith(), isSimulated: true, ...options }).map(({ plan }) => plan)
  const withPayloads = plans.filter(({ workload }) => workload.options.payloads === 'all')
  expect(withPayloads.map((plan) => faultsOf(plan).some(({ fault }) => fault === 'kill'))).toEqual([true])
})

test.each(['1', '2', '3', '4'])('with the seed %s, the short backlog has the large values first', (seed) => {
  const [run] = runsOf(
    { system: definitionWith(), isSimulated: true, scenarios: ['long-backlog', 'short-backlog'] },
    seed,
  )
  expect(run?.plan.scenarios?.list.map(({ name, steps }) => [name, steps.at(-1)?.step])).toEqual([
    ['short-backlog', 'fill'],
    ...Array(3).fill(['long-backlog', 'fill']),
  ])
})

test('a test of load gets its clients, unless a flag sets them', () => {
  const crowd = { ...raft, scenarios: ['crowd'] }
  expect(runsOf(crowd)).toMatchObject([{ plan: { clients: 40, workload: { name: 'append' }, sweep: true } }])
  expect(runsOf({ ...crowd, clients: 7 })).toMatchObject([{ plan: { clients: 7 } }])
})
