import { expect, expectTypeOf, test } from 'vitest'
import type { Model } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'
import { appendKv, casRegister, type InputOf, type OutputOf, objects, register, withInitial } from '../models/index.ts'
import type { ObjectName } from '../models/objects.ts'
import { check, minimize, recorder } from './index.ts'
import { checkInWorker } from './threads/worker.ts'

type AnyModel = Model<unknown, unknown, unknown>
type Row = readonly [input: unknown, output: unknown, rest?: object]

/** One operation after the other. */
function checked(model: AnyModel, ...rows: readonly Row[]) {
  const history = rows.map(([input, output, rest], id) => ({
    id,
    process: 0,
    input,
    output,
    call: 2 * id,
    return: 2 * id + 1,
    ...rest,
  }))
  return check(model, history)
}

const never = { return: Number.POSITIVE_INFINITY }
const read = { f: 'read' }
const wrote: Row = [{ f: 'write', value: 8 }, {}]
const own: AnyModel = { init: () => 0, step: (state) => [state] }

test.each<[object, string]>([
  [{ call: 2n, return: 3n }, 'its times are bigints; expected numbers, such as Number(time - start)'],
  [{ call: Number.NaN }, 'call is NaN; expected a number'],
  [{ call: '2' }, "call is '2'; expected a number"],
  [{ return: undefined }, 'return is undefined; expected a number, or Infinity if there was no response'],
  [{ return: null }, 'return is null; expected a number, or Infinity if there was no response'],
  [{ return: 1 }, 'it returns at 1, before its call at 2'],
  [{ call: new Date(Number.NaN) }, 'call is NaN; expected a number'],
])('an operation with %o is refused for every model', (rest, problem) => {
  for (const model of [own, register])
    expect(() => checked(model, wrote, [read, { value: 8 }, rest])).toThrow(`({ f: 'read' }): ${problem}`)
})

