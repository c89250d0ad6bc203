/**
 * Reads a trace as an engineer reads logs: finds patterns that break no invariant, but point to a bug or a bad setting.
 * Each reading quotes the lines that show it, and says where to look in the code.
 */

import type { QuotedLine, Reading } from '../../interfaces/system.ts'
import { Backtracking } from '../../messages/audit/rules/backtracking.ts'
import type { NodeId } from '../raft/message.ts'
import type { AuditedCluster, AuditedNode, Election } from './cluster.ts'
import type { TracedEvent } from './events.ts'
import { electedWithoutMajority } from './invariants.ts'

interface Refusal {
  readonly traced: TracedEvent
  readonly leader: NodeId
  readonly index: number
  /** The term of the follower's own entry at `index`; absent if it has none. */
  readonly ownTerm: number | undefined
}

/** A correct leader may happen to go back by one entry, but not this often in a row. */
const manySteps = 5
/** A follower diverged long ago if refusals in a row lead back through this many of its terms … */
const manyTerms = 3
/** … and there are this many of them, or they lead back by this many entries. */
const manyRefusals = 4
const manyEntries = 100
/** A request may cross a change of the log, but not this often. */
const manyStale = 3
/** A node flaps if it is elected this often within this time. */
const manyElections = 4
const flappingUs = 5_000_000
const maxLines = 6

export class Readings {
  /** By leader and follower. */
  readonly #refusals = new Map<string, Refusal[]>()
  readonly #backtracking = new Backtracking<TracedEvent>()
  /** By leader: refusals of entries that both logs have. */
  readonly #stale = new Map<NodeId, Refusal[]>()
  /** By node: its elections within `flappingUs`. */
  readonly #elections = new Map<NodeId, TracedEvent[]>()
  /** By term: the votes, and the first election. */
  readonly #ofTerm = new Map<number, TracedEvent[]>()
  /** By node: the last event that shows which term it has on its disk. */
  readonly #saved = new Map<NodeId, TracedEvent>()
  #termLost: Reading | undefined

  /** Must be called before the cluster adopts the event. */
  observe(cluster: AuditedCluster, node: AuditedNode, traced: TracedEvent): void {
    const { event } = traced
    if (event.type === 'start' && event.term < node.savedTerm) {
      this.#termLost ??= termLost(traced, event.term, node.savedTerm, this.#saved.get(node.id))
    }
    if (event.type === 'role' && event.role === 'leader') this.#elected(traced, event.term)
    if (event.type === 'vote') {
      this.#saved.set(node.id, traced)
      if (event.vote !== undefined) this.#ofTerm.getOrInsert(event.term, []).push(traced)
    }
    if (event.type === 'vote-received') {
      if (event.term >= cluster.node(event.from).savedTerm) this.#saved.set(event.from, traced)
      this.#ofTerm.getOrInsert(event.term, []).push(traced)
    }
    if (event.type !== 'refuse') return
    const { leader, index } = event
    const refusal = { traced, leader, index, ownTerm: event.ownTerm ?? node.log.termAt(index) }
    this.#refusals.getOrInsert(`${leader} ${node.id}`, []).push(refusal)
    this.#backtracking.refused({ leader, follower: traced.node, index, ownTerm: refusal.ownTerm, source: traced })
    const isEqual = refusal.ownTerm !== undefined && refusal.ownTerm === cluster.node(leader).log.termAt(index)
    if (isEqual) this.#stale.getOrInsert(leader, []).push(refusal)
  }

