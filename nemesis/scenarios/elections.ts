/**
 * Elections with a chosen candidate.
 *
 * It is not enough to hold the requests of its rivals. Without pre-vote, each of their timeouts takes them to a new term, in
 * which they have voted for themselves. So the candidate loses its leader first, while heartbeats keep the others in their
 * term. With pre-vote, they refuse its first request, and the hold on their own requests lets a later one succeed.
 */
import type { Label } from '../plan/scenario.ts'
import type { Script } from './script.ts'

export interface Roles {
  readonly leader: Label
  readonly candidate: Label
  readonly voters: Label
}

/** The holds of a nomination. */
export interface Nomination {
  /** Separates the candidate from the leader. */
  readonly cut: string
  /** Has the candidate's request. The election begins when it ends. */
  readonly request: string
}

/** Silences the clients, so that all logs become equal. */
export function settle(s: Script): void {
  s.silence()
  s.wait(0.2, 0.2, 300)
}

/** The voters cannot win an election until `rivals` ends. */
export function chooseRoles(s: Script): Roles & { readonly rivals: string } {
  settle(s)
  const leader = s.choose('leader', 1)
  const candidate = s.choose('follower', 1, [leader])
  const voters = s.choose('follower', s.nodes, [leader, candidate])
  return { leader, candidate, voters, rivals: s.hold('each', 'candidacy', voters) }
}

/** Waits until the candidate stands, while the voters still follow the leader. */
export function nominate(s: Script, { candidate, leader, voters }: Roles): Nomination {
  const cut = s.hold('onward', 'any', leader, candidate)
  const request = s.hold('onward', 'candidacy', candidate, voters)
  s.held(request, 4)
  return { cut, request }
}

/** Pauses the nodes if the run has that fault. Returns the function that resumes them. */
export function freeze(s: Script, nodes: Label): () => void {
  const pause = s.has('pause') ? s.hit('pause', nodes) : undefined
  return () => pause && s.end(pause)
}

/** Gives the leader writes that reach no other node. Returns the hold that has them, and separates it from the voters. */
export function strandWrites(s: Script, { leader, voters }: Roles, count: number): string {
  const entries = s.hold('onward', 'entries', leader, voters)
  // A hold needs a moment to take effect.
  s.wait(0.02, 0.02)
  s.write(leader, count)
  s.held(entries, 1)
  return entries
}

/**
 * A node votes, and dies of the fault that `kill` begins. The other nodes have not heard of that term, and ask it in the
 * same one after its restart. A pre-vote would need a majority of such nodes, and therefore a cluster of five.
 */
export function askAfterRestart(
  s: Script,
  kill: (voter: Label, candidate: Label) => string,
  beforeVote?: (voter: Label) => void,
): void {
  settle(s)
  const leader = s.choose('leader', 1)
  const candidate = s.choose('follower', 1, [leader])
  const voter = s.choose('follower', 1, [leader, candidate])
  const rivals = s.choose('follower', s.nodes, [candidate, voter])
  s.hold('each', 'candidacy', voter)
  s.hold('each', 'vote', candidate, rivals)
  const preVotes = s.hold('each', 'pre-vote', rivals)
  const vote = s.hold('each', 'voted', voter, candidate)
  const { request } = nominate(s, { leader, candidate, voters: voter })
  if (s.nodes > 3) s.hold('each', 'vote', rivals, rivals)
  const second = s.hold('onward', 'vote', rivals, voter)
  const deposed = s.hit('kill', leader)
  beforeVote?.(voter)
  s.end(request)
  s.held(vote, 4)

  // A request never reaches a later process, so the rivals must not stand before the voter is back.
  const resumeRivals = freeze(s, rivals)
  const death = kill(voter, candidate)
  s.hold('onward', 'any', candidate)
  // The refusal of a pre-vote would tell the rivals of the term.
  const refusals = s.hold('each', 'any', voter, rivals)
  s.endSoon(deposed)
  s.ready(leader)
  if (s.has('pause')) s.wait(1.2, 1.2)
  s.end(death)
  s.ready(voter)
  const resumeVoter = freeze(s, voter)
  s.wait(0.02, 0.02)
  resumeRivals()
  s.held(second, 1.2)
  resumeVoter()
  // Only a store with pre-vote still waits here. It may refuse all votes right after its start.
  s.held(second, 1)
  s.end(preVotes)
  s.held(second, 4)
  s.end(refusals)
  s.end(second)
  s.wait(0.1, 0.1)
  s.resume()
  s.wait(0.2, 0.4)
}

/**
 * A leader is deposed, loses its last entries, and leads again. It then reaches one node too few. In a cluster of five, an
 * absent follower has acknowledged the lost entries, either in time or only now.
 */
export function leadAgain(s: Script, acks: 'timely' | 'late'): void {
  const { leader, candidate, voters: followers } = chooseRoles(s)
  const absent = s.nodes >= 5 ? [s.choose('follower', 1, [leader, candidate])] : []
  const voters = s.choose('follower', s.nodes, [leader, candidate, ...absent])
  for (const node of absent) s.hold('onward', 'any', node, s.choose('follower', s.nodes, [leader, node]))
  const { cut, request } = nominate(s, { leader, candidate, voters })
  const late = acks === 'late' ? absent.map((node) => s.hold('each', 'stored', node, leader)) : []
  const awaitLeader = (node: Label, outside: readonly Label[]): void => {
    // Late acknowledgements must arrive before their calls time out, and a message shows a leader sooner than a poll.
    if (acks === 'late' && s.isTest) s.pass('ack', voters, node, 4)
    else s.election(outside)
  }
  const entries = strandWrites(s, { leader, candidate, voters }, 10)
  s.wait(0.05, 0.05)
  s.end(request)
  awaitLeader(candidate, [leader, followers])
  for (const node of absent) s.hold('onward', 'any', leader, node)
  s.write(candidate, 1)
  s.writes(1, [leader], 1)
  s.end(entries)
  s.end(cut)
  s.pass('ack', leader, candidate)
  s.wait(0.15, 0.15)

  const again = nominate(s, { leader: candidate, candidate: leader, voters })
  s.hit('partition', candidate)
  const missing = s.choose('follower', ((s.nodes - 1) >> 1) - absent.length, [leader, candidate, ...absent])
  s.hold('onward', 'entries', leader, missing)
  s.end(again.request)
  awaitLeader(leader, [candidate, followers])
  for (const hold of late) s.end(hold)
  s.write(leader, 3)
  s.read(leader)
  s.wait(0.3, 0.3)
  s.hit('partition', leader)
}
