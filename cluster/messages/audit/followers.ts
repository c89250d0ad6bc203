/** The rules of what a follower accepts and refuses. Raft 5.3. */

import type { NodeId } from '../../interfaces/system.ts'
import { realEntries } from '../../messages/raft/facts.ts'
import { endOf, hasSnapshot, none, termOf } from '../../messages/raft/positions.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'
import { type Cluster, isPromise, pushRecent, type Term } from './cluster.ts'
import { checkCompaction } from './compaction.ts'
import { isUnprocessed } from './hints.ts'
import { mayHold } from './holdings.ts'
import { entryText, type Position } from './leader-log.ts'
import { revealAppend } from './leaders.ts'
import type { Asked } from './open-requests.ts'
import { Prefixes } from './prefixes.ts'
import type { Reached } from './reached.ts'
import { needing, reading } from './rules/rules.ts'
import type { Snapshots } from './snapshots.ts'
import { checkReplyTerm } from './terms.ts'

const maxAppends = 64

/** The latest appends that one node received from another, for replies that the transport does not pair. */
class Inbox {
  readonly appends: RaftMessage[] = []
  /** The highest previous index and round of the appends that were dropped. */
  #droppedIndex = none
  #droppedRound = none

  add(append: RaftMessage): void {
    const dropped = this.appends.push(append) > maxAppends ? this.appends.shift() : undefined
    if (dropped === undefined) return
    this.#droppedIndex = Math.max(this.#droppedIndex, dropped.fields.prevIndex ?? 0)
    this.#droppedRound = Math.max(this.#droppedRound, dropped.fields.round ?? Number.POSITIVE_INFINITY)
  }

  /** All appends that a refusal may respond to, oldest first. Empty if they are not known. */
  refusedBy({ fields: { refusedIndex: index, round } }: RaftMessage): RaftMessage[] {
    if (index === undefined || (index <= this.#droppedIndex && (round ?? none) <= this.#droppedRound)) return []
    return this.appends.filter(({ fields }) => fields.prevIndex === index && fields.round === (round ?? fields.round))
  }
}

export class Followers {
  readonly #cluster: Cluster
  readonly #snapshots: Snapshots
  readonly #reached: Reached
  readonly #prefixes = new Prefixes()
  /** By receiver and sender. */
  readonly #inboxes = new Map<NodeId, Map<NodeId, Inbox>>()

  constructor(cluster: Cluster, snapshots: Snapshots, reached: Reached) {
    this.#cluster = cluster
    this.#snapshots = snapshots
    this.#reached = reached
  }

  /** An append or a snapshot has reached its receiver for the first time. */
  delivered(request: RaftMessage, term: Term, timeUs: number): void {
    const cluster = this.#cluster
    const { entryTerms, fields, kind, wire } = request
    const [node, part] = [cluster.node(wire.to), term.of(wire.to)]
    const end = endOf(request)
    part.covered = Math.max(part.covered, end)
    part.firstRequestUs ??= timeUs
    const isSnapshot = hasSnapshot(request)
    if (isSnapshot || node.lastRequestTerm !== term.election.term)
      for (const { parts } of cluster.terms.values()) parts.get(wire.to)?.reach.otherDelivered()
    node.lastRequestTerm = term.election.term
    if (isSnapshot) {
      node.lastSnapshotUs = timeUs
      this.#snapshots.delivered(request)
      // A snapshot has only committed entries.
      node.knownCommit = Math.max(node.knownCommit, fields.snapshotIndex ?? cluster.node(wire.from).knownCommit)
    }
    if (kind === 'snapshot') {
      part.reach.confirm(fields.snapshotIndex ?? Number.POSITIVE_INFINITY, request)
      if (fields.snapshotIndex !== undefined) return node.anyEntries.add(none, end)
      node.anyEntriesUpToTerm = Math.max(node.anyEntriesUpToTerm, term.election.term)
      const fix = { roles: ['snapshotIndex', 'snapshotTerm'] } as const
      return cluster.assumptions.weaken('snapshots', reading('snapshot-ends'), {
        why: 'the last index of a snapshot was not recognized',
        fromUs: timeUs,
        fix,
      })
    }
    // Some stores send their snapshot within an append.
    if (fields.snapshotIndex !== undefined && fields.snapshotIndex >= cluster.firstIndex) {
      node.anyEntries.add(none, fields.snapshotIndex)
      part.reach.confirm(fields.snapshotIndex, request)
    }
    part.reach.appendDelivered(request, (entry) => mayHold(cluster, wire.to, entry))
    if (entryTerms.at(-1) === fields.term) node.sharedWithMaker = Math.max(node.sharedWithMaker, end)
    this.#inbox(wire.to, wire.from).add(request)
    this.#snapshots.appendDelivered(request)
    if (fields.prevIndex === undefined) return node.anyEntries.add(none, end)
    for (let at = 0; at < entryTerms.length; at++) {
      const [index, entryTerm] = [fields.prevIndex + 1 + at, entryTerms[at]]
      const ranges = entryTerm === fields.term ? part.received : cluster.term(entryTerm)?.of(wire.to).received
      if (ranges) ranges.add(index, index)
      else node.anyEntries.add(index, index)
    }
  }

  replied(reply: RaftMessage, asked: Asked | undefined): void {
    if (reply.request && hasSnapshot(reply.request)) this.#snapshots.replied(reply)
    this.#snapshots.appendReplied(reply)
    const term = this.#cluster.term(termOf(reply))
    this.#cluster.habits.hasAcknowledgements ||= reply.isYes === true
    this.#cluster.habits.refusesWithOwnTerm ||= (reply.fields.term ?? none) > (reply.request?.fields.term ?? Number.NaN)
    if (reply.isYes && termOf(reply) === undefined) {
      const failedAssumption = { why: 'some replies to appends named neither their term nor their request' }
      this.#cluster.assumptions.weaken(
        'undated',
        [...reading('reply-terms'), ...needing('acknowledgements')],
        failedAssumption,
      )
    }
    if (term === undefined) return
    if (reply.isYes === undefined && (reply.fields.success ?? reply.fields.match) !== undefined) {
      const failedAssumption = {
        why: 'some replies to appends had no clear answer',
        fix: { roles: ['success'] },
      } as const
      const cause = reply.request && (reply.fields.term ?? reply.fields.match) === undefined ? 'receipts' : 'answers'
      this.#cluster.assumptions.weaken(
        cause,
        [...reading('reply-terms'), ...needing('acknowledgements')],
        failedAssumption,
      )
    }
    // A separate reply shows that the bare responses before it were only receipts.
    if (reply.isYes && reply.wire.status === undefined && reply.request === undefined)
      this.#cluster.assumptions.weakened.delete('receipts')
    if (isPromise(reply)) this.#accepted(reply, term, asked)
    else if (reply.isYes === false && !isUnprocessed(reply)) this.#refused(reply, term, asked)
  }

