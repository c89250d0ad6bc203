/**
 * A node of a key-value store in the style of etcd. One loop stores, sends and applies what Raft has made ready.
 * Every node serves clients. Status 503 means that a request had no effect, and 504 that it may have had one.
 */
import assert from 'node:assert'
import { randomBytes } from 'node:crypto'
import http, { type IncomingMessage, type ServerResponse } from 'node:http'
import { Disk, type LogRecord } from './disk.ts'
import { Log } from './log.ts'
import type { ClientRequest, Command, ConfirmedRead, Entry, Message, Value } from './messages.ts'
import { Raft, type Ready } from './raft.ts'
import { hasBug, httpAddress, me, requestTimeoutMs, snapshotEvery, tickMs } from './settings.ts'
import { listenToPeers, transmit } from './transport.ts'

interface PendingRequest {
  readonly response: ServerResponse
  readonly timer: NodeJS.Timeout
  readonly key: string
  /** Absent in a read. */
  readonly command: Command | undefined
  /** The leader that got the request. */
  sentTo: string
  /** The index that must be applied before a confirmed read is served. */
  readIndex?: number
}

const disk = new Disk()
const recovered = await disk.recover()
const raft = new Raft(disk.state, new Log(disk.snapshot, recovered))
let data = new Map<string, Value>(disk.snapshot.data)
let applied = disk.snapshot.index
let isBusy = false
let hasWork = false

/** The requests of clients, by tag. The random prefix keeps tags unique across restarts. */
const pending = new Map<string, PendingRequest>()
const tagPrefix = randomBytes(6).toString('base64url')
let serial = 0

console.log(`started in term ${raft.term} with the log ${raft.log.base.index} to ${raft.log.lastIndex}`)
listenToPeers((messages) => {
  for (const message of messages) raft.step(message)
  void wake()
})
http
  .createServer((request, response) => {
    let body = ''
    request.setEncoding('utf8')
    request.on('data', (text) => {
      body += text
    })
    request.on('end', () => serve(request, body, response))
  })
  .listen(httpAddress)
setInterval(() => {
  raft.tick()
  void wake()
}, tickMs)

/** Handles one `Ready` at a time, until no work is left. An error makes the process exit. */
async function wake(): Promise<void> {
  hasWork = true
  if (isBusy) return
  isBusy = true
  while (hasWork || raft.hasReady) {
    hasWork = false
    if (hasBug('forward-repeated')) forwardAgain()
    await handle(raft.ready())
  }
  isBusy = false
}

async function handle(ready: Ready): Promise<void> {
  const { state, snapshot, entries, committed, messages } = ready
  for (const message of messages) if (!needsDisk(message)) transmit(message)
  const isStateSaved = state.term === disk.state.term && state.vote === disk.state.vote
  const records: LogRecord[] = isStateSaved ? [] : [{ state }]
  if (snapshot) {
    await disk.save(records.splice(0))
    await disk.saveSnapshot(snapshot, { replacesLog: true })
    data = new Map(snapshot.data)
    applied = snapshot.index
    console.log(`installed snapshot ${applied}`)
  }
  await disk.save([...records, ...entries.map((entry) => ({ entry }))])
  for (const message of messages) if (needsDisk(message)) transmit(message)
  for (const entry of committed) apply(entry)
  serveReads(ready.reads)
  if (applied - disk.snapshot.index >= snapshotEvery) {
    const last = committed.at(-1)
    assert(last, 'a snapshot is due although no entry was applied')
    await disk.saveSnapshot({ index: applied, term: last.term, data: [...data] }, { replacesLog: false })
    raft.compact(disk.snapshot)
    console.log(`took snapshot ${applied}`)
  }
  raft.advance(ready)
}

/** Appends, heartbeats and relayed requests promise nothing about this node's disk, so they are sent before the write. */
function needsDisk(message: Message): boolean {
  return 'term' in message && message.type !== 'Append' && message.type !== 'Heartbeat'
}

function apply({ index, command }: Entry): void {
  assert(index === ++applied, 'entries are applied out of order')
  if (!command) return
  const { key, value, expected, tag } = command
  const isDone = expected === undefined || JSON.stringify(data.get(key) ?? null) === JSON.stringify(expected)
  if (isDone) data.set(key, value)
  finish(tag, 200, { isDone })
}

function serveReads(confirmed: readonly ConfirmedRead[]): void {
  for (const { read, index } of confirmed) {
    const request = pending.get(read)
    if (request) request.readIndex = index
  }
  for (const [tag, { key, readIndex = Infinity }] of pending)
    if (readIndex <= applied) finish(tag, 200, { value: data.get(key) ?? null })
}

function serve({ method, url = '' }: IncomingMessage, body: string, response: ServerResponse): void {
  if (url === '/status') return respond(response, 200, { isLeader: raft.role === 'leader', term: raft.term, applied })
  const leader = raft.leaderId
  if (leader === undefined) return respond(response, 503, { error: 'no leader' })
  const key = url.slice('/kv/'.length)
  const tag = `${tagPrefix}.${++serial}`
  const command: Command | undefined = method === 'GET' ? undefined : { ...JSON.parse(body), key, tag, origin: me }
  const timer = setTimeout(() => finish(tag, 504, { error: 'timeout' }), requestTimeoutMs)
  pending.set(tag, { response, timer, key, command, sentTo: leader })
  sendToLeader(leader, command ? { type: 'Forward', command } : { type: 'ReadIndex', read: tag })
  void wake()
}

function sendToLeader(leader: string, request: ClientRequest): void {
  if (leader === me) raft.step({ ...request, from: me, to: me })
  else raft.relay(leader, request)
}

/** Sends forwarded writes to a new leader too, although the old one may have replicated them. */
function forwardAgain(): void {
  const leader = raft.leaderId
  if (leader === undefined) return
  for (const request of pending.values()) {
    if (!request.command || request.sentTo === me || request.sentTo === leader) continue
    request.sentTo = leader
    sendToLeader(leader, { type: 'Forward', command: request.command })
  }
}

/** Responds to a request if its client waits at this node. */
function finish(tag: string, status: number, body: object): void {
  const request = pending.get(tag)
  if (!request) return
  pending.delete(tag)
  clearTimeout(request.timer)
  respond(request.response, status, body)
}

function respond(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
}
