/** Sends a request of a definition in YAML to one node: over HTTP or gRPC, as a line over TCP, by a command, or through its client. */
import { basename } from 'node:path'
import { DefinitionError } from '../../base/definition-error.ts'
import { stringifyExact } from '../../base/exact-json.ts'
import { execa } from '../../base/lazy-packages.ts'
import { contextOf, fill, fillJson, fillWords, parsed, parsedExactly } from '../../base/placeholders.ts'
import type { Method, Methods } from '../../base/proto-files.ts'
import { masked } from '../../base/secrets.ts'
import type { Contact, Json, Received } from '../../interfaces/operation.ts'
import { withContact } from '../clients/client-errors.ts'
import { errorIn, exchangeWith } from '../clients/client-program.ts'
import { GrpcError } from '../clients/grpc/connection.ts'
import { decodeMessage, encodeMessage } from '../clients/grpc/messages.ts'
import { exchangeHttp, type HttpResponse, httpLines, isSuccess, parsedLines, quotedBody } from '../clients/http.ts'
import { exchangeLine } from '../clients/line.ts'
import { noteContact, noteRequest, noteResponse } from '../clients/raw-responses.ts'
import { words } from '../command-words.ts'
import { type DefinedNode, SurelyFailed } from '../definition.ts'
import type { Client } from './client.ts'
import { checkedMethod } from './grpc-methods.ts'
import { headersOf } from './http-access.ts'
import type { Answer } from './meaning.ts'
import { isForClient } from './operation-fields.ts'
import type { Sender } from './schema.ts'

export type Arguments = Readonly<Record<string, Json | bigint>>

export interface Call {
  readonly client: Client
  /** The node of the client, or the one to which it was redirected. */
  readonly node: DefinedNode
  /** The values of all placeholders. */
  readonly context: object
  /** The arguments that are encoded in a URL. */
  readonly args: Arguments
}

/** In its body, an integer from 2^53 on is a bigint. */
export interface Exchange extends Answer {
  /** The target of an HTTP redirect. */
  readonly location?: string | undefined
  /** The headers of an HTTP response, with names in lower case. */
  readonly headers?: HttpResponse['headers']
  /** The response as an error message. */
  describe(): string
}

export interface Transport {
  send(call: Call): Promise<Exchange>
  /** Returns the lines or messages of the response as they arrive. Absent if the request cannot be a stream. */
  stream?(call: Call, surelyFailed: readonly (number | string)[]): Promise<AsyncIterable<unknown>>
}

/** The status 404 never acknowledges these operations, even if they are sent with GET. */
const changes = ['write', 'cas', 'append', 'add', 'enqueue'].map((name) => `operations.${name}`)

/** `field` is the path to `fields` in the definition. The schema has checked that they have one of the forms. */
export function transportOf(field: string, fields: Sender, methods: Methods): Transport {
  if (isForClient(fields)) return clientTransport(field.replace('operations.', ''))
  if (fields.grpc !== undefined) return grpcTransport(field, fields, checkedMethod(field, fields, methods))
  if (fields.command !== undefined) return commandTransport(words(fields.command))
  return fields.request === undefined ? lineTransport(field, fields) : httpTransport(field, fields)
}

function httpTransport(field: string, fields: Sender): Transport {
  const { body, request = '', text } = fields
  const [method = '', ...parts] = words(request.replace(/\s+HTTP\/[\d.]+\s*$/, ''))
  const url = parts.join('%20')
  if (url.startsWith('https://')) {
    throw new DefinitionError(
      `the request '${method} ${url}' must name only a path; for TLS, add url: 'https://{address}'`,
    )
  }
  const headers = headersOf(fields.headers ?? {})
  const pathOf = ({ args, context }: Call): string =>
    url.includes('{')
      ? fill(url, contextOf(Object.getPrototypeOf(context), context, urlEncoded(args) as Arguments))
      : url
  const bodyOf = ({ context }: Call): unknown => (body === undefined ? undefined : fillJson(body, context))
  const connectionOf = ({ client, node }: Call) => client.httpAt(node, addressOf(field, fields, node))
  const stream: Transport['stream'] = (call) => httpLines(connectionOf(call), method, pathOf(call), bodyOf(call))
  return {
    async send(call) {
      const response = await exchangeHttp(connectionOf(call), {
        method,
        path: pathOf(call),
        body: bodyOf(call),
        headers: headers(call.context),
        text: text === undefined ? undefined : fill(text, call.context),
      })
      const { location, status } = response
      return {
        status,
        location,
        headers: response.headers,
        body: status === 204 ? undefined : parsedExactly(response.text, response.body),
        isSuccess: isSuccess(status),
        isNotFound: status === 404 && method === 'GET' && !changes.includes(field) && !field.startsWith('steps.'),
        describe: () => `status ${status}: ${quotedBody(response.text)}`,
      }
    },
    ...(text === undefined && fields.headers === undefined && { stream }),
  }
}

