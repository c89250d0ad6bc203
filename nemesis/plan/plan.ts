/**
 * The plan, and the evidence for each of its faults: versioned plain data. A plan fully describes a run, on real
 * processes or in simulation.
 */

import * as v from 'valibot'
import {
  type Fields,
  isObject,
  list,
  names,
  object,
  oneOf,
  record,
  type Schema,
  unchecked,
  wholeAbove0,
} from '../../cluster/base/schema.ts'
import type { Options, Scalar } from '../../cluster/base/settings.ts'
import { type ResolvedTarget, targetSchema } from '../../cluster/interfaces/fault-target.ts'
import type { Refusal } from '../../cluster/interfaces/operation.ts'
import { type AcceptedPayloads, acceptedPayloadsSchema } from '../../cluster/interfaces/payloads.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'
import { worldSchema } from '../../cluster/interfaces/world.ts'
import { askedKinds } from '../../workloads/payloads/payload.ts'
import { type EndPolicy, endSchema } from './end-policy.ts'
import { type LivenessCheck, livenessCheckSchema, type Task } from './liveness-check.ts'
import { amount, countAbove0, share, time, timeAbove0, timeFrom0 } from './numbers.ts'
import { scenariosSchema } from './scenario.ts'

export type { ResolvedTarget }

export const planVersion = 2

/** Begins each seed of the planner. Raise it when a change alters what seeds draw, at most once for each release. */
export const seedPrefix = 'v6-'

/** The events that a fault can wait for. A compare-and-set that did not match does not count as an acknowledged write. */
const triggerEvents = ['leader-elected', 'write-acknowledged', 'snapshot-taken'] as const
export type TriggerEvent = (typeof triggerEvents)[number]

const eventFields = {
  on: oneOf(triggerEvents),
  /** Events before this time of the main phase are ignored. */
  notBeforeMs: time,
  /** Wait for the nth such event, counted from 1. Default: 1. */
  nth: v.optional(wholeAbove0),
  afterMs: time,
}

interface AfterEvent extends Fields<typeof eventFields> {}

/** When a fault begins: at a time of the main phase, or `afterMs` after an event. */
export type Trigger = { readonly atMs: number } | AfterEvent

const atTime = object({ atMs: v.number() }, 'an object with atMs, or with on, notBeforeMs and afterMs')
const afterEvent = object(eventFields)
const trigger: Schema<Trigger> = v.lazy((begin) =>
  isObject(begin) && 'on' in begin && typeof begin.atMs !== 'number' ? afterEvent : atTime,
)

const faultFields = {
  /** `f1`, `f2` …; unique in the plan. Faults that belong together are `f3.1`, `f3.2` … */
  id: v.string(),
  /** The name of the scenario or group that the fault is a part of. */
  composite: v.optional(unchecked<string>()),
  /** The name of a built-in fault, or of one of the user's. */
  fault: v.string(),
  target: targetSchema,
  /** Duration of the fault. Faults may overlap. */
  forMs: timeFrom0,
  begin: trigger,
  /** Follows as soon as it and all overlapping faults have ended. Default: none. */
  examination: v.optional(livenessCheckSchema),
}

export interface PlannedFault extends Fields<typeof faultFields> {}
const plannedFault: Schema<PlannedFault> = object(faultFields)

export const openSettings = ['nodes', 'workload', 'clients'] as const
export type OpenSetting = (typeof openSettings)[number]

const retriesFields = {
  /** The clients retry in sessions, which expire after this many log entries. Default: they send each op once. */
  sessionTtl: v.optional(countAbove0),
  /** The share of acknowledged writes that are sent again with the same ids, as all indeterminate ones then are. Default: none. */
  repeatShare: v.optional(share),
  /** Clients send most requests to the leader instead of a node that has refused their last one. Default: false. */
  prefersLeader: v.optional(v.boolean()),
}

/** How the clients go on after a request: where they send the next one, and whether they send it again. */
export interface Retries extends Fields<typeof retriesFields> {}
const retries: Schema<Retries> = object(retriesFields)

const planningFields = {
  /** The seed has chosen the kinds of faults, and not the user. The run then does not depend on each having an effect. */
  hasDrawnFaults: v.optional(v.boolean()),
  /** The settings that the user left to the seed in such a plan. `verify` keeps all others. Default: none. */
  openSettings: v.optional(list(v.picklist(openSettings))),
  /** The faults that the user has ruled out with `--without`. `verify` does not add them. Default: none. */
  without: v.optional(list(v.string())),
  /** The default faults that are not in the plan because the system does not support them, with the reasons. */
  leftOut: v.optional(unchecked<Readonly<Record<string, string>>>()),
}

