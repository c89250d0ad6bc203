/** Tests of the models of objects: verdicts from a table, hints compared with a search without them, and codecs. */
import { describe, expect, test } from 'vitest'
import { caseCount } from '../../scripts/case-count.ts'
import { objectCheckInput } from '../api/check-input.ts'
import { diagnose } from '../api/diagnose.ts'
import type { HistoryEvent } from '../base/history/history.ts'
import { decodedOperations } from '../base/history/pairs.ts'
import type { Model } from '../base/model.ts'
import { byCall } from '../base/operation.ts'
import { check } from '../engines/check/check.ts'
import { isLegal, randomHistory, type TestObject } from '../engines/general/test-objects.fixture.ts'
import { transactions } from '../engines/transactions/model.ts'
import { minimize } from '../explain/minimize.ts'
import { isIllegalByBruteForce } from '../explain/trial.ts'
import { chances } from '../tests/chances.fixture.ts'
import { priorityQueue, queue, stack } from './containers.ts'
import { counter } from './counter.ts'
import { itemSet } from './item-set.ts'
import { list } from './list.ts'
import { fencedLock, mutex } from './locks.ts'
import { examples, history, type Row } from './objects.fixture.ts'
import { isObjectName, type ObjectName, objects } from './objects.ts'
import { versionedKv } from './versioned-kv.ts'

describe('examples', () => {
  test.each(examples)('%s, %s: %s', (name, verdict, _why, rows) => {
    const model = objects[name]
    const operations = decodedOperations(history(rows), model.codec)
    expect(check(model, operations).verdict).toBe(verdict)
    expect(check({ ...model, procedures: [] }, operations).verdict).toBe(verdict)
  })

  test.each(examples.filter(([, verdict]) => verdict === 'illegal'))(
    '%s, %s: %s, has a small core',
    (name, _v, _why, rows) => {
      const model = objects[name]
      const found = check(model, decodedOperations(history(rows), model.codec)).partitions.find(
        (p) => p.verdict === 'illegal',
      )!
      const { core, confirmed } = minimize(model, found.operations, found.stuck, { core: found.core })
      expect(confirmed).toBe(true)
      expect(core.length).toBeLessThanOrEqual(5)
    },
  )

  test('each model has a valid and an illegal example', () => {
    // These examples are compared with a search for an order. Logs have theirs in `logs/model.test.ts`.
    for (const name of Object.keys(objects).filter((each) => each !== 'log')) {
      expect(new Set(examples.flatMap(([of, verdict]) => (of === name ? [verdict] : []))).size).toBe(2)
    }
  })
})

/** Random histories with few different items. Answers are those of `answer` or, if damaged, one of `wrong`. */
function testObject<S, I, O>(
  model: Model<S, I, O>,
  inputs: readonly I[],
  answer: (input: I, before: S, after: S) => O,
  wrong: readonly O[],
  fitted = (_input: I, output: O) => output,
): TestObject<S, I, O> {
  return {
    model,
    input: (below) => inputs[below(inputs.length)]!,
    answer: (input, before, after, isDamaged, below) =>
      isDamaged ? fitted(input, wrong[below(wrong.length)]!) : answer(input, before, after),
  }
}

function container<S, I extends { readonly f: string; readonly value?: unknown }, O>(
  model: Model<S, I, O>,
  inputs: readonly I[],
) {
  const items = (state: S): readonly number[] => JSON.parse(model.describeState!(state)) as number[]
  const got = (before: readonly number[], after: readonly number[]) =>
    [1, 2].find((item) => before.filter((x) => x === item).length > after.filter((x) => x === item).length) ?? null
  return testObject(
    model,
    inputs,
    (input, before, after) => (input.value === undefined ? got(items(before), items(after)) : null) as O,
    [null as O],
  )
}

const locks = (['acquire', 'release'] as const).flatMap((f) => ['a', 'b'].map((owner) => ({ f, owner })))

