/**
 * Converts between requests and the functions of a definition. A function takes `(client, key, value)`, except for
 * `cas(client, key, from, to)`, `txn(client, parts)` and `echo(client, text)`.
 */

import type { Json, Output, Request } from '../../interfaces/operation.ts'
import type { AnyOperations, SystemDefinition } from '../definition.ts'

/** The operations without a key, each with the key of its requests. */
const fixedKeys = new Map([
  ['txn', 'store'],
  ['echo', 'echo'],
])

export function operationNames({ operations }: Pick<SystemDefinition, 'operations'>): string[] {
  // The operations may be the methods of a class.
  const names = [...Object.keys(operations), ...Object.getOwnPropertyNames(Object.getPrototypeOf(operations) ?? {})]
  return names.filter((name) => !(name in Object.prototype) && Reflect.get(operations, name) !== undefined)
}

/** Calls the function for a request. */
export function callOperation(definition: SystemDefinition, client: unknown, { f, key, value }: Request): unknown {
  const operation: AnyOperations<unknown>[string] = Reflect.get(definition.operations, f)
  if (operation === undefined) throw new Error(`the system has no operation '${f}'`)
  // The history and the workload keep the value, so the function gets a copy.
  const copy = typeof value === 'object' ? structuredClone(value) : value
  if (fixedKeys.has(f)) return operation(client, copy)
  if (f === 'cas' && Array.isArray(copy)) return operation(client, key, ...copy)
  return copy === undefined ? operation(client, key) : operation(client, key, copy)
}

/** How the history stores the result of an operation. */
export function outputOf({ f }: Pick<Request, 'f'>, result: Json): Output {
  return f === 'cas' && typeof result === 'boolean' ? { swapped: result } : { value: result }
}

/** Returns the functions of a definition for clients that take whole requests. */
export function operationsFor<Client>(
  names: readonly string[],
  send: (client: Client, request: Request) => unknown,
): AnyOperations<Client> {
  const operationOf =
    (f: string) =>
    (client: Client, ...given: Json[]) =>
      send(client, requestOf(f, given))
  // `ClientConnection` checks the results.
  return Object.fromEntries(names.map((f) => [f, operationOf(f)])) as AnyOperations<Client>
}

function requestOf(f: string, given: readonly Json[]): Request {
  const fixedKey = fixedKeys.get(f)
  const [key, ...values] = fixedKey === undefined ? given : [fixedKey, ...given]
  const value = values.length > 1 ? values : values[0]
  return { f, key: String(key), ...(value !== undefined && { value }) }
}
