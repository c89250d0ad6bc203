/** Who was a member when, for the report's chart. */
import { isMember, type MemberState } from '../../../../cluster/interfaces/members.ts'
import { endedAt, type Timeline } from '../../../analysis/timeline/timeline.ts'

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
export function memberHistory({ members: changes, nodes: pool }: Timeline, endUs: number): MemberHistory {
  if (changes.length === 0) return { periods: [], states: [] }
  const starts = [{ members: pool, fromUs: 0 }]
  const states: StatePeriod[] = []
  for (const { node, state, fromUs, toUs } of endedAt(changes, endUs)) {
    const { members = pool } = starts.at(-1) ?? {}
    if (isMember(state) !== members.includes(node))
      starts.push({
        members: pool.filter((each) => (each === node ? isMember(state) : members.includes(each))),
        fromUs,
      })
    if (state !== 'member') states.push({ node, state, fromUs, toUs, text: stateTexts[state] })
  }
  return { periods: starts.map((start, at) => ({ ...start, toUs: starts[at + 1]?.fromUs ?? endUs })), states }
}
