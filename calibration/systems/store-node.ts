/**
 * One node of the small store that `store.ts` defines: `node store-node.ts CONFIG`. Each key has a fixed owner, which
 * executes its requests one at a time and logs each change before it responds. So the store is linearizable, but a key is
 * unavailable while its owner is down. Each bug is one line that tests `bug`.
 */
import assert from 'node:assert/strict'
import { createServer, request as httpRequest } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { KvRequest, Value } from '../../cluster/interfaces/operation.ts'
import { changesOf, type Lease, type Transfer } from '../../cluster/systems/requests.ts'
import { openLog } from './store-log.ts'

export interface NodeConfig {
  readonly index: number
  readonly port: number
  /** The addresses of the nodes that keep data. An arbiter is not among them. */
  readonly members: readonly string[]
  readonly layout: string
  readonly bug: string
  /** The format of the log that it writes. */
  readonly format: number
}

type Request =
  | KvRequest
  | { readonly f: 'add' | 'enqueue' | 'send' | 'put' | 'poll' | 'watch'; readonly key: string; readonly value: number }
  | { readonly f: 'dequeue' | 'balances' | 'generate'; readonly key: string }
  | { readonly f: 'transfer'; readonly key: string; readonly value: Transfer }
  | { readonly f: 'acquire' | 'release'; readonly key: string; readonly value: Lease }
  | { readonly f: 'echo'; readonly key: string; readonly value: string }

interface Entry {
  readonly request: Request
  readonly timeMs: number
}

type Message = Request | { readonly f: 'status' } | { readonly f: 'pull'; readonly from: number }

const { bug, format, index, layout, members, port }: NodeConfig = JSON.parse(process.argv[2] ?? '')
const values = new Map<string, Value>()
const lists = new Map<string, number[]>()
/** The entries of each log, and the events of each watched key. All keys share the positions, so each has gaps. */
const events = new Map<string, (readonly [position: number, value: number | null])[]>()
let lastPosition = 0
const banks = new Map<string, Readonly<Record<string, number>>>()
const leases = new Map<string, { readonly owner: string; readonly untilMs: number }>()
let lastNumber = 0n
const changedMs = new Map<string, number>()
const log = openLog<Entry>(bug, format)
process.on('SIGTERM', () => {
  if (bug === 'ignores-sigterm') return
  log.close()
  assert(bug !== 'asserts-at-shutdown', 'the log was closed twice')
  if (bug === 'throws-at-shutdown') throw new Error('interrupted')
  process.exit(143)
})
for (const entry of log.entries) apply(entry)

const refused = Symbol('refused')
createServer((request, response) => {
  json(request)
    .then((message) => handle(message as Message))
    .then(
      (value) =>
        value === refused ? response.writeHead(409).end('not the owner') : response.end(JSON.stringify({ value })),
      (error) => response.writeHead(500).end(String(error)),
    )
}).listen(port)
if (layout !== 'shards' && index > 0 && index < members.length) void replicate()

async function handle(message: Message): Promise<unknown> {
  if (index >= members.length) return refused
  if (message.f === 'status') return log.entries.length
  if (message.f === 'pull') return log.entries.slice(message.from)
  const owner = layout === 'shards' ? (Buffer.from(message.key).at(-1) ?? 0) % members.length : 0
  if (owner === index && bug === 'torn-reads' && message.f === 'balances') return tornRead(message.key)
  if (owner === index) return execute(message)
  if (layout === 'refusing') return refused
  if (bug === 'stale-reads' && isRead(message)) return send(owner, message, 100).catch(() => execute(message))
  if (bug === 'retries') return send(owner, message, 200).catch(() => send(owner, message))
  return send(owner, message)
}

function isRead(request: Request): boolean {
  return (
    ['read', 'balances', 'poll', 'watch'].includes(request.f) ||
    (request.f === 'txn' && request.value.every(([f]) => f === 'r'))
  )
}

/** Reads one account earlier than the others. */
async function tornRead(key: string): Promise<unknown> {
  const { a = 0 } = banks.get(key) ?? {}
  await sleep(20)
  return { ...banks.get(key), a }
}

