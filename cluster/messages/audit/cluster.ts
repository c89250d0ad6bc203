/**
 * What messages have shown of a cluster, in bounded memory.
 *
 * A message is made at some moment before it is seen, and is read at some moment after its delivery, or never. So every
 * delivery is an exemption for its receiver. A promise (a vote, an acknowledgement, an append) binds only the messages that
 * were surely made later: replies to later requests, and messages of a restarted process or of a higher term.
 */

import type { MessageRule } from '../../interfaces/audit-settings.ts'
import type { NodeId } from '../../interfaces/system.ts'
import { MessageMap } from '../../messages/message-map.ts'
import { none } from '../../messages/raft/positions.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'
import { Assumptions } from './assumptions/assumptions.ts'
import { Hints } from './hints.ts'
import { LeaderLog, type Position } from './leader-log.ts'
import { Members } from './members/members.ts'
import { Ranges } from './ranges.ts'
import { Reach } from './reach.ts'
import { CatchUp } from './replication.ts'
import { Election } from './rules/elections.ts'
import { type Assumption, type Break, factsOf } from './rules/rules.ts'

/** Messages of older terms are not audited. */
const maxTerms = 200

/** What looks like a violation. It is one if its assumptions hold. */
export interface Suspicion extends Break {
  readonly rule: MessageRule
  readonly node: NodeId
  readonly timeUs: number
  readonly quoted: readonly RaftMessage[]
  /** The entries that a quote must show. */
  readonly indexes: readonly number[]
  /** Besides those of its rule. */
  readonly assumes: readonly Assumption[]
}

export class Leader {
  readonly node: NodeId
  readonly term: number
  readonly log = new LeaderLog()
  /** The highest index in its appends. */
  end = none
  /** Another node has led the term too, so its entries are not known. */
  isAmbiguous = false
  /** By follower: the highest index that a delivered reply may acknowledge, and that reply. */
  readonly acknowledged = new Map<NodeId, { readonly index: number; readonly reply: RaftMessage }>()
  /** The highest index that a majority may have acknowledged, and the highest that this lets the leader commit. */
  onMajority = none
  committable = none
  /** Only replies that surely accepted known entries have raised these two. */
  isExact = true
  /** The highest commit index that it has sent, and the index that is then surely committed. */
  announced = none
  commit: { readonly index: number; readonly message: RaftMessage } | undefined

  constructor(node: NodeId, term: number) {
    this.node = node
    this.term = term
  }
}

/** A refusal of an acknowledged position, which is a violation unless the follower had compacted it. */
interface OldRefusal extends Pick<Suspicion, 'quoted' | 'assumes'> {
  readonly broken: Break & { readonly index: number }
  readonly reply: RaftMessage
  /** The appends that it may respond to. */
  readonly requests: readonly RaftMessage[]
  /** The commit index that the follower knew at the time. */
  readonly knownCommit: number
}

/** One node in one term. */
export class Part {
  /** Its first vote request, and the nodes that it has asked. */
  candidacy: RaftMessage | undefined
  readonly asked = new Set<NodeId>()
  /** The node has asked for votes, perhaps before a wipe. */
  hasCampaigned = false
  /** A vote was granted to it during its candidacy, which may not have arrived. */
  hasGrant = false
  /** When the replies of a majority had reached it. */
  majorityUs: number | undefined
  /** Exists once it has asked for votes after that: the voters whose reply has reached it since. */
  secondGrants: Set<NodeId> | undefined
  /** One of these requests went to a node that it had asked before. */
  hasAskedAgain = false
  /** Its vote request was the first message of the term, and followed a known term that it had not won. */
  hasOpened = false
  hasPreVoted = false
  /** The node has accepted an append. */
  hasFollowed = false
  /** The replies that it received and that may grant a vote, by voter. */
  readonly grants = new Map<NodeId, RaftMessage>()
  /** The vote requests that it received, by candidate: the one with the most complete log. */
  readonly voteRequests = new Map<NodeId, RaftMessage>()
  /** The last refusal of its vote that reached it as a candidate. */
  refusal: RaftMessage | undefined
  /** The last granted vote that reached it as a candidate, but had an older term. */
  olderGrant: RaftMessage | undefined
  /** The highest index that a request of this term's leader has reached, of those that it received. */
  covered = none
  /** The same without the requests that it cannot have accepted. */
  reach = new Reach()
  /** The indexes at which it received an entry of this term, from any leader. */
  readonly received = new Ranges()
  /** When it received the first request of this term's leader. */
  firstRequestUs: number | undefined
  /** Its latest acknowledgements in this term, each of a higher index. */
  readonly acknowledgements: { readonly index: number; readonly reply: RaftMessage }[] = []
  oldRefusal: OldRefusal | undefined
}

