import { expect, test } from 'vitest'
import { noFacts } from '../probe/facts.ts'
import { frameOf, frameReader } from './frames.ts'

test('a reader returns each message with its last byte, also if the header is split', () => {
  const read = frameReader()
  for (const message of [{ refusal: 'the first one' }, { result: noFacts, isLast: false }]) {
    const results = [...frameOf(message)].map((byte) => read(Uint8Array.of(byte)))
    expect([results.pop(), results.flat()]).toEqual([[message], []])
  }
})

test('a notice and its response may share a chunk', () => {
  const messages = [{ failure: 'early' }, { result: noFacts, isLast: false }]
  expect(frameReader()(Buffer.concat(messages.map(frameOf)))).toEqual(messages)
})
