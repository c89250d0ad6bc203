import { afterEach, expect, test, vi } from 'vitest'
import { objects, register } from '../models/index.ts'
import { type RecorderOptions, recorder } from './recorder.ts'

afterEach(() => void vi.useRealTimers())

const read = { f: 'read' } as const
const write = { f: 'write', value: 1 } as const
const nothing = () => {}
const hang = () => new Promise(nothing)
const reject = () => Promise.reject(new Error('torn'))
const sleep = () => new Promise((resolve) => setTimeout(resolve, 50))

/** Records a write, a read and one more write, whose error the test catches. */
async function endingWith(last: () => unknown, options: RecorderOptions<unknown>) {
  vi.useFakeTimers()
  const { record, assertLinearizable } = recorder(register, options)
  await record(write, nothing)
  await record(read, () => 1)
  record(write, last).catch(nothing)
  await vi.runAllTimersAsync()
  return assertLinearizable
}

test.each([
  ['had no response yet', hang, {}, { completed: 2, threw: 0, open: 1 }],
  ['timed out', hang, { timeoutMs: 10 }, { completed: 2, threw: 0, open: 1 }],
  ['timed out', sleep, { timeoutMs: 10 }, { completed: 3, threw: 0, open: 0 }],
  ['threw', reject, {}, { completed: 2, threw: 1, open: 0 }],
])('a call that %s is counted, and fails a strict test', async (what, last, options, calls) => {
  const message = expect.stringContaining(`1 of 3 calls ${what}, first { f: 'write', value: 1 } at event 4`)
  expect((await endingWith(last, options))()).toMatchObject({ verdict: 'valid', calls, notes: [message] })
  for (const strict of [true, { isExpected: () => false }])
    expect(await endingWith(last, { ...options, strict })).toThrow(expect.objectContaining({ message, calls }))
})

test('a strict test allows the errors that it names, but no open call', async () => {
  const strict = { isExpected: () => true }
  const passing = [
    await endingWith(sleep, { strict: true }),
    await endingWith(reject, { strict: true, isFailure: () => true }),
    await endingWith(reject, { strict }),
    await endingWith(hang, { strict, timeoutMs: 10 }),
  ]
  for (const assertLinearizable of passing) expect(assertLinearizable().notes).toBeUndefined()
  expect(await endingWith(hang, { strict })).toThrow('lacks an await')
  // @ts-expect-error The function must be a field.
  expect(() => recorder(register, { strict: () => true })).toThrow('strict is a function')
})

test('a client that was between two calls at the assertion fails with its next one', async () => {
  const { record, assertLinearizable } = recorder(register, { strict: true })
  await record(write, nothing)
  const forgotten = record(read, () => 1).then(() => record(read, () => 'garbage'))
  assertLinearizable()
  await expect(forgotten).rejects.toThrow('after the assertion')
})

test('a strict test needs a call that shows the state', async () => {
  const { record, assertLinearizable } = recorder(objects.cache, { strict: true })
  await record(write, nothing)
  expect(assertLinearizable).toThrow('no call showed the state')
  await record(read, nothing)
  expect(assertLinearizable).toThrow('no call showed the state')
  await record(read, () => 1)
  assertLinearizable()

  const counter = recorder(objects.counter, { strict: true })
  await counter.record({ f: 'increment' }, () => 1)
  counter.assertLinearizable()
})

test('a read that found nothing shows the state only if its key was changed', async () => {
  const { record, assertLinearizable } = recorder(objects['conditional-kv'], { strict: true })
  await record({ ...write, key: 'a' }, nothing)
  await record({ ...read, key: 'b' }, nothing)
  expect(assertLinearizable).toThrow('no call showed the state')
  await record({ f: 'delete', key: 'a' }, nothing)
  await record({ ...read, key: 'a' }, nothing)
  assertLinearizable()
})
