import { expect, test } from 'vitest'
import { contextOf, extract, fill } from './placeholders.ts'

const response = { messages: [{ at: 3, body: { text: 'Nw==' } }, { at: 5 }], none: null }

test.each([
  ['messages.at', [3, 5]],
  [
    'messages.[at, body.text|unbase64|unjson]',
    [
      [3, 7],
      [5, null],
    ],
  ],
  ['messages.0.[at,body.text]', [3, 'Nw==']],
  ['[none,messages.1.at]', [null, 5]],
  ['none.[at,body]', null],
  ['absent.[at,body]', undefined],
])('the path %s leads to %j', (path, expected) => {
  expect(extract(response, path)).toEqual(expected)
})

test('a context has the placeholders of its node and of the request, and suggests both', () => {
  const context = contextOf({ address: 'a:1' }, { key: 'k' })
  expect(fill('{address}/{key}', context)).toBe('a:1/k')
  expect(() => fill('{adress}', context)).toThrow('did you mean {address}?')
  expect(() => fill('{peers}', context)).toThrow('{peers} is unknown; see docs/definitions.md#placeholders')
  expect(() => fill('{keys}', context)).toThrow('did you mean {key}?')
})
