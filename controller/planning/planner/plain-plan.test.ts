import { describe, expect, test } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { bugs } from '../../../cluster/systems/raft-kv.ts'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { basicFaults as allFaults } from '../../../nemesis/registry.ts'
import { workloads } from '../../../workloads/index.ts'
import { withTasks } from '../inputs/fewer-faults.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { refuseUnsupported } from '../inputs/subject.ts'
import * as planner from './planner.ts'

/** Faults at fixed times are easier to count than scenarios. */
const planOf = ({ seed, ...options }: PlanOptions) =>
  planner.planOf({ hasScenarios: false, ...options, seed: `v6-plain-${seed}` })

test.each<[Partial<PlanOptions>, boolean]>([
  [{}, true],
  [{ system: 'etcd' }, true],
  [{ hasScenarios: false }, false],
  [{ faults: ['kill'] }, false],
  [{ faults: ['kill'], hasScenarios: true }, true],
  [{ system: 'zookeeper' }, false],
  [{ bug: 'leader-local-read' }, false],
  [{ calmMs: 1000 }, false],
])('with %j, the faults are scenarios: %s', (options, expected) => {
  expect('scenarios' in planner.planOf({ seed: 'v6-plain-1', ...options })).toBe(expected)
})

test('a fault for which the main phase is too short is refused', () => {
  expect(() => planOf({ seed: '1', faults: ['kill'], durationMs: 2_000 })).toThrow('too short for kill')
  expect(planOf({ seed: '1', faults: [], durationMs: 2_000 }).faults).toEqual([])
})

test('a fault that the user chose is refused with the reason if the system does not support it', () => {
  const usage = usageOf(() =>
    refuseUnsupported(['pause', 'kill:leader'], (fault) =>
      fault.startsWith('kill') ? 'nodes keep no data' : undefined,
    ),
  )
  expect(usage.given).toContain('nodes keep no data')
  expect(usage.type).toBe('--faults pause')
})

test("a system's options for its default workload do not reach a workload that lacks one of them", () => {
  const optionsOf = (system: string, workload: string) => planOf({ seed: '1', system, workload }).workload.options
  expect(optionsOf('nats', 'register')).toMatchObject({ rate: 0, keys: 1, cas: 60 })
  expect(optionsOf('nats', 'log')).toMatchObject({ rate: 20, keys: 4 })
  expect(optionsOf('mongodb', 'bank')).toMatchObject({ rate: 10 })
})

test('a default fault that the system does not support is left out, with the reason', () => {
  const plan = planOf({ seed: '1', system: 'etcd', nodes: 1 })
  expect(plan.planning?.leftOut).toEqual({ partition: 'a single node has no links to other nodes' })
  expect(new Set(plan.faults.map(({ fault }) => fault))).toEqual(new Set(['kill', 'pause']))
})

test('a target that the system does not support is not drawn, and refused if the user chose it', () => {
  const { faults } = planOf({ seed: '1', system: 'etcd', faults: ['weather'], durationMs: 600_000 })
  const picks = new Set(faults.map(({ target }) => target.pick))
  expect(picks).toEqual(new Set(['lossy', 'slow', 'crawling', 'foul', 'unsettled']))
  const refused = () => planOf({ seed: '1', system: 'etcd', faults: ['weather:duplicating', 'kill'] })
  expect(usageOf(refused).type).toBe('--faults kill')
})

test('a node without data on its disk is not killed by default', () => {
  const { faults, planning, workload } = planOf({ seed: '1', system: 'maelstrom' })
  expect(workload.options.rate).toBe(2)
  expect(new Set(faults.map(({ fault }) => fault))).toEqual(new Set(['partition', 'pause']))
  expect(planning?.leftOut?.kill).toContain('would forget its data')
  expect(planOf({ seed: '1', system: 'maelstrom', systemOptions: { amnesia: false } })).not.toHaveProperty(
    'planning.leftOut',
  )
})