test.each<[AnyModel, unknown, unknown, string]>([
  [register, read, null, 'output is null; expected an object like { value, version, revision }'],
  [register, wrote[0], false, 'output is false; expected an object like'],
  [register, read, { value: new URL('a:b') }, 'expected plain data, or the same instances as in an input'],
  [register, read, 8, 'output is 8; expected an object like'],
  [register, read, Promise.resolve(), 'output is an instance of Promise; expected an object like'],
  [
    appendKv,
    { f: 'append', value: { a: 1 } },
    null,
    'input.value is { a: 1 }; expected a string, a number or a boolean. Record objects as JSON strings',
  ],
  [register, { f: 'write', value: Number.NaN }, {}, 'input.value is NaN'],
  [register, { f: 'write' }, {}, 'input.value is undefined'],
  [register, { f: 'get' }, {}, `input.f is 'get'; expected "read" or "write"`],
  [register, 'read', {}, `input is 'read'; expected an object like { f }`],
  [withInitial(casRegister, 0), { f: 'cas', value: 1 }, {}, 'input.value is 1; expected a list of length 2'],
  [objects.counter, read, { value: 0 }, 'output is { value: 0 }; expected a number'],
  [objects.counter, { f: 'add', value: '1' }, null, "input.value is '1'"],
  [objects.set, read, new Map(), 'output is an instance of Map; expected a list'],
  [objects.set, { f: 'add', value: 1 }, { ok: false }, 'output is { ok: false }'],
  [objects['priority-queue'], { f: 'insert', value: '10' }, null, "input.value is '10'"],
  [objects.bank, { f: 'transfer', from: 'a', to: 'b', amount: 0.1 }, null, 'input.amount is 0.1'],
  [objects.queue, { f: 'enqueue', value: null }, null, 'input.value is null'],
  [objects.mutex, { f: 'lock' }, true, `input.f is 'lock'; expected "acquire" or "release"`],
  [objects.bank, { f: 'transfer', from: 'a', to: 'b' }, null, 'input.amount is undefined'],
  [
    objects.transactions.withIsolation?.('serializable') ?? own,
    { parts: [['r', 'x']] },
    [1],
    "input.parts[0] is ['r', 'x']",
  ],
  [objects.log.withRules?.({}) ?? own, { f: 'send', value: 1 }, 1, 'input.kind is undefined'],
])('a wrong shape is an error that names the operation (%#)', (model, input, output, problem) => {
  expect(() => checked(model, [input, output])).toThrow(/^operation 0 \(/)
  expect(() => checked(model, [input, output])).toThrow(problem)
})

test.each<[AnyModel, Row, string | undefined]>([
  [register, [wrote[0], 'ok'], undefined],
  [register, [wrote[0], true], undefined],
  [register, [wrote[0], 8], undefined],
  [register, [wrote[0], 0], 'output of write was not checked'],
  [objects.set, [{ f: 'add', value: 1 }, 1], 'record true or false'],
  [register, [wrote[0], 1], 'output of write was not checked'],
  [casRegister, [{ f: 'delete' }, true], "whether a delete found its key, use objects['conditional-kv']"],
  [objects.queue, [{ f: 'enqueue', value: 8 }, 8], undefined],
  [objects.queue, [{ f: 'enqueue', value: 8 }, 1], 'output of enqueue was not checked'],
])('a bare result of a change is an acknowledgement, or gets a note (%#)', (model, row, note) => {
  const { verdict, notes } = checked(model, row)
  expect([verdict, notes]).toEqual(['valid', note && [expect.stringContaining(note)]])
})

const added: Row = [{ f: 'add', value: 1n }, {}]
const contains = { f: 'contains', value: 1n }
const inserted = (value: unknown): Row => [{ f: 'insert', value }, null]
const acquired: Row = [{ f: 'acquire' }, 2]
const put: Row = [
  { f: 'put', value: 1, version: 0 },
  { f: 'put', result: 'applied' },
]
const got = (value: number) => ({ f: 'get', value, version: 1 })
const transferred: Row = [{ f: 'transfer', from: 'a', to: 'b', amount: 0.5 }, null]

test.each<[AnyModel, before: Row[], input: unknown, right: unknown, wrong: unknown]>([
  [register, [[wrote[0], '']], read, { value: 8 }, { value: null }],
  [register, [[wrote[0], 0]], read, { value: 8 }, { value: null }],
  [register, [[wrote[0], new Error('timeout'), never]], read, { value: 8 }, { value: 7 }],
  [register, [wrote, [read, null, never]], read, { value: 8 }, { value: 7 }],
  [register, [[wrote[0], { revision: '9' }]], wrote[0], { revision: '10' }, { revision: 8n }],
  [register, [[{ f: 'write', key: 1n, value: 8 }, {}]], { ...read, key: 1n }, { value: 8 }, { value: null }],
  [objects.set, [added], contains, { value: true }, { value: false }],
  [objects.set, [added], contains, 1, 0],
  [objects.set, [added], read, new Set([1n]), new Set([1])],
  [objects.list, [[{ f: 'append', value: null }, 0]], read, [null], { value: [] }],
  [objects['priority-queue'], [10n, 9n].map(inserted), { f: 'remove-min' }, 9n, 10n],
  [objects['priority-queue'], ['b', 'a'].map(inserted), { f: 'remove-min' }, 'a', 'b'],
  [objects['fenced-lock'], [acquired, [{ f: 'release' }, null]], acquired[0], 3, 1],
  [objects['versioned-kv'], [put], { f: 'get' }, got(1), got(2)],
  [objects.bank, [[read, { a: 1, b: 1 }], transferred], read, { a: 0.5, b: 1.5 }, { a: 1, b: 1 }],
])('a spelling with a clear meaning is checked (%#)', (model, before, input, ...outputs) => {
  expect(outputs.map((output) => checked(model, ...before, [input, output]).verdict)).toEqual(['valid', 'illegal'])
})

test('a write that returned 0, unlike the others, is refused only if an accusation depends on it', () => {
  const after = (value: unknown) => checked(register, [wrote[0], 1], [{ f: 'write', value: 9 }, 0], [read, { value }])
  expect([after(9).verdict, after(null).verdict]).toEqual(['valid', 'illegal'])
  expect(() => after(8)).toThrow(/^operation 1 .* whether this means a failure/)
})

test('times may be dates, and ids may repeat', () => {
  for (const rest of [{ call: new Date(2), return: new Date(3) }, { return: new Date(3).toISOString() }, { id: 0 }]) {
    const verdicts = [8, null].map((value) => checked(register, wrote, [read, { value }, rest]).verdict)
    expect(verdicts).toEqual(['valid', 'illegal'])
  }
  expect(checked(register, wrote, [read, { value: 8 }, { id: 0 }]).notes).toEqual([expect.stringContaining('repeats')])
})

const instance = new URL('a:b')

test.each<[unknown, unknown, unknown]>([
  [1n, 1n, '1n'],
  [Symbol.for('a'), Symbol.for('a'), 'a'],
  [
    { a: 1, b: [2] },
    { b: [2], a: 1, c: undefined },
    { a: 1, b: ['2'] },
  ],
  [{ a: 1 }, { a: 1 }, '{"a":1}'],
  [[Number.NaN], [Number.NaN], [null]],
  [new Map([[1, new Date(1)]]), new Map([[1, new Date(1)]]), new Map([[1, new Date(2)]])],
  [Buffer.of(1), Uint8Array.of(1), [1]],
  [{ instance }, { instance }, { instance: {} }],
])('values are compared by their data (%#)', (value, equal, other) => {
  const verdicts = (seen: unknown) =>
    [
      checked(register, [{ f: 'write', value }, {}], [read, { value: seen }]),
      checked(objects['conditional-kv'], [{ f: 'write', value }, {}], [read, { value: seen }]),
      checked(withInitial(casRegister, value as string), [{ f: 'cas', value: [seen, 1] }, { swapped: true }]),
      checked(objects.queue, [{ f: 'enqueue', value }, null], [{ f: 'dequeue' }, seen]),
      checked(objects['unordered-queue'], [{ f: 'enqueue', value }, null], [{ f: 'dequeue' }, seen]),
      checked(objects.set, [{ f: 'add', value }, true], [{ f: 'contains', value: seen }, true]),
      checked(objects.set, [{ f: 'add', value }, null], [read, [seen]]),
      checked(objects.list, [{ f: 'append', value }, null], [read, [seen]]),
      checked(objects.mutex, [{ f: 'acquire', owner: value }, true], [{ f: 'release', owner: seen }, true]),
      checked(objects.stack, [{ f: 'push', value }, null], [{ f: 'pop' }, seen]),
    ].map(({ verdict }) => verdict)
  expect([new Set(verdicts(equal)), new Set(verdicts(other))]).toEqual([new Set(['valid']), new Set(['illegal'])])
})

test('a read of { value: undefined } found nothing', () => {
  expect(checked(register, wrote, [read, { value: undefined }]).verdict).toBe('illegal')
  expect(checked(register, [read, { value: undefined }], wrote)).toEqual(expect.objectContaining({ verdict: 'valid' }))
  expect(checked(register, wrote, [read, { value: undefined }, never]).verdict).toBe('valid')
})

test.each<[string, AnyModel, Row, Row]>([
  ['a register', register, wrote, [read, undefined]],
  ['a register with a misspelt field', register, wrote, [read, { val: 7 }]],
  ['a queue', objects.queue, [{ f: 'enqueue', value: 1 }, null], [{ f: 'dequeue' }, undefined]],
  ['a mutex', objects.mutex, [{ f: 'acquire' }, undefined], [{ f: 'acquire' }, undefined]],
])('a history of %s is refused if it shows nothing and could hide a bug', (_name, model, ...rows) => {
  expect(() => checked(model, ...rows)).toThrow(/^operation \d .* so a verdict would prove nothing/)
})

test('undefined still stands for a timeout, with a note if the operation has returned', () => {
  expect(checked(register, wrote, [read, undefined, never])).not.toHaveProperty('notes')
  expect(checked(register, [wrote[0], undefined], [read, { value: 8 }])).not.toHaveProperty('notes')
  for (const other of [[[read, { value: 8 }] as const], []]) {
    const { verdict, notes } = checked(register, [read, undefined], wrote, ...other)
    expect([verdict, notes]).toEqual([
      'valid',
      [expect.stringMatching(/1 completed operation is missing.*operation 0/)],
    ])
  }
})

test('notes name ignored fields of inputs, and the outputs of operations that never returned', () => {
  const { notes } = checked(register, [{ f: 'write', value: 8, ttl: 5 }, {}], [read, { value: 7 }, never])
  expect(notes).toEqual([
    'input.ttl of write was not checked (1 time, first in operation 0)',
    'output of read was not checked, because return: Infinity means that there was none (1 time, first in operation 1)',
  ])
})

test('a counter has increments, decrements and inexact sums', () => {
  const changes: Row[] = [
    [{ f: 'increment' }, 1],
    [{ f: 'decrement', value: 0.9 }, null],
    [{ f: 'add', value: 0.2 }, null],
  ]
  expect(checked(objects.counter, ...changes, [read, 0.1 + 0.2]).verdict).toBe('valid')
  expect(checked(objects.counter, ...changes, [read, 2.1]).verdict).toBe('illegal')
})

test('operations may lack ids and have a field with the name kind', () => {
  const rest = { id: undefined, kind: 'call' }
  expect(checked(register, [wrote[0], {}, rest], [read, { value: 7 }, rest]).verdict).toBe('illegal')
})

test('a copy of a built-in model with another step may have other shapes', () => {
  expect(checked({ ...objects.counter, step: own.step }, [{ f: 'reset' }, 'done']).verdict).toBe('valid')
})

test('a check in a thread inspects its operations too', { tags: ['slow'] }, async () => {
  const history = [{ id: 4, process: 0, input: read, output: 8, call: 0, return: 1 }]
  await expect(checkInWorker({ name: 'register' }, history)).rejects.toThrow(/^operation 4 .* output is 8/)
})

test('the compiler knows the inputs and outputs of the built-in models, and accepts wider types', () => {
  expectTypeOf<OutputOf<typeof objects.counter>>().toEqualTypeOf<number | null>()
  expectTypeOf<InputOf<typeof objects.stack>['f']>().toEqualTypeOf<'push' | 'pop'>()
  expectTypeOf<InputOf<typeof register>['f']>().toExtend<string>()
  const times = { id: 0, process: 0, call: 0, return: 1 }
  // @ts-expect-error A queue has no `push`.
  expect(() => check(objects.queue, [{ ...times, input: { f: 'push', value: 1 }, output: null }])).toThrow()
  // @ts-expect-error A sum is a number.
  expect(() => check(objects.counter, [{ ...times, input: { f: 'read' }, output: '0' }])).toThrow()
  // @ts-expect-error A counter returns its sum without a wrapper.
  expect(() => check(objects.counter, [{ ...times, input: { f: 'read' }, output: { value: 0 } }])).toThrow()
  // @ts-expect-error An enqueue needs a value.
  expect(() => check(objects.queue, [{ ...times, input: { f: 'enqueue' }, output: null }])).toThrow()
  // @ts-expect-error The same holds for the recorder.
  void recorder(objects.queue).record({ f: 'enqueue' }, () => {})
  // @ts-expect-error A register has no compare-and-set.
  void recorder(register).record({ f: 'cas', value: [1, 2] }, () => true)
  const widened = [{ ...times, input: { f: 'dequeue' }, output: null }]
  const opaque: readonly Operation<unknown, unknown>[] = widened
  const other: typeof objects.stack = objects.queue
  const byName = <Name extends ObjectName>(name: Name) => check(objects[name], opaque)
  const results = [
    check(objects.queue, [{ ...times, input: { f: 'dequeue' }, output: null }]),
    check(objects.queue, [{ kind: 'call', id: 0, process: 0, value: { f: 'dequeue' } }]),
    check(objects.queue, widened),
    check(objects['queue' as ObjectName], widened),
    check({ ...objects.queue, step: own.step }, [{ ...times, input: { f: 'peek' } as const, output: 1 }]),
    byName('queue'),
    check<unknown, unknown, unknown, Operation<unknown, unknown>>(objects.queue, opaque),
    check(other, opaque),
  ]
  expect(results.map(({ verdict }) => verdict)).toEqual(results.map(() => 'valid'))
  expectTypeOf(() => minimize(objects.queue, opaque, undefined)).toBeFunction()
})
