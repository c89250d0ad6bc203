/**
 * A runtime is one way to run the nodes of a system: as processes, as a cluster that already runs, or in simulation. It
 * creates the system, and says which controls it has. `controller/tests/conformance/runtime.suite.ts` tests this contract.
 */

import type { Clock } from '../base/clock.ts'
import type { Random } from '../base/random.ts'
import type { Options, Scalar } from '../base/settings.ts'
import { type Control, controlIn, type Fault, type Need } from './fault.ts'
import type { CoveredFile } from './functions.ts'
import type { Act, Callback, SourceLine, Stacks } from './stacks.ts'
import type { NodeId, NodeMessage, System } from './system.ts'
import type { NodeTape } from './tape.ts'
import type { Wire } from './wire.ts'
import type { WorkloadSpec } from './workload-spec.ts'
import type { World } from './world.ts'

/** Whether a run takes real or simulated time. */
export type Mode = 'real' | 'sim'

export interface Runtime {
  /** The controls that it implements. It refuses each fault that needs another one. */
  readonly controls: readonly Control[]
  /** Why one of them does not work for this cluster or on this machine. It may also say why it lacks a control. */
  reasons?(cluster: ClusterSettings): Reasons
}

export interface ClusterSettings {
  readonly nodes: number
  readonly options: Options
}

/** A runtime in real time. */
export interface RealRuntime extends Runtime {
  /** False for a cluster that already runs. Its faults outlive the tester, so they must be commands that can be undone. */
  readonly startsNodes: boolean
  /** Its clusters are known to share no state, so several run at once without `--jobs`. Default: false. */
  readonly isParallel?: boolean
  /** A path at which each node reports its state over HTTP. */
  readonly statusPath?: string
  /** Describes what a run will do to the nodes. The user must agree to it first. Default faults: those of the definition. */
  consent?(options: Options, faults?: readonly Fault[]): string
  /** Describes how the nodes are connected in a run that uses these controls. Absent if there is only one way. */
  network?(usedControls: readonly Control[], recordsMessages?: boolean): string
  /**
   * Checks whether the system can run on this machine, and throws a `DefinitionError` if not. Returns the version of its
   * program, unless that is part of faultline.
   */
  prepare?(cluster: ClusterSettings): string | undefined
  /** Creates the system, but does not start it. */
  create(setup: RealSetup): System | Promise<System>
}

/** A runtime in virtual time. Equal setups must give equal runs. */
export interface SimulatedRuntime extends Runtime {
  /** The runtime runs faults with code, as far as that only sends requests. Default: false. */
  readonly runsCode?: boolean
  /** The runtime only imitates the real runtime, to measure faultline itself. Nightly campaigns leave it out. Default: false. */
  readonly isImitation?: boolean
  /** What campaigns draw instead of the system's `defaults` and `vary`. Simulated runs can afford extreme settings. */
  readonly search?: SearchRanges
  /** The rates per client that varied runs draw, if there is no `search`. Default: those of real processes. */
  readonly rates?: readonly number[]
  /** Draws the world of a varied run, if there is no `search`. */
  drawWorld?(random: Random): World
  /** Present if the runtime changes Node.js itself. `create` then works only in a process that was started for it. */
  readonly isolation?: {
    /** The flags of Node.js for that process. */
    readonly flags: readonly string[]
    /** Throws `SimulationRefused` if it is clear without a run that the nodes cannot be simulated. */
    check(cluster: ClusterSettings): void
    /** Returns a reason if the simulation also fails with its own program, in the languages of these nodes. */
    selfTest(cluster: ClusterSettings, signal?: AbortSignal): Promise<Refusal | undefined>
  }
  /** Creates the simulation, but does not start its system. */
  create(setup: SimulatedSetup): Simulation | Promise<Simulation>
}

/** Why a system cannot be simulated. It is plain data, so that it can pass between processes. */
export interface Refusal {
  /** The reason, as a clause. */
  readonly why: string
  /** An instruction that removes the obstacle, if one is known. */
  readonly remedy?: string | undefined
  /** The obstacle is the operating system or Node.js, and not the program. */
  readonly isOfPlatform?: true
  /** The reason is an error of the setup, which real processes may have too. */
  readonly isOfSetup?: boolean
  /** Describes a failure that the run had shown before its repetition was refused. A clause. */
  readonly unrepeatedFailure?: string | undefined
}

