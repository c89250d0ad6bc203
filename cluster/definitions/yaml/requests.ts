/** Turns the requests of a definition in YAML into functions. They send the request, and return its result or throw. */

import { DefinitionError } from '../../base/definition-error.ts'
import { stringifyExact, withNumbers } from '../../base/exact-json.ts'
import { contextOf, extract } from '../../base/placeholders.ts'
import type { Methods } from '../../base/proto-files.ts'
import type { Request } from '../../interfaces/operation.ts'
import { withContact } from '../clients/client-errors.ts'
import { conditionsOf } from '../clients/conditions.ts'
import { presentOperation } from '../clients/raw-responses.ts'
import { operationsFor } from '../clients/signatures.ts'
import { type AnyOperations, type DefinedNode, type Leadership, SurelyFailed } from '../definition.ts'
import { hostNamesOf, plainName } from '../host-names.ts'
import type { Client } from './client.ts'
import { holdsFor, type Meaning, meaningOf, statusesIn } from './meaning.ts'
import { isForClient } from './operation-fields.ts'
import type { ClientFields, OperationFields, Sender } from './schema.ts'
import { type Arguments, type Call, type Exchange, transportOf } from './transports.ts'
import { usesVersion, type Versioned, versionedCas, versionedResult } from './versioned-cas.ts'

/** `args` are encoded in a URL, and the placeholders of `nodes` are not. */
type Send = (client: Client, args: Arguments, nodes?: object) => Promise<unknown>

/** The fields of a definition that apply to several requests. */
interface Shared {
  readonly surelyFailed?: ClientFields['surelyFailed']
  readonly follow?: ClientFields['follow']
  readonly methods: Methods
  /** Returns the placeholders of a node. Default: its own properties. */
  readonly placeholdersOf?: (node: DefinedNode) => object
}

/** 303 is missing, because it says that the request was executed. */
const redirects = [301, 302, 307, 308]

export function operationsOf(
  operations: Readonly<Record<string, OperationFields>>,
  shared: Shared,
): AnyOperations<Client> {
  const sends = new Map(Object.entries(operations).map(([name, each]) => [name, operationOf(name, each, shared)]))
  const { cas, read } = operations
  const write = sends.get('cas')
  if (cas && write && usesVersion(cas)) sends.set('cas', versionedCas(versionedReadOf(read, cas, shared), write))
  else if (read?.version !== undefined)
    throw new DefinitionError('operations.read has version; expected an operation cas that sends {version}')
  const plain = Object.keys(operations).filter((name) => Object.keys(operations[name] ?? {}).length === 0)
  // `json` and `unjson` together carry numbers through a store of strings. Quoted, no payload would be empty or have a line break.
  const storesStrings = read?.value?.endsWith('|unjson') === true
  return operationsFor([...sends.keys()], (client: Client, request) => {
    if (plain.includes(request.f)) return client.program.call(request)
    const isVerbatim = storesStrings && presentOperation()?.delivery.hasPayloads
    return sends.get(request.f)?.(client, { ...argumentsOf(request), ...(isVerbatim && { isVerbatim }) })
  })
}

/** `field` is the path to `fields` in the definition. `resultOf` converts the value of a success, which may contain bigints. */
export function senderOf(
  field: string,
  fields: OperationFields,
  { follow, methods, placeholdersOf, surelyFailed }: Shared,
  resultOf: (value: unknown, exchange: Exchange, context: object) => unknown = rounded,
): Send {
  const transport = transportOf(field, fields, methods)
  const meaningFor = meaningOf(field, fields, surelyFailed)
  const hints = conditionsOf('follow', typeof follow === 'object' ? follow : undefined)
  const callsOf = callerOf(fields, placeholdersOf)

  /** A request goes on only after a certain failure, so it takes effect at most once. No node gets it twice. */
  const sendTo = async (node: DefinedNode, callAt: CallAt, asked: readonly string[]): Promise<unknown> => {
    const call = callAt(node)
    const exchange = await transport.send(call)
    const isRedirect = follow && exchange.location !== undefined && redirects.some((is) => is === exchange.status)
    const meaning: Meaning = isRedirect ? { type: 'failed' } : meaningFor(exchange, call.context)
    if (meaning.type === 'result') return resultOf(meaning.value, exchange, call.context)
    const isNamed = (other: DefinedNode): boolean =>
      isRedirect ? isAt(other, exchange) : hints.some((hint) => hint.holds(exchange, callAt(other).context))
    const mayFollow = meaning.type === 'failed' && !presentOperation()?.delivery.isDirect
    const [leader, ...others] = mayFollow ? node.all.filter(isNamed) : []
    if (leader !== undefined && others.length === 0 && ![...asked, node.id].includes(leader.id))
      return sendTo(leader, callAt, [...asked, node.id])
    const remark = isRedirect ? `the redirect to ${exchange.location} leads to no further node` : meaning.remark
    const message = `${exchange.describe()}${remark === undefined ? '' : ` (${remark})`}`
    throw meaning.type === 'failed' || exchange.clientType === 'fail' ? new SurelyFailed(message) : new Error(message)
  }

  return async (client, args, nodes) => {
    try {
      return await sendTo(client.node, callsOf(client, args, nodes), [])
    } catch (error) {
      client.endSession()
      throw error
    }
  }
}

