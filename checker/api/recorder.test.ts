import { afterEach, expect, test, vi } from 'vitest'
import type { Model } from '../base/model.ts'
import { casRegister, objects, register } from '../models/index.ts'
import { recorder } from './index.ts'

afterEach(() => void vi.useRealTimers())

const read = { f: 'read', key: 'k' } as const
const write = (value: number) => ({ f: 'write', key: 'k', value }) as const
const refusal = new Error('refused')
const hang = () => new Promise<never>(() => {})

test('a map passes, and a store that stores nothing fails with the explanation', async () => {
  const run = async (readFrom: (store: Map<string, number>) => Map<string, number>) => {
    const { record, assertLinearizable } = recorder(register)
    const store = new Map<string, number>()
    await record(read, async () => store.get('k'))
    await record(write(8), async () => store.set('k', 8))
    await record(read, async () => readFrom(store).get('k'))
    return assertLinearizable().verdict
  }
  expect(await run((store) => store)).toBe('valid')
  await expect(run(() => new Map())).rejects.toThrowErrorMatchingInlineSnapshot(`
    [AssertionError: the history is not linearizable
      stale read: c1 got the acknowledgement of a write of 8 to k at event 3. Afterwards c2 found k absent at event 5. Nothing deleted it.
        events 2 to 3, c1: write k 8
        events 4 to 5, c2: read k -> null
      If the system may evict entries, use the model objects.cache, in which a read may miss.]
  `)
})

test('calls that overlap are concurrent, but synchronous calls are not', async () => {
  const [overlapping, synchronous] = [recorder(register), recorder(register)]
  await Promise.all([overlapping.record(write(1), async () => {}), overlapping.record(read, async () => undefined)])
  await Promise.all([synchronous.record(write(1), () => {}), synchronous.record(read, () => undefined)])
  overlapping.assertLinearizable()
  expect(synchronous.assertLinearizable).toThrow('not linearizable')
})

test.each([
  ['rejects', () => Promise.reject(refusal)],
  [
    'throws',
    () => {
      throw refusal
    },
  ],
])('a call that %s is indeterminate, unless it surely failed', async (_how, fail) => {
  const run = async (seen: number | undefined, isSure: boolean) => {
    const { record, assertLinearizable } = recorder(register, { isFailure: (error) => isSure && error === refusal })
    await record({ ...write(0), key: 'other' }, () => {})
    await expect(record(write(1), fail)).rejects.toBe(refusal)
    await record(read, () => undefined)
    await record(read, () => seen)
    assertLinearizable()
  }
  await Promise.all([run(1, false), run(undefined, false), run(undefined, true)])
  await expect(run(1, true)).rejects.toThrow('value of a failed write')
})

test('a call that timed out is indeterminate until its response arrives, also with fake timers', async () => {
  vi.useFakeTimers()
  const { record, assertLinearizable } = recorder(register, { timeoutMs: 100, isFailure: () => true })
  const after = (ms: number, value?: number) => () => new Promise((resolve) => setTimeout(resolve, ms, value))
  const calls = Promise.allSettled([record(write(1), hang), record(read, after(300, 2)), record(read, after(50, 1))])
  await vi.advanceTimersByTimeAsync(100)
  expect((await calls).map((each) => (each.status === 'rejected' ? each.reason.name : each.value))).toEqual([
    'TimeoutError',
    'TimeoutError',
    1,
  ])
  assertLinearizable()
  await vi.advanceTimersByTimeAsync(200)
  expect(assertLinearizable).toThrow('phantom')
  await record(read, () => 1)
  expect(vi.getTimerCount()).toBe(0)
})

test('a rejection after the timeout is handled', async () => {
  vi.useFakeTimers()
  const { record, operations } = recorder(register, { timeoutMs: 1 })
  const call = record(write(1), () => new Promise((_resolve, reject) => setTimeout(reject, 5, refusal)))
  await Promise.all([expect(call).rejects.toThrow('no response after 1 ms'), vi.runAllTimersAsync()])
  expect(operations()).toMatchObject([{ return: Number.POSITIVE_INFINITY }])
})

