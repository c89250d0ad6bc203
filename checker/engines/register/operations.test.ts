import { describe, expect, test } from 'vitest'
import type { KvInput } from '../../base/history/kv-operations.ts'
import type { Operation } from '../../base/operation.ts'
import { appendKv, casRegister, type KvModel, type KvOutput, withInitial } from '../../models/index.ts'
import { check } from '../check/check.ts'
import { infinity, none, registerHistory } from './operations.ts'

const never = Number.POSITIVE_INFINITY
const cas = (from: number | null, to: number | null): KvInput => ({ f: 'cas', value: [from, to] })

function operation(
  id: number,
  call: number,
  end: number,
  input: KvInput,
  output?: KvOutput,
): Operation<KvInput, KvOutput> {
  return { id, process: id, input, output, call, return: end }
}

/** Rows of meets, refuses, puts, call, return, operation. */
function rows(operations: Operation<KvInput, KvOutput>[], model: KvModel = casRegister) {
  return registerHistory(model, operations)?.operations.map(({ meets, refuses, puts, call, return: end, ...each }) => {
    return [meets, refuses, puts, call, end, each.operation]
  })
}

describe('translation of one operation', () => {
  // The initial value has the id 0. The other values get 1 and 2, in the order in which they occur.
  const returned: [string, KvInput, KvOutput, number[] | undefined][] = [
    ['a read', { f: 'read' }, { value: 5 }, [1, none, none]],
    ['a read of the initial value', { f: 'read' }, { value: null }, [0, none, none]],
    ['a read without a value observes nothing', { f: 'read' }, {}, [none, none, none]],
    ['a write', { f: 'write', value: 5 }, {}, [none, none, 1]],
    ['a delete is a write of null', { f: 'delete' }, {}, [none, none, 0]],
    ['a compare-and-set that swapped', cas(5, 6), { swapped: true }, [1, none, 2]],
    ['a compare-and-set that wrote the value it found is a read', cas(5, 5), { swapped: true }, [1, none, none]],
    [
      'a failed compare-and-set whose answer has the actual value is a read',
      cas(5, 6),
      { swapped: false, found: 6 },
      [1, none, none],
    ],
    ['a failed compare-and-set without the actual value', cas(5, 6), { swapped: false }, [none, 1, none]],
    [
      'a compare-and-set that failed although it found the expected value',
      cas(5, 6),
      { swapped: false, found: 5 },
      [1, 1, none],
    ],
  ]
  test.each(returned)('%s', (_, input, output, expected) => {
    const row = expected && [...expected, 0, 1, 0]
    expect(rows([operation(0, 3, 4, input, output)])).toEqual(row === undefined ? [] : [row])
  })

  const pending: [string, KvInput, number[] | undefined][] = [
    ['a write', { f: 'write', value: 5 }, [none, none, 1]],
    ['a delete', { f: 'delete' }, [none, none, 0]],
    ['a compare-and-set', cas(5, 6), [1, none, 2]],
    ['a compare-and-set that would write the value it expects is left out', cas(5, 5), undefined],
    ['a read is left out', { f: 'read' }, undefined],
  ]
  test.each(pending)('pending: %s', (_, input, expected) => {
    const row = expected && [...expected, 0, infinity, 0]
    expect(rows([operation(0, 3, never, input)])).toEqual(row === undefined ? [] : [row])
  })

  test('pending, although its answer is known: a compare-and-set that changes nothing is left out', () => {
    expect(rows([operation(0, 3, never, cas(5, 5), { swapped: true })])).toEqual([])
    expect(rows([operation(0, 3, never, cas(5, 6), { swapped: false })])).toEqual([])
  })
})

test('positions follow time in any order of operations, with calls before returns at the same timestamp', () => {
  const write = (id: number, call: number, end: number) => operation(id, call, end, { f: 'write', value: id })
  expect(rows([write(2, 5, 9), write(1, 0.5, 5), write(3, 7, never), write(0, -2, 0.5)])).toEqual([
    [none, none, 4, 0, 2, 3],
    [none, none, 2, 1, 4, 1],
    [none, none, 1, 3, 6, 0],
    [none, none, 3, 5, infinity, 2],
  ])
})

test('values get the same id exactly if they are equal by ===', () => {
  const values = [0, '0', false, null, -0, 1, '1', true, 1.5, -1, 2 ** 40, 2 ** 40]
  const reads = values.map((value, i) => operation(i, i, i, { f: 'read' }, { value }))
  const history = registerHistory(withInitial(casRegister, 0), reads)
  expect(history?.values).toBe(10)
  expect(history?.operations.map(({ meets }) => meets)).toEqual([0, 1, 2, 3, 0, 4, 5, 6, 7, 8, 9, 9])
})

const others: [string, Operation<KvInput, KvOutput>][] = [
  ['with a version', operation(0, 0, 1, { f: 'write', value: 1 }, { version: 1 })],
  ['with an append', operation(0, 0, 1, { f: 'append', value: 'a' }, {})],
  ['with a compare-and-set that returned without a result', operation(0, 0, 1, cas(1, 2), {})],
  ['with NaN', operation(0, 0, 1, { f: 'read' }, { value: Number.NaN })],
  ['that return before they are called', operation(0, 2, 1, { f: 'write', value: 1 }, {})],
]
test.each(others)('operations %s are not translated', (_, other) => {
  const model = other.input.f === 'append' ? appendKv : casRegister
  expect(registerHistory(model, [other])).toBeUndefined()
})

test('an operation that the model does not support throws an error', () => {
  expect(() => check(appendKv, [operation(0, 0, 1, cas(1, 2), { swapped: true })])).toThrow('but not cas')
})
