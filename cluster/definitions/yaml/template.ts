/**
 * Definitions as YAML or JSON, for systems that speak HTTP, gRPC or lines over TCP, or have a command-line client. Their strings may contain
 * placeholders (`placeholders.ts`).
 */

import { resolve } from 'node:path'
import { DefinitionError } from '../../base/definition-error.ts'
import { extract, fill, fillEnvironment, fillWords } from '../../base/placeholders.ts'
import type { Methods } from '../../base/proto-files.ts'
import type { RunSettings, Variations } from '../../base/settings.ts'
import type { AuditSettings } from '../../interfaces/audit-settings.ts'
import type { Received } from '../../interfaces/operation.ts'
import { loadFormats } from '../../messages/decode-file.ts'
import { describesMaelstrom } from '../check-definition.ts'
import { writtenInYaml } from '../clients/advice.ts'
import { program } from '../clients/client-program.ts'
import { conditionsOf, patternOf } from '../clients/conditions.ts'
import { isSuccess, requireSuccess } from '../clients/http.ts'
import { fieldsWithCommands, words } from '../command-words.ts'
import type {
  DefinedNode,
  Group,
  ListedMember,
  MaelstromDefinition,
  Members,
  ReadyCheck,
  StartStep,
  SystemDefinition,
} from '../definition.ts'
import { maelstromSchema, systemSchema } from '../schema.ts'
import { Client } from './client.ts'
import { faultsIn } from './faults.ts'
import { checkSharedConditions, methodsOf } from './grpc-methods.ts'
import { type HttpAccess, httpAccess, splitHeaders } from './http-access.ts'
import { isolationField } from './isolation.ts'
import { warnOfJoinedFlags, withLists } from './lists.ts'
import { holdsFor, statusesIn } from './meaning.ts'
import { operationsIn, withHeaders } from './operation-fields.ts'
import { parseText, readFields } from './read-fields.ts'
import { leadsOf, operationsOf, questionOf, senderOf, withExactIds } from './requests.ts'
import {
  type ClientFields,
  type MaelstromFields,
  type MembersFields,
  maelstromFile,
  type ReadyFields,
  type Sender,
  type SystemFields,
  systemFile,
} from './schema.ts'

