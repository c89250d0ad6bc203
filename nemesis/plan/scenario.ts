/**
 * Scenarios as data in a plan: lists of steps that choose nodes, begin and end faults, and wait for what the system does.
 * Times are multiples of the measured failover time, so one scenario fits fast and slow systems.
 */
import type { Target } from '../../cluster/interfaces/fault-target.ts'
import type { LivenessCheck } from './liveness-check.ts'

export interface PlannedScenario {
  /** `s1`, `s2` …; unique in the plan. */
  readonly id: string
  /** What it was drawn from, such as `sleeper`. Only reports use it. */
  readonly name: string
  /** The summary of a user's scenario. Such a scenario has missed its aim if one of its steps waited in vain. */
  readonly aim?: string
  /** All faults that are still active end after the last step. */
  readonly steps: readonly Step[]
  /** The scenario has only the first of its usual steps. Only reports use it. */
  readonly isCutShort?: true
  /** Follows each play. Default: none. */
  readonly examination?: LivenessCheck
  /** The liveness check is a part of the scenario, and stays in a run without long checks. Default: false. */
  readonly keepsCheck?: true
}

/** The start of one play of a scenario, on the history's clock. */
export interface BegunScenario {
  readonly id: string
  readonly timeUs: number
}

/** The name that a step `choose` has given to some nodes, such as `old`. */
export type Label = string

interface Written {
  /** The call in a user's scenario that has written the step, such as "`held` at late.ts:12". Only reports use it. */
  readonly source?: string
}

export type Step =
  | ChooseStep
  | BeginStep
  | EndStep
  | FinishStep
  | WaitStep
  | WritesStep
  | FillStep
  | ElectionStep
  | FailoverStep
  | HeldStep
  | StruckStep
  | ReadyStep
  | ClientsStep
  | CueStep

export interface ChooseStep extends Written {
  readonly step: 'choose'
  readonly as: Label
  /** `leader`: the leader, and followers if `count` is above 1. */
  readonly role: 'leader' | 'follower'
  readonly count: number
  /** Nodes that are not chosen. */
  readonly outside: readonly Label[]
  /** For the leader: no node is chosen if one of `outside` leads. Default: another node is chosen. */
  readonly mayBeEmpty?: true
  readonly draw: number
}

export interface BeginStep extends Written {
  readonly step: 'begin'
  /** The name by which a step `end` refers to the fault. */
  readonly as: string
  readonly fault: string
  readonly target: Target
  /** The nodes to hit, in place of those that the target would choose. For `membership`: the node that gets the requests. */
  readonly on?: Label
  /** For a partition: the nodes from which those of `on` are cut off. Default: all others. For `hold`: the receivers. For `membership`: the nodes to remove or add. */
  readonly from?: Label
}

export interface EndStep extends Written {
  readonly step: 'end'
  readonly fault: string
}

/** Waits until a change of members is complete, but at most `failovers`, and then ends its fault. */
export interface FinishStep extends Written {
  readonly step: 'finish'
  readonly fault: string
  readonly failovers: number
}

export interface WaitStep extends Written {
  readonly step: 'wait'
  readonly failovers: number
  readonly atLeastMs?: number
}

/** Waits until the nodes have acknowledged `count` writes, but at most `failovers`. */
export interface WritesStep extends Written {
  readonly step: 'writes'
  readonly count: number
  readonly outside: readonly Label[]
  readonly failovers: number
}

/** Writes at the leader until the nodes have acknowledged `count` writes. If they stop acknowledging, the scenario ends. */
export interface FillStep extends Written {
  readonly step: 'fill'
  readonly count: number
  /** A disk fault. The writes stop as soon as it has struck a call. */
  readonly fault?: string
  /** The writes stop as soon as one of these nodes has reported a snapshot since the latest fault began. */
  readonly snapshotOf?: Label
  /**
   * If all `count` writes pass without that call or that snapshot, the scenario ends. Default: it goes on. A `fault` that has
   * struck before this step has met another file, so the scenario misses its aim.
   */
  readonly needsSnapshot?: true
  /** The writes that are sent at once. Default: 25, or 5 with a `fault`. */
  readonly burst?: number
  readonly outside: readonly Label[]
}

/** Waits until a node outside says that it leads, but at most `failovers`. */
export interface ElectionStep extends Written {
  readonly step: 'election'
  readonly outside: readonly Label[]
  readonly failovers: number
  /** A later step waits for the same, so a timeout is no wait in vain. Default: false. */
  readonly mayTimeOut?: true
}

/**
 * Waits until the nodes acknowledge a write without the old leader, and measures how long that takes. If they do not, the scenario ends.
 * This wait and the two above last at most one failover if the nodes are no majority of the current voters.
 */
export interface FailoverStep extends Written {
  readonly step: 'failover'
  readonly outside: readonly Label[]
  /** Sends writes meanwhile, as the ordinary clients may all be waiting for the old leader. Default: it only waits. */
  readonly sendsWrites?: true
}

/** Waits until a hold has caught a message, but at most `failovers`. */
export interface HeldStep extends Written {
  readonly step: 'held'
  readonly fault: string
  readonly failovers: number
  /** See `ElectionStep`. */
  readonly mayTimeOut?: true
}

/**
 * Names the node at which a fault has struck its failpoint. The steps since the begin of that fault only lead there, so the
 * strike skips those that are left. Without a strike, the scenario ends here. The last one of a plan first plays them
 * once more for the most similar call that a node has made, as an edit may have moved it.
 */
export interface StruckStep extends Written {
  readonly step: 'struck'
  readonly fault: string
  readonly as: Label
}

/** Waits until those of the nodes that have died are ready again, but at most `failovers`. */
export interface ReadyStep extends Written {
  readonly step: 'ready'
  readonly on: Label
  readonly failovers: number
}

/** After `silence`, the ordinary clients begin no operation until `resume`, or until the scenario ends. */
export interface ClientsStep extends Written {
  readonly step: 'silence' | 'resume'
}

/**
 * Sends `count` writes at once to each node, or a read of the key that was written last. It waits for no response. If the
 * workload has no such operations, the ordinary clients are never silenced.
 */
export type CueStep = WriteStep | ReadStep

interface WriteStep extends Written {
  readonly step: 'write'
  readonly on: Label
  readonly count: number
  readonly timeoutMs?: number
  /** Each write has another key, so that it hides no loss of the one before it. Default: they share few keys. */
  readonly isBulk?: true
}

interface ReadStep extends Written {
  readonly step: 'read'
  /** The number of keys to read, beginning with the one that was written last. Default: 1. */
  readonly keys?: number
  readonly on: Label
}

export interface Scenarios {
  /** The failover time until one has been measured. */
  readonly failoverMs: number
  /** A failover that the run of a reproducer has measured. Unlike `failoverMs`, it sets no limit of a liveness check. */
  readonly measuredFailoverMs?: number
  /** Time without faults after each scenario. Default: until the system has acknowledged some writes. */
  readonly calmMs?: number
  /** The next scenario begins when the system has acknowledged this many writes. Default: 15. */
  readonly healthyWrites?: number
  /** The scenarios run one after the other, and start over until the main phase ends. */
  readonly list: readonly PlannedScenario[]
  /** The scenarios do not start over. Default: false. */
  readonly playsOnce?: true
  /** With `playsOnce`: the main phase ends with the last one, and the plan's duration is only an estimate. Default: false. */
  readonly endsMain?: true
}

/** A step that waits for something that the system may never do. */
export type AwaitingStep =
  FinishStep | HeldStep | StruckStep | ReadyStep | ElectionStep | WritesStep | FailoverStep | FillStep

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