  /** The node has lost all that it had received. */
  wiped(node: NodeId): void {
    this.#inboxes.delete(node)
    this.#snapshots.wiped(node)
    this.#reached.wiped(node)
  }

  #accepted(reply: RaftMessage, term: Term, asked: Asked | undefined): void {
    const cluster = this.#cluster
    const { from, to } = reply.wire
    const part = term.of(from)
    const { leader } = term
    if (reply.request === undefined && part.firstRequestUs === undefined) return
    checkReplyTerm(cluster, reply, asked, part.firstRequestUs)
    if (leader?.node !== to || leader.isAmbiguous) return
    part.hasFollowed = true
    const match = matchOf(reply)
    if (reply.request === undefined && match === undefined && part.covered >= cluster.firstIndex) {
      const failedAssumption = {
        why: 'some replies did not say which entries they accept',
        fix: { roles: ['match'] },
      } as const
      cluster.assumptions.weaken('matches', needing('acknowledgements'), failedAssumption)
    }
    const request = reply.request ?? this.#requestEndingAt(match, reply, leader.term)
    if (reply.request === undefined && match !== undefined) cluster.habits.matches.add(match, request !== undefined)
    // If the index is the end of a request that does not fit, the node has skipped its check of the previous entry.
    if (match !== undefined && (request === undefined || match > endOf(request))) this.#checkIndex(reply, term, match)
    const previous = request && previousOf(request)
    if (request === undefined || previous === undefined) return
    cluster.likelyRequests.set(reply.wire, request)
    const count = realEntries(request)
    const stored = reply.request ? Math.min(count, this.#prefixes.stored(request, reply)) : count
    // Some stores accept a heartbeat without a look at the log. But a leader must believe an index that is all it gets.
    const isVouched = count > 0 || (reply.request === undefined && request.entryTerms.length === 0)
    if (!isVouched) return
    this.#snapshots.appendAccepted(request)
    this.#reached.holds(from, request)
    if (!mayHold(cluster, from, previous)) {
      // `accepted-without-previous-entry`. Whichever request it accepted, it vouches for the leader's log up to there.
      const what = count > 0 ? 'entries that follow' : 'a heartbeat that follows'
      const sentence = `${from} accepted ${what} ${entryText(previous)}, which it never received at that index`
      const broken = {
        rule: 'accepted-without-previous-entry',
        term: leader.term,
        index: previous.index,
        sentence,
      } as const
      return cluster.suspect(broken, [request, reply])
    }
    if (part.oldRefusal && stored > 0 && previous.index <= part.oldRefusal.broken.index) {
      const alike = this.#inbox(from, to).appends.filter((each) => endOf(each) === match)
      checkCompaction(cluster, term, reply, reply.request ? [request] : alike)
    }
    const index = Math.min(previous.index + stored, match ?? reply.fields.lastIndex ?? Number.POSITIVE_INFINITY)
    if (index > (part.acknowledgements.at(-1)?.index ?? none)) {
      pushRecent(part.acknowledgements, { index, reply }, 16)
      cluster.catchUpOf(from).acknowledged(reply, index)
    }
    cluster.members.replicated(reply, { commit: Math.min(index, request.fields.commit ?? none), term: leader.term })
  }

