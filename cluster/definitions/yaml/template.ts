/**
 * Definitions as YAML or JSON, for systems that speak HTTP or have a command-line client. Their strings may contain
 * placeholders (`placeholders.ts`).
 */

import { type ClientProgram, program, programOperations } from '../../clients/client-program.ts'
import { type HttpClient, http, requireSuccess } from '../../clients/http.ts'
import { DefinitionError } from '../../definition-error.ts'
import { execa, yaml } from '../../lazy-packages.ts'
import { extract, fill, fillEnvironment, fillJson, parsed } from '../../placeholders.ts'
import { masked, withoutPasswords } from '../../secrets.ts'
import type { OptionSpec } from '../../settings.ts'
import { words } from '../command-words.ts'
import {
  type DefinedNode,
  type Group,
  type Leadership,
  type MaelstromDefinition,
  type Operations,
  type ReadyCheck,
  SurelyFailed,
  type SystemDefinition,
} from '../definition.ts'
import { type Fields, fieldsOf } from '../fields.ts'
import { varyField } from '../vary.ts'
import { type HttpAccess, httpAccess } from './http-access.ts'
import { isolationField } from './isolation.ts'

/** Reads a definition. Throws a `DefinitionError` that names the wrong field. */
export function templateDefinition(text: string, directory = process.cwd()): SystemDefinition {
  const fields = definitionFields(text)
  const lists = fields.texts('lists')
  const ports = fields.scalars('ports') as SystemDefinition['ports'] // `checkDefinition` checks the values.
  const files = fields.texts('files')
  const start = words(fields.text('start'))
  const access = httpAccess(fields, directory)
  const definition: SystemDefinition<Client> = {
    ...generalFields(fields),
    ...(fields.has('nodes') ? { nodes: fields.number('nodes') } : {}),
    ports,
    files: (node) => mapValues(files, (text) => fill(text, withLists(node, lists))),
    // Split before filling in, so that a value with spaces stays one argument.
    start: (node) => start.map((word) => fill(word, withLists(node, lists))),
    startsInOrder: fields.flag('startsInOrder'),
    ...(fields.has('hosts') ? { hosts: fields.flag('hosts') } : {}),
    ...(fields.has('ready') ? { ready: readyOf(fields.fields('ready'), ports, access) } : {}),
    ...clientFields(fields, directory),
    ...(fields.has('logEvents') ? { logEvents: mapValues(fields.texts('logEvents'), pattern) } : {}),
  }
  fields.refuseOthers()
  return definition as SystemDefinition // Only the functions of this definition use its clients.
}

type ClientFields =
  | 'connect'
  | 'close'
  | 'operations'
  | 'defaults'
  | 'retries'
  | 'servesClients'
  | 'leads'
  | 'group'
  | 'vary'
  | 'applied'
  | 'version'

/** The fields that say how clients reach a node and what they ask it. */
export function clientFields(fields: Fields, directory: string): Pick<SystemDefinition<Client>, ClientFields> {
  const surelyFailed = fields.numbers('surelyFailed')
  const client = fields.has('client') ? words(fields.text('client')) : []
  const access = httpAccess(fields, directory)
  return {
    connect: (node) => ({
      node,
      http: http(access.origin(node), { ...access.options(node), surelyFailed }),
      program: program([...client.map((word) => fill(word, node)), node.address], directory),
    }),
    close({ http, program }) {
      http.close()
      program.close()
    },
    operations:
      client.length > 0
        ? namedOperations(fields.names('operations'))
        : operationsOf(fields.fields('operations'), surelyFailed),
    ...(fields.has('workload') ? { defaults: { workload: fields.text('workload') } } : {}),
    ...(fields.has('retries') ? { retries: fields.any('retries') === true } : {}),
    ...(fields.has('leads') ? { leads: questionOf<Leadership>(fields.fields('leads')) } : {}),
    ...(fields.has('group') ? { group: questionOf<Group>(fields.fields('group')) } : {}),
    ...varyField(fields),
    ...(fields.has('servesClients') ? { servesClients: isAmong(fields.names('servesClients')) } : {}),
    ...(fields.has('applied') ? { applied: questionOf<number>(fields.fields('applied')) } : {}),
    ...fields.optional('version', (text) => words(text).map(fillEnvironment)),
  }
}