/** What the user has left to the planner, and what it could not draw. */
export interface Planning extends Fields<typeof planningFields> {}
const planning: Schema<Planning> = object(planningFields)

/** The system or the workload checks them. */
const options: Schema<Options> = record(unchecked<Scalar>())

const systemFields = {
  name: v.string(),
  nodes: v.number(),
  /** Their names. Default: `n1`, `n2` … */
  names: v.optional(names),
  /** The number in the default name of the first node. Default: 1. */
  firstNumber: v.optional(amount),
  /** All options of the system. */
  options,
  /** The name of a known bug that the nodes have. */
  bug: v.optional(v.string()),
}

export interface PlannedSystem extends Fields<typeof systemFields> {}
const plannedSystem: Schema<PlannedSystem> = object(systemFields)

const workloadFields = {
  name: v.string(),
  options,
  /** The workload is code of the user, even if a built-in workload has the same name. Default: false. */
  isOwn: v.optional(v.boolean()),
}

export interface PlannedWorkload extends Fields<typeof workloadFields> {}
const plannedWorkload: Schema<PlannedWorkload> = object(workloadFields)

const planFields = {
  plan: v.literal(planVersion, `a version up to ${planVersion}`),
  seed: v.string(),
  system: plannedSystem,
  /** Begins the names of its findings. Default: the name of the system, without directory and extension. */
  label: v.optional(v.string()),
  workload: plannedWorkload,
  /** What the store has taken of the workload's payloads. A run that needs it and lacks it begins with the probe. */
  acceptedPayloads: v.optional(acceptedPayloadsSchema),
  /** The budget for the large payloads that scenarios write. Default: 6 MB. */
  backlogBytes: v.optional(amount),
  clients: wholeAbove0,
  /** Length of the main phase. */
  durationMs: timeAbove0,
  /** An op without an answer after this time is indeterminate. */
  opTimeoutMs: timeAbove0,
  /** Every third client waits this long for its writes in the main phase, so that it sees late responses. Default: none does. */
  patienceMs: v.optional(timeAbove0),
  /** The share of acknowledged writes that an extra client reads at once, at another node. Default: none. */
  readBackShare: v.optional(share),
  retries: v.optional(retries),
  /** The share of requests that must succeed, from 0 to 1. Default: failed requests are no finding. */
  availability: v.optional(share),
  /** A system that has not recovered this long after the last heal counts as stuck. */
  recoveryMs: timeAbove0,
  end: v.optional(endSchema),
  /** Takes place on the calm cluster, before the first fault. Default: none. */
  examination: v.optional(livenessCheckSchema),
  /** The faults that begin at fixed times or events. */
  faults: list(plannedFault),
  /** Faults that react to the system. */
  scenarios: v.optional(scenariosSchema),
  planning: v.optional(planning),
  /** The parts that a program passed to `run` as objects. Only such a call can run the plan again. */
  inline: v.optional(list(oneOf(['system', 'workload', 'faults']))),
  /**
   * After the final ops, kill each leader in turn and read every key from the next one. This finds wrong data on nodes
   * that did not lead during the final ops.
   */
  sweep: v.optional(v.boolean()),
  /**
   * Rotates the list of nodes by this offset before faults choose their targets. If it is present, each try of a reproducer
   * gets a random offset, so the faults do not always hit the same node. Default: no rotation.
   */
  rotation: v.optional(v.pipe(v.number(), v.integer(), v.minValue(0))),
  /** Liveness checks wait this much longer than usual after they begin or end a fault. Default: 0. */
  examinationDelayMs: v.optional(v.pipe(v.number(), v.minValue(0))),
  /** Whether the messages between the nodes are audited. Default: as the system says. */
  isAudited: v.optional(v.boolean()),
  /** Settings of the simulation; ignored on real processes. */
  world: v.optional(worldSchema),
}

export interface Plan extends Fields<typeof planFields> {}
export const planSchema: Schema<Plan> = object(planFields)

/** The tasks of all its liveness checks. */
export function tasksOf(plan: Plan): Task[] {
  return [plan, ...plan.faults, ...(plan.scenarios?.list ?? [])].flatMap((each) => each.examination ?? [])
}

