/**
 * A correct Raft store with unusual habits, which must not fool the audit of messages:
 * `node odd-raft-node.js HABIT+HABIT BUG NUMBER CLIENT_ADDRESS PEER_ADDRESS ALL_PEER_ADDRESSES`.
 * It always pipelines over many connections, advances nextIndex before the reply, and sends batches of three.
 *
 *   zero        the first entry has index 0
 *   lengths     with `zero`, the commit index and the last index are lengths
 *   blind       a heartbeat has a meaningless previous term, is accepted without a look at the log, and counts for nothing
 *   pings       heartbeats are separate messages
 *   regrant     vote requests are sent again, and a repeated vote is granted without a look at the log
 *   prevote     a pre-vote carries the candidate's current term, not the next one
 *   unmarked    with `prevote`, only a number tells a pre-vote from a vote
 *   compact     a follower refuses a position far below its commit index, as if it had compacted it
 *   everywhere  an entry of an older term is committed once all voters have it; there is no no-op
 *   learner     the last node receives the log, but has no vote
 *   termless    a reply that says yes has no term
 *   proto       numbers are strings, and zeros, `false` and empty lists are omitted
 *   rpc         all messages have one path, and the envelope of JSON-RPC
 *   grpc        the nodes talk gRPC
 *
 * The bugs are named where they act.
 */
import { appendFileSync, fdatasyncSync, fsyncSync, openSync, readFileSync, truncateSync } from 'node:fs'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'

const [habits, bug, number, clientAddress, peerAddress, addressList] = process.argv.slice(2)
const has = (habit) => habits.split('+').includes(habit)
const all = addressList.split(',')
const me = all[number - 1]
const peers = all.filter((address) => address !== me)
const voters = has('learner') ? all.slice(0, -1) : all
const otherVoters = voters.filter((address) => address !== me)
const majority = Math.floor(voters.length / 2) + 1
/** Inside, positions are lengths of the log. In messages, they are indexes. */
const shift = has('zero') ? 1 : 0
const endShift = has('lengths') ? 0 : shift

const log = []
const [data, waiting] = [new Map(), new Map()]
const [next, match] = [{}, {}]
let [term, vote, role, commit] = [0, null, 'follower', 0]
let timer

const termAt = (length) => (length === 0 ? 0 : log[length - 1]?.term)

// Storage: each line has the term, the vote, and the entries from one position on.

const file = openSync('raft.jsonl', 'a')

function load() {
  const bytes = readFileSync('raft.jsonl')
  const end = bytes.lastIndexOf('\n') + 1
  truncateSync('raft.jsonl', end)
  fdatasyncSync(file)
  fsyncSync(openSync('.', 'r'))
  for (const line of bytes.toString('utf8', 0, end).split('\n').slice(0, -1)) {
    const record = JSON.parse(line)
    ;({ term, vote } = record)
    log.splice(record.from, Infinity, ...record.entries)
  }
}

function save(from = log.length) {
  appendFileSync(file, `${JSON.stringify({ term, vote, from, entries: log.slice(from) })}\n`)
  fdatasyncSync(file)
}

// Elections

function see(other) {
  if (!(other > term)) return
  ;[term, vote, role] = [other, null, 'follower']
  save()
}

function resetTimer() {
  clearTimeout(timer)
  if (voters.includes(me)) timer = setTimeout(campaign, 400 + Math.random() * 400)
}

function campaign() {
  resetTimer()
  if (role === 'leader') return
  if (!has('prevote')) elect()
  else poll(has('unmarked') ? 'RequestVote' : 'PreVote', 1, () => role !== 'leader' && elect())
}

function elect() {
  ;[term, vote, role] = [term + 1, bug === 'no-own-vote' ? null : me, 'candidate']
  save()
  poll('RequestVote', 2, () => {
    if (role !== 'candidate') return
    role = 'leader'
    for (const peer of peers) [next[peer], match[peer]] = [log.length, 0]
    if (has('everywhere')) peers.forEach(replicate)
    else propose({ f: 'noop' })
  })
}