/** A question about the node itself, which never goes to another node. The trial checks the type of the result. */
export function questionOf<Result>(
  field: string,
  fields: Sender,
  methods: Methods,
  resultOf = rounded,
): (client: Client) => Promise<Result> {
  const send = senderOf(field, fields, { methods }, resultOf)
  return (client) => send(client, {}) as Promise<Result>
}

/** For results that are ids. Rounding could make two of them equal, so a large integer becomes the string of its digits. */
export function withExactIds(value: unknown): unknown {
  return withNumbers(value, (number) => (typeof number === 'bigint' ? String(number) : number))
}

/** The role and the term come from one response, so that they belong together. */
export function leadsOf(fields: NonNullable<ClientFields['leads']>, methods: Methods) {
  const { term: termPath, when } = fields
  if (when !== undefined && fields.value !== undefined)
    throw new DefinitionError('leads has both value and when; expected one of them')
  const transport = transportOf('leads', fields, methods)
  const meaningFor = meaningOf('leads', { ...fields, value: '' }, [])
  const conditions = conditionsOf('leads.when', when)
  const callsOf = callerOf(fields)
  return async (client: Client): Promise<Leadership> => {
    const call = callsOf(client, {})(client.node)
    const exchange = await transport.send(call)
    const meaning = meaningFor(when ? { ...exchange, isNotFound: false } : exchange, call.context)
    if (meaning.type !== 'result' && !conditions.some(({ hasStatus }) => hasStatus))
      throw new Error(exchange.describe())
    const body = meaning.type === 'result' ? meaning.value : exchange.body
    const isLeader = when
      ? holdsFor(conditions, exchange, call.context)
      : extract(body, fields.value ?? '', call.context)
    if (isLeader !== true || termPath === undefined) return rounded(isLeader) as Leadership // The trial checks its type.
    const found = extract(body, termPath, call.context)
    const term = found === null || found === '' ? Number.NaN : Number(found)
    return Number.isSafeInteger(term) ? { term } : true
  }
}

function operationOf(name: string, fields: OperationFields, shared: Shared): Send {
  const field = `operations.${name}`
  const misplaced = (['mismatch', 'fromAbsent'] as const).find((each) => each in fields && name !== 'cas')
  if (misplaced !== undefined) throw new DefinitionError(`${field} has ${misplaced}, which only cas can have`)
  if (fields.version !== undefined && name !== 'read')
    throw new DefinitionError(`${field} has version, which only read can have`)
  // The test for retries watches only that port.
  if (fields.port !== undefined)
    throw new DefinitionError(`${field} has port; operations go to the first port for clients, so list theirs first`)
  if (fields.mismatch && !isForClient(fields) && (fields.ok ?? fields.value) === undefined)
    throw new DefinitionError(`${field} has mismatch; expected ok too, which says when the value was replaced`)
  if (fields.stream) return streamOf(field, fields, shared)
  const send = senderOf(field, fields, shared, name === 'generate' ? withExactIds : rounded)
  const { fromAbsent, mismatch, ok, surelyFailed, value } = fields
  const meanings = {
    ...(mismatch && { mismatch }),
    ...(ok && { ok }),
    ...(surelyFailed && { surelyFailed }),
    ...(value !== undefined && { value }),
  }
  const create = typeof fromAbsent === 'object' ? senderOf(field, { ...meanings, ...fromAbsent }, shared) : send
  return async (client, args) => {
    if (fromAbsent === false && args.from === null)
      throw withContact(new SurelyFailed('not sent, as fromAbsent is false'), 'not-sent')
    return args.from === null ? create(client, args) : send(client, args)
  }
}