test('a history that proves nothing fails', async () => {
  const { record, assertLinearizable } = recorder(register)
  expect(assertLinearizable).toThrow('the history is empty')
  void record(write(1), hang)
  expect(assertLinearizable).toThrow(/^no call succeeded.*\n.*1 call had no response yet/)
  await record(write(2), () => 'OK')
  await record(write(3), () => 3)
  await record(read, () => Promise.reject(refusal)).catch(() => {})
  expect(assertLinearizable).toThrow(/^no call that observes the state succeeded.*\n.*the first with Error: refused/)
  await record(read, () => 1)
  assertLinearizable()
  expect(() => assertLinearizable({ maxConfigurations: 0 })).toThrow(/^it is unknown.*\n.*maxConfigurations/)
})

test.each<[unknown, RegExp]>([
  [{ evicted: true }, /^a part of the history was not checked\n.*output.evicted of write/],
  [false, /^operation 0 .* output is false/],
  [2, /^a part of the history was not checked\n.*output of write/],
  [refusal, /^operation 0 .* output is an instance of Error/],
])('a write that resolves to %o does not pass', async (result, message) => {
  const { record, assertLinearizable } = recorder(register)
  expect(await record(write(1), () => result)).toBe(result)
  expect(assertLinearizable).toThrow(message)
})

class Deletion {
  readonly deletedCount = 1
}

test.each<[string, Model<unknown, unknown, unknown>, Calls, RegExp]>([
  [
    'a delete that resolves to a report',
    objects['conditional-kv'],
    [[{ f: 'delete' }, new Deletion()]],
    /output.deletedCount of delete was not checked/,
  ],
  [
    'a store whose writes all throw',
    casRegister,
    [
      [write(1), refusal],
      [{ f: 'delete' }, undefined],
      [read, undefined],
    ],
    /^no write succeeded.*\n.*Error: refused/,
  ],
  [
    'a read without a value',
    register,
    [
      [write(1), undefined],
      [read, { version: 1 }],
    ],
    /resolved to { version: 1 }, which lacks its result/,
  ],
  [
    'a transaction without parts',
    objects.transactions,
    [[{ f: 'txn', value: [] }, undefined]],
    /input.parts is undefined/,
  ],
])('%s does not pass', async (_name, model, calls, message) => {
  const { record, assertLinearizable } = recorder(model)
  for (const [input, result] of calls)
    await record(input, () => (result === refusal ? Promise.reject(result) : result)).catch(() => {})
  expect(assertLinearizable).toThrow(message)
})

test.each([(n: number) => ({ n }), (n: number) => ({ value: n }), BigInt])(
  'a cache may hold objects (%#)',
  async (make) => {
    const { record, assertLinearizable } = recorder(register)
    for (const n of [1, 2]) {
      await record({ f: 'write', value: make(n) }, () => make(n))
      await record({ f: 'read' }, () => make(n))
      await record({ f: 'read' }, () => ({ value: make(n), version: n }))
    }
    assertLinearizable()
    await record({ f: 'read' }, () => make(1))
    expect(assertLinearizable).toThrow('not linearizable')
  },
)

test('two deletes cannot both remove one value, and a conditional write says whether it was applied', async () => {
  const { record, assertLinearizable } = recorder(objects['conditional-kv'])
  const create = { ...write(1), ifExists: false }
  await Promise.all([record(create, async () => true), record(create, async () => false)])
  await record({ f: 'delete', key: 'k' }, () => true)
  assertLinearizable()
  await record({ f: 'delete', key: 'k' }, () => true)
  expect(assertLinearizable).toThrow('double delete')
  await record(create, () => null)
  expect(assertLinearizable).toThrow('output is null')
})