function poll(method, phase, onMajority) {
  const lastTerm = bug === 'current-term-as-last' ? term - 1 : termAt(log.length)
  const request = { term, phase, candidate_id: me, last_log_index: log.length - endShift, last_log_term: lastTerm }
  const granted = new Set([me])
  const ask = async (peer) => {
    const reply = await call(peer, method, request)
    if (reply?.vote_granted && term === request.term && !granted.has(peer) && granted.add(peer).size === majority)
      onMajority()
  }
  otherVoters.forEach(ask)
  if (has('regrant')) setTimeout(() => otherVoters.forEach(ask), 150)
}

function requestVote(request) {
  const isCurrent = (request.last_log_term - termAt(log.length) || request.last_log_index + endShift - log.length) >= 0
  if (request.phase === 1) return { vote_granted: request.term >= term && isCurrent }
  see(request.term)
  const isGranted = request.term === term && (vote === request.candidate_id || (vote === null && isCurrent))
  if (isGranted) {
    vote = request.candidate_id
    save()
    resetTimer()
  }
  return { vote_granted: isGranted }
}

// Replication

function propose(command, respond) {
  const entry = { term, command: JSON.stringify(command) }
  waiting.set(entry, respond)
  log.push(entry)
  peers.forEach(replicate) // The leader writes while its followers do.
  save(log.length - 1)
}

async function replicate(peer) {
  if (role !== 'leader') return
  const mine = term
  // These heartbeats show no lost entries, so the last one is sent until it is acknowledged.
  if ((has('blind') || has('pings')) && next[peer] === log.length && match[peer] < log.length) next[peer]--
  const prev = next[peer]
  const entries = log.slice(prev, prev + 3)
  const isBlind = entries.length === 0 && has('blind')
  if (entries.length === 0 && has('pings')) return void call(peer, 'Heartbeat', { term })
  next[peer] += entries.length
  const position = { prev_log_index: prev - shift, prev_log_term: isBlind ? term : termAt(prev) }
  const reply = await call(peer, 'AppendEntries', { term, ...position, entries, leader_commit: commit - endShift })
  if (!reply || term !== mine || isBlind) return
  if (reply.success || bug === 'counts-refusals') match[peer] = Math.max(match[peer], prev + entries.length)
  if (!reply.success) next[peer] = reply.resume_at
  const stored = [log.length, ...otherVoters.map((voter) => match[voter])].sort((a, b) => b - a)
  if (termAt(stored[majority - 1]) === term || bug === 'commits-old-terms') applyUpTo(stored[majority - 1])
  else if (has('everywhere')) applyUpTo(stored.at(-1))
  if (reply.success && next[peer] < log.length) void replicate(peer)
}

function follow(request) {
  see(request.term)
  if (request.term < term) return false
  role = 'follower'
  resetTimer()
  return true
}

function appendEntries({ prev_log_index, prev_log_term, entries, leader_commit, ...request }) {
  const prev = prev_log_index + shift
  if (!follow(request)) return { success: false }
  if (has('blind') && entries.length === 0) return { success: true }
  if (has('compact') && prev < commit - 1) return { success: false, resume_at: commit }
  if (termAt(prev) !== prev_log_term)
    return { success: false, resume_at: Math.min(log.length, Math.max(commit, prev - 6)) }
  const firstNew = bug === 'truncates' ? 0 : entries.findIndex((entry, at) => log[prev + at]?.term !== entry.term)
  if (firstNew !== -1) {
    log.splice(prev + firstNew, Infinity, ...entries.slice(firstNew))
    save(prev + firstNew)
  }
  applyUpTo(Math.min(leader_commit + endShift, prev + entries.length))
  return { success: true }
}

