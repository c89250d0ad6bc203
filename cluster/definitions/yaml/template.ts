/**
 * Definitions as YAML or JSON, for systems that speak HTTP or have a command-line client. Their strings may contain
 * placeholders (`placeholders.ts`).
 */

import { resolve } from 'node:path'
import { DefinitionError } from '../../base/definition-error.ts'
import { execa } from '../../base/lazy-packages.ts'
import { extract, fill, fillEnvironment, fillJson, parsed } from '../../base/placeholders.ts'
import { masked } from '../../base/secrets.ts'
import type { RunSettings, Variations } from '../../base/settings.ts'
import { type ClientProgram, program } from '../../clients/client-program.ts'
import { type HttpClient, http, httpLines, parsedLines, requireSuccess } from '../../clients/http.ts'
import { operationsFor } from '../../clients/signatures.ts'
import type { Json, Request } from '../../system/operation.ts'
import { describesMaelstrom } from '../check-definition.ts'
import { words } from '../command-words.ts'
import {
  type AnyOperations,
  type DefinedNode,
  type Group,
  type Leadership,
  type ListedMember,
  type MaelstromDefinition,
  type Members,
  type ReadyCheck,
  SurelyFailed,
  type SystemDefinition,
} from '../definition.ts'
import { faultsIn, patternOf } from './faults.ts'
import { type HttpAccess, httpAccess } from './http-access.ts'
import { isolationField } from './isolation.ts'
import { parseText, readFields } from './read-fields.ts'
import {
  type ClientFields,
  type MaelstromFields,
  type MembersFields,
  maelstromFile,
  type OperationFields,
  type ReadyFields,
  type Sender,
  type SystemFields,
  systemFile,
} from './schema.ts'

/** Reads a definition. Throws a `DefinitionError` that names the wrong field. */
export function templateDefinition(text: string, directory = process.cwd(), file?: string): SystemDefinition {
  const fields = readFields(systemFile, parseText(text))
  const { hosts, logEvents, members, nodes, ports, ready } = fields
  const lists = fields.lists ?? {}
  const [start, join] = [words(fields.start), words(members?.start ?? fields.start)]
  const { expectedCrashes, stopSignal, stopTimeoutMs, upgrade } = fields
  const second = upgrade?.start === undefined ? undefined : words(upgrade.start)
  if (second && members?.start !== undefined)
    throw new DefinitionError(
      'upgrade.start cannot replace both start and members.start; use an option in both, and upgrade.options',
    )
  const definition: SystemDefinition<Client> = {
    ...generalFields(fields),
    ...(nodes !== undefined && { nodes }),
    ports,
    files: (node) =>
      mapValues({ ...fields.files, ...(node.joins && members?.files) }, (text) => fill(text, withLists(node, lists))),
    // Split before filling in, so that a value with spaces stays one argument.
    start: (node) => (node.joins ? join : start).map((word) => fill(word, withLists(node, lists))),
    ...(stopSignal && { stopSignal }),
    ...(stopTimeoutMs && { stopTimeoutMs }),
    ...(expectedCrashes && { expectedCrashes }),
    ...(upgrade && {
      upgrade: {
        ...(second && { start: (node) => second.map((word) => fill(word, withLists(node, lists))) }),
        ...(upgrade.options && { options: upgrade.options }),
        ...(upgrade.version !== undefined && { version: versionOf(upgrade.version) }),
      },
    }),
    startsInOrder: fields.startsInOrder ?? false,
    ...(hosts !== undefined && { hosts: hosts ?? false }),
    ...(ready && { ready: readyOf(ready, ports, httpAccess(fields, directory)) }),
    ...clientFields(fields, directory, file),
    ...(members && { members: membersOf(members, fields) }),
    ...(logEvents && { logEvents: mapValues(logEvents, (text = '', name) => patternOf(`logEvents.${name}`, text)) }),
  }
  return definition as SystemDefinition // Only the functions of this definition use its clients.
}

/** The fields that say how clients reach a node and what they ask it. */
export function clientFields(
  fields: ClientFields,
  directory: string,
  file = resolve(directory, 'definition.yaml'),
): Omit<SystemDefinition<Client>, 'nodes' | 'ports' | 'start'> {
  const { applied, group, leads, operations, protocol, retries, servesClients, version, workload, workloads } = fields
  const surelyFailed = fields.surelyFailed ?? []
  const client = words(fields.client ?? '')
  if (Array.isArray(operations) !== client.length > 0) {
    throw new DefinitionError(
      client.length > 0
        ? 'operations is an object; expected a list of names, because client executes them'
        : 'operations is a list; expected a request or command for each operation, or the field client',
    )
  }
  const access = httpAccess(fields, directory)
  return {
    connect: (node) => ({
      node,
      closing: new AbortController(),
      http: http(access.origin(node), { ...access.options(node), surelyFailed }),
      program: program([...client.map((word) => fill(word, node)), node.address], directory),
    }),
    close({ closing, http, program }) {
      closing.abort()
      http.close()
      program.close()
    },
    operations: Array.isArray(operations)
      ? operationsFor(operations, ({ program }: Client, request) => program.call(request))
      : operationsOf(operations, surelyFailed),
    // YAML has no `undefined`.
    ...((workload ?? fields.defaults) !== undefined && {
      defaults: { ...(fields.defaults as RunSettings), ...(workload !== undefined && { workload }) },
    }),
    ...(workloads && { workloads: workloads.map((path) => resolve(directory, path)) }),
    ...(fields.faults && { faults: faultsIn(fields.faults, file) }),
    ...(retries && { retries }),
    ...(protocol && { protocol }),
    ...(leads && { leads: leadsOf(leads) }),
    ...(group && { group: questionOf<Group>(group) }),
    ...(servesClients && { servesClients: isAmong(servesClients) }),
    ...(applied && { applied: questionOf<number>(applied) }),
    ...(version !== undefined && { version: versionOf(version) }),
    ...isolationField(fields),
  }
}

