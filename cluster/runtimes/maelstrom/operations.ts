/**
 * The requests of Maelstrom's workloads, as operations of a system definition.
 * The workloads: https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md
 */
import { MalformedResult } from '../../base/definition-error.ts'
import { withNumbers } from '../../base/exact-json.ts'
import { isObject } from '../../base/schema.ts'
import { withContact } from '../../definitions/clients/client-errors.ts'
import { noteContact } from '../../definitions/clients/raw-responses.ts'
import {
  type AnyOperations,
  type Operations,
  type StoredValue,
  SurelyFailed,
  type SystemDefinition,
} from '../../definitions/definition.ts'
import type { Json, TxnPart } from '../../interfaces/operation.ts'
import type { MaelstromClient } from './router.ts'
import type { Body } from './services.ts'

/** Error codes that prove that a request did not and will not take effect. All others leave it open. */
const definiteCodes = [1, 10, 11, 12, 14, 20, 21, 22, 30]
const keyDoesNotExist = 20
const preconditionFailed = 22

type Offsets = Readonly<Record<string, number>>

class ErrorReply extends Error {
  readonly code: unknown
  readonly isSurelyFailed: boolean

  constructor({ code, text }: Body) {
    super(`error ${code}: ${text}`)
    this.code = code
    this.isSurelyFailed = definiteCodes.some((definite) => definite === code)
  }
}

/** The operations of each workload, by its name in faultline. A program usually serves only one of them. */
export const operationsByWorkload: Readonly<Record<string, () => SystemDefinition<MaelstromClient>['operations']>> = {
  register: linKvOperations,
  'lin-kv': linKvOperations,
  broadcast: () => ({
    read: async (client) => elements((await call(client, 'read')).messages),
    add: (client, _key, message) => call(client, 'broadcast', { message }),
  }),
  'g-set': () => ({
    read: async (client) => elements((await call(client, 'read')).value),
    add: (client, _key, element) => call(client, 'add', { element }),
  }),
  'pn-counter': counterOperations,
  'g-counter': counterOperations,
  echo: () => ({ echo }),
  'unique-ids': () => ({ generate }),
  kafka: kafkaOperations,
  'txn-list-append': () => ({ txn: transactor() }),
  'txn-rw-register': () => {
    const txn = transactor()
    return { transaction: (client, _store, parts) => txn(client, parts) }
  },
}

function elements(list: unknown): StoredValue {
  if (Array.isArray(list) || typeof list === 'number') return list // The workload refuses the number of a counter.
  throw new Error(`the reply has ${JSON.stringify(list)} instead of a list`)
}

async function echo(client: MaelstromClient, text: string): Promise<StoredValue> {
  return (await call(client, 'echo', { echo: text })).echo as StoredValue // `ClientConnection` checks the type.
}

/** A history has only JSON, so it stores the large numbers of an id as strings of their digits. */
async function generate(client: MaelstromClient): Promise<Json> {
  const { id } = await exactCall(client, 'generate')
  const stored = (number: number | bigint) =>
    Math.abs(Number(number)) > Number.MAX_SAFE_INTEGER ? String(number) : number
  return withNumbers(id, stored) as Json // `ClientConnection` checks the type.
}

function counterOperations(): Partial<Operations<MaelstromClient>> {
  return {
    async read(client) {
      const { value } = await call(client, 'read')
      if (value === undefined) throw new MalformedResult("read_ok has no field 'value'")
      return value as StoredValue // `ClientConnection` checks the type.
    },
    add: (client, _key, delta) => call(client, 'add', { delta }),
  }
}

