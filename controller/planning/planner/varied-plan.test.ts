/** @module-tag slow */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import { soughtOf } from '../../../results/findings/wanted.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { realRuns } from '../../campaign/schedule/planned-runs.ts'
import { campaignFrom } from '../../commands/run/campaign.ts'
import { shrink } from '../../investigate/shrink/shrink.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'
import { storedPlan } from '../../tests/fixtures/stored-plans.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { readPlan } from '../inputs/read-plan.ts'
import { planOf } from './planner.ts'

beforeAll(() => assumeMachine({}))

const root = mkdtempSync(join(tmpdir(), 'faultline-vary-'))
afterAll(() => rmSync(root, { recursive: true }))

let files = 0
function written(text: string, extension: string): string {
  const path = join(root, `${++files}.${extension}`)
  writeFileSync(path, text)
  return path
}

const yaml = (more = '') =>
  written(
    `ports: { http: both }
start: 'true'
options: { snapshots: 1000 }
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}' }
  append: { request: 'POST /{key}' }
${more}`,
    'yaml',
  )

const plansOf = (options: Omit<PlanOptions, 'seed'>): Plan[] =>
  Array.from({ length: 60 }, (_none, seed) => planOf({ ...options, seed: `v6-${seed}` }))
const valuesOf = (plans: readonly Plan[], of: (plan: Plan) => unknown) => [...new Set(plans.flatMap(of))].sort()
const kindsOf = (plan: Plan) => faultsOf(plan).map(({ fault }) => fault)

test('each run draws what the definition leaves open, and some runs have no scenarios', { tags: ['slow'] }, () => {
  const plans = plansOf({ system: yaml('vary: { options: { snapshots: [10, 1000] } }') })
  expect(valuesOf(plans, ({ system }) => system.nodes)).toEqual([3, 4, 5])
  expect(valuesOf(plans, ({ system }) => system.options.snapshots)).toEqual([10, 1000])
  expect(valuesOf(plans, ({ workload }) => workload.name)).toEqual(['append', 'register'])
  expect(valuesOf(plans, ({ workload }) => workload.options.keys)).toEqual([1, 16, 2, 4, 64])
  expect(valuesOf(plans, ({ opTimeoutMs }) => opTimeoutMs)).toHaveLength(3)
  expect(valuesOf(plans, kindsOf)).toEqual(expect.arrayContaining(['kill', 'partition', 'pause', 'weather']))
  expect(valuesOf(plans, ({ scenarios }) => scenarios === undefined)).toEqual([false, true])
})

test('an operation that the defaults make rare has its usual weight in half of the runs, unless it is switched off', {
  tags: ['slow'],
}, () => {
  const weights = (more: string, workloadOptions = {}) =>
    valuesOf(
      plansOf({ system: yaml(more), workload: 'register', workloadOptions }),
      (plan) => plan.workload.options.writes,
    )
  const rare = 'workload: register\ndefaults: { workloadOptions: { writes: 5 } }'
  expect(weights(rare)).toEqual([30, 5])
  expect(weights(rare.replace('5', '0'))).toEqual([0])
  expect(weights(rare, { writes: 5 })).toEqual([5])
  expect(weights(`${rare}\nvary: { workloadOptions: { writes: [5] } }`)).toEqual([5])
})

test('the runs of a third-party system that change its members have five nodes', () => {
  const changing = plansOf({ system: 'raft-kv-blind' }).filter((plan) => kindsOf(plan).includes('membership'))
  expect(valuesOf(changing, ({ system }) => system.nodes)).toEqual([5])
})

test('the defaults of a single run do not limit a campaign, but `vary.exclude` does', { tags: ['slow'] }, () => {
  const defaults = 'workload: append\ndefaults: { faults: [pause] }'
  const plans = plansOf({ system: yaml(defaults) })
  expect(valuesOf(plans, ({ workload }) => workload.name)).toEqual(['append', 'register'])
  expect(valuesOf(plans, kindsOf)).toEqual(expect.arrayContaining(['kill', 'partition', 'pause', 'restart']))
  const fewer = plansOf({ system: yaml(`${defaults}\nvary: { exclude: { append: a, partition: b, restart: c } }`) })
  expect(valuesOf(fewer, ({ workload }) => workload.name)).toEqual(['register'])
  expect(['kill', 'partition', 'restart'].filter((name) => valuesOf(fewer, kindsOf).includes(name))).toEqual(['kill'])
})

test('a cluster that already runs gets only its default faults and workload', () => {
  const system = written(
    `nodes: { a: '127.0.0.1:1' }
operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' }, append: { request: 'POST /{key}' } }
workload: append
defaults: { faults: [pause] }
${['kill', 'restart', 'pause', 'resume'].map((command) => `${command}: 'true'`).join('\n')}`,
    'yaml',
  )
  const plans = plansOf({ system })
  expect([valuesOf(plans, ({ workload }) => workload.name), valuesOf(plans, kindsOf)]).toEqual([['append'], ['pause']])
})

