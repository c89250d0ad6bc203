/** Tests that the guesses save work. `search.test.ts` and `mutations.test.ts` test that they change no verdict. */
import { expect, test } from 'vitest'
import type { Model } from '../../base/model.ts'
import type { Operation } from '../../base/operation.ts'
import { search } from './search.ts'
import { stackObject, type TextInput, textObject } from './test-objects.fixture.ts'

const numbers = Array.from({ length: 20 }, (_, number) => number)
const shuffled = numbers.map((number) => (7 * number + 3) % 20)
const tokenOf = (number: number) => `<${number}>`
const read: TextInput = { f: 'read', value: '' }

function operation<I, O>(input: I, output: O | undefined, call: number, end: number): Operation<I, O> {
  return { id: 0, process: 0, input, output, call, return: end }
}

function verdictWithin<S, I, O>(budget: number, model: Model<S, I, O>, operations: readonly Operation<I, O>[]) {
  return search(model, operations, { budget, isOver: () => false }).verdict
}

test.each<[string, (value: string) => string | undefined, number]>([
  ['return nothing', () => '', 1],
  ['return their value', (value) => value, 1],
  ['return a status', () => 'OK', 1],
  ['timed out', () => undefined, Number.POSITIVE_INFINITY],
])('a read shows the order of twenty concurrent appends that %s', (_, outputOf, end) => {
  const appends = numbers
    .map(tokenOf)
    .map((value) => operation({ f: 'append', value } as const, outputOf(value), 0, end))
  const last = operation(read, shuffled.map(tokenOf).join(''), 2, 3)
  expect(verdictWithin(30, textObject.model, [...appends, last])).toBe('valid')
})

test('a list in a field of the output shows the order, too', () => {
  const pushes = numbers.map((number) => operation(number, { items: [] }, 0, 1))
  const last = operation('read' as const, { items: shuffled }, 2, 3)
  expect(verdictWithin(30, stackObject.model, [...pushes, last])).toBe('valid')
})

test('appends that no read shows are tried before the write that replaces them', () => {
  const appends = numbers.map((number) => operation({ f: 'append', value: tokenOf(number) } as const, '', 4, 9))
  const writes = [
    operation({ f: 'write', value: 'a' } as const, '', 0, 1),
    operation({ f: 'write', value: 'new' } as const, '', 4, 5),
  ]
  const reads = [operation(read, 'a', 2, 3), operation(read, 'new', 10, 11)]
  expect(verdictWithin(30, textObject.model, [...writes, ...appends, ...reads])).toBe('valid')
})
