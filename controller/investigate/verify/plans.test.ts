import { expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { planOfTry } from './plans.ts'
import type { Reproducer } from './reproducer.ts'

const drawn = planOf({ seed: 'v6-plain-1', faults: ['kill'], durationMs: 3_000, isSimulated: true })
const plan: Plan = {
  ...drawn,
  hasOpenRecovery: true,
  rotation: 1,
  world: { ...drawn.world, branches: [{ atMs: 1_000, seed: 'stored' }] },
}
const finding = { signature: 'raft-kv/stuck', sightings: [] }
const reproducer: Reproducer = { finding, title: '', mode: 'sim', plan, keepsSeed: false, faults: [] }

const tried = (changed: Partial<Reproducer>, seed = 'new'): Plan => planOfTry({ ...reproducer, ...changed }, {}, seed)

test('the last seed of a plan repeats its stored run', () => {
  expect(tried({}, 'stored')).toEqual(plan)
})

test('a new seed draws the whole run again, also the rotation of its nodes', () => {
  const plans = ['a', 'b', 'c'].map((seed) => tried({}, seed))
  expect(plans.map(({ seed, world }) => [seed, world?.branches])).toEqual(
    ['a', 'b', 'c'].map((seed) => [seed, undefined]),
  )
  expect(new Set(plans.map(({ rotation }) => rotation)).size).toBe(3)
})

test('the try of a branch varies only what follows it', () => {
  const world = { branches: [{ atMs: 1_000, seed: 'new' }] }
  expect(tried({ keptFingerprint: 'same' })).toMatchObject({ seed: plan.seed, rotation: 1, world })
})

test('a reproducer whose rate was measured with its own seed keeps that seed', () => {
  expect(tried({ keepsSeed: true }).seed).toBe(plan.seed)
})

test('a try ends at its first violation, unless a search has chosen its end', () => {
  const rate = { hits: 4, tries: 5 }
  const plans = [tried({}), tried({ rate, isSearched: true }), tried({ rate, isFromFile: true })]
  expect(plans.map(({ endsAtViolation }) => endsAtViolation)).toEqual([true, undefined, true])
})

test.each([
  ['crash', true],
  ['rule', true],
  ['recovery', undefined],
] as const)('a try for a failure in the layer %s hurries after a crash: %s', (layer, hurries) => {
  expect(tried({ finding: { ...finding, layer } }).hurriesAfterCrash).toBe(hurries)
})
