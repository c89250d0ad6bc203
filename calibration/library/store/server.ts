/**
 * A node of a Raft key-value store with pre-vote, check-quorum, ReadIndex or leases, chunked snapshots, sessions,
 * membership changes, learners and transfers of leadership. The store is correct wherever `hasBug` is false.
 * This file serves the clients, and starts and stops the node.
 */

import { addLearner, handOver, listMembers, onTransfer, promoteLearner, removeMember } from './admin.ts'
import { reloadConfiguration } from './configuration.ts'
import {
  follow,
  leader,
  leaderHint,
  onPreVote,
  onTimeoutNow,
  onVote,
  role,
  startElections,
  stopElections,
} from './election.ts'
import { onAppend, onSnapshot } from './follower.ts'
import { call, closeConnections, isClosed, serve } from './http.ts'
import { askToJoin } from './joining.ts'
import { leadership, propose, readIndex, tick } from './leader.ts'
import type { Respond, Write } from './messages.ts'
import { hasBug, joinsByItself, me, relaysWrites, tickMs } from './settings.ts'
import { applied, data, restore, unknownOutcome, whenApplied } from './state-machine.ts'
import { closeStorage, deleteState, lastIndex, recover, snapshot, term } from './storage.ts'
import { outcomeOf, transfer } from './transfer.ts'

const maxEntriesAccepted = 1000
const readIndexTimeoutMs = 1000
const relayAttempts = 12
const relayEveryMs = 250

const ticker = setInterval(tick, tickMs)
const joiner = joinsByItself ? askToJoin() : undefined
recover()
const recoveredIndex = lastIndex()
restore(snapshot)
reloadConfiguration()
startElections(leadership)
serve({
  '/pre-vote': (request, respond) => respond(200, onPreVote(request)),
  '/vote': (request, respond) => respond(200, onVote(request)),
  '/append': (request, respond) =>
    request.entries.length > maxEntriesAccepted
      ? respond(413, { error: 'too many entries' })
      : respond(200, onAppend(request)),
  '/snapshot': (request, respond) => respond(200, onSnapshot(request)),
  '/timeout-now': (request, respond) => {
    respond(200, {})
    onTimeoutNow(request)
  },
  '/read-index': async (_request, respond) => respond(200, { readIndex: await readIndex() }),
  '/relayed': write,
  '/kv': (request, respond) =>
    request.f === 'read'
      ? read(() => ({ value: data.get(request.key) ?? null }), respond)
      : (relaysWrites ? relay : write)(request, respond),
  '/status': (_request, respond) => respond(200, { leads: role === 'leader', term, applied }),
  '/transfer': onTransfer,
  '/members': (_request, respond) => read(listMembers, respond),
  '/members/add': addLearner,
  '/members/promote': promoteLearner,
  '/members/remove': removeMember,
})
process.once('SIGTERM', shutDown)

/** The process exits once its event loop is empty. */
async function shutDown(): Promise<void> {
  console.log('shutting down')
  stopElections()
  if (role === 'leader') await (transfer === undefined ? handOver() : outcomeOf(transfer))
  follow(term)
  clearInterval(ticker)
  clearInterval(joiner)
  closeConnections()
  await closeStorage()
  if (hasBug('shutdown-in-replay-deletes-state') && applied < recoveredIndex) deleteState()
}

/** Followers serve reads too, with an index from the leader. */
async function read(query: () => object, respond: Respond): Promise<void> {
  const index = role === 'leader' || leader === null ? await readIndex() : (await askForIndex(leader))?.readIndex
  if (index === undefined) return respond(409, leaderHint())
  if (applied < index && !hasBug('read-before-apply')) await whenApplied(index)
  respond(200, query())
}

let pendingIndex: Promise<{ readonly readIndex?: number } | undefined> | undefined

function askForIndex(peer: string): NonNullable<typeof pendingIndex> {
  const ask = () => call(peer, '/read-index', {}, readIndexTimeoutMs)
  if (!hasBug('read-joins-pending-index')) return ask()
  pendingIndex ??= ask().finally(() => {
    pendingIndex = undefined
  })
  return pendingIndex
}

function write(command: Write, respond: Respond): void {
  if (role === 'leader' && transfer === undefined) propose(command, respond)
  else respond(409, leaderHint())
}

/** Repeats a write for its client until some leader responds. Sessions make that safe. */
async function relay(command: Write, respond: Respond): Promise<void> {
  for (let attempt = 0; attempt < relayAttempts && !isClosed; attempt++) {
    const pause = new Promise<undefined>((resolve) => setTimeout(resolve, relayEveryMs, undefined))
    const leavesSession = hasBug('relay-retries-as-new-write') && attempt > 0
    const sent = leavesSession ? { ...command, client: `${command.client}/${attempt}` } : command
    const reply = await Promise.race([writeAtLeader(sent), pause])
    if (reply?.status === 200) return respond(200, reply)
    await pause
  }
  respond(503, unknownOutcome)
}

function writeAtLeader(command: Write): Promise<{ readonly status: number } | undefined> {
  if (leader !== null && leader !== me) return call(leader, '/relayed', command)
  return new Promise((resolve) => write(command, (status, body) => resolve({ ...body, status })))
}