test.each([
  ['etcd', 'bank lock register unique-ids watch'],
  ['mongodb', 'append bank register transactions'],
  ['nats', 'log register'],
  ['postgresql', 'bank transactions'],
  ['raft-kv', 'append register transactions'],
  ['redis-sentinel', 'append lock log register unique-ids'],
  ['zookeeper', 'g-set'],
])('campaigns of %s draw %s', (system, expected) => {
  expect(valuesOf(plansOf({ system, faults: [] }), ({ workload }) => workload.name).join(' ')).toBe(expected)
})

test('a program for Maelstrom is varied like any other', () => {
  const system = written(`protocol: maelstrom\nstart: 'true'\nvary: { faults: [pause] }`, 'yaml')
  const plans = plansOf({ system })
  expect([valuesOf(plans, ({ system }) => system.nodes), valuesOf(plans, kindsOf)]).toEqual([[3, 4, 5], ['pause']])
})

test('with `kill:leader`, scenarios kill no follower', () => {
  const plans = plansOf({ system: yaml(), nodes: 5, faults: ['partition', 'kill:leader'] })
  const killed = plans
    .flatMap(({ scenarios }) => scenarios?.list ?? [])
    .flatMap(({ steps }) =>
      steps
        .filter((chosen) => chosen.step === 'choose')
        .filter(({ as }) => steps.some((step) => step.step === 'begin' && step.fault === 'kill' && step.on === as)),
    )
  expect(new Set(killed.map(({ role, count }) => `${count} ${role}`))).toEqual(new Set(['1 leader']))
})

test('a varied plan says which faults the system does not support', () => {
  const [plan] = plansOf({ system: yaml('vary: { faults: [partition, pause] }'), nodes: 1 })
  expect(plan?.planning?.leftOut).toEqual({ partition: 'a single node has no links to other nodes' })
})

test('what `vary` or the user names is never drawn', () => {
  const system = yaml('nodes: 4\nvary: { workloads: [append], options: { snapshots: [10] }, faults: [kill] }')
  const given = { opTimeoutMs: 77, systemOptions: { snapshots: 5 }, workloadOptions: { keys: 2 } }
  const settings = ({ opTimeoutMs, system, workload }: Plan) =>
    [system.nodes, workload.name, opTimeoutMs, system.options.snapshots, workload.options.keys].join()
  const plans = plansOf({ system, ...given })
  expect([valuesOf(plans, settings), valuesOf(plans, kindsOf)]).toEqual([['4,append,77,5,2'], ['kill']])
  const paused = plansOf({ system, faults: ['pause'] })
  expect([valuesOf(paused, kindsOf), valuesOf(paused, ({ sweep }) => sweep)]).toEqual([['pause'], [undefined]])
})

test.each([
  ['vary: { option: {} }', "did you mean 'options'"],
  ['vary: { options: { snapshot: [1] } }', "did you mean 'snapshots'"],
  ['vary: { options: { snapshots: 10 } }', 'expected a list of values'],
  ['vary: { options: { snapshots: [many] } }', 'vary.options gives snapshots=many'],
  ['vary: { timeLimitS: [0] }', 'expected seconds above 0'],
  ['vary: { timeLimitS: [.inf] }', 'expected seconds above 0'],
  ['vary: { workloadOptions: { key: [2] } }', "vary.workloadOptions gives workload option 'key'"],
  ['vary: { nodes: [] }', 'vary.nodes is an empty list'],
  ['vary: { faults: [sharks] }', "vary.faults gives fault 'sharks'"],
  ['vary: { exclude: { kil: why } }', "vary.exclude gives workload, fault or scenario 'kil'"],
  ['vary: { exclude: { register: a, append: b } }', 'vary.exclude gives no workload'],
  ['vary: { exclude: [kill] }', 'vary.exclude is'],
  ['vary: { nodes: [3, 99] }', 'vary.nodes gives 99; expected'],
  ['vary: { workloads: [apend] }', "vary.workloads gives workload 'apend'"],
  ['vary: { workloadOptions: { keys: [-1] } }', 'vary.workloadOptions gives keys=-1'],
  ['vary: { nodes: [1], faults: [partition] }', 'a single node has no links'],
])('`%s` is refused before the first run', (text, message) => {
  expect(() => campaignFrom({ ...typed, system: yaml(text), for: 1000 })).toThrow(message)
  expect(() => campaignFrom({ ...typed, system: yaml(text), for: 1000 })).not.toThrow(/(?<!\w)--\w/)
})

test('a wrong flag is not blamed on `vary`', () => {
  const system = yaml('vary: { workloads: [append] }')
  expect(() => plansOf({ system, workloadOptions: { key: 2 } })).toThrow(/^given option 'key'.*--with/)
})

const typed = { root, set: {}, with: {}, firstSeed: 'v6-7' }

test('a campaign for a time has no end, and draws more than the default faults', { tags: ['slow'] }, () => {
  const runs = realRuns(campaignFrom({ ...typed, system: 'zookeeper', for: 1000 }))
  const planned = Array.from({ length: 30 }, (_none, at) => runs.at(at))
  expect(runs.count).toBe(Infinity)
  expect(planned[1]?.repeat).toBe(`npx faultline run --system zookeeper --seed ${planned[1]?.plan.seed}`)
  expect(
    valuesOf(
      planned.map(({ plan }) => plan),
      kindsOf,
    ),
  ).toEqual(expect.arrayContaining(['kill', 'partition', 'pause', 'restart']))
})