function versionOf(command: string): NonNullable<SystemDefinition['version']> {
  const split = words(command).map(fillEnvironment)
  return command.includes('{options.') ? (options) => split.map((word) => fill(word, { options })) : split
}

/** Reads the definition of a program for Maelstrom. Returns `undefined` if the text describes another kind. */
export function maelstromTemplate(text: string): MaelstromDefinition | undefined {
  const given = parseText(text)
  if (!describesMaelstrom(given)) return undefined
  const fields = readFields(maelstromFile, given)
  const { nodes, protocol, workload } = fields
  const start = words(fields.start)
  return {
    protocol,
    ...generalFields(fields),
    ...(nodes !== undefined && { nodes }),
    ...(workload !== undefined && { workload }),
    ...isolationField(fields),
    start: (node) => start.map((word) => fill(word, node)),
  }
}

export function generalFields({
  install,
  options,
  summary,
  vary,
}: ClientFields | MaelstromFields): Pick<SystemDefinition, 'summary' | 'options' | 'install' | 'vary'> {
  return {
    ...(summary !== undefined && { summary }),
    ...(install !== undefined && { install }),
    ...(vary && { vary: vary as Variations }), // YAML has no `undefined`.
    options: mapValues(options ?? {}, (value) => ({ summary: '', default: value })),
  }
}

interface Client {
  readonly node: DefinedNode
  /** Kills the command of an operation that has timed out. */
  readonly closing: AbortController
  readonly http: HttpClient
  /** Has no process unless the definition names a `client`. */
  readonly program: ClientProgram
}

interface Exit {
  readonly exitCode?: number | undefined
  readonly failed: boolean
  readonly stderr: string
}

type Arguments = Readonly<Record<string, Json>>

/** The schema has checked that the fields of exactly one form are given. */
function readyOf(fields: ReadyFields, ports: SystemDefinition['ports'], access: HttpAccess): ReadyCheck {
  const { say, send = '', expect = '' } = fields
  if (fields.port !== undefined) return { port: fields.port }
  if (say !== undefined) return { say, send: fillEnvironment(send), expect: patternOf('ready.expect', expect) }
  const scheme = fields.https === undefined ? 'http' : 'https'
  const [port, path] = [fields[scheme] ?? '', fillEnvironment(fields.path ?? '')]
  if (!Object.hasOwn(ports, port)) throw new DefinitionError(`ready names the port '${port}', which is not in ports`)
  return async (node) => {
    await requireSuccess(`${scheme}://${node.listen[port]}`, path, access.options(node))
    return true
  }
}

function operationsOf(
  senders: Readonly<Record<string, OperationFields>>,
  surelyFailed: readonly number[],
): AnyOperations<Client> {
  const sends = mapValues(senders, (sender) => senderOf(sender, surelyFailed))
  return operationsFor(Object.keys(sends), (client: Client, request) =>
    sends[request.f]?.(client, argumentsOf(request)),
  )
}