  #requestEndingAt(index: number | undefined, { wire }: RaftMessage, term: number): RaftMessage | undefined {
    if (index === undefined) return undefined
    return this.#inbox(wire.from, wire.to).appends.findLast(
      (each) => endOf(each) === index && each.fields.term === term,
    )
  }

  /**
   * `acknowledged-too-much`. A follower knows that its log equals the leader's only as far as a request has confirmed, or
   * as it holds committed entries. Below the end of a refused request, it may know that in other ways, so any entry of the
   * leader that it may hold is exempt there. A leader that can tell which request was accepted may ignore the index, so that is only a hint.
   */
  #checkIndex(reply: RaftMessage, term: Term, index: number): void {
    const cluster = this.#cluster
    const { from, to } = reply.wire
    const [number, { covered, reach }] = [term.election.term, term.of(from)]
    const holds = (entry: Position): boolean => mayHold(cluster, from, entry)
    const { index: end, request: last } = reach.bound(holds)
    if (index <= end) return
    const entryTerm = cluster.termAt(number, index)
    const mayHaveIt = entryTerm === undefined || reach.mayHaveHad({ index, term: entryTerm }, holds)
    if (mayHaveIt && index <= Math.max(covered, cluster.node(from).knownCommit)) return
    const fitting = end === covered ? '' : ' that fit its log'
    const reached =
      end === none
        ? `no request of that leader${fitting} had arrived`
        : `the requests of that leader${fitting} had reached only entry ${end}`
    const sentence = `${from} acknowledged entry ${index} in term ${number}, but ${reached}`
    const inbox = this.#inbox(from, to)
    const request = reply.request ?? last ?? inbox.appends.at(-1)
    const quoted = [...(request ? [request] : []), reply]
    if (reply.wire.request === undefined && !echoesId(reply, inbox.appends))
      return cluster.suspect({ rule: 'acknowledged-too-much', term: number, index, sentence }, quoted)
    cluster.hints.add('reply-fits-no-request', () => sentence, quoted)
  }

  /**
   * `acknowledged-entry-forgotten`. A follower that has accepted this leader's entries refuses one of its requests only
   * if it lacks the previous entry (figure 2). It may also refuse a position that it has compacted, but it compacts only
   * what it knows to be committed. All requests that the refusal may respond to must have arrived after the acknowledgement.
   */
  #refused(reply: RaftMessage, term: Term, asked: Asked | undefined): void {
    const cluster = this.#cluster
    const { from, to } = reply.wire
    const { leader } = term
    if (leader?.node !== to || leader.isAmbiguous) return
    const inbox = this.#inbox(from, to)
    const { refusedIndex } = reply.fields
    const isNamed = reply.request === undefined && refusedIndex !== undefined
    const { appends: requests = [], assumes = [] } = isNamed ? { appends: inbox.refusedBy(reply) } : (asked ?? {})
    const [request] = requests
    // A refusal matters only if its position may have been acknowledged.
    const mayMatter =
      (refusedIndex ?? 0) <= (term.of(from).acknowledgements.at(-1)?.index ?? none) ||
      this.#snapshots.mayEndAt(from, refusedIndex)
    if (
      request === undefined &&
      mayMatter &&
      (reply.fields.refusedIndex === undefined || reply.fields.round === undefined)
    ) {
      const failedAssumption = {
        why: 'some refusals did not say which request they mean',
        fix: { roles: [reply.fields.refusedIndex === undefined ? 'refusedIndex' : 'round'] },
      } as const
      cluster.assumptions.weaken('refusals', reading('refusals'), failedAssumption)
    }
    const likely = request ?? inbox.appends.at(-1)
    if (likely?.fields.term === leader.term) cluster.hints.appendRefused(likely, reply)
    cluster.catchUpOf(from).refused(reply, likely?.fields.prevIndex)
    const previous = request && previousOf(request)
    if (request === undefined || previous === undefined || requests.some(({ fields }) => fields.term !== leader.term))
      return
    // A habit cannot be withdrawn if `single-replies` fails later.
    const isCertain = !assumes.includes('single-replies')
    if (isCertain && !cluster.habits.checksHeartbeats && requests.every(({ entryTerms }) => entryTerms.length === 0)) {
      cluster.habits.checksHeartbeats = true
      revealAppend(cluster, leader, request)
    }
    const node = cluster.node(from)
    // A node in a higher term refuses each request, and may repeat the term of that request.
    if (node.highestTerm > leader.term && !cluster.habits.refusesWithOwnTerm) return
    // A removed node may refuse everything, and its former peers may refuse what it sends.
    if (cluster.members.mayBeRemoved(from) || cluster.members.mayBeRemoved(to)) return
    this.#snapshots.appendRefused(request, reply, assumes)
    const madeAfterUs = Math.max(request.deliveredUs ?? none, node.startOf(reply))
    const held = term
      .of(from)
      .acknowledgements.find((each) => each.index >= previous.index && each.reply.wire.sentUs < madeAfterUs)
    const isRight = ({ fields }: RaftMessage) => fields.prevTerm === cluster.termAt(leader.term, previous.index)
    // A node may refuse everything while it installs a snapshot.
    if (
      held === undefined ||
      !cluster.isEntry(previous) ||
      !requests.every(isRight) ||
      node.lastSnapshotUs > held.reply.wire.sentUs
    )
      return
    const sentence = `${from} acknowledged entry ${held.index} in term ${leader.term}, and ${node.since(held.reply, reply)} refused a request of the same leader that follows ${entryText(previous)}`
    // The usual cause is a request that ends before the entry, and has arrived late.
    const late = inbox.appends.findLast(
      (each) =>
        endOf(each) < previous.index &&
        (each.deliveredUs ?? none) > (held.reply.request?.deliveredUs ?? held.reply.wire.sentUs) &&
        (each.deliveredUs ?? none) < madeAfterUs,
    )
    const quoted = [
      ...(held.reply.request ? [held.reply.request] : []),
      held.reply,
      ...(late ? [late] : []),
      request,
      reply,
    ]
    if (isCompacted(previous.index, reply, node.knownCommit)) return
    const { knownCommit } = node
    const broken = { rule: 'acknowledged-entry-forgotten', term: leader.term, index: previous.index, sentence } as const
    if (previous.index >= knownCommit || reply.wire.library)
      return cluster.suspect(broken, quoted, ['disks', ...assumes])
    cluster.hints.add('refused-old-position', () => sentence, quoted)
    term.of(from).oldRefusal = { broken, quoted, assumes: ['disks', ...assumes], reply, requests, knownCommit }
  }

  #inbox(receiver: NodeId, sender: NodeId): Inbox {
    const known = this.#inboxes.get(receiver)?.get(sender)
    if (known) return known
    const inbox = new Inbox()
    this.#inboxes.getOrInsertComputed(receiver, () => new Map()).set(sender, inbox)
    return inbox
  }
}

