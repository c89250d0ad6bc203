import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Json } from '../base/data/json.ts'
import type { History, HistoryEvent } from '../base/history/history.ts'
import { matched } from '../base/history/pairs.ts'
import { checkHistory } from '../cli/check-history.ts'
import { opsPerBatch } from '../formats/events/batches.ts'
import { readHistory } from '../formats/index.ts'
import { traitsOf } from '../models/index.ts'
import type { ExamineResult } from './examine.ts'
import { examine } from './examine.ts'
import { lostAppends } from './final-reads.ts'

/** The value is the result of a read, and the argument of any other operation. */
type Row = readonly [f: string, key: string, value: Json, node?: string]

/** The operations follow each other, one per second. */
function historyOf(model: string, rows: readonly Row[]): History {
  const events = rows.flatMap(([f, key, value, node = 'n1'], at): HistoryEvent[] => {
    const event = { process: 0, node, key, f, ...(f !== 'read' && { value }) }
    return [
      { ...event, type: 'invoke', index: 2 * at, timeUs: at * 1e6 },
      { ...event, type: 'ok', index: 2 * at + 1, timeUs: at * 1e6 + 1, output: f === 'read' ? { value } : {} },
    ]
  })
  return { model, events, initial: null, notes: [] }
}

const stale: Row[] = [
  ['append', 'a', '1 '],
  ['read', 'a', ''],
  ['read', 'a', '1 '],
]
const lost: Row[] = [
  ['append', 'b', '2 '],
  ['append', 'b', '3 '],
  ['read', 'b', '2 '],
  ['read', 'b', '2 '],
]

test.each([1, 4, 100])('lost appends outrank the anomaly of a shorter key, in batches of %i', (batchSize) => {
  const { anomalies } = examine(historyOf('append-kv', [...stale, ...lost]), { batchSize })
  const damage = '1 of 3 acknowledged appends (33 %)'
  expect(anomalies[0]).toMatchObject({ kind: 'lost acknowledged write', key: 'b', damage })
  expect(anomalies[0]?.time).toBeGreaterThan(5e6)
})

test('the command line reports the key of the named anomaly as illegal, and draws it', () => {
  const { cause, page, partitions } = checkHistory(historyOf('append-kv', [...stale, ...lost]))
  expect(cause).toMatchObject({ key: 'b', damage: '1 of 3 acknowledged appends (33 %)' })
  expect(partitions).toMatchObject([
    { key: 'a', verdict: 'illegal', operations: 3 },
    { key: 'b', verdict: 'illegal', operations: 4, reason: undefined },
  ])
  expect(page('title')).toContain('Key b: ')
})

test.each([
  [4, 'replicas that differ'],
  [2, 'stale read'],
])('replicas that differ in %i rounds of reads are named: %s', (rounds, kind) => {
  const round: Row[] = [
    ['read', 'a', null, 'n2'],
    ['read', 'a', 1, 'n1'],
  ]
  const rows: Row[] = [['write', 'a', 1], ...Array.from({ length: rounds }, () => round).flat()]
  expect(examine(historyOf('register', rows)).anomalies[0]?.kind).toBe(kind)
})

test('appends that a write has replaced are not counted as lost', () => {
  const rows: Row[] = [
    ['append', 'a', '1 '],
    ['write', 'a', ''],
    ['read', 'a', ''],
  ]
  expect(lostAppends(matched(historyOf('append-kv', rows).events)).lost).toBe(0)
  expect(lostAppends(matched(historyOf('append-kv', rows.toSpliced(1, 1)).events)).lost).toBe(1)
})

test('batches change neither the verdict nor the partitions, and each anomaly is on an illegal key', async () => {
  const row = fc.tuple(fc.constantFrom('write', 'write', 'read'), fc.constantFrom(...'abcd'), fc.constantFrom(1, 2))
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 16 }), fc.integer({ min: 1, max: 6 }), (rows, batchSize) => {
      const isStale = ([f, key, value]: Row, at: number) =>
        f === 'read' && rows.slice(0, at).findLast((each) => each[0] === 'write' && each[1] === key)?.[2] !== value
      const illegal = rows.filter(isStale).map(([, key]) => key)
      const { anomalies, partitions, verdict } = examine(historyOf('register', rows), {
        batchSize,
        keepsPartitions: true,
      })
      expect([verdict, anomalies.length > 0]).toEqual(illegal.length > 0 ? ['illegal', true] : ['valid', false])
      expect(illegal).toEqual(expect.arrayContaining(anomalies.map(({ key }) => key)))
      expect(partitions.map(({ key }) => key)).toEqual([...new Set(rows.map(([, key]) => key))])
    }),
  )
})

test('a violation in the last batch of a long history is found, and only that batch is kept', {
  tags: ['slow'],
}, () => {
  const rows = Array.from({ length: opsPerBatch }, (_, place): Row => ['read', `k${place % 1000}`, 0])
  const { anomalies, input } = examine(historyOf('counter', [...rows, ['read', 'last', 7]]))
  expect(anomalies).toMatchObject([{ key: 'last', shown: [{ id: 2 * opsPerBatch }] }])
  expect(input.operations).toHaveLength(1)
})

test('a batch that stays undecided makes the verdict unknown', () => {
  const { undecided, verdict } = examine(historyOf('append-kv', [...stale, ...lost]), {
    batchSize: 1,
    limits: { maxConfigurations: 0 },
  })
  expect([verdict, ...undecided.map(({ key }) => key)]).toEqual(['unknown', 'a', 'b'])
})

test.each([
  ['cas-register', { hasIndependentKeys: true, needsFinalReads: false, monitor: 'keys' }],
  ['set', { hasIndependentKeys: true, needsFinalReads: false, monitor: undefined }],
  ['etcd', { hasIndependentKeys: false, needsFinalReads: false, monitor: undefined }],
  ['log', { hasIndependentKeys: false, needsFinalReads: true, monitor: 'log' }],
])('the traits of %s', (name, traits) => {
  expect(traitsOf(name)).toMatchObject(traits)
})

test('only a limit on long keys leaves out their further anomalies and the weaker kinds of consistency', () => {
  const history = readHistory(
    ['write 1', 'write 2', 'read 1', 'write 3', 'read 9']
      .map((each) => `[0 :invoke :${each.replace(/read \d/, 'read nil')}] [0 :ok :${each}]`)
      .join('\n'),
  )
  const summaryOf = ({ anomalies, unexamined }: ExamineResult) => [
    anomalies.length,
    anomalies[0]?.weaker !== undefined,
    unexamined.partlyExaminedKeys,
  ]
  expect(summaryOf(examine(history))).toEqual([2, true, 0])
  expect(summaryOf(examine(history, { longestExaminedKey: 4 }))).toEqual([1, false, 1])
})
