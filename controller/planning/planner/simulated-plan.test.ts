/** @module-tag slow */
import { describe, expect, test } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import { bugs } from '../../../cluster/systems/raft-kv.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { planOf } from './planner.ts'

const seeds = Array.from({ length: 60 }, (_none, at) => `v6-${at + 1}`)
const plansOf = (planOptions: Omit<PlanOptions, 'seed'>): Plan[] =>
  seeds.map((seed) => planOf({ ...planOptions, seed, isSimulated: true }))

test('in a swarm, each seed draws other values for all options that are not given', () => {
  const plans = plansOf({})
  const distinct = (what: (plan: Plan) => unknown): number =>
    new Set(plans.map((plan) => JSON.stringify(what(plan)))).size
  expect(distinct(({ faults, scenarios }) => [faults, scenarios])).toBe(seeds.length)
  expect(distinct(({ system }) => system.nodes)).toBeGreaterThan(2)
  expect(distinct(({ system }) => system.options)).toBeGreaterThan(50)
  expect(distinct(({ workload }) => workload.name)).toBe(3)
  expect(distinct(({ clients }) => clients)).toBeGreaterThan(4)
  expect(distinct(({ durationMs }) => durationMs)).toBeGreaterThan(5)
  expect(distinct(({ sweep }) => sweep)).toBe(2)
  expect(distinct(({ world }) => world)).toBeGreaterThan(3)
})

test('the same seed gives the same plan, which can be stored as JSON', { tags: ['slow'] }, () => {
  const plans = plansOf({})
  expect(plansOf({})).toEqual(plans)
  expect(JSON.parse(JSON.stringify(plans))).toEqual(plans)
  expect(plans.map(({ seed }) => seed)).toEqual(seeds)
})

test('given options are the same for all seeds', () => {
  const planOptions: Omit<PlanOptions, 'seed'> = {
    nodes: 3,
    clients: 4,
    durationMs: 7_000,
    opTimeoutMs: 333,
    recoveryMs: 4_444,
    workload: 'append',
    faults: ['kill'],
    systemOptions: { tickMs: 13, preVote: false },
    workloadOptions: { keys: 3 },
  }
  for (const plan of plansOf(planOptions)) {
    expect(plan).toMatchObject({
      system: { name: 'raft-kv', nodes: 3, options: { tickMs: 13, preVote: false } },
      workload: { name: 'append', options: { keys: 3 } },
      clients: 4,
      durationMs: 7_000,
      opTimeoutMs: 333,
      recoveryMs: 4_444,
    })
    expect(new Set(faultsOf(plan).map(({ fault }) => fault))).toEqual(new Set(['kill']))
  }
  expect(new Set(plansOf(planOptions).map(({ system }) => system.options.snapshotEvery)).size).toBeGreaterThan(1)
})

test.each([
  ['classic', true, ['register']],
  ['appends', 10, ['append']],
  ['keys', 2, ['append', 'register', 'transactions']],
] as const)(
  'if only an option of a workload is given, a workload with that option is drawn: %s',
  (option, value, workloads) => {
    const plans = plansOf({ workloadOptions: { [option]: value } })
    expect(Array.from(new Set(plans.map(({ workload }) => workload.name))).toSorted()).toEqual(workloads)
    expect(new Set(plans.map(({ workload }) => workload.options[option]))).toEqual(new Set([value]))
  },
)

describe('a bug', () => {
  test.each(Object.entries(bugs))('%s is not masked by an option that the swarm draws', (bug, { reproduction }) => {
    for (const plan of plansOf({ bug })) {
      expect(plan.system.bug).toBe(bug)
      expect(plan.system.options).toMatchObject(reproduction.options ?? {})
    }
  })

  test('can be masked by a given option', () => {
    expect(bugs['leader-local-read']?.reproduction.options).toEqual({ checkQuorum: false })
    const plan = planOf({
      bug: 'leader-local-read',
      systemOptions: { checkQuorum: true },
      seed: 'v6-1',
      isSimulated: true,
    })
    expect(plan.system.options.checkQuorum).toBe(true)
  })
})

test.each<Partial<PlanOptions>>([
  { nodes: 3, hasScenarios: false },
  { bug: 'leader-local-read' },
  { system: 'stale-replica' },
])('a plain plan with %j is the same for both runtimes', (options) => {
  expect(planOf({ ...options, seed: 'v6-plain-9', isSimulated: true })).toEqual(
    planOf({ ...options, seed: 'v6-plain-9' }),
  )
})

test.each(['v6-4', 'v6-plain-4'])('another world seed changes neither ops nor faults of %s', (seed) => {
  const plan = planOf({ seed, isSimulated: true })
  const other = planOf({ worldSeed: '4/2', seed, isSimulated: true })
  expect(other).toEqual({ ...plan, world: { ...plan.world, seed: '4/2' } })
})

test('each seed draws one of several bugs', () => {
  const bugs = seeds.map(
    (seed) => planOf({ bug: 'leader-local-read,commit-minority', seed, isSimulated: true }).system.bug,
  )
  expect(new Set(bugs)).toEqual(new Set(['leader-local-read', 'commit-minority']))
})

test.each<[string, Partial<Omit<PlanOptions, 'seed'>>]>([
  ['an unknown bug', { bug: 'vote-no-check' }],
  ['an unknown bug among several', { bug: 'leader-local-read,vote-no-check' }],
  ['an unknown option', { systemOptions: { tick: 5 } }],
  ['a bug in a system that does not support bugs', { system: 'single-copy', bug: 'commit-old-term' }],
  ['an unknown fault', { faults: ['kil'] }],
  ['an option that no workload has', { workloadOptions: { classik: true } }],
  ['options of two workloads', { workloadOptions: { classic: true, appends: 10 } }],
])('%s is a usage error', (_title, planOptions) => {
  expect(() => planOf({ ...planOptions, seed: 'v6-1', isSimulated: true })).toThrow(UsageError)
})
