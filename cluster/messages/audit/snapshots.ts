/** The rules of a follower that acknowledges a snapshot. Raft, section 7 and figure 13. */

import type { NodeId } from '../../interfaces/system.ts'
import { endOf, none } from '../../messages/raft/positions.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'
import { type Cluster, pushRecent } from './cluster.ts'
import { isBehind, surelyHeld } from './holdings.ts'
import { entryText, type Position } from './leader-log.ts'
import type { Assumption } from './rules/rules.ts'
import { lastOf } from './votes.ts'

/** Fewer refusals may respond to requests that were already on their way. */
const manyRefusals = 4
/** An installation in the background that takes this long would also show after other snapshots. */
const longInstallUs = 500_000
const chunkField = /offset|chunk|part|seq|more/i

/** The newest snapshot that has reached a follower, until the follower accepts entries again. */
interface Transfer {
  readonly last: Position
  /** The latest message of the snapshot. */
  request: RaftMessage
  /** The first reply that accepted the whole snapshot. */
  acknowledgement?: RaftMessage
  /** Whether the acknowledged message followed other chunks. */
  hasChunks?: boolean
  refusals: number
  firstRefusal?: RaftMessage
  /** The follower has asked for votes with an older log, so this transfer does not show how the store installs. */
  isDisputed?: boolean
}

export class Snapshots {
  readonly #cluster: Cluster
  readonly #transfers = new Map<NodeId, Transfer>()
  /** By node: its first reply to an append with its highest term, since its last start. */
  readonly #termReplies = new Map<NodeId, RaftMessage>()
  /** The latest appends of hashicorp/raft with entries that have arrived, and whose replies were not seen. */
  #unanswered: RaftMessage[] = []

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  delivered(request: RaftMessage): void {
    const { snapshotIndex: index, snapshotTerm: term } = request.fields
    const { to } = request.wire
    const known = this.#transfers.get(to)
    if (index === undefined || term === undefined) this.#transfers.delete(to)
    else if (known?.last.index === index && known.request.fields.term === request.fields.term) known.request = request
    else this.#transfers.set(to, { last: { index, term }, request, refusals: 0 })
  }

  replied(reply: RaftMessage): void {
    this.#checkTerm(reply)
    const transfer = this.#transfers.get(reply.wire.from)
    if (transfer && reply.isYes !== false && (reply.wire.status ?? 200) < 300)
      this.#cluster.catchUpOf(reply.wire.from).acceptedChunk(reply, offsetOf(reply.request ?? transfer.request))
    if (transfer === undefined || !accepts(reply, transfer.request)) return
    const isLast = isLastChunk(transfer.request)
    if (isLast) {
      transfer.acknowledgement ??= reply
      transfer.hasChunks ??= transfer.request.fields.unread.some(
        ({ path, value }) => chunkField.test(path) && value !== 0,
      )
      this.#cluster.likelyRequests.set(reply.wire, transfer.request)
    } else if (isLast === undefined) {
      const failedAssumption = { why: 'the last chunk of a snapshot was not recognized' }
      this.#cluster.assumptions.weaken('chunks', ['acknowledged-snapshot-refused'], failedAssumption)
    }
  }

  wiped(id: NodeId): void {
    this.#transfers.delete(id)
  }

  /** Whether the node has received a snapshot up to this index, or to any if it is unknown, and has accepted no entries since. */
  mayEndAt(id: NodeId, index: number | undefined): boolean {
    const transfer = this.#transfers.get(id)
    return transfer !== undefined && (index === undefined || transfer.last.index === index)
  }

