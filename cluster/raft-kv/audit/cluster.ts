/** What the audit knows of a cluster. Only the order of events within each node matters, not between nodes. */
import { Election as Ballot } from '../../messages/audit/rules/elections.ts'
import type { NodeId } from '../raft/message.ts'
import type { RaftEvent, Voters } from './events.ts'
import { TermLog } from './term-log.ts'

export interface AuditedNode {
  /** Its member id. A node that joins again after a wipe is another `AuditedNode`. */
  readonly id: NodeId
  /** Log, term and vote as on its disk. */
  log: TermLog
  /** The configurations on its disk, oldest first, without the founding one. */
  configurations: readonly Voters[]
  savedTerm: number
  vote: NodeId | undefined
  /** The term that it is in, which may not be on disk yet. */
  term: number
  applied: number
  /** Its commit index when it was elected, if it leads and this is known. */
  leadsFrom: number | undefined
  isLeader: boolean
}

export interface Election {
  readonly timeUs: number
  readonly node: NodeId
  readonly term: number
  /** As in the event `role`. */
  readonly voters: number | undefined
  /** The configuration in force, unless it is the founding one. */
  readonly configuration: Voters | undefined
  /** The leader's log when it was elected. */
  readonly log: TermLog
}

export class AuditedCluster {
  readonly nodes = new Map<NodeId, AuditedNode>()
  /** The number of founders; 0 if it is not known. */
  voters = 0
  /** The first leader of each term. */
  readonly elections = new Map<number, Election>()
  readonly #ballots = new Map<number, Ballot>()
  /** By term: its first entry, and the term of the entry before. All entries of a term come from the same leader. */
  readonly firstEntries = new Map<number, { readonly index: number; readonly previousTerm: number }>()
  /** By term and index: the checksum of the command. */
  readonly sums = new Map<number, Map<number, number>>()
  /** All entries that any node has applied. */
  readonly committed = new TermLog()
  /** The entries that leaders have applied. Correct followers apply no others. */
  readonly committedByLeaders = new TermLog()
  /** By term: the highest index that a node in this term has applied. */
  readonly #committedIn = new Map<number, number>()

  node(id: NodeId): AuditedNode {
    const known = this.nodes.get(id)
    if (known) return known
    const node = {
      id,
      log: new TermLog(),
      configurations: [],
      savedTerm: 0,
      vote: undefined,
      term: 0,
      applied: 0,
      leadsFrom: undefined,
      isLeader: false,
    }
    this.nodes.set(id, node)
    return node
  }

  /** The votes and the leader of a term. */
  ballot(term: number): Ballot {
    return this.#ballots.getOrInsertComputed(term, () => new Ballot(term))
  }

  /** The highest index that was surely committed before `term` began. */
  committedBefore(term: number): number {
    let highest = 0
    for (const [other, index] of this.#committedIn) if (other < term && index > highest) highest = index
    return highest
  }

  /** The elections of later terms. */
  electionsAfter(term: number): readonly Election[] {
    return [...this.elections.values()].filter((election) => election.term > term)
  }

  /** Adopts an event after it was checked. */
  observe(timeUs: number, node: AuditedNode, event: RaftEvent): void {
    switch (event.type) {
      case 'start':
        if (event.member === undefined) this.voters = event.voters
        node.configurations = event.configurations ?? []
        node.log = new TermLog(event.snapshot, event.terms)
        node.term = event.term
        node.isLeader = false
        node.leadsFrom = undefined
        this.#vote(node, event.term, event.vote)
        this.#apply(node, event.snapshot.index)
        return
      case 'role':
        node.term = event.term
        node.isLeader = event.role === 'leader'
        node.leadsFrom = node.isLeader ? event.commit : undefined
        if (node.isLeader) {
          const { term, voters } = event
          this.#elected({
            timeUs,
            node: node.id,
            term,
            voters,
            configuration: node.configurations.at(-1),
            log: node.log.copy(),
          })
        }
        return
      case 'vote':
        return this.#vote(node, event.term, event.vote)
      case 'vote-received':
        return this.#received(node.id, event)
      case 'append':
        this.#append(node, event)
        return
      case 'apply':
        return this.#apply(node, event.index)
      case 'install':
        node.log = new TermLog(event)
        node.configurations = event.configuration ? [event.configuration] : []
        return this.#apply(node, event.index)
      case 'configuration':
      case 'snapshot':
      case 'reveal':
      case 'refuse':
        return
      default:
        event satisfies never
    }
  }

  #vote(node: AuditedNode, term: number, vote: NodeId | undefined): void {
    node.savedTerm = term
    node.term = Math.max(node.term, term)
    node.vote = vote
    if (vote !== undefined) this.ballot(term).voted(node.id, vote, undefined)
  }

  /** The voter had the term and its vote on its disk, and may be in a later term by now. */
  #received(candidate: NodeId, { from, term }: RaftEvent & { type: 'vote-received' }): void {
    const voter = this.node(from)
    if (term >= voter.savedTerm) voter.vote = candidate
    voter.savedTerm = Math.max(voter.savedTerm, term)
    this.ballot(term).voted(from, candidate, undefined)
  }

  #elected(election: Election): void {
    if (!this.elections.has(election.term)) this.elections.set(election.term, election)
  }

  #append(node: AuditedNode, event: RaftEvent & { type: 'append' }): void {
    const { index, terms } = event
    for (const { term, index, sum } of commandsIn(event)) {
      this.sums.getOrInsertComputed(term, () => new Map()).set(index, sum)
    }
    for (const first of node.log.beginnings(index, terms)) {
      if (!this.firstEntries.has(first.term)) this.firstEntries.set(first.term, first)
    }
    node.log.write(index, terms)
    if (event.configurations || index <= (node.configurations.at(-1)?.index ?? 0)) {
      node.configurations = [
        ...node.configurations.filter((each) => each.index < index),
        ...(event.configurations ?? []),
      ]
    }
  }

  #apply(node: AuditedNode, index: number): void {
    node.applied = index
    this.committed.extend(node.log, index)
    if (node.isLeader) this.committedByLeaders.extend(node.log, index)
    if (index > (this.#committedIn.get(node.term) ?? 0)) this.#committedIn.set(node.term, index)
  }
}

/** The term, index and checksum of each command, if the trace has checksums. */
export function commandsIn({ index: first, terms, sums = [] }: RaftEvent & { type: 'append' }) {
  const commands: { term: number; index: number; sum: number }[] = []
  let run = 0
  let runStart = 0
  for (const sum of sums) {
    const at = commands.length
    for (let each = terms[run]; each && at >= runStart + each[1]; each = terms[++run]) runStart += each[1]
    commands.push({ term: terms[run]?.[0] ?? 0, index: first + at, sum })
  }
  return commands
}
