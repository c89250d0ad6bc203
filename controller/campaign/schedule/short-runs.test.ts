import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { split } from 'shlex'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { emptyTally, type Tally } from '../../../results/analysis/coverage/tally.ts'
import { plansOfCommand } from '../../planning/planner/commands.fixture.ts'
import { campaignRuns, type OpenCampaign, realRuns } from './planned-runs.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-short-runs-'))
beforeAll(() => assumeMachine({}))
afterAll(() => rmSync(root, { recursive: true }))
writeFileSync(join(root, 'store.js'), '')
let files = 0

function systemWith(fields: string): string {
  const file = join(root, `${files++}.yaml`)
  const operations = "operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' } }"
  writeFileSync(file, `ports: { api: both }\n${operations}\nstart: node store.js {others.shown.api}\n${fields}`)
  return file
}

const definitionOf = (system: string, open: Partial<OpenCampaign> = {}) =>
  ({ campaign: 1, runs: [], open: { firstSeed: 'v6-1', ...open, common: { system, ...open.common } } }) as const

function firstRuns(system: string, count: number, open: Partial<OpenCampaign> = {}, seen: Tally = emptyTally) {
  const { at } = campaignRuns(definitionOf(system, open))
  return Array.from({ length: count }, (_none, index) => at(index, seen))
}

const kindsOf = (plans: readonly Plan[]): string[] =>
  [...new Set(plans.flatMap(faultsOf).map(({ fault }) => fault))].sort()
const isShort = ({ id }: { id: string }): boolean => /v6-5\d{5}$/.test(id)

test.for(['v6-1', 'v6-20261231000007'])(
  'from %s, the first scenarios of fourteen runs have every kind of fault of a Raft store',
  { tags: ['slow'] },
  (firstSeed) => {
    const early = firstRuns(systemWith('protocol: raft'), 14, { firstSeed }).map(({ plan }) => ({
      ...plan,
      scenarios: { ...plan.scenarios!, list: plan.scenarios?.list.slice(0, 5) ?? [] },
    }))
    const kinds = [
      'clock',
      'crash-point',
      'disk',
      'disk-step',
      'hold',
      'kill',
      'partition',
      'pause',
      'power',
      'weather',
    ]
    expect(kindsOf(early)).toEqual(expect.arrayContaining(kinds))
  },
)

test('short runs stand between the consecutive seeds, and their commands repeat them', { tags: ['slow'] }, () => {
  const system = systemWith('protocol: raft')
  const runs = firstRuns(system, 40)
  const consecutive = runs.filter((run) => !isShort(run)).map(({ id }) => id)
  const { idAt } = realRuns(definitionOf(system))
  expect(consecutive).toEqual(consecutive.map((_id, at) => idAt(at)))
  expect(new Set(runs.map(({ id }) => id)).size).toBe(40)
  expect(runs.slice(0, 12).flatMap((run, at) => (isShort(run) ? [] : at))).toEqual([2, 10])
  for (const { plan, repeat } of runs.filter(isShort)) {
    expect(plansOfCommand(split(repeat).slice(2))).toEqual([plan])
    expect([Number(plan.workload.options.rate) <= 8, plan.durationMs]).toEqual([true, 20_000])
  }
})

test.for([
  ['protocol: raft', 3, ['kill', 'partition', 'power']],
  ['', 3, ['kill', 'partition', 'power']],
  ['protocol: raft\nvary: { exclude: { power: no syncs } }', 3, ['kill', 'partition']],
  ['vary: { nodes: [1] }', 1, ['kill', 'power']],
] as const)('with `%s`, the first two scenarios have %i nodes and %j', { tags: ['slow'] }, ([fields, nodes, kinds]) => {
  const { plan } = firstRuns(systemWith(fields), 1)[0]!
  const steps = plan.scenarios?.list.slice(0, 2).flatMap((scenario) => scenario.steps)
  expect(steps?.flatMap((step) => (step.step === 'begin' ? step.fault : []))).toEqual(
    expect.arrayContaining([...kinds]),
  )
  expect(plan.system.nodes).toBe(nodes)
  expect(kindsOf([plan]).filter((kind) => ['crash-point', 'disk', 'disk-step'].includes(kind))).toEqual([])
})

test('the first run repeats scenarios with fixed members, and the seventh changes them', { tags: ['slow'] }, () => {
  const plans = firstRuns('raft-kv', 7).map(({ plan }) => plan)
  const opening = plans[0]!.scenarios!.list.slice(0, 10).map(({ name }) => name)
  expect(opening.filter((name) => name === 'latecomer').length).toBeGreaterThanOrEqual(3)
  expect(kindsOf([plans[0]!])).not.toContain('membership')
  expect(kindsOf([plans[6]!])).toContain('membership')
})

test('only every fifth run keeps its long checks, and spreads its requests', { tags: ['slow'] }, () => {
  const runs = firstRuns(systemWith('protocol: raft'), 30)
  const whole = runs.filter((_run, at) => at % 5 === 4)
  for (const run of runs) {
    const { examination: tasks = [], prefersLeader, scenarios, sweep } = run.plan
    const opening = tasks.map(({ task }) => task)
    if (whole.includes(run)) expect([opening.includes('followers-away'), prefersLeader]).toEqual([true, undefined])
    else {
      expect([opening, prefersLeader, sweep]).toEqual([['leader-away'], true, undefined])
      for (const { examination, keepsCheck } of scenarios?.list ?? [])
        if (!keepsCheck) expect(examination).toMatchObject([{ task: 'catch-up' }])
    }
    expect(plansOfCommand(split(run.repeat).slice(2))).toEqual([run.plan])
  }
})

test('they keep to the faults, sizes, rates and times of the definition', { tags: ['slow'] }, () => {
  const vary =
    'nodes: [5], workloadOptions: { rate: [100] }, timeLimitS: [90], exclude: { power: no syncs, clock: leases }'
  const plans = firstRuns(systemWith(`protocol: raft\nvary: { ${vary} }`), 16)
    .filter(isShort)
    .map(({ plan }) => plan)
  expect(plans.length).toBeGreaterThan(5)
  expect(kindsOf(plans).filter((kind) => ['power', 'clock'].includes(kind))).toEqual([])
  for (const { durationMs, system, workload } of plans)
    expect([system.nodes, workload.options.rate, durationMs]).toEqual([5, 100, 90_000])

  const inMemory = firstRuns(systemWith('protocol: raft\nvary: { faults: [partition, pause] }'), 16)
  expect(kindsOf(inMemory.map(({ plan }) => plan))).toEqual(['partition', 'pause'])
})

test('they hold no message once the campaign has found all of them unreadable', { tags: ['slow'] }, () => {
  const seen = { ...emptyTally, runs: 1, operations: 100, understood: 0 }
  expect(kindsOf(firstRuns(systemWith('protocol: raft'), 16, {}, seen).map(({ plan }) => plan))).not.toContain('hold')
})

test.each<[string, Partial<OpenCampaign>]>([
  ['faults', { faultSets: [['kill']] }],
  ['scenarios', { common: { scenarios: ['tie'] } }],
  ['several workloads', { workloads: ['register', 'register'] }],
])('a campaign with %s has none', (_name, open) => {
  const definition = definitionOf(systemWith('protocol: raft'), open)
  const ids = [campaignRuns, realRuns].map((runs) => [0, 1, 2].map(runs(definition).idAt))
  expect(ids[0]).toEqual(ids[1])
})