  appendDelivered(request: RaftMessage): void {
    if (request.wire.library === 'hashicorp' && request.entryTerms.length > 0)
      pushRecent(this.#unanswered, request, 256)
  }

  appendReplied(reply: RaftMessage): void {
    if (this.#unanswered.length > 0) this.#unanswered = this.#unanswered.filter((each) => each !== reply.request)
    const known = this.#termReplies.get(reply.wire.from)
    if (known === undefined || (reply.fields.term ?? none) > (known.fields.term ?? none) || this.#hasRestarted(known))
      this.#termReplies.set(reply.wire.from, reply)
  }

  /** The follower has vouched for the log of its leader. Earlier refusals then show an installation in the background. */
  appendAccepted({ fields, wire }: RaftMessage): void {
    const transfer = this.#transfers.get(wire.to)
    this.#transfers.delete(wire.to)
    if (transfer?.acknowledgement === undefined || fields.prevIndex !== transfer.last.index) return
    if (transfer.refusals > 0) this.#cluster.habits.installsLater = true
    else if (!transfer.isDisputed) this.#cluster.habits.installsAtOnce = true
  }

  /**
   * `acknowledged-entry-forgotten`. A snapshot has only committed entries, so a log that includes it never ends before its
   * last entry, or in an older term. The cases 1, 2 and 4 of `appendRefused` apply here too.
   */
  voteRequested(request: RaftMessage): void {
    const { from, sentUs } = request.wire
    const [transfer, end] = [this.#transfers.get(from), lastOf(request)]
    if (transfer?.acknowledgement === undefined || end === undefined || !isBehind(end, transfer.last)) return
    const { acknowledgement, last } = transfer
    const { term = none } = request.fields
    // A request for a higher term was made after the acknowledgement, however long it has waited for its connection.
    const isLater = term > (transfer.request.fields.term ?? term)
    if (!isLater || this.#hasRestarted(acknowledgement)) return
    transfer.isDisputed = true
    if (!this.#hadTime(acknowledgement, sentUs) || mayLackChunk(transfer)) return
    const now = this.#cluster.isEntry(end) ? `ended at ${entryText(end)}` : 'was empty'
    const sentence = `${from} acknowledged a snapshot up to ${entryText(last)}, and later its log ${now}`
    const broken = { rule: 'acknowledged-entry-forgotten', term, index: last.index, sentence } as const
    this.#cluster.suspect(broken, [acknowledgement, request], ['disks', 'installs', 'last-position', 'real-votes'])
  }

  /**
   * `acknowledged-snapshot-refused`. After a snapshot, a follower's log continues at the snapshot's last entry, so it has
   * no reason to refuse a request that follows this entry. A correct follower may still do so in four cases:
   *
   * 1. It acknowledges on receipt, and installs in the background. So the store's other snapshots must show that it does
   *    not (`installs`), and the refusals must last, while no fault slows the node.
   * 2. It has lost the snapshot in a restart. That loses no data, as a snapshot has only committed entries.
   * 3. It was ahead of the snapshot, and has compacted this position.
   * 4. It has missed an earlier chunk, and has discarded the last one. The reply of the paper cannot say so.
   */
  appendRefused(request: RaftMessage, reply: RaftMessage, assumes: readonly Assumption[]): void {
    const cluster = this.#cluster
    const { prevIndex, prevTerm, term = none } = request.fields
    const { from } = reply.wire
    const transfer = this.#transfers.get(from)
    if (transfer?.acknowledgement === undefined || term !== transfer.request.fields.term) return
    const { acknowledgement, last } = transfer
    const isAfter = (request.deliveredUs ?? none) > acknowledgement.wire.sentUs
    if (!isAfter || prevIndex !== last.index || prevTerm !== last.term) return
    if (this.#hasRestarted(acknowledgement)) return void this.#transfers.delete(from)
    transfer.firstRefusal ??= reply
    if (++transfer.refusals < manyRefusals) return
    const sentence = `${from} acknowledged a snapshot up to ${entryText(last)}, and then refused at least ${transfer.refusals} requests of the same leader that follow this entry`
    const quoted = [acknowledgement, transfer.firstRefusal, request, reply]
    cluster.hints.add('refused-after-snapshot', () => sentence, quoted)
    if (!this.#hadTime(transfer.firstRefusal, reply.wire.sentUs)) return
    if (this.#mayBeAhead(from, last) || mayLackChunk(transfer)) return
    const broken = { rule: 'acknowledged-snapshot-refused', term, index: last.index, sentence } as const
    cluster.suspect(broken, quoted, ['disks', 'installs', ...assumes])
  }

  /**
   * `term-went-back`. A reply may have the term that its node had before the request, so a low term alone is only a hint.
   * But the node was at least in the term of each reply that it had sent before the snapshot arrived. Such a term need not
   * be on disk, so both replies must come from one process. They must also have their terms in the same place, because
   * a reply may repeat the position of the snapshot.
   */
  #checkTerm(reply: RaftMessage): void {
    const { fields, request, wire } = reply
    const earlier = this.#termReplies.get(wire.from)
    if (earlier === undefined || earlier.wire.sentUs >= (request?.deliveredUs ?? none)) return
    const [term = 0, before = none] = [fields.term, earlier.fields.term]
    // A reply may also repeat the term of a stale request, or leave its term at 0.
    if (term <= 0 || term >= Math.min(before, request?.fields.term ?? none)) return
    if (this.#hasRestarted(earlier) || fields.envelope !== earlier.fields.envelope) return
    const sentence = `${wire.from} replied in term ${before}, and later replied to a snapshot in term ${term}`
    this.#cluster.suspect({ rule: 'term-went-back', term, sentence }, [earlier, reply], ['disks'])
  }

  /** Whether a node has had the time for an installation since it sent this message, while no fault slowed it. */
  #hadTime({ wire }: RaftMessage, untilUs: number): boolean {
    const { pausedUntilUs, slowDiskUntilUs } = this.#cluster.node(wire.from)
    return untilUs - Math.max(wire.sentUs, pausedUntilUs, slowDiskUntilUs) >= longInstallUs
  }

  #mayBeAhead(id: NodeId, last: Position): boolean {
    // hashicorp/raft finds the last entry of a snapshot only while its log ends there, so one more append is enough.
    const isBeyond = (each: RaftMessage) => endOf(each) > last.index && (each.fields.term ?? none) >= last.term
    if (this.#unanswered.some((each) => each.wire.to === id && isBeyond(each))) return true
    const node = this.#cluster.node(id)
    const held = surelyHeld(this.#cluster, id, { timeUs: Number.POSITIVE_INFINITY, term: none })
    return node.led >= last.term || node.anyEntries.has(last.index + 1) || (held !== undefined && isBehind(last, held))
  }

  #hasRestarted({ wire }: RaftMessage): boolean {
    return (this.#cluster.node(wire.from).startsUs.at(-1) ?? none) >= wire.openedUs
  }
}

function mayLackChunk({ acknowledgement, hasChunks = false }: Transfer): boolean {
  return hasChunks && acknowledgement?.isYes === undefined && acknowledgement?.fields.match === undefined
}

/** The reply of the paper has only a term, and accepts unless that is higher. */
function accepts({ fields, isYes, request, wire }: RaftMessage, snapshot: RaftMessage): boolean {
  const isItsReply = request ? request === snapshot : wire.to === snapshot.wire.from
  if (!isItsReply || fields.term !== snapshot.fields.term || (wire.status ?? 200) >= 300) return false
  if (fields.match !== undefined) return isYes !== false && fields.match === snapshot.fields.snapshotIndex
  return isYes ?? !fields.mayRefuse
}

/** `undefined` if the snapshot has chunks, and no flag for the last one. */
function isLastChunk({ fields: { unread } }: RaftMessage): boolean | undefined {
  const flag = unread.find(({ path, value }) => typeof value === 'boolean' && /done|last|final|eof/i.test(path))
  if (flag) return flag.value === true
  return unread.some(({ path }) => chunkField.test(path)) ? undefined : true
}

/** A number that rises with the chunks of a snapshot. Their size or count may be a part of it. */
function offsetOf({ fields: { unread } }: RaftMessage): number {
  const numbers = unread.flatMap(({ path, value }) =>
    typeof value === 'number' && /offset|chunk|part/i.test(path) ? value : [],
  )
  return numbers.reduce((sum, each) => sum + each, 0)
}
