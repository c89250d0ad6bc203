// Drawing the nearby plans of one verification takes half a second.
// @module-tag slow
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { faultsOf, type Plan, withPayloads } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { causeOf } from '../../../results/findings/causes.ts'
import { validRun } from '../../../results/store/examples.fixture.ts'
import { type Problem, ruleProblem } from '../../../results/store/problems.ts'
import { readWithoutHistory } from '../../../results/store/store.ts'
import { askedKinds } from '../../../workloads/payloads/payload.ts'
import { run } from '../../library/run.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { finishedRun } from '../../run/parallel/finished-run.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { originalOf, writeOriginal } from '../shrink/original.ts'
import { seedsOf } from './edited-store.fixture.ts'
import { type FakeOutcome, fakeSystem } from './fake-system.fixture.ts'
import { judgedNearby } from './judged.ts'
import { isNearby, nearbyPlan, nearbySeed } from './nearby/nearby.ts'
import { withProbes } from './nearby/probes.ts'
import { stateOf } from './next.ts'
import type { Reproducer } from './reproducer.ts'
import { readReproducer, reproducerText } from './reproducer-file.ts'
import { tryText, verificationText } from './text.ts'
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
  {
    given = reproducer,
    tries = 60,
    outcome = 'stuck' as FakeOutcome['outcome'],
    problems = [] as Problem[],
    passed = {} as FakeOutcome,
  } = {},
) {
  const { plans, ...system } = fakeSystem((plan) =>
    fails(plan) && outcome ? { outcome, ...(problems.length > 0 && { problems }) } : passed,
  )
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
  expect(text).not.toContain('Only a few')
  expect(text.split('\n').slice(0, 2)).toEqual([
    'fixed: raft-kv/stuck',
    '  Excludes a failure rate above 64 % in 3 tries of the reproducer, and above 17 % in 17 nearby plans. Faults: kill in 20.',
  ])
})

test('a simulated fix passes 30 new nearby plans, beside the plan of the failed run', async () => {
  const { answer, text } = await verified(() => false, { given: { ...reproducer, mode: 'sim' }, tries: 200 })
  expect(answer).toBe('fixed')
  expect(text).toContain(' in 31 nearby plans')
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
    const { now, text } = await verified(() => false, { passed: { codeFingerprint: 'edited' } })
    const first = now
      .filter(isNearby)
      .slice(0, 4)
      .map(({ finished }) => finished.plan)
    expect(first[0]).toEqual(failure?.plan)
    for (const plan of first) expect(faultsOf(plan)).toEqual(failure && faultsOf(failure.plan))
    expect(new Set(first.map(({ seed }) => seed)).size).toBe(4)
    expect(text).toContain(` in ${now.filter(isNearby).length - 3} nearby plans`)
  })
})

test('the reproducer alone proves no fix, and the next call goes on with the nearby plans', async () => {
  const first = await verified(() => false, { tries: 3 })
  expect([first.answer, first.passes]).toEqual(['undecided', 3])
  expect(first.text).toContain('The reproducer passes, but 3 nearby plans must pass too.')
  const second = await verified(() => false, { tries: 5 })
  expect(second.answer).toBe('fixed')
  expect(second.text).toContain('Only a few nearby plans have tested this fix.')
})

test('a nearby plan that does not fit into the time is left out, and shorter ones follow', async () => {
  const given = { ...reproducer, plan: { ...shrunk, durationMs: 20_000 } }
  const { answer, plans } = await verified(() => false, { given, tries: 12 })
  expect(answer).toBe('fixed')
  expect(plans.map(({ durationMs }) => durationMs)).not.toContain(80_000)
  expect(plans.length).toBeGreaterThan(9)
})

test('another bug that only a nearby plan shows is reported, and does not prevent the answer', async () => {
  const { answer, text } = await verified(hasPause, { outcome: 'node-crash' })
  expect(answer).toBe('fixed')
  expect(text).toContain('in a nearby plan: raft-kv/node-crash')
})

