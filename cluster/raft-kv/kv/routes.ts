/** The node's side of its API: checks requests, and refuses a wrong one with a 4xx answer that names the field. */

import type { KvRequest } from '../../interfaces/operation.ts'
import { type ApiAnswer, type ApiRequest, apiOperations, partsType } from '../../interfaces/program/program-api.ts'
import type { KvStore } from './store.ts'

export type Route =
  | { readonly to: 'kv'; readonly request: KvRequest }
  | { readonly to: 'status' }
  | { readonly to: 'refused'; readonly answer: ApiAnswer }

const maxKeyLength = 512
/** The longest value, appended text or transaction, in characters: it is written to the log and sent to every node. */
const maxValueLength = 256 * 1024

const operationsByAction = Map.groupBy(Object.entries(apiOperations), ([, { action }]) => action)

export function route({ method, path, body }: ApiRequest): Route {
  const [, area, rawKey, action, ...rest] = (path.split('?', 1)[0] ?? '').split('/')
  if (area === 'status' && rawKey === undefined) {
    return method === 'GET' ? { to: 'status' } : refuse(405, 'method', `${method} is not allowed here; use GET`)
  }
  const operations = operationsByAction.get(action) ?? []
  if (area !== 'kv' || rawKey === undefined || rest.length > 0 || operations.length === 0) {
    const actions = Object.values(apiOperations).flatMap((operation) => operation.action ?? [])
    const paths = [
      '/status',
      '/members',
      '/leader',
      '/sessions',
      '/kv/KEY',
      ...actions.map((each) => `/kv/KEY/${each}`),
    ]
    return refuse(404, 'path', `no such path: ${path}; there are ${paths.join(', ')}`)
  }
  const key = decodeKey(rawKey)
  if (key === undefined) return refuse(400, 'key', 'the key in the path is not valid percent-encoded UTF-8')
  if (key.length === 0 || key.length > maxKeyLength) {
    return refuse(400, 'key', `a key has 1 to ${maxKeyLength} characters; this one has ${key.length}`)
  }
  const [f, operation] = operations.find(([, each]) => each.method === method) ?? []
  if (operation === undefined) {
    const methods = operations.map(([, each]) => each.method)
    return refuse(405, 'method', `${method} is not allowed here; use ${methods.join(', ')}`)
  }
  const values: unknown[] = []
  for (const [field, types] of Object.entries(operation.fields ?? {})) {
    const value = fieldOf(body, field)
    const refusal = refusalOf(field, value, types)
    if (refusal) return refusal
    values.push(value)
  }
  const value = values.length > 1 ? values : values[0]
  // The fields of this operation were checked.
  return { to: 'kv', request: { f, key, ...(value === undefined ? {} : { value }) } as KvRequest }
}

/** The answer to a read. */
export function readAnswer(store: KvStore, key: string): ApiAnswer {
  const { value, version } = store.read(key)
  if (value === null) return { status: 404, body: { error: 'not_found', value, version } }
  return { status: 200, body: { value, version } }
}

function refusalOf(field: string, value: unknown, types: readonly string[]): Route | undefined {
  const isAllowed = types.includes(value === null ? 'null' : isTransaction(value) ? partsType : typeof value)
  if (!isAllowed || (typeof value === 'number' && !Number.isFinite(value))) {
    const given = value === undefined ? 'nothing' : JSON.stringify(value).slice(0, 80)
    return refuse(400, field, `expected {"${field}": a ${types.join(' or ')}}, got ${given}`)
  }
  // JavaScript reads whole numbers of 2^53 and more as the nearest one that a double can hold.
  if (Number.isInteger(value) && !Number.isSafeInteger(value))
    return refuse(400, field, 'whole numbers of 2^53 and more would be rounded; send this one as a string')
  if ((typeof value === 'string' ? value : JSON.stringify(value)).length > maxValueLength)
    return refuse(413, field, `a value has at most ${maxValueLength} characters`)
  return undefined
}

function isTransaction(value: unknown): boolean {
  const isPart = (part: unknown): boolean => {
    if (!Array.isArray(part) || part.length !== 3) return false
    const [f, key, item] = part
    return typeof key === 'string' && (f === 'r' ? item === null : f === 'append' && Number.isSafeInteger(item))
  }
  return Array.isArray(value) && value.every(isPart)
}

function refuse(status: number, field: string, message: string): Route {
  return { to: 'refused', answer: { status, body: { error: 'bad_request', field, message } } }
}

function fieldOf(body: unknown, field: string): unknown {
  if (typeof body !== 'object' || body === null) return undefined
  return Object.hasOwn(body, field) ? (body as Record<string, unknown>)[field] : undefined
}

function decodeKey(raw: string): string | undefined {
  try {
    return decodeURIComponent(raw)
  } catch {
    return undefined // URIError: the only thing that decodeURIComponent throws.
  }
}
