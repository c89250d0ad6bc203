/**
 * A node of a Raft key-value store in the style of hashicorp/raft, with pipelined replication, a segmented log, an
 * apply queue, verified reads and sessions. The store is correct wherever `hasBug` is false.
 * This file starts the node, and serves the clients over HTTP. Followers forward their requests to the leader.
 */
import { createServer, type ServerResponse } from 'node:http'
import { leader, leaderId, onPreVote, onVote, restartElectionTimer } from './election.ts'
import { currentTerm, recoverFiles, snapshot } from './files.ts'
import { onAppend, onHeartbeat, onSnapshot } from './follower.ts'
import { recoverLog } from './log.ts'
import { notLeader, type Outcome, type Read, unknownOutcome, type Write } from './messages.ts'
import { httpAddress, me } from './settings.ts'
import { lastApplied, restore } from './state-machine.ts'
import { call, serve } from './transport.ts'

recoverFiles()
recoverLog(() => leader?.onProgress())
restore(snapshot)
restartElectionTimer()
serve({
  RequestPreVote: onPreVote,
  RequestVote: onVote,
  Heartbeat: onHeartbeat,
  AppendEntries: onAppend,
  InstallSnapshot: onSnapshot,
  Forward: ({ operation }) => execute(operation),
})
createServer({ keepAliveTimeout: 0 }, (request, response) => {
  if (request.url !== '/kv') {
    return respond(response, {
      status: 200,
      body: { leads: leader !== undefined, term: currentTerm, applied: lastApplied },
    })
  }
  const chunks: Buffer[] = []
  request.on('data', (chunk) => chunks.push(chunk))
  request.on('end', async () => respond(response, await route(JSON.parse(Buffer.concat(chunks).toString()))))
}).listen(httpAddress)

/** A request is forwarded at most once, and never repeated. */
async function route(operation: Read | Write): Promise<Outcome> {
  if (leaderId === undefined || leaderId === me) return execute(operation)
  return (await call(leaderId, 'Forward', { operation })) ?? unknownOutcome
}

function execute(operation: Read | Write): Outcome | Promise<Outcome> {
  if (leader === undefined) return notLeader
  return operation.f === 'read' ? leader.read(operation) : leader.write(operation)
}

function respond(response: ServerResponse, { status, body }: Outcome): void {
  response.statusCode = status
  response.setHeader('content-type', 'application/json')
  response.end(JSON.stringify(body))
}