function grpcTransport(field: string, fields: Sender, method: Method): Transport {
  const headers = headersOf(fields.headers ?? {})
  const start = ({ client, context, node }: Call): AsyncIterable<Buffer> =>
    client.grpcAt(node, addressOf(field, fields, node)).call({
      path: method.path,
      message: encodeMessage(`${field}.body`, method.request, fillJson(fields.body, context)),
      metadata: headers(context),
      staysOpen: method.hasRequestStream && method.hasResponseStream,
    })
  const receive = async (call: Call): Promise<Received> => {
    let message: Buffer | undefined
    noteContact('no-response')
    try {
      for await (const each of start(call)) {
        if (message) throw withContact(new Error('the response has several messages'), 'responded')
        message = each
      }
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error
      noteContact('responded')
      return { status: error.status, body: { $message: error.message, $metadata: error.metadata } }
    }
    noteContact('responded')
    if (message === undefined) throw new Error('the response has the status OK, but no message')
    return { status: 'OK', body: decodeMessage(method.response, message) }
  }
  const decoded = async function* (messages: AsyncIterable<Buffer>, surelyFailed: readonly unknown[]) {
    try {
      for await (const message of messages) yield decodeMessage(method.response, message)
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error
      const why = `status ${error.status}: ${quotedBody(error.message)}`
      throw withContact(surelyFailed.includes(error.status) ? new SurelyFailed(why) : new Error(why), 'responded')
    }
  }
  return {
    async send(call) {
      noteRequest(() => `${fields.grpc} ${stringifyExact(fillJson(fields.body ?? {}, call.context))}`)
      const received = await receive(call)
      const { status } = received
      const text = JSON.stringify(received.body)
      noteResponse(`status ${status} ${text}`, addressOf(field, fields, call.node), received)
      return {
        ...received,
        isSuccess: status === 'OK',
        // The libraries of gRPC never use this status themselves, so it does not stand for a wrong method.
        isNotFound: status === 'NOT_FOUND' && field === 'operations.read',
        describe: () => `status ${status}: ${quotedBody(text)}`,
      }
    },
    stream: async (call, surelyFailed) => decoded(start(call), surelyFailed),
  }
}

function lineTransport(field: string, fields: Sender): Transport {
  const { line } = fields
  return {
    async send({ client, context, node }) {
      const address = addressOf(field, fields, node)
      const sent = typeof line === 'string' ? fill(line, context) : stringifyExact(fillJson(line, context))
      noteRequest(() => sent)
      noteContact('no-response')
      const text = await exchangeLine(address, sent, client.signal)
      noteContact('responded')
      const received = { body: parsed(text) }
      noteResponse(text, address, received)
      return { body: parsedExactly(text, received.body), isSuccess: true, describe: () => quotedBody(text) }
    },
  }
}

function clientTransport(f: string): Transport {
  return {
    async send({ args: { key, value }, client }) {
      // The arguments of an operation are JSON.
      const request = { f, key: String(key), ...(value !== undefined && { value: value as Json }) }
      const body = await exchangeWith(client.program, request)
      return { body, clientType: body.type, isSuccess: body.type === 'ok', describe: () => errorIn(body) }
    },
  }
}

function commandTransport(command: readonly string[]): Transport {
  const wordsOf = ({ context }: Call): string[] => fillWords(command, context)
  // With `cleanup`, execa would install signal handlers in a program that calls `run`.
  const optionsOf = ({ client }: Call) =>
    ({
      cwd: client.directory,
      cancelSignal: client.signal,
      killSignal: 'SIGKILL',
      cleanup: false,
      reject: false,
    }) as const
  const exitText = (file: string, exit: { readonly exitCode?: number | undefined; readonly stderr: string }): string =>
    `${file} exited with code ${exit.exitCode}: ${masked(exit.stderr).slice(0, 200)}`
  return {
    async send(call) {
      const [file = '', ...rest] = wordsOf(call)
      noteRequest(() => [file, ...rest].join(' '))
      const exit = await execa(file, rest, optionsOf(call))
      const { exitCode: status, failed, stdout } = exit
      noteContact(contactOfExit(file, status))
      // The output of a command that was killed may be incomplete.
      if (status === undefined || (failed && status === 0)) throw new Error(exitText(file, exit))
      const received = { status, body: stdout.trim() === '' ? null : parsed(stdout) } // No output: an absent key.
      noteResponse(`exit code ${status} ${stdout}`.trim(), call.node.address, received)
      const describe = (): string => (failed ? exitText(file, exit) : `${file} printed ${quotedBody(stdout)}`)
      return { status, body: parsedExactly(stdout, received.body), isSuccess: !failed, describe }
    },
    async stream(call, surelyFailed) {
      const [file = '', ...rest] = wordsOf(call)
      const running = execa(file, rest, { ...optionsOf(call), buffer: { stdout: false } })
      const output = running.iterable({ binary: true })
      const chunks = async function* (): AsyncIterable<Uint8Array> {
        yield* output
        const exit = await running
        if (!exit.failed) return
        const why = exitText(file, exit)
        throw surelyFailed.some((code) => code === exit.exitCode) ? new SurelyFailed(why) : new Error(why)
      }
      return parsedLines(chunks())
    },
  }
}

/** A command that was killed has delivered no response. Otherwise only the exit codes of curl have a known meaning. */
function contactOfExit(file: string, code: number | undefined): Contact | undefined {
  if (code === undefined) return 'no-response'
  if (basename(file) !== 'curl') return undefined
  if ([0, 22].includes(code)) return 'responded'
  if ([6, 7].includes(code)) return 'not-sent'
  return [18, 28, 52, 55, 56].includes(code) ? 'no-response' : undefined
}

function addressOf(field: string, { port }: Sender, node: DefinedNode): string {
  const address = port === undefined ? node.address : node.listen[port]
  if (address === undefined) throw new DefinitionError(`${field} names the port '${port}', which is not in ports`)
  return address
}

function urlEncoded(value: unknown): Json {
  if (typeof value !== 'object' || value === null) return encodeURIComponent(String(value))
  if (Array.isArray(value)) return value.map(urlEncoded)
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, urlEncoded(each ?? null)]))
}
