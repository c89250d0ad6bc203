/** Reads Go's `net/rpc`. Each message is two values of gob: a header with the method and a number, and the body. */
import { isObject } from '../../../base/schema.ts'
import { addExchange, type Direction, type Exchange, type RpcFormat } from '../reading/frame.ts'
import { type Reading, Undecodable } from '../reading/input.ts'
import { GobReader } from './gob.ts'

const lineBytesAtMost = 1024

export const netRpc: RpcFormat = {
  // A length, the id of a new type, and the start of a struct with the name `Request`.
  // biome-ignore lint/suspicious/noControlCharactersInRegex: The format is binary.
  start: /^.(?:\x7f|\xff.|\xfe..)\x03\x01\x01\x07Requ/s,
  readRequests: readCalls,
  readResponses: readCalls,
}

/** `rpc.DialHTTP` first exchanges one line in each direction. */
export const netRpcOverHttp: RpcFormat = {
  start: /^CONNECT \//,
  *readRequests(direction) {
    const [, path] = (yield* direction.input.textUntil('\n\n', lineBytesAtMost)).split(' ')
    yield* readCalls(direction, `connect: ${path}`)
  },
  *readResponses(direction) {
    const line = yield* direction.input.textUntil('\n', lineBytesAtMost)
    // The client closes the connection after any other response.
    yield* direction.input.discard(/^HTTP\/1\.[01] 200 /.test(line) ? 1 : Number.POSITIVE_INFINITY)
    yield* readCalls(direction)
  },
}

function* readCalls(direction: Direction, headers = ''): Reading {
  const { boundary, emit, exchanges, input, isFromOpener } = direction
  for (const gob = new GobReader(input); ; boundary()) {
    const header = yield* gob.read()
    if (!isObject(header) || typeof header.ServiceMethod !== 'string' || typeof header.Seq !== 'number')
      throw new Undecodable('they use gob, but not as net/rpc does')
    const body = yield* gob.read()
    if (isFromOpener) addExchange(direction, header.Seq, callOf(header.ServiceMethod, headers))
    const exchange = exchanges.get(header.Seq)
    if (!isFromOpener) exchanges.delete(header.Seq)
    // The caller gets no reply with an error.
    if (!header.Error) emit({ decoded: { body }, size: gob.heldBytes, readableAt: input.offset, exchange })
  }
}

/** `Service.Method` gets the path that it would have in gRPC. */
function callOf(name: string, headers: string): Exchange {
  if (name.length > lineBytesAtMost) throw new Undecodable('the name of a method is too long', 'too-large')
  return { method: '', path: `/${name.replace(/\.(?=[^.]*$)/, '/')}`, headers, requestCount: 0 }
}
