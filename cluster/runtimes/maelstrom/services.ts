/**
 * The services that nodes can use through Maelstrom's network: three key-value stores, each with its own consistency,
 * and a source of timestamps. See https://github.com/jepsen-io/maelstrom/blob/main/doc/services.md
 */
import { isDeepStrictEqual } from 'node:util'
import { stringifyExact } from '../../base/exact-json.ts'
import type { Random } from '../../base/random.ts'

export interface Body {
  /** Messages between nodes may have none. */
  readonly type?: string
  readonly msg_id?: number
  readonly in_reply_to?: number
  readonly [field: string]: unknown
}

/** Executes the request of a node and returns the body of the reply. */
export type Service = (request: Body, node: string) => Body

/** Creates the services, with empty stores. `random` decides how old the answers of `seq-kv` and `lww-kv` are. */
export function createServices(random: Random): ReadonlyMap<string, Service> {
  const store = new Map<string, unknown>()
  return new Map<string, Service>([
    ['lin-kv', (request) => execute(request, store)],
    ['seq-kv', sequential(random.fork('seq-kv'))],
    ['lww-kv', lastWriteWins(random.fork('lww-kv'))],
    ['lin-tso', timestamps()],
  ])
}

interface Version {
  readonly value: unknown
  /** The number of this write among all writes, from 1. */
  readonly number: number
}

/** How many of the newest writes a read of `seq-kv` may miss, as in Maelstrom. */
const maxMissed = 32

/**
 * A sequentially consistent store. A read may see an older state, but no state before the one that the same node saw
 * last. All other requests use the newest state.
 */
function sequential(random: Random): Service {
  const versions = new Map<string, Version[]>()
  const lastSeen = new Map<string, number>()
  let newest = 0
  return (request, node) => {
    const oldest = Math.max(lastSeen.get(node) ?? 0, newest - maxMissed)
    const seen = request.type === 'read' ? random.between(oldest, newest) : newest
    const find = (key: string) => versions.get(key)?.findLast(({ number }) => number <= seen)
    const reply = execute(request, {
      has: (key) => find(key) !== undefined,
      get: (key) => find(key)?.value,
      set(key, value) {
        versions.getOrInsert(key, []).push({ value, number: ++newest })
      },
    })
    lastSeen.set(node, request.type === 'read' ? seen : newest)
    return reply
  }
}

/** Two replicas that answer by turns at random. Now and then, one takes over the newer values of the other. */
function lastWriteWins(random: Random): Service {
  const [one, two] = [new Map<string, Version>(), new Map<string, Version>()]
  let newest = 0
  return (request) => {
    const [replica, other] = random.chance(0.5) ? [one, two] : [two, one]
    if (random.chance(0.5)) {
      for (const [key, theirs] of other) {
        if (theirs.number > (replica.get(key)?.number ?? 0)) replica.set(key, theirs)
      }
    }
    return execute(request, {
      has: (key) => replica.has(key),
      get: (key) => replica.get(key)?.value,
      set: (key, value) => replica.set(key, { value, number: ++newest }),
    })
  }
}

function timestamps(): Service {
  let next = 0
  return (request) => (request.type === 'ts' ? { type: 'ts_ok', ts: next++ } : unsupported(request))
}

/** Executes a request of the workload `lin-kv`. Keys and values can be any JSON. */
function execute(
  request: Body,
  store: { has(key: string): boolean; get(key: string): unknown; set(key: string, value: unknown): void },
): Body {
  const { type, value, from, to, create_if_not_exists: creates } = request
  const key = stringifyExact(request.key)
  const isAbsent = !store.has(key)
  switch (type) {
    case 'read':
      return isAbsent ? absent : { type: 'read_ok', value: store.get(key) }
    case 'write':
      store.set(key, value)
      return { type: 'write_ok' }
    case 'cas': {
      if (isAbsent && creates !== true) return absent
      const current = store.get(key)
      if (!isAbsent && !isDeepStrictEqual(current, from)) {
        return { type: 'error', code: 22, text: `expected ${stringifyExact(from)}, but had ${stringifyExact(current)}` }
      }
      store.set(key, to)
      return { type: 'cas_ok' }
    }
    default:
      return unsupported(request)
  }
}

const absent: Body = { type: 'error', code: 20, text: 'key does not exist' }

function unsupported({ type }: Body): Body {
  return { type: 'error', code: 10, text: `this service has no request '${type}'` }
}