/** All faults that a plan may begin, also those of its scenarios and liveness checks. */
export function faultsOf(plan: Plan): readonly Pick<PlannedFault, 'fault' | 'target'>[] {
  const { faults, scenarios } = plan
  const steps = (scenarios?.list ?? []).flatMap((scenario) => scenario.steps)
  return [
    ...faults,
    ...steps.filter((step) => step.step === 'begin'),
    ...tasksOf(plan).flatMap((task) =>
      'fault' in task ? { fault: task.fault, target: { pick: 'these', draw: task.draw } } : [],
    ),
  ]
}

/** The liveness check of the calm cluster, and its latest time. The clients first work for a second, if the plan has room. */
export function openingOf({
  durationMs,
  examination: livenessCheck,
  faults,
}: Plan): { livenessCheck: LivenessCheck; atMs: number } | undefined {
  const timesMs = faults.flatMap(({ begin }) => ('atMs' in begin ? begin.atMs : begin.notBeforeMs))
  return livenessCheck && { livenessCheck, atMs: Math.min(1000, durationMs / 2, ...timesMs) }
}

/** The payloads that the clients write. `undefined` if they write numbers. */
export function payloadsOf({ acceptedPayloads, workload }: Plan): Omit<AcceptedPayloads, 'refused'> | undefined {
  const kinds = askedKinds(workload).filter((kind) => acceptedPayloads?.kinds.includes(kind))
  if (acceptedPayloads === undefined || !kinds.includes('letters')) return undefined
  const fatal = acceptedPayloads.fatal?.filter(({ kind }) => kinds.includes(kind)) ?? []
  return { kinds, bytes: acceptedPayloads.bytes, ...(fatal.length > 0 && { fatal }) }
}

/** Sets the workload's option `payloads`. */
export function withPayloads(plan: Plan, payloads: string): Plan {
  return { ...plan, workload: { ...plan.workload, options: { ...plan.workload.options, payloads } } }
}

/** New values for some fields of a group. `undefined` removes a field. */
type Changes<Group> = { readonly [Field in keyof Group]?: Group[Field] | undefined }

export function withEnd(plan: Plan, changes: Changes<EndPolicy>): Plan {
  return withGroup(plan, 'end', changes)
}

export function withRetries(plan: Plan, changes: Changes<Retries>): Plan {
  return withGroup(plan, 'retries', changes)
}

export function withPlanning(plan: Plan, changes: Changes<Planning>): Plan {
  return withGroup(plan, 'planning', changes)
}

/** An empty group is left out, so that plans with the same meaning are equal. */
function withGroup(plan: Plan, name: 'end' | 'retries' | 'planning', changes: object): Plan {
  const { [name]: before, ...others } = plan
  const fields = Object.entries({ ...before, ...changes }).filter(([, value]) => value !== undefined)
  return fields.length === 0 ? others : { ...plan, [name]: Object.fromEntries(fields) }
}

export function nodeNames(system: Pick<Plan['system'], 'names' | 'nodes' | 'firstNumber'>): readonly NodeId[] {
  const { nodes, firstNumber = 1 } = system
  return system.names ?? Array.from({ length: nodes }, (_none, at) => `n${firstNumber + at}`)
}

/** What became of a planned fault. */
export interface FaultEvidence {
  readonly planned: PlannedFault
  /** On the history's clock; absent if the fault never began. A command counts when it has finished. */
  readonly beganUs?: number
  readonly endedUs?: number
  readonly resolved?: ResolvedTarget
  /** The fault has code of a user or a definition, so the events of the system do not show it. */
  readonly isOwn?: true
  /** The proof that the fault hit the system; absent if there is no proof. To count faults, use `tookEffect`. */
  readonly effect?: string
  /** What a power cut removed from the files of its nodes. Absent if the runtime does not count that. */
  readonly loss?: PowerCutLoss
  /**
   * The nodes of a power cut had never changed a file in their directories while they served, and the definition does not say
   * that they keep their state in memory. The cut has tested no more than a kill, so it counts as having had no effect.
   */
  readonly hasNoData?: true
  /**
   * Its scenario ended early, because a step `fill` did not get its writes acknowledged, or saw no snapshot. `aim`: it went on,
   * but the disk fault that waited for a snapshot struck before that step, or never.
   */
  readonly lacks?: 'writes' | 'snapshot' | 'aim'
  /** The indexes of the steps of its scenario that waited in vain. Absent if there were none. */
  readonly vainSteps?: readonly number[]
  /** The distinct steps of disk work that `disk-step` has seen, and those at which a node died. */
  readonly diskSteps?: { readonly seen: readonly string[]; readonly hit: readonly string[] }
  /** The node exited after the fault had failed or stalled the call at its failpoint. */
  readonly hasExited?: true
  /** No node reached the failpoint of the plan, so the fault has struck the similar one that `resolved` names. */
  readonly hasMoved?: true
  /** What shows that the fault did not happen, although its commands succeeded. */
  readonly refuted?: string
  /** Why it is not known whether the fault happened: its commands showed no effect, or an attempt of its code failed. */
  readonly unconfirmed?: string
  /** Its code does something that the simulation lacks, so the run did without it. */
  readonly isUnsimulated?: true
  /** How its code threw or hung. It may have left any damage, so the run cannot blame the system. */
  readonly mistake?: string
  /** Why the fault never began, for example because the system has no such control or its trigger never came. */
  readonly skipped?: string
}