/** Maelstrom's keys of logs are numbers in strings, and programs parse them to choose a node. */
function kafkaOperations(): AnyOperations<MaelstromClient> {
  const numberOf = keyNumbers()
  const numbered = (offsets: Offsets) =>
    Object.fromEntries(Object.entries(offsets).map(([key, offset]) => [numberOf(key), offset]))
  /** Returns the fields of a reply's object for the keys of the request. Go writes an empty object as `null`. */
  const named = (reply: Body, field: string, keys: readonly string[]): Record<string, unknown> => {
    const found = reply[field] === null ? {} : reply[field]
    if (!isObject(found)) throw new MalformedResult(`${reply.type} has no object in its field '${field}'`)
    return Object.fromEntries(keys.map((key) => [key, found[numberOf(key)]]).filter(([, each]) => each !== undefined))
  }
  const poll = async (client: MaelstromClient, offsets: Offsets) =>
    named(await call(client, 'poll', { offsets: numbered(offsets) }), 'msgs', Object.keys(offsets))
  /** Some programs reply with an error for a key without messages. The probes and the final polls ask for such keys. */
  const pollOne = async (client: MaelstromClient, key: string, from: number) => {
    try {
      return (await poll(client, { [key]: from }))[key]
    } catch (error) {
      if (error instanceof ErrorReply && error.code === keyDoesNotExist) return null
      throw error
    }
  }
  return {
    send: async (client, key, msg) => (await call(client, 'send', { key: String(numberOf(key)), msg })).offset,
    poll: async (client, key, from: number | Offsets) =>
      typeof from === 'number' ? pollOne(client, key, from) : poll(client, from),
    commit_offsets: (client, _key, offsets: Offsets) => call(client, 'commit_offsets', { offsets: numbered(offsets) }),
    async list_committed_offsets(client, _key, keys: readonly string[]) {
      const reply = await call(client, 'list_committed_offsets', { keys: keys.map((key) => String(numberOf(key))) })
      return named(reply, 'offsets', keys)
    },
  }
}

function linKvOperations(): Operations<MaelstromClient> {
  const numberOf = keyNumbers()
  return {
    async read(client, key) {
      try {
        const { value } = await call(client, 'read', { key: numberOf(key) })
        return value as StoredValue // `ClientConnection` checks the type.
      } catch (error) {
        if (error instanceof ErrorReply && error.code === keyDoesNotExist) return null
        throw error
      }
    },
    write: (client, key, value) => call(client, 'write', { key: numberOf(key), value }),
    async cas(client, key, from, to) {
      if (from === null)
        throw withContact(new SurelyFailed('unsupported: lin-kv has no compare-and-set that creates a key'), 'not-sent')
      try {
        await call(client, 'cas', { key: numberOf(key), from, to })
        return true
      } catch (error) {
        if (error instanceof ErrorReply && (error.code === keyDoesNotExist || error.code === preconditionFailed)) {
          return false
        }
        throw error
      }
    },
  }
}

/** Sends transactions with numbers as keys, and gives the parts of the reply their names back. The workload checks them. */
function transactor(): (client: MaelstromClient, parts: readonly TxnPart[]) => Promise<readonly TxnPart[]> {
  const numberOf = keyNumbers()
  return async (client, parts) => {
    const names = new Map(parts.map(([, key]) => [numberOf(key), key]))
    const { txn } = await call(client, 'txn', { txn: parts.map(([f, key, value]) => [f, numberOf(key), value]) })
    const named = (part: unknown): unknown =>
      Array.isArray(part) && names.has(part[1]) ? part.with(1, names.get(part[1])) : part
    return (Array.isArray(txn) ? txn.map(named) : txn) as readonly TxnPart[]
  }
}

/** Clients send only small numbers. A large one in a reply is wrong also when it is rounded, and the checker says so. */
async function call(client: MaelstromClient, type: string, fields: Body = {}): Promise<Body> {
  return withNumbers(await exactCall(client, type, fields), Number) as Body
}

async function exactCall(client: MaelstromClient, type: string, fields: Body = {}): Promise<Body> {
  const reply = await client.request({ type, ...fields })
  noteContact('responded')
  if (reply.type === 'error') throw new ErrorReply(reply)
  if (reply.type !== `${type}_ok`) throw new Error(`the reply to ${type} has the type ${reply.type}`)
  return reply
}

/** Keys of lin-kv are whole numbers. Those of the workloads keep their number (`k12`), all others get a high one. */
function keyNumbers(): (key: string) => number {
  const others = new Map<string, number>()
  return (key) => {
    const own = /^k(\d+)$/.exec(key)?.[1]
    if (own !== undefined) return Number(own)
    return others.getOrInsert(key, 1_000_000_000 + others.size)
  }
}
