// Drawing the nearby plans of one verification takes half a second.
// @module-tag slow
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { faultsOf, type Plan, withPayloads } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { readWithoutHistory } from '../../../results/store/store.ts'
import { askedKinds } from '../../../workloads/payloads/payload.ts'
import { run } from '../../library/run.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { originalOf, writeOriginal } from '../shrink/original.ts'
import { seedsOf } from './edited-store.fixture.ts'
import { type FakeOutcome, fakeSystem } from './fake-system.fixture.ts'
import { nearbyPlan } from './nearby/nearby.ts'
import { withProbes } from './nearby/probes.ts'
import type { Reproducer } from './reproducer.ts'
import { readReproducer, reproducerText } from './reproducer-file.ts'
import { verificationText } from './text.ts'
import { verify } from './verify.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const shrunk = planOf({ seed: 'v6-plain-1', faults: ['kill:leader'], durationMs: 3_000, hasScenarios: false })
const original = planOf({ seed: 'v6-plain-2', faults: ['kill:leader', 'pause'], durationMs: 6_000 })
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
  { given = reproducer, tries = 60, outcome = 'stuck' as FakeOutcome['outcome'], nearby = 16 } = {},
) {
  const { plans, ...system } = fakeSystem((plan) => (fails(plan) && outcome ? { outcome } : {}))
  const trials = { root, signal: new AbortController().signal, ...system }
  const options = { trials, nearby, nextSeed: seedsOf(`${fails}`), forMs: tries * 10_000 + 4_000 }
  const verification = await verify(given, options)
  return { ...verification, plans, text: verificationText(given, verification) }
}

const hasPause = (plan: Plan) => faultsOf(plan).some(({ fault }) => fault === 'pause')
const killsAnyNode = (plan: Plan) => plan.faults.some(({ fault, target }) => fault === 'kill' && target.pick === 'one')
const killsForLonger = ({ faults: [first] }: Plan) => (first?.forMs ?? 0) > 1.5 * (shrunk.faults[0]?.forMs ?? 0)

test('a true fix passes its reproducer, the other stored plans and nearby plans, and the answer says what that excludes', async () => {
  const { plans, text } = await verified(() => false)
  expect(plans[3]).toMatchObject({ seed: original.seed, faults: original.faults })
  expect(text.split('\n').slice(0, 2)).toEqual([
    'fixed: raft-kv/stuck',
    '  Excludes a failure rate above 64 % in 3 tries of the reproducer, and above 18 % in 16 nearby plans. Faults: kill in 20.',
  ])
})

test('an answer that the time has cut short says how many other plans are left', async () => {
  expect((await verified(() => false, { tries: 5 })).text).toMatch(/3 are needed\n {2}left +16 other plans$/)
})

describe.each([
  ['a fault that shrinking has removed', hasPause],
  ['another target', killsAnyNode],
  ['a longer fault', (plan: Plan) => !hasPause(plan) && killsForLonger(plan)],
])('a fix that fails with %s', (_title, fails) => {
  test('is still failing, and the rate of that plan is measured', async () => {
    expect(fails(shrunk)).toBe(false)
    const { answer, hasMoved, plans, rate, text } = await verified(fails)
    expect([answer, hasMoved, rate]).toEqual(['still failing', true, { hits: 4, tries: 4 }])
    expect(plans.slice(-5).map(fails)).toEqual(Array(5).fill(true))
    expect(text).toContain('passes, but another plan fails')
  })
})

test('the reproducer alone confirms no fix, and the next call goes on with the plans that are left', async () => {
  const first = await verified(() => false, { tries: 3, nearby: 2 })
  expect(first).toMatchObject({ answer: 'undecided', passes: 3, otherPlansLeft: 1, nearbyLeft: 2 })
  const second = await verified(() => false, { tries: 6, nearby: 6 })
  expect(second.nearbyLeft).toBeLessThan(6)
  expect(second).toMatchObject({ answer: 'undecided', otherPlansLeft: 0 })
  const { answer, made } = await verified(() => false, { nearby: 6 })
  expect([answer, made.length]).toEqual(['fixed', 1 + second.nearbyLeft])
})

test('another failure of another plan prevents the answer, and the count begins again', async () => {
  const { answer, passes, text } = await verified(hasPause, { outcome: 'node-crash' })
  expect([answer, passes]).toEqual(['undecided', 0])
  expect(text).toMatch(/other +raft-kv\/node-crash: /)
})

