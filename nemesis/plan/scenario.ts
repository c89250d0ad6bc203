/**
 * Scenarios as data in a plan: lists of steps that choose nodes, begin and end faults, and wait for what the system does.
 * Times are multiples of the measured failover time, so one scenario fits fast and slow systems.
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
import { targetSchema } from '../../cluster/interfaces/fault-target.ts'
import { livenessCheckSchema } from './liveness-check.ts'
import { amount, amountAbove0, countAbove0, timeAbove0 } from './numbers.ts'

/** The start of one play of a scenario, on the history's clock. */
export interface BegunScenario {
  readonly id: string
  readonly timeUs: number
}

/** The name that a step `choose` has given to some nodes, such as `old`. */
export type Label = string

const commonFields = {
  /** The call in a user's scenario that has written the step, such as "`held` at late.ts:12". Only reports use it. */
  source: v.optional(v.string()),
}

/** The fields of each step, by the name in its field `step`. */
const stepFields = {
  choose: {
    as: v.string(),
    /** `leader`: the leader, and followers if `count` is above 1. */
    role: oneOf(['leader', 'follower']),
    count: amount,
    /** Nodes that are not chosen. */
    outside: names,
    /** For the leader: no node is chosen if one of `outside` leads. Default: another node is chosen. */
    mayBeEmpty: v.optional(v.literal(true)),
    draw: amount,
  },
  begin: {
    /** The name by which a step `end` refers to the fault. */
    as: v.string(),
    fault: v.string(),
    target: targetSchema,
    /** The nodes to hit, in place of those that the target would choose. For `membership`: the node that gets the requests. */
    on: v.optional(v.string()),
    /** For a partition: the nodes from which those of `on` are cut off. Default: all others. For `hold`: the receivers. For `membership`: the nodes to remove or add. */
    from: v.optional(v.string()),
  },
  end: { fault: v.string() },
  /** Waits until a change of members is complete, but at most `failovers`, and then ends its fault. */
  finish: { fault: v.string(), failovers: amount },
  wait: { failovers: amount, atLeastMs: v.optional(amount) },
  /** Waits until the nodes have acknowledged `count` writes, but at most `failovers`. */
  writes: { count: amount, outside: names, failovers: amount },
  /** Writes at the leader until the nodes have acknowledged `count` writes. If they stop acknowledging, the scenario ends. */
  fill: {
    count: countAbove0,
    outside: names,
    /** A disk fault. The writes stop as soon as it has struck a call. */
    fault: v.optional(v.string()),
    /** The writes stop as soon as one of these nodes has reported a snapshot since the latest fault began. */
    snapshotOf: v.optional(v.string()),
    /**
     * If all `count` writes pass without that call or that snapshot, the scenario ends. Default: it goes on. A `fault` that has
     * struck before this step has met another file, so the scenario misses its aim.
     */
    needsSnapshot: v.optional(v.literal(true)),
    /** The writes that are sent at once. Default: 25, or 5 with a `fault`. */
    burst: v.optional(countAbove0),
  },
  /** Waits until a node outside says that it leads, but at most `failovers`. */
  election: {
    outside: names,
    failovers: amount,
    /** A later step waits for the same, so a timeout is no wait in vain. Default: false. */
    mayTimeOut: v.optional(v.literal(true)),
  },
  /**
   * Waits until the nodes acknowledge a write without the old leader, and measures how long that takes. If they do not, the scenario ends.
   * This wait and the two above last at most one failover if the nodes are no majority of the current voters.
   */
  failover: {
    outside: names,
    /** Sends writes meanwhile, as the ordinary clients may all be waiting for the old leader. Default: it only waits. */
    sendsWrites: v.optional(v.literal(true)),
  },
  /** Waits until a hold has caught a message, but at most `failovers`. */
  held: {
    fault: v.string(),
    failovers: amount,
    /** See `election`. */
    mayTimeOut: v.optional(v.literal(true)),
  },
  /**
   * Names the node at which a fault has struck its failpoint. The steps since the begin of that fault only lead there, so the
   * strike skips those that are left. Without a strike, the scenario ends here. The last one of a plan first plays them
   * once more for the most similar call that a node has made, as an edit may have moved it.
   */
  struck: { fault: v.string(), as: v.string() },
  /** Waits until those of the nodes that have died are ready again, but at most `failovers`. */
  ready: { on: v.string(), failovers: amount },
  /** After `silence`, the ordinary clients begin no operation until `resume`, or until the scenario ends. */
  silence: {},
  resume: {},
  write: {
    on: v.string(),
    count: countAbove0,
    timeoutMs: v.optional(timeAbove0),
    /** Each write has another key, so that it hides no loss of the one before it. Default: they share few keys. */
    isBulk: v.optional(v.literal(true)),
  },
  read: {
    on: v.string(),
    /** The number of keys to read, beginning with the one that was written last. Default: 1. */
    keys: v.optional(wholeAbove0),
  },
}

