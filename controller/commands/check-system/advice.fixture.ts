/** One store behind each form of definition, and a user who pastes advice into these definitions. */
import assert from 'node:assert'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import grpc from '@grpc/grpc-js'
import protobuf from 'protobufjs'
import { onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { isObject } from '../../../cluster/base/schema.ts'
import { checkDefinition, definitionWarnings } from '../../../cluster/definitions/check-definition.ts'
import { type HttpClient, http } from '../../../cluster/definitions/clients/http.ts'
import { type DefinedNode, SurelyFailed, type SystemDefinition } from '../../../cluster/definitions/definition.ts'
import { listening } from '../../../cluster/definitions/yaml/client.fixture.ts'
import { templateDefinition } from '../../../cluster/definitions/yaml/template.ts'

export const forms = ['HTTP', 'gRPC', 'lines', 'client', 'TypeScript'] as const
export type Form = (typeof forms)[number]

/** The fields of a definition. In TypeScript, each operation is the list of its statements. */
export type Fields = Record<string, unknown>

export interface Op {
  readonly f: string
  readonly key: string
  readonly from?: unknown
  readonly to?: unknown
}
export type Response = readonly [status: number, body: Fields]

const proto = `syntax = "proto3";
service Kv { rpc Do (Op) returns (Reply); }
message Op { string f = 1; string key = 2; optional string from = 3; optional string to = 4; }
message Reply { bool success = 1; string error = 2; optional string value = 3; optional string data = 4; string role = 5; }`

const bridge = `const [host, port] = process.argv[2].split(':')
process.stdin.pipe(require('node:net').connect(port, host).on('error', () => process.exit())).pipe(process.stdout)`

/** A directory with the files that the definitions name. */
export function project(): string {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-advice-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'kv.proto'), proto)
  writeFileSync(join(directory, 'client.cjs'), bridge)
  return directory
}

/** A request in a form of YAML. */
export function requestIn(form: Form, f: string, args: Fields = {}): Fields {
  const body = { f, ...args }
  return form === 'gRPC' ? { grpc: 'Kv/Do', body } : form === 'HTTP' ? { request: 'POST /', body } : { line: body }
}

/** A definition that suits a store without quirks. */
export function fieldsIn(form: Form): Fields {
  const nodes = { ports: { api: 'both' }, start: 'store' }
  if (form === 'client')
    return { ...nodes, client: `'${process.execPath}' client.cjs`, operations: ['read', 'write', 'cas'] }
  if (form === 'TypeScript') {
    const call = (f: string) => `(await client.call('POST', '/', { f: '${f}', key, from, to }))`
    const [read, write, cas] = [`return ${call('read')}.value`, call('write'), `return ${call('cas')}.success`]
    return { ...nodes, operations: { read: [read], write: [write], cas: [cas] } }
  }
  const key = '{key}'
  const operations = {
    read: { ...requestIn(form, 'read', { key }), value: form === 'gRPC' ? 'value|unjson' : 'value' },
    write: requestIn(form, 'write', { key, to: '{value}' }),
    cas: { ...requestIn(form, 'cas', { key, from: '{from}', to: '{to}' }), value: 'success' },
  }
  return { ...nodes, operations, ...(form === 'gRPC' && { proto: 'kv.proto' }) }
}

/** Loads a definition with all checks of its form. */
export function load(form: Form, fields: Fields, directory: string): SystemDefinition {
  const definition = form === 'TypeScript' ? compiled(fields) : templateDefinition(JSON.stringify(fields), directory)
  checkDefinition(definition)
  assert.deepEqual(definitionWarnings(definition), [])
  return definition as SystemDefinition
}