function execute(request: Request): unknown {
  const entry = { request, timeMs: Date.now() }
  if (!isRead(request)) log.append([entry])
  return apply(entry)
}

function apply({ request, timeMs }: Entry): unknown {
  const { key } = request
  const listOf = (name: string): number[] => lists.get(name) ?? lists.set(name, []).get(name) ?? []
  const value = values.get(key) ?? null
  if (bug === 'wall-clock' && !isRead(request)) {
    if (timeMs < (changedMs.get(key) ?? 0)) return null
    changedMs.set(key, timeMs)
  }
  switch (request.f) {
    case 'read':
      return lists.get(key)?.slice() ?? value
    case 'write':
      return void values.set(key, request.value)
    case 'delete':
      return values.delete(key) ? addEvent(key, null) : null
    case 'append':
      return void values.set(key, `${value ?? ''}${request.value}`)
    case 'cas':
      if (value === request.value[0]) values.set(key, request.value[1])
      return value === request.value[0]
    case 'add':
    case 'enqueue':
      return void listOf(key).push(request.value)
    case 'dequeue':
      return listOf(key).shift() ?? null
    case 'txn':
      return request.value.map((part) => {
        if (part[0] === 'r') return ['r', part[1], listOf(part[1]).slice()]
        listOf(part[1]).push(part[2])
        return part
      })
    case 'echo':
      return request.value
    case 'send':
      return addEvent(key, request.value)
    case 'put':
      values.set(key, request.value)
      return addEvent(key, request.value)
    case 'poll':
    case 'watch':
      return eventsFrom(key, request.value)
    case 'transfer':
      for (const [name, change] of changesOf(request.value)) {
        banks.set(key, { ...banks.get(key), [name]: (banks.get(key)?.[name] ?? 0) + change })
      }
      return null
    case 'balances':
      return banks.get(key)
    case 'acquire':
      if (timeMs < (leases.get(key)?.untilMs ?? 0)) return false
      leases.set(key, { owner: request.value.owner, untilMs: timeMs + request.value.leaseMs })
      return bug === 'reused-tokens' ? 1 : nextId()
    case 'release':
      return (bug === 'any-releases' || leases.get(key)?.owner === request.value.owner) && leases.delete(key)
    case 'generate':
      return nextId()
    default:
      return request satisfies never
  }
}

/** Returns the position. */
function addEvent(key: string, value: number | null): number {
  const known = events.get(key) ?? []
  known.push([++lastPosition, value])
  events.set(key, known)
  return lastPosition
}

/** The bugs spare the first and last event of a batch, so a later event always proves the skip. */
function eventsFrom(key: string, from: number): unknown {
  const batch = (events.get(key) ?? []).filter(([position]) => position >= from).slice(0, 20)
  const isDropped = (value: number | null, at: number): boolean =>
    (bug === 'skips-entries' && at === 2) || (bug === 'drops-deletes' && value === null)
  return batch.filter(([, value], at) => at === 0 || at === batch.length - 1 || !isDropped(value, at))
}

/** As numbers, neighbouring ids would be rounded to the same one. */
function nextId(): string {
  return String(2n ** 63n + ++lastNumber)
}

/** Copies the log of the first node. */
async function replicate(): Promise<never> {
  for (;;) {
    const entries = (await send(0, { f: 'pull', from: log.entries.length }, 1000).catch(() => [])) as Entry[]
    if (entries.length > 0) log.append(entries)
    for (const entry of entries) apply(entry)
    await sleep(100)
  }
}

/** Sends a message once, on a new connection. */
function send(node: number, message: Message, timeoutMs = 10_000): Promise<unknown> {
  const options = { method: 'POST', agent: false, signal: AbortSignal.timeout(timeoutMs) }
  return new Promise<unknown>((resolve, reject) => {
    httpRequest(`http://${members[node]}`, options, (response) => json(response).then(resolve, reject))
      .on('error', reject)
      .end(JSON.stringify(message))
  }).then((body) => (body as { readonly value: unknown }).value)
}