type StepName = keyof typeof stepFields

type StepOf<Name extends StepName> = {
  [Each in Name]: { readonly step: Each } & Fields<typeof commonFields> & Fields<(typeof stepFields)[Each]>
}[Name]

export type Step = StepOf<StepName>
export type ChooseStep = StepOf<'choose'>
export type BeginStep = StepOf<'begin'>
export type FinishStep = StepOf<'finish'>
export type WritesStep = StepOf<'writes'>
export type FillStep = StepOf<'fill'>
export type ElectionStep = StepOf<'election'>
export type FailoverStep = StepOf<'failover'>
export type HeldStep = StepOf<'held'>
export type StruckStep = StepOf<'struck'>
export type ClientsStep = StepOf<'silence' | 'resume'>
/**
 * Sends `count` writes at once to each node, or a read of the key that was written last. It waits for no response. If the
 * workload has no such operations, the ordinary clients are never silenced.
 */
export type CueStep = StepOf<'write' | 'read'>

export const stepSchema: Schema<Step> = v.lazy((given) => {
  const [, fields] = Object.entries(stepFields).find(([name]) => isObject(given) && given.step === name) ?? []
  const schema: v.GenericSchema = object({ step: oneOf(Object.keys(stepFields)), ...commonFields, ...fields })
  return schema as Schema<Step>
})

const scenarioFields = {
  /** `s1`, `s2` …; unique in the plan. */
  id: v.string(),
  /** What it was drawn from, such as `sleeper`. Only reports use it. */
  name: v.string(),
  /** The summary of a user's scenario. Such a scenario has missed its aim if one of its steps waited in vain. */
  aim: v.optional(v.string()),
  /** All faults that are still active end after the last step. */
  steps: list(stepSchema),
  /** The liveness check is a part of the scenario, and stays in a run without long checks. Default: false. */
  keepsCheck: v.optional(v.literal(true)),
  /** The scenario has only the first of its usual steps. Only reports use it. */
  isCutShort: v.optional(v.literal(true)),
  /** Follows each play. Default: none. */
  examination: v.optional(livenessCheckSchema),
}

export interface PlannedScenario extends Fields<typeof scenarioFields> {}
const scenario: Schema<PlannedScenario> = object(scenarioFields)

const scenariosFields = {
  /** The failover time until one has been measured. */
  failoverMs: amountAbove0,
  /** A failover that the run of a reproducer has measured. Unlike `failoverMs`, it sets no limit of a liveness check. */
  measuredFailoverMs: v.optional(amountAbove0),
  /** Time without faults after each scenario. Default: until the system has acknowledged some writes. */
  calmMs: v.optional(amount),
  /** The scenarios do not start over. Default: false. */
  playsOnce: v.optional(v.literal(true)),
  /** With `playsOnce`: the main phase ends with the last one, and the plan's duration is only an estimate. Default: false. */
  endsMain: v.optional(v.literal(true)),
  /** The next scenario begins when the system has acknowledged this many writes. Default: 15. */
  healthyWrites: v.optional(wholeAbove0),
  /** The scenarios run one after the other, and start over until the main phase ends. */
  list: list(scenario),
}

export interface Scenarios extends Fields<typeof scenariosFields> {}
export const scenariosSchema: Schema<Scenarios> = object(scenariosFields)

/** A step that waits for something that the system may never do. */
export type AwaitingStep = StepOf<'finish' | 'held' | 'struck' | 'ready' | 'election' | 'writes' | 'failover' | 'fill'>

export function isAwaiting(step: Step): step is AwaitingStep {
  return ['finish', 'held', 'struck', 'ready', 'election', 'writes', 'failover', 'fill'].includes(step.step)
}

/** The chosen nodes that a step refers to. */
export function labelsOf(step: Step): readonly Label[] {
  if (step.step === 'begin') return [step.on, step.from].filter((label) => label !== undefined)
  if ('on' in step) return [step.on]
  if (step.step === 'fill' && step.snapshotOf !== undefined) return [step.snapshotOf, ...step.outside]
  return 'outside' in step ? step.outside : []
}
