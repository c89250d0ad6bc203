/** The role of the node, and elections with pre-vote. Raft 5.2, and section 9.6 of Ongaro's thesis. */
import { currentTerm, saveTermAndVote, votedFor } from './files.ts'
import { Leader } from './leader.ts'
import { lastIndex, lastPosition, truncate } from './log.ts'
import type { LeaderRequest, VoteRequest, VoteResponse } from './messages.ts'
import { electionMs, hasBug, me, peers, quorum } from './settings.ts'
import { abandonWriters, commitIndex } from './state-machine.ts'
import { call } from './transport.ts'

/** Present while this node leads. */
export let leader: Leader | undefined
/** The leader of the current term, until the election timer fires. */
export let leaderId: string | undefined

let timer: NodeJS.Timeout | undefined
/** Changes with each restart of the timer, which ends the running campaign. */
let campaignId = 0

export function restartElectionTimer(): void {
  campaignId++
  clearTimeout(timer)
  timer = setTimeout(campaign, electionMs * (1 + Math.random()))
}

/** Follows the sender of a request. Returns `false` if its term is over. */
export function acceptLeader(request: LeaderRequest): boolean {
  if (request.term < currentTerm) return false
  stepDown(request.term)
  leaderId = request.leaderId
  restartElectionTimer()
  return true
}

/** A node with a leader grants a pre-vote only to that leader, so a returning node cannot depose it. */
export function onPreVote(request: VoteRequest): VoteResponse {
  const hasOtherLeader = leaderId !== undefined && leaderId !== request.candidateId
  const voteGranted = !hasOtherLeader && request.term >= currentTerm && isUpToDate(request)
  return { term: voteGranted ? request.term : currentTerm, voteGranted }
}

export function onVote(request: VoteRequest): VoteResponse {
  if (request.term > currentTerm) stepDown(request.term)
  const isFree = votedFor === undefined || votedFor === request.candidateId
  const voteGranted = request.term === currentTerm && isFree && isUpToDate(request)
  if (voteGranted && votedFor === undefined) saveTermAndVote(currentTerm, request.candidateId)
  return { term: currentTerm, voteGranted }
}

function isUpToDate({ lastLogIndex, lastLogTerm }: VoteRequest): boolean {
  const { index, term } = lastPosition()
  return lastLogTerm > term || (lastLogTerm === term && lastLogIndex >= index)
}

/** Becomes a follower without a leader. `term` is the current term or a higher one. */
function stepDown(term: number): void {
  if (term > currentTerm) saveTermAndVote(term, undefined)
  leaderId = undefined
  restartElectionTimer()
  if (leader === undefined) return
  console.log('stepped down')
  leader.stop()
  leader = undefined
  if (hasBug('stepdown-drops-uncommitted') && lastIndex() > commitIndex) {
    abandonWriters(commitIndex + 1)
    truncate(commitIndex + 1)
  }
}

function campaign(): void {
  if (!hasBug('pre-candidate-keeps-leader')) leaderId = undefined
  poll('RequestPreVote', currentTerm + 1, () => {
    saveTermAndVote(currentTerm + 1, hasBug('own-vote-not-recorded') ? undefined : me)
    poll('RequestVote', currentTerm, lead)
  })
}

/** Asks all peers, and calls `onWon` if a quorum agrees before the election timer is restarted. */
function poll(method: 'RequestPreVote' | 'RequestVote', term: number, onWon: () => void): void {
  restartElectionTimer()
  const id = campaignId
  const last = lastPosition()
  const request = { term, candidateId: me, lastLogIndex: last.index, lastLogTerm: last.term }
  let votes = 0
  const count = (response: VoteResponse | undefined) => {
    if (response === undefined) return
    if (!response.voteGranted && response.term > currentTerm) stepDown(response.term)
    if (response.voteGranted && id === campaignId && ++votes === quorum) onWon()
  }
  for (const peer of peers.keys()) void call(peer, method, request).then(count)
  count({ term, voteGranted: true })
}

function lead(): void {
  clearTimeout(timer)
  console.log(`leader of term ${currentTerm}`)
  leaderId = me
  leader = new Leader(stepDown)
}