/** Reads the definition of a program for Maelstrom. Returns `undefined` if the text has no field `protocol`. */
export function maelstromTemplate(text: string): MaelstromDefinition | undefined {
  const fields = definitionFields(text)
  if (!fields.has('protocol')) return undefined
  const start = words(fields.text('start'))
  const definition: MaelstromDefinition = {
    protocol: fields.text('protocol') as 'maelstrom', // `checkDefinition` checks the value.
    ...generalFields(fields),
    ...(fields.has('nodes') ? { nodes: fields.number('nodes') } : {}),
    ...fields.optional('workload', (name) => name),
    ...varyField(fields),
    start: (node) => start.map((word) => fill(word, node)),
  }
  fields.refuseOthers()
  return definition
}

export function generalFields(
  fields: Fields,
): Pick<SystemDefinition, 'summary' | 'options' | 'install' | 'isolation' | 'isolationLevels'> {
  return {
    ...fields.optional('summary', (text) => text),
    ...fields.optional('install', (text) => text),
    ...isolationField(fields),
    options: Object.fromEntries(
      Object.entries(fields.scalars('options')).map(([name, value]) => [name, specOf(value)]),
    ),
  }
}

interface Client {
  readonly node: DefinedNode
  readonly http: HttpClient
  /** Has no process unless the definition names a `client`. */
  readonly program: ClientProgram
}

type Arguments = Readonly<Record<string, string | number | null>>

/** The fields of all kinds of definitions. */
const fieldNames = [
  ...['summary', 'nodes', 'ports', 'start', 'ready', 'startsInOrder', 'files', 'lists', 'options', 'protocol', 'hosts'],
  ...['client', 'operations', 'workload', 'surelyFailed', 'retries', 'leads', 'applied', 'logEvents'],
  ...['servesClients', 'group', 'isolation', 'vary'],
  ...['url', 'ca', 'servername', 'headers'],
  ...['version', 'install', 'kill', 'restart', 'pause', 'resume', 'cut', 'heal', 'logs'],
]

/** Throws a `UsageError` if the definition uses an environment variable that is not set. */
export function definitionFields(text: string): Fields {
  const fields = fieldsOf(parseText(text), 'the definition')
  fields.refuseUnknown(fieldNames)
  // `--set` may replace the default of an option, and the other two fields are only shown.
  for (const value of fields.valuesExcept(['options', 'summary', 'install'])) readSecrets(value)
  return fields
}

/** Makes the secrets of a definition known before a node or command can print them. */
function readSecrets(value: unknown): void {
  if (typeof value === 'string') fillEnvironment(withoutPasswords(value))
  else if (typeof value === 'object' && value !== null) Object.values(value).forEach(readSecrets)
}

function parseText(text: string): unknown {
  try {
    return yaml().parse(text)
  } catch (error) {
    throw new DefinitionError(
      `it is neither YAML nor JSON (texts with braces may need quotes): ${error instanceof Error ? error.message : String(error)}`,
    )
  }
}

function specOf(value: string | number | boolean): OptionSpec {
  return { summary: '', default: value }
}

function readyOf(fields: Fields, ports: SystemDefinition['ports'], access: HttpAccess): ReadyCheck {
  fields.refuseUnknown(['http', 'https', 'path', 'port', 'say', 'send', 'expect'])
  const check: ReadyCheck =
    fields.has('http') || fields.has('https')
      ? httpCheck(fields, ports, access)
      : fields.has('say')
        ? {
            say: fields.text('say'),
            send: fillEnvironment(fields.text('send')),
            expect: pattern(fields.text('expect')),
          }
        : { port: fields.text('port') }
  fields.refuseOthers()
  return check
}

function httpCheck(fields: Fields, ports: SystemDefinition['ports'], access: HttpAccess): ReadyCheck {
  const scheme = fields.has('https') ? 'https' : 'http'
  const [port, path] = [fields.text(scheme), fillEnvironment(fields.text('path'))]
  if (!Object.hasOwn(ports, port)) throw new DefinitionError(`ready names the port '${port}', which is not in ports`)
  return async (node) => {
    await requireSuccess(`${scheme}://${node.listen[port]}`, path, access.options(node))
    return true
  }
}

