/** Patterns in messages that often come from a bug. Correct stores can show them too, so they never change an outcome. */
import type { NodeId, QuotedLine, Reading } from '../../interfaces/system.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'
import { Backtracking } from './rules/backtracking.ts'

/** For the manual: what the messages show, and when that is harmless. */
export const hintDescriptions = {
  'refused-old-position': {
    shown: 'a follower refused a position that it had acknowledged',
    harmlessIf: 'it had compacted that position',
  },
  'refused-after-snapshot': {
    shown: 'a follower refused four appends that follow a snapshot which it had acknowledged',
    harmlessIf: 'it was still installing',
  },
  'reply-term-behind': {
    shown: 'a node accepted a request, and replied with a lower term',
    harmlessIf: 'the reply has the term from before the request',
  },
  'candidate-voted-for-another': {
    shown: 'a candidate granted a vote in its own term',
    harmlessIf: 'it has given up',
  },
  'reply-fits-no-request': {
    shown: 'a reply names an index beyond the request with which the transport pairs it',
    harmlessIf: 'the leader ignores the index',
  },
  'two-entries-at-one-index': {
    shown: 'a leader sent an entry again with another string or number in it',
    harmlessIf: 'only a field such as a time has changed',
  },
  'request-too-large': {
    shown: 'a node responded to a request of Raft with the status 413',
    harmlessIf: 'the leader then sends less',
  },
  'http-error': {
    shown: 'a node responded to a request of Raft with a status from 500 on',
    harmlessIf: 'the sender takes it for no reply',
  },
  'one-entry-back': {
    shown: 'a leader backed up by one entry 20 times in a row',
    harmlessIf: 'the follower catches up in time',
  },
  'commit-lags': {
    shown: "a leader's commit index stayed for 3 s below an entry of its own term that a majority had",
    harmlessIf: "the leader's own disk is slow",
  },
  'never-campaigns': {
    shown: 'a node refused its vote in eight terms and heard no leader for 5 s, but started no election',
    harmlessIf: 'another node wins',
  },
}

type HintName = keyof typeof hintDescriptions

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
}

export class Hints {
  /** The first of each kind. Its pattern may go on, so its figures are lower bounds. */
  readonly #hints = new Map<HintName, Hint>()
  readonly #backtracking = new Backtracking<RaftMessage>()
  /** By follower: the previous index that it refused last. */
  readonly #refused = new Map<NodeId, number>()
  /** By node: the vote requests that it has refused since it last heard of a leader, voted or campaigned. */
  readonly #passive = new Map<NodeId, { readonly first: RaftMessage; terms: number; term: number | undefined }>()
  #lagging: { readonly term: number; readonly first: RaftMessage; messages: number } | undefined

  add(name: HintName, sentence: () => string, quoted: readonly RaftMessage[], indexes: readonly number[] = []): void {
    if (!this.#hints.has(name)) this.#hints.set(name, { sentence: sentence(), quoted, indexes })
  }

  readings(quote: (message: RaftMessage, indexes?: readonly number[]) => QuotedLine): Reading[] {
    return [
      ...this.#backtracking.readings(manySteps, (message) => quote(message)),
      ...[...this.#hints].map(([name, { sentence, quoted, indexes }]) => ({
        name,
        sentence,
        lookAt: `${name} in docs/audit.md#hints.`,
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
    const passive = this.#passive.getOrInsert(from, { first: reply, terms: 0, term: undefined })
    if (passive.term !== reply.fields.term) passive.terms++
    passive.term = reply.fields.term
    if (passive.terms < passivity.terms || sentUs - passive.first.wire.sentUs < passivity.us) return
    const sentence = () =>
      `${from} refused its vote in at least ${passive.terms} terms and heard of no leader for at least ${passivity.us / 1e6} s, but started no election in that time`
    this.add('never-campaigns', sentence, [passive.first, reply])
  }

  candidateVoted(candidacy: RaftMessage, reply: RaftMessage): void {
    const { from, to } = reply.wire
    const sentence = () => `${from} was a candidate in term ${candidacy.fields.term}, and also voted for ${to}`
    this.add('candidate-voted-for-another', sentence, [candidacy, reply])
  }

  /** `isDue`: the leader surely knew that it could commit more. */
  commitAnnounced({ term, committable }: Committing, append: RaftMessage, isDue: boolean): void {
    if (!isDue) {
      if (this.#lagging?.term === term) this.#lagging = undefined
      return
    }
    if (this.#lagging?.term !== term) this.#lagging = { term, first: append, messages: 0 }
    const { first } = this.#lagging
    if (++this.#lagging.messages < lag.messages || append.wire.sentUs - first.wire.sentUs < lag.us) return
    const sentence = () =>
      `${append.wire.from} sent the commit index ${append.fields.commit} when a majority had acknowledged entry ${committable}, and had been behind for at least ${lag.us / 1e6} s`
    this.add('commit-lags', sentence, [first, append])
  }

  appendRefused(append: RaftMessage, reply: RaftMessage): void {
    const { from: follower, to: leader } = reply.wire
    const index = append.fields.prevIndex
    if (index === undefined || this.#refused.get(follower) === index) return
    this.#refused.set(follower, index)
    this.#backtracking.refused({ leader, follower, index, source: append })
  }
}

/** A reply with such a status accepts nothing, but it says nothing about the log or the vote of its sender either. */
export function isUnprocessed({ wire: { status = 200 } }: RaftMessage): boolean {
  return status >= 500 || [401, 408, 413, 429].includes(status)
}