export class Term {
  readonly election: Election<RaftMessage>
  readonly parts = new Map<NodeId, Part>()
  leader: Leader | undefined
  /** A wipe may have deleted a vote, so the term may get a second leader. */
  hasLostVote = false
  /** A vote request or a reply has named the term. */
  isShown = false

  constructor(term: number) {
    this.election = new Election(term)
  }

  of(node: NodeId): Part {
    return this.parts.getOrInsertComputed(node, () => new Part())
  }
}

export class Node {
  /** Its latest starts. */
  readonly startsUs: number[] = []
  /** Its latest promises that each had a higher term. */
  readonly promises: { readonly term: number; readonly message: RaftMessage }[] = []
  /** The latest term in which it asked for votes, and the latest that it led. */
  campaigned = none
  led = none
  /** The highest index that it may know to be committed. */
  knownCommit = none
  /** The last entry that it committed as leader with a majority that needed its own copy. */
  ownCommit: (Position & { readonly promise: RaftMessage }) | undefined
  /** The last entry that it received from the leader that made it. With three voters, these two are a majority. */
  sharedWithMaker = none
  /** The highest term that it may have entered. */
  highestTerm = none
  /** The node may hold any entry at these indexes: those of snapshots, and of entries whose term is unknown. */
  readonly anyEntries = new Ranges()
  /** The node may hold any entry up to this term, as it received a message that was not understood. */
  anyEntriesUpToTerm = none
  lastSnapshotUs = none
  /** The term of the last append or snapshot that it received. */
  lastRequestTerm = none
  /** The ends of the latest faults that slowed it. Infinite while they last. */
  pausedUntilUs = none
  slowDiskUntilUs = none
  /** When it last lost all its data. */
  wipedUs = none
  catchUp: CatchUp | undefined

  /** When the process started that sent this message. */
  startOf({ wire }: RaftMessage): number {
    return this.startsUs.findLast((startUs) => startUs < wire.openedUs) ?? none
  }

  promiseBefore(timeUs: number): Node['promises'][number] | undefined {
    return this.promises.findLast(({ message }) => message.wire.sentUs < timeUs)
  }

  isFromBeforeWipe(message: RaftMessage): boolean {
    return this.wipedUs > none && this.startOf(message) < this.wipedUs
  }

  /** How a sentence goes on after a promise of this node. */
  since(promise: RaftMessage, later: RaftMessage): string {
    return promise.wire.sentUs < this.startOf(later) ? 'after a restart' : 'later'
  }
}

export class Cluster {
  readonly assumptions = new Assumptions()
  readonly habits = this.assumptions.habits
  readonly hints = new Hints()
  readonly terms = new Map<number, Term>()
  readonly members = new Members((id) => this.node(id))
  /** The highest index that any leader has surely committed, and when it last rose. */
  committed = none
  committedUs = none
  /** The first commit index of the run. Every node may have it from the setup. */
  initialCommit = none
  firstFaultUs = Number.POSITIVE_INFINITY
  /** The index of the first entry of a log: 1, unless an append had an entry with a lower one. */
  firstIndex = 1
  /** For quotes: the request that fits a reply which the transport does not pair. */
  readonly likelyRequests = new MessageMap<RaftMessage>()
  readonly #nodes = new Map<NodeId, Node>()
  readonly #onSuspicion: (suspicion: Suspicion) => void
  #forgotten = none

  constructor(onSuspicion: (suspicion: Suspicion) => void) {
    this.#onSuspicion = onSuspicion
  }

  get nodeCount(): number {
    return this.#nodes.size
  }

