/**
 * Derives the state of Raft on each node from the stored messages. It runs in the browser.
 *
 * Messages may be missing, and nodes may have bugs. So a value says what a node itself has shown, and when: it held when the
 * node made that message. Receiving a message shows nothing, and the node may have changed since.
 * Messages count in the order of sending. Their ids have another order, because a held message gets its id when it passes.
 */

import type { RaftFacts } from '../../../cluster/interfaces/raft-facts.ts'
import { entryCount } from '../../../cluster/messages/raft/facts.ts'
import type { StoredMessage } from '../../store/messages.ts'
import { asOld, namedRuns, type Run, runAt, type ShownLog, within, withRuns } from './shown-log.ts'

/** What the run says about its messages. */
export interface RaftSources {
  /** The parts of messages whose meaning the audit could not confirm. They are left out. */
  readonly unclear: readonly ('votes' | 'entries' | 'last-entries' | 'acknowledgements' | 'commits')[]
  /** From this time on, a node may acknowledge entries that it does not hold. */
  readonly falseAcksFromUs?: number
  /** From this term on, a term may have several leaders. */
  readonly sharedFromTerm?: number
  readonly deaths: readonly Incident[]
  readonly wipes: readonly Incident[]
}

export interface Incident {
  readonly node: string
  readonly timeUs: number
}

type Message = StoredMessage & { readonly id: number }

export interface Shown<Value> {
  readonly value: Value
  readonly message: Message
}

/** An absent value is unknown. */
export interface RaftState {
  /** When the node sent its latest message that is part of this state. */
  readonly timeUs: number
  readonly term?: Shown<number>
  /** How it has acted. */
  readonly role?: Shown<'leader' | 'follower' | 'candidate' | 'pre-candidate'> | undefined
  /** The nodes that it has voted for in its term. Asking for votes counts as a vote for itself. */
  readonly votes?: Shown<readonly string[]> | undefined
  /** The highest commit index that it has sent as the leader of its term. */
  readonly commit?: Shown<number> | undefined
  /** The commit index in the last append that it accepted. Followers do not reveal their own. */
  readonly toldCommit?: Shown<number> | undefined
  /** The last index of a snapshot that it has sent. */
  readonly snapshot?: Shown<number>
  readonly log?: Shown<ShownLog>
}

type Changes = Omit<RaftState, 'timeUs'>
type RaftMessage = Message & { readonly raft: RaftFacts; readonly term: number }

/** A reply that names no request is matched against this many of the latest requests on its link. */
const requestsAtMost = 200

/** The states of each node, in order of time. */
export function raftStates(messages: readonly Message[], sources: RaftSources): Map<string, RaftState[]> {
  const states = new Map<string, RaftState[]>()
  const reader = new StateReader(sources)
  for (const message of messages.filter(isOfRaft).sort((a, b) => a.sentUs - b.sentUs)) {
    const own = states.get(message.from) ?? []
    const last = own.at(-1)
    const isKept = last && !occurred(sources.wipes, message.from, { fromUs: last.timeUs, toUs: message.sentUs })
    const before = isKept ? last : {}
    const changes = reader.read(message, before)
    if (changes) own.push({ ...before, ...changes, timeUs: message.sentUs })
    states.set(message.from, own)
  }
  return states
}

/** The latest of a node's states at a moment. */
export function stateAt(states: readonly RaftState[], timeUs: number): RaftState | undefined {
  return states.findLast((state) => state.timeUs <= timeUs)
}

/** Whether one of the incidents happened to the node in this period. */
export function occurred(all: readonly Incident[], node: string, period: { fromUs: number; toUs: number }): boolean {
  return all.some((each) => each.node === node && each.timeUs >= period.fromUs && each.timeUs <= period.toUs)
}

function isOfRaft(message: Message): message is RaftMessage {
  return message.raft !== undefined && message.term !== undefined
}

class StateReader {
  readonly #sources: RaftSources
  readonly #requestsById = new Map<number, RaftMessage>()
  readonly #requestsByLink = new Map<string, RaftMessage[]>()
  /** Of all nodes. */
  #highestTerm = 0

  constructor(sources: RaftSources) {
    this.#sources = sources
  }