/** Reads a definition. Throws a `DefinitionError` that names the wrong field. */
export function templateDefinition(text: string, directory = process.cwd(), file?: string): SystemDefinition {
  const fields = readFields(systemFile, text, systemSchema)
  const { hostname, hosts, lists, logEvents, members, ports, ready } = fields
  const nodes = fields.nodes ?? (Array.isArray(hostname) ? hostname.length : undefined)
  const [start, join] = [words(fields.start), words(members?.start ?? fields.start)]
  warnOfJoinedFlags([...new Set([...start, ...join])], lists)
  const { expectedCrashes, projectFiles, startTimeoutMs, stopSignal, stopTimeoutMs, upgrade, workBudget } = fields
  const second = upgrade?.start === undefined ? undefined : words(upgrade.start)
  if (second && members?.start !== undefined)
    throw new DefinitionError(
      'upgrade.start cannot replace both start and members.start; use an option in both, and upgrade.options',
    )
  const definition: SystemDefinition<Client> = {
    ...generalFields(fields),
    ...(nodes !== undefined && { nodes }),
    ports,
    ...(hostname !== undefined && { hostname: (node) => hostnameOf(node, hostname) }),
    files: (node) =>
      mapValues({ ...fields.files, ...(node.joins && members?.files) }, (text) => fill(text, withLists(node, lists))),
    ...(fields.build && { build: fields.build }),
    start: (node) => fillWords(node.joins ? join : start, withLists(node, lists)),
    ...(projectFiles && { projectFiles }),
    ...(fields.allowOutside && { allowOutside: fields.allowOutside }),
    ...(startTimeoutMs && { startTimeoutMs }),
    ...(stopSignal && { stopSignal }),
    ...(stopTimeoutMs && { stopTimeoutMs }),
    ...(workBudget && { workBudget }),
    ...(expectedCrashes && { expectedCrashes }),
    ...(fields.payloads && { payloads: fields.payloads }),
    ...(upgrade && {
      upgrade: {
        ...(second && { start: (node) => fillWords(second, withLists(node, lists)) }),
        ...(upgrade.options && { options: upgrade.options }),
        ...(upgrade.version !== undefined && { version: versionOf(upgrade.version) }),
      },
    }),
    startsInOrder: fields.startsInOrder ?? false,
    ...(fields.recordMessages !== undefined && { recordMessages: fields.recordMessages }),
    ...(hosts !== undefined && { hosts: hosts ?? false }),
    ...(fields.parallel && { parallel: true }),
    ...(ready && { ready: readyOf(ready, ports, httpAccess(fields, directory)) }),
    ...clientFields(fields, directory, file),
    ...((fields.messages || fields.proto) && {
      messages: loadFormats({ proto: fields.proto, ...fields.messages }, directory),
    }),
    ...(fields.steps && { steps: stepsOf(fields, methodsOf(fields, directory)) }),
    ...(members && { members: membersOf(members, fields, methodsOf(fields, directory)) }),
    ...(fields.moveLeader && { moveLeader: moveLeaderOf(fields.moveLeader, fields, methodsOf(fields, directory)) }),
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
  const { applied, group, leads, protocol, retries, servesClients, version, workload, workloads } = fields
  const client = words(fields.client ?? '')
  const operations = operationsIn(fields)
  if (client.length > 0 && fields.follow)
    throw new DefinitionError('follow needs requests; a client must follow by itself')
  const access = httpAccess(fields, directory)
  const methods = methodsOf(fields, directory)
  checkSharedConditions(fields, methods)
  const connect = (node: DefinedNode): Client =>
    new Client(node, {
      access,
      directory,
      program: program([...client.map((word) => fill(word, node)), node.address], directory),
      surelyFailed: statusesIn(fields.surelyFailed).filter((each) => typeof each === 'number'),
      isAlreadyRunning: !('start' in fields),
    })
  const { ofOperations } = splitHeaders(fields)
  const sent = mapValues(operations, (each) => withHeaders(each, ofOperations))
  writtenInYaml.set(connect, { format: 'YAML', fields, operations })
  return {
    connect,
    close: (client) => client.close(),
    // The statuses and conditions in `surelyFailed` describe responses of nodes, and not the lines of a client.
    operations: operationsOf(sent, client.length > 0 ? { methods } : { ...fields, methods }),
    // YAML has no `undefined`.
    ...((workload ?? fields.defaults) !== undefined && {
      defaults: { ...(fields.defaults as RunSettings), ...(workload !== undefined && { workload }) },
    }),
    ...(workloads && { workloads: workloads.map((path) => resolve(directory, path)) }),
    ...(fields.faults && {
      faults: faultsIn(fields.faults, file, (field, request) => questionOf(field, request, methods)),
    }),
    ...(fields.scenarios && { scenarios: fields.scenarios }),
    ...(retries && { retries }),
    ...(fields.clientErrors && { clientErrors: fields.clientErrors }),
    ...(protocol && { protocol }),
    ...(fields.promises && { promises: fields.promises }),
    ...(fields.audit !== undefined && { audit: fields.audit as AuditSettings | false }),
    ...(leads && { leads: leadsOf(leads, methods) }),
    ...(group && { group: questionOf<Group>('group', group, methods, withExactIds) }),
    ...(servesClients && { servesClients: isAmong(servesClients) }),
    ...(applied && { applied: questionOf<number>('applied', applied, methods) }),
    ...(version !== undefined && { version: versionOf(version) }),
    ...isolationField(fields),
  }
}

function hostnameOf(node: DefinedNode, given: string | readonly string[]): string {
  const name = typeof given === 'string' ? given : given[node.index]
  if (name !== undefined) return fill(name, node)
  throw new DefinitionError(`hostname has no name for ${node.id}; expected one for each of ${node.all.length} nodes`)
}

function versionOf(command: string): NonNullable<SystemDefinition['version']> {
  const split = words(command).map(fillEnvironment)
  return command.includes('{options.') ? (options) => split.map((word) => fill(word, { options })) : split
}

/** Reads the definition of a program for Maelstrom. Returns `undefined` if the text describes another kind. */
export function maelstromTemplate(text: string): MaelstromDefinition | undefined {
  const given = parseText(text)
  if (!describesMaelstrom(given)) return undefined
  const fields = readFields(maelstromFile, text, maelstromSchema)
  const { nodes, protocol, workload } = fields
  const start = words(fields.start)
  return {
    protocol,
    ...generalFields(fields),
    ...(nodes !== undefined && { nodes }),
    ...(workload !== undefined && { workload }),
    ...(fields.allowOutside && { allowOutside: fields.allowOutside }),
    ...isolationField(fields),
    ...(fields.build && { build: fields.build }),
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

/** The schema has checked that the fields of exactly one form are given. */
function readyOf(fields: ReadyFields, ports: SystemDefinition['ports'], access: HttpAccess): ReadyCheck {
  const { say, send = '', expect = '' } = fields
  if (fields.port !== undefined) return { port: fields.port }
  if (say !== undefined) return { say, send: fillEnvironment(send), expect: patternOf('ready.expect', expect) }
  const scheme = fields.https === undefined ? 'http' : 'https'
  const [port, path] = [fields[scheme] ?? '', fillEnvironment(fields.path ?? '')]
  if (!Object.hasOwn(ports, port)) throw new DefinitionError(`ready names the port '${port}', which is not in ports`)
  const ok = conditionsOf('ready.ok', fields.ok)
  return async (node) => {
    const isReady = (response: Received): boolean =>
      holdsFor(ok, { ...response, isSuccess: isSuccess(response.status) }, node)
    await requireSuccess(`${scheme}://${node.listen[port]}`, path, access.options(node), fields.ok && isReady)
    return true
  }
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

function stepsOf({ follow, lists, steps = {} }: SystemFields, methods: Methods): Record<string, StartStep<Client>> {
  const placeholdersOf = (node: DefinedNode): object => withLists(node, lists)
  const defined = mapValues(steps, ({ once = false, ...request }, name): StartStep<Client> => {
    // JavaScript puts such a name before all others.
    if (!/^[a-zA-Z][\w-]*$/.test(name))
      throw new DefinitionError(`steps has the name '${name}'; expected a word that begins with a letter`)
    const shared = { methods, placeholdersOf, ...(once && follow && { follow }) }
    const send = senderOf(`steps.${name}`, request, shared, (value) => value) // Later requests send it unrounded.
    return { once, run: (client) => send(client, {}) }
  })
  noteCommands(defined, Object.values(steps))
  return defined
}

function membersOf(fields: MembersFields, { lists, surelyFailed }: SystemFields, methods: Methods): Members<Client> {
  const list = questionOf<unknown>('members.list', fields.list, methods, withExactIds)
  const beforeList = fields.beforeList && questionOf<unknown>('members.beforeList', fields.beforeList, methods)
  const change = (name: string, request: Sender) => senderOf(`members.${name}`, request, { methods, surelyFailed })
  const [add, remove] = [fields.add && change('add', fields.add), change('remove', fields.remove)]
  const { node = '', id = node, isLearner } = fields.list
  const promote = fields.promote && change('promote', fields.promote)
  if (promote && isLearner === undefined)
    throw new DefinitionError('members.promote needs members.list.isLearner, which shows the members to promote')
  const memberOf = (entry: unknown) => ({
    id: withExactIds(extract(entry, id)),
    node: extract(entry, node),
    isLearner: isLearner !== undefined && extract(entry, isLearner) === true,
  })
  const members: Members<Client> = {
    async list(client) {
      await beforeList?.(client)
      const entries = await list(client)
      // The tester checks the form of each list that it gets.
      return (Array.isArray(entries) ? entries.map(memberOf) : entries) as ListedMember[]
    },
    ...(add && { add: (client, other) => add(client, {}, { other: withLists(other, lists) }) }),
    remove: (client, member, other) => remove(client, { member }, { other: withLists(other, lists) }),
    ...(promote && {
      promote: (client, member, other) => promote(client, { member }, { other: withLists(other, lists) }),
    }),
  }
  noteCommands(members, [fields.list, fields.beforeList, fields.add, fields.remove, fields.promote])
  return members
}

function moveLeaderOf(request: Sender, { lists, surelyFailed }: SystemFields, methods: Methods) {
  const send = senderOf('moveLeader', request, { methods, surelyFailed })
  const moveLeader = (client: Client, other: DefinedNode) => send(client, {}, { other: withLists(other, lists) })
  noteCommands(moveLeader, [request])
  return moveLeader
}

function noteCommands(field: object, requests: readonly (Sender | undefined)[]): void {
  if (requests.some((request) => request?.command !== undefined)) fieldsWithCommands.add(field)
}

function mapValues<From, To>(
  record: Readonly<Record<string, From>>,
  map: (value: From, name: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value, name)]))
}