function compiled(fields: Fields): unknown {
  const operations = Object.entries(fields.operations as Record<string, string[]>).map(([f, statements]) => {
    const head = f === 'cas' ? 'client, key, from, to' : 'client, key, to, from'
    return [f, new Function('SurelyFailed', `return async (${head}) => { ${statements.join('\n')} }`)(SurelyFailed)]
  })
  const [connect, close] = [({ address }: DefinedNode) => http(address), (client: HttpClient) => client.close()]
  return { connect, close, ...fields, start: () => ['store'], operations: Object.fromEntries(operations) }
}

/** Starts a node that speaks the protocol of a form, and returns its port. */
export async function serve(form: Form, respond: (op: Op) => Response): Promise<number> {
  if (form === 'gRPC') return serveGrpc(respond)
  if (form === 'HTTP' || form === 'TypeScript') {
    const server = createHttpServer(async (request, response) => {
      const [status, body] = respond((await json(request)) as Op)
      response.writeHead(status, { location: '/' }).end(JSON.stringify(body))
    })
    return listening(server)
  }
  const answer = (given: Op & { readonly value?: unknown }): Fields => {
    if (form === 'lines' || given.key === undefined) return respond(given)[1]
    const [from, to] = Array.isArray(given.value) ? given.value : [undefined, given.value]
    const [status, body] = respond({ ...given, from, to })
    return { type: status === 200 ? 'ok' : 'info', ...body, ...(given.f === 'cas' && { value: body.success }) }
  }
  const server = createServer((socket) =>
    createInterface(socket)
      .on('line', (line) => socket.write(`${JSON.stringify(answer(JSON.parse(line)))}\n`))
      .on('error', () => undefined),
  )
  return listening(server)
}

function serveGrpc(respond: (op: Op) => Response): Promise<number> {
  const { root } = protobuf.parse(proto)
  const [request, reply] = [root.lookupType('Op'), root.lookupType('Reply')]
  const handle: grpc.handleUnaryCall<Op, Fields> = (call, done) => {
    const [status, body] = respond({ from: null, ...call.request })
    if (status === 200) done(null, body)
    else done({ code: grpc.status.UNKNOWN, details: String(body.error) })
  }
  const encode = (body: Fields): Buffer => Buffer.from(reply.encode(reply.fromObject(body)).finish())
  const server = new grpc.Server()
  server.register('/Kv/Do', handle, encode, (bytes) => request.toObject(request.decode(bytes)) as Op, 'unary')
  onTestFinished(() => server.forceShutdown())
  const credentials = grpc.ServerCredentials.createInsecure()
  return new Promise((resolve) => server.bindAsync('127.0.0.1:0', credentials, (_error, port) => resolve(port)))
}

const instruction = /In (YAML|TypeScript), give (the definition|\S+) (?:this line|these lines)(.*):((?:\n {4}.*)+)/g
const statement = /begin operations\.(\w+) with this line:\n {4}(.*)/g

/**
 * Does exactly what the text says. Throws an error if the owner of a line does not exist or is a list, or if the line
 * repeats a field that the text does not say to replace.
 */
export function pasted(form: Form, given: Fields, text: string): Fields {
  const fields = structuredClone(given)
  for (const [, format, path = '', instead = '', lines = ''] of new Map(
    [...text.matchAll(instruction)].map((match) => [match[0], match]),
  ).values()) {
    assert.equal(format, form === 'TypeScript' ? form : 'YAML')
    const names = path === 'the definition' ? [] : path.split('.')
    const owner = names.reduce((each, name) => each[name] as Fields, fields)
    assert(isObject(owner), `${path} is no object`)
    for (const [, name = ''] of instead.matchAll(/`(\w+)`/g)) Reflect.deleteProperty(owner, name)
    const added: Fields = format === 'YAML' ? parse(lines) : new Function(`return { ${lines} }`)()
    for (const name of Object.keys(added)) assert(!(name in owner), `${path} has ${name} twice`)
    Object.assign(owner, added)
  }
  for (const [, f = '', line = ''] of text.matchAll(statement))
    (fields.operations as Record<string, string[]>)[f]?.unshift(line)
  return fields
}
