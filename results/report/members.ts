/** Who was a member when, for the timeline and for the explanation of an anomaly. */
import { isMember, type MemberState } from '../../cluster/system/members.ts'
import type { SystemEvent } from '../../cluster/system/system.ts'
import type { MemberChange } from '../store/origin.ts'

/** A period in which the members stayed the same. */
export interface MembersPeriod {
  /** Also learners, and nodes whose removal was not proven yet. */
  readonly members: readonly string[]
  readonly fromUs: number
  readonly toUs: number
}

/** A period in which a node was no ordinary member. */
export interface StatePeriod {
  readonly node: string
  readonly state: Exclude<MemberState, 'member'>
  readonly fromUs: number
  readonly toUs: number
  readonly text: string
}

export interface MemberHistory {
  readonly periods: readonly MembersPeriod[]
  readonly states: readonly StatePeriod[]
}

const stateTexts: Readonly<Record<StatePeriod['state'], string>> = {
  leaving: 'removal requested',
  removed: 'removed, with its data',
  wiped: 'wiped',
  joining: 'addition requested',
  learner: 'learner',
}

/** Both lists are empty if the run requested no change. */
export function memberHistory(events: readonly SystemEvent[], endUs: number): MemberHistory {
  const changes = events.filter((event) => event.type === 'member')
  if (changes.length === 0) return { periods: [], states: [] }
  const pool = [...new Set(events.flatMap((event) => (event.type === 'node-started' ? event.node : [])))]
  const starts = [{ members: pool, fromUs: 0 }]
  const states: StatePeriod[] = []
  for (const [at, { node, state, timeUs: fromUs }] of changes.entries()) {
    const { members = pool } = starts.at(-1) ?? {}
    if (isMember(state) !== members.includes(node))
      starts.push({
        members: pool.filter((each) => (each === node ? isMember(state) : members.includes(each))),
        fromUs,
      })
    const toUs = changes.find((later, place) => place > at && later.node === node)?.timeUs ?? endUs
    if (state !== 'member') states.push({ node, state, fromUs, toUs, text: stateTexts[state] })
  }
  return { periods: starts.map((start, at) => ({ ...start, toUs: starts[at + 1]?.fromUs ?? endUs })), states }
}

/** The newest change of each node until `untilUs`, oldest first. Refused requests changed nothing and do not count. */
export function lastChanges(events: readonly SystemEvent[], untilUs: number): MemberChange[] {
  const states = new Map<string, MemberState>()
  const done = new Map<string, MemberChange>()
  const requested = new Map<string, MemberChange>()
  for (const event of events) {
    if (event.type !== 'member' || event.timeUs > untilUs) continue
    const { node, state, timeUs } = event
    const wasMember = isMember(states.get(node))
    states.set(node, state)
    requested.delete(node)
    if (state === 'leaving') requested.set(node, { node, timeUs, what: 'leaving' })
    if (wasMember === isMember(state)) continue
    done.set(node, { node, timeUs, what: wasMember ? 'removed' : 'added' })
  }
  return [...new Map([...done, ...requested]).values()].sort((a, b) => a.timeUs - b.timeUs)
}