/** Whether the run ended during this fault. The proof of an effect often comes only with the end of a fault. */
export function isStillActive({ beganUs, endedUs }: FaultEvidence): boolean {
  return beganUs !== undefined && endedUs === undefined
}

/** Whether the fault has tested what its kind is meant to test. */
export function tookEffect({ effect, hasNoData }: FaultEvidence): boolean {
  return effect !== undefined && !hasNoData
}

/** The kinds of those faults that took effect, sorted. */
export function effectiveKinds(evidence: readonly FaultEvidence[]): string[] {
  return [...new Set(evidence.filter(tookEffect).map(({ planned }) => planned.fault))].sort()
}

export interface PowerCutLoss {
  readonly bytes: number
  /** Whether the power cut left some files unchanged, because it could not tell which of their data was synced. */
  readonly hasSparedFiles: boolean
}

/** How the system recovered after the last heal. Times are in ms since the heal, and absent if it did not recover. */
export interface Recovery {
  /** When a write and a read had succeeded. A read suffices if the run has never written. */
  readonly servedMs?: number
  /** The clients sent too few writes after the heal to show whether the system accepts one, so a read had to suffice. */
  readonly isWriteUntested?: true
  /** When every node had applied all entries that were committed at `servedMs`. */
  readonly caughtUpMs?: number
  /** The nodes that had not caught up within `boundMs`, each with its last status. */
  readonly behind: readonly string[]
  /** The names of those nodes. Absent if there are none. */
  readonly lagging?: readonly NodeId[]
  /** The time that the system was given. After a failure, it includes the wait of a liveness check that gave up. */
  readonly boundMs: number
  /** The time until the final reads and all nodes had responded. Absent unless it exceeded the plan's `recoveryMs`. */
  readonly slowReadsMs?: number
  /** The nodes that were not back from their faults within `boundMs`. Absent if all were. */
  readonly absent?: {
    readonly nodes: readonly NodeId[]
    /** Commands of the definition had to bring them back, so the system may not be to blame. */
    readonly isByCommand: boolean
  }
  /** Absent if no node of a black box has stopped responding. */
  readonly hung?: HungNodes
  /** The nodes that let every request time out for `forMs`, so that later waits did not go on for them. Absent if none did. */
  readonly silent?: {
    readonly nodes: readonly NodeId[]
    readonly forMs: number
    /** An earlier run of the campaign has waited for such a node, so they did not get a whole limit. */
    readonly isHangKnown?: true
  }
  /** The nodes that count as working only because of an error that may or may not be a response. Absent if none does. */
  readonly unclear?: readonly UnclearError[]
  /** The clients' operations that succeeded after the heal although the check failed. Absent if there were none. */
  readonly stillServed?: {
    readonly nodes: readonly NodeId[]
    readonly functions: readonly string[]
    /** The nodes at which none succeeded. Absent if they are unknown. */
    readonly others?: readonly NodeId[]
  }
}

export interface UnclearError extends Refusal {
  /** No node gave this error before the first fault. */
  readonly isNew: boolean
}

/** Nodes that had responded earlier in the run, and failed all requests after the final reads. */
export interface HungNodes {
  readonly nodes: readonly NodeId[]
  readonly forMs: number
  /** The run does not show that healthy followers of this system respond. */
  readonly mayBeNormal: boolean
  /** The nodes whose last error was no timeout. Absent if there were none. */
  readonly refusals?: readonly Refusal[]
}