function applyUpTo(length) {
  while (commit < Math.min(length, log.length)) {
    const entry = log[commit++]
    const { f, key, value } = JSON.parse(entry.command)
    if (f === 'write') data.set(key, value)
    waiting.get(entry)?.({ value: data.get(key) ?? null })
    waiting.delete(entry)
  }
}

// Transports

const handlers = {
  PreVote: requestVote,
  RequestVote: requestVote,
  AppendEntries: appendEntries,
  Heartbeat: (request) => ({ success: follow(request) }),
}
const zeros = { term: 0, resume_at: 0, leader_commit: 0, entries: [] }
for (const name of ['prev_log_index', 'prev_log_term', 'last_log_index', 'last_log_term']) zeros[name] = 0

function handle(method, request) {
  const reply = handlers[method]({ ...zeros, ...request })
  return has('termless') && (reply.success || reply.vote_granted) ? reply : { term, ...reply }
}

async function call(peer, method, request) {
  const reply = await send(peer, method, request).catch(() => undefined)
  see(reply?.term)
  return reply && { ...zeros, ...reply }
}

function encode(message) {
  const asProto = (_, value) =>
    !value || value.length === 0 ? undefined : typeof value === 'number' ? `${value}` : value
  return JSON.stringify(message, has('proto') ? asProto : undefined)
}

function decode(message) {
  return JSON.parse(JSON.stringify(message), (_, value) =>
    typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value,
  )
}

function serve(address, onRequest) {
  const [host, port] = address.split(':')
  createServer(async (request, response) => {
    const body = await json(request).catch(() => undefined)
    if (body) onRequest(request.url, body, (text, status = 200) => response.writeHead(status).end(text))
    else response.destroy()
  }).listen(Number(port), host)
}

function overHttp() {
  serve(peerAddress, (path, body, respond) => {
    if (has('rpc')) respond(encode({ jsonrpc: '2.0', id: 1, result: handle(body.method, decode(body.params[0])) }))
    else respond(encode(handle(path.slice(1), decode(body))))
  })
  return async (peer, method, request) => {
    const [path, body] = has('rpc') ? ['rpc', { jsonrpc: '2.0', id: 1, method, params: [request] }] : [method, request]
    const response = await fetch(`http://${peer}/${path}`, {
      method: 'POST',
      body: encode(body),
      signal: AbortSignal.timeout(2000),
    })
    const reply = decode(await response.json())
    return has('rpc') ? reply.result : reply
  }
}

async function overGrpc() {
  const [{ default: grpc }, { loadSync }] = await Promise.all([import('@grpc/grpc-js'), import('@grpc/proto-loader')])
  const proto = fileURLToPath(new URL('odd-raft.proto', import.meta.url))
  const { Raft } = grpc.loadPackageDefinition(loadSync(proto, { keepCase: true, longs: Number, defaults: true }))
  const server = new grpc.Server()
  const methods = Object.keys(handlers).map((method) => [
    method,
    ({ request }, done) => done(null, handle(method, request)),
  ])
  server.addService(Raft.service, Object.fromEntries(methods))
  server.bindAsync(peerAddress, grpc.ServerCredentials.createInsecure(), () => {})
  const options = {
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 300,
    'grpc.enable_http_proxy': 0,
  }
  const clients = Object.fromEntries(
    peers.map((peer) => [peer, new Raft(`ipv4:${peer}`, grpc.credentials.createInsecure(), options)]),
  )
  return (peer, method, request) =>
    new Promise((resolve) =>
      clients[peer][method](request, { deadline: Date.now() + 2000 }, (_error, reply) => resolve(reply)),
    )
}

load()
const send = has('grpc') ? await overGrpc() : overHttp()
serve(clientAddress, (path, body, respond) => {
  if (path === '/status') respond(JSON.stringify({ leads: role === 'leader', term }))
  else if (role === 'leader') propose(body, (reply) => respond(JSON.stringify(reply)))
  else respond('{}', 409)
})
setInterval(() => peers.forEach(replicate), 100)
resetTimer()