  /** At most one of each kind, the clearest. */
  all(cluster: AuditedCluster): readonly Reading[] {
    const unearned = [...cluster.elections.values()].find((election) => electedWithoutMajority(cluster, election))
    return [
      ...(unearned ? [votesNotGiven(unearned, this.#ofTerm.get(unearned.term) ?? [])] : []),
      ...(this.#termLost ? [this.#termLost] : []),
      ...this.#backtracking.readings(manySteps, lineOf),
      ...mostOf(this.#inARow(isInOlderTerm).filter(leadsFarBack), manyTerms).map(divergedFollower),
      ...mostOf([...this.#stale.values()], manyStale).map(stalePreviousTerm),
      ...mostOf([...this.#elections.values()], manyElections).map(flappingLeader),
    ]
  }

  /** All refusals in a row, where each `continues` the one before. */
  #inARow(continues: (before: Refusal, next: Refusal) => boolean): readonly (readonly Refusal[])[] {
    return [...this.#refusals.values()].flatMap((refusals) => {
      const rows: Refusal[][] = []
      for (const [at, refusal] of refusals.entries()) {
        const before = refusals[at - 1]
        if (before && continues(before, refusal)) rows.at(-1)?.push(refusal)
        else rows.push([refusal])
      }
      return rows
    })
  }

  #elected(traced: TracedEvent, term: number): void {
    this.#ofTerm.getOrInsert(term, []).push(traced)
    const earlier = this.#elections.get(traced.node) ?? []
    if (earlier.length >= manyElections) return
    const recent = earlier.filter(({ timeUs }) => timeUs > traced.timeUs - flappingUs)
    this.#elections.set(traced.node, [...recent, traced])
  }
}

/** The longest list, if it has `least` items. */
function mostOf<T>(lists: readonly (readonly T[])[], least: number): readonly (readonly T[])[] {
  const longest = lists.reduce((most, list) => (list.length > most.length ? list : most), [])
  return longest.length >= least ? [longest] : []
}

function isInOlderTerm(before: Refusal, next: Refusal): boolean {
  return next.index < before.index && (next.ownTerm ?? Number.POSITIVE_INFINITY) <= (before.ownTerm ?? 0)
}

function leadsFarBack(refusals: readonly Refusal[]): boolean {
  const terms = new Set(refusals.map(({ ownTerm }) => ownTerm))
  const entries = (refusals[0]?.index ?? 0) - (refusals.at(-1)?.index ?? 0)
  return terms.size >= manyTerms && (refusals.length >= manyRefusals || entries >= manyEntries)
}

function divergedFollower(refusals: readonly Refusal[]): Reading {
  const [first, last] = [refusals[0], refusals.at(-1)]
  const follower = first?.traced.node
  return {
    name: 'diverged-follower',
    sentence:
      `${follower} diverged from ${first?.leader} long ago, so stop searching and send it a snapshot. ` +
      `${refusals.length} refusals in a row lead back from index ${first?.index}, where ${follower} has term ${first?.ownTerm}, ` +
      `to index ${last?.index}, where it has term ${last?.ownTerm}`,
    lookAt:
      'where the leader lowers nextIndex after a refusal. For a follower that is so far behind, it should send ' +
      `InstallSnapshot there (Raft 7). Then find out why ${follower} has entries that the leader never had. It was partitioned ` +
      'together with an old leader, or runs on an old disk or backup.',
    lines: quoted(refusals.map(({ traced }) => traced)),
  }
}

function stalePreviousTerm(refusals: readonly Refusal[]): Reading {
  const leader = refusals[0]?.leader
  return {
    name: 'stale-previous-term',
    sentence:
      `${refusals.length} requests of ${leader} were refused although both logs had the same entry there: ` +
      `${leader} sent a wrong prevLogTerm`,
    lookAt:
      'where the leader looks up prevLogTerm. It must be the term at nextIndex - 1 of that follower, read when the ' +
      'request is made. A value from before a loop or a wait goes stale under write load.',
    lines: quoted(refusals.map(({ traced }) => traced)),
  }
}

function flappingLeader(elections: readonly TracedEvent[]): Reading {
  return {
    name: 'flapping-leader',
    sentence: `${elections[0]?.node} was elected ${elections.length} times within ${flappingUs / 1e6} s`,
    lookAt:
      'why the leader steps down. The election timeout must be much longer than a round trip, a sync of the disk and ' +
      'the pauses of the process. PreVote keeps a node that was isolated from deposing the leader.',
    lines: quoted(elections),
  }
}

function votesNotGiven({ node, term }: Election, ofTerm: readonly TracedEvent[]): Reading {
  return {
    name: 'votes-not-given',
    sentence: `${node} won the election of term ${term} with votes that no node gave`,
    lookAt: 'leader-without-majority in docs/audit.md#usual-mistakes.',
    lines: quoted(ofTerm),
  }
}

function termLost(start: TracedEvent, term: number, savedTerm: number, saved: TracedEvent | undefined): Reading {
  return {
    name: 'term-lost',
    sentence: `${start.node} restarted in term ${term}, although it had been in term ${savedTerm}: it can vote again in a term in which it has voted`,
    lookAt: 'term-went-back in docs/audit.md#usual-mistakes.',
    lines: quoted(saved ? [saved, start] : [start]),
  }
}

/** The first and the last lines, if there are many. */
function quoted(all: readonly TracedEvent[]): readonly QuotedLine[] {
  const shown = all.length <= maxLines ? all : [...all.slice(0, maxLines / 2), ...all.slice(-maxLines / 2)]
  return shown.map(lineOf)
}

function lineOf({ timeUs, node, event, line }: TracedEvent): QuotedLine {
  return { timeUs, node, text: line ?? JSON.stringify(event) }
}
