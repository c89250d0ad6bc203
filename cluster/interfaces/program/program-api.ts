/**
 * The client API of the programs of this project as plain data, independent of HTTP: how a request is sent, and what each
 * answer means. Real and simulated clients share it.
 */
import type { KvRequest, Output, Reply, Request } from '../operation.ts'
import type { NodeId, NodeStatus } from '../system.ts'

/** `body` is the parsed JSON, or `undefined` if there is none. `path` is still percent-encoded. */
export interface ApiRequest {
  readonly method: string
  readonly path: string
  readonly body: unknown
}

export interface ApiAnswer {
  readonly status: number
  /** JSON. */
  readonly body: Readonly<Record<string, unknown>>
}

/** Sends the answer to a request. */
export type Answer = (answer: ApiAnswer) => void

/** The type of a field that holds a transaction, as error messages name it. */
export const partsType = 'list of ["r", KEY, null] and ["append", KEY, NUMBER]'

interface ApiOperation {
  readonly method: string
  readonly action?: string
  readonly fields?: Readonly<Record<string, readonly ('string' | 'number' | 'null' | typeof partsType)[]>>
}

/**
 * How each operation is sent to `/kv/KEY` or `/kv/KEY/ACTION`, and what each field of its body may be. With one field,
 * that is the value of the request; with several, the value is the list of them.
 */
export const apiOperations: Readonly<Record<KvRequest['f'], ApiOperation>> = {
  read: { method: 'GET' },
  write: { method: 'PUT', fields: { value: ['string', 'number'] } },
  delete: { method: 'DELETE' },
  cas: { method: 'POST', action: 'cas', fields: { from: ['string', 'number', 'null'], to: ['string', 'number'] } },
  append: { method: 'POST', action: 'append', fields: { value: ['string'] } },
  txn: { method: 'POST', action: 'txn', fields: { parts: [partsType] } },
}

const operationsByName = new Map(Object.entries(apiOperations))

export function toApi(request: Request): ApiRequest {
  const { f, key } = request
  const operation = operationsByName.get(f)
  if (operation === undefined) throw new Error(`the key-value store has no operation '${f}'`)
  const { method, action, fields = {} } = operation
  const { value } = request
  const values = f === 'cas' && Array.isArray(value) ? value : value === undefined ? [] : [value]
  const body =
    values.length === 0 ? undefined : Object.fromEntries(Object.keys(fields).map((field, at) => [field, values[at]]))
  return { method, path: `/kv/${encodeURIComponent(key)}${action === undefined ? '' : `/${action}`}`, body }
}

/**
 * 200, and 404 for a read of an absent key: the request took effect. 409, 503 `not_done` and every other 4xx: it
 * certainly did not. Everything else, such as 503 `perhaps_done`: it may or may not have taken effect.
 */
export function fromApi({ f }: Request, { status, body }: ApiAnswer): Reply {
  if (status === 200) return { type: 'ok', output: body as Output } // Only the programs of this project answer.
  const { error, version } = body as Failure
  if (status === 404 && error === 'not_found' && f === 'read') {
    return { type: 'ok', output: { value: null, ...(version === undefined ? {} : { version }) } }
  }
  return failureOf({ status, body })
}

export function failureOf({ status, body }: ApiAnswer): Exclude<Reply, { type: 'ok' }> {
  const { error = `status ${status}`, leader, reason } = body as Failure
  const contact = error === 'not_leader' ? 'not-leader' : 'responded'
  if (status === 409) return { type: 'fail', error, contact, ...(leader === undefined ? {} : { leader }) }
  const type = error === 'not_done' || (status >= 400 && status < 500) ? 'fail' : 'info'
  return { type, error: reason === undefined ? error : `${error}: ${reason}`, contact }
}

interface Failure {
  readonly error?: string
  readonly reason?: string
  /** The node that can execute the request. */
  readonly leader?: NodeId
  /** The version of an absent key. */
  readonly version?: number
}

/** Reads the answer to `GET /status`. */
export function parseStatus(node: NodeId, { status, body }: ApiAnswer): NodeStatus | undefined {
  if (status !== 200) return undefined
  const { role, term, leader, commit, applied, counters } = body as unknown as NodeStatus
  return { node, role, term, leader: leader ?? undefined, commit, applied, counters }
}
