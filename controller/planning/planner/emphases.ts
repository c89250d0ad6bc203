/**
 * The emphases of varied runs, from version 3 of the seeds on. A run that mixes everything rarely builds up the state that
 * a deep bug needs, so each run concentrates on one row of this table.
 */

import type { Random } from '../../../cluster/base/random.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { diskErrors, diskSteps } from './disk-emphases.ts'
import { changesMembers } from './draw-plan.ts'
import {
  aftermath,
  elections,
  lateMessages,
  progress,
  staleLeaders,
  votes,
  withShortBreaks,
} from './message-emphases.ts'
import type { Ranges } from './ranges.ts'
import { followerScenarios } from './scenarios/follower-scenarios.ts'

export interface Emphasis {
  /** Its number of runs in each round of consecutive seeds. */
  readonly weight: number
  /** The only scenarios of the run. The row is drawn only if the allowed faults suffice for one. Default: any schedule. */
  readonly scenarios?: readonly string[]
  /** Faults for these scenarios that other runs never have. A list of faults or an exclusion still rules them out. */
  readonly adds?: readonly string[]
  /** Its scenarios change the cluster. Default: false. */
  readonly changesCluster?: boolean
  /** A further condition for drawing the row. */
  applies?(ranges: Ranges): boolean
  /** Returns the ranges to replace. It must keep to what the user and the definition have set. */
  narrow?(ranges: Ranges): Partial<Ranges>
  /** Changes the drawn plan. */
  amend?(plan: Plan, draw: { readonly random: Random; readonly ranges: Ranges }): Plan
}

type Row = Omit<Emphasis, 'weight'>

/** The general scenarios, and faults at fixed times. */
const mixed: Row = { narrow: (ranges) => (drawsMembership(ranges) ? { changes: [false] } : {}) }

/** The same with changes of the cluster. */
const members: Row = { applies: drawsMembership, narrow: () => ({ changes: [true] }) }

/** Released, so a change of a row or of their order changes the plans of printed seeds. */
export const emphasesOfV3: Readonly<Record<string, Emphasis>> = {
  mixed: { weight: 4, ...mixed },
  members: { weight: 4, ...members },
  aftermath: { weight: 2, ...aftermath },
  lateMessages: { weight: 2, ...lateMessages },
  staleLeaders: { weight: 1, ...staleLeaders },
  elections: { weight: 1, ...elections },
  votes: { weight: 1, ...votes },
  progress: { weight: 1, ...progress },
  diskSteps: { weight: 2, ...diskSteps },
  diskErrors: { weight: 1, ...diskErrors },
  followers: { weight: 1, scenarios: Object.keys(followerScenarios) },
}

/** Released like those of `v3`. `ARCHITECTURE.md` describes each row. A system without the faults of a row leaves its runs to the others. */
export const emphasesOfV4: Readonly<Record<string, Emphasis>> = {
  mixed: { weight: 4, ...mixed },
  rounds: { weight: 7, ...ofRounds('rounds') },
  longReigns: { weight: 3, ...ofRounds('long-reign') },
  aftermath: { weight: 2, ...aftermath },
  lateMessages: {
    weight: 3,
    ...lateMessages,
    scenarios: [...new Set([...lateMessages.scenarios, ...staleLeaders.scenarios])],
  },
  elections: { weight: 1, ...elections, scenarios: [...elections.scenarios, 'split-vote'] },
  votes: { weight: 1, ...votes },
  progress: { weight: 1, ...progress },
  diskSteps: { weight: 3, ...diskSteps, scenarios: ['stumble', 'backtrack'] },
  diskErrors: { weight: 1, ...diskErrors },
  members: { weight: 4, ...members },
  joins: { weight: 6, ...ofChanges(['pending-change', 'newcomer']) },
  transfers: { weight: 2, ...ofChanges(['transfer']) },
  shutdowns: { weight: 2, ...ofChanges(['shutdown']) },
  lostDisks: { weight: 2, ...ofChanges(['lost-disk']) },
}

export const emphasesOfV5: Readonly<Record<string, Emphasis>> = {
  ...emphasesOfV4,
  smallClusters: { weight: 3, ...ofChanges(['dwindle']) },
}

function ofRounds(scenario: string): Row {
  return { scenarios: [scenario], adds: ['hold', 'disk-step:kill'], amend: withShortBreaks }
}

function ofChanges(scenarios: readonly string[]): Row {
  return {
    scenarios,
    adds: ['membership', 'move-leader', 'restart', 'wipe', 'hold'],
    changesCluster: true,
    applies: ({ changes, given, subject }) =>
      changes.includes(true) || (given.faults ?? subject.kind.vary?.faults) !== undefined,
  }
}

function drawsMembership(ranges: Ranges): boolean {
  return new Set(ranges.changes).size > 1 && changesMembers(ranges, { faults: [], hasChanges: true })
}
