/**
 * A small Raft store in memory, with fixed ports: `node raft-node.js NUMBER HOST ELECTION_MS BUG`. The three nodes are
 * numbered from 1. Clients use the port 8000 + NUMBER, and peers use that port + 1000. The store is correct under
 * partitions and pauses. With the bug `local-read`, each node serves reads from its own state. With `truncates`, a
 * follower drops the uncommitted entries that an AppendEntries does not have, also if that request is late.
 */
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'

const [me, host, electionMs, bug] = process.argv.slice(2)
const peers = ['1', '2', '3'].filter((number) => number !== me)
const log = [{ term: 0 }]
const data = new Map()
/** The clients that wait for an entry, by its index. */
const waiting = new Map()
/** The peers with an open request. */
const busy = new Set()
const [next, match] = [{}, {}]
let [term, vote, role, commit] = [0, null, 'follower', 0]
let timer

function call(peer, path, body) {
  const url = `http://${host.includes(':') ? `[${host}]` : host}:${9000 + Number(peer)}${path}`
  return fetch(url, { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(400) })
    .then((response) => response.json())
    .catch(() => null)
}

function resetTimer() {
  clearTimeout(timer)
  timer = setTimeout(campaign, electionMs * (1 + Math.random()))
}

function see(other) {
  if (other > term) [term, vote, role] = [other, null, 'follower']
}

/** Among three nodes, one vote of a peer is enough. */
function campaign() {
  resetTimer()
  if (role === 'leader') return
  const mine = ++term
  ;[vote, role] = [me, 'candidate']
  for (const peer of peers) {
    void call(peer, '/vote', { term, from: me, last: log.length - 1, lastTerm: log.at(-1).term }).then((reply) => {
      if (reply) see(reply.term)
      if (!reply?.ok || term !== mine || role !== 'candidate') return
      role = 'leader'
      for (const each of peers) [next[each], match[each]] = [log.length, 0]
      log.push({ term })
      peers.forEach(replicate)
    })
  }
}

async function replicate(peer) {
  if (role !== 'leader' || busy.has(peer)) return
  const [mine, prev] = [term, next[peer] - 1]
  const entries = log.slice(prev + 1)
  busy.add(peer)
  const reply = await call(peer, '/append', { term, prev, prevTerm: log[prev].term, entries, commit })
  busy.delete(peer)
  if (!reply) return
  see(reply.term)
  if (term !== mine) return
  if (reply.ok) match[peer] = prev + entries.length
  next[peer] = (reply.ok ? match[peer] : reply.commit) + 1
  if (log[match[peer]].term === term) applyUpTo(match[peer])
  if (next[peer] < log.length) await replicate(peer)
}

function applyUpTo(index) {
  while (commit < index) {
    const entry = log[++commit]
    if (entry.f === 'write') data.set(entry.key, entry.value)
    const waiter = waiting.get(commit)
    waiter?.respond(waiter.entry === entry ? 200 : 500, { value: data.get(entry.key) ?? null })
    waiting.delete(commit)
  }
}

const peerRoutes = {
  '/vote': (request, respond) => {
    see(request.term)
    const isCurrent = (request.lastTerm - log.at(-1).term || request.last - (log.length - 1)) >= 0
    const ok = request.term === term && isCurrent && (vote ?? request.from) === request.from
    if (ok) {
      vote = request.from
      resetTimer()
    }
    respond(200, { term, ok })
  },
  '/append': ({ entries, prev, prevTerm, ...leader }, respond) => {
    see(leader.term)
    if (leader.term === term) {
      role = 'follower'
      resetTimer()
    }
    if (leader.term < term || log[prev]?.term !== prevTerm) return respond(200, { term, ok: false, commit })
    if (bug === 'truncates') log.length = Math.max(prev, commit) + 1
    for (const [at, entry] of entries.entries())
      if (log[prev + 1 + at]?.term !== entry.term) log.splice(prev + 1 + at, Infinity, entry)
    applyUpTo(Math.min(leader.commit, prev + entries.length))
    respond(200, { term, ok: true })
  },
}

const clientRoutes = {
  '/op': (op, respond) => {
    if (op.f === 'read' && bug === 'local-read') return respond(200, { value: data.get(op.key) ?? null })
    if (role !== 'leader') return respond(409, {})
    const entry = { ...op, term }
    waiting.set(log.push(entry) - 1, { entry, respond })
    peers.forEach(replicate)
  },
}

function serve(port, routes) {
  createServer(async (request, response) => {
    const body = await json(request).catch(() => null)
    const respond = (status, reply) => response.writeHead(status).end(JSON.stringify(reply))
    if (body) routes[request.url](body, respond)
    else respond(400, {})
  }).listen(port, host)
}

serve(8000 + Number(me), clientRoutes)
serve(9000 + Number(me), peerRoutes)
setInterval(() => peers.forEach(replicate), 100)
resetTimer()
