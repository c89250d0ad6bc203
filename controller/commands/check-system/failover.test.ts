import { expect, test } from 'vitest'
import { failoverBoundMs } from '../../../nemesis/liveness/bound.ts'
import { fittingPace, measureFailover, recommend, restartMsIn } from './failover.ts'
import { recordingChecklist, testbedWith } from './testbed.fixture.ts'
import type { TestbedOptions } from './testbed.ts'

const never = { electionMs: Infinity }
const raft = { protocol: 'raft' } as const

test.each([
  { forwards: false, expected: ['n2', 'n3', 'n2'] },
  { forwards: true, expected: ['n1', 'n2', 'n3'] },
])(
  'without leads, the leader is found and paused (nodes forward: $forwards)',
  { tags: ['slow'] },
  async ({ expected, forwards }) => {
    const { removed, testbed } = testbedWith({ electionMs: 50, forwards }, {}, { adviceMs: 100_000 })
    const failover = await measureFailover(testbed)
    expect(removed).toEqual(expected)
    expect(failover?.ms).toBeGreaterThanOrEqual(50)
    expect(failover?.hasOneWriter).toBe(!forwards)
  },
)

test.concurrent.each<[TestbedOptions['kind']]>([
  [{}],
  [{ ...raft, promises: { progress: false } }],
  [{ ...raft, audit: { skip: ['commit-without-majority'] } }],
])('with %j, a system that does not fail over is tried once, and gets advice', async (kind) => {
  const { checklist, lines, removed, testbed } = testbedWith(never, kind, { failureMs: 600_000 })
  expect(await measureFailover(testbed)).toBeUndefined()
  expect(removed).toEqual(['n2', 'n2']) // It is paused, and then killed.
  expect([checklist.exitCode, lines]).toEqual([0, [expect.stringMatching(/^! no failover: while n2 was paused/)]])
})

test.concurrent.each<[TestbedOptions['kind']]>([[raft], [{ promises: { progress: 'clean-partitions' } }]])(
  'with %j, a system that does not fail over fails the check',
  async (kind) => {
    const { checklist, lines, testbed } = testbedWith(never, kind)
    await measureFailover(testbed)
    expect(checklist.exitCode).toBe(1)
    expect(lines).toEqual([
      expect.stringMatching(
        /^- waiting up to .* for a failover, while n2 is paused\..*\n {2}n1: not_leader\n {2}n3: not_leader$/,
      ),
      expect.stringMatching(/^✘ no failover: .*n3: not_leader.*may tolerate no failure/s),
    ])
  },
)

test.concurrent.each([
  ['an election that outlasts the wait for advice', { electionMs: 60 }, 600_000],
  ['changes that outlast the timeout of requests', { slowChangeMs: 20 }, 1000],
])('a store with %s keeps its promise', { tags: ['slow'] }, async (_title, store, failureMs) => {
  const { checklist, lines, testbed } = testbedWith(store, raft, { failureMs })
  expect(await measureFailover(testbed)).toBeDefined()
  expect([checklist.exitCode, lines.at(-1)]).toEqual([0, expect.stringMatching(/^✔ a failover took/)])
})

test('a node is not paused before the previous one has rejoined', { tags: ['slow'] }, async () => {
  const { removed, testbed } = testbedWith({ forwards: true, rejoinMs: 50 }, {}, { adviceMs: 600_000 })
  const { pause } = testbed.system.controls
  const awayAtPause: boolean[] = []
  const begin = pause!.pause
  pause!.pause = (node) => {
    const previous = testbed.system.connect(removed.at(-1) ?? node)
    previous.call({ f: 'write', key: 'k' }, 10, (reply) => awayAtPause.push(reply.type !== 'ok'))
    begin(node)
  }
  await measureFailover(testbed)
  expect(awayAtPause).toEqual([false, false, false])
})

test('a check that has waited in vain for a failover does not wait for the recovery too', async () => {
  const { lines, testbed } = testbedWith({ ...never, forgets: true, rejoinMs: 200 }, raft)
  await measureFailover(testbed)
  expect([lines.map((line) => line[0]), testbed.isBroken]).toEqual([['-', '✘'], true])
})

test('two nodes need not fail over', async () => {
  const { checklist, removed, testbed } = testbedWith({ ...never, nodes: ['n1', 'n2'] }, raft)
  await measureFailover(testbed)
  expect([checklist.exitCode, removed]).toEqual([0, []])
})

test('if elections wait for a paused node, the failover is measured with kills', { tags: ['slow'] }, async () => {
  const { checklist, lines, removed, testbed } = testbedWith({ waitsForPaused: true }, {}, { adviceMs: 300 })
  expect(await measureFailover(testbed)).toBeDefined()
  expect(removed).toEqual(['n2', 'n2', 'n3', 'n2', 'n3'])
  expect(lines).toEqual([expect.stringContaining('One did once n2 was killed'), expect.stringContaining('3 tries')])
  expect(checklist.exitCode).toBe(0)
})

test('no failover after a restart by the check itself is not blamed on the store', async () => {
  const { checklist, lines, testbed } = testbedWith(
    { forgets: true },
    { ...raft, vary: { faults: ['kill'] }, defaults: { faults: [] } },
  )
  await measureFailover(testbed)
  expect(checklist.exitCode).toBe(3)
  expect(lines.at(-1)).toMatch(/^✘ no failover: .*had restarted n2, .*`prepare` runs only once/s)
})

test('the bound on a failover is 120 s, unless the recovery may take long', () => {
  expect([15_000, 60_000].map(failoverBoundMs)).toEqual([120_000, 240_000])
})

const slow = { ms: 7200, hasOneWriter: true }
const fitting = { faultLengthMs: 16_000, calmMs: 8000, recoveryMs: 48_000, timeLimitS: 96, prefersLeader: true }

test.each([
  ['a quick system', { ...slow, ms: 900 }, 500, {}, {}],
  ['slow elections', slow, 500, {}, fitting],
  ['slow elections with fitting settings', slow, 500, fitting, {}],
  ['a longer failover that the faults still outlast', { ...slow, ms: 12_000 }, 500, fitting, {}],
  ['a slow restart', undefined, 4200, {}, { calmMs: 5000, timeLimitS: 48 }],
  ['a slow restart with fitting settings', undefined, 4200, { calmMs: 25_000 }, {}],
])('the settings for %s', (_name, failover, restartMs, preset, expected) => {
  expect(fittingPace(failover, restartMs, preset)).toEqual(expected)
})

test('the settings are printed as a line of a definition, and become options of a run', () => {
  const { checklist, lines } = recordingChecklist()
  const options = recommend(checklist, { faultLengthMs: 16_000, timeLimitS: 96 })
  expect([options, checklist.exitCode]).toEqual([{ faultLengthMs: 16_000, durationMs: 96_000 }, 0])
  expect(lines.join().split('\n').at(-1)).toBe('    defaults: { faultLengthMs: 16000, timeLimitS: 96 }')
})

test('the first start of a node is no restart', () => {
  const ready = { type: 'node-ready', node: 'n1', timeUs: 9e9 } as const
  const dead = { type: 'node-dead', node: 'n1', timeUs: 9e9 - 5000, wanted: true, how: 'SIGKILL' } as const
  expect([restartMsIn([ready]), restartMsIn([dead, ready])]).toEqual([0, 5])
})