const testObjects = {
  counter: testObject(
    counter,
    [{ f: 'read' }, { f: 'add', value: 1 }, { f: 'add', value: 2 }, { f: 'add', value: -1 }],
    (_input, _before, after) => after,
    [0, 1, 2],
  ),
  set: testObject(
    itemSet,
    [
      { f: 'read' },
      { f: 'add', value: 1 },
      { f: 'add', value: 2 },
      { f: 'remove', value: 1 },
      { f: 'contains', value: 1 },
    ],
    (input, _before, after) => (input.f === 'read' ? after : input.f === 'contains' ? after.includes(1) : null),
    [[1], [1, 2], [], true, false],
  ),
  list: testObject(
    list,
    [{ f: 'read' }, { f: 'append', value: 1 }, { f: 'append', value: 2 }],
    (input, _before, after) => (input.f === 'read' ? (JSON.parse(list.describeState!(after)) as number[]) : null),
    [[1], [2, 1], []],
  ),
  queue: container(queue, [{ f: 'dequeue' }, { f: 'enqueue', value: 1 }, { f: 'enqueue', value: 2 }]),
  stack: container(stack, [{ f: 'pop' }, { f: 'push', value: 1 }, { f: 'push', value: 2 }]),
  'priority-queue': container(priorityQueue, [
    { f: 'remove-min' },
    { f: 'insert', value: 1 },
    { f: 'insert', value: 2 },
  ]),
  mutex: testObject(
    mutex,
    locks,
    (input, before, after) => (input.f === 'acquire' ? before === null : before === input.owner) && after !== before,
    [true, false],
  ),
  'fenced-lock': testObject(
    fencedLock,
    locks,
    (input, before, after) =>
      before.holder === after.holder ? false : input.f === 'release' ? true : after.token - Number.MIN_SAFE_INTEGER,
    [true, false, 1, 2],
  ),
  transactions: testObject(
    transactions,
    [
      { parts: [{ f: 'r', key: 'x' }] },
      { parts: [{ f: 'append', key: 'x', value: 1 }] },
      {
        parts: [
          { f: 'r', key: 'x' },
          { f: 'append', key: 'x', value: 2 },
          { f: 'r', key: 'x' },
        ],
      },
      {
        parts: [
          { f: 'w', key: 'y', value: 1 },
          { f: 'r', key: 'x' },
        ],
      },
      {
        parts: [
          { f: 'r', key: 'y' },
          { f: 'w', key: 'x', value: 1 },
        ],
      },
    ],
    ({ parts }, before, after) =>
      parts.map(({ f, key }, place) => (f === 'r' ? ((place === 0 ? before : after)[key] ?? null) : undefined)),
    [[[1]], [null], [1], [undefined], [[1], undefined, [1, 2]], [undefined, null]],
    ({ parts }, output) => parts.map(({ f }, place) => (f === 'r' ? output[place] : undefined)),
  ),
  'versioned-kv': testObject(
    versionedKv,
    [
      { f: 'get' },
      { f: 'put', value: 'a', version: 0 },
      { f: 'put', value: 'b', version: 0 },
      { f: 'put', value: 'c', version: 1 },
    ],
    (input, before, after) => {
      if (input.f === 'put') return { f: 'put', result: before === after ? 'refused' : 'applied' }
      return { f: 'get', value: after?.value ?? '', version: after?.version ?? 0 }
    },
    [
      { f: 'put', result: 'perhaps' },
      { f: 'get', value: 'a', version: 1 },
    ],
  ),
}

test.each(Object.entries(testObjects))('%s: hints and procedures change no verdict', (_name, given) => {
  const of = given as TestObject<unknown, unknown, unknown>
  const below = chances(5)
  const seen = { valid: 0, illegal: 0 }
  for (let round = 0; round < caseCount(1600); round++) {
    const operations = randomHistory(of, below, { most: 7, span: 12 })
    const verdict = isLegal(of.model, operations) ? 'valid' : 'illegal'
    seen[verdict]++
    expect(check(of.model, operations).verdict, JSON.stringify(operations)).toBe(verdict)
    expect(check({ ...of.model, procedures: [] }, operations).verdict).toBe(verdict)
  }
  expect(Math.min(seen.valid, seen.illegal)).toBeGreaterThan(caseCount(25))
})

