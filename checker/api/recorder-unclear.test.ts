import { expect, test } from 'vitest'
import type { Model } from '../base/model.ts'
import { objects, register } from '../models/index.ts'
import { recorder } from './recorder.ts'

type AnyModel = Model<unknown, unknown, unknown>
type Calls = readonly (readonly [input: unknown, result: unknown])[]

class Handle {
  close() {}
}

const read = { f: 'read' }
const write = (value: number) => ({ f: 'write', value })
const twice = (input: unknown, first: unknown, second: unknown): Calls => [
  [input, first],
  [input, second],
]
const writes = (first: unknown, second: unknown, seen = 1): Calls => [
  [write(1), first],
  [write(2), second],
  [read, seen],
]
const create = { ...write(1), ifExists: false }

async function recorded(model: AnyModel, calls: Calls, strict = false) {
  const result = recorder(model, { strict })
  for (const [input, each] of calls) await result.record(input, () => each)
  return result
}

test.each<[string, AnyModel, Calls]>([
  ['an instance, from a create', objects['conditional-kv'], twice(create, new Handle(), new Handle())],
  ['a status in an object', objects['conditional-kv'], twice(create, { status: 201 }, { status: 412 })],
  ['the value that a create found', objects['conditional-kv'], twice(create, 1, 1)],
  ['a missing tag', objects['conditional-kv'], twice(create, { tag: 'a' }, { tag: undefined })],
  ['nothing, from a try-lock', objects.mutex, twice({ f: 'acquire' }, () => {}, undefined)],
  ['nothing, from a put', objects['versioned-kv'], twice({ f: 'put', value: 1, version: 0 }, true, undefined)],
  ['an instance, from a write', register, writes(new Handle(), new Handle())],
  ['a bare status', register, writes(200, 503)],
  ['null', objects.cache, writes('OK', null)],
])('a system that refuses with %s is not accused', async (_name, model, calls) => {
  const { assertLinearizable, operations } = await recorded(model, calls)
  for (const each of [assertLinearizable, operations]) expect(each).toThrow(/^the verdict depends on results/)
})

test('an unclear result on which no verdict depends gives a note, and fails a strict test', async () => {
  const seeing = (seen: number, strict = false) => recorded(register, writes(new Handle(), new Handle(), seen), strict)
  expect((await seeing(2)).assertLinearizable().notes).toEqual([expect.stringContaining('an instance of Handle')])
  expect((await seeing(2, true)).assertLinearizable).toThrow('2 results may mean a success or a failure')
  expect((await seeing(3)).assertLinearizable).toThrow(/^the history is not linearizable/)
})

const store = new Handle()

test.each<[string, unknown, unknown]>([
  ['the store', store, store],
  ['maps', new Map(), new Map()],
  ['successful responses', new Response(), new Response()],
  ['their values', 1, 2],
  ['null', null, null],
  ['versions', { version: 1 }, { version: 2 }],
])('writes that resolve to %s have succeeded', async (_name, first, second) => {
  expect((await recorded(register, writes(first, second, 2), true)).assertLinearizable().verdict).toBe('valid')
  expect((await recorded(register, writes(first, second))).assertLinearizable).toThrow(/^the history is not linear/)
})
