/** Patterns in messages that often come from a bug. Correct stores can show them too, so they never change an outcome. */
import type { NodeId, QuotedLine, Reading } from '../../interfaces/system.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'
import { Backtracking } from './rules/backtracking.ts'

/** Where to look for each hint. */
const advice = {
  'commit-lags':
    'where the leader advances commitIndex. It should move to the highest index of its term that a majority has, and not by one entry at a time.',
  'never-campaigns':
    "where the election timer is reset. Only a granted vote and a leader's request should reset it. Otherwise a candidate that cannot win keeps this node from campaigning.",
  'refused-old-position':
    'where a follower truncates its log, unless it had compacted this position. A late or repeated AppendEntries must not remove entries that match.',
  'refused-after-snapshot':
    'where a follower installs a snapshot, unless it does so in the background. Its log must then continue at the last entry of the snapshot.',
  'reply-fits-no-request':
    'how the leader uses this index. matchIndex may rise only to prevLogIndex plus the number of entries in the request.',
  'reply-term-behind':
    'where the reply gets its term. A node adopts the term of a request, and stores it, before it responds.',
  'candidate-voted-for-another':
    'the start of an election. A candidate votes for itself and stores that, so it has no vote left in this term.',
  'two-entries-at-one-index':
    "where the leader changes its log, and where it fills a batch. It must never replace or skip an entry, and an entry's fields should not change after it was sent.",
  'http-error': 'the log of the node at this time. The sender must treat the error as no reply, and not as a success.',
  'request-too-large':
    'the limit of the server for a request, and where the leader fills a batch or sends a snapshot. It must split what exceeds that limit.',
} as const

/** Messages do not show the follower's terms, and a correct leader steps back by one through terms of one entry. */
const manySteps = 20
const lag = { us: 3_000_000, messages: 40 }
const passivity = { us: 5_000_000, terms: 8 }

interface Hint {
  readonly sentence: string
  readonly quoted: readonly RaftMessage[]
  /** The entries that a quote must show. */
  readonly indexes: readonly number[]
}

interface Committing {
  readonly term: number
  readonly committable: number
  readonly isExact: boolean
}

export class Hints {
  /** The first of each kind. */
  readonly #hints = new Map<keyof typeof advice, Hint>()
  readonly #backtracking = new Backtracking<RaftMessage>()
  /** By follower: the previous index that it refused last. */
  readonly #refused = new Map<NodeId, number>()
  /** By node: the vote requests that it has refused since it last heard of a leader, voted or campaigned. */
  readonly #passive = new Map<NodeId, { readonly first: RaftMessage; terms: number; term: number | undefined }>()
  #lagging: { readonly term: number; readonly first: RaftMessage; messages: number } | undefined

  add(
    name: keyof typeof advice,
    sentence: () => string,
    quoted: readonly RaftMessage[],
    indexes: readonly number[] = [],
  ): void {
    if (!this.#hints.has(name)) this.#hints.set(name, { sentence: sentence(), quoted, indexes })
  }

  readings(quote: (message: RaftMessage, indexes?: readonly number[]) => QuotedLine): Reading[] {
    return [
      ...this.#backtracking.readings(manySteps, (message) => quote(message)),
      ...[...this.#hints].map(([name, { sentence, quoted, indexes }]) => ({
        name,
        sentence,
        lookAt: advice[name],
        lines: quoted.map((message) => quote(message, indexes)),
      })),
    ]
  }

  /** `isVoter`: the sender is expected to campaign. */
  sent(message: RaftMessage, isVoter: boolean): void {
    const { fields, isYes, kind, request, wire } = message
    if (request !== undefined && request.kind !== 'other') {
      if ((wire.status ?? 0) >= 500)
        this.add(
          'http-error',
          () => `${wire.from} responded to a request of ${wire.to} with the status ${wire.status}`,
          [request, message],
        )
      if (wire.status === 413) this.#tooLarge(request, message)
      const [own = Number.NaN, asked = Number.NaN] = [fields.term, request.fields.term]
      if (isYes && own < asked && kind !== 'pre-vote-reply')
        this.add(
          'reply-term-behind',
          () => `${wire.from} accepted a request of term ${asked} with a reply of term ${own}`,
          [request, message],
        )
    }
    if (kind === 'vote-reply' && isYes === false && isVoter && !isUnprocessed(message)) this.#voteRefused(message)
    else if (this.#passive.size > 0 && kind !== 'pre-vote-reply' && kind !== 'other') this.#passive.delete(wire.from)
  }

  #tooLarge(request: RaftMessage, reply: RaftMessage): void {
    const { bytes, from, to } = request.wire
    const size = () => (bytes === undefined ? '' : ` of ${bytes.toLocaleString('en-US')} bytes`)
    this.add('request-too-large', () => `${to} refused a request${size()} from ${from} with the status 413`, [
      request,
      reply,
    ])
  }

  #voteRefused(reply: RaftMessage): void {
    const { from, sentUs } = reply.wire
    const passive = this.#passive.get(from) ?? { first: reply, terms: 0, term: undefined }
    this.#passive.set(from, passive)
    if (passive.term !== reply.fields.term) passive.terms++
    passive.term = reply.fields.term
    if (passive.terms < passivity.terms || sentUs - passive.first.wire.sentUs < passivity.us) return
    const sentence = () =>
      `${from} refused its vote in ${passive.terms} terms and heard of no leader for ${passivity.us / 1e6} s, but started no election`
    this.add('never-campaigns', sentence, [passive.first, reply])
  }

  candidateVoted(candidacy: RaftMessage, reply: RaftMessage): void {
    const { from, to } = reply.wire
    const sentence = () => `${from} was a candidate in term ${candidacy.fields.term}, and also voted for ${to}`
    this.add('candidate-voted-for-another', sentence, [candidacy, reply])
  }

  commitAnnounced({ term, committable, isExact }: Committing, append: RaftMessage, commit: number): void {
    if (commit >= committable || !isExact) {
      if (this.#lagging?.term === term) this.#lagging = undefined
      return
    }
    if (this.#lagging?.term !== term) this.#lagging = { term, first: append, messages: 0 }
    const { first } = this.#lagging
    if (++this.#lagging.messages < lag.messages || append.wire.sentUs - first.wire.sentUs < lag.us) return
    const sentence = () =>
      `${append.wire.from} sent the commit index ${commit} when a majority had acknowledged entry ${committable}, and had been behind for ${lag.us / 1e6} s`
    this.add('commit-lags', sentence, [first, append])
  }

  appendRefused(append: RaftMessage, reply: RaftMessage): void {
    const { from: follower, to: leader } = reply.wire
    const index = append.fields.prevIndex
    if (index === undefined || this.#refused.get(follower) === index) return
    this.#refused.set(follower, index)
    this.#backtracking.refused({ leader, follower, index, evidence: append })
  }
}

/** A reply with such a status accepts nothing, but it says nothing about the log or the vote of its sender either. */
export function isUnprocessed({ wire: { status = 200 } }: RaftMessage): boolean {
  return status >= 500 || [401, 408, 413, 429].includes(status)
}
