import type { HistoryEvent, Json } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { opsOf } from '../checking/op.ts'
import { guaranteeOf, violationOf } from '../definition/guarantee.ts'
import { workloadOptions } from '../definition/options.ts'
import { workloadNamed } from '../index.ts'

/** Each transaction overlaps the one before it, so that real time says nothing. */
function history(transactions: readonly Json[]): HistoryEvent[] {
  const event = (process: number, type: 'invoke' | 'ok', more: object) => ({
    process,
    type,
    f: 'txn',
    key: 'store',
    ...more,
  })
  const begins = transactions.map((parts, process) => event(process, 'invoke', { value: parts }))
  const ends = transactions.map((parts, process) => event(process, 'ok', { output: { value: parts } }))
  return [...begins, ...ends].map((each, index) => ({ ...each, index, timeUs: index }))
}

const writeSkew = [
  [
    ['r', 'x', []],
    ['append', 'y', 1],
  ],
  [
    ['r', 'y', []],
    ['append', 'x', 2],
  ],
  [
    ['r', 'x', [2]],
    ['r', 'y', [1]],
  ],
]

test.each([
  ['strict-serializable', 'write skew'],
  ['serializable', 'write skew'],
  ['strong-serializable', 'write skew'],
  ['strong-session-serializable', 'write skew'],
  ['repeatable-read', 'write skew'],
  ['strong-session-snapshot-isolation', undefined],
  ['snapshot-isolation', undefined],
  ['read-uncommitted', undefined],
])('a write skew and the promise of %s: %s', (isolation, kind) => {
  const guarantee = guaranteeOf(
    workloadNamed('transactions'),
    workloadOptions(workloadNamed('transactions'), { isolation }),
  )
  const found = violationOf(guarantee, opsOf(history(writeSkew)))
  expect(typeof found === 'object' ? found.kind : found).toBe(kind)
})

/** Each transaction ends before the next one begins. */
function serial(transactions: readonly Json[]): HistoryEvent[] {
  return transactions.flatMap((parts) => history([parts])).map((each, index) => ({ ...each, index, timeUs: index }))
}

const appends = [[['append', 'x', 1]], [['append', 'y', 2]]]
const finalRead = (x: number[], y: number[]): Json => [
  ['r', 'x', x],
  ['r', 'y', y],
]

test.each([
  ['lack a commit but show a later one', serial([...appends, finalRead([], [2])]), 'lost commit'],
  ['lag behind', serial([...appends, finalRead([1], [])]), undefined],
  ['show it at another node', serial([...appends, finalRead([], [2]), finalRead([1], [2])]), undefined],
  ['show one of two concurrent commits', history([...appends, finalRead([], [2])]), undefined],
  ['did not succeed', serial([...appends, [['r', 'y', [2]]]]), undefined],
])('at levels without real time, final reads that %s', (_name, events, kind) => {
  for (const isolation of ['read-uncommitted', 'read-committed', 'snapshot-isolation', 'serializable']) {
    const guarantee = guaranteeOf(
      workloadNamed('transactions'),
      workloadOptions(workloadNamed('transactions'), { isolation }),
    )
    const found = violationOf(guarantee, opsOf(events))
    expect(typeof found === 'object' ? found.kind : found).toBe(kind)
  }
})

test('an unknown isolation level is refused before a run', () => {
  expect(() => workloadOptions(workloadNamed('transactions'), { isolation: 'snapshot' })).toThrow(
    "isolation 'snapshot'",
  )
})
