import { expect, test } from 'vitest'
import { quoteOf } from './quote.ts'

test('a quoted message hides a field with the name of a secret, as the stored message does', () => {
  const message = { id: 0, from: 'n1', to: 'n2', sentUs: 0, openedUs: 0, body: { term: 1, authToken: 'hunter2' } }
  expect(quoteOf(message).text).toBe('{"term":1,"authToken":"PASSWORD"}')
})
