/**
 * Bounds the configurations that each node may hold while the members change. Messages do not show a configuration, so
 * the bounds come from the events `member`.
 *
 * Each event begins a *stage*, which says of each node whether it is a voter. A node may hold the configuration of any
 * stage from the last one that it has surely activated up to the present one. That covers a node that lags or is isolated,
 * a change that was never committed, and stores that activate a change when they append it or when they apply it.
 */

import type { MemberState } from '../../../interfaces/members.ts'
import type { NodeId } from '../../../interfaces/system.ts'
import type { SystemEvent } from '../../../interfaces/system-event.ts'
import type { RaftMessage } from '../../../messages/raft/reader.ts'
import { type VoterStatus, Voters } from './voters.ts'

/**
 * No message shows that a node has applied an entry. It must have, once it has known of the commit for this time without
 * a pause or a disk fault. It must also have replicated this many appends meanwhile, as the whole machine may stall.
 */
const applying = { us: 2_000_000, appends: 20 }

type MemberEvent = Extract<SystemEvent, { type: 'member' }>

/** What the events of a node say about its processes. */
interface Processes {
  readonly startsUs: readonly number[]
  readonly pausedUntilUs: number
  readonly slowDiskUntilUs: number
  startOf(message: RaftMessage): number
}

/** A node that a change has named. */
interface Seat {
  state: MemberState
  /** Its addition was requested at some time, or the system may add it without a request. */
  hasJoined: boolean
  /** Since its last wipe: a list had it after its removal was confirmed. */
  hasReappeared: boolean
}

interface Stage {
  readonly statuses: ReadonlyMap<NodeId, VoterStatus>
  /** The highest index that was sent before the stage. No entry of a confirmed or refused change lies beyond it. */
  readonly index: number
  /** No change is under way. */
  readonly isQuiet: boolean
  /**
   * The last quiet stage before the latest confirmed change. A restart may undo the activation of that change, because a
   * commit index need not be on disk. It cannot undo an earlier one, as majorities that are two changes apart may be
   * disjoint (thesis 4.1). Changes that overlap may share an entry, so they count as one.
   */
  readonly fallback: number
}

/** How far one process of a node has followed the stages. */
interface Progress {
  readonly startUs: number
  /** The stage that it has surely activated, and its term at that time. */
  active: { readonly stage: number; readonly term: number }
  appends: number
  /** The later stages that it knows to be committed, and since when. */
  readonly committed: { readonly stage: number; readonly timeUs: number; readonly appends: number }[]
}

const founding: Stage = { statuses: new Map(), index: 0, isQuiet: true, fallback: 0 }
const unknown = { stage: 0, term: 0 }

export class Members {
  /**
   * The nodes that have asked for a vote or granted one. Learners never do. A voter that is missing here only makes the
   * majority smaller, which blames no leader.
   */
  readonly seenVoters = new Set<NodeId>()
  /** From the first change to the last majority that was counted against several configurations. */
  uncertain: { readonly fromUs: number; toUs: number } | undefined
  /** The time of the current message, and the highest index in the appends so far. */
  nowUs = 0
  highestIndex = 0
  readonly #processesOf: (node: NodeId) => Processes
  readonly #seats = new Map<NodeId, Seat>()
  readonly #stages = [founding]
  readonly #progress = new Map<NodeId, Progress>()
  /** By first stage. */
  readonly #voters = new Map<number, Voters>()

  constructor(processesOf: (node: NodeId) => Processes) {
    this.#processesOf = processesOf
  }

  observe({ joinsByItself, node, state, timeUs }: Omit<MemberEvent, 'type' | 'why'>): void {
    const seat = this.#seats.getOrInsert(node, { state: 'member', hasJoined: false, hasReappeared: false })
    const before = seat.state
    seat.state = state
    seat.hasJoined ||= (before === 'wiped' && state !== 'wiped') || (joinsByItself === true && state === 'removed')
    seat.hasReappeared = state !== 'wiped' && (seat.hasReappeared || before === 'removed')
    this.uncertain ??= { fromUs: timeUs, toUs: timeUs }
    const isConfirmed = state === 'removed' || state === 'learner' || (state === 'member' && before !== 'leaving')
    this.#beginStage(isConfirmed)
  }

  /** The node has asked for a vote or granted one. */
  voted(node: NodeId): void {
    this.seenVoters.add(node)
  }

  /** An empty node may begin with any configuration, such as the founding one on its command line. */
  wiped(node: NodeId): void {
    this.#progress.delete(node)
  }

