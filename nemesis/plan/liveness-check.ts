/**
 * Liveness checks as data: what a plan asks for, and what a run has seen. A liveness check silences the clients and arranges a
 * state in which a correct system certainly serves. The time of the plan stands still meanwhile.
 */
import * as v from 'valibot'
import {
  type Fields,
  isObject,
  list,
  names,
  object,
  oneOf,
  type Schema,
  wholeAbove0,
} from '../../cluster/base/schema.ts'
import type { NodeId, Refusal } from '../../cluster/interfaces/operation.ts'
import { amount } from './numbers.ts'

/** The tasks of one liveness check, in order. It begins when all faults have ended. */
export type LivenessCheck = readonly Task[]

export type Task = CalmTask | FaultTask

const calmTasks = ['catch-up', 'idle', 'busy'] as const
const faultTasks = ['restart', 'followers-away', 'leader-away', 'lead', 'bare-restart'] as const
const faultOfTask: Schema<string> = oneOf(['partition', 'kill', 'pause', 'power'])

const calmTaskFields = {
  task: oneOf(calmTasks),
  /**
   * If the nodes do not report what they have applied, `catch-up` uses this fault to make each follower that may lag
   * necessary for a majority. Default: such followers are not checked.
   */
  using: v.optional(faultOfTask),
}

/**
 * - `catch-up`: after one write to a new key, every member catches up. Each node is then read.
 * - `idle`: without any request, the leader stays and every member catches up.
 * - `busy`: while the clients send their requests, the leader stays.
 */
export interface CalmTask extends Fields<typeof calmTaskFields> {}
const calmTask: Schema<CalmTask> = object(calmTaskFields)

const faultTaskFields = {
  // An unknown task comes here, so its error must list the calm ones too.
  task: v.picklist(faultTasks, `one of ${[...calmTasks, ...faultTasks].join(', ')}`),
  /** The name of the fault that takes nodes away. */
  fault: faultOfTask,
  draw: amount,
  /** At most so many nodes stay away. Default: the largest minority. */
  most: v.optional(wholeAbove0),
  /** These nodes stay away, in place of chosen ones. */
  nodes: v.optional(names),
}

/**
 * A task that makes a node matter which the last faults have hit.
 *
 * - `restart`: the node restarts.
 * - `followers-away`: the largest minority stays away, so the leader needs the node for its majority.
 * - `leader-away`: the same, but the leader is among the absent nodes.
 * - `lead`: the node gets the longest log of a majority, so that it becomes the leader.
 * - `bare-restart`: all nodes die, and only the smallest majority with the node starts again. The same follows with those
 *   that stayed down. As a first task it begins at once, before the cluster has recovered.
 */
export interface FaultTask extends Fields<typeof faultTaskFields> {}
const faultTask: Schema<FaultTask> = object(faultTaskFields)

const task: Schema<Task> = v.lazy((given) =>
  isObject(given) && calmTasks.some((name) => name === given.task) ? calmTask : faultTask,
)
export const livenessCheckSchema: Schema<LivenessCheck> = list(task)

/** The `composite` of the faults that a liveness check begins. */
export const livenessCheckName = 'examination'

export function isOfLivenessCheck({ planned }: { readonly planned: { readonly composite?: string } }): boolean {
  return planned.composite === livenessCheckName
}

interface Period {
  readonly fromUs: number
  readonly toUs: number
}

/** What one liveness check has seen. Times are those of the history. */
export interface LivenessResult extends Period {
  readonly absences: readonly Absence[]
  readonly idle?: Idleness
  /** A period without faults, in which the clients have sent requests. */
  readonly busy?: Period
  /** The system failed it, or did not recover. The main phase ended with it. */
  readonly isLast?: true
  /** From its end on, each second of the plan lasts this many seconds. Default: as before. */
  readonly pace?: number
}

