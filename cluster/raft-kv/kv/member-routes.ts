/** The paths that list and change the members, and that transfer the leadership. */

import type { ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import { parseAddress } from '../../machine/network/messages.ts'
import type { Change } from '../raft/configuration.ts'
import type { MemberId, NodeId } from '../raft/message.ts'

export type MemberRequest = { readonly type: 'list' } | { readonly type: 'transfer'; readonly id: MemberId } | Change

/**
 * Returns the request, or a refusal. Returns `undefined` for a path outside of `/members` and `/leader`. `nodes` are
 * those whose addresses this node was started with.
 */
export function routeMembers(request: ApiRequest, nodes: readonly NodeId[]): MemberRequest | ApiAnswer | undefined {
  const { method, path, body } = request
  const [, area, rest] = /^\/(members|leader)(\/[^?]*)?(?:$|\?)/.exec(path) ?? []
  if (area === undefined) return undefined
  if (area === 'leader') {
    if (rest !== undefined) return refuse(404, 'path', `no such path: ${path}; there is /leader`)
    if (method !== 'POST') return wrongMethod(method, 'POST')
    const fields = fieldsOf(body, { to: memberId })
    return 'status' in fields ? fields : { type: 'transfer', id: fields.values.to ?? '' }
  }
  if (rest !== undefined) {
    const id = rest.slice(1)
    if (!memberId.isValid(id)) return refuse(400, 'id', `expected /members/ID with ${memberId.expected}, got ${path}`)
    return method === 'DELETE' ? { type: 'remove', id } : wrongMethod(method, 'DELETE')
  }
  if (method === 'GET') return { type: 'list' }
  return method === 'POST' ? addition(body, nodes) : wrongMethod(method, 'GET, POST')
}

interface Field {
  readonly expected: string
  readonly isValid: (value: string) => boolean
  readonly isOptional?: boolean
}

const memberId: Field = {
  expected: 'a name of up to 100 letters, digits, dots and dashes',
  isValid: (value) => /^\w[\w.-]{0,99}$/.test(value),
}

const address: Field = {
  expected: '"HOST:PORT"',
  isValid: (value) => value.length <= 300 && (parseAddress(value)?.port ?? 0) > 0,
  isOptional: true,
}

function addition(body: unknown, nodes: readonly NodeId[]): MemberRequest | ApiAnswer {
  const fields = fieldsOf(body, {
    id: memberId,
    node: { ...memberId, isOptional: true },
    peer: address,
    client: address,
  })
  if ('status' in fields) return fields
  const { id = '', node = id, ...addresses } = fields.values
  if (addresses.peer === undefined && !nodes.includes(node)) {
    return refuse(400, 'peer', `the address of ${node} is not known; add {"peer": "HOST:PORT"}`)
  }
  return { type: 'add', member: { id, node, ...addresses } }
}

/** The body must be an object of these fields, whose values are strings. */
function fieldsOf<Name extends string>(
  body: unknown,
  fields: Readonly<Record<Name, Field>>,
): { readonly values: Partial<Record<Name, string>> } | ApiAnswer {
  const given = new Map(typeof body === 'object' && body !== null ? Object.entries(body) : [])
  const values: Partial<Record<Name, string>> = {}
  for (const name in fields) {
    const { expected, isValid, isOptional } = fields[name]
    const value: unknown = given.get(name)
    given.delete(name)
    if (typeof value === 'string' && isValid(value)) values[name] = value
    else if (value !== undefined || !isOptional) {
      const got = JSON.stringify(value)?.slice(0, 80) ?? 'nothing'
      return refuse(400, name, `expected {"${name}": ${expected}}, got ${got}`)
    }
  }
  const [unknown] = given.keys()
  if (unknown === undefined) return { values }
  return refuse(400, unknown, `no such field: ${unknown}; expected ${Object.keys(fields).join(', ')}`)
}

function wrongMethod(method: string, allowed: string): ApiAnswer {
  return refuse(405, 'method', `${method} is not allowed here; use ${allowed}`)
}

function refuse(status: number, field: string, message: string): ApiAnswer {
  return { status, body: { error: 'bad_request', field, message } }
}
