import { expect, test } from 'vitest'
import type { Rejection } from '../../interfaces/wire.ts'
import { listening, type Write } from './decode.fixture.ts'
import { preface } from './http2.ts'
import { decodingTap } from './tap.ts'

const body = JSON.stringify({ data: 'x'.repeat(989) })
const post = `POST /append HTTP/1.1\r\ncontent-length: 1000\r\n\r\n${body}`
const response = (status: number): Write => ['n2', `HTTP/1.1 ${status} X\r\ncontent-length: 2\r\n\r\n{}`]

function frame(type: number, flags: number, stream: number, payload: readonly number[] = []): Buffer {
  return Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, stream, ...payload])
}

function headers(flags: number, fields: Record<string, string>): Buffer {
  const all = Object.entries({ ...fields, 'content-type': 'application/grpc' })
  return frame(
    1,
    flags,
    1,
    all.flatMap((pair) => [0, ...pair.flatMap((text) => [text.length, ...Buffer.from(text)])]),
  )
}

/** The server responds when it has read only the length of a message of 5 MiB. */
const grpc = (status: number): Write[] => [
  ['n1', preface],
  ['n1', headers(4, { ':method': 'POST', ':path': '/Raft/Append' })],
  ['n1', frame(0, 0, 1, [0, 0, 0x50, 0, 0, 1])],
  ['n2', frame(4, 0, 0)],
  ['n2', headers(5, { ':status': '200', 'grpc-status': String(status) })],
]
const tooLarge = { status: { protocol: 'http', code: 413 }, bytes: 1000, path: '/append' } as const

test.each<[string, Write[], string, Partial<Rejection>[]]>([
  ['a success', [['n1', post], response(200)], 'n2', []],
  ['an error', [['n1', post], response(413)], 'n2', [{ ...tooLarge, requestId: 0 }]],
  ['an error before the end of the request', [['n1', post.slice(0, 200)], response(413)], 'n2', [tooLarge]],
  ['a close by the receiver', [['n1', `${body}\n{"a":1}\n`]], 'n2', [{ bytes: 1000, requestId: 0 }]],
  ['a close within a message', [['n1', body.slice(0, 600)]], 'n2', [{ bytes: 600, isCutShort: true }]],
  ['a close by the sender', [['n1', post]], 'n1', []],
  ['a close of an unknown protocol', [['n1', 'x'.repeat(600)]], 'n2', []],
  ['an error of gRPC', grpc(8), 'n2', [{ status: { protocol: 'grpc', code: 8 }, bytes: 5 * 2 ** 20 }]],
  ['a success of gRPC', grpc(0), 'n1', []],
])('the rejections of %s', (_name, writes, closer, expected) => {
  const seen: Rejection[] = []
  const connection = decodingTap({ ...listening().listener, rejected: (each) => seen.push(each) }).open('n1', 'n2', 0)
  for (const [sender, bytes] of writes) connection.sent(sender, Buffer.from(bytes), 0)
  connection.ended?.(closer, 1)
  connection.close(2)
  expect(seen).toMatchObject(expected)
})