/** The nodes that must serve, while the others are away. */
export interface Majority {
  readonly nodes: readonly NodeId[]
  readonly absent: readonly NodeId[]
  /** The faults that keep the others away, each with its target in words. */
  readonly faults: readonly { readonly fault: string; readonly text: string }[]
  /** The node that led when the others went away. Absent if it is unknown. */
  readonly leader?: NodeId
  /** Some of the nodes still have a link to or from an absent one. */
  readonly isPartial?: boolean
  /** The cluster was calm until then, so all nodes have the same log. */
  readonly isCalm?: boolean
}

/** One wait for a majority. It ends when a write and a read have succeeded. */
export interface Absence extends Majority, Period {
  /** Absent if no node served. */
  readonly servedBy?: NodeId
  /** A write succeeded, but no read. */
  readonly lacksOnlyReads?: true
  readonly refusals: readonly Refusal[]
  /** Why a wait in vain is no failure of the system. */
  readonly excuse?: Exemption
}

export interface Exemption {
  /** A clause. */
  readonly text: string
  /** The same absence on a calm cluster would decide it. */
  readonly needsCalm?: boolean
  /** The voters are unknown, so a stall leaves the run undecided. A sentence with the line of the definition that decides it. */
  readonly remedy?: string
}

/** A period without faults and requests. */
export interface Idleness extends Period {
  /** The nodes that had not caught up at its end, in words. */
  readonly behind: readonly string[]
  /** The names of those nodes. Absent if there are none. */
  readonly lagging?: readonly NodeId[]
  /** The node that had lost its disk when the period began. */
  readonly wiped?: NodeId
}

/** Whether the majority has served without its leader. */
export function isFailover({ absent, leader, servedBy }: Absence): boolean {
  return servedBy !== undefined && leader !== undefined && absent.includes(leader)
}

/** Whether the wait proves that the system has broken its promise of progress. */
export function hasFailed({ excuse: exemption, servedBy }: Absence): boolean {
  return servedBy === undefined && exemption === undefined
}

/** The longest failover among these waits. Without a known leader, the calm cluster has lost each of its nodes in turn. */
export function measuredFailoverUs(absences: readonly Absence[]): number | undefined {
  const blind = absences.filter(({ isCalm, leader }) => isCalm && leader === undefined)
  const served = [...absences.filter(isFailover), ...(blind.every(({ servedBy }) => servedBy) ? blind : [])]
  return served.length === 0 ? undefined : Math.max(...served.map(({ fromUs, toUs }) => toUs - fromUs))
}

type Pause = Pick<LivenessResult, 'fromUs' | 'toUs' | 'pace'>

/** Converts a time of the history to one of the plan. */
export function planTimeUs(timeUs: number, pauses: readonly Pause[] = []): number {
  const { historyUs, pace, planUs, untilUs } = stretchesOf(pauses).findLast((each) => each.historyUs <= timeUs) ?? start
  return planUs + (Math.min(timeUs, untilUs) - historyUs) / pace
}

/** Converts a time of the plan to one of the history. */
export function historyTimeUs(timeUs: number, pauses: readonly Pause[] = []): number {
  const { historyUs, pace, planUs } = stretchesOf(pauses).findLast((each) => each.planUs < timeUs) ?? start
  return historyUs + (timeUs - planUs) * pace
}

/** A time without liveness checks. It begins at `historyUs` and `planUs`, and lasts until `untilUs` of the history. */
interface Stretch {
  readonly historyUs: number
  readonly planUs: number
  readonly untilUs: number
  readonly pace: number
}

const start: Stretch = { historyUs: 0, planUs: 0, untilUs: Infinity, pace: 1 }

function stretchesOf(pauses: readonly Pause[]): Stretch[] {
  const stretches: Stretch[] = []
  let open = start
  for (const { fromUs, pace = open.pace, toUs } of pauses) {
    stretches.push({ ...open, untilUs: fromUs })
    open = { historyUs: toUs, planUs: open.planUs + (fromUs - open.historyUs) / open.pace, untilUs: Infinity, pace }
  }
  return [...stretches, open]
}
