import { expect, test } from 'vitest'
import { type Command, decodeCommand, encodeCommand, KvStore } from './store.ts'

test('every change of a key raises its version, also a delete', () => {
  const store = new KvStore()
  const results = (
    [
      { f: 'write', key: 'a', value: 1 },
      { f: 'cas', key: 'a', value: [2, 3] },
      { f: 'cas', key: 'a', value: [1, 'x'] },
      { f: 'append', key: 'a', value: 'y' },
      { f: 'delete', key: 'a' },
      { f: 'cas', key: 'a', value: [null, 5] },
      { f: 'delete', key: 'b' },
      { f: 'append', key: 'b', value: 'z' },
    ] satisfies Command[]
  ).map((command) => store.apply(decodeCommand(encodeCommand(command))))
  expect(results).toEqual([
    { version: 1 },
    { swapped: false, found: 1, version: 1 },
    { swapped: true, version: 2 },
    { version: 3 },
    { version: 4 },
    { swapped: true, version: 5 },
    { version: 1 },
    { version: 2 },
  ])
  expect([store.read('a'), store.read('b'), store.read('c')]).toEqual([
    { value: 5, version: 5 },
    { value: 'z', version: 2 },
    { value: null, version: 0 },
  ])
})

test.each([1, 20, 1000])(
  'a snapshot in chunks of %i characters has the values and versions of the time when it began',
  (length) => {
    const store = new KvStore()
    store.apply({ f: 'write', key: '__proto__', value: 'p' })
    store.apply({ f: 'delete', key: 'gone' })
    store.apply({ f: 'write', key: 'a', value: 1 })
    const copy = new KvStore()
    for (const { data } of store.snapshot(length)) {
      copy.load(data)
      store.apply({ f: 'append', key: 'a', value: 'x' })
      store.apply({ f: 'write', key: 'new', value: 2 })
    }
    const [a, added] = [store.read('a'), store.read('new')]
    expect(['__proto__', 'gone', 'a', 'new'].map((key) => copy.read(key))).toEqual([
      { value: 'p', version: 1 },
      { value: null, version: 1 },
      { value: 1, version: 1 },
      { value: null, version: 0 },
    ])
    expect([a.value, a.version, added.version]).toEqual([
      `1${'x'.repeat(a.version - 1)}`,
      added.version + 1,
      added.version,
    ])
    expect(added.version).toBeGreaterThan(0)
  },
)

test.each([[[]], [[0, 7, 120]], [[3, -4, 5]], [[1, Number.MAX_SAFE_INTEGER, 2]]])(
  'a transaction reads the list %j',
  (items) => {
    const store = new KvStore()
    store.apply({ f: 'txn', key: 's', value: items.map((item) => ['append', 'k', item]) })
    expect(store.apply({ f: 'txn', key: 's', value: [['r', 'k', null]] })).toEqual({ value: [['r', 'k', items]] })
  },
)