test.each<[Partial<PlanOptions>, number]>([
  [{ system: 'etcd' }, 2],
  [{ system: 'etcd', workload: 'bank' }, 0],
  [{ system: 'etcd', workloadOptions: { cas: 0 } }, 0],
  [{ system: 'raft-kv' }, 0],
])('of 60 runs with %j, %d use the workload watch', (options, count) => {
  expect(plansOf(options).filter(({ workload }) => workload.name === 'watch')).toHaveLength(count)
})

test('a campaign for a time stores that time, so that it also ends when it is resumed', { tags: ['slow'] }, () => {
  expect(campaignFrom({ ...typed, system: 'zookeeper', for: 1000 }).open?.forMs).toBe(1000)
})

test('a campaign that names its seeds runs exactly those, by default with the faults of the definition', () => {
  const ids = (more: object) => campaignFrom({ ...typed, system: 'zookeeper', ...more }).runs.map(({ id }) => id)
  expect(ids({ seeds: 2, faults: [['kill']], for: 1000 })).toEqual(['g-set kill v6-plain-7', 'g-set kill v6-plain-8'])
  expect(ids({ seeds: 1 })).toEqual(['g-set pause v6-plain-7', 'g-set kill v6-plain-7', 'g-set pause+kill v6-plain-7'])
})

test('a campaign for a system that supports no fault runs without faults', () => {
  const system = written(
    `nodes: { a: '127.0.0.1:1' }\noperations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' } }`,
    'yaml',
  )
  expect(campaignFrom({ ...typed, system, seeds: 1 }).runs.map(({ id }) => id)).toEqual(['register none v6-plain-7'])
})

const blind = (bug: string, seed: number) =>
  planOf({
    system: 'raft-kv-blind',
    systemOptions: { bug },
    seed: `v6-${seed}`,
    hasScenarios: true,
    isSimulated: true,
  })

test('the plans of a black box do not depend on its bug', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const [{ system: _one, ...one }, { system: _other, ...other }] = [blind('double-vote', seed), blind('', seed)]
    expect(one).toEqual(other)
  }
})

test('a finding of scenarios repeats exactly from its stored plan, and shrinks to one scenario', {
  tags: ['long'],
}, async () => {
  const drawn = storedPlan('blind/single-and-sleeper')
  const [single, sleeper] = ['single', 'sleeper'].map(
    (name) => drawn.scenarios!.list.find((each) => each.name === name)!,
  )
  const plan = { ...drawn, durationMs: 8000, scenarios: { ...drawn.scenarios!, list: [sleeper!, single!] } }
  const run = await runSimulated(plan, { hashes: true })
  expect([run.outcome.outcome, outcomeJson(run.outcome).invariant]).toEqual(['illegal', undefined])
  expect(
    (await runSimulated(readPlan(written(JSON.stringify(plan), 'json'), { mode: 'sim' }), { hashes: true })).digest,
  ).toBe(run.digest)
  const stop = new AbortController()
  const failure = failuresOf(plan.system.name, run.outcome)[0]!
  const { hit } = await shrink({ ...run, plan }, soughtOf(failure), {
    trials: { mode: 'sim', root, signal: stop.signal },
    forMs: Infinity,
    onProgress: ({ phase }) => phase === 'reduce' && stop.abort(),
  })
  expect(hit?.plan.scenarios?.list).toHaveLength(1)
  expect(failuresOf(plan.system.name, (await runSimulated(hit!.plan)).outcome)[0]?.signature).toBe(failure.signature)
})

test.each([
  [{ step: 'dance' }, 'steps[0].step is "dance"; expected one of choose, begin'],
  [{ step: 'wait', failovers: -1 }, 'steps[0].failovers is -1; expected a number of at least 0'],
  [{ step: 'failover', outside: ['old'] }, 'that an earlier step has chosen'],
  [{ step: 'begin', as: 'a', fault: 'kill' }, 'steps[0].target is missing; expected an object'],
  [{ step: 'begin', as: 'a', fault: 'kill', target: { pick: 'these', draw: 0 } }, "target 'these' of kill"],
  [{ step: 'begin', as: 'a', fault: 'sharks', target: { pick: 'all', draw: 0 } }, 'sharks'],
  [{ step: 'end', fault: 'cut' }, "no earlier step has begun a fault as 'cut'"],
  [
    Array(2).fill({ step: 'begin', as: 'a', fault: 'kill', target: { pick: 'all', draw: 0 } }),
    "has already begun a fault as 'a'",
  ],
])('a plan with the steps %j is refused', (step, message) => {
  const plan = {
    ...blind('', 1),
    scenarios: { failoverMs: 1000, list: [{ id: 's1', name: 'own', steps: [step].flat() }] },
  }
  expect(() => readPlan(written(JSON.stringify(plan), 'json'), { mode: 'sim' })).toThrow(message)
})