test('the progress line of a try that passes names its other failure', async () => {
  const lines: string[] = []
  const system = fakeSystem((plan) => (hasPause(plan) ? { outcome: 'node-crash' } : {}))
  await verify(reproducer, {
    trials: { root, signal: new AbortController().signal, ...system },
    refutes: true,
    forMs: 300_000,
    onTry: (made, evidence) => lines.push(tryText(made, stateOf(evidence))),
  })
  expect(lines).toContainEqual(
    expect.stringMatching(/^passed .* a nearby plan, but it has another failure: \S+node-crash/),
  )
  expect(lines[0]).not.toContain('failure')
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

describe('another failure of a nearby plan', () => {
  const crash = 'raft-kv/node-crash'
  const withCrashes: Reproducer = {
    ...reproducer,
    failedTries: Array.from({ length: 6 }, (_none, at) => ({
      seed: `${at}`,
      failures: [{ signature: 'raft-kv/stuck' }, { signature: crash }],
      isHit: true,
    })),
  }

  test('prevents the answer if the edit has removed it from the reproducer, also in the next call', async () => {
    const options = { given: withCrashes, outcome: 'node-crash' } as const
    const first = await verified(hasPause, options)
    expect([first.answer, first.newer]).toEqual(['undecided', [crash]])
    expect(first.text).toContain('a nearby plan has a failure that may be the same bug in another form')
    expect(first.text).toMatch(/node crash +6 of 6 .* may be this bug: /)
    const seed = first.plans.at(-1)?.seed
    expect(await verified((plan) => plan.seed === seed, options)).toMatchObject({ answer: 'undecided' })
    expect(await verified(() => false, options)).toMatchObject({ answer: 'fixed' })
  })

  test('belongs to another bug if the reproducer had it too rarely to show that it is gone', async () => {
    const failedTries = withCrashes.failedTries!.map((each, at) => ({
      ...each,
      failures: each.failures.slice(0, at ? 1 : 2),
    }))
    const given = { ...withCrashes, failedTries }
    expect(await verified(hasPause, { given, outcome: 'node-crash' })).toMatchObject({ answer: 'fixed' })
  })

  test('prevents the answer if the named rule broke again after it', async () => {
    const rule = (name: string, timeUs: number) => ruleProblem({ name, node: 'n1', term: 1, sentence: name, timeUs })
    const problems = [rule('log-matching', 1e6), rule('leader-completeness', 2e6)]
    const finding = { signature: 'raft-kv/invariant/leader-completeness', sightings: [] }
    const given: Reproducer = { ...reproducer, finding, layer: 'rule' }
    const withRules = (some: typeof problems) => verified(hasPause, { given, outcome: 'invariant', problems: some })
    expect(await withRules(problems.slice(0, 1))).toMatchObject({ answer: 'fixed' })
    expect(await withRules(problems)).toMatchObject({ answer: 'undecided', newer: ['raft-kv/invariant/log-matching'] })
  })

  test.each([
    ['fixed', ['raft-kv/illegal/missing-write']],
    ['undecided', []],
  ])('is a stale read that the edit has removed from the reproducer: %s beside %j', (answer, remaining) => {
    const signature = 'raft-kv/illegal/stale-read'
    const finished = finishedRun({ id: '1', mode: 'real', group: '', plan: original }, validRun().outcome!, {
      seconds: 1,
    })
    const failures = [{ signature, outcome: 'illegal', layer: 'read', symptoms: [], explains: [] }] as const
    const beside = { before: [signature], now: remaining.map((name) => ({ signature: name, layer: 'write' }) as const) }
    const [kind] = judgedNearby(reproducer, { ...finished, run: { ...finished.run, failures } }, beside).failures
    expect(kind).toMatchObject(answer === 'fixed' ? { isAside: true } : { isOtherForm: true })
  })

  test('belongs to another bug if it was a finding before the edit', async () => {
    const finding = { ...reproducer.finding, otherCauses: [causeOf(crash)] }
    const given = { ...withCrashes, finding, older: [crash] }
    expect(await verified(hasPause, { given, outcome: 'node-crash' })).toMatchObject({ answer: 'fixed' })
  })
})

describe('the faults of nearby plans', () => {
  function kindsNear(
    options: PlanOptions,
    plan = planOf({ isSimulated: true, durationMs: 8_000, ...options }),
  ): Set<string> {
    const mode = options.isSimulated === false ? 'real' : 'sim'
    const given: Reproducer = { ...reproducer, mode, plan, otherPlans: [] }
    const plans = Array.from({ length: 16 }, (_none, turn) => nearbyPlan(given, nearbySeed(turn, 'faults')))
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
    const plans = [0, 2, 4, 6, 12, 20, 28, 36].map((turn) =>
      nearbyPlan({ mode: 'sim', plan }, nearbySeed(turn, 'given')),
    )
    return [...new Set(plans.map(settingOf))]
  }
  expect(valuesNear(given)).toEqual(Object.values(given))
  expect(valuesNear({}).length).toBeGreaterThan(1)
})

test('nearby plans of all sources differ, and do not accuse a correct store', async () => {
  const withoutSeed = ({ faults, scenarios, durationMs }: Plan) => ({ faults, scenarios, durationMs })
  for (let turn = 0; turn < 16; turn++) {
    const plan = planOf({ seed: `v6-${turn + 1}`, isSimulated: true, durationMs: 5_000 })
    const nearby = nearbyPlan({ ...reproducer, mode: 'sim', plan, otherPlans: [] }, nearbySeed(turn, 'correct'))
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
  const plans = Array.from({ length: 40 }, (_none, at) => nearbyPlan({ mode: 'sim', plan }, nearbySeed(4, `s${at}`)))
  expect([...new Set(plans.flatMap(({ workload }) => askedKinds(workload)))]).toEqual(kinds)
})

test('a scenario reads at a node just before and after its fault ends', () => {
  const { scenarios } = withProbes(planOf({ seed: 'v6-plain-1', scenarios: ['sleeper'] }))
  const steps = scenarios?.list[0]?.steps.filter(({ step }) => step !== 'wait').map(({ step }) => step)
  expect(steps?.join(' ')).toBe('choose begin begin failover read writes read end read')
})