test('inputs and outputs are recorded as they were', async () => {
  const { record, operations } = recorder<null, unknown, unknown>({ init: () => null, step: () => [null] })
  const make = () => ({
    list: [[1]],
    map: new Map([[1, [1]]]),
    set: new Set([1]),
    bytes: Buffer.of(1),
    date: new Date(1),
  })
  const value = make()
  await record(value, () => value)
  value.list[0]?.push(2)
  value.map.get(1)?.push(2)
  value.set.add(2)
  value.bytes[0] = 2
  value.date.setTime(2)
  expect(operations().flatMap(({ input, output }) => [input, output])).toEqual([make(), make()])
  const cycle: unknown[] = []
  cycle.push(cycle)
  await record(cycle, () => cycle)
})

test('an own model gets null from a call that resolved to undefined', async () => {
  const cell: Model<number | null, number | 'get', number | null> = {
    init: () => null,
    step: (state, input, output) =>
      input !== 'get' ? [input] : output === undefined || output === state ? [state] : [],
  }
  const { record, assertLinearizable } = recorder(cell)
  await record('get', () => undefined)
  await record(1, async () => {})
  assertLinearizable()
  await record('get', () => undefined)
  expect(assertLinearizable).toThrow(
    /The operation that cannot be placed is at event 4.*"get" -> null. It met the state 1.*null\.\n/,
  )
  // @ts-expect-error The model has no such output.
  await record('get', () => 'one')
})

type Calls = readonly (readonly [input: unknown, result: unknown])[]
const txn = (...parts: readonly object[]) => ({ parts })

test.each<[string, Model<unknown, unknown, unknown>, Calls, unknown]>([
  [
    'cas-register',
    casRegister,
    [
      [{ f: 'cas', value: [null, 1] }, true],
      [{ f: 'cas', value: [null, 2] }, false],
    ],
    true,
  ],
  [
    'counter',
    objects.counter,
    [
      [read, undefined],
      [{ f: 'increment', key: 'k' }, undefined],
      [read, 1],
    ],
    undefined,
  ],
  [
    'set',
    objects.set,
    [
      [{ f: 'add', key: 'k', value: 1 }, new Set([1])],
      [read, new Set([1])],
    ],
    undefined,
  ],
  [
    'list',
    objects.list,
    [
      [{ f: 'append', key: 'k', value: 1 }, undefined],
      [read, [1]],
    ],
    undefined,
  ],
  [
    'queue',
    objects.queue,
    [
      [{ f: 'dequeue' }, undefined],
      [{ f: 'enqueue', value: 0 }, undefined],
      [{ f: 'dequeue' }, 0],
    ],
    undefined,
  ],
  [
    'mutex',
    objects.mutex,
    [
      [{ f: 'acquire' }, () => {}],
      [{ f: 'release' }, undefined],
      [{ f: 'acquire' }, true],
      [{ f: 'acquire' }, false],
    ],
    () => {},
  ],
  [
    'a mutex that resolves to nothing',
    objects.mutex,
    [
      [{ f: 'acquire' }, undefined],
      [{ f: 'acquire' }, false],
    ],
    undefined,
  ],
  [
    'cache',
    objects.cache,
    [
      [write(1), true],
      [read, undefined],
      [read, 1],
      [{ f: 'delete', key: 'k' }, true],
      [{ f: 'delete', key: 'k' }, false],
      [read, null],
    ],
    1,
  ],
  [
    'versioned-kv',
    objects['versioned-kv'],
    [
      [{ f: 'put', value: 'a', version: 0 }, true],
      [{ f: 'get' }, { value: 'a', version: 1 }],
    ],
    undefined,
  ],
  [
    'transactions',
    objects.transactions,
    [
      [txn({ f: 'w', key: 'x', value: 1 }), undefined],
      [txn({ f: 'r', key: 'x' }), [1]],
    ],
    [undefined],
  ],
])('the calls of %s resolve to their plain results', async (_name, model, calls, wrong) => {
  const run = async (results: readonly unknown[]) => {
    const { record, assertLinearizable } = recorder(model)
    for (const [index, [input]] of calls.entries()) await record(input, () => results[index], { process: 1 })
    assertLinearizable()
  }
  const results = calls.map(([, result]) => result)
  await run(results)
  await expect(run(results.with(-1, wrong))).rejects.toThrow(/^the history is not linearizable/)
})
