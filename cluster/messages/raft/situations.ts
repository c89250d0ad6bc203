/**
 * Notices the situations that put a rule of Raft to the test, even if the node keeps the rule. They show whether a scenario has
 * reached its aim. No verdict depends on them.
 */
import type { NodeId } from '../../interfaces/system.ts'
import type { SystemEvent } from '../../interfaces/system-event.ts'
import { endOf, none, termOf } from './positions.ts'
import type { RaftMessage } from './reader.ts'

/** Each text completes "the messages did not show". */
export const situationTexts = {
  'second-candidate': 'a voter that restarted, and was asked by another candidate of the same term',
  'rival-candidate': 'a candidate that was asked by another candidate of the same term',
  'late-candidate': 'a request for a vote that arrived when its term had another leader',
  'shorter-log': 'a candidate with a shorter log of the same term',
  'longer-log': 'a candidate whose log was at least as long, but ended in an older term',
  'old-vote': 'a vote that reached a candidate of a later term',
  'overtaken-append': 'an append that arrived after a longer one of its term was accepted',
  'old-append': 'entries that reached a node of a later term',
  'deposed-ack': 'an acknowledgement that reached a replaced leader',
  'old-ack': 'an acknowledgement that reached its leader when it led a later term',
  're-election': 'a leader that returned after the term of another',
  'contested-entry': 'a leader that replicated an old entry whose index a later leader had used',
  'uncommitted-entries': 'a new leader with entries that it did not know to be committed',
} as const

export type Situation = keyof typeof situationTexts

export interface SeenSituation {
  readonly name: Situation
  readonly timeUs: number
}

/** What the messages of one node have shown. */
interface NodeState {
  term: number
  /** Its last entry. */
  end?: { readonly index: number; readonly term: number }
  /** The last append that reached it, which stands in for the request of an unpaired reply. */
  append?: RaftMessage
  vote?: { readonly term: number; readonly candidate: NodeId; readonly timeUs: number }
  campaignedTerm?: number
  ledTerm?: number
  startedUs?: number
}

interface Reign {
  readonly leader: NodeId
  /** The index of the first entry of this term. */
  firstIndex: number
}

/** A situation is listed once in this time, which is less than the break between two scenarios. */
const resolutionUs = 100_000
const rememberedReigns = 16

export class Situations {
  readonly #timesUs = new Map<Situation, number[]>()
  readonly #nodes = new Map<NodeId, NodeState>()
  readonly #reigns = new Map<number, Reign>()
  readonly #abandoned = new WeakSet<RaftMessage>()
  #newestTerm = none

