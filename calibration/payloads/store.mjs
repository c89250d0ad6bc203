// A Raft store of strings, with batches, snapshots and size limits. It is correct unless BUG names one of these:
//   whole-backlog      all missing entries go in one request, which the follower refuses
//   skipped-entry      a batch leaves out an entry that does not fit, and takes later ones
//   oversized-entry    an entry above the size of a batch is never sent
//   whole-snapshot     a snapshot goes in one request, which the follower refuses
//   character-length   a record's length counts characters, so a restart takes the record for a torn one
//   split-character    each chunk of a request is decoded by itself
//   raw-newline        the log does not escape the newlines of values
//   empty-dropped      a snapshot leaves out empty values
// TAKES limits the values of its API, which is no bug: any, numbers, one-word, 1kB, or ascii.
// usage: node store.mjs ID HOST:PORT PEER,PEER DIRECTORY BUG SNAPSHOT_EVERY TAKES
import { appendFileSync, closeSync, fsyncSync, openSync, readFileSync, renameSync, truncateSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'

const [id, address, peerList, directory, bug, snapshotEvery, takes] = process.argv.slice(2)
const peers = peerList.split(',').map((peer) => ({ address: peer, nextIndex: 1, matchIndex: 0, isBusy: false }))
const majority = Math.floor((peers.length + 1) / 2) + 1

const maxRequestBytes = 100 * 1024
const maxCommandBytes = 90 * 1024
const batchBytes = 32 * 1024
const chunkBytes = 48 * 1024

/** `log[0]` stands for the last entry of the snapshot, whose index is `base`. */
let log = [{ term: 0 }]
let base = 0
let snapshot = '[]'
let incoming
let data = new Map()
/** The requests that wait for an entry of the log to be applied. */
const waiting = new WeakMap()
let term = 0
let votedFor = null
let role = 'follower'
let commitIndex = 0
let electionTimer

const lastIndex = () => base + log.length - 1
const entryAt = (index) => log[index - base]
const sizeOf = (value) => Buffer.byteLength(JSON.stringify(value))

// Storage: a record is its length in eight digits, a line of JSON, and a line for each entry from one index on.

const path = join(directory, 'raft.log')
let file = openSync(path, 'a')

function lineOf({ term, command: { f, key = '', value = '' } }) {
  if (bug === 'raw-newline') return `${term} ${f} ${key} ${value.replaceAll('\\', '\\\\')}\n`
  return `${term} ${f} ${key} ${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`
}

function entriesIn(line) {
  const [, term, f, key, text] = /^(\d+) (\w+) (\S*) (.*)$/s.exec(line) ?? []
  if (f === undefined) return []
  const value = text.replace(/\\(.)/g, (_, letter) => (letter === 'n' ? '\n' : letter))
  return [{ term: Number(term), command: { f, ...(key && { key }), ...(f === 'write' && { value }) } }]
}

function load() {
  const bytes = readFileSync(path)
  let at = 0
  for (;;) {
    const end = at + 8 + Number(bytes.toString('latin1', at, at + 8))
    if (!(end > at + 8) || bytes[end - 1] !== 10) break // A power cut may have torn the last record.
    const [head, ...lines] = bytes.toString('utf8', at + 8, end).split('\n')
    const record = JSON.parse(head)
    term = record.term
    votedFor = record.votedFor
    if (record.snapshot) restore(record.from - 1, record.baseTerm, record.snapshot)
    log.length = record.from - base
    log.push(...lines.flatMap(entriesIn))
    at = end
  }
  truncateSync(path, at)
  fsyncSync(file)
  syncDirectory()
}

function save(from = lastIndex() + 1, more = {}) {
  const text = `${JSON.stringify({ term, votedFor, from, ...more })}\n${log
    .slice(from - base)
    .map(lineOf)
    .join('')}`
  let length = Buffer.byteLength(text)
  if (bug === 'character-length') length = text.length
  appendFileSync(file, String(length).padStart(8, '0') + text)
  fsyncSync(file)
}

function rewrite() {
  closeSync(file)
  file = openSync(`${path}.new`, 'w')
  save(base + 1, { baseTerm: log[0].term, snapshot })
  renameSync(`${path}.new`, path)
  syncDirectory()
}

function syncDirectory() {
  const handle = openSync(directory, 'r')
  fsyncSync(handle)
  closeSync(handle)
}

// Elections

function resetElectionTimer() {
  clearTimeout(electionTimer)
  electionTimer = setTimeout(startElection, 500 + Math.random() * 500)
}

function observeTerm(other) {
  if (other <= term) return
  term = other
  votedFor = null
  role = 'follower'
  save()
}

function startElection() {
  resetElectionTimer()
  if (role === 'leader') return
  term++
  votedFor = id
  role = 'candidate'
  save()
  const request = { term, candidateId: id, lastLogIndex: lastIndex(), lastLogTerm: log.at(-1).term }
  let votes = 1
  for (const peer of peers) {
    void call(peer, '/vote', request).then((response) => {
      if (response?.voteGranted && role === 'candidate' && term === request.term && ++votes >= majority) lead()
    })
  }
}

function lead() {
  role = 'leader'
  console.log(`${new Date().toISOString()} ${id} leads term ${term}`)
  for (const peer of peers) Object.assign(peer, { nextIndex: lastIndex() + 1, matchIndex: 0 })
  propose({ f: 'noop' })
}

function requestVote(request) {
  observeTerm(request.term)
  const lastTerm = log.at(-1).term
  const isUpToDate =
    request.lastLogTerm > lastTerm || (request.lastLogTerm === lastTerm && request.lastLogIndex >= lastIndex())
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
  log.push({ term, command })
  save(lastIndex())
  if (respond) waiting.set(log.at(-1), respond)
  peers.forEach(replicate)
}

function batchFrom(index) {
  if (bug === 'whole-backlog') return log.slice(index - base)
  const entries = []
  let bytes = 0
  for (const entry of log.slice(index - base)) {
    const size = sizeOf(entry)
    if (bytes + size > batchBytes) {
      if (bug === 'oversized-entry') break
      if (bug === 'skipped-entry' && entries.length > 0) continue
      if (entries.length > 0) break
    }
    entries.push(entry)
    bytes += size
  }
  return entries
}

async function replicate(peer) {
  if (role !== 'leader' || peer.isBusy) return
  const before = peer.nextIndex
  peer.isBusy = true
  await (peer.nextIndex <= base ? sendSnapshot(peer) : sendEntries(peer))
  peer.isBusy = false
  if (peer.nextIndex <= lastIndex() && (peer.nextIndex !== before || peer.hasNews)) await replicate(peer)
}

async function sendEntries(peer) {
  const prevLogIndex = peer.nextIndex - 1
  const last = lastIndex()
  const entries = batchFrom(peer.nextIndex)
  const prevLogTerm = entryAt(prevLogIndex).term
  const request = { term, leaderId: id, prevLogIndex, prevLogTerm, entries, leaderCommit: commitIndex }
  const response = await call(peer, '/append', request)
  peer.hasNews = response !== undefined && lastIndex() > last
  if (response === undefined || term !== request.term) return
  if (response.success) peer.matchIndex = prevLogIndex + entries.length
  peer.nextIndex = (response.success ? peer.matchIndex : Math.min(response.commitIndex, lastIndex())) + 1
  const stored = [lastIndex(), ...peers.map(({ matchIndex }) => matchIndex)].sort((a, b) => b - a)[majority - 1]
  if (entryAt(stored)?.term === term) commit(stored)
}

function follows(request) {
  observeTerm(request.term)
  if (request.term < term) return false
  role = 'follower'
  resetElectionTimer()
  return true
}

function appendEntries({ prevLogIndex, prevLogTerm, entries, leaderCommit, ...request }) {
  if (!follows(request) || entryAt(prevLogIndex)?.term !== prevLogTerm) return { term, success: false, commitIndex }
  const firstNew = entries.findIndex((entry, at) => entryAt(prevLogIndex + 1 + at)?.term !== entry.term)
  if (firstNew !== -1) {
    log.length = prevLogIndex + 1 + firstNew - base
    log.push(...entries.slice(firstNew))
    save(prevLogIndex + 1 + firstNew)
  }
  commit(Math.min(leaderCommit, prevLogIndex + entries.length))
  return { term, success: true }
}

function commit(index) {
  while (commitIndex < index) {
    const entry = entryAt(++commitIndex)
    const { f, key, value } = entry.command
    if (f === 'write') data.set(key, value)
    waiting.get(entry)?.(200, f === 'read' ? { value: data.get(key) } : {})
    waiting.delete(entry)
  }
  if (commitIndex - base >= Number(snapshotEvery)) takeSnapshot()
}

// Snapshots

function takeSnapshot() {
  snapshot = JSON.stringify([...data])
  if (bug === 'empty-dropped') snapshot = JSON.stringify([...data].filter(([, value]) => value))
  log = log.slice(commitIndex - base)
  base = commitIndex
  rewrite()
}

function restore(index, lastTerm, text) {
  data = new Map(JSON.parse(text))
  log = entryAt(index)?.term === lastTerm ? log.slice(index - base) : [{ term: lastTerm }]
  base = commitIndex = index
  snapshot = text
}

/** A transfer goes on with the same snapshot after a timeout. */
async function sendSnapshot(peer) {
  peer.hasNews = false
  if (
    peer.transfer?.head.term !== term ||
    (peer.transfer.offset === 0 && peer.transfer.head.lastIncludedIndex < base)
  ) {
    const head = { term, leaderId: id, lastIncludedIndex: base, lastIncludedTerm: log[0].term }
    peer.transfer = { head, bytes: Buffer.from(snapshot), offset: 0 }
  }
  while (peer.transfer) {
    const { head, bytes, offset } = peer.transfer
    let end = offset + chunkBytes
    if (bug === 'whole-snapshot') end = bytes.length
    const done = end >= bytes.length
    const response = await call(peer, '/snapshot', {
      ...head,
      offset,
      data: bytes.toString('base64', offset, end),
      done,
    })
    if (response === undefined || term !== head.term) return
    peer.transfer = response.success && !done ? { head, bytes, offset: end } : undefined
    if (response.success && done) peer.nextIndex = head.lastIncludedIndex + 1
  }
}

function installSnapshot({ lastIncludedIndex, lastIncludedTerm, offset, data, done, ...request }) {
  if (!follows(request)) return { term, success: false }
  if (lastIncludedIndex <= commitIndex) return { term, success: true }
  const name = `${term}/${lastIncludedIndex}`
  if (offset === 0) incoming = { name, chunks: [] }
  const at = offset / chunkBytes
  if (incoming?.name !== name || at > incoming.chunks.length) return { term, success: false }
  incoming.chunks[at] = Buffer.from(data, 'base64')
  if (done) {
    const text = Buffer.concat(incoming.chunks).toString()
    incoming = undefined
    restore(lastIncludedIndex, lastIncludedTerm, text)
    rewrite()
  }
  return { term, success: true }
}

// HTTP

function serve({ f, key, value }, respond) {
  if (role !== 'leader') return respond(409, { error: 'not the leader' })
  const isValid = /^\S+$/.test(key ?? '') && (f === 'read' || (f === 'write' && typeof value === 'string'))
  if (!isValid) return respond(400, { error: 'expected a read, or a write of a string' })
  if (sizeOf({ f, key, value }) > maxCommandBytes) return respond(413, { error: 'the value is too large' })
  if (takes === 'numbers' && !/^\d+$/.test(value ?? 0)) return respond(400, { error: 'expected a number' })
  if (takes === '1kB' && Buffer.byteLength(value ?? '') > 1000) return respond(413, { error: 'the value is too large' })
  if (takes === 'ascii' && /\P{ASCII}/u.test(value)) return respond(400, { error: 'expected ASCII' })
  propose({ f, key, value: takes === 'one-word' ? value?.split(/\s/)[0] : value }, respond)
}

/** Returns `undefined` if the peer does not respond in time, or with an error. */
async function call(peer, route, request) {
  const options = { method: 'POST', body: JSON.stringify(request), signal: AbortSignal.timeout(500) }
  const response = await fetch(`http://${peer.address}${route}`, options)
    .then((raw) => raw.json().then((body) => (raw.ok ? body : undefined)))
    .catch(() => undefined)
  if (response !== undefined) observeTerm(response.term)
  return response
}

function parse(chunks) {
  try {
    if (bug === 'split-character') return JSON.parse(chunks.join(''))
    return JSON.parse(Buffer.concat(chunks))
  } catch {
    return undefined
  }
}

load()
const [host, port] = address.split(':')
createServer((request, response) => {
  const respond = (status, body) => response.writeHead(status).end(JSON.stringify(body))
  if (request.url === '/status') return respond(200, { leads: role === 'leader', term, applied: commitIndex })
  const chunks = []
  request.on('data', (chunk) => chunks.push(chunk))
  request.on('end', () => {
    if (chunks.reduce((sum, chunk) => sum + chunk.length, 0) > maxRequestBytes)
      return respond(413, { error: 'too large' })
    const body = parse(chunks)
    if (!body) respond(400, { error: 'the body is not JSON' })
    else if (request.url === '/vote') respond(200, requestVote(body))
    else if (request.url === '/append') respond(200, appendEntries(body))
    else if (request.url === '/snapshot') respond(200, installSnapshot(body))
    else serve(body, respond)
  })
}).listen(Number(port), host)
setInterval(() => peers.forEach(replicate), 100)
resetElectionTimer()
