import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import type { LinkWeather } from '../../interfaces/controls.ts'
import { RaftReader } from '../raft/reader.ts'
import { append, post } from './fixtures/requests.ts'
import { RequestWeather } from './request-weather.ts'

const always: LinkWeather = { lossPercent: 0, duplicatePercent: 100, reorderPercent: 100, delayMs: [0, 0] }

function through(chunks: readonly string[], weather: LinkWeather | undefined) {
  const link = { weather, requestCounts: { held: 0, duplicated: 0 } }
  const requests = new RequestWeather(link, new RaftReader(), seededRandom(1))
  const actions = chunks.map((chunk) => requests.take(Buffer.from(chunk)))
  const copies = actions.flatMap((action) => action.copies.map(({ bytes }) => String(bytes)))
  return { copies, areHeld: actions.map(({ holdMs }) => holdMs > 0), counts: link.requestCounts }
}

test.each([1, 7, 100, 10_000])('a copy is the whole request, if the stream comes in chunks of %i bytes', (size) => {
  const requests = [append(1), append(2), append(3)]
  const { copies, counts } = through(requests.join('').match(new RegExp(`.{1,${size}}`, 'gs')) ?? [], always)
  expect([copies, counts]).toEqual([requests, { held: 3, duplicated: 3 }])
})

test('only the bytes that complete a request are held back', () => {
  expect(through([append(1).slice(0, 80), append(1).slice(80)], always).areHeld).toEqual([false, true])
})

test.each([
  ['a forwarded write', post('/append', { key: 'k', value: 1, term: 1 })],
  ['a request for a vote', post('/vote', { term: 2, candidateId: 1, lastLogIndex: 0, lastLogTerm: 0 })],
  ['an AppendEntries in a stream of JSON', `${append(1).split('\r\n\r\n')[1]}\n`],
  ['a binary body', 'POST /append HTTP/1.1\r\ncontent-length: 2\r\n\r\n\0\x01'],
  ['a request of two megabytes', append(1, 'x'.repeat(2 ** 21))],
])('%s is held back, but never duplicated', (_what, request) => {
  expect(through([request], always).counts).toEqual({ held: 1, duplicated: 0 })
})

test('nothing happens without weather, or to an unknown format', () => {
  const untouched = { copies: [], areHeld: [false], counts: { held: 0, duplicated: 0 } }
  expect([through([append(1)], undefined), through(['*1\r\n$4\r\nPING\r\n'], always)]).toEqual([untouched, untouched])
})
