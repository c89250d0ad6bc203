/** Recognizes the transport of a stream by its first bytes, and finds the messages in it. */
import type { Decoded } from '../../interfaces/message-formats.ts'
import { etcdReaderOf } from './go/etcd.ts'
import { hashicorpRaft, hashicorpRaftOnSharedPort } from './go/hashicorp.ts'
import { netRpc, netRpcOverHttp } from './go/net-rpc.ts'
import { readRequests, readResponses } from './http.ts'
import { preface, readHttp2 } from './http2.ts'
import { type LengthPrefix, lengthPrefixes, readJson, readLengthPrefixed } from './json.ts'
import type { BodyHead, Direction, Exchange, Frame, RpcFormat, StreamReader } from './reading/frame.ts'
import { checkSize, Input, OtherProtocol, type Reading, Undecodable } from './reading/input.ts'
import type { DecoderMemory, Holder } from './reading/memory.ts'
import { readWebSocket } from './websocket.ts'

/** `custom` is the format of the definition's `decode`. */
export type Transport = 'http' | 'websocket' | 'http2' | 'json' | 'length-prefixed' | 'rpc' | 'custom'

export interface FramingOptions {
  /** Whether the sender has opened the connection. */
  readonly isFromOpener: boolean
  /** The other direction of the connection, if it was created first. Responses need it to find their requests. */
  readonly opposite?: Framing
  /** Finds the first message in a stream that is not HTTP, or in a body whose path begins with one of `streams`. */
  readonly decode?: ((bytes: Buffer, path?: string) => Decoded | undefined) | undefined
  readonly streams?: readonly string[]
  readonly onFrame?: (frame: Frame) => void
  readonly onGrpcError?: Direction['onGrpcError']
  /** The first `offset` bytes of the stream are whole requests, responses or messages. HTTP/2 has no such boundaries. */
  readonly onBoundary?: (offset: number) => void
  /** The rest of the stream is ignored. */
  readonly onFailure?: (error: Undecodable) => void
  /** The limit that it shares with other streams. */
  readonly memory?: DecoderMemory | undefined
  /** The messages that the caller keeps. They count toward that limit. */
  readonly kept?: { bytes(): number; drop(): void }
}

/** One direction of a connection. */
export class Framing implements Holder {
  /** Undefined until the first bytes have shown it, and after a failure. */
  transport: Transport | undefined
  readonly #options: FramingOptions
  #input = new Input()
  readonly #exchanges: Map<number, Exchange>
  #reader: Reading | undefined
  /** The format of the requests, which also tells that of the responses. */
  #rpc: RpcFormat | undefined

  constructor(options: FramingOptions) {
    const { isFromOpener, opposite, decode, onFrame = () => {}, onBoundary } = options
    this.#options = options
    this.#exchanges = opposite ? opposite.#exchanges : new Map()
    this.#reader = this.#read({
      input: this.#input,
      isFromOpener,
      exchanges: this.#exchanges,
      needsWholeBodies: decode !== undefined,
      readerOf: (head) => customReaderOf(head, options) ?? etcdReaderOf(head),
      emit: (frame) => {
        onFrame(frame)
        // One write may hold many compressed messages.
        options.memory?.check(this)
        if (this.#reader === undefined) throw new GivenUp()
      },
      onGrpcError: options.onGrpcError,
      boundary: () => onBoundary?.(this.#input.offset),
    })
  }

  /** Takes the next bytes of the stream, and calls the callbacks before it returns. */
  push(bytes: Uint8Array): void {
    if (this.#reader === undefined) return
    this.#input.add(bytes)
    try {
      this.#reader.next()
    } catch (error) {
      if (error instanceof Undecodable) this.#fail(error)
      else if (!(error instanceof GivenUp)) throw error
    }
    this.#input.keep()
    this.#options.memory?.check(this)
  }

  /** Ends a body that lasts until the connection is closed. */
  close(): void {
    this.#input.isClosed = true
    this.push(new Uint8Array())
  }

  /** Must be called when the connection is closed. */
  release(): void {
    this.#options.memory?.release(this)
  }

  heldBytes(): number {
    const { isFromOpener, kept } = this.#options
    let unanswered = 0
    if (isFromOpener)
      for (const { headers, request, requestBytes = 0 } of this.#exchanges.values())
        unanswered += headers.length + (request ? requestBytes : 0)
    // An undelivered request is also unanswered.
    return this.#input.heldBytes + Math.max(unanswered, kept?.bytes() ?? 0)
  }

  giveUp(error: Undecodable): void {
    if (this.#options.isFromOpener) this.#exchanges.clear()
    this.#options.kept?.drop()
    this.#fail(error)
  }

  #fail(error: Undecodable): void {
    this.#reader = undefined
    this.transport = undefined
    if (error instanceof OtherProtocol) this.#rpc = undefined
    this.#input = new Input()
    this.#options.onFailure?.(error)
  }

  *#read(direction: Direction): Reading {
    const { input, isFromOpener } = direction
    const { decode, opposite } = this.#options
    while (input.length === 0) yield
    const rpc = opposite ? opposite.#rpc : undefined
    if (rpc) {
      this.transport = 'rpc'
      return yield* rpc.readResponses(direction)
    }
    const http = yield* recognize(input, (start) => httpVersionOf(start, isFromOpener))
    if (http === 'http2') {
      this.transport = 'http2'
      yield* readHttp2(direction)
    } else if (http === 'http') {
      this.transport = 'http'
      yield* isFromOpener ? readRequests(direction) : readResponses(direction)
      this.transport = 'websocket'
      yield* readWebSocket(direction)
    } else if (decode) {
      this.transport = 'custom'
      yield* readCustom(direction, decode)
    } else yield* this.#readPlainTcp(direction)
  }

  *#readPlainTcp(direction: Direction): Reading {
    const formats = direction.isFromOpener ? rpcFormats : []
    const formatOf = (start: string) => {
      // A shared port has one byte before the handshake.
      if (tlsStarts.includes(start.slice(1))) throw encrypted()
      return jsonFormatOf(start) ?? formats.find((each) => each.start.test(start))
    }
    const format = yield* recognize(direction.input, formatOf)
    if (format === 'json') {
      this.transport = 'json'
      yield* readJson(direction)
    } else if ('readRequests' in format) {
      this.transport = 'rpc'
      this.#rpc = format
      yield* format.readRequests(direction)
    } else {
      this.transport = 'length-prefixed'
      yield* readLengthPrefixed(direction, format)
    }
  }
}

