/** The events of a system, on their way to those who listen, and the leaders that they name. */
import type { Clock } from '../base/clock.ts'
import type { MemberState } from './members.ts'
import type { NodeId } from './system.ts'
import type { SystemEvent } from './system-event.ts'

type WithoutTime<Event> = Event extends SystemEvent ? Omit<Event, 'timeUs'> : never

export type EventWithoutTime = WithoutTime<SystemEvent>

export class SystemEvents {
  readonly #clock: Clock
  readonly #listeners = new Set<(event: SystemEvent) => void>()
  readonly #lastTerms = new Map<NodeId, LastTerm>()
  readonly #memberStates = new Map<NodeId, MemberState>()

  /** `clock` is that of the tester. */
  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The newest leader that has not stepped down, unless it has died. `draw` chooses among the groups that have one. */
  actingLeader(draw = 0): NodeId | undefined {
    const acting = [...this.#lastTerms].filter(([, { state }]) => state !== 'stepped down')
    const newest = new Map(acting.sort(([, a], [, b]) => a.term - b.term).map((each) => [each[1].group, each]))
    const leaders = [...newest.values()].flatMap(([node, { state }]) => (state === 'leads' ? node : [])).sort()
    return leaders[draw % leaders.length]
  }

  /** The nodes that have led, and have reported another role since. */
  steppedDown(): readonly NodeId[] {
    return [...this.#lastTerms].flatMap(([node, { state }]) => (state === 'stepped down' ? node : []))
  }

  memberState(node: NodeId): MemberState {
    return this.#memberStates.get(node) ?? 'member'
  }

  subscribe(listener: (event: SystemEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  emit(event: EventWithoutTime): void {
    const stamped: SystemEvent = { timeUs: this.#clock.monotonicUs(), ...event }
    this.#followRoles(stamped)
    if (event.type === 'member') this.#memberStates.set(event.node, event.state)
    for (const listener of [...this.#listeners]) listener(stamped)
  }

  #followRoles(event: SystemEvent): void {
    if (event.type !== 'node-dead' && event.type !== 'trace') return
    const last = this.#lastTerms.get(event.node)
    if (event.type === 'node-dead') {
      if (last?.state === 'leads') last.state = 'died'
    } else if (event.event.type === 'role' && event.event.role === 'leader') {
      const { group = last?.group, term } = event.event
      this.#lastTerms.delete(event.node) // Of two leaders with the same term, the later one comes last.
      this.#lastTerms.set(event.node, { group, term, state: 'leads' })
    } else if (event.event.type === 'role' && last) last.state = 'stepped down'
  }
}

/** The last term in which a node led. */
interface LastTerm {
  readonly group: string | undefined
  readonly term: number
  state: 'leads' | 'stepped down' | 'died'
}

/** The newest leader and the one before it. The highest term counts, not the latest event. */
export class LeaderTracker {
  #newest: { readonly node: NodeId; readonly term: number } | undefined
  #previous: NodeId | undefined

  /** The leader of the highest term. */
  get newest(): NodeId | undefined {
    return this.#newest?.node
  }

  /** The latest leader before it that was another node. */
  get previous(): NodeId | undefined {
    return this.#previous
  }

  get term(): number | undefined {
    return this.#newest?.term
  }

  /** Must be called with every event of a system. */
  observe(event: SystemEvent): void {
    if (event.type !== 'trace' || event.event.type !== 'role' || event.event.role !== 'leader') return
    const { node } = event
    const { term } = event.event
    const newest = this.#newest
    // Only a broken system has two leaders in one term; then the later event counts.
    if (newest !== undefined && term < newest.term) return
    if (newest !== undefined && newest.node !== node) this.#previous = newest.node
    this.#newest = { node, term }
  }
}
