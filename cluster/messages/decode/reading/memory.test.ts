import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { listening } from '../decode.fixture.ts'
import { bytes, chunk, chunked, etcdRequest, gob, uint64 } from '../go/encode.fixture.ts'
import { preface } from '../http2.ts'
import { decodingTap } from '../tap.ts'
import { DecoderMemory } from './memory.ts'

/** Five such strings fit into the limit, and twelve do not. */
const large = 'a'.repeat(100_000)
const json = JSON.stringify({ large })
const tooMuch = { why: 'too-large', detail: 'the open connections held more than 1 MB of messages' }

function smallTap() {
  const heard = listening()
  const tap = decodingTap(heard.listener, {}, undefined, new DecoderMemory(2 ** 20))
  const send = (sent: Buffer, { from = 'n1', isDelivered = true, timeUs = 0 } = {}) => {
    const connection = tap.open(from, 'n2', 0)
    connection.sent(from, sent, timeUs)
    if (isDelivered) connection.delivered(from, sent.length, timeUs)
    return connection
  }
  return { ...heard, send }
}

function post(body: Buffer, headers = ''): Buffer {
  return bytes(`POST / HTTP/1.1\r\n${headers}Content-Length: ${body.length}\r\n\r\n`, body)
}

function frame(type: number, flags: number, id: number, payload: Buffer): Buffer {
  return bytes(uint64(payload.length).subarray(5), Buffer.of(type, flags), uint64(id).subarray(4), payload)
}

const openStream = (id: number) => bytes(frame(1, 4, id, Buffer.of(0x83, 0x84)), frame(0, 0, id, bytes(large)))
const webSocket = 'GET / HTTP/1.1\r\nUpgrade: websocket\r\n\r\n'
/** Each byte becomes a value. */
const ones = Array(3_000).fill(1)

test.each<[string, Buffer]>([
  ['an unfinished line', bytes(json.slice(0, -1))],
  ['an unfinished body', post(bytes(json)).subarray(0, -1)],
  ['unfinished chunks', bytes(`POST / HTTP/1.1\r\n${chunked}`, chunk(bytes(large)))],
  ['an unfinished body of etcd', bytes(etcdRequest('POST /raft', chunked), chunk(bytes(large)))],
  ['an open stream of HTTP/2', bytes(preface, openStream(1))],
  ['unfinished headers of HTTP/2', bytes(preface, frame(1, 0, 1, bytes(large)))],
  ['a fragment of a WebSocket', bytes(webSocket, Buffer.of(1, 127), uint64(large.length), large)],
  ['many values of MessagePack', bytes([3, 0x81, 0xa4], 'Data', [0xdc, 0xff, 0xff], ones)],
  ['many values of gob', gob({ ServiceMethod: 'Raft.Vote', Seq: 1 }, { ones })],
  ['a compressed request', post(gzipSync(json), 'Content-Encoding: gzip\r\n')],
  ['a first message', bytes(json, '{}')],
])('%s counts toward the limit of all connections, until its connection is closed', (_, sent) => {
  const { gaps, send } = smallTap()
  for (let count = 0; count < 12; count++) send(sent).close(0)
  for (let count = 0; count < 5; count++) send(sent)
  expect(gaps).toEqual([])
  for (let count = 5; count < 12; count++) send(sent)
  expect(gaps).toMatchObject([tooMuch])
})

const twelve = (part: (at: number) => Buffer): Buffer => bytes(...Array.from({ length: 12 }, (_, at) => part(at)))

test.each<[string, Buffer, boolean]>([
  [
    'streams',
    bytes(
      preface,
      twelve((at) => openStream(2 * at + 1)),
    ),
    true,
  ],
  ['undelivered messages', twelve(() => bytes(json)), false],
  ['unanswered requests', twelve(() => post(gzipSync(json), 'Content-Encoding: gzip\r\n')), true],
])('the %s of one connection count together', (_, sent, isDelivered) => {
  const { gaps, send } = smallTap()
  send(sent, { isDelivered })
  expect(gaps).toMatchObject([tooMuch])
})

test('delivered messages and a batch of small ones do not reach the limit', () => {
  const { gaps, send } = smallTap()
  const connection = send(bytes(json))
  const batch = bytes(JSON.stringify(Array(200).fill({ term: 1, success: true })))
  for (const sent of [...Array(12).fill(bytes(json)), batch]) {
    connection.sent('n1', sent, 0)
    connection.delivered('n1', sent.length, 0)
  }
  expect(gaps).toEqual([])
})

test('the largest holder is given up at the time of the excess, and the others are still decoded', () => {
  const { gaps, messages, send } = smallTap()
  const largest = send(bytes(`["${large.repeat(10)}`), { from: 'n3' })
  const other = send(bytes(`["${large}`), { timeUs: 7 })
  largest.sent('n3', bytes('"]'), 8)
  other.sent('n1', bytes('"]'), 8)
  expect(gaps).toEqual([{ ...tooMuch, from: 'n3', to: 'n2', timeUs: 7 }])
  expect(messages).toEqual([{ from: 'n1', body: [large] }])
})