test('everything that is not given has its default', () => {
  const { faults, ...plan } = withTasks(planOf({ seed: '1' }), () => [])
  expect(plan).toEqual({
    plan: 2,
    seed: 'v6-plain-1',
    planning: { hasDrawnFaults: true, openSettings: ['nodes', 'workload', 'clients'] },
    system: { name: 'raft-kv', nodes: 5, options: defaultsOf(systems['raft-kv'].options) },
    workload: { name: 'register', options: { ...defaultsOf(workloads.register.options), payloads: undefined } },
    clients: 10,
    durationMs: 30_000,
    opTimeoutMs: 1_000,
    recoveryMs: 15_000,
  })
  expect(new Set(faults.map(({ fault }) => fault)).size).toBe(5)
})

test('by default a long run has all faults, and a short one some that depend on the seed', () => {
  const drawn = (seed: string, durationMs: number) =>
    new Set(planOf({ seed, durationMs }).faults.map(({ fault }) => fault))
  expect(drawn('1', 60_000)).toEqual(new Set(Object.keys(allFaults)))
  expect(drawn('1', 7_000).size).toBe(2)
  expect(drawn('2', 7_000)).not.toEqual(drawn('1', 7_000))
})

test('a single node has no faults that need others', () => {
  const { faults, planning } = planOf({ seed: '1', nodes: 1, durationMs: 600_000 })
  expect(Object.keys(planning?.leftOut ?? {})).toEqual(['partition', 'weather'])
  expect(faults.map(({ target }) => target.pick)).not.toContain('before-send')
})

test('equal options give equal plans, and another seed gives other faults', () => {
  const planOptions: PlanOptions = { seed: '4', bug: 'commit-old-term', durationMs: 60_000 }
  expect(planOf(planOptions)).toEqual(planOf({ ...planOptions }))
  expect(planOf({ ...planOptions, seed: '5' }).faults).not.toEqual(planOf(planOptions).faults)
})

test('the settings of clients and nodes do not change the faults', () => {
  const plain = planOf({ seed: '3' })
  const other = planOf({ seed: '3', workload: 'append', clients: 3, opTimeoutMs: 50, systemOptions: { tickMs: 5 } })
  expect(other.faults).toEqual(plain.faults)
})

describe('a bug', () => {
  test.each(Object.entries(bugs))('%s sets the options that make it visible', (bug, { reproduction }) => {
    const plan = planOf({ seed: '1', bug })
    expect(plan.system.bug).toBe(bug)
    expect(plan.workload.name).toBe(reproduction.workload ?? 'register')
    expect(plan.system.options).toMatchObject(reproduction.options ?? {})
    expect(plan.workload.options).toMatchObject(reproduction.workloadOptions ?? {})
    if (reproduction.nodes !== undefined) expect(plan.system.nodes).toBe(reproduction.nodes)
    if (reproduction.timeLimitS !== undefined) expect(plan.durationMs).toBe(reproduction.timeLimitS * 1000)
    expect(new Set(faultsOf(plan).map(({ fault }) => fault))).toEqual(new Set(reproduction.faults?.map(kindOf)))
  })

  test('does not change options that are given', () => {
    expect(bugs['leader-local-read']?.reproduction).toMatchObject({
      nodes: 3,
      options: { checkQuorum: false },
    })
    const planOptions = { workload: 'append', nodes: 7, faults: ['kill'], durationMs: 9_000 }
    const plan = planOf({
      seed: '1',
      bug: 'leader-local-read',
      ...planOptions,
      systemOptions: { checkQuorum: true },
      workloadOptions: { keys: 2 },
    })
    expect(plan).toMatchObject({
      system: { nodes: 7, bug: 'leader-local-read', options: { checkQuorum: true } },
      workload: { name: 'append', options: { keys: 2 } },
      durationMs: 9_000,
    })
    expect(new Set(plan.faults.map(({ fault }) => fault))).toEqual(new Set(['kill']))
  })
})

