/** @module-tag slow */
import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { drawableItemsOf } from './drawable-items.ts'
import { planOf } from './planner.ts'
import { profiles } from './profiles.ts'

const system = 'controller/tests/fixtures/stores/open-raft.yaml'
// Half of the seeds take turns by weight.
const round = 2 * Object.values(profiles).reduce((sum, { weight }) => sum + weight, 0)
const seeds = Array.from({ length: round }, (_none, at) => `v6-${at}`)

const plansOf = (options: Partial<PlanOptions>): Plan[] => seeds.map((seed) => planOf({ system, ...options, seed }))
const scenariosIn = (plans: readonly Plan[]) =>
  plans.flatMap((plan) => plan.scenarios?.list ?? []).map(({ name }) => name)
const faultsIn = (plans: readonly Plan[]) => new Set(plans.flatMap(faultsOf).map(({ fault }) => fault))

beforeAll(() => assumeMachine({}))

test.each([true, false])(
  'one round of seeds plans each scenario of the drawable items (simulated: %s)',
  (isSimulated) => {
    const profiled = Object.values(profiles).flatMap((row) => row.scenarios ?? [])
    const offered = drawableItemsOf({ system, isSimulated, nodes: 5, seed: 'v6-1' })
      .filter(({ leftOut, name }) => !leftOut && profiled.includes(name))
      .map(({ name }) => name)
    expect(offered).toContain('long-reign')
    expect(scenariosIn(plansOf({ isSimulated, nodes: 5 }))).toEqual(expect.arrayContaining(offered))
  },
)

test('no profile overrides a flag', () => {
  const given = { clients: 4, durationMs: 25_000, opTimeoutMs: 700 }
  for (const plan of plansOf({ ...given, isSimulated: true, nodes: 5, workload: 'append' })) {
    expect(plan).toMatchObject({ ...given, system: { nodes: 5 }, workload: { name: 'append' } })
    expect(plan.patienceMs ?? plan.readBackShare).toBeUndefined()
  }
  expect(faultsIn(plansOf({ isSimulated: true, faults: ['partition'] }))).toEqual(new Set(['partition']))
  expect(new Set(scenariosIn(plansOf({ scenarios: ['tie'] })))).toEqual(new Set(['tie']))
  expect(scenariosIn(plansOf({ hasScenarios: false }))).toEqual([])
})

test('no profile overrides the limits of a definition', () => {
  const listed = plansOf({ system: 'controller/tests/fixtures/stores/raft.yaml', isSimulated: true })
  expect(faultsIn(listed)).toEqual(new Set(['partition', 'pause']))
  const excluding = faultsIn(plansOf({ system: 'redis-sentinel' }))
  expect(['power', 'clock'].filter((fault) => excluding.has(fault))).toEqual([])
})

test('clients differ in each run, and writes are repeated only after a promise', () => {
  const plans = plansOf({})
  expect(plans.filter(({ patienceMs, readBackShare }) => !patienceMs || !readBackShare)).toEqual([])
  expect(plans.some(({ retries }) => retries?.repeatShare)).toBe(false)
  expect(plansOf({ system: 'calibration/library/kv.yaml' }).some(({ retries }) => retries?.repeatShare)).toBe(true)
})

test('a run with hiccup ends with a restart, also if a flag names the scenario', () => {
  const { durationMs, faults } = planOf({ system, isSimulated: true, scenarios: ['hiccup'], seed: 'v6-plain-1' })
  expect(faults).toMatchObject([{ fault: 'kill', target: { pick: 'all' }, begin: { atMs: durationMs - 1 } }])
})