/** Stops a reader whose stream was given up while it ran. */
class GivenUp extends Error {}

const rpcFormats = [hashicorpRaft, hashicorpRaftOnSharedPort, netRpc, netRpcOverHttp]

/** No format needs more bytes to be recognized. */
const startLength = 13

/** Shows `formatOf` one more byte each time, so that its answer does not depend on how the stream was split. */
function* recognize<Format>(input: Input, formatOf: (start: string) => Format | undefined): Reading<Format> {
  for (let length = 1; length <= startLength; length++) {
    while (input.length < length) yield
    const format = formatOf(input.peek(length).toString('latin1'))
    if (format !== undefined) return format
  }
  throw new OtherProtocol('their format is unknown')
}

const requestStarts = ['GET', 'POST', 'PUT', 'DELETE', 'PATCH', 'HEAD', 'OPTIONS'].flatMap((method) => [
  `${method} /`,
  `${method} http`,
])

const tlsStarts = ['\x16\x03\x01', '\x16\x03\x03']

function encrypted(): Undecodable {
  return new Undecodable('they are encrypted with TLS', 'encrypted')
}

function httpVersionOf(start: string, isFromOpener: boolean): 'http' | 'http2' | 'none' | undefined {
  // A server of HTTP/2 begins with a frame of settings, of 6 bytes each, on stream 0.
  const settings = `\0\0${start.charCodeAt(2) % 6 === 0 ? start[2] : '\0'}\x04\0\0\0\0\0`
  const http2 = isFromOpener ? preface.slice(0, 10) : settings
  const http = isFromOpener ? requestStarts : ['HTTP/1.']
  if (tlsStarts.includes(start)) throw encrypted()
  if (start === http2) return 'http2'
  if (http.includes(start)) return 'http'
  return [...http, http2, ...tlsStarts].some((each) => each.startsWith(start)) ? undefined : 'none'
}

/** A length may begin with the byte of a brace, so JSON needs four bytes without a zero, or a whole value. */
function jsonFormatOf(start: string): LengthPrefix | 'json' | undefined {
  const isJson = start.length >= 4 ? /^\s*(?:\{\s*["}]|\[)[^\0]*$/.test(start) : start === '{}' || start === '[]'
  return isJson ? 'json' : lengthPrefixes.find((prefix) => prefix.start.test(start))
}

/** The transport pairs no messages of such a stream, and those of a response may be requests. */
function customReaderOf(head: BodyHead, { decode, isFromOpener, streams }: FramingOptions): StreamReader | undefined {
  const { encoding = 'identity', exchange, status = 200 } = head
  if (!decode || !exchange || status >= 300 || !streams?.some((path) => exchange.path.startsWith(path)))
    return undefined
  if (encoding !== 'identity') throw new Undecodable('a stream in `messages.streams` is compressed')
  exchange.isStreaming = true
  return (direction) => {
    const emit = (frame: Frame): void => direction.emit(isFromOpener ? { ...frame, exchange } : frame)
    return readCustom({ ...direction, emit }, (bytes) => decode(bytes, exchange.path))
  }
}

function* readCustom({ input, emit, boundary }: Direction, decode: (bytes: Buffer) => Decoded | undefined): Reading {
  for (;;) {
    const decoded = input.length === 0 ? undefined : decode(input.peek())
    const length = decoded?.length ?? 0
    if (decoded !== undefined && !(Number.isInteger(length) && length > 0))
      throw new Undecodable('`decode` returned no `length`, which must be the number of bytes of the message')
    if (decoded === undefined || length > input.length) {
      checkSize(input.length)
      yield
      continue
    }
    yield* input.take(length)
    if (decoded.body !== undefined) emit({ decoded, size: length, readableAt: input.offset })
    boundary()
  }
}
