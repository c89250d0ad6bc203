/** The bounds of a counter against brute force. */
import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import type { Operation } from '../../base/operation.ts'
import { type CounterInput, type CounterOutput, counter } from '../../models/counter.ts'
import { chances } from '../../tests/chances.fixture.ts'
import { check } from '../check/check.ts'
import { isLegal, randomHistory, type TestObject } from '../general/test-objects.fixture.ts'
import { decideBounds } from './counter-bounds.ts'

const counterObject: TestObject<number, CounterInput, CounterOutput> = {
  model: { ...counter, init: () => 2 },
  input: (below) => (below(3) === 0 ? { f: 'read' } : { f: 'add', value: below(8) - 3 }),
  answer: ({ f }, _before, after, isDamaged, below) =>
    f === 'add' && below(2) === 0 ? null : after + (isDamaged ? below(7) - 3 : 0),
}

test('a history with a sum out of bounds is illegal, and so is its core', () => {
  const below = chances(1)
  let found = 0
  for (let round = 0; round < caseCount(4000); round++) {
    const operations = randomHistory(counterObject, below, { most: 8, span: 14 })
    const core = decideBounds(2, operations)?.core?.map((index) => operations[index]!)
    if (core === undefined) continue
    found++
    expect([round, isLegal(counterObject.model, operations), isLegal(counterObject.model, core)]).toEqual([
      round,
      false,
      false,
    ])
  }
  expect(found).toBeGreaterThan(caseCount(500))
})

type CounterOperation = Operation<CounterInput, CounterOutput>

function add(id: number, value: number, end: number): CounterOperation {
  const output = end === Number.POSITIVE_INFINITY ? undefined : null
  return { id, process: id, input: { f: 'add', value }, output, call: 0, return: end }
}

const read = (output: number): CounterOperation => ({
  id: 99,
  process: 99,
  input: { f: 'read' },
  output,
  call: 2,
  return: 3,
})

test('a read below the acknowledged adds is illegal without a search among forty pending ones', () => {
  const pending = Array.from({ length: 40 }, (_, id) => add(id, 1 + id, Number.POSITIVE_INFINITY))
  expect(check(counter, [...pending, add(40, 1000, 1), read(500)])).toMatchObject({ verdict: 'illegal', explored: 0 })
})

test('amounts whose sum depends on their order are left to the search', () => {
  const adds = [add(0, 2 ** 53, 1), add(1, 1, 1), add(2, 1, 1)]
  expect(decideBounds(0, [...adds, read(2 ** 53 + 2)])).toBeUndefined()
})