test.each<[ObjectName, string, Row[], number, string]>([
  [
    'set',
    'a lost item, among more operations than a core has',
    [
      ...Array.from({ length: 20 }, (_, i): Row => ['add', i, null, i, i]),
      ['read', undefined, [...Array(20).keys()].filter((i) => i !== 7), 30, 31],
    ],
    2,
    'c20 read the set at 31000 ns without 7, although c7 had added it at 7000 ns, before the read began.',
  ],
  [
    'set',
    'a phantom',
    [
      ['add', 1, null, 0, 1],
      ['read', undefined, [1, 2], 2, 3],
      ['add', 2, null, 4, 5],
    ],
    1,
    'c1 read the set at event 3 with 2, although no add of it had succeeded or was open.',
  ],
  [
    'set',
    'a removed item',
    [
      ['add', 1, null, 0, 1],
      ['remove', 1, null, 2, 3],
      ['read', undefined, [1], 4, 5],
    ],
    2,
    'c2 read the set at event 5 with 1, although c1 had removed it at event 3, before the read began.',
  ],
  [
    'counter',
    'an add that is missing',
    [
      ['add', 5, null, 0, 1],
      ['add', -2, undefined, 0],
      ['add', 3, null, 2, 9],
      ['read', undefined, 2, 4, 5],
    ],
    4,
    'c3 got 2 from the counter at 5000 ns, but it must have been at least 3 and at most 8.',
  ],
  [
    'counter',
    'an add that counts twice',
    [
      ['add', 5, null, 0, 1],
      ['add', 1, 11, 2, 3],
    ],
    2,
    'c1 got 11 from the counter at event 3, but it must have been 6.',
  ],
])('%s: the sentence and the core name %s', (name, _what, rows, size, sentence) => {
  const input = objectCheckInput(name, undefined, history(rows))
  const [illegal] = check(input.model, input.operations).partitions
  const { text, core, confirmed } = diagnose(input, illegal!)
  expect([text, core.length, confirmed]).toEqual([sentence, size, true])
})

test.each(['set', 'counter'] as const)('%s: no legal history is explained, and each proof is illegal', (name) => {
  const of = testObjects[name] as TestObject<unknown, unknown, unknown>
  const below = chances(6)
  let explained = 0
  for (let round = 0; round < caseCount(1600); round++) {
    const operations = randomHistory(of, below, { most: 7, span: 12 }).toSorted(byCall)
    const found = objects[name].explain?.(operations, String, { operations, failed: () => [] })
    if (found === undefined) continue
    explained++
    expect(isLegal(of.model, operations), JSON.stringify(operations)).toBe(false)
    if (typeof found === 'object') expect(isIllegalByBruteForce(found.proof!.model, found.proof!.operations)).toBe(true)
  }
  expect(explained).toBeGreaterThan(caseCount(50))
})

test('without reads of the whole set, each item is checked on its own', () => {
  const rows: Row[] = [1, 2, 3].map((item) => ['add', item, true, 0, 5])
  const engines = (more: readonly Row[]) =>
    check(itemSet, decodedOperations(history([...rows, ...more]), itemSet.codec)).partitions.map((each) => each.engine)
  expect(engines([])).toHaveLength(3)
  expect(engines([['read', undefined, [1, 2, 3], 6, 7]])).toEqual(['growing set'])
  expect(
    engines([
      ['remove', 1, true, 6, 7],
      ['read', undefined, [2, 3], 8, 9],
    ]),
  ).toEqual(['general search'])
})

test('procedures do not decide a model with another step', () => {
  const [operation] = decodedOperations(history([['enqueue', 1, null, 0, 1]]), queue.codec)
  const lazy: Model<unknown, unknown, unknown> = { ...objects.queue, step: (state) => [state] }
  expect(check(lazy, [operation!]).partitions[0]?.engine).toBe('general search')
  expect(check(queue, [operation!]).partitions[0]?.engine).toBe('unique items')
})