test('a saved reproducer keeps the other plans, in which only its own failure counts', async () => {
  const file = join(root, 'saved.yaml')
  writeFileSync(file, reproducerText(reproducer, file))
  const given = readReproducer(file)
  expect(await verified(hasPause, { given, nearby: 0 })).toMatchObject({ answer: 'still failing' })
  expect(await verified(hasPause, { given, outcome: 'node-crash' })).toMatchObject({ answer: 'fixed' })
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

describe('the faults of nearby plans', () => {
  function kindsNear(
    options: PlanOptions,
    plan = planOf({ isSimulated: true, durationMs: 8_000, ...options }),
  ): Set<string> {
    const mode = options.isSimulated === false ? 'real' : 'sim'
    const given: Reproducer = { ...reproducer, mode, plan, otherPlans: [] }
    const plans = Array.from({ length: 16 }, (_none, turn) => nearbyPlan(given, turn, `faults ${turn}`))
    return new Set(
      plans.flatMap(faultsOf).map(({ fault, target }) => (fault === 'disk' ? `disk:${target.pick}` : fault)),
    )
  }

  test('only delay, if the user chose faults that do', () => {
    const kinds = kindsNear({ seed: 'v6-plain-1', faults: ['partition'] })
    expect(kinds).toContain('pause')
    expect(['partition', 'pause', 'weather', 'hold', 'disk:slow']).toEqual(expect.arrayContaining([...kinds]))
  })

  test('cut no power, if the user chose kills', () => {
    const kinds = kindsNear({ seed: 'v6-plain-1', faults: ['kill'] })
    expect(kinds).toContain('crash-point')
    expect(kinds).not.toContain('power')
  })

  test.each([{ seed: 'v6-1' }, { seed: 'v6-plain-1', faults: ['kill'] }])(
    'keep to `without` beside %j',
    async (options) => {
      const { dir } = await run({ ...options, root, isSimulated: true, durationMs: 3_000, without: ['pause'] })
      const kinds = kindsNear(options, readWithoutHistory(dir).plan)
      expect(kinds).toContain('partition')
      expect(kinds).not.toContain('pause')
    },
  )

  test('keep to the exclusions of the definition', () => {
    const system = join(root, 'store.yaml')
    const operations =
      'operations: { read: { request: "GET /{key}" }, write: { request: "PUT /{key}", body: "{value}" } }'
    const definition = `start: node store.mjs {listen.http}\nports: { http: both }\n${operations}\n`
    writeFileSync(join(root, 'store.mjs'), '')
    writeFileSync(system, `${definition}vary: { exclude: { pause: it has a watchdog } }\n`)
    const kinds = kindsNear({ seed: 'v6-1', system })
    expect(kinds).toContain('kill')
    expect(kinds).not.toContain('pause')
  })

  test('include no own fault of the definition that the user did not choose', () => {
    const system = join(root, 'own.yaml')
    const operations =
      'operations: { read: { request: "GET /{key}" }, write: { request: "PUT /{key}", body: "{value}" } }'
    const own = 'faults: { purge: { begin: "true", end: "true" } }'
    writeFileSync(system, `start: my-store {listen.http}\nports: { http: both }\n${operations}\n${own}\n`)
    expect(kindsNear({ seed: 'v6-1', system, isSimulated: false })).toContain('purge')
    expect(kindsNear({ seed: 'v6-plain-1', system, isSimulated: false, faults: ['partition'] })).not.toContain('purge')
  })
})

test.each<[Partial<PlanOptions>, (plan: Plan) => unknown]>([
  [{ nodes: 1 }, ({ system }) => system.nodes],
  [{ nodes: 4 }, ({ system }) => system.nodes],
  [{ clients: 7 }, ({ clients }) => clients],
  [{ workload: 'append' }, ({ workload }) => workload.name],
])('nearby plans vary a drawn setting, but not the given %j', (given, settingOf) => {
  const valuesNear = (options: Partial<PlanOptions>): unknown[] => {
    const plan = planOf({ seed: 'v6-1', isSimulated: true, ...options })
    const plans = [0, 2, 4, 6, 12, 20, 28, 36].map((turn) => nearbyPlan({ mode: 'sim', plan }, turn, `given ${turn}`))
    return [...new Set(plans.map(settingOf))]
  }
  expect(valuesNear(given)).toEqual(Object.values(given))
  expect(valuesNear({}).length).toBeGreaterThan(1)
})

test('nearby plans of all sources differ, and do not accuse a correct store', async () => {
  const withoutSeed = ({ faults, scenarios, durationMs }: Plan) => ({ faults, scenarios, durationMs })
  for (let turn = 0; turn < 16; turn++) {
    const plan = planOf({ seed: `v6-${turn + 1}`, isSimulated: true, durationMs: 5_000 })
    const nearby = nearbyPlan({ ...reproducer, mode: 'sim', plan, otherPlans: [] }, turn, `correct ${turn}`)
    if (faultsOf(plan).length > 0) expect(withoutSeed(nearby)).not.toEqual(withoutSeed(plan))
    expect(['valid', 'vacuous']).toContain((await runSimulated(nearby)).outcome.outcome)
  }
})

test.for([
  ['none', []],
  ['unicode', ['letters', 'unicode']],
] as const)('nearby plans write no other payloads than the failed run: %s', { tags: ['slow'] }, ([payloads, kinds]) => {
  const system = join(import.meta.dirname, '../../../calibration/payloads/fragile/kv.yaml')
  const plan = withPayloads(planOf({ seed: 'v6-1', isSimulated: true, system }), payloads)
  const plans = Array.from({ length: 40 }, (_none, at) => nearbyPlan({ mode: 'sim', plan }, 4, `s${at}`))
  expect([...new Set(plans.flatMap(({ workload }) => askedKinds(workload)))]).toEqual(kinds)
})

test('a scenario reads at a node just before and after its fault ends', () => {
  const { scenarios } = withProbes(planOf({ seed: 'v6-plain-1', scenarios: ['sleeper'] }))
  const steps = scenarios?.list[0]?.steps.filter(({ step }) => step !== 'wait').map(({ step }) => step)
  expect(steps?.join(' ')).toBe('choose begin begin failover read writes read end read')
})