describe('invalid options cause a usage error that says what was given, what was expected and what to type', () => {
  test.each<[string, Partial<PlanOptions>, { given: string; expected: string; type: string }]>([
    ['system', { system: 'raft' }, { given: "'raft'", expected: 'raft-kv, single-copy', type: '--system raft-kv' }],
    ['workload', { workload: 'appends' }, { given: "'appends'", expected: 'register, append', type: 'append' }],
    ['fault', { faults: ['kill', 'pauses'] }, { given: "'pauses'", expected: 'partition, kill, pause', type: 'pause' }],
    ['bug', { bug: 'vote-no-check' }, { given: "'vote-no-check'", expected: 'commit-old-term', type: 'vote-no-log' }],
    ['too many nodes', { nodes: 10 }, { given: '--nodes 10', expected: '1 to 9 nodes', type: '--nodes 5' }],
    ['no nodes', { nodes: 0 }, { given: '--nodes 0', expected: '1 to 9 nodes', type: '--nodes 5' }],
    ['a fraction of a node', { nodes: 2.5 }, { given: '--nodes 2.5', expected: '1 to 9 nodes', type: '--nodes 5' }],
    [
      'more nodes than the system has',
      { system: 'single-copy', nodes: 3 },
      { given: '--nodes 3', expected: '1 node for single-copy', type: '--nodes 1' },
    ],
    [
      'a single node of NATS',
      { system: 'nats', nodes: 1 },
      { given: '--nodes 1', expected: '2 to 9 nodes for nats', type: '--nodes 3' },
    ],
    [
      'two Sentinels',
      { system: 'redis-sentinel', nodes: 2 },
      { given: '--nodes 2', expected: '3 to 9 nodes for redis-sentinel', type: '--nodes 3' },
    ],
    [
      'a fault with two targets',
      { faults: ['partition:isolate-leader:x'] },
      { given: "fault 'partition:isolate-leader:x'", expected: 'isolate-leader', type: '--faults partition:' },
    ],
    [
      'a bug in a system that does not support bugs',
      { system: 'stale-replica', bug: 'commit-old-term' },
      { given: '--bug commit-old-term with --system stale-replica', expected: 'supports bugs', type: '--bug' },
    ],
    [
      'a bug in a system that has it as an option',
      { system: 'raft-kv-blind', bug: 'double-vote' },
      {
        given: '--bug double-vote with',
        expected: 'supports bugs',
        type: '--system raft-kv-blind --set bug=double-vote',
      },
    ],
    [
      'an unknown option of the system',
      { systemOptions: { tick: 5 } },
      { given: "option 'tick' of system 'raft-kv'", expected: 'tickMs, ', type: '--set tickMs=' },
    ],
    [
      'a value of another type',
      { systemOptions: { tickMs: 'fast' } },
      { given: 'tickMs=fast', expected: 'a whole number', type: '--set tickMs=' },
    ],
    [
      'an option for a system that has no options',
      { system: 'single-copy', systemOptions: { tickMs: 5 } },
      { given: "option 'tickMs' of system 'single-copy'", expected: 'no options', type: 'without --set' },
    ],
    [
      'too many clients',
      { clients: 10_001 },
      { given: '--clients 10001', expected: 'at most 10000 clients', type: '--clients 10' },
    ],
    [
      'an unknown option of the workload',
      { workloadOptions: { key: 1 } },
      { given: "option 'key' of workload 'register'", expected: 'rate, keys', type: '--with rate=20' },
    ],
    [
      'a workload that Maelstrom lacks',
      { system: 'maelstrom', workload: 'counter' },
      { given: "the workload 'counter'", expected: 'one of register, ', type: '--workload pn-counter' },
    ],
    [
      'a value of the workload out of its range',
      { workloadOptions: { keys: 0 } },
      { given: 'keys=0', expected: 'number from 1 to', type: 'keys=4' },
    ],
  ])('%s', (_title, planOptions, expected) => {
    const usage = usageOf(() => planOf({ seed: '1', ...planOptions }))
    for (const field of ['given', 'expected', 'type'] as const) expect(usage[field]).toContain(expected[field])
  })
})

/** `partition:isolate-leader` → `partition`. */
function kindOf(fault: string): string {
  return fault.split(':')[0] ?? ''
}

function usageOf(run: () => unknown): UsageError['usage'] {
  try {
    run()
  } catch (error) {
    if (error instanceof UsageError) return error.usage
    throw error
  }
  throw new Error('nothing was refused')
}

function defaultsOf(options: Readonly<Record<string, { readonly default: unknown }>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(options).map(([name, option]) => [name, option.default]))
}

test.each<[Partial<PlanOptions>, true | undefined]>([
  [{}, undefined],
  [{ prefersLeader: true }, true],
  [{ prefersLeader: true, availability: 'total' }, undefined],
])('with %o, prefersLeader of the plan is %s', (options, expected) => {
  expect(planOf({ seed: '1', ...options }).retries?.prefersLeader).toBe(expected)
})
