import { beforeAll, expect, test } from 'vitest'
import { defineFault } from '../../../cluster/definitions/define-fault.ts'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { builtInFaults, nameIn } from '../../../nemesis/registry.ts'
import { allScenarios } from '../../../nemesis/scenarios/scenarios.ts'
import { type TestName, testTitle } from '../../../results/analysis/coverage/suite-rows.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { runsFor } from './runs.ts'
import { definitionWith } from './suite.fixture.ts'
import { suiteOf } from './suite.ts'

beforeAll(() => assumeMachine({}))

/** `line` is added to a small definition. */
type Given = Partial<PlanOptions> & { readonly line?: string }

function suiteWith({ line, ...options }: Given = {}) {
  return suiteOf({ system: definitionWith(line), seed: '1', isSimulated: true, ...options })
}

const namesOf = (tests: readonly TestName[], kind: TestName['kind']): string[] =>
  tests.flatMap((each) => (each.kind === kind ? each.name : []))

test.each<Given>([{}, { line: 'protocol: raft' }, { system: 'raft-kv' }, { nodes: 1 }, { faults: ['kill'] }])(
  'each scenario and each kind of fault has a test, or a reason why it has none: %j',
  (given) => {
    const { inapplicable, tests } = suiteWith(given)
    const all = [...tests, ...inapplicable]
    expect(namesOf(all, 'scenario').sort()).toEqual(Object.keys(allScenarios).sort())
    expect(namesOf(all, 'fault').map(nameIn)).toEqual(expect.arrayContaining(Object.keys(builtInFaults)))
    expect(new Set(all.map(testTitle)).size).toBe(all.length)
  },
)

test('a definition without limits gets faults of disks, its workloads, its sizes and the tests of load', () => {
  expect(suiteWith().tests.map(testTitle)).toEqual(
    expect.arrayContaining([
      ...['partition', 'kill', 'pause', 'power', 'disk:slow', 'disk:full', 'disk:error'].map((name) => `fault ${name}`),
      'workload register',
      'workload append',
      'nodes 3',
      'nodes 5',
      ...['long-log', 'crowd', 'quiet-cut'].map((name) => testTitle({ kind: 'scenario', name })),
    ]),
  )
})

test('an own fault gets a test, whose run injects it', () => {
  const suite = suiteWith({
    inline: { faults: { flush: defineFault({ name: 'flush', begin: () => 'done' }) } },
    isSimulated: false,
    faults: ['flush'],
  })
  const own = suite.tests.filter(({ kind }) => kind === 'fault')
  const faults = runsFor(suite, own, '1').flatMap(({ plan }) => faultsOf(plan))
  expect([own.map(testTitle), faults.map(({ fault }) => fault)]).toEqual([['fault flush'], ['flush']])
})

test.each<[Given, string[]]>([
  [{ faults: ['kill'], nodes: 3, workload: 'append' }, ['reboot', 'single', 'kill', 'append', 'long-run']],
  [{ faults: ['kill:n5'], workload: 'append' }, ['single', 'kill:n5', 'append', 'long-run']],
  [{ faults: [] }, ['register', 'append', '3', '5', 'long-run']],
  [{ scenarios: ['tie', 'long-log'] }, ['tie', 'long-log']],
  [{ hasScenarios: false, faults: ['kill'] }, ['kill', 'register', 'append', '3', '5', 'long-run']],
  [
    { line: 'vary: { faults: [disk:full], nodes: [3], workloads: [register] }' },
    ['single', 'disk:full', 'register', 'register with payloads', 'long-run'],
  ],
])('%j narrows the suite to %j', (given, names) => {
  expect(suiteWith(given).tests.map(({ name }) => name)).toEqual(names)
})

test.each<[Given, string, string]>([
  [{ faults: ['kill'] }, 'pause', 'not in --faults'],
  [{ faults: ['kill'] }, 'sleeper', 'not in --faults'],
  [{ faults: [] }, 'single', 'there is no fault for it to draw'],
  [{ scenarios: ['tie'] }, 'sleeper', 'not in --scenario'],
  [{ hasScenarios: false }, 'sleeper', 'not in --scenario'],
  [{ scenarios: ['tie'] }, 'kill', 'not in --scenario'],
  [{ scenarios: ['tie'] }, 'append', 'not in --scenario'],
  [{ line: 'vary: { exclude: { pause: slow } }' }, 'pause', 'vary excludes pause'],
  [{ line: 'vary: { exclude: { pause: slow } }' }, 'sleeper', 'vary excludes pause'],
  [{ line: 'vary: { exclude: { disk: slow } }' }, 'disk:full', 'vary excludes disk'],
  [{ line: 'vary: { exclude: { long-log: slow } }' }, 'long-log', 'vary excludes it'],
  [{ line: 'vary: { exclude: { long-run: slow } }' }, 'long-run', 'vary excludes it'],
  [{ line: 'vary: { exclude: { append: slow } }' }, 'append', 'vary excludes it'],
  [{ line: 'vary: { faults: [partition] }' }, 'kill', 'not in vary.faults'],
  [{ line: 'vary: { faults: [partition] }' }, 'restart', 'it needs the fault kill'],
  [{ system: 'raft-kv', hasChanges: false }, 'membership', 'left out by --no-changes'],
  [{ system: 'raft-kv', nodes: 3 }, 'split-vote', 'it needs 5 nodes'],
  [{ system: 'raft-kv', workload: 'transactions' }, 'long-log', 'it needs the workload register or append'],
  [{ nodes: 1 }, 'partition', 'it needs the fault partition, but a single node has no links to other nodes'],
  [{ nodes: 1 }, 'late-vote', 'it needs several nodes'],
  [{ line: 'nodes: 1' }, 'membership', 'it needs several nodes'],
  [
    {},
    'membership',
    'it needs the fault membership, but it cannot add and remove nodes without `members` in its definition',
  ],
])('with %j, the test %s does not apply: %s', (given, name, why) => {
  const { inapplicable, tests } = suiteWith(given)
  expect([...tests, ...inapplicable].filter((each) => each.name === name)).toMatchObject([{ why }])
})

test.each<[Given, string, number[]]>([
  [{}, 'handover', [3, 5]],
  [{ line: 'vary: { nodes: [1, 3] }' }, 'reboot', [3]],
  [{ nodes: 1 }, 'reboot', [1]],
  [{}, 'no-majority', [4]],
  [{ line: 'protocol: raft' }, 'split-vote', [5]],
  [{ faults: ['kill:n5'] }, 'kill:n5', [5]],
])('with %j, the test %s runs on %j nodes', (given, name, sizes) => {
  expect(suiteWith(given).tests.find((each) => each.name === name)?.sizes).toEqual(sizes)
})

test.each<[Given, string]>([
  [{ faults: ['kil'] }, "fault 'kil'"],
  [{ scenarios: ['tye'] }, "scenario 'tye'"],
  [{ line: 'vary: { exclude: { long-logs: slow } }' }, "'long-logs'"],
])('an unknown name in %j is refused', (given, text) => {
  expect(() => suiteWith(given)).toThrow(text)
})

test.each(['long-run', 'stable-leader'])('--scenario %s leaves only that test', (name) => {
  expect(suiteWith({ system: 'raft-kv', scenarios: [name] }).tests.map(testTitle)).toEqual([name])
})
