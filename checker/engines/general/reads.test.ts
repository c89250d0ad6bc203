/** Tests that the guesses save work. `search.test.ts` and `mutations.test.ts` test that they change no verdict. */
import { expect, test } from 'vitest'
import type { Model } from '../../base/model.ts'
import type { Operation } from '../../base/operation.ts'
import { search } from './search.ts'
import { mirroredTextObject, stackObject, type TextInput, textObject } from './test-objects.fixture.ts'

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

test('a string may grow at its start', () => {
  const appends = numbers.map((number) => operation({ f: 'append', value: tokenOf(number) } as const, '', 0, 1))
  const last = operation(read, shuffled.map(tokenOf).join(''), 2, 3)
  expect(verdictWithin(30, mirroredTextObject.model, [...appends, last])).toBe('valid')
})

test.for([
  { newest: 'first', isReadInReverse: false, readCount: 1, budget: 30 },
  { newest: 'first', isReadInReverse: false, readCount: 2, budget: 30 },
  { newest: 'first', isReadInReverse: true, readCount: 2, budget: 30 },
  { newest: 'last', isReadInReverse: true, readCount: 2, budget: 30 },
  // Only a later walk takes a single read in reverse.
  { newest: 'first', isReadInReverse: true, readCount: 1, budget: 40_000 },
  { newest: 'last', isReadInReverse: true, readCount: 1, budget: 40_000 },
])('reads show the order of a list: %o', { tags: ['slow'] }, ({ newest, isReadInReverse, readCount, budget }) => {
  const added = (list: readonly number[], item: number) => (newest === 'first' ? [item, ...list] : [...list, item])
  const shown = (list: readonly number[]) => (isReadInReverse ? list.toReversed() : list)
  const model: Model<readonly number[], number | 'read', readonly number[]> = {
    init: () => [],
    step: (list, input, output) =>
      input !== 'read' ? [added(list, input)] : `${output}` === `${shown(list)}` ? [list] : [],
  }
  const readOf = (count: number, call: number) =>
    operation('read' as const, shown(shuffled.slice(0, count).reduce(added, [])), call, call + 1)
  const posts = numbers.map((number) => operation(number, [], 0, 5))
  const reads = [readOf(10, 2), readOf(20, 6)].slice(-readCount)
  expect(verdictWithin(budget, model, [...posts, ...reads])).toBe('valid')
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
