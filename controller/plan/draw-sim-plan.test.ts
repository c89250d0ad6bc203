import { describe, expect, test } from 'vitest'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { UsageError } from '../../cluster/usage.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { drawPlan } from './draw-plan.ts'
import { drawSimPlan, type SimPlanOptions } from './vary-plan.ts'

const swarm: SimPlanOptions = { isSwarm: true }
const seeds = Array.from({ length: 60 }, (_none, at) => String(at + 1))
const plansOf = (planOptions: SimPlanOptions): Plan[] => seeds.map((seed) => drawSimPlan(planOptions, seed))

test('in a swarm, each seed draws other values for all options that are not given', () => {
  const plans = plansOf(swarm)
  const distinct = (what: (plan: Plan) => unknown): number =>
    new Set(plans.map((plan) => JSON.stringify(what(plan)))).size
  expect(distinct(({ faults }) => faults)).toBe(seeds.length)
  expect(distinct(({ system }) => system.nodes)).toBeGreaterThan(2)
  expect(distinct(({ system }) => system.options)).toBeGreaterThan(50)
  expect(distinct(({ workload }) => workload.name)).toBe(2)
  expect(distinct(({ clients }) => clients)).toBeGreaterThan(4)
  expect(distinct(({ durationMs }) => durationMs)).toBeGreaterThan(5)
  expect(distinct(({ sweep }) => sweep)).toBe(2)
  expect(distinct(({ world }) => world)).toBeGreaterThan(3)
})

test('the same seed gives the same plan, which can be stored as JSON', () => {
  const plans = plansOf(swarm)
  expect(plansOf({ ...swarm })).toEqual(plans)
  expect(JSON.parse(JSON.stringify(plans))).toEqual(plans)
  expect(plans.map(({ seed }) => seed)).toEqual(seeds)
})

test('given options are the same for all seeds', () => {
  const planOptions: SimPlanOptions = {
    isSwarm: true,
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
    // Composites choose their own targets.
    expect(plan.faults.filter(({ composite, fault }) => composite === undefined && fault !== 'kill')).toEqual([])
  }
  expect(new Set(plansOf(planOptions).map(({ system }) => system.options.snapshotEvery)).size).toBeGreaterThan(1)
})

test.each([
  ['classic', true, ['register']],
  ['appends', 10, ['append']],
  ['keys', 2, ['append', 'register']],
] as const)(
  'if only an option of a workload is given, a workload with that option is drawn: %s',
  (option, value, workloads) => {
    const plans = plansOf({ isSwarm: true, workloadOptions: { [option]: value } })
    expect(Array.from(new Set(plans.map(({ workload }) => workload.name))).toSorted()).toEqual(workloads)
    expect(new Set(plans.map(({ workload }) => workload.options[option]))).toEqual(new Set([value]))
  },
)

describe('a bug', () => {
  test.each(Object.entries(bugs))('%s is not masked by an option that the swarm draws', (bug, { reproduction }) => {
    for (const plan of plansOf({ ...swarm, bug })) {
      expect(plan.system.bug).toBe(bug)
      expect(plan.system.options).toMatchObject(reproduction.options ?? {})
    }
  })

  test('can be masked by a given option', () => {
    expect(bugs['leader-local-read']?.reproduction.options).toEqual({ checkQuorum: false })
    const plan = drawSimPlan({ ...swarm, bug: 'leader-local-read', systemOptions: { checkQuorum: true } }, '1')
    expect(plan.system.options.checkQuorum).toBe(true)
  })
})

describe('the plan has the same defaults as that of a real run', () => {
  test.each<[string, SimPlanOptions]>([
    ['without swarm testing', { isSwarm: false, nodes: 3 }],
    ['without swarm testing, with a bug', { isSwarm: false, bug: 'leader-local-read' }],
    ['for single-copy, which does not support swarm testing', { isSwarm: true, system: 'single-copy' }],
    [
      'for stale-replica, which does not support swarm testing',
      { isSwarm: true, system: 'stale-replica', durationMs: 5_000 },
    ],
  ])('%s', (_title, planOptions) => {
    const { isSwarm: _isSwarm, ...rest } = planOptions
    // Only the simulation has all targets of each fault.
    expect(drawSimPlan(planOptions, '9')).toEqual(drawPlan({ ...rest, seed: '9', isSimulated: true }))
  })
})

test.each([true, false])('another world seed changes neither ops nor faults (swarm: %s)', (isSwarm) => {
  const plan = drawSimPlan({ isSwarm }, '4')
  const other = drawSimPlan({ isSwarm, worldSeed: '4/2' }, '4')
  expect(other).toEqual({ ...plan, world: { ...plan.world, seed: '4/2' } })
})

test('each seed draws one of several bugs', () => {
  const bugs = ['1', '2', '3', '4'].map(
    (seed) => drawSimPlan({ isSwarm: false, bug: 'leader-local-read,commit-minority' }, seed).system.bug,
  )
  expect(new Set(bugs)).toEqual(new Set(['leader-local-read', 'commit-minority']))
})

test.each<[string, Partial<SimPlanOptions>]>([
  ['an unknown bug', { bug: 'vote-no-check' }],
  ['an unknown bug among several', { bug: 'leader-local-read,vote-no-check' }],
  ['an unknown option', { systemOptions: { tick: 5 } }],
  ['a bug in a system that does not support bugs', { system: 'single-copy', bug: 'commit-old-term' }],
  ['an unknown fault', { faults: ['kil'] }],
  ['an option that no workload has', { workloadOptions: { classik: true } }],
  ['options of two workloads', { workloadOptions: { classic: true, appends: 10 } }],
])('%s is a usage error', (_title, planOptions) => {
  expect(() => drawSimPlan({ ...swarm, ...planOptions }, '1')).toThrow(UsageError)
})
