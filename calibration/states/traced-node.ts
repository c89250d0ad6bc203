/** What the trace of a built-in node says about its state at each moment. */
import type { TermRuns, TracedEvent } from '../../cluster/raft-kv/index.ts'
import { type Run, within } from '../../results/analysis/raft/shown-log.ts'

/** A log on disk. `base` is the last index of a snapshot that replaced it, whose terms the trace does not have. */
interface Disk {
  readonly timeUs: number
  readonly base: number
  readonly last: number
  readonly runs: readonly Run[]
  readonly isStart: boolean
}

/**
 * Replays the trace of one node. A message can leave before or after the write that was pending when it was made, so
 * the writes on both sides of its time count. A check is `undefined` if the node died before the trace could tell.
 */
export class TracedNode {
  /** As `term candidate`. */
  readonly votes = new Set<string>()
  readonly snapshots = new Set<number>()
  readonly #events: readonly TracedEvent[]
  readonly #disks: Disk[] = []
  #roles: { role: string; term: number; timeUs: number }[] = []
  /** When the writes so far ended. */
  readonly #writesUs: number[] = []
  /** By term. */
  readonly #shown = new Map<number, Run[]>()
  #next = 0
  #disk = 0
  #commit = 0
  #timeUs = 0

  constructor(events: readonly TracedEvent[]) {
    this.#events = events
    for (const { timeUs, event } of events) {
      const { base = 0, runs = [] } = this.#disks.at(-1) ?? {}
      if (event.type === 'append')
        this.#disks.push({ timeUs, base, isStart: false, ...written(runs, event.index, event.terms) })
      if (event.type !== 'start' && event.type !== 'install') continue
      const isStart = event.type === 'start'
      const { index, term } = isStart ? event.snapshot : event
      this.#disks.push({
        timeUs,
        base: index,
        isStart,
        ...written([], index, [[term, 1], ...(isStart ? event.terms : [])]),
      })
    }
  }

  get last(): number {
    return this.#disks[this.#disk]?.last ?? 0
  }

  advance(timeUs: number): void {
    this.#timeUs = timeUs
    while ((this.#disks[this.#disk + 1]?.timeUs ?? timeUs + 1) <= timeUs) this.#disk++
    for (let next = this.#events[this.#next]; next && next.timeUs <= timeUs; next = this.#events[++this.#next])
      this.#apply(next)
  }

  #apply({ event, node, timeUs }: TracedEvent): void {
    if (event.type === 'start') {
      this.#roles = [{ role: 'follower', term: event.term, timeUs }]
      this.#commit = event.snapshot.index
    }
    if (event.type === 'role') {
      // The trace has only the last role of a step, in which a node with a bug can campaign and win.
      const hasCampaigned = event.role === 'candidate' || event.role === 'leader'
      const isSkipped = hasCampaigned && this.#roles.at(-1)?.term !== event.term
      for (const role of isSkipped ? ['pre-candidate', 'candidate', event.role] : [event.role])
        this.#roles.push({ role, term: event.term, timeUs })
      if (hasCampaigned) this.votes.add(`${event.term} ${node}`)
    }
    // The id of a member that has joined begins with the name of its node.
    if ('vote' in event) this.votes.add(`${event.term} ${event.vote?.split(/\W/)[0]}`)
    if (event.type === 'snapshot' || event.type === 'install') this.snapshots.add(event.index)
    if (event.type === 'start') this.snapshots.add(event.snapshot.index)
    if (['append', 'vote', 'install'].includes(event.type) && this.#writesUs.at(-1) !== timeUs)
      this.#writesUs.push(timeUs)
    this.#commit = Math.max(this.#commit, commitIn(event))
  }

  /** A reply waits for at most two writes: the one under way, and its own. */
  recentRoles(): { role: string; term: number }[] {
    const sinceUs = this.#writesUs.at(-3) ?? Number.NEGATIVE_INFINITY
    return this.#roles.slice(
      Math.max(
        0,
        this.#roles.findLastIndex(({ timeUs }) => timeUs < sinceUs),
      ),
    )
  }

  hasCommitted(index: number): boolean | undefined {
    if (index <= this.#commit) return true
    for (let at = this.#next; ; at++) {
      const event = this.#events[at]?.event
      if (event === undefined || event.type === 'start') return undefined
      if (event.type === 'apply') return index <= commitIn(event)
    }
  }

  holds(run: Run): boolean | undefined {
    this.#shown.set(run.term, [
      ...(this.#shown.get(run.term) ?? []).filter(({ from, to }) => from < run.from || to > run.to),
      run,
    ])
    if (run.to < (this.#disks[this.#disk]?.base ?? 0)) return undefined
    return this.#onDisk(
      ({ last, runs }) => run.to <= last && within(runs, run.from, run.to).every(({ term }) => term === run.term),
    )
  }

  /** Whether `holds` has checked each of these entries before. */
  hasHeld({ from, to, term }: Run): boolean {
    const earlier = (this.#shown.get(term) ?? []).toSorted((a, b) => a.from - b.from)
    return earlier.reduce((next, run) => (run.from <= next ? Math.max(next, run.to + 1) : next), from) > to
  }

  endsAt(index: number): boolean | undefined {
    return this.#onDisk(({ last }) => last === index)
  }

  #onDisk(holds: (disk: Disk) => boolean): boolean | undefined {
    const [before, now, next] = [-1, 0, 1].map((offset) => this.#disks[this.#disk + offset])
    if (now && (holds(now) || (before && now.timeUs === this.#timeUs && holds(before)))) return true
    return next === undefined || next.isStart ? undefined : holds(next)
  }
}

function commitIn(event: TracedEvent['event']): number {
  const applied = event.type === 'apply' || event.type === 'install' ? event.index : 0
  return ('commit' in event ? event.commit : undefined) ?? applied
}

function written(before: readonly Run[], index: number, terms: TermRuns): Pick<Disk, 'last' | 'runs'> {
  const runs = within(before, 0, index - 1)
  let last = index - 1
  for (const [term, count] of terms) {
    const from = (runs.at(-1)?.term === term ? runs.pop()?.from : undefined) ?? last + 1
    last += count
    runs.push({ from, to: last, term })
  }
  return { last, runs }
}
