import type { HistoryEvent } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { actorOf, describeOp, matchedOperations, outcomeOf, shownOperation } from './operations.ts'

type Fields = Omit<HistoryEvent, 'index' | 'timeUs' | 'process' | 'type'>

const read: Fields = { f: 'read', key: 'k' }
const cas: Fields = { f: 'cas', key: 'k', value: [3, 4] }
const txn: Fields = {
  f: 'txn',
  value: [
    ['r', 'x', null],
    ['append', 'y', 1],
  ],
}
const texts: [request: Fields, end: Partial<HistoryEvent> | undefined, text: string][] = [
  [read, { type: 'ok', output: { value: 7, version: 12 } }, 'read: 7 (version 12)'],
  [read, { type: 'ok', output: { value: null } }, 'read: absent'],
  [read, { type: 'ok', output: { value: 'a' } }, 'read: "a"'],
  [read, undefined, 'read: no response'],
  [{ f: 'write', value: 3 }, { type: 'ok', output: { version: 4 } }, 'write 3: ok (version 4)'],
  [{ f: 'write', value: 3 }, { type: 'fail', error: 'connection refused' }, 'write 3: failed, connection refused'],
  [{ f: 'write', value: 3 }, { type: 'info', error: 'time-out' }, 'write 3: indeterminate (time-out)'],
  [
    txn,
    {
      type: 'ok',
      output: {
        value: [
          ['r', 'x', [2]],
          ['append', 'y', 1],
        ],
      },
    },
    'T0: read x → [2], append y 1',
  ],
  [txn, undefined, 'T0: read x, append y 1: no response'],
  [{ f: 'delete' }, { type: 'ok', output: {} }, 'delete: ok'],
  [cas, { type: 'ok', output: { swapped: true, version: 12 } }, 'cas 3 → 4: swapped (version 12)'],
  [cas, { type: 'ok', output: { swapped: false, found: 7, version: 12 } }, 'cas 3 → 4: found 7 (version 12)'],
  [cas, { type: 'ok', output: { swapped: false, found: null } }, 'cas 3 → 4: found absent'],
  [cas, { type: 'ok', output: { swapped: false } }, 'cas 3 → 4: refused'],
  [{ f: 'cas', value: [null, 4] }, undefined, 'cas absent → 4: no response'],
  [read, { type: 'ok', output: { value: `${'x'.repeat(60)}END` } }, `read: "${'x'.repeat(19)}…${'x'.repeat(21)}END"`],
]

test.each(texts)('%j with the completion %j is described as %s', (request, end, text) => {
  const invocation: HistoryEvent = { index: 0, timeUs: 0, process: 1, type: 'invoke', ...request }
  expect(describeOp({ invocation, completion: end && { ...invocation, type: 'ok', ...end } })).toBe(text)
})

const event = (type: HistoryEvent['type'], process: number, timeUs: number, more: Partial<HistoryEvent> = {}) => ({
  index: 0,
  type,
  process,
  timeUs,
  f: 'read',
  ...more,
})

test('events are paired by process, ops keep the order of invocation, and an op that never ended is indeterminate', () => {
  const history = [
    event('invoke', 0, 10),
    event('invoke', 1, 20, { client: 7, node: 'n2', key: 'k' }),
    event('ok', 1, 30, { output: { value: 1 } }),
    event('invoke', 1, 40),
    event('fail', 1, 50),
  ]
  const operations = matchedOperations(history)
  expect(operations).toEqual([
    { invocation: history[0], completion: undefined },
    { invocation: history[1], completion: history[2] },
    { invocation: history[3], completion: history[4] },
  ])
  expect(operations.map(outcomeOf)).toEqual(['info', 'ok', 'fail'])
  expect(matchedOperations([...history, event('ok', 9, 60)])).toEqual([]) // Nothing is known of a history that contradicts itself.
})

test('an op that timed out is shown without a return time', () => {
  const invocation = event('invoke', 3, 10)
  expect(shownOperation({ invocation, completion: event('info', 3, 99, { error: 'time-out' }) })).toEqual({
    process: 3,
    f: 'read',
    text: 'read: indeterminate (time-out)',
    callUs: 10,
  })
  expect(shownOperation({ invocation, completion: event('ok', 3, 99) }).returnUs).toBe(99)
})

test('an op is attributed to its client, or to its process if the client is not known', () => {
  expect([actorOf({ process: 13, client: 3 }), actorOf({ process: 13 })]).toEqual(['c3', 'p13'])
})
