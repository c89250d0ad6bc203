/** Compares the state of Raft that a report derives from messages with the traces of the built-in nodes. */

import type { TracedEvent } from '../../cluster/raft-kv/index.ts'
import { Audit } from '../../cluster/raft-kv/index.ts'
import { systemNamed } from '../../controller/planning/inputs/parts.ts'
import { type SimulatedRun, simulateHere } from '../../controller/run/simulate/simulate-here.ts'
import { RunWire } from '../../controller/run/wire.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { within } from '../../results/analysis/raft/shown-log.ts'
import { raftData } from '../../results/analysis/raft/sources.ts'
import { type RaftState, raftStates } from '../../results/analysis/raft/states.ts'
import { failureTimes } from '../../results/headline/moments.ts'
import { TracedNode } from './traced-node.ts'

export interface TracedRun extends SimulatedRun {
  readonly plan: Plan
  /** On the history's clock. */
  readonly traces: readonly TracedEvent[]
}

/** The traces of a simulation go only to its audit, so they are copied there. */
export async function tracedRun(plan: Plan): Promise<TracedRun> {
  const traces: TracedEvent[] = []
  const { observe } = Audit.prototype
  Audit.prototype.observe = function (traced) {
    traces.push(traced)
    observe.call(this, traced)
  }
  try {
    // A valid run stores no messages, so this one has its own recorder.
    const audited = { ...plan, isAudited: true }
    const { outcome } = await simulateHere(audited)
    traces.length = 0
    const { recorder, wire } = new RunWire(systemNamed(plan.system.name))
    const run = await simulateHere({ ...plan, isAudited: false }, { wire })
    for (const timeUs of failureTimes({ outcome, events: run.events }, 0))
      recorder.keepAround('failure', run.startUs + timeUs)
    for (const { timeUs, type } of run.events) if (type !== 'trace') recorder.keepAround('event', run.startUs + timeUs)
    return {
      ...run,
      plan,
      outcome,
      messages: recorder.messages(run.startUs),
      traces: traces.map((each) => ({ ...each, timeUs: each.timeUs - run.startUs })),
    }
  } finally {
    Audit.prototype.observe = observe
  }
}

/** Ways to lose more messages than the recorder has. Each says whether a message is kept. */
export const losses: Readonly<Record<string, (id: number) => boolean>> = {
  'as stored': () => true,
  'short gaps': (id) => id % 11 < 6,
  'long gaps': (id) => id % 700 < 200,
}

export class Comparison {
  /** The number of values that were compared, by kind. A run of entries counts as one. */
  readonly checked: Record<string, number> = {}
  /** Of all derived states: how many knew each value. For entries, the share of the node's last 20. */
  readonly known: Record<string, number> = {}
  states = 0
  /** The values about which the trace says nothing. */
  undecided = 0
  readonly wrong: string[] = []

  /** `isStored` leaves out further messages. */
  add(run: TracedRun, isStored: (id: number) => boolean = () => true): this {
    const messages = (run.messages ?? [])
      .map((each) => ({ ...each, id: each.id ?? 0 }))
      .filter(({ id }) => isStored(id))
    const sources = raftData(run)
    for (const [node, states] of sources ? raftStates(messages, sources) : []) {
      const truth = new TracedNode(run.traces.filter((each) => each.node === node))
      for (const [at, state] of states.entries()) {
        truth.advance(state.timeUs)
        this.#compare(state, states[at - 1], truth)
        this.#count(state, truth)
      }
    }
    return this
  }

  #compare(state: RaftState, before: RaftState | undefined, truth: TracedNode): void {
    const term = state.term?.value
    const check = (kind: Exclude<keyof RaftState, 'timeUs'>, holds: boolean | undefined, value?: unknown): void => {
      const shown = state[kind]
      if (shown === undefined || shown === before?.[kind]) return
      if (holds === undefined) return void this.undecided++
      this.checked[kind] = (this.checked[kind] ?? 0) + 1
      const { from, sentUs, text } = shown.message
      if (!holds) this.wrong.push(`${kind} ${JSON.stringify(value ?? shown.value)} of ${from} at ${sentUs}: ${text}`)
    }
    const { role, votes, commit, snapshot, log } = state
    const roles = truth.recentRoles()
    check(
      'term',
      roles.some((each) => each.term === term),
    )
    check(
      'role',
      roles.some((each) => each.role === role?.value && (each.term === term || each.role === 'pre-candidate')),
    )
    check(
      'votes',
      votes?.value.every((vote) => truth.votes.has(`${term} ${vote}`)),
    )
    check('commit', commit && truth.hasCommitted(commit.value))
    check('snapshot', snapshot && truth.snapshots.has(snapshot.value))
    if (log === undefined || log === before?.log) return
    for (const run of log.value.runs) check('log', run.isOld ? truth.hasHeld(run) : truth.holds(run), run)
    if (log.value.isEnded) check('log', truth.endsAt(log.value.runs.at(-1)?.to ?? 0), 'end')
  }

  #count({ timeUs, log, ...values }: RaftState, { last }: TracedNode): void {
    this.states++
    const shown = within(log?.value.runs ?? [], last - 19, last).filter(({ isOld }) => !isOld)
    const entries = shown.reduce((sum, { from, to }) => sum + to - from + 1, 0) / Math.max(1, Math.min(20, last))
    this.known.entries = (this.known.entries ?? 0) + entries
    for (const [kind, value] of Object.entries(values)) if (value) this.known[kind] = (this.known[kind] ?? 0) + 1
  }
}