/** hashicorp/raft refuses a position that it has compacted, and its reply shows that its log goes on. etcd accepts it. */
function isCompacted(index: number, { fields, wire }: RaftMessage, knownCommit: number): boolean {
  return wire.library === 'hashicorp' && index <= Math.min(knownCommit, fields.lastIndex ?? knownCommit)
}

/** Whether an unread value of a reply is that of exactly one request, so that the leader may pair them. */
function echoesId(reply: RaftMessage, appends: readonly RaftMessage[]): boolean {
  const valuesOf = ({ fields }: RaftMessage) => [...fields.callIds, ...fields.unread.map(({ value }) => value)]
  const ids = valuesOf(reply).filter((value) => value !== reply.wire.from && value !== reply.wire.to)
  return ids.some((id) => appends.filter((append) => valuesOf(append).includes(id)).length === 1)
}

function previousOf({ fields: { prevIndex, prevTerm } }: RaftMessage): Position | undefined {
  return prevIndex === undefined || prevTerm === undefined ? undefined : { index: prevIndex, term: prevTerm }
}

/** The acknowledged index. Together with the term of its entry, it is only the end of the log, which the leader checks. */
function matchOf({
  fields: { match, lastTerm, refusedIndex, prevIndex, entryCount },
}: RaftMessage): number | undefined {
  const echoed = refusedIndex ?? prevIndex
  if (echoed !== undefined && entryCount !== undefined) return echoed + entryCount
  return lastTerm === undefined ? match : undefined
}