  /** What a message shows of its sender. */
  read(message: RaftMessage, state: Changes): Changes | undefined {
    const { kind, index } = message.raft
    if (kind === 'append' || kind === 'vote') this.#remember(message)
    if (this.#isOutdated(message, state)) return undefined
    switch (kind) {
      case 'pre-vote':
        // Its term is the sender's in some stores, and the next one in others.
        return { role: { value: 'pre-candidate', message }, ...this.#lastEntry(message, state) }
      case 'vote':
        if (this.#sources.unclear.includes('votes')) return undefined
        return {
          ...voted(message, state, message.from),
          role: { value: 'candidate', message },
          ...this.#lastEntry(message, state),
        }
      case 'append':
        return this.#led(message, state)
      case 'snapshot':
        return index === undefined ? undefined : { snapshot: { value: index, message } }
      case 'vote-reply':
      case 'append-reply':
        return this.#replied(message, state)
      default:
        return undefined
    }
  }

  /**
   * A message can wait in the queue of its sender. For example, n1 asks n2 and n3 for votes in term 3, wins with that of n2,
   * and reaches n3 only after a partition. Within one life of a node, the term never falls, and a candidacy begins its term.
   * So such a message shows a state that the node has left, unless it responds to a request that arrived after that state.
   */
  #isOutdated(message: RaftMessage, { term, role }: Changes): boolean {
    const { from, raft, sentUs } = message
    const isOfThisLife = (shown: Shown<unknown>): boolean =>
      !occurred(this.#sources.deaths, from, { fromUs: shown.message.sentUs, toUs: sentUs })
    if (term === undefined || message.term > term.value || !isOfThisLife(term)) return false
    if (raft.kind.endsWith('-reply')) {
      const { receivedUs = Number.NEGATIVE_INFINITY, term: asked = 0 } = this.#requestOf(message) ?? {}
      return Math.max(message.term, asked) < term.value && receivedUs <= term.message.sentUs
    }
    if (message.term < term.value) return true
    if (role === undefined || !isOfThisLife(role)) return false
    // Some stores give a pre-vote their own term, so a follower may send one.
    if (raft.kind === 'pre-vote') return role.value === 'leader'
    return raft.kind === 'vote' && (role.value === 'leader' || role.value === 'follower')
  }

  #remember(request: RaftMessage): void {
    this.#highestTerm = Math.max(this.#highestTerm, request.term)
    if (request.receivedUs === undefined) return
    this.#requestsById.set(request.id, request)
    const link = `${request.from} ${request.to}`
    const requests = this.#requestsByLink.get(link) ?? []
    if (requests.push(request) > requestsAtMost) requests.shift()
    this.#requestsByLink.set(link, requests)
  }

  /** The request of a reply. Without a proven one, a delivered request that a yes fits: same term, and same last entry. */
  #requestOf({ requestId, from, to, term, sentUs, raft }: RaftMessage): RaftMessage | undefined {
    if (requestId !== undefined) return this.#requestsById.get(requestId)
    if (!raft.isYes) return undefined
    return this.#requestsByLink.get(`${to} ${from}`)?.findLast(({ raft: asked, receivedUs = sentUs, term: own }) => {
      if (own !== term || receivedUs > sentUs) return false
      if (raft.kind === 'vote-reply') return asked.kind === 'vote'
      return asked.kind === 'append' && (asked.index ?? 0) + entryCount(asked) === raft.index
    })
  }

  #lastEntry(message: RaftMessage, { log }: Changes): Changes {
    const { index, logTerm } = message.raft
    if (index === undefined || logTerm === undefined || this.#sources.unclear.includes('last-entries')) return {}
    if (logTerm <= 0) return index > 0 ? {} : { log: { value: { runs: [], isEnded: true }, message } }
    const runs = within(this.#extended(log, namedRuns(message.raft), message), 0, index)
    return { log: { value: { runs, isEnded: true }, message } }
  }

  #led(message: RaftMessage, state: Changes): Changes | undefined {
    const { from, raft, term } = message
    // Forwarded proposals and refusals can look like an append at the start of the log.
    const hasCampaigned = state.term?.value === term && state.votes?.value.includes(from)
    if (!raft.logTerm && !hasCampaigned) return undefined
    // Some leaders send a follower no commit index beyond the entries that it has.
    const committed =
      state.commit && this.#isSameReign(state.commit.message, message) ? state.commit.value : Number.NEGATIVE_INFINITY
    const commit = this.#commitOf(raft)
    const shown = this.#entriesOf(raft)
    const runs = this.#extended(state.log, shown, message)
    return {
      ...entered(message, state),
      role: { value: 'leader', message },
      ...(commit !== undefined && { commit: { value: Math.max(commit, committed), message } }),
      ...(shown.length > 0 && { log: { value: { runs, isEnded: false }, message } }),
    }
  }

  #replied(reply: RaftMessage, state: Changes): Changes | undefined {
    const { kind, isYes } = reply.raft
    const request = this.#requestOf(reply)
    if (request && reply.term > request.term) return entered(reply, state)
    // A refusal may repeat the term of its request. That is also the node's own term, if no higher one exists.
    if (!isYes) return kind === 'append-reply' && reply.term >= this.#highestTerm ? entered(reply, state) : undefined
    // Some stores put their former term into the reply.
    const message = request && request.term > reply.term ? { ...reply, term: request.term } : reply
    if (kind === 'vote-reply')
      return request && !this.#sources.unclear.includes('votes') ? voted(message, state, reply.to) : undefined
    return {
      ...entered(message, state),
      role: { value: 'follower', message },
      ...(request && this.#accepted(message, request.raft, state)),
    }
  }

  #accepted(message: RaftMessage, request: RaftFacts, { log }: Changes): Changes {
    const { unclear, falseAcksFromUs = Number.POSITIVE_INFINITY } = this.#sources
    if (unclear.includes('acknowledgements')) return {}
    const commit = this.#commitOf(request)
    const previous = runAt(log?.value.runs ?? [], request.index ?? 0)
    const isOnKnown = previous ? previous.term === request.logTerm && !previous.isOld : (request.index ?? 0) <= 0
    const isBelieved = isOnKnown || message.sentUs < falseAcksFromUs
    const shown = isBelieved ? this.#entriesOf(request, message.raft.index) : []
    return {
      ...(commit !== undefined && { toldCommit: { value: commit, message } }),
      ...(shown.length > 0 && {
        log: { value: { runs: this.#extended(log, shown, message), isEnded: false }, message },
      }),
    }
  }

  #extended(log: RaftState['log'], shown: readonly Run[], message: RaftMessage): readonly Run[] {
    if (log === undefined) return shown
    const isSameReign = this.#isSameReign(log.message, message)
    const isTermShared = (shown[0]?.term ?? 0) >= (this.#sources.sharedFromTerm ?? Number.POSITIVE_INFINITY)
    const known = isTermShared && !isSameReign ? log.value.runs.map(asOld) : log.value.runs
    return withRuns(known, shown, { isTermShared, onlyAppended: isSameReign && message.raft.kind === 'append' })
  }

  /** Whether one process sent both messages in one term, as the leader or as a follower of the same leader. */
  #isSameReign(earlier: Message, { from, to, term, raft, sentUs }: RaftMessage): boolean {
    return (
      earlier.term === term &&
      earlier.raft?.kind === raft.kind &&
      (raft.kind === 'append' || (raft.kind === 'append-reply' && earlier.to === to)) &&
      !occurred(this.#sources.deaths, from, { fromUs: earlier.sentUs, toUs: sentUs })
    )
  }

  /** A heartbeat shows no entry, as some stores send or accept it without a look at the log. */
  #entriesOf(append: RaftFacts, upTo?: number): Run[] {
    const hasEntries = append.entries?.some(([term]) => term > 0)
    return hasEntries && !this.#sources.unclear.includes('entries') ? namedRuns(append, upTo) : []
  }

  #commitOf({ commit }: RaftFacts): number | undefined {
    return this.#sources.unclear.includes('commits') ? undefined : commit
  }
}

function entered(message: RaftMessage, state: Changes): Changes {
  const term = { value: message.term, message }
  if (state.term?.value === message.term) return { term }
  return { term, role: undefined, votes: undefined, commit: undefined, toldCommit: undefined }
}

function voted(message: RaftMessage, state: Changes, candidate: string): Changes {
  const earlier = state.term?.value === message.term ? (state.votes?.value ?? []) : []
  return { ...entered(message, state), votes: { value: [...new Set([...earlier, candidate])], message } }
}
