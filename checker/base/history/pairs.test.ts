import { describe, expect, test } from 'vitest'
import { encodeHeader } from '../../formats/events/jsonl.ts'
import { type FormatName, guessFormat, readHistory } from '../../formats/guess.ts'
import { anEvent, type Line, script } from '../../formats/script.fixture.ts'
import { HistoryError, pairs } from './pairs.ts'

test('events become operations: those without ok are pending, and failed ones are separate', () => {
  const { operations, failed } = pairs(
    script([
      { ...anEvent(1, 0, 'invoke', 'write', 1), key: 'x', client: 7, node: 'n2' },
      anEvent(2, 1, 'invoke', 'cas', [1, 2]),
      anEvent(3, 0, 'ok', 'write', { version: 4, other: 1 }),
      anEvent(4, 1, 'info', 'cas', 'time-out'),
      anEvent(5, 2, 'invoke', 'append', 'a'),
      anEvent(6, 3, 'invoke', 'write', 5),
      anEvent(7, 3, 'fail', 'write', 'refused'),
    ]),
  )
  expect(operations).toEqual([
    {
      id: 0,
      process: 0,
      input: { f: 'write', key: 'x', value: 1 },
      output: { version: 4 },
      call: 1000,
      return: 3000,
      completedAt: 2,
      client: 7,
      node: 'n2',
    },
    {
      id: 1,
      process: 1,
      input: { f: 'cas', value: [1, 2] },
      output: undefined,
      call: 2000,
      return: Infinity,
      completedAt: 3,
      error: 'time-out',
    },
    {
      id: 4,
      process: 2,
      input: { f: 'append', value: 'a' },
      output: undefined,
      call: 5000,
      return: Infinity,
      completedAt: undefined,
    },
  ])
  expect(failed).toEqual([
    {
      id: 5,
      process: 3,
      input: { f: 'write', value: 5 },
      output: undefined,
      call: 6000,
      return: 7000,
      completedAt: 6,
      error: 'refused',
    },
  ])
})

test('operations have the order of their invocations, not of their completions', () => {
  const { operations, failed } = pairs(
    script([
      ...[0, 1, 2, 3].map((process) => anEvent(1, process, 'invoke', 'write', process)),
      anEvent(2, 3, 'fail', 'write'),
      anEvent(2, 2, 'ok', 'write', {}),
      anEvent(2, 1, 'fail', 'write'),
    ]),
  )
  expect(operations.map(({ id }) => id)).toEqual([0, 2])
  expect(failed.map(({ id }) => id)).toEqual([1, 3])
})

test('a read without an answer is left out', () => {
  const lines = [anEvent(1, 0, 'invoke', 'read'), anEvent(2, 0, 'info', 'read'), anEvent(3, 1, 'invoke', 'read')]
  expect(pairs(script(lines))).toEqual({ operations: [], failed: [] })
})

const begin = anEvent(2, 0, 'invoke', 'write', 1)
const wrong: Record<string, [lines: readonly Line[], message: string]> = {
  'two operations open': [[begin, begin], 'event 1: process 0 begins an operation while that of event 0 is still open'],
  'a completion without an invocation': [
    [anEvent(1, 0, 'ok', 'read', {})],
    'event 0: process 0 completes an operation that it did not begin',
  ],
  'a process that continues after an info': [
    [begin, anEvent(3, 0, 'info', 'write'), begin],
    'event 2: process 0 continues after an info',
  ],
  'another function': [
    [begin, anEvent(3, 0, 'ok', 'read', {})],
    'event 1: the completion is a read, but the invocation a write',
  ],
  'another key': [
    [begin, { ...anEvent(3, 0, 'ok', 'write', {}), key: 'x' }],
    'event 1: the completion has the key x, but the invocation no key',
  ],
  'a clock that goes backwards': [
    [begin, anEvent(1, 0, 'ok', 'write', {})],
    'event 1: the completion is earlier than the invocation',
  ],
  'an unknown function': [[anEvent(1, 0, 'invoke', 'enqueue')], 'event 0: a key-value store has no function "enqueue"'],
  'a compare-and-set with one value': [
    [anEvent(1, 0, 'invoke', 'cas', [1])],
    'event 0: cas needs [from, to] as its value, not [1]',
  ],
  'a compare-and-set without its result': [
    [anEvent(1, 0, 'invoke', 'cas', [1, 2]), anEvent(2, 0, 'ok', 'cas', {})],
    'event 1: {} is not an output of cas',
  ],
}

test.each(Object.entries(wrong))('%s is an error that names the event', (_, [lines, message]) => {
  expect(() => pairs(script(lines))).toThrow(HistoryError)
  expect(() => pairs(script(lines))).toThrow(message)
})

describe('the format is guessed from the text', () => {
  test.each<[string, FormatName | undefined]>([
    [encodeHeader({ 'faultline-history': 1, workload: 'register', model: 'register' }), 'faultline'],
    ['INFO  jepsen.util - 0\t:invoke\t:read\tnil\n', 'etcd-log'],
    ['{:process 9, :type :invoke, :f :append, :key "0", :value "x"}', 'jepsen'],
    ['; a comment\n[{:process 0, :type :invoke, :f :read}]', 'jepsen'],
    ['#jepsen.history.Op{:process 0, :type :invoke, :f :read}', 'jepsen'],
    ['hello', undefined],
    ['', undefined],
  ])('%j', (text, format) => {
    expect(guessFormat(text)).toBe(format)
  })

  test('the error for a text in an unknown format names the known ones', () => {
    expect(() => readHistory('hello')).toThrow(
      'it should be one of faultline, jepsen, jepsen-json, jepsen-text, porcupine, etcd-log',
    )
  })
})

test('in an etcd log, a timed-out read fails, and a failed compare-and-set is an answer', () => {
  const line = (rest: string) => `INFO  jepsen.util - ${rest.replaceAll(' ', '\t').replace('\t]', ' ]')}\n`
  const text = [
    '0 :invoke :read nil',
    '0 :fail :read :timed-out',
    '1 :invoke :write 3',
    '1 :info :write :timed-out',
  ].map(line)
  const { events } = readHistory([...text, 'INFO  jepsen.util - 2\t:fail\t:cas\t[1 2]\n'].join(''))
  expect(events.map(({ type, f, value, output, error }) => ({ type, f, value, output, error }))).toEqual([
    { type: 'invoke', f: 'read' },
    { type: 'fail', f: 'read', error: 'timed-out' },
    { type: 'invoke', f: 'write', value: 3 },
    { type: 'info', f: 'write', error: 'timed-out' },
    { type: 'ok', f: 'cas', value: [1, 2], output: { swapped: false } },
  ])
})