/** A program does something that cannot be simulated. Its message says what, as a clause. This is never a finding. */
export class SimulationRefused extends Error {
  readonly refusal: Refusal

  constructor(why: string, facts: Omit<Refusal, 'why'> = {}) {
    super(why)
    this.refusal = { ...facts, why }
  }
}

export interface Setup {
  readonly nodes: readonly NodeId[]
  /** With the name of a known bug in `bug`, if the nodes have one. */
  readonly options: Options
  readonly seed: string
  /** Says what the operations of a definition return. */
  readonly workload: WorkloadSpec
  /** The controls that the planned faults use. Some of them require the nodes to be started differently. Default: none. */
  readonly usedControls?: readonly Control[]
  /** The timeout of the plan's operations, which the trial before the run allows too. */
  readonly opTimeoutMs?: number | undefined
  /** Present if the clients use sessions and retry. */
  readonly sessions?: SessionSettings | undefined
  /** The clients may write large strings. Default: false. */
  readonly hasPayloads?: boolean
}

/** Even a fast system may miss a shorter timeout, so no check of the recovery relies on one. Campaigns draw longer ones. */
export const tinyTimeoutMs = 100

/** The settings of clients that retry in sessions. */
export interface SessionSettings {
  /** The number of log entries after which an idle session expires. */
  readonly ttl: number
  /** The timeout of a whole op in the plan. A first attempt gets a part of it. */
  readonly opTimeoutMs: number
}

export interface RealSetup extends Setup {
  /** Each node keeps its data in a sub-directory of it. */
  readonly directory: string
  readonly logDirectory: string
  readonly clock: Clock
  /** Receives the traffic between the nodes, if the runtime records it. The last call comes before the system has stopped. */
  readonly wire?: Wire | undefined
  /** Records also where that costs extra, unless the definition forbids it. Default: false. */
  readonly recordsMessages?: boolean
  /** Gets the first refusals of the trial, while it still waits for an election. */
  readonly onRefusal?: ((text: string) => void) | undefined
}

export interface SimulatedSetup extends Setup, Observers {
  readonly world: Omit<World, 'seed' | 'branches'>
  /** The source of all random decisions. Default: the stream of the seed. */
  readonly random?: Random | undefined
  /** Length of the main phase. */
  readonly durationMs: number
  /** Without it, only a node's death shows that it has exceeded the budget of work, and an endless loop is refused. */
  readonly ending?: EarlyEnding | undefined
}

/** How a simulation of the user's programs ends before its plan does. */
export interface EarlyEnding {
  /** The cutoff of an earlier run, which this one repeats. */
  readonly cutoff?: Cutoff | undefined
  /** Called now and then between events. If it returns true, the run is interrupted. */
  readonly isStallCostly?: () => boolean
  /** The run must end at once, because the tester was interrupted. */
  onInterrupt(): void
  /** The run has ended within a callback that does not return. This function must hand over the result and end the process. */
  onAbandoned(end: { readonly steps: number; readonly loop: EndlessLoop | undefined }): void
}

/** The line of an endless loop, and the description of the limit that it has exceeded. */
export interface EndlessLoop extends SourceLine {
  readonly limit: string
}

/** The number of events after which a run was interrupted, or after which the memory leak of a node was certain. */
export interface Cutoff {
  readonly step: number
  readonly leaker?: NodeId
  /** The step from which the memory of that node was measured. */
  readonly measuredFrom?: number | undefined
  /** The description of the limit that it exceeded. */
  readonly limit?: string | undefined
  /** A sentence about the node whose callback had not returned when the run was interrupted. */
  readonly inCallback?: string
  /** The run had failed, and its wait for the store was slow to simulate. */
  readonly isInStall?: true
}

/** Observers of a simulation, with times on its clock. They must not change the run. */
export interface Observers {
  /** Receives every event of every node, in order. The hash of these events is the fingerprint of the run. */
  readonly onTrace?: ((timeUs: number, node: NodeId, what: string) => void) | undefined
  /** Receives a message between nodes when it is lost, or right before the trace shows its arrival. */
  readonly onMessage?: ((message: NodeMessage) => void) | undefined
  /** Receives the traffic between the nodes. */
  readonly wire?: Wire | undefined
  readonly inspect?: Inspection | undefined
  /** Record the tape and the stacks of the user's programs, which makes the run slower. Default: false. */
  readonly takesStacks?: boolean | undefined
  /** Record which functions of the user's programs run. Default: false. */
  readonly coversFunctions?: boolean | undefined
}

