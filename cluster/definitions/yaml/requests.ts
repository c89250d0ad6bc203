/** Turns the requests of a definition in YAML into functions. They send the request, and return its result or throw. */
import { DefinitionError } from '../../base/definition-error.ts'
import { contextOf, extract } from '../../base/placeholders.ts'
import type { Methods } from '../../base/proto-files.ts'
import { conditionsOf } from '../../clients/conditions.ts'
import { presentOperation } from '../../clients/raw-responses.ts'
import { operationsFor } from '../../clients/signatures.ts'
import type { Request } from '../../system/operation.ts'
import { type AnyOperations, type DefinedNode, type Leadership, SurelyFailed } from '../definition.ts'
import type { Client } from './client.ts'
import { holdsFor, type Meaning, meaningOf, statusesIn } from './meaning.ts'
import type { ClientFields, OperationFields, Sender } from './schema.ts'
import { type Arguments, type Call, type Exchange, transportOf } from './transports.ts'

/** `args` are encoded in a URL, and the placeholders of `nodes` are not. */
type Send = (client: Client, args: Arguments, nodes?: object) => Promise<unknown>

/** The fields of a definition that apply to several requests. */
type Shared = Partial<Pick<ClientFields, 'surelyFailed' | 'follow'>> & { readonly methods: Methods }

/** 303 is missing, because it says that the request was executed. */
const redirects = [301, 302, 307, 308]

export function operationsOf(
  operations: Readonly<Record<string, OperationFields>>,
  shared: Shared,
): AnyOperations<Client> {
  const sends = new Map(Object.entries(operations).map(([name, each]) => [name, operationOf(name, each, shared)]))
  return operationsFor([...sends.keys()], (client: Client, request) =>
    sends.get(request.f)?.(client, argumentsOf(request)),
  )
}

/** `field` is the path to `fields` in the definition. */
export function senderOf(field: string, fields: OperationFields, { follow, methods, surelyFailed }: Shared): Send {
  const transport = transportOf(field, fields, methods)
  const meaningFor = meaningOf(field, fields, surelyFailed)
  const hints = conditionsOf('follow', typeof follow === 'object' ? follow : undefined)
  const callsOf = callerOf(fields)

  /** A request goes on only after a certain failure, so it takes effect at most once. No node gets it twice. */
  const sendTo = async (node: DefinedNode, callAt: CallAt, asked: readonly string[]): Promise<unknown> => {
    const call = callAt(node)
    const exchange = await transport.send(call)
    const isRedirect = follow && exchange.location !== undefined && redirects.some((is) => is === exchange.status)
    const meaning: Meaning = isRedirect ? { type: 'failed' } : meaningFor(exchange, call.context)
    if (meaning.type === 'result') return meaning.value
    const isNamed = (other: DefinedNode): boolean =>
      isRedirect ? isAt(other, exchange) : hints.some((hint) => hint.holds(exchange, callAt(other).context))
    const mayFollow = meaning.type === 'failed' && !presentOperation()?.delivery.isDirect
    const [leader, ...others] = mayFollow ? node.all.filter(isNamed) : []
    if (leader !== undefined && others.length === 0 && ![...asked, node.id].includes(leader.id))
      return sendTo(leader, callAt, [...asked, node.id])
    const remark = isRedirect ? `the redirect to ${exchange.location} leads to no further node` : meaning.remark
    const message = `${exchange.describe()}${remark === undefined ? '' : ` (${remark})`}`
    throw meaning.type === 'failed' ? new SurelyFailed(message) : new Error(message)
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
): (client: Client) => Promise<Result> {
  const send = senderOf(field, fields, { methods })
  return (client) => send(client, {}) as Promise<Result>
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
    if (isLeader !== true || termPath === undefined) return isLeader as Leadership // The trial checks its type.
    const term = Number(extract(body, termPath, call.context))
    return Number.isSafeInteger(term) ? { term } : true
  }
}

function operationOf(name: string, fields: OperationFields, shared: Shared): Send {
  const field = `operations.${name}`
  const misplaced = (['mismatch', 'fromAbsent'] as const).find((each) => each in fields && name !== 'cas')
  if (misplaced !== undefined) throw new DefinitionError(`${field} has ${misplaced}, which only cas can have`)
  // The test for retries watches only that port.
  if (fields.port !== undefined)
    throw new DefinitionError(`${field} has port; operations go to the first port for clients, so list theirs first`)
  if (fields.mismatch && (fields.ok ?? fields.value) === undefined)
    throw new DefinitionError(`${field} has mismatch; expected ok too, which says when the value was replaced`)
  if (fields.stream) return streamOf(field, fields, shared)
  const send = senderOf(field, fields, shared)
  return async (client, args) => {
    if (fields.fromAbsent === false && args.from === null) throw new SurelyFailed('not sent, as fromAbsent is false')
    return send(client, args)
  }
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
    if (batch !== undefined && !isUnset) yield batch
  }
}

type CallAt = (node: DefinedNode) => Call

/** A request draws its ids once, and keeps them at each node that it goes to. */
function callerOf(fields: Sender): (client: Client, args: Arguments, nodes?: object) => CallAt {
  const hasSerial = /(?<!\$)\{serial[|}]/.test(JSON.stringify(fields))
  const hasClientId = /(?<!\$)\{clientId[|}]/.test(JSON.stringify(fields))
  return (client, args, nodes) => {
    // The context of an operation outlasts it in the timers that it has started, so questions to a node must ignore it.
    const operation = hasSerial && hasClientId && 'key' in args ? presentOperation() : undefined
    const ids = operation?.delivery.ids ?? client.nextIds(hasSerial)
    if (operation) operation.ids = ids
    return (node) => ({ client, node, args, context: contextOf(node, nodes, ids, args) })
  }
}

/** The placeholders of an operation. `{from}` and `{to}` are the parts of a pair, as in a compare-and-set. */
function argumentsOf({ key, value }: Request): Arguments {
  const [from = null, to = null] = Array.isArray(value) ? value : []
  return { key, ...(value !== undefined && { value }), ...(Array.isArray(value) && { from, to }) }
}

/** Whether a redirect names the node. Programs that know only the ports of their peers call each host `localhost`. */
function isAt(node: DefinedNode, { location = '' }: Exchange): boolean {
  const [, host = '', port] = /^(?:\w+:)?(?:\/\/)?([^/]+):(\d+)(?:[/?]|$)/.exec(location) ?? []
  const addresses = [node.address, ...Object.values(node.listen), ...Object.values(node.shown)]
  const isLocal = ['localhost', '127.0.0.1', '0.0.0.0', '[::1]', node.id].includes(host)
  return addresses.some((each) => each === `${host}:${port}` || (isLocal && each.endsWith(`:${port}`)))
}