/** The placeholders of an operation. `{from}` and `{to}` are the parts of a pair, as in a compare-and-set. */
function argumentsOf({ key, value }: Request): Arguments {
  const [from = null, to = null] = Array.isArray(value) ? value : []
  return { key, ...(value !== undefined && { value }), ...(Array.isArray(value) && { from, to }) }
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
function questionOf<Answer>(fields: Sender) {
  const send = senderOf(fields, [])
  return (client: Client) => send(client, {}) as Promise<Answer>
}

/** The role and the term come from one response, so that they belong together. */
function leadsOf({ term: termPath, ...fields }: NonNullable<ClientFields['leads']>) {
  if (termPath === undefined) return questionOf<Leadership>(fields)
  const ask = questionOf<unknown>({ ...fields, value: '' })
  return async (client: Client): Promise<Leadership> => {
    const response = await ask(client)
    const isLeader = extract(response, fields.value ?? '')
    if (isLeader !== true) return isLeader as Leadership
    const term = Number(extract(response, termPath))
    return Number.isSafeInteger(term) ? { term } : true
  }
}

function membersOf(fields: MembersFields, { lists, surelyFailed }: SystemFields): Members<Client> {
  const list = questionOf<unknown>(fields.list)
  const beforeList = fields.beforeList && questionOf<unknown>(fields.beforeList)
  const [add, remove] = [senderOf(fields.add, surelyFailed ?? []), senderOf(fields.remove, surelyFailed ?? [])]
  const { node = '', id = node, isLearner } = fields.list
  const promote = fields.promote && senderOf(fields.promote, surelyFailed ?? [])
  if (promote && isLearner === undefined)
    throw new DefinitionError('members.promote needs members.list.isLearner, which shows the members to promote')
  const memberOf = (entry: unknown) => ({
    id: extract(entry, id),
    node: extract(entry, node),
    isLearner: isLearner !== undefined && extract(entry, isLearner) === true,
  })
  return {
    async list(client) {
      await beforeList?.(client)
      const entries = await list(client)
      // The tester checks the form of each list that it gets.
      return (Array.isArray(entries) ? entries.map(memberOf) : entries) as ListedMember[]
    },
    add: (client, other) => add(client, {}, { other: withLists(other, lists ?? {}) }),
    remove: (client, member, other) => remove(client, { member }, { other: withLists(other, lists ?? {}) }),
    ...(promote && {
      promote: (client, member, other) => promote(client, { member }, { other: withLists(other, lists ?? {}) }),
    }),
  }
}

/**
 * Returns a function that sends one request, or runs one command, and extracts the value from the answer. `args` are
 * encoded in a URL, and the placeholders of `nodes` are not.
 */
function senderOf(
  fields: OperationFields,
  surelyFailed: readonly number[],
): (client: Client, args: Arguments, nodes?: object) => Promise<unknown> {
  const { body, request = '', value: path = '' } = fields
  if (fields.command !== undefined) {
    const command = words(fields.command)
    return async ({ closing, node }, args, nodes) => {
      const [file = '', ...rest] = command.map((word) => fill(word, { ...node, ...nodes, ...args }))
      // With `cleanup`, execa would install signal handlers in a program that calls `run`.
      const ending = { cancelSignal: closing.signal, killSignal: 'SIGKILL', cleanup: false } as const
      const requireExit0 = ({ exitCode, failed, stderr }: Exit): void => {
        if (!failed) return
        const why = `${file} exited with code ${exitCode}: ${masked(stderr).slice(0, 200)}`
        throw exitCode !== undefined && surelyFailed.includes(exitCode) ? new SurelyFailed(why) : new Error(why)
      }
      if (fields.stream) {
        const running = execa(file, rest, { ...ending, reject: false, buffer: { stdout: false } })
        const output = running.iterable({ binary: true })
        const chunks = async function* (): AsyncIterable<Uint8Array> {
          yield* output
          requireExit0(await running)
        }
        return batchesIn(parsedLines(chunks()), path)
      }
      const exit = await execa(file, rest, { ...ending, reject: false })
      requireExit0(exit)
      return extract(exit.stdout.trim() === '' ? null : parsed(exit.stdout), path) // No output: an absent key.
    }
  }
  const [method = '', url = ''] = words(request)
  if (url.startsWith('https://')) {
    throw new DefinitionError(
      `the request '${method} ${url}' must name only a path; for TLS, add url: 'https://{address}'`,
    )
  }
  return async ({ http, node }, args, nodes) => {
    const encoded = mapValues(args, urlEncoded)
    const filled = body === undefined ? undefined : fillJson(body, { ...node, ...nodes, ...args })
    const target = fill(url, { ...node, ...nodes, ...encoded })
    if (fields.stream) return batchesIn(await httpLines(http, method, target, filled), path)
    return extract(await http.call(method, target, filled), path)
  }
}

/** Skips the lines that have nothing at the path, such as heartbeats. */
async function* batchesIn(lines: AsyncIterable<unknown>, path: string): AsyncIterable<unknown> {
  for await (const line of lines) {
    const batch = extract(line, path)
    if (batch !== undefined) yield batch
  }
}

function urlEncoded(value: Json): Json {
  if (typeof value !== 'object' || value === null) return encodeURIComponent(String(value))
  return Array.isArray(value) ? value.map(urlEncoded) : mapValues({ ...(value as Arguments) }, urlEncoded)
}

/** Adds each list as a property of all nodes: with `sites: '{id}=http://{shown.http}'`, `{all.sites}` is the whole list. */
function withLists(node: DefinedNode, lists: Readonly<Record<string, string>>): object {
  const add = (each: DefinedNode): object => ({ ...each, ...mapValues(lists, (text) => fill(text, each)) })
  const members = 'members' in lists ? {} : { members: (node.members ?? node.all).map(add) }
  return { ...add(node), ...members, all: node.all.map(add), others: node.others.map(add) }
}

function mapValues<From, To>(
  record: Readonly<Record<string, From>>,
  map: (value: From, name: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value, name)]))
}
