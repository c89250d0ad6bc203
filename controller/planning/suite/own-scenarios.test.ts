import { expect, test } from 'vitest'
import { defineFault } from '../../../cluster/definitions/define-fault.ts'
import { defineSystem } from '../../../cluster/definitions/definition.ts'
import { builtInFaults } from '../../../nemesis/registry.ts'
import { defineScenario, type ScenarioScript } from '../../../nemesis/scenarios/define-scenario.ts'
import { readScenario } from '../../../nemesis/scenarios/own-scenarios.ts'
import { named } from '../inputs/inline.ts'
import { runsFor } from './runs.ts'
import { suiteOf } from './suite.ts'

type Write = (s: ScenarioScript) => unknown

const known = { ...builtInFaults, compact: defineFault({ name: 'compact', begin: () => 'done' }) }
const killLeader: Write = (s) => s.hit('kill', s.choose('leader'))

function read(write: Write, fields: object = {}) {
  return readScenario(defineScenario({ name: 'mine', summary: 'a test', write, ...fields }), known, { other: {} })[1]
}

test.each<[needs: string[], minNodes: number, write: Write]>([
  [['kill'], 1, killLeader],
  [['disk:error'], 3, (s) => s.hit('disk:error', s.choose('follower'))],
  [['compact'], 3, (s) => s.hit('compact', s.others(s.choose('leader')))],
  [['partition'], 3, (s) => s.hit('partition', s.choose('leader'))],
  [['hold'], 3, (s) => s.elect(s.choose('follower'))],
  [['pause'], 4, (s) => s.hit('pause', s.choose('follower', 3))],
  [
    ['kill'],
    5,
    (s) => {
      const two = s.choose('leader', 2)
      s.hit('kill', two)
      s.failover([two])
    },
  ],
])('the steps show that a scenario needs %j and %d nodes', (needs, minNodes, write) => {
  expect(read(write)).toMatchObject({ needs, minNodes })
})

test.each<[string, Write]>([
  ["`hit` at own-scenarios.test.ts:N: fault 'kil'; expected one of partition, kill", (s) => s.hit('kil', 'x')],
  ["fault 'disk'; expected disk: followed by one of slow", (s) => s.hit('disk', s.choose('leader'))],
  ["fault 'hold:reply'; expected hold: followed by", (s) => s.hold('each', 'reply' as never, s.choose('leader'))],
  ["the step names 'leader'; expected nodes that an earlier step has chosen", (s) => s.hit('kill', 'leader')],
  ['it names no nodes', (s) => s.hit('kill', undefined as never)],
  ["no earlier step has begun a fault as 'leader1'", (s) => s.end(s.choose('leader'))],
  ['expected a list of names', (s) => s.failover(s.choose('leader') as never)],
  ['`wait` at own-scenarios.test.ts:N', (s) => s.wait('long' as never)],
  ['its steps begin no fault', () => {}],
  ['its steps need more than 9 nodes', (s) => s.hit('kill', s.choose('follower', 12))],
  ['`write` is async', async (s) => killLeader(s)],
  ['`write` threw TypeError: ', (s) => Object(s).sleep(1)],
  [
    'it has more than 1000 steps',
    (s) => {
      for (;;) s.silence()
    },
  ],
])('a mistake in the steps is refused: %s', (message, write) => {
  expect(messageOf(() => read(write)).replace(/ts:\d+/, 'ts:N')).toContain(message)
})

test.each(['sleeper', 'laggard', 'lagging-majority', 'long-run', 'stable-leader', 'kill', 'compact', 'all', 'other'])(
  'the name %s is taken',
  (name) => expect(() => read(killLeader, { name })).toThrow(`another scenario, test or fault has the name '${name}'`),
)

test.each([
  [{ name: 'a,b' }, "a word such as 'late-reply'"],
  [{ summary: '' }, 'one line that says what happens'],
  [{ needs: ['kill'] }, "it has no field 'needs'"],
])('the fields %j are refused', (fields, message) => {
  expect(() => read(killLeader, fields)).toThrow(message)
})

test('a definition in TypeScript lists the object, and its test gets enough nodes', () => {
  const mine = defineScenario({ name: 'mine', summary: 'a test', write: (s) => s.hit('kill', s.choose('follower', 4)) })
  const system = defineSystem({
    ports: { api: 'clients' },
    start: () => ['true'],
    connect: () => ({}),
    operations: { read: () => null, write: () => {} },
    vary: { nodes: [3, 5] },
    scenarios: [mine],
  })
  const suite = suiteOf({ ...named({ system }), seed: '1', scenarios: ['mine'] })
  const { plan } = runsFor(suite, suite.tests, '1')[0]!
  expect([plan.system.nodes, plan.scenarios?.list]).toMatchObject([5, [{ name: 'mine', aim: 'a test' }]])
})

function messageOf(call: () => unknown): string {
  try {
    call()
    return 'no error'
  } catch (error) {
    return String(error)
  }
}
