// A small Raft store whose reads go through the log. TRAITS is a list of these words, joined by `+`.
//
// Correct:
//   priority       only n1 and n2 stand for election at once, and the others after 21 timeouts
//   backoff        each failed election doubles the timeout, up to eight times
//   reconnect      a failed request delays the next one to that peer, as in gRPC
//   witness        the last nodes, a minority, vote and never stand for election
//   lazy-commit    the commit index travels only with the next entry
//   forward        followers pass requests on to the leader
//   spares         only n1 to n3 are members, and n1 leads the first term without an election
//   hands-over     in the first 5 s, the successor of each leader replaces it
//   rotates        that goes on for good, which needs `promises: { stableLeader: false }`
// Broken:
//   commit         a commit needs one node more than a majority
//   elect          an election needs one vote more than a majority
//   no-failover    a node that has followed a leader never stands for election, until it restarts
//   no-heartbeats  an idle leader sends nothing
//   starves        each entry postpones the heartbeat, and only heartbeats reset the election timer
//   resets         after a restart, n1 resets the connection of each client
//   refuses        after a restart, n1 refuses each client
//
// usage: node raft.mjs ID HOST:PORT PEER,PEER DIRECTORY TRAITS ELECTION_MS
import { appendFileSync, existsSync, fdatasyncSync, openSync, readFileSync, truncateSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'

const [id, address, peerList, directory, traits, election] = process.argv.slice(2)
const has = (trait) => traits.split('+').includes(trait)
/** An election begins after half of this time to all of it. */
const electionMs = Number(election)
const isSpare = has('spares') && Number(id.slice(1)) > 3
const peers = peerList
  .split(',')
  .slice(0, has('spares') ? 2 : undefined)
  .map((peer) => ({ address: peer, nextIndex: 1, matchIndex: 0, isBusy: false, backoffMs: 0, retryAt: 0 }))
const majority = Math.floor((peers.length + 1) / 2) + 1
const toCommit = has('commit') ? majority + 1 : majority
const toElect = has('elect') ? majority + 1 : majority

const log = [{ term: 0 }]
const data = new Map()
/** The requests that wait for an entry of the log to be applied. */
const waiting = new Map()
let term = 0
let votedFor = null
let role = 'follower'
let commitIndex = 0
let electionTimer
let leaderId
let leaderAddress
let hasFollowed = false
/** The timeouts since the last message of a leader. */
let timeouts = 0

// Storage: each line of the file has the term, the vote, and the entries from one index on.

const path = join(directory, 'raft.jsonl')
const isBroken = id === 'n1' && existsSync(path) && (has('resets') || has('refuses'))
const file = openSync(path, 'a')

function load() {
  const bytes = readFileSync(path)
  const end = bytes.lastIndexOf('\n') + 1
  truncateSync(path, end) // A power cut may have torn the last line.
  fdatasyncSync(file)
  for (const line of bytes.toString('utf8', 0, end).split('\n').slice(0, -1)) {
    const record = JSON.parse(line)
    term = record.term
    votedFor = record.votedFor
    log.length = record.from
    log.push(...record.entries)
  }
}

function save(from = log.length) {
  appendFileSync(file, `${JSON.stringify({ term, votedFor, from, entries: log.slice(from) })}\n`)
  fdatasyncSync(file)
}

// Elections

function resetElectionTimer() {
  clearTimeout(electionTimer)
  const factor = has('backoff') ? Math.min(2 ** timeouts, 8) : 1
  electionTimer = setTimeout(startElection, (factor * electionMs * (1 + Math.random())) / 2)
}

function observeTerm(other) {
  if (other <= term) return
  term = other
  votedFor = null
  role = 'follower'
  save()
}

function startElection() {
  timeouts = role === 'leader' ? 0 : timeouts + 1
  resetElectionTimer()
  if (role === 'leader' || isBroken || isSpare || (has('no-failover') && hasFollowed)) return
  if (has('witness') && Number(id.slice(1)) > majority) return
  if (has('priority') && !['n1', 'n2'].includes(id) && timeouts <= 21) return
  term++
  votedFor = id
  role = 'candidate'
  leaderId = undefined
  save()
  const request = { term, candidateId: id, lastLogIndex: log.length - 1, lastLogTerm: log.at(-1).term }
  let votes = 1
  for (const peer of peers) {
    void call(peer, '/vote', request).then((response) => {
      if (response?.voteGranted && role === 'candidate' && term === request.term && ++votes >= toElect) lead()
    })
  }
}

function lead() {
  role = 'leader'
  console.log(`${new Date().toISOString()} ${id} leads term ${term}`)
  for (const peer of peers) Object.assign(peer, { nextIndex: log.length, matchIndex: 0 })
  propose({ f: 'noop' })
}

function requestVote(request) {
  observeTerm(request.term)
  const lastTerm = log.at(-1).term
  const isUpToDate =
    request.lastLogTerm > lastTerm || (request.lastLogTerm === lastTerm && request.lastLogIndex >= log.length - 1)
  const voteGranted = request.term === term && isUpToDate && (votedFor ?? request.candidateId) === request.candidateId
  if (voteGranted) {
    votedFor = request.candidateId
    save()
    resetElectionTimer()
  }
  return { term, voteGranted }
}

// Replication

function propose(command, respond) {
  const index = log.push({ term, command }) - 1
  save(index)
  if (respond) waiting.set(log[index], respond)
  if (has('starves')) heartbeats.refresh()
  peers.forEach(replicate)
}

async function replicate(peer) {
  if (role !== 'leader' || peer.isBusy) return
  const prevLogIndex = peer.nextIndex - 1
  const entries = log.slice(peer.nextIndex)
  const prevLogTerm = log[prevLogIndex].term
  const leaderCommit = has('lazy-commit') && entries.length === 0 ? 0 : commitIndex
  const request = { term, leaderId: id, address, prevLogIndex, prevLogTerm, entries, leaderCommit }
  peer.isBusy = true
  const response = await call(peer, '/append', request)
  peer.isBusy = false
  if (response === undefined || term !== request.term) return
  if (response.success) peer.matchIndex = prevLogIndex + entries.length
  peer.nextIndex = (response.success ? peer.matchIndex : response.commitIndex) + 1
  const stored = [log.length - 1, ...peers.map(({ matchIndex }) => matchIndex)].sort((a, b) => b - a)[toCommit - 1]
  if (log[stored].term === term) commit(stored)
  if (peer.nextIndex < log.length) await replicate(peer)
}

function appendEntries({ prevLogIndex, prevLogTerm, entries, leaderCommit, ...request }) {
  observeTerm(request.term)
  if (request.term < term) return { term, success: false, commitIndex }
  role = 'follower'
  hasFollowed = true
  leaderId = request.leaderId
  leaderAddress = request.address
  timeouts = 0
  if (!has('starves') || entries.length === 0) resetElectionTimer()
  if (log[prevLogIndex]?.term !== prevLogTerm) return { term, success: false, commitIndex }
  const firstNew = entries.findIndex((entry, at) => log[prevLogIndex + 1 + at]?.term !== entry.term)
  if (firstNew !== -1) {
    log.length = prevLogIndex + 1 + firstNew
    log.push(...entries.slice(firstNew))
    save(prevLogIndex + 1 + firstNew)
  }
  commit(Math.min(leaderCommit, prevLogIndex + entries.length))
  return { term, success: true }
}

function commit(index) {
  while (commitIndex < index) {
    const entry = log[++commitIndex]
    const { f, key, value } = entry.command
    if (f === 'write') data.set(key, value)
    waiting.get(entry)?.(200, { value: data.get(key) })
    waiting.delete(entry)
  }
}

// HTTP

async function serve(command, respond) {
  if (isBroken) return respond(409, { error: 'still starting' })
  if (role === 'leader') return propose(command, respond)
  if (!has('forward') || !leaderAddress || command.isForwarded) return respond(409, { error: 'not the leader' })
  const body = JSON.stringify({ ...command, isForwarded: true })
  try {
    const response = await fetch(`http://${leaderAddress}/kv`, {
      method: 'POST',
      body,
      signal: AbortSignal.timeout(2000),
    })
    respond(response.status, await response.json())
  } catch {
    respond(504, { error: 'the leader did not respond' })
  }
}

/** Returns `undefined` if the peer does not respond in time. */
async function call(peer, route, request) {
  if (performance.now() < peer.retryAt) return undefined
  const options = { method: 'POST', body: JSON.stringify(request), signal: AbortSignal.timeout(500) }
  const response = await fetch(`http://${peer.address}${route}`, options)
    .then((raw) => (raw.ok ? raw.json() : undefined))
    .catch(() => undefined)
  if (response !== undefined) observeTerm(response.term)
  if (response !== undefined) peer.backoffMs = 0
  else if (has('reconnect') && performance.now() >= peer.retryAt) {
    peer.backoffMs = Math.min(120_000, Math.max(1000, 1.6 * peer.backoffMs))
    peer.retryAt = performance.now() + peer.backoffMs * (0.8 + 0.4 * Math.random())
  }
  return response
}

load()
const [host, port] = address.split(':')
createServer(async (request, response) => {
  const respond = (status, body) => response.writeHead(status).end(JSON.stringify(body))
  if (isBroken && has('resets') && request.url === '/kv') return request.socket.resetAndDestroy()
  if (request.url === '/status') return respond(200, { leads: role === 'leader', term, applied: commitIndex })
  const body = await json(request).catch(() => undefined)
  if (body === undefined) respond(400, { error: 'the body is not JSON' })
  else if (request.url === '/vote') respond(200, requestVote(body))
  else if (request.url === '/append') respond(200, appendEntries(body))
  else await serve(body, respond)
}).listen(Number(port), host)
const isDue = (peer) => !has('no-heartbeats') || peer.nextIndex < log.length
const heartbeats = setInterval(() => peers.filter(isDue).forEach(replicate), electionMs / 10)
resetElectionTimer()
if (has('hands-over') || has('rotates')) {
  const takeOver = () => leaderId === `n${(Number(id.slice(1)) % (peers.length + 1)) + 1}` && startElection()
  const takeOvers = setInterval(takeOver, 700)
  if (has('hands-over')) setTimeout(() => clearInterval(takeOvers), 5000)
}
if (has('spares') && id === 'n1' && term === 0) {
  term = 1
  votedFor = id
  lead()
}
