import { expect, test } from 'vitest'
import type { Json } from '../base/data/json.ts'
import { checkHistory } from '../cli/check-history.ts'
import { readHistory } from '../formats/guess.ts'
import { check } from './check.ts'
import { checkInputOf } from './check-input.ts'
import { diagnose } from './diagnose.ts'

type Row = readonly [op: string, value: Json]

const length = 6000
const wrong = 5401

/** Each operation ends before the next one begins. */
function historyOf(rowAt: (place: number) => Row, count = length) {
  const lines = Array.from({ length: count }, (_, place) => {
    const [op, value] = rowAt(place)
    return JSON.stringify({ client: place % 3, op, value, start: 2 * place, end: 2 * place + 1 })
  })
  return readHistory(lines.join('\n'), undefined, { fields: { 'status:-1': 'value' } })
}

const register = (valueAt: (place: number) => number, seen: number) => (place: number) =>
  place % 2 === 0
    ? (['write', valueAt(place)] as const)
    : (['read', place === wrong ? seen : valueAt(place - 1)] as const)

test.for<readonly [string, (place: number) => Row, string]>([
  ['a stale read of the first value', register((place) => place, 0), 'stale read: c0 got'],
  ['a stale read among repeated values', register((place) => place % 5, 3), 'stale read: c0 got'],
  ['a phantom', register((place) => place, -1), 'phantom: c1 read the register=-1'],
  ['a lost write', (place) => (place < wrong ? ['write', place] : ['read', wrong - 2]), 'lost acknowledged write'],
  [
    'an item that is dequeued twice',
    (place) => (place % 2 === 0 ? ['enqueue', place] : ['dequeue', place === wrong ? 0 : place - 1]),
    'c1 and c1 got 0 by dequeue',
  ],
])('%s in a long history is named and confirmed, with a few checks', { tags: ['slow'] }, ([, rowAt, text]) => {
  const input = checkInputOf(historyOf(rowAt))
  const [illegal] = check(input.model, input.operations).partitions
  let checked = 0
  const procedures = (input.model.procedures ?? []).toSpliced(0, 0, {
    name: 'count',
    decide: (_, operations) => {
      checked += operations.length
      return undefined
    },
  })
  const found = illegal && diagnose({ ...input, model: { ...input.model, procedures } }, illegal)
  expect(found).toMatchObject({ text: expect.stringContaining(text), confirmed: true })
  // Bisecting the whole history takes more than ten times its length.
  expect(checked).toBeLessThan(5 * length)
})

const stale = () => historyOf((place) => (place < 2 ? ['write', place] : ['read', 0]), 3)

test('the time limit cuts a diagnosis short, and the result says so', () => {
  const input = checkInputOf(stale())
  const [illegal] = check(input.model, input.operations).partitions
  const within = (timeLimitMs: number) => {
    let ticks = 0
    return illegal && diagnose(input, illegal, { timeLimitMs, now: () => ticks++ })
  }
  for (let ticks = 0; ticks < 4; ticks++) expect(within(ticks)?.isCutShort).toBe(true)
  expect(within(0)).toMatchObject({ core: [], confirmed: false, text: expect.stringContaining('reached its limit') })
  expect(within(1e9)).toEqual(illegal && diagnose(input, illegal))
  expect(within(1e9)).toMatchObject({ kind: 'stale read', confirmed: true })
})

test('an illegal verdict is reported before its cause is searched', () => {
  const steps: string[] = []
  const customModel = { init: () => 0, step: () => [], describeOperation: () => String(steps.push('explanation')) }
  checkHistory(stale(), { customModel, onIllegal: ({ verdict, operations }) => steps.push(`${verdict} ${operations}`) })
  expect([...new Set(steps)]).toEqual(['illegal 3', 'explanation'])
})