test.each<[ObjectName, Row, string]>([
  [
    'queue',
    ['enqueue', null, null, 0, 1],
    'event 0: enqueue needs a string, a number or a boolean as its value, not null',
  ],
  ['queue', ['dequeue', undefined, [1], 0, 1], 'event 1: dequeue needs an item or null as its output, not [1]'],
  ['stack', ['peek', undefined, 1, 0, 1], 'event 0: the model knows push, pop, but not "peek"'],
  ['priority-queue', ['insert', 'a', null, 0, 1], 'event 0: insert needs a number as its value, not "a"'],
  ['counter', ['read', undefined, 'a', 0, 1], 'event 1: read needs a number as its output, not "a"'],
  ['set', ['read', undefined, [[1]], 0, 1], 'event 1: read needs a list of items as its output, not [[1]]'],
  ['fenced-lock', ['acquire', 'a', true, 0, 1], 'event 1: acquire needs a whole number, its token, or false, not true'],
  [
    'transactions',
    ['txn', [['x', 'y']], null, 0, 1],
    'event 0: txn needs parts such as ["r", "x", null], ["w", "x", 1] or ["append", "x", 1], not ["x","y"]',
  ],
  [
    'etcd',
    ['memberAdd', { Type: 'memberAdd' }, null, 0, 1],
    'event 0: the model of etcd does not know requests of the Type "memberAdd"',
  ],
])('%s: an invalid operation is an error with its event: %j', (name, row, message) => {
  expect(() => decodedOperations(history([row]), objects[name].codec)).toThrow(message)
})

test('failed operations are left out, those with info are pending, and the default owner is the client', () => {
  const op = { process: 4, client: 2, f: 'acquire' }
  const events: HistoryEvent[] = [
    { index: 0, timeUs: 0, type: 'invoke', ...op },
    { index: 1, timeUs: 1, type: 'fail', ...op },
    { index: 2, timeUs: 2, type: 'invoke', ...op },
    { index: 3, timeUs: 3, type: 'info', ...op },
  ]
  const input = { f: 'acquire', owner: 2 }
  expect(decodedOperations(events, mutex.codec)).toEqual([
    { id: 2, process: 4, client: 2, input, output: undefined, call: 2, return: Number.POSITIVE_INFINITY },
  ])
})

test.each<[ObjectName, Row, string, string]>([
  ['queue', ['enqueue', 1, null, 0, 1], 'enqueue 1', '[1]'],
  ['stack', ['push', 'a', undefined, 0], 'push "a" -> ?', '["a"]'],
  ['stack', ['pop', undefined, null, 0, 1], 'pop -> nothing', '[]'],
  ['counter', ['add', 2, 2, 0, 1], 'add 2 -> 2', '2'],
  ['set', ['add', 1, true, 0, 1], 'add 1 -> true', '[1]'],
  ['list', ['append', 1, null, 0, 1], 'append 1', '[1]'],
  ['mutex', ['acquire', 'a', null, 0, 1], 'acquire by a -> true', 'held by a'],
  ['fenced-lock', ['acquire', 'a', 7, 0, 1], 'acquire by a -> 7', 'held by a, token 7'],
  ['transactions', ['txn', [['w', 'x', 1]], [['w', 'x', 1]], 0, 1], 'write x 1', '{"x":1}'],
  [
    'etcd',
    ['leaseGrant', { Type: 'leaseGrant', LeaseGrant: { LeaseID: '7' } }, { Revision: 1 }, 0, 1],
    'grant lease 7 -> revision 1',
    'revision 1, empty',
  ],
])('%s: %j is described as %s and leads to the state %s', (name, row, description, state) => {
  const model = objects[name]
  const [{ input, output } = { input: undefined, output: undefined }] = decodedOperations(history([row]), model.codec)
  expect(model.describeOperation?.(input, output)).toBe(description)
  expect(model.describeState?.(model.step(model.init(), input, output)[0])).toBe(state)
})

test('inherited names of Object are not models', () => {
  expect(isObjectName('queue')).toBe(true)
  expect(isObjectName('toString')).toBe(false)
})
