/** Tests which values the general search treats as equal. */
import { expect, test } from 'vitest'
import { hashOfData, isSameData } from './plain-data.ts'

class Point {
  readonly x = 1
}

const point = new Point()
const method = () => 1
const symbol = Symbol('a')

test.each<[string, unknown, unknown]>([
  ['the same string', 'ab', `a${'b'.slice(0)}`],
  ['zero and minus zero', 0, -0],
  ['not a number', Number.NaN, Number.NaN],
  ['fractions', [0.1, Number.NaN], [0.1, Number.NaN]],
  ['large integers', 10n ** 30n, 10n ** 30n],
  ['fields in another order', { a: 1, b: { c: [1], d: 2 } }, { b: { d: 2, c: [1] }, a: 1 }],
  ['an object without a prototype', { a: 1 }, Object.assign(Object.create(null), { a: 1 })],
  ['nested lists', [1, [2, []], {}], [1, [2, []], {}]],
  ['the same instance', [point, method, symbol], [point, method, symbol]],
])('%s: equal values', (_, a, b) => {
  expect(isSameData(a, b)).toBe(true)
  expect(hashOfData(a)).toBe(hashOfData(b))
})

test('different values are not the same, and their hashes do not change', () => {
  const different: unknown[] = [
    1,
    '1',
    1n,
    1.5,
    2 ** 32 + 1,
    Number.NaN,
    true,
    'true',
    null,
    undefined,
    'null',
    '',
    [],
    {},
    [[]],
    [undefined],
    [null],
    [1, 2],
    [2, 1],
    [[1], 2],
    [1, [2]],
    { 0: 1, 1: 2 },
    { a: 1 },
    { a: '1' },
    { b: 1 },
    { a: 1, b: undefined },
    { a: { b: 1 } },
    { a: undefined },
    { b: undefined },
    ['a', 1],
    point,
    new Point(),
    method,
    () => 1,
    symbol,
    Symbol('a'),
    new Date(0),
    new Date(0),
  ]
  for (const a of different) expect(different.filter((b) => isSameData(a, b))).toEqual([a])
  expect(different.map(hashOfData)).toEqual(different.map(hashOfData))
})