function pattern(text: string): RegExp {
  try {
    return new RegExp(text)
  } catch (cause) {
    throw new DefinitionError(`'${text}' is no regular expression: ${String(cause)}`, { cause })
  }
}

/** The operations that a client program executes. `checkDefinition` checks the names. */
function namedOperations(names: readonly string[]): Operations<Client> {
  const all: Readonly<Record<string, unknown>> = programOperations((client: Client) => client.program)
  return Object.fromEntries(names.map((name) => [name, all[name]])) as unknown as Operations<Client>
}

/** The arguments of the operations that a definition can describe. */
const argumentNames = {
  read: ['key'],
  write: ['key', 'value'],
  append: ['key', 'value'],
  delete: ['key'],
  cas: ['key', 'from', 'to'],
  add: ['key', 'value'],
  enqueue: ['key', 'value'],
  dequeue: ['key'],
}

function operationsOf(fields: Fields, surelyFailed: readonly number[]): Partial<Operations<Client>> {
  const operations = Object.entries(argumentNames).flatMap(([name, places]) => {
    if (!fields.has(name)) return []
    const send = senderOf(fields.fields(name), surelyFailed)
    const operation = (client: Client, ...values: readonly (string | number | null)[]): Promise<unknown> =>
      send(client, Object.fromEntries(places.map((place, at) => [place, values[at] ?? null])))
    return [[name, operation]]
  })
  fields.refuseOthers()
  return Object.fromEntries(operations)
}

/** A name beyond the last node is allowed, because `--nodes` can shrink the cluster. */
function isAmong(names: readonly string[]): (node: DefinedNode) => boolean {
  return ({ all, id }) => {
    const unknown = names.find((name) => !/^n[1-9]$/.test(name) && !all.some((node) => node.id === name))
    if (unknown === undefined) return names.includes(id)
    throw new DefinitionError(
      `servesClients names '${unknown}'; expected some of ${all.map((node) => node.id).join(', ')}`,
    )
  }
}

/** A question about the node itself. The trial before a run checks the type of the answer. */
function questionOf<Answer>(fields: Fields) {
  const send = senderOf(fields, [])
  return (client: Client) => send(client, {}) as Promise<Answer>
}

/** Returns a function that sends one request, or runs one command, and extracts the value from the answer. */
function senderOf(
  fields: Fields,
  surelyFailed: readonly number[],
): (client: Client, args: Arguments) => Promise<unknown> {
  fields.refuseUnknown(['request', 'body', 'command', 'value'])
  const path = fields.has('value') ? fields.text('value') : ''
  if (fields.has('command')) {
    const command = words(fields.text('command'))
    fields.refuseOthers()
    return async ({ node }, args) => {
      const [file = '', ...rest] = command.map((word) => fill(word, { ...node, ...args }))
      const { exitCode, failed, stderr, stdout } = await execa(file, rest, { reject: false })
      if (!failed) return extract(stdout.trim() === '' ? null : parsed(stdout), path) // No output: an absent key.
      const why = `${file} ended with exit ${exitCode}: ${masked(stderr).slice(0, 200)}`
      throw exitCode !== undefined && surelyFailed.includes(exitCode) ? new SurelyFailed(why) : new Error(why)
    }
  }
  const [method = '', url = ''] = words(fields.text('request'))
  if (url.startsWith('https://')) {
    throw new DefinitionError(
      `the request '${method} ${url}' must name only a path; for TLS, add url: 'https://{address}'`,
    )
  }
  const body = fields.any('body')
  fields.refuseOthers()
  return async ({ http, node }, args) => {
    const encoded = mapValues(args, (value) => encodeURIComponent(String(value)))
    const filled = body === undefined ? undefined : fillJson(body, { ...node, ...args })
    return extract(await http.call(method, fill(url, { ...node, ...encoded }), filled), path)
  }
}

/** Adds each list as a property of all nodes: with `sites: '{id}=http://{shown.http}'`, `{all.sites}` is the whole list. */
function withLists(node: DefinedNode, lists: Readonly<Record<string, string>>): object {
  const add = (each: DefinedNode): object => ({ ...each, ...mapValues(lists, (text) => fill(text, each)) })
  return { ...add(node), all: node.all.map(add), others: node.others.map(add) }
}

function mapValues<From, To>(record: Readonly<Record<string, From>>, map: (value: From) => To): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value)]))
}
