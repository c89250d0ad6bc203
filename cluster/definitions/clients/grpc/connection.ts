/**
 * A connection for gRPC calls, after "gRPC over HTTP2" (doc/PROTOCOL-HTTP2.md of gRPC). Each call is sent at most once.
 *
 * The libraries of gRPC report a refused connection, a lost response and a node's own refusal all as `UNAVAILABLE`. A
 * tester must tell them apart, so this client uses `node:http2`, and reports only the statuses that a node has sent.
 */
import { once } from 'node:events'
import * as http2 from 'node:http2'
import { connect, type Socket } from 'node:net'
import { unescape as unescapeUrl } from 'node:querystring'
import { connect as connectTls } from 'node:tls'
import { unzipSync } from 'node:zlib'
import type { Contact } from '../../../interfaces/operation.ts'
import { SurelyFailed } from '../../definition.ts'
import { withContact } from '../client-errors.ts'
import { grpcStatuses } from '../grpc-statuses.ts'
import { type HttpOptions, maxResponseSize } from '../http.ts'
import { hostOf, tlsOptions } from '../tls.ts'

type Metadata = Readonly<Record<string, string>>

export interface GrpcRequest {
  /** `/package.Service/Method` */
  readonly path: string
  readonly message: Uint8Array
  /** With names in lower case. They replace the headers of the connection. */
  readonly metadata?: Metadata
  /** Leaves the stream of requests open, because a server may end its own stream with it. */
  readonly staysOpen?: boolean
}

/** A node has ended a call with another status than `OK`. */
export class GrpcError extends Error {
  readonly status: string
  readonly metadata: Metadata
  readonly contact: Contact = 'responded'

  constructor(status: string, message: string, metadata: Metadata) {
    super(message)
    this.status = status
    this.metadata = metadata
  }
}

/** Each message follows a byte that says whether it is compressed, and four bytes with its length. */
const prefixLength = 5

export class GrpcConnection {
  readonly #url: URL
  readonly #options: HttpOptions
  readonly #sockets = new Set<Socket>()
  #session: http2.ClientHttp2Session | undefined
  #connecting: Promise<http2.ClientHttp2Session> | undefined
  #isClosed = false

  /** `origin` is `http://HOST:PORT`, or `https://HOST:PORT` for TLS. */
  constructor(origin: string, options: HttpOptions = {}) {
    this.#url = new URL(origin)
    this.#options = options
  }

