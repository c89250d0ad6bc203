/** The rules of a node's current term. Raft 5.1. */

import { none, termOf } from '../raft/positions.ts'
import type { RaftMessage } from '../raft/reader.ts'
import { type Cluster, pushRecent } from './cluster.ts'
import type { Asked } from './open-requests.ts'
import { termWentBack } from './rules/elections.ts'
import type { Assumption } from './rules/rules.ts'

/** The request of a reply cannot have arrived before `timeUs`. */
interface Arrival {
  readonly timeUs?: number | undefined
  readonly assumes?: readonly Assumption[]
}

/**
 * `term-went-back`. A node has stored its term before it grants, acknowledges or leads in it. A candidate may ask for
 * votes earlier, so that is no promise. A refusal may repeat the term of its request, so that proves nothing.
 */
export function checkTerm(cluster: Cluster, message: RaftMessage, { timeUs = none, assumes = [] }: Arrival = {}): void {
  const { kind, wire } = message
  const shown = termOf(message)
  if (shown === undefined) return
  const node = cluster.node(wire.from)
  const highest = node.promises.at(-1)?.term ?? none
  if (shown > highest && kind !== 'pre-vote' && kind !== 'vote') pushRecent(node.promises, { term: shown, message }, 16)
  const former = formerTerm(cluster, message, shown)
  if (former >= highest) return
  const promise = node.promiseBefore(Math.max(timeUs, node.startOf(message)))
  if (promise === undefined) return
  const term = shown < promise.term && kind !== 'pre-vote' ? shown : former
  const broken = termWentBack({ stored: promise.term, term }, () => {
    const sign = kind === 'pre-vote' ? 'pre-vote for' : kind === 'vote' ? 'election for' : 'reply to an append of'
    const now =
      term < shown ? `was in term ${term}, as its ${sign} term ${shown} shows` : `${actOf(message)} in term ${term}`
    // A node whose reply has a lower term than the append may never have adopted that term.
    const isAdopted = promise.message.kind !== 'append-reply' || promise.message.fields.term === promise.term
    const before = isAdopted ? `${actOf(promise.message)} in term` : 'accepted an append of term'
    return `${wire.from} ${before} ${promise.term}, and ${node.since(promise.message, message)} ${now}`
  })
  const quoted = [promise.message, message]
  cluster.suspect(broken, quoted, [...assumes, ...assumedBy(quoted)])
}

/** Checks a yes first with `earliestUs`, a bound of its request's arrival that holds without the assumptions of `asked`. */
export function checkReplyTerm(
  cluster: Cluster,
  reply: RaftMessage,
  asked: Asked | undefined,
  earliestUs = none,
): void {
  checkTerm(cluster, reply, { timeUs: reply.request?.deliveredUs ?? earliestUs })
  if (asked && !reply.request) checkTerm(cluster, reply, { timeUs: asked.first.deliveredUs, assumes: asked.assumes })
}

/**
 * The highest term that the sender can have had right before a message of the term `shown`.
 *
 * - A pre-vote names the next term, if that is the store's habit.
 * - An election raises the term. Only its first request shows that, as a restarted candidate may resume its election.
 * - A reply may have the term that its node had before the append. A term 0 may be a field that is never set.
 */
function formerTerm(cluster: Cluster, message: RaftMessage, shown: number): number {
  const { fields, kind, wire } = message
  const { preVotesAhead, preVotesBehind } = cluster.habits
  if (kind === 'pre-vote') return preVotesAhead > preVotesBehind ? shown - 1 : shown
  if (kind === 'vote') return cluster.terms.get(shown)?.of(wire.from).candidacy === message ? shown - 1 : shown
  const { term = 0 } = fields
  return kind === 'append-reply' && term > 0 ? term : shown
}

/**
 * `accepted-older-term`. A node refuses a request of a term below its own (figure 2). A yes with a higher term than its
 * request is no proof alone, because the term may have risen while the node wrote to its disk. So the node must have shown
 * a higher term before the request arrived: by a promise, or by an election of the same process.
 *
 * An acknowledgement of the index before the first entry accepts nothing. With it, etcd and its ports tell a deposed leader of the new term.
 */
export function checkRequestTerm(cluster: Cluster, reply: RaftMessage, { assumes, first, highestTerm }: Asked): void {
  const { fields, isYes, kind, wire } = reply
  const { match = 1, term = none } = fields
  if (!isYes || term <= highestTerm || kind !== `${first.kind}-reply`) return
  if (kind !== 'vote-reply' && (kind !== 'append-reply' || match < cluster.firstIndex)) return
  const node = cluster.node(wire.from)
  const arrivedUs = first.deliveredUs ?? none
  const promise = node.promiseBefore(arrivedUs)
  const candidacy = cluster.terms.get(term)?.parts.get(wire.from)?.candidacy
  const wasCandidate = candidacy && candidacy.wire.sentUs < arrivedUs && node.startOf(candidacy) === node.startOf(reply)
  const earlier = promise && promise.term > highestTerm ? promise.message : wasCandidate && candidacy
  if (!earlier) return
  const act = kind === 'vote-reply' ? 'granted a vote request' : 'accepted an append'
  const sentence = `${wire.from} ${actOf(earlier)} in term ${termOf(earlier)}, and later ${act} of ${wire.to} from term ${highestTerm}`
  const quoted = [earlier, first, reply]
  cluster.suspect({ rule: 'accepted-older-term', term, sentence }, quoted, [...assumes, ...assumedBy(quoted)])
}

function assumedBy(quoted: readonly RaftMessage[]): Assumption[] {
  return quoted.some(({ kind }) => kind.startsWith('vote')) ? ['real-votes'] : []
}

function actOf({ kind }: RaftMessage): string {
  if (kind === 'vote' || kind === 'pre-vote') return 'asked for votes'
  return kind === 'vote-reply' ? 'voted' : kind === 'append-reply' ? 'followed the leader' : 'led'
}
