/** An HTTP client for definitions: one connection, one request at a time, JSON both ways, and no repetitions. */
import assert from 'node:assert'
import type { Client, Dispatcher } from 'undici'
import { DefinitionError } from '../../base/definition-error.ts'
import { stringifyExact } from '../../base/exact-json.ts'
import { undici } from '../../base/lazy-packages.ts'
import { parsed, parsedExactly } from '../../base/placeholders.ts'
import { masked } from '../../base/secrets.ts'
import type { Contact, Received } from '../../interfaces/operation.ts'
import { lineSplitter } from '../../machine/processes/program-output.ts'
import { noteContact, noteRequest, noteResponse } from './raw-responses.ts'
import { tlsOptions } from './tls.ts'

export interface HttpOptions {
  /** Statuses that prove that a request did not and will not take effect, such as 409. Default: none. */
  readonly surelyFailed?: readonly number[]
  readonly headers?: Readonly<Record<string, string>>
  /** For `https://`: the certificates to trust, as the content of a PEM file. Default: those that Node.js trusts. */
  readonly ca?: string | Uint8Array
  /** For `https://`: the name in the node's certificate. Default: the host of its address. */
  readonly servername?: string
}

export interface HttpClient {
  /**
   * Returns the body of an answer with a status from 200 to 299: parsed if it is JSON, otherwise as text. Returns
   * `undefined` for the status 204, and for a GET request that is answered with 404. Throws an `HttpError` for every
   * other status.
   */
  call(method: string, path: string, body?: unknown): Promise<HttpBody>
  close(): void
}

/** JSON of any shape. Definitions know the shape of their system's answers, so the type does not stand in their way. */
// biome-ignore lint/suspicious/noExplicitAny: checking each answer would triple the length of a definition
export type HttpBody = any

export interface HttpRequest {
  readonly method: string
  readonly path: string
  /** Sent as JSON. */
  readonly body?: unknown
  /** Sent as it is, instead of `body`. */
  readonly text?: string | undefined
  /** With names in lower case. They replace those of the client. */
  readonly headers?: Readonly<Record<string, string>>
}

export interface HttpResponse extends Received {
  readonly status: number
  readonly text: string
  readonly location: string | undefined
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
}

/** A longer answer is an error, so that an endless one cannot fill the memory. */
export const maxResponseSize = 64 * 1024 * 1024

/** A secret in the shown part of an error's body ends within this many characters. */
const maskedLength = 65_536
/** A node that does not respond to a health check in this time is asked again. */
const healthCheckMs = 1000
const utf8 = new TextDecoder()

/** The error of all closed clients. Node.js would otherwise format a stack trace for each connection. */
let destroyed: Error | undefined

export class HttpError extends Error {
  readonly status: number
  readonly body: string
  readonly isSurelyFailed: boolean
  readonly contact: Contact = 'responded'

  constructor(status: number, body: string, isSurelyFailed: boolean) {
    super(`status ${status}: ${quotedBody(body)}`)
    this.status = status
    this.body = body
    this.isSurelyFailed = isSurelyFailed
  }
}

/** `address`: one of `listen` or `shown` of a node, `127.0.0.1:21001`. With `https://` before it, the client uses TLS. */
export function http(address: string, options: HttpOptions = {}): HttpClient {
  const client = clientOf(address, options)
  const given = Object.entries(options.headers ?? {})
  const headers = Object.fromEntries(given.map(([name, value]) => [name.toLowerCase(), value]))
  const prepared = ({ body, headers: more, method, path, text }: HttpRequest) => {
    const content = text ?? (body === undefined ? undefined : stringifyExact(body))
    const type = content === undefined ? {} : { 'content-type': text === undefined ? 'application/json' : 'text/plain' }
    noteRequest(() => `${method} ${path} ${content ?? ''}`.trim())
    return { method, path, headers: { ...type, ...headers, ...more }, body: content ?? null }
  }
  const errorOf = (status: number, text: string): HttpError =>
    new HttpError(status, text, options.surelyFailed?.includes(status) ?? false)
  const exchange = async (request: HttpRequest): Promise<HttpResponse> => {
    try {
      const answer = await wholeResponse(client, prepared(request))
      const { text } = answer
      noteContact('responded')
      const received = { status: answer.status, body: parsed(text) }
      noteResponse(`status ${received.status} ${text}`, address, received)
      const location = answer.headers.location?.toString()
      return { status: received.status, body: received.body, text, location, headers: answer.headers }
    } catch (error) {
      noteContact('no-response')
      throw error
    }
  }
  const stream = async (request: HttpRequest): Promise<AsyncIterable<Uint8Array>> => {
    const answer = await client.request(prepared(request))
    noteContact('responded')
    if (!isSuccess(answer.statusCode)) throw errorOf(answer.statusCode, await answer.body.text())
    answer.body.on('error', () => undefined) // The client may be closed before the first line is read.
    return answer.body
  }
  const self: HttpClient = {
    async call(method, path, body) {
      const { status, text, body: result } = await exchange({ method, path, body })
      if (status === 204 || (status === 404 && method === 'GET')) return undefined
      if (!isSuccess(status)) throw errorOf(status, text)
      return result
    },
    close() {
      destroyed ??= new (undici().errors.ClientDestroyedError)()
      void client.destroy(destroyed)
    },
  }
  internals.set(self, { exchange, stream })
  return self
}

