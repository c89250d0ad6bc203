/** Another shape of the same messages accuses no correct store, and hides no bug without a note. */
import { expect, test } from 'vitest'
import { caseCount } from '../../scripts/case-count.ts'
import { arrayForms, arraysWithTerm } from './habits.fixture.ts'
import { record } from './recording.fixture.ts'
import { audited, drawShape, type Shape } from './replay.fixture.ts'

const long = { tags: ['long'], timeout: 300_000 }

function shapes(first: number, count: number): Shape[] {
  return Array.from({ length: caseCount(count) }, (_, at) => drawShape(first + at))
}

function ofArrays(arrays: string): Shape[] {
  return (['lines', 'calls'] as const).map((transport) => ({ seed: 0, transport, habits: [], arrays }))
}

test('no shape accuses a correct store', { ...long, tags: ['slow'] }, async () => {
  const recording = await record(2)
  expect(recording.messages.map(({ type }) => type)).toContain('InstallSnapshot')
  for (const shape of [...shapes(0, 96), ...arrayForms.flatMap(ofArrays)])
    expect(audited([recording], shape).broken, JSON.stringify(shape)).toEqual([])
})

test('no shape accuses a correct store with two groups', long, async () => {
  const groups = [await record(1), await record(4, { group: 1 })]
  for (const shape of shapes(1_000, 24)) expect(audited(groups, shape).broken, JSON.stringify(shape)).toEqual([])
})

/** These need no setting. */
const understood: readonly Shape[] = [
  {
    seed: 0,
    transport: 'lines',
    batch: 'under a key',
    ids: 'of the node',
    proposals: 'zero',
    habits: ['senders and times'],
  },
  { seed: 0, transport: 'calls', group: 'header', habits: ['numbers as strings', 'an envelope'] },
]

test.for([
  ['heartbeat-stale-prev-term', 1, 'leader-contradicts-itself'],
  ['rpc-failure-counts-as-vote', 2, 'leader-without-majority'],
  ['append-no-prev-check', 4, 'accepted-without-previous-entry'],
  ['vote-no-log-check', 3, 'vote-for-stale-log'],
] as const)('%s is named in each shape, or a note says why not', long, async ([bug, seed, rule]) => {
  const recording = await record(seed, { bug })
  for (const shape of understood) expect(audited([recording], shape).broken[0]?.rule).toBe(rule)
  // A wrong previous term may as well show that the number in the arrays is no term.
  for (const shape of bug.startsWith('heartbeat') ? [] : arraysWithTerm.flatMap(ofArrays))
    expect(audited([recording], shape).broken[0]?.rule, JSON.stringify(shape)).toBe(rule)
  for (const shape of [...shapes(2_000 * seed, 12), ...arrayForms.flatMap(ofArrays)]) {
    // Heartbeats without a position do not have this bug.
    if (bug.startsWith('heartbeat') && shape.habits.includes('heartbeats with their own type')) continue
    const { broken, switchedOff } = audited([recording], shape)
    const mentioned = [
      ...broken.map((each) => each.rule),
      ...switchedOff.flatMap((each) => [...each.rules, ...each.weakened]),
    ]
    expect(mentioned, JSON.stringify(shape)).toContain(rule)
  }
})