  get nodeIds(): NodeId[] {
    return [...this.#nodes.keys()]
  }

  node(id: NodeId): Node {
    return this.#nodes.getOrInsertComputed(id, () => new Node())
  }

  catchUpOf(id: NodeId): CatchUp {
    const node = this.node(id)
    node.catchUp ??= new CatchUp(this)
    return node.catchUp
  }

  /**
   * A wiped node is a new node, without promises or entries. Other nodes cannot tell the two apart, so the votes and
   * acknowledgements that reached them still count. `covered` and `knownCommit` stay too, because they bound what the late
   * messages of the old node may tell.
   */
  wipe(id: NodeId, wipedUs: number): void {
    const { startsUs, pausedUntilUs, slowDiskUntilUs, knownCommit } = this.node(id)
    this.#nodes.set(id, Object.assign(new Node(), { startsUs, pausedUntilUs, slowDiskUntilUs, knownCommit, wipedUs }))
    this.members.wiped(id)
    for (const term of this.terms.values()) {
      const { covered, grants, hasCampaigned, voteRequests } = term.of(id)
      term.parts.set(id, Object.assign(new Part(), { covered, hasCampaigned, reach: new Reach(covered) }))
      term.election.votes.delete(id)
      // The terms that a removed node has counted up alone have no vote that matters, and the others will reach them later.
      term.hasLostVote ||= term.leader !== undefined || voteRequests.size + grants.size > 0
      if (term.leader) term.leader.isExact = false
    }
  }

  /** `undefined` if the term is unknown or forgotten. */
  term(number: number | undefined): Term | undefined {
    if (number === undefined || number <= this.#forgotten) return undefined
    const known = this.terms.get(number)
    if (known) return known
    const term = new Term(number)
    this.terms.set(number, term)
    if (this.terms.size <= maxTerms) return term
    this.#forgotten = Math.min(...this.terms.keys())
    this.terms.delete(this.#forgotten)
    return this.terms.get(number)
  }

  /**
   * Whether a position surely names an entry. Stores also send 0 or -1 for "no entry" and for "compacted". Such a term
   * therefore needs a leader, and an index that this leader has sent, or that is not committed and so not compacted.
   * Its index 0 may still be an empty log.
   */
  isEntry({ index, term }: Position): boolean {
    if (term > 0) return index >= this.firstIndex
    const leader = this.terms.get(term)?.leader
    if (leader === undefined || index <= 0) return false
    return index <= leader.end || [...this.#nodes.values()].every(({ knownCommit }) => index > knownCommit)
  }

  /** The term of the entry at `index` in the log of the leader of `term`, if messages show it. */
  termAt(term: number, index: number): number | undefined {
    const leader = this.terms.get(term)?.leader
    if (leader === undefined || leader.isAmbiguous) return undefined
    const next = leader.log.firstTermFrom(index)
    if (next?.isAtIndex) return next.term
    // Log Matching: up to an entry of an older term, this log equals that of the older term's leader.
    return next !== undefined && next.term < term ? this.termAt(next.term, index) : undefined
  }

  /** The last message is the one that breaks the rule. */
  suspect(
    broken: (Break & { readonly otherIndex?: number }) | undefined,
    quoted: readonly RaftMessage[],
    assumes: readonly Assumption[] = [],
  ): void {
    const last = quoted.at(-1)
    if (broken?.rule === undefined || last === undefined) return
    const { from: node, sentUs: timeUs } = last.wire
    const indexes = [broken.index ?? [], broken.otherIndex ?? []].flat()
    this.#onSuspicion({ ...factsOf(broken), rule: broken.rule, node, timeUs, quoted, indexes, assumes })
  }
}

/** Appends to a list that keeps only its latest items. */
export function pushRecent<Item>(list: Item[], item: Item, most: number): void {
  if (list.push(item) > most) list.shift()
}

/** Whether a reply surely says yes. With a higher term than its request, it only deposes the receiver. */
export function isPromise({ fields, request, isYes }: RaftMessage): boolean {
  return isYes === true && (fields.term ?? none) <= (request?.fields.term ?? fields.term ?? Number.NaN)
}
