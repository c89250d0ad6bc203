import { expect, test } from 'vitest'
import { completedVerdictOf, verdictOf } from '../formats/verdict.fixture.ts'

const json = (records: readonly object[]) => records.map((each) => JSON.stringify(each)).join('\n')
const txn = (part: readonly unknown[], start: number, end: number) => ({
  client: 0,
  f: 'txn',
  value: [part],
  start,
  end,
})
const send = (key: string, offset: number, start: number, end: number) => ({
  client: 0,
  f: 'send',
  key,
  value: start,
  offset,
  start,
  end,
})
const poll = { client: 1, f: 'poll', value: { a: 0, b: 0 }, start: 20, end: 21 }

test('transactions that touch are concurrent if their client does not wait for responses', () => {
  const missed = (start: number) => [txn(['append', 'a', 1], 1, 4), txn(['r', 'a', []], start, 9)]
  const overlapping = txn(['append', 'b', 1], 2, 7)
  expect(verdictOf(json(missed(4)))).toBe('illegal')
  expect(verdictOf(json([...missed(4), overlapping]))).toBe('valid')
  expect(verdictOf(json([...missed(5), overlapping]))).toBe('illegal')
  expect(verdictOf(json([...missed(4), { ...overlapping, client: 1 }]))).toBe('illegal')
})

test('the same holds for the writes of a producer', () => {
  const swapped = (start: number, client: number) => [
    ...[send('a', 1, 1, 4), send('a', 0, start, 9), { ...send('b', 0, 2, 7), client }],
    { ...poll, result: { a: [start, 1].map((value, offset) => [offset, value]), b: [[0, 2]] } },
  ]
  expect(completedVerdictOf(json(swapped(4, 2)))).toBe('illegal')
  expect(completedVerdictOf(json(swapped(4, 0)))).toBe('valid')
  expect(completedVerdictOf(json(swapped(5, 0)))).toBe('illegal')
})