interface Internals {
  exchange(request: HttpRequest): Promise<HttpResponse>
  stream(request: HttpRequest): Promise<AsyncIterable<Uint8Array>>
}

/** Not methods of `HttpClient`, because users also implement that interface. */
const internals = new WeakMap<HttpClient, Internals>()

/** Returns the response with any status. The client must come from `http`. */
export function exchangeHttp(client: HttpClient, request: HttpRequest): Promise<HttpResponse> {
  const own = internals.get(client)
  assert(own, 'the client does not come from http()')
  return own.exchange(request)
}

export function isSuccess(status: Received['status']): boolean {
  return typeof status === 'number' && status >= 200 && status <= 299
}

/** The beginning of a response without secrets, for an error message. */
export function quotedBody(text: string): string {
  return masked(text.slice(0, maskedLength)).slice(0, 200).trim()
}

/**
 * Sends a request whose response is a stream of lines, and returns once its status has arrived. Each line that is not
 * empty is parsed like a body. Throws an `HttpError` unless the status is from 200 to 299. The client must come from
 * `http`, and can send no other request until the stream has ended.
 */
export async function httpLines(
  client: HttpClient,
  method: string,
  path: string,
  body?: unknown,
): Promise<AsyncIterable<HttpBody>> {
  const stream = internals.get(client)?.stream
  if (stream === undefined) throw new DefinitionError('httpLines needs a client that http(address) has returned')
  return parsedLines(await stream({ method, path, body }))
}

/** Parses each line that is not empty. If the output breaks off with an error, its incomplete last line is left out. */
export async function* parsedLines(output: AsyncIterable<Uint8Array>): AsyncIterable<unknown> {
  const lines: string[] = []
  const split = lineSplitter((line) => line.trim() !== '' && lines.push(line))
  for await (const chunk of output) {
    split(chunk)
    yield* lines.splice(0).map(parsed)
  }
  split(Buffer.from('\n'))
  yield* lines.map(parsed)
}

/** Sends a health check. Throws an error unless `isHealthy` accepts the response or, without it, the status is 2xx. */
export async function requireSuccess(
  address: string,
  path: string,
  options: HttpOptions,
  isHealthy?: (response: Received) => boolean,
): Promise<void> {
  const client = clientOf(address, options)
  try {
    const signal = AbortSignal.timeout(healthCheckMs)
    const { body, statusCode } = await client.request({ method: 'GET', path, headers: { ...options.headers }, signal })
    if (isHealthy === undefined) {
      await body.dump()
      if (!isSuccess(statusCode)) throw new Error(`status ${statusCode}`)
    } else {
      const text = await body.text()
      if (!isHealthy({ status: statusCode, body: parsedExactly(text) })) throw new HttpError(statusCode, text, false)
    }
  } catch (cause) {
    throw new Error(`GET ${address}${path}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
  } finally {
    await client.destroy()
  }
}

/** Collects the body without the stream that `client.request` creates for each response. */
function wholeResponse(
  client: Client,
  request: Dispatcher.DispatchOptions,
): Promise<Pick<HttpResponse, 'status' | 'headers' | 'text'>> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let head: Pick<HttpResponse, 'status' | 'headers'>
    client.dispatch(request, {
      onRequestStart: () => undefined,
      // The final response replaces an informational one, such as 103.
      onResponseStart(_controller, status, headers) {
        head = { status, headers }
      },
      onResponseData: (_controller, chunk) => void chunks.push(chunk),
      onResponseEnd: () => resolve({ ...head, text: utf8.decode(Buffer.concat(chunks)) }),
      onResponseError: (_controller, error) => reject(error),
    })
  })
}

function clientOf(address: string, options: HttpOptions): Client {
  const url = new URL(/^https?:\/\//.test(address) ? address : `http://${address}`)
  // No time limits here: the tester has its own, and then closes the connection.
  return new (undici().Client)(url, {
    headersTimeout: 0,
    bodyTimeout: 0,
    connectTimeout: 2000,
    maxResponseSize,
    connect: tlsOptions(url, options),
  })
}