  /** The sender of this append or acknowledgement holds the entries up to `commit`, and knows that they are committed. */
  replicated(message: RaftMessage, { commit, term }: { commit: number; term: number }): void {
    if (this.#stages.length === 1) return
    const { from, sentUs } = message.wire
    const processes = this.#processesOf(from)
    const progress = this.#progressOf(from, processes.startOf(message))
    if (progress === undefined) return
    const { committed } = progress
    const appends = ++progress.appends
    const stage = this.#stages.findLastIndex(({ index }) => index <= commit)
    if (stage > (committed.at(-1) ?? progress.active).stage) committed.push({ stage, timeUs: sentUs, appends })
    const slowedUs = Math.max(processes.pausedUntilUs, processes.slowDiskUntilUs)
    for (let next = committed[0]; next; next = committed[0]) {
      if (sentUs - Math.max(next.timeUs, slowedUs) < applying.us || appends - next.appends < applying.appends) return
      progress.active = { stage: next.stage, term: Math.max(term, progress.active.term) }
      committed.shift()
    }
  }

  /** The configurations that this node may have held as a candidate or leader of this term. */
  heldBy(node: NodeId, term: number): Voters {
    const progress = this.#progress.get(node)
    // A message of an earlier term may have been made long before it was seen.
    const { stage } = progress === undefined || term < progress.active.term ? unknown : progress.active
    const hasRestarted = progress && this.#processesOf(node).startsUs.some((us) => us > progress.startUs)
    const voters = this.#since(hasRestarted ? this.#fallbackOf(stage) : stage)
    if (this.uncertain && !voters.isCertain) this.uncertain.toUs = this.nowUs
    return voters
  }

  /** All configurations of the run so far. */
  get ever(): Voters {
    return this.#since(0)
  }

  /** Whether the node is not known to be leaving, removed or new. */
  isSettled(node: NodeId): boolean {
    return (this.#stages.at(-1)?.statuses.get(node) ?? 'voter') === 'voter'
  }

  /** Whether the removal of the node was requested, and it still has its data. */
  mayBeRemoved(node: NodeId): boolean {
    const state = this.#seats.get(node)?.state
    return state === 'leaving' || state === 'removed'
  }

  #beginStage(isConfirmed: boolean): void {
    const stages = this.#stages
    const seats = [...this.#seats]
    stages.push({
      statuses: new Map(seats.map(([node, seat]) => [node, this.#statusOf(seat)])),
      index: this.highestIndex,
      isQuiet: seats.every(([, { state }]) => state === 'member' || state === 'removed' || state === 'wiped'),
      fallback: isConfirmed ? stages.findLastIndex(({ isQuiet }) => isQuiet) : this.#fallbackOf(stages.length - 1),
    })
    this.#voters.clear()
  }

  /** A request with an unknown outcome may commit at any time, also after other requests have changed the same node. */
  #statusOf({ hasJoined, hasReappeared, state }: Seat): VoterStatus {
    // A late addition of a wiped node only makes the majority larger, as the node is not started before the next event.
    if (state === 'wiped') return 'outside'
    if (hasReappeared) return 'unsure'
    // A late addition may make a removed node count again.
    if (state === 'removed') return hasJoined ? 'unsure' : 'outside'
    // A learner may be promoted at any moment.
    if (state !== 'member') return 'unsure'
    // All removals of a founder were refused.
    if (!hasJoined) return 'voter'
    // A list need not mark learners. A late removal of the previous member may hit this one, if it names only the node.
    return 'unsure'
  }

  /** `undefined` for a process whose successor has already sent messages. */
  #progressOf(node: NodeId, startUs: number): Progress | undefined {
    const known = this.#progress.get(node)
    if (known && known.startUs >= startUs) return known.startUs === startUs ? known : undefined
    const { stage, term } = known?.active ?? unknown
    const progress = { startUs, active: { stage: this.#fallbackOf(stage), term }, appends: 0, committed: [] }
    this.#progress.set(node, progress)
    return progress
  }

  #fallbackOf(stage: number): number {
    return this.#stages[stage]?.fallback ?? 0
  }

  #since(first: number): Voters {
    const known = this.#voters.get(first)
    if (known) return known
    const stages = this.#stages.slice(first)
    const changed = new Map<NodeId, VoterStatus>()
    for (const [node, { hasJoined }] of this.#seats) {
      const [status = 'unsure', other] = new Set(stages.map(({ statuses }) => statuses.get(node) ?? 'voter'))
      // A founder may be a learner for good, so only its messages show that it votes.
      if (other !== undefined || status !== 'voter' || hasJoined) changed.set(node, other ? 'unsure' : status)
    }
    const voters = new Voters(this.seenVoters, changed)
    this.#voters.set(first, voters)
    return voters
  }
}
