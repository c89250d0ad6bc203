/** The names by which the functions of the models are known in recorded histories, and the models that have them. */
import type { Fields, Json } from '../../base/data/json.ts'
import type { HistoryEvent } from '../../base/history/history.ts'
import { HistoryError } from '../../base/history/pairs.ts'
import { models, objects } from '../../models/index.ts'

const maxRemembered = 1000

/** The name in lower case, without punctuation and namespace: `client_id`, `ClientId` and `:op/client-id` are one name. */
export const plainName: (name: string) => string = remembered((name: string): string =>
  name.replace(/^.*\/|[^\p{L}\d]/gu, '').toLowerCase(),
)

export function withPlainNames(value: Fields): Fields {
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [plainName(name), each]))
}

/** Remembers what the names in a history mean, as it repeats few of them in all its records. */
export function remembered<Name, Meaning>(meaningOf: (name: Name) => Meaning): (name: Name) => Meaning {
  const known = new Map<Name, Meaning>()
  return (name) => {
    const found = known.get(name)
    if (found !== undefined || known.has(name)) return found as Meaning
    const meaning = meaningOf(name)
    if (known.size === maxRemembered) known.clear()
    known.set(name, meaning)
    return meaning
  }
}

const storeNames: Readonly<Record<string, string>> = {
  read: 'read',
  get: 'read',
  finalread: 'read',
  write: 'write',
  put: 'write',
  set: 'write',
  append: 'append',
  delete: 'delete',
  del: 'delete',
  cas: 'cas',
  compareandset: 'cas',
  compareandswap: 'cas',
}

/** The name of a function of a key-value store, such as `read` for `GET` or `OP_READ`. Other names stay as they are. */
export function storeFunction(name: string): string {
  const plain = plainName(name).replace(/^op/, '')
  return Object.hasOwn(storeNames, plain) ? (storeNames[plain] ?? name) : name
}

export function isStoreFunction(f: string): boolean {
  return f === 'read' || f === 'write' || f === 'cas' || f === 'delete' || f === 'append'
}

/** Whether the only value of an operation with this function is its answer. */
export function takesNothing(f: string): boolean {
  return /^(?:read|dequeue|poll|receive|pop|remove-min)$/.test(f)
}

const objectNames: Readonly<Record<string, string>> = {
  offer: 'enqueue',
  send: 'enqueue',
  poll: 'dequeue',
  receive: 'dequeue',
  lock: 'acquire',
  trylock: 'acquire',
  tryacquire: 'acquire',
  unlock: 'release',
  inc: 'add',
  incr: 'add',
  increment: 'add',
  dec: 'add',
  decr: 'add',
  decrement: 'add',
  transaction: 'txn',
  tx: 'txn',
}

/** The name that a model with these functions has for a function. */
export function functionOf(known: readonly string[], f: string): string {
  if (known.includes(f)) return f
  const other = objectNames[plainName(f)] ?? plainName(f)
  return known.includes(other) ? other : f
}

export function isTxnFunction(f: string): boolean {
  return f === 'txn' || /^(?:txn?|transaction)$/i.test(f)
}

/** The event as a model with these functions knows it. An increment or a decrement is an add, by default of 1 or -1. */
export function eventFor(known: readonly string[], event: HistoryEvent): HistoryEvent {
  const f = functionOf(known, event.f)
  if (f === event.f) return event
  const name = plainName(event.f)
  if (f !== 'add' || name === 'add' || event.type !== 'invoke') return { ...event, f }
  const amount = event.value ?? 1
  if (!name.startsWith('dec') || typeof amount !== 'number') return { ...event, f, value: amount }
  if (amount >= 0) return { ...event, f, value: 0 - amount }
  throw new HistoryError(`a decrement by ${amount} may add or subtract; write it as an add`, event.index)
}

const all: Readonly<Record<string, { readonly functions: readonly string[] }>> = { ...models, ...objects }
/** In order of preference. `register` is not needed, since `cas-register` includes it. */
const inOrder = ['cas-register', 'append-kv', ...Object.keys(objects)]
/** Objects whose reads return a list. */
const readWhole = ['set', 'list']

/**
 * Returns the first model that has all of these functions, or else the one that has most of them. `seen` is the result
 * of a read. It distinguishes a set from a counter.
 */
export function impliedModel(functions: readonly string[], seen?: Json): string {
  const unknownTo = (name: string) =>
    functions.filter((f) => all[name]?.functions.includes(functionOf(all[name].functions, f)) !== true).length
  // A bank returns its balances as a list or as a map.
  const fits = (name: string) => name === 'bank' || readWhole.includes(name) === Array.isArray(seen)
  const fitting = inOrder.filter((name) => seen === undefined || fits(name))
  return fitting.reduce((best, name) => (unknownTo(name) < unknownTo(best) ? name : best), fitting[0] ?? 'cas-register')
}

/** Names of the models that have all of these functions. */
export function modelsKnowing(functions: readonly string[]): readonly string[] {
  return Object.entries(all).flatMap(([name, { functions: known }]) =>
    functions.every((f) => known.includes(functionOf(known, f))) ? [name] : [],
  )
}