  /** `startUs` becomes time 0. */
  seen(startUs = 0): SeenSituation[] {
    return [...this.#timesUs].flatMap(([name, times]) => times.map((timeUs) => ({ name, timeUs: timeUs - startUs })))
  }

  observe(event: SystemEvent): void {
    if (event.type === 'node-started') this.#node(event.node).startedUs = event.timeUs
  }

  sent(message: RaftMessage): void {
    const { isYes, kind, request, wire } = message
    const term = termOf(message)
    if (term === undefined || kind === 'other' || kind.startsWith('pre-vote')) return
    const node = this.#node(wire.from)
    node.term = Math.max(node.term, term)
    if (kind === 'vote') node.campaignedTerm = term
    if (kind === 'vote-reply' && isYes) node.vote = { term, candidate: wire.to, timeUs: wire.sentUs }
    if (kind === 'append-reply' && isYes) extend(node, request ?? node.append)
    if (kind === 'append') this.#appendSent(message, term)
  }

  /** A proxy still passes such a response on, but its caller no longer reads it. A request has its effect all the same. */
  abandoned(message: RaftMessage): void {
    if (message.wire.request) this.#abandoned.add(message)
  }

  delivered(message: RaftMessage, timeUs: number): void {
    const term = termOf(message)
    if (term === undefined || this.#abandoned.has(message)) return
    for (const name of this.#onArrival(message, term, timeUs)) this.#note(name, timeUs)
    if (message.kind === 'append') this.#node(message.wire.to).append = message
  }

  *#onArrival(message: RaftMessage, term: number, timeUs: number): Generator<Situation> {
    const { entryTerms, isYes, kind, wire } = message
    const node = this.#node(wire.to)
    if (kind === 'vote' || kind === 'pre-vote') yield* this.#onCandidacy(message, term, timeUs)
    if (kind === 'append' && entryTerms.length > 0) yield* this.#onEntries(message, term)
    if (isYes === false) return
    if (kind === 'vote-reply' && term < node.term && node.campaignedTerm === node.term) yield 'old-vote'
    const isAck = kind === 'append-reply' || kind === 'heartbeat-reply'
    if (isAck && term < this.#newestTerm) yield term < (node.ledTerm ?? none) ? 'old-ack' : 'deposed-ack'
  }

  /** A voter of a later term, or one that stands itself, refuses without a look at its vote or its log. */
  *#onCandidacy({ fields, kind, wire }: RaftMessage, term: number, timeUs: number): Generator<Situation> {
    const { campaignedTerm, end, startedUs = none, term: ownTerm, vote } = this.#node(wire.to)
    if (term < ownTerm) return
    if (kind === 'vote') {
      const hasVoted = vote?.term === term && vote.candidate !== wire.from
      if (hasVoted && vote.timeUs < startedUs && startedUs <= timeUs) yield 'second-candidate'
      if ((this.#reigns.get(term)?.leader ?? wire.from) !== wire.from) yield 'late-candidate'
      if (campaignedTerm === term && !this.#reigns.has(term)) yield 'rival-candidate'
      if (hasVoted || campaignedTerm === term) return
    }
    const { lastIndex, lastTerm } = fields
    if (end === undefined || lastIndex === undefined || lastTerm === undefined) return
    if (lastTerm === end.term && lastIndex < end.index) yield 'shorter-log'
    if (lastTerm < end.term && lastIndex >= end.index) yield 'longer-log'
  }

  *#onEntries(append: RaftMessage, term: number): Generator<Situation> {
    const { entryTerms, fields, wire } = append
    const { end, term: ownTerm } = this.#node(wire.to)
    if (term < ownTerm) return yield 'old-append'
    if (end?.term === term && endOf(append) < end.index) yield 'overtaken-append'
    const at = entryTerms.findLastIndex((each = term) => each < term)
    const [index, entryTerm] = [(fields.prevIndex ?? 0) + 1 + at, entryTerms[at]]
    if (entryTerm === undefined) return
    for (const [other, { firstIndex }] of this.#reigns)
      if (entryTerm < other && other < term && firstIndex <= index) yield 'contested-entry'
  }

  #appendSent(append: RaftMessage, term: number): void {
    const { entryTerms, fields, wire } = append
    const { commit = 0, prevIndex = 0 } = fields
    const node = this.#node(wire.from)
    if (term > this.#newestTerm) {
      if (node.ledTerm !== undefined && node.ledTerm < this.#newestTerm) this.#note('re-election', wire.sentUs)
      if (commit < prevIndex) this.#note('uncommitted-entries', wire.sentUs)
      this.#newestTerm = node.ledTerm = term
      this.#reigns.set(term, { leader: wire.from, firstIndex: Number.POSITIVE_INFINITY })
      if (this.#reigns.size > rememberedReigns) this.#reigns.delete(Math.min(...this.#reigns.keys()))
    }
    const [reign, at] = [this.#reigns.get(term), entryTerms.indexOf(term)]
    if (reign && at >= 0) reign.firstIndex = Math.min(reign.firstIndex, prevIndex + 1 + at)
    extend(node, append)
  }

  #note(name: Situation, timeUs: number): void {
    const times = this.#timesUs.getOrInsert(name, [])
    if (timeUs - (times.at(-1) ?? none) >= resolutionUs) times.push(timeUs)
  }

  #node(id: NodeId): NodeState {
    return this.#nodes.getOrInsert(id, { term: none })
  }
}

/** The node has sent or accepted this append. */
function extend(node: NodeState, append: RaftMessage | undefined): void {
  const term = append?.entryTerms.at(-1) ?? append?.fields.prevTerm
  if (append === undefined || term === undefined) return
  const index = endOf(append)
  if (node.end === undefined || (term - node.end.term || index - node.end.index) > 0) node.end = { index, term }
}
