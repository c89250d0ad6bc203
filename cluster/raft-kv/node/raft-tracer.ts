/**
 * Records the changes of a node's Raft state for the audit (`cluster/raft-kv/audit/`). Each change is recorded after it is on
 * disk and before a message or an answer reveals it, so a killed node leaves a complete trace of what others saw.
 */
import { crc32 } from 'node:zlib'
import type { Env } from '../../interfaces/program/env.ts'
import type { NodeSetup } from '../../interfaces/program/program.ts'
import type { RaftEvent, TermRuns, Voters } from '../audit/events.ts'
import { configurationsIn, votersOf } from '../raft/configuration.ts'
import { isAboutNextTerm } from '../raft/election.ts'
import { maxApplied } from '../raft/log.ts'
import type { Configuration, Entry, HardState, Message, NodeId, SnapshotHead } from '../raft/message.ts'
import type { Raft } from '../raft/raft.ts'
import type { Ready, Restored, Role } from '../raft/ready.ts'

export class RaftTracer {
  #env: Env
  #raft: Raft | undefined
  /** Term, vote and end of the log on disk. */
  #saved: HardState = { term: 0, vote: undefined }
  #last = 0
  #role: Role = 'follower'
  #term = 0
  /** The configuration that was in force at the last write. */
  #configuration: Configuration | undefined

  constructor(env: Env) {
    this.#env = env
  }

  started(raft: Raft, { nodes, joinsAs }: NodeSetup, { hardState, snapshot, entries }: Restored): void {
    this.#raft = raft
    this.#saved = hardState
    this.#term = hardState.term
    this.#last = entries.at(-1)?.index ?? snapshot.index
    const { index, term } = snapshot
    const terms = runsOf(entries)
    this.#configuration = raft.configuration
    const member = joinsAs === undefined ? {} : { member: joinsAs }
    const stored = listed([...(snapshot.configuration ? [snapshot.configuration] : []), ...configurationsIn(entries)])
    this.#env.trace([
      { type: 'start', voters: nodes.length, ...hardState, snapshot: { index, term }, terms, ...member, ...stored },
    ])
  }

  /** Must be called after each input, as a node may lead only for a moment. */
  roleMayHaveChanged(): void {
    if (!this.#raft) return
    const { role, term } = this.#raft
    if (role === this.#role && term === this.#term) return
    // The only voter elects itself before its term and log are on disk. A crash can undo that election unnoticed.
    if (role === 'leader' && term > this.#saved.term && this.#raft.configuration.index > 0) return
    this.#role = role
    this.#term = term
    this.#env.trace([{ type: 'role', role, term, commit: this.#raft.status().commit }])
  }

  /** The changes of a Ready are on disk. */
  saved({ hardState, entries, chunk, committed, sendAfterSync, configuration }: Ready): void {
    const events: RaftEvent[] = []
    const isLogReplaced = chunk?.done || (entries[0]?.index ?? Number.POSITIVE_INFINITY) <= this.#last
    for (const message of sendAfterSync) {
      // Without a conflict, the refusal is about the term of the request.
      if (message.type === 'append-reply' && !message.ok && message.conflict.index > 0) {
        events.push({ type: 'refuse', leader: message.to, index: message.refused })
      }
    }
    if (hardState) {
      events.push(...this.#overwrittenVotes(sendAfterSync, hardState))
      this.#saved = hardState
      events.push({ type: 'vote', ...hardState })
    }
    if (chunk?.done) {
      this.#last = chunk.index
      events.push({ type: 'install', index: chunk.index, term: chunk.term, ...named(chunk.configuration) })
    }
    const first = entries[0]
    if (first) {
      this.#last = first.index + entries.length - 1
      const sums = entries.map(({ payload }) => crc32(payload))
      events.push({
        type: 'append',
        index: first.index,
        terms: runsOf(entries),
        sums,
        ...listed(configurationsIn(entries)),
      })
    }
    if (configuration !== this.#configuration || (isLogReplaced && configuration.index > 0)) {
      this.#configuration = configuration
      const inForce = named(configuration.index > 0 ? configuration : undefined)
      events.push({ type: 'configuration', ...inForce, commit: this.#raft?.status().commit ?? 0 })
    }
    const applied = committed.at(-1)
    // After a restart, a long log is applied in several steps.
    const commit = committed.length < maxApplied ? {} : { commit: this.#raft?.status().commit }
    if (applied) events.push({ type: 'apply', index: applied.index, ...commit })
    if (events.length > 0) this.#env.trace(events)
  }

  /**
   * The votes of terms that ended before this write. They never reach the disk, and need not: the later term on it
   * forbids another vote in them. But they can elect a leader, so the audit must count them.
   */
  #overwrittenVotes(messages: readonly Message[], { term: latest }: HardState): RaftEvent[] {
    const votes: (RaftEvent & HardState)[] = []
    for (const message of messages) {
      if (message.type !== 'vote-reply' || !message.granted || isAboutNextTerm(message)) continue
      const { term, to: vote } = message
      const last = votes.at(-1) ?? this.#saved
      const isNew = term > last.term || (term === last.term && vote !== last.vote)
      if (isNew && term < latest) votes.push({ type: 'vote', term, vote })
    }
    return votes
  }

  /** Records what messages reveal, if it is not on disk. Correct nodes never do that. */
  sending(messages: readonly Message[]): void {
    for (const message of messages) {
      if (isAboutNextTerm(message)) continue // A pre-vote reveals nothing.
      const { term, vote, index } = revealedBy(message)
      const { term: savedTerm, vote: savedVote } = this.#saved
      if (term < savedTerm) continue // An old message, which reveals nothing that still matters.
      const isSaved = term === savedTerm && (vote ?? savedVote) === savedVote && (index ?? 0) <= this.#last
      if (isSaved) continue
      this.#env.trace([{ type: 'reveal', term, vote, index, last: this.#raft?.status().lastIndex }])
    }
  }

  snapshot({ index, configuration }: SnapshotHead): void {
    this.#env.trace([{ type: 'snapshot', index, ...named(configuration) }])
  }
}

function votersIn(configuration: Configuration): Voters {
  return { index: configuration.index, voters: votersOf(configuration) }
}

function named(configuration: Configuration | undefined): { readonly configuration?: Voters } {
  return configuration === undefined ? {} : { configuration: votersIn(configuration) }
}

function listed(configurations: readonly Configuration[]): { readonly configurations?: readonly Voters[] } {
  return configurations.length === 0 ? {} : { configurations: configurations.map(votersIn) }
}

interface Revealed {
  readonly term: number
  readonly vote?: NodeId
  readonly index?: number
}

function revealedBy(message: Message): Revealed {
  const { term, from, to } = message
  switch (message.type) {
    case 'vote-request':
      return { term, vote: from }
    case 'vote-reply':
      return message.granted ? { term, vote: to } : { term }
    case 'append-reply':
      return message.ok ? { term, index: message.match } : { term }
    default:
      return { term }
  }
}

function runsOf(entries: readonly Entry[]): TermRuns {
  const runs: [number, number][] = []
  for (const { term } of entries) {
    const run = runs.at(-1)
    if (run?.[0] === term) run[1]++
    else runs.push([term, 1])
  }
  return runs
}
