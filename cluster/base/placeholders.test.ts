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

test.each([
  ['Value: 973', 'Value: *', 973],
  ['Value: 7003xz', 'Value: *', '7003xz'],
  ['Value: null', 'Value: *', null],
  ['k1=973\n', '{key}=*\n', 973],
  ['not the leader', 'Value: *', 'not the leader'],
  ['ab', 'ab*b', 'ab'],
])('the filter match reads %j with the pattern %j as %j', (text, pattern, expected) => {
  expect(extract({ text }, `text|match:${pattern}`, { key: 'k1' })).toEqual(expected)
})

test('the pattern of the filter match needs one star', () => {
  expect(() => extract('Value: 1', '|match:Value:')).toThrow('expected one *')
})