function versionedReadOf(read: OperationFields | undefined, cas: OperationFields, shared: Shared) {
  const path = read?.version
  if (read === undefined || path === undefined)
    throw new DefinitionError('operations.cas sends {version}; expected operations.read.version, which finds it')
  // Only concurrent clients cause a conflict, so no trial would notice that it is read as a success.
  if ((cas.ok ?? cas.value) === undefined)
    throw new DefinitionError('operations.cas sends {version}; expected ok or value, which says when it has written')
  const send = senderOf('operations.read', read, shared, (...given) => versionedResult(path, ...given))
  return (client: Client, args: Arguments) => send(client, args) as Promise<Versioned>
}

function streamOf(field: string, fields: OperationFields, { methods, surelyFailed }: Shared): Send {
  const { stream } = transportOf(field, fields, methods)
  if (stream === undefined || fields.ok || fields.absent || fields.surelyFailed)
    throw new DefinitionError(`${field} is a stream; expected only request, grpc, body, command and value`)
  const callsOf = callerOf(fields)
  return async (client, args) => {
    const call = callsOf(client, args)(client.node)
    return batchesIn(await stream(call, statusesIn(surelyFailed)), fields, call.context)
  }
}

/** Skips the lines that have nothing at the path, such as heartbeats. With gRPC, that is `null` or an empty list. */
async function* batchesIn(
  lines: AsyncIterable<unknown>,
  { grpc, value = '' }: Sender,
  context: object,
): AsyncIterable<unknown> {
  for await (const line of lines) {
    const batch = extract(line, value, context)
    const isUnset = grpc !== undefined && (batch === null || (Array.isArray(batch) && batch.length === 0))
    if (batch !== undefined && !isUnset) yield rounded(batch)
  }
}

/** A history stores only JSON, which has no bigints. */
function rounded(value: unknown): unknown {
  return withNumbers(value, Number)
}

type CallAt = (node: DefinedNode) => Call

/** A request draws its ids once, and keeps them at each node that it goes to. */
function callerOf(
  fields: Sender,
  placeholdersOf = (node: DefinedNode): object => node,
): (client: Client, args: Arguments, nodes?: object) => CallAt {
  const hasSerial = /(?<!\$)\{serial[|}]/.test(stringifyExact(fields))
  const hasClientId = /(?<!\$)\{clientId[|}]/.test(stringifyExact(fields))
  return (client, args, nodes) => {
    // The context of an operation outlasts it in the timers that it has started, so questions to a node must ignore it.
    const operation = hasSerial && hasClientId && 'key' in args ? presentOperation() : undefined
    const ids = operation?.delivery.ids ?? client.nextIds(hasSerial)
    if (operation) operation.ids = ids
    return (node) => ({ client, node, args, context: contextOf(placeholdersOf(node), nodes, ids, args) })
  }
}

/** The placeholders of an operation. `{from}` and `{to}` are the parts of a pair, as in a compare-and-set. */
function argumentsOf({ key, value }: Request): Arguments {
  const [from = null, to = null] = Array.isArray(value) ? value : []
  return { key, ...(value !== undefined && { value }), ...(Array.isArray(value) && { from, to }) }
}

/** Whether a redirect names the node. Programs that know only the ports of their peers call each host `localhost`. */
export function isAt(node: DefinedNode, { location = '' }: Pick<Exchange, 'location'>): boolean {
  const withPort = /^(?:\w+:)?(?:\/\/)?([^/]+):(\d+)(?:[/?]|$)/.exec(location)
  const host = withPort?.[1] ?? /^https?:\/\/([^/?:]+)/.exec(location)?.[1] ?? ''
  const port = withPort?.[2] ?? (location.startsWith('https:') ? '443' : '80')
  const addresses = [node.address, ...Object.values(node.listen), ...Object.values(node.shown)]
  const isNamed = hostNamesOf(node, node.all).some((name) => plainName(name) === plainName(host))
  const isLocal = ['localhost', '127.0.0.1', '0.0.0.0', '[::1]'].includes(host) || isNamed
  return addresses.some((each) => each === `${host}:${port}` || (isLocal && each.endsWith(`:${port}`)))
}
