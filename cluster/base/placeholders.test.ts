import { expect, test } from 'vitest'
import { extract } from './placeholders.ts'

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
