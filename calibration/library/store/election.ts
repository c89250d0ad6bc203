/** The role of a node, and elections with pre-vote (Ongaro's thesis, 9.6). */
import { configuration, configurationAt, isVoter, majority, otherMembers } from './configuration.ts'
import { call } from './http.ts'
import type { TimeoutNowRequest, VoteReply, VoteRequest } from './messages.ts'
import { electionMs, hasBug, me, nameOf, now } from './settings.ts'
import { applied } from './state-machine.ts'
import { lastIndex, lastTerm, log, saveVote, term, vote } from './storage.ts'

export interface Leadership {
  begin(): void
  end(): void
}

export let role: 'follower' | 'candidate' | 'leader' = 'follower'
export let leader: string | null = null

let leadership: Leadership
let heardAtMs = hasBug('lease-forgotten-at-restart') ? -Infinity : now()
let entryAtMs = now()
let timer: NodeJS.Timeout | undefined
let isStopped = false
/** Increases whenever the pending requests for votes become obsolete. */
let ballot = 0
let latestElection: { readonly ballot: number; countVote(voter: string): void } | undefined

export function startElections(listener: Leadership): void {
  leadership = listener
  resetTimer()
}

/** The node never campaigns again. It still votes, and a leader stays in office. */
export function stopElections(): void {
  isStopped = true
  ballot++
  clearTimeout(timer)
}

/** Names the node at which a client should try again. */
export function leaderHint(): { readonly leader: string | null } {
  return { leader: leader === null || leader === me ? null : nameOf(leader) }
}

export function follow(newTerm: number, newLeader: string | null = null): void {
  if (newTerm > term) saveVote(newTerm, null)
  else if (hasBug('same-term-clears-vote') && role !== 'follower') saveVote(term, null)
  if (role === 'leader') {
    console.log(`stepped down in term ${term}`)
    resetTimer()
    leadership.end()
  }
  ballot++
  role = 'follower'
  leader = newLeader
}

/** Follows the sender of a request. Returns false if its term is over. */
export function acceptLeader(request: { readonly term: number; readonly leaderId: string }): boolean {
  if (request.term < term) return false
  follow(request.term, request.leaderId)
  heardAtMs = now()
  resetTimer()
  return true
}

export function noteNewEntries(): void {
  entryAtMs = now()
}

export function onPreVote(request: VoteRequest): VoteReply {
  if (isRemoved(request.candidateId)) return { term, voteGranted: false, isRemoved: true }
  return { term, voteGranted: !abstains() && !hasLiveLeader() && request.term > term && isUpToDate(request) }
}

/** Learners vote too, because they may not know of their promotion. The candidate asks only its own voters. */
export function onVote(request: VoteRequest): VoteReply {
  if ((hasLiveLeader() && !request.isTransfer) || request.term < term) return { term, voteGranted: false }
  if (request.term > term) follow(request.term)
  const voteGranted = !abstains() && isUpToDate(request) && (vote === null || vote === request.candidateId)
  if (voteGranted) {
    saveVote(term, request.candidateId)
    ballot++
    resetTimer()
  }
  return { term, voteGranted }
}

/** The target of a transfer skips the pre-vote, which the followers of a live leader would refuse. */
export function onTimeoutNow(request: TimeoutNowRequest): void {
  if (acceptLeader(request)) campaign('/vote', { isTransfer: true })
}

/** Leases rely on this: a node does not vote soon after it has heard from a leader, or after its start. */
function hasLiveLeader(): boolean {
  if (hasBug('lease-ignored-by-voter')) return role === 'leader'
  if (hasBug('lease-ignored-when-idle') && now() - entryAtMs > 3 * electionMs) return role === 'leader'
  return (role === 'leader' || now() - heardAtMs < electionMs) && !hasBug('no-pre-vote')
}

function abstains(): boolean {
  return hasBug('learner-refuses-vote') && configuration.learners.includes(me)
}

function isUpToDate({ lastLogTerm, lastLogIndex }: VoteRequest): boolean {
  const ownTerm = hasBug('empty-log-has-term-zero') && log.length === 0 ? 0 : lastTerm()
  return lastLogTerm > ownTerm || (lastLogTerm === ownTerm && lastLogIndex >= lastIndex())
}

function resetTimer(): void {
  clearTimeout(timer)
  if (isStopped) return
  timer = setTimeout(() => campaign(hasBug('no-pre-vote') ? '/vote' : '/pre-vote'), electionMs * (1 + Math.random()))
}

/** A voter whose removal is not committed may have the only log that can win (thesis, 4.2.2). */
function mayCampaign(): boolean {
  if (isStopped) return false
  return isVoter(me) || (configuration.index > applied && configurationAt(configuration.index - 1).voters.includes(me))
}

function isRemoved(id: string): boolean {
  return configurationAt(applied).removed.includes(id)
}

function campaign(route: '/pre-vote' | '/vote', marks?: Pick<VoteRequest, 'isTransfer'>): void {
  resetTimer()
  leader = null
  if (!mayCampaign()) return
  const request = { term: term + 1, candidateId: me, lastLogIndex: lastIndex(), lastLogTerm: lastTerm(), ...marks }
  if (route === '/vote') {
    saveVote(request.term, me)
    role = 'candidate'
  }
  const ownBallot = ++ballot
  const voters = new Set<string>()
  const countVote = (voter: string): void => {
    if (!isVoter(voter) || voters.has(voter) || voters.add(voter).size !== majority()) return
    if (route === '/vote') lead()
    else campaign('/vote')
  }
  if (route === '/vote') latestElection = { ballot, countVote }
  countVote(me)
  for (const peer of otherMembers().filter(isVoter)) {
    void call(peer, route, request).then((reply) => {
      if (reply === undefined || (route === '/pre-vote' && isPreVoteDropped(request, reply))) return
      // Otherwise removed nodes with an old configuration could win with the vote of a member that has lost its log.
      if (reply.isRemoved) stopElections()
      if (!reply.voteGranted && reply.term > term) follow(reply.term)
      if (reply.voteGranted && ballot === ownBallot) countVote(peer)
      else if (reply.voteGranted && countsLateVote(route, request) && latestElection?.ballot === ballot)
        latestElection.countVote(peer)
    })
  }
}

/** With this bug, the voter drops a request of a lower term, and the candidate drops a reply of a lower term. */
function isPreVoteDropped(request: VoteRequest, reply: VoteReply): boolean {
  return hasBug('pre-vote-drops-lower-term') && (request.term < reply.term || reply.term < term)
}

function countsLateVote(route: '/pre-vote' | '/vote', request: VoteRequest): boolean {
  if (route === '/vote') return hasBug('vote-of-old-term-counts')
  return hasBug('pre-vote-counts-as-vote') && request.term === term
}

function lead(): void {
  ballot++
  role = 'leader'
  leader = me
  clearTimeout(timer)
  console.log(`leader of term ${term}`)
  leadership.begin()
}
