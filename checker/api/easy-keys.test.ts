import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { HistoryEvent } from '../base/history/history.ts'
import type { KvState } from '../base/history/kv-operations.ts'
import { pairs, type RecordedOperation } from '../base/history/pairs.ts'
import { isPending } from '../base/operation.ts'
import { checkHistory } from '../cli/check-history.ts'
import { type Draft, inOrderOfTime } from '../formats/events/order.ts'
import { readHistory } from '../formats/guess.ts'
import { writeJsonl } from '../formats/write.ts'
import { casRegister } from '../models/kv.ts'
import { check } from './check.ts'
import { settleEasyKeys } from './easy-keys.ts'
import { examine } from './examine.ts'

const operation = fc.record({
  process: fc.nat(3),
  key: fc.constantFrom('x', 'x', 'y'),
  f: fc.constantFrom('read', 'read', 'write', 'write', 'cas', 'delete'),
  type: fc.constantFrom<HistoryEvent['type']>('ok', 'ok', 'ok', 'ok', 'info', 'fail'),
  seen: fc.constantFrom(null, 0, 1),
  value: fc.nat(1),
  swapped: fc.boolean(),
  call: fc.nat(6),
  length: fc.nat(3),
})

const histories = fc.array(operation, { minLength: 2, maxLength: 9 }).map((all) =>
  inOrderOfTime(
    all.flatMap(({ type, seen, value, swapped, call, length, ...shared }): Draft[] => {
      const output = shared.f === 'read' ? { value: seen } : shared.f === 'cas' ? { swapped } : {}
      return [
        { ...shared, index: 0, timeUs: call, type: 'invoke', value: shared.f === 'cas' ? [seen, value] : value },
        { ...shared, index: 0, timeUs: call + length, type, output },
      ]
    }),
  ),
)

function hasOrder(state: KvState, left: readonly RecordedOperation[]): boolean {
  const mayBeFirst = (first: RecordedOperation) =>
    left.every((each) => each.return >= first.call) &&
    casRegister.step(state, first.input, first.output).some((next) =>
      hasOrder(
        next,
        left.filter((each) => each !== first),
      ),
    )
  return left.every(isPending) || left.some(mayBeFirst)
}

test('a settled key is valid by brute force and in the order of its clients, and the others keep their events', {
  tags: ['slow'],
}, async () => {
  const property = fc.property(histories, (events) => {
    const { partitions = [], rest = events } = settleEasyKeys(casRegister, events) ?? {}
    expect(rest).toEqual(events.filter((event) => partitions.every(({ key }) => key !== event.key)))
    for (const { key, size } of partitions) {
      const { operations } = pairs(events.filter((event) => event.key === key))
      expect([
        operations.length,
        hasOrder(casRegister.init(), operations),
        check(casRegister, operations).verdict,
      ]).toEqual([size, true, 'valid'])
    }
  })
  await fc.assert(property, { numRuns: 5000 })
})

const historyOf = (rows: string) => readHistory(`client,op,key,value,start,end\n${rows.replaceAll(' ', '\n')}`)

test.each([
  ['the write that returned first is read', '0,put,x,1,1,3 1,put,x,2,2,4 2,get,x,1,5,6', true],
  ['a pending write takes effect late', '0,put,x,1,1, 1,put,x,2,2,3 2,get,x,1,5,6', true],
  ['a pending write begins during its read', '2,get,x,1,1,6 0,put,x,1,2, 1,put,x,2,3,4 1,get,x,2,7,8', true],
  ['a pending write takes effect twice', '0,put,x,1,1, 1,get,x,1,2,3 1,put,x,2,4,5 1,get,x,1,6,7', false],
  ['another client misses a write that it touches', '0,put,x,1,1,2 1,get,x,,2,3', true],
  ['the same client misses it', '0,put,x,1,1,2 0,get,x,,2,3', false],
])('%s', (_, rows, isSettled) => {
  expect(settleEasyKeys(casRegister, historyOf(rows).events) !== undefined).toBe(isSettled)
})

test.each([
  ['valid', '0,put,y,1,1,4'],
  ['illegal', '0,put,y,1,3,4'],
  ['illegal', '0,put,y,1,2,2'],
])('a client that misses its own write in a tie is %s beside %s, also if the keys are split', (verdict, row) => {
  // This format does not say which clients wait for their responses.
  const history = readHistory(writeJsonl(historyOf(`0,put,x,1,1,2 0,get,x,,2,3 ${row}`)))
  const { rest = [] } = settleEasyKeys(casRegister, history.events) ?? {}
  expect(examine(history).verdict).toBe(verdict)
  expect(examine({ ...history, events: rest }).verdict).toBe(verdict)
  expect(examine(history, { batchSize: 2 }).verdict).toBe(verdict)
})

test('a coarse clock has its note if the tie is between a settled key and another one', () => {
  const burst = Array.from({ length: 40 }, (_, id) => `${id},put,y,${id},1,2`).join(' ')
  expect(settleEasyKeys(casRegister, historyOf(`${burst} 0,put,x,1,5,5 0,put,y,1,5,5`).events)).toMatchObject({
    partitions: [{ key: 'x' }],
    notes: [expect.stringContaining('the clock is too coarse')],
  })
})

test.each([
  ['valid', '0,put,a,1,1,1 1,get,a,1,1,1'],
  ['illegal', '0,put,a,1,1,2 0,put,a,2,3,4 1,get,a,1,5,6'],
])(
  'a long %s history has the same report with and without settling its easy keys',
  { tags: ['slow'] },
  (verdict, start) => {
    const rows = Array.from({ length: 10_000 }, (_, id) => `2,put,k${id % 50},${id},${10 + 2 * id},${11 + 2 * id}`)
    const history = historyOf([start, ...rows].join(' '))
    const [quick, full] = [checkHistory(history, { needsNoPage: true }), checkHistory(history)]
    const { operations, cause, notes } = full
    const partitions = full.partitions.map(({ key, operations }) => ({ key, operations }))
    expect(quick).toMatchObject({ verdict, operations, cause, notes, partitions })
    expect(quick.partitions.at(-1)?.engine).toBe('just in time')
  },
)
