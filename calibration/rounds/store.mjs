// A Raft store whose messages are one-way lines over TCP. A read waits until a majority has echoed a later round.
// The bug `echoes-round`: the refusal of an older term echoes the round too. Rounds begin at 0 after each start.
// The bug `leads-on`: if a leader cannot store a higher term, it drops the message, and leads on in that term.
// usage: node store.mjs ID HOST:PORT HOST:PORT ID=HOST:PORT,… DIRECTORY BUG
import { appendFileSync, fdatasyncSync, openSync, readFileSync, truncateSync } from 'node:fs'
import { createServer } from 'node:http'
import net from 'node:net'
import { json } from 'node:stream/consumers'

const [id, apiAddress, raftAddress, peerList, directory, bug] = process.argv.slice(2)
const place = (address) => ({ host: address.split(':')[0], port: Number(address.split(':')[1]) })
const peers = new Map(peerList.split(',').map((pair) => [pair.split('=')[0], { at: place(pair.split('=')[1]) }]))
const majority = Math.floor((peers.size + 1) / 2) + 1
const ofMajority = (own, field) =>
  [own, ...peers.values().map((peer) => peer[field])].sort((a, b) => b - a)[majority - 1]

const log = [{ term: 0 }]
const data = new Map()
const writers = new Map()
const readers = []
let term = 0
let votedFor = null
let role = 'follower'
let commitIndex = 0
let round = 0
let voters, electionTimer

const path = `${directory}/journal`
const file = openSync(path, 'a')
const stored = readFileSync(path)
const end = stored.lastIndexOf('\n') + 1
truncateSync(path, end)
fdatasyncSync(file)
for (const line of stored.toString('utf8', 0, end).split('\n').slice(0, -1)) {
  const record = JSON.parse(line)
  ;({ term, votedFor } = record)
  log.splice(record.from, Infinity, ...record.entries)
}

/** An error of the disk is uncaught, and ends the process. */
function save(from = log.length) {
  appendFileSync(file, `${JSON.stringify({ term, votedFor, from, entries: log.slice(from) })}\n`)
  fdatasyncSync(file)
}

function send(to, message) {
  const peer = peers.get(to)
  if (!peer.socket?.writable) peer.socket = net.connect(peer.at).on('error', () => {})
  peer.socket.write(`${JSON.stringify({ from: id, term, ...message })}\n`)
}

function postponeElection() {
  clearTimeout(electionTimer)
  electionTimer = setTimeout(campaign, 400 + Math.random() * 400)
}

function campaign() {
  postponeElection()
  if (role === 'leader') return
  term++
  votedFor = id
  role = 'candidate'
  voters = new Set([id])
  save()
  for (const to of peers.keys())
    send(to, { type: 'RequestVote', lastLogIndex: log.length - 1, lastLogTerm: log.at(-1).term })
}

function onVote({ from, term: theirs, lastLogIndex, lastLogTerm }) {
  const isCurrent = (lastLogTerm - log.at(-1).term || lastLogIndex - (log.length - 1)) >= 0
  const voteGranted = role !== 'leader' && theirs === term && isCurrent && (votedFor ?? from) === from
  if (voteGranted) {
    votedFor = from
    save()
    postponeElection()
  }
  send(from, { type: 'RequestVoteReply', voteGranted })
}

function onVoteReply({ from, term: theirs, voteGranted }) {
  if (role !== 'candidate' || theirs !== term || !voteGranted || voters.add(from).size < majority) return
  role = 'leader'
  for (const peer of peers.values()) Object.assign(peer, { next: log.length, match: 0, round: 0 })
  propose({ f: 'noop' })
}

function propose(command, respond) {
  save(log.push({ term, command }) - 1)
  if (respond) writers.set(log.at(-1), respond)
  broadcast()
}

function broadcast() {
  if (role !== 'leader') return
  round++
  for (const [to, peer] of peers) {
    const prevLogIndex = peer.next - 1
    const entries = log.slice(peer.next)
    peer.next = log.length
    send(to, {
      type: 'AppendEntries',
      prevLogIndex,
      prevLogTerm: log[prevLogIndex].term,
      entries,
      leaderCommit: commitIndex,
      round,
    })
  }
}

function onAppend({ from, term: theirs, prevLogIndex, prevLogTerm, entries, leaderCommit, round }) {
  const refusal = { type: 'AppendEntriesReply', success: false, matchIndex: 0, retryAfter: commitIndex, round }
  if (theirs < term) return send(from, bug === 'echoes-round' ? refusal : { ...refusal, round: 0 })
  role = 'follower'
  postponeElection()
  if (log[prevLogIndex]?.term !== prevLogTerm) return send(from, refusal)
  const firstNew = entries.findIndex((entry, at) => log[prevLogIndex + 1 + at]?.term !== entry.term)
  if (firstNew !== -1) {
    log.splice(prevLogIndex + 1 + firstNew, Infinity, ...entries.slice(firstNew))
    save(prevLogIndex + 1 + firstNew)
  }
  commit(Math.min(leaderCommit, prevLogIndex + entries.length))
  send(from, { ...refusal, success: true, matchIndex: prevLogIndex + entries.length })
}

function onAppendReply({ from, term: theirs, success, matchIndex, retryAfter, round }) {
  if (role !== 'leader' || theirs !== term) return
  const peer = peers.get(from)
  peer.round = Math.max(peer.round, round)
  if (success) peer.match = Math.max(peer.match, matchIndex)
  else peer.next = Math.max(peer.match, retryAfter) + 1
  const index = ofMajority(log.length - 1, 'match')
  if (log[index].term === term) commit(index)
  serveReads()
}

function commit(index) {
  while (commitIndex < index) {
    const entry = log[++commitIndex]
    if (entry.command.f === 'write') data.set(entry.command.key, entry.command.value)
    writers.get(entry)?.(200, {})
    writers.delete(entry)
  }
}

function serveReads() {
  if (log[commitIndex].term !== term) return
  const confirmed = ofMajority(Infinity, 'round')
  while (readers[0]?.round <= confirmed) {
    const { key, respond } = readers.shift()
    respond(200, { value: data.get(key) })
  }
}

function serve(command, respond) {
  if (role !== 'leader') return respond(409, {})
  if (command.f === 'write') return propose(command, respond)
  readers.push({ key: command.key, round: round + 1, respond })
  broadcast()
  serveReads()
}

const handlers = {
  RequestVote: onVote,
  RequestVoteReply: onVoteReply,
  AppendEntries: onAppend,
  AppendEntriesReply: onAppendReply,
}

function receive(line) {
  const message = JSON.parse(line)
  if (message.term > term) {
    term = message.term
    votedFor = null
    try {
      save()
    } catch (error) {
      if (bug !== 'leads-on' || role !== 'leader' || error.code !== 'EIO' || error.syscall !== 'write') throw error
      return
    }
    role = 'follower'
    for (const { respond } of readers.splice(0)) respond(409, {})
  }
  handlers[message.type](message)
}

net
  .createServer((socket) => {
    let rest = ''
    socket.setEncoding('utf8').on('error', () => {})
    socket.on('data', (text) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop()
      lines.forEach(receive)
    })
  })
  .listen(place(raftAddress))
createServer((request, response) => {
  const respond = (status, body) => response.writeHead(status).end(JSON.stringify(body))
  if (request.url === '/status') return respond(200, { leads: role === 'leader', term })
  json(request).then(
    (command) => serve(command, respond),
    () => respond(400, {}),
  )
}).listen(place(apiAddress))
setInterval(broadcast, 100)
postponeElection()
