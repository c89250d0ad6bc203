import { Writable } from 'node:stream'
import { expect, test } from 'vitest'
import { guardStream } from './streams.ts'

function printed(chunks: readonly (string | Uint8Array)[]): string {
  let text = ''
  const stream = new Writable({
    write(chunk, _encoding, done) {
      text += chunk
      done()
    },
  })
  guardStream(stream)
  for (const chunk of chunks) stream.write(chunk)
  return text
}

test('a workflow command is escaped, however the output is split', () => {
  const [log, escaped] = ['é\n\u3000::error::a ##[group]b\n', 'é\n\u3000:\\u003aerror::a ##\\u005bgroup]b\n']
  expect(printed([log])).toBe(escaped)
  const bytes = Buffer.from(log)
  for (let at = 1; at < bytes.length; at++) {
    const text = printed([bytes.subarray(0, at), bytes.subarray(at, at + 1), bytes.subarray(at + 1)])
    expect(text.replace('error:\\u003a', 'error::')).toBe(escaped)
  }
})