/** A simulation stops for a debugger at the first statement of the user's own files within this period. */
export interface Inspection {
  readonly from: Callback
  readonly untilUs: number
  /** Default: the next node that runs. */
  readonly node?: NodeId
  readonly port: number
}

export interface Simulation {
  readonly system: System
  readonly clock: Clock
  /** Advances the virtual time until `isOver`, and returns the number of events so far. Fails if it cannot get there. */
  runUntil(isOver: () => boolean): number | Promise<number>
  /** What each node has printed, with times since `startUs`. */
  logs?(startUs: number): Record<string, string>
  /** Present if the setup has asked for them, and the nodes are the user's programs. */
  readonly stacks?: Stacks | undefined
  /** Known only in a run that takes stacks. */
  tape?(): NodeTape | undefined
  /** The callback that began an action. Known only in a run that takes stacks. */
  callbackOf?(act: Act): Callback | undefined
  /** Whether the run has stopped for a debugger. */
  wasInspected?(): boolean
  /** See `Outcome`. */
  ignoredError?(): string | undefined
  /** Whether a node has run a Go program. */
  hasRunGo?(): boolean
  /** Contains the directory of each node, if the nodes have files. */
  readonly directory?: string
  /** Says where the simulation has let time pass for a program. */
  notes?(): readonly string[]
  /** Sentences about a node whose memory was still growing, but had not reached its limit. */
  memoryGrowth?(): string | undefined
  /** Present if the run has ended at a moment that its plan does not determine. */
  cutoff?(): Cutoff | undefined
  /** A file that several nodes have written by mistake. */
  sharedFile?(): SharedFile | undefined
  /** The real files that the programs have opened, such as their modules. */
  openedFiles?(): readonly string[]
  /** Present if the setup has asked for it. It includes the earlier runs of this process. */
  functions?(): readonly CoveredFile[]
  /** Frees what the simulation holds outside this process. The system is not stopped first. */
  close?(): Promise<void>
}

export interface SharedFile {
  readonly path: string
  readonly writers: readonly NodeId[]
  /** Whether a node has seen the change of another, which may explain any failure. */
  readonly hasEffect: boolean
}

/** The values from which a simulated campaign draws. A value that is listed twice is twice as likely. */
export interface SearchRanges {
  readonly nodes: readonly number[]
  readonly durationsMs: readonly number[]
  readonly clients: readonly number[]
  readonly opTimeoutsMs: readonly number[]
  /** The values of each option, by workload. */
  readonly workloadOptions: Readonly<Record<string, Readonly<Record<string, readonly Scalar[]>>>>
  /** Draws options of the system. They may depend on each other. */
  drawOptions(random: Random): Options
  drawWorld(random: Random, nodes: number): World
}

/**
 * Why controls do not work. A function is a trial on this machine, which runs only if its control is wanted. All other
 * reasons must hold on every machine.
 */
export type Reasons = { readonly [need in Need]?: string | undefined | (() => string | undefined) }

/** The reasons of the trials that fail on a machine, by control. */
export type FailedTrials = { readonly [need in Need]?: string }

let assumed: FailedTrials | undefined

/** Makes all runtimes respond as on a machine where only these trials fail, until the returned function is called. */
export function assumeMachine(failed: FailedTrials): () => void {
  const before = assumed
  assumed = failed
  return () => {
    assumed = before
  }
}

/** The same for the duration of one synchronous call. */
export function onMachine<Result>(failed: FailedTrials, call: () => Result): Result {
  const restore = assumeMachine(failed)
  try {
    return call()
  } finally {
    restore()
  }
}

/** Returns why a runtime cannot meet a need, or `undefined` if it can. The reason for a control applies to all its uses. */
export function whyUnmet(need: Need, runtime: Runtime, cluster: ClusterSettings): string | undefined {
  const reasons = runtime.reasons?.(cluster) ?? {}
  const lookUp = (key: Need): string | undefined => {
    const reason = reasons[key]
    if (typeof reason !== 'function') return reason
    return assumed ? assumed[key] : reason()
  }
  const control = controlIn(need)
  const lack = runtime.controls.includes(control) ? undefined : 'faultline cannot inject it into these nodes'
  return (need === control ? undefined : lookUp(need)) ?? lookUp(control) ?? lack
}
