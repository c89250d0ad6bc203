import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/store/list/runs.fixture.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { originalOf, writeOriginal } from '../shrink/original.ts'
import { seedsOf } from './edited-store.fixture.ts'
import { type FakeOutcome, fakeSystem } from './fake-system.fixture.ts'
import { nearbyPlan, nearbySeed } from './nearby.ts'
import type { Reproducer } from './reproducer.ts'
import { readReproducer, reproducerText } from './reproducer-file.ts'
import { verificationText } from './text.ts'
import { verify } from './verify.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const shrunk = planOf({ seed: 'v2-plain-1', faults: ['kill:leader'], durationMs: 3_000, hasScenarios: false })
const original = planOf({ seed: 'v2-plain-2', faults: ['kill:leader', 'pause'], durationMs: 6_000 })
const reproducer: Reproducer = {
  finding: { signature: 'raft-kv/stuck', sightings: [] },
  title: 'Stuck',
  mode: 'real',
  plan: shrunk,
  otherPlans: [original],
  keepsSeed: false,
  faults: ['kill'],
  rate: { hits: 6, tries: 6 },
}

/** Verifies a store that has this outcome in the plans for which `fails` is true, with time for so many tries. */
async function verified(
  fails: (plan: Plan) => boolean,
  { given = reproducer, tries = 60, outcome = 'stuck' as FakeOutcome['outcome'] } = {},
) {
  const { plans, ...system } = fakeSystem((plan) => (fails(plan) && outcome ? { outcome } : {}))
  const trials = { root, signal: new AbortController().signal, ...system }
  const options = { trials, refutes: true, nextSeed: seedsOf(`${fails}`), forMs: tries * 10_000 + 4_000 }
  const verification = await verify(given, options)
  return { ...verification, plans, text: verificationText(given, verification) }
}

const hasPause = (plan: Plan) => faultsOf(plan).some(({ fault }) => fault === 'pause')
const killsAnyNode = (plan: Plan) => plan.faults.some(({ fault, target }) => fault === 'kill' && target.pick === 'one')
const killsForLonger = ({ faults: [first] }: Plan) => (first?.forMs ?? 0) > 1.5 * (shrunk.faults[0]?.forMs ?? 0)

test('a true fix passes its reproducer and nearby plans, and the answer says what that excludes', async () => {
  const { text } = await verified(() => false)
  expect(text.split('\n').slice(0, 2)).toEqual([
    'fixed: raft-kv/stuck',
    '  Excludes a failure rate above 64 % in 3 tries of the reproducer, and above 17 % in 17 nearby plans. Faults: kill in 20.',
  ])
})

describe.each([
  ['a fault that shrinking has removed', hasPause],
  ['another target', killsAnyNode],
  ['a longer fault', (plan: Plan) => !hasPause(plan) && killsForLonger(plan)],
])('a fix that fails with %s', (_title, fails) => {
  test('is still failing, and the rate of that plan is measured', async () => {
    expect(fails(shrunk)).toBe(false)
    const { answer, text, used } = await verified(fails)
    expect([answer, fails(used.plan)]).toEqual(['still failing', true])
    expect(text).toContain('passes, but a nearby plan fails')
    expect(text).toMatch(/a fix needs \d in a row/)
  })

  test('meets that plan first after the next edit', async () => {
    const { failure } = await verified(fails)
    const { now } = await verified(() => false)
    expect(now.filter(({ finished }) => finished.plan.seed === failure?.plan.seed)).toHaveLength(4)
  })
})

test('the reproducer alone proves no fix, and the next call goes on with the nearby plans', async () => {
  const first = await verified(() => false, { tries: 3 })
  expect([first.answer, first.passes]).toEqual(['undecided', 3])
  expect(first.text).toContain('The reproducer passes, but 3 nearby plans must pass too.')
  expect(await verified(() => false, { tries: 5 })).toMatchObject({ answer: 'fixed' })
})

test('another bug that only a nearby plan shows is reported, and does not prevent the answer', async () => {
  const { answer, text } = await verified(hasPause, { outcome: 'node-crash' })
  expect(answer).toBe('fixed')
  expect(text).toContain('in a nearby plan: raft-kv/node-crash')
})

test('a saved reproducer keeps the other plans, and a file without them runs as before', async () => {
  const file = join(root, 'saved.yaml')
  writeFileSync(file, reproducerText(reproducer, file))
  expect(await verified(hasPause, { given: readReproducer(file) })).toMatchObject({ answer: 'still failing' })
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^otherPlans:.*/ms, ''))
  expect(await verified(hasPause, { given: readReproducer(file) })).toMatchObject({
    answer: 'fixed',
    now: { length: 3 },
  })
})

test('the original plan of a reproducer follows a definition that has moved', () => {
  const dir = join(root, 'run')
  mkdirSync(dir)
  expect(originalOf({ dir, plan: shrunk })).toBeUndefined()
  writeOriginal(dir, original)
  const moved = { ...shrunk, system: { ...shrunk.system, name: './moved.yaml' } }
  expect(originalOf({ dir, plan: moved })).toEqual({
    ...original,
    system: { ...original.system, name: './moved.yaml' },
  })
})

test('nearby plans differ, add no kind of fault, and do not accuse a correct store', { tags: ['slow'] }, async () => {
  const kindsOf = (plan: Plan) => faultsOf(plan).map(({ fault }) => fault)
  const withoutSeed = ({ faults, scenarios }: Plan) => ({ faults, scenarios })
  for (let number = 1; number <= 12; number++) {
    const plan = planOf({ seed: `v5-${number}`, isSimulated: true, durationMs: 8_000 })
    const nearby = nearbyPlan({ ...reproducer, mode: 'sim', plan, otherPlans: [] }, nearbySeed(0, `${number}`))
    expect(kindsOf(plan)).toEqual(expect.arrayContaining(kindsOf(nearby)))
    if (kindsOf(plan).length > 0) expect(withoutSeed(nearby)).not.toEqual(withoutSeed(plan))
    expect(['valid', 'vacuous']).toContain((await runSimulated(nearby)).outcome.outcome)
  }
})