  /** Yields the messages of the response, and ends normally only after the status `OK`. */
  async *call({ message, metadata, path, staysOpen }: GrpcRequest): AsyncGenerator<Buffer> {
    const stream = (await this.#open()).request({
      ...withBinaryValues({ ...this.#options.headers, ...metadata }, (text) => Buffer.from(text).toString('base64')),
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    })
    stream.on('error', () => undefined) // The connection may be closed after the response has been read.
    const headers: http2.IncomingHttpHeaders = {}
    for (const event of ['response', 'trailers']) stream.on(event, (more) => Object.assign(headers, more))
    const prefix = Buffer.alloc(prefixLength)
    prefix.writeUInt32BE(message.length, 1)
    stream[staysOpen ? 'write' : 'end'](Buffer.concat([prefix, message]))
    try {
      yield* messagesIn(stream)
    } catch (cause) {
      if (isRefused(stream, cause) && !(':status' in headers))
        throw new SurelyFailed('the node refused the stream', { cause })
      requireGrpc(headers)
      const isOtherProtocol = cause instanceof Error && cause.message === 'Protocol error'
      throw isOtherProtocol ? new Error('the response is not HTTP/2; check that this port serves gRPC') : cause
    }
    requireGrpc(headers)
    requireOk(headers)
  }

  close(): void {
    this.#isClosed = true
    // A session would wait until its peer closes too, which a paused node does not.
    for (const socket of this.#sockets) socket.destroy(new Error('the connection was closed'))
  }

  async #open(): Promise<http2.ClientHttp2Session> {
    if (this.#isClosed) throw withContact(new SurelyFailed('the connection was closed'), 'not-sent')
    if (this.#session && !this.#session.closed && !this.#session.destroyed) return this.#session
    this.#connecting ??= this.#connect().finally(() => {
      this.#connecting = undefined
    })
    return this.#connecting
  }

  async #connect(): Promise<http2.ClientHttp2Session> {
    const url = this.#url
    const isTls = url.protocol === 'https:'
    const target = { host: hostOf(url), port: Number(url.port || (isTls ? 443 : 80)) }
    const socket = isTls
      ? connectTls({ ...target, ...tlsOptions(url, this.#options), ALPNProtocols: ['h2'] })
      : connect(target)
    this.#sockets.add(socket)
    socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket))
    await once(socket, isTls ? 'secureConnect' : 'connect').catch((cause: Error) => {
      throw withContact(new SurelyFailed(cause.message || 'the connection failed', { cause }), 'not-sent')
    })
    // The open calls of a session get its errors too.
    this.#session = http2.connect(url, { createConnection: () => socket }).on('error', () => undefined)
    return this.#session
  }
}

/** Whether `HOST:PORT` responds to gRPC's standard health check. Any status counts, also `UNIMPLEMENTED`. */
export async function servesGrpc(address: string): Promise<boolean> {
  const connection = new GrpcConnection(`http://${address}`)
  using _timer = setTimeout(() => connection.close(), 2000)
  try {
    await connection.call({ path: '/grpc.health.v1.Health/Check', message: Buffer.alloc(0) }).next()
    return true
  } catch (error) {
    return error instanceof GrpcError
  } finally {
    connection.close()
  }
}

async function* messagesIn(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  let unread: Buffer[] = []
  let [size, needed] = [0, prefixLength]
  for await (const chunk of chunks) {
    unread.push(chunk)
    size += chunk.length
    while (size >= needed) {
      const bytes = Buffer.concat(unread)
      const end = prefixLength + bytes.readUInt32BE(1)
      if (end > maxResponseSize) throw new Error('the response is too long')
      needed = end > size ? end : prefixLength
      if (end > size) break
      const message = bytes.subarray(prefixLength, end)
      yield bytes[0] === 0 ? message : unzipSync(message, { maxOutputLength: maxResponseSize })
      unread = [bytes.subarray(end)]
      size -= end
    }
  }
  if (size > 0) throw withContact(new Error('the response ended within a message'), 'no-response')
}

/**
 * Only a refused stream was certainly not processed (RFC 9113, section 8.7). Node.js also copies the code of a failed
 * connection to its streams, which proves nothing.
 */
function isRefused({ rstCode }: http2.ClientHttp2Stream, error: unknown): boolean {
  const isOfStream = error instanceof Error && 'code' in error && error.code === 'ERR_HTTP2_STREAM_ERROR'
  return isOfStream && rstCode === http2.constants.NGHTTP2_REFUSED_STREAM
}

function requireGrpc({ ':status': status, 'content-type': type = 'none' }: http2.IncomingHttpHeaders): void {
  if (status !== undefined && !type.startsWith('application/grpc'))
    throw withContact(
      new Error(`the response is not gRPC; it has the HTTP status ${status} and the content type ${type}`),
      'responded',
    )
}

function requireOk({ 'grpc-status': code, 'grpc-message': text = '', ...others }: http2.IncomingHttpHeaders): void {
  if (code === '0') return
  const status = grpcStatuses.find((_name, at) => String(at) === code)
  if (!code) throw withContact(new Error('the call ended without a status'), 'no-response')
  if (status === undefined) throw withContact(new Error(`the call ended with the status ${code}`), 'responded')
  const own = Object.entries(others).filter(([name]) => !/^(:|content-|date$|trailer$)|encoding$/.test(name))
  const metadata = withBinaryValues(Object.fromEntries(own), (encoded) => Buffer.from(encoded, 'base64').toString())
  throw new GrpcError(status, unescapeUrl(String(text)), metadata)
}

/** Converts the values whose names end in `-bin`, which travel in Base64. */
function withBinaryValues(metadata: object, convert: (value: string) => string): Metadata {
  return Object.fromEntries(
    Object.entries(metadata).map(([name, value]) => [
      name,
      name.endsWith('-bin') ? convert(String(value)) : String(value),
    ]),
  )
}
