import { expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { seedsOf } from './edited-store.fixture.ts'
import { plannedTriesOf, type WantedTries } from './planned-tries.ts'
import type { Reproducer } from './reproducer.ts'

const drawn = planOf({ seed: 'plain-1', faults: ['kill'], durationMs: 3_000, isSimulated: true })
const plan: Plan = { ...drawn, rotation: 1, world: { ...drawn.world, branches: [{ atMs: 1_000, seed: 'stored' }] } }
const finding = { signature: 'raft-kv/stuck', sightings: [] }
const given: Reproducer = { finding, title: '', mode: 'sim', plan, otherPlans: [drawn], keepsSeed: false, faults: [] }

function plansOf(options: WantedTries, reproducer = given): Plan[] {
  return [...plannedTriesOf(reproducer, { ...options, nextSeed: seedsOf('seed') })].map((planned) => planned.plan)
}

test('the stored plans come first, then new seeds, and then nearby plans', () => {
  const plannedTries = [...plannedTriesOf(given, { stored: Number.POSITIVE_INFINITY, seeds: 2, nearby: 1 })]
  expect(plannedTries.map(({ kind, turn }) => `${kind} ${turn}`).join(', ')).toBe(
    'stored plan 0, stored plan 1, new seed 0, new seed 1, nearby plan 0',
  )
})

test('a stored plan repeats its run', () => {
  expect([plansOf({ stored: 1 }), plansOf({ stored: 2 })]).toEqual([[plan], [plan, drawn]])
})

test('a new seed draws the whole run again, also the rotation of its nodes', () => {
  const plans = plansOf({ seeds: 3 })
  expect(plans.map(({ seed, world }) => [seed, world?.branches])).toEqual(
    [1, 2, 3].map((at) => [`seed ${at}`, undefined]),
  )
  expect(new Set(plans.map(({ rotation }) => rotation)).size).toBe(3)
})

test('a reproducer whose rate was measured with its own seed keeps that seed', () => {
  expect(plansOf({ seeds: 1 }, { ...given, keepsSeed: true })).toEqual([plan])
})
