/** The outcome of a run: the checker's verdict, and the failures of the system. */

import type { Arrow, Focus, UnknownAdvice, WeakerConsistency } from 'porcupine-ts'
import type { ProofLine } from 'porcupine-ts/visualize'
import type { Death } from '../../cluster/interfaces/crashes.ts'
import type { Stack } from '../../cluster/interfaces/stacks.ts'
import type {
  AuditResult,
  BrokenInvariant,
  HostFunction,
  MessageCounts,
  NodeStatus,
  QuotedLine,
} from '../../cluster/interfaces/system.ts'
import type { ReachedCounts } from '../../cluster/messages/audit/reached.ts'
import type { LivenessResult } from '../../nemesis/plan/liveness-check.ts'
import type { Recovery } from '../../nemesis/plan/plan.ts'
import type { Counts, FaultCounts } from './counts.ts'
import { invokedCount } from './counts.ts'
import type { ReproducerFacts } from './experiments.ts'
import type { ShownOperation } from './operations.ts'
import type { Origin } from './origin.ts'
import type { PayloadNeed } from './payload-need.ts'
import type { Gap } from './statistics.ts'
import type { Trait } from './traits.ts'

/** `docs/results.md` explains each. Only `valid` is a pass. With the signs, no reader has to rely on colour. */
export const outcomes = {
  valid: { exitCode: 0, sign: '✓' },
  illegal: { exitCode: 1, sign: '✕' },
  stuck: { exitCode: 1, sign: '■' },
  invariant: { exitCode: 1, sign: '‡' },
  'node-crash': { exitCode: 1, sign: '†' },
  runaway: { exitCode: 1, sign: '∞' },
  'data-race': { exitCode: 1, sign: '⇄' },
  unknown: { exitCode: 2, sign: '?' },
  vacuous: { exitCode: 2, sign: '○' },
  harness: { exitCode: 3, sign: '!' },
} as const satisfies Record<string, { exitCode: number; sign: string }>

export type OutcomeName = keyof typeof outcomes

/** The sign and the colour of an outcome, also for a run without one. */
export function lookOf(outcome: OutcomeName | undefined): { sign: string; tone: 'good' | 'bad' | 'warn' } {
  if (outcome === undefined) return { sign: '…', tone: 'warn' }
  const { exitCode, sign } = outcomes[outcome]
  return { sign, tone: exitCode === 0 ? 'good' : exitCode === 1 ? 'bad' : 'warn' }
}

/** Whether an outcome is a finding. A vacuous run only proves little. */
export function isFailure(outcome: OutcomeName): boolean {
  return outcome !== 'valid' && outcome !== 'vacuous'
}

/** Whether the failure is the death of a node. */
export function isDeathOutcome(outcome: OutcomeName | undefined): boolean {
  return outcome === 'node-crash' || outcome === 'runaway'
}

export interface Anomaly {
  readonly key: string
  /** The explanation in one sentence. */
  readonly sentence: string
  /** `sentence` without the class at its start. Absent if it does not begin with the class. */
  readonly description?: string
  /** The kind of anomaly, such as `stale read`, if it has a name. */
  readonly class?: string
  /** How much of the history it affects: `12 of 210 acknowledged appends (5.71 %)`. Absent if that was not counted. */
  readonly damage?: string
  /** The few ops that contradict each other, ordered by call time. */
  readonly core: readonly ShownOperation[]
  /** The places in `core` of the ops that the sentence is about. Absent if it is about all of them. */
  readonly mentioned?: readonly number[]
  /** The wrong operation and value, by places in `core`. Absent if no single operation is wrong or it is unknown which. */
  readonly focus?: Focus<number>
  /** Proves step by step that no order of these ops is legal. Absent if the proof would be too long, or would not agree with `focus`. */
  readonly proof?: readonly ProofLine[]
  /** Why each of these ops must come before another one, by their places in `core`. */
  readonly arrows?: readonly Arrow[]
  /** The guarantee that these ops violate, if it is not linearizability. */
  readonly guarantee?: string
  /** Whether a plain search without shortcuts also found these ops illegal. */
  readonly confirmed: boolean
  /** Which weaker guarantees the key still keeps, if that was checked. */
  readonly weaker?: WeakerConsistency
}

/** The messages between servers while the clients ran, before the recovery. */
export interface Traffic extends MessageCounts {
  /** The ops that began in this time. */
  readonly ops: number
  readonly perOp: number
}

export interface TimedOutCall {
  /** The caller closed its connection after `timeoutMs`, and the hold ended after `neededMs`. */
  readonly timeoutMs: number
  readonly neededMs: number
  /** Another seed cannot bring the response in time either. */
  readonly isHopeless: boolean
}

/** How much the audit of messages has checked. */
export interface AuditCoverage {
  readonly messages: number
  /** The messages that were read as messages of Raft. */
  readonly understood: number
  /** By kind of message: the path of the field with each role. */
  readonly mapping: Readonly<Record<string, Readonly<Partial<Record<string, string>>>>>
  /** The rules that were off for the whole run. The notes say why, and name those that were off for a part of it. */
  readonly uncheckedRules: readonly string[]
  /** The notes on what the audit could not see, without their times and nodes. Absent if unknown. */
  readonly blindSpots?: readonly string[]
  /** The same with their parts, for the summary of a campaign. Absent if there are none. */
  readonly limits?: readonly AuditLimit[]
  /** The rules that stayed on, but may have missed violations, apart from changes of the members. Absent if unknown. */
  readonly weakenedRules?: readonly string[]
  /** The hard cases that the messages showed. Absent if they were not understood. */
  readonly reached?: ReachedCounts
  /** By the id of a play: whether the messages showed the situation at which its scenario aims. Absent like `reached`. */
  readonly plays?: Readonly<Record<string, boolean>>
  /** By the id of a play that has missed its aim: the timeout of the call whose response it held. Absent if there is none. */
  readonly timedOut?: Readonly<Record<string, TimedOutCall>>
}

export interface AuditLimit {
  readonly note: string
  /** The reason, as a clause. Absent if the limit held only for a part of the run. */
  readonly why?: string
  /** Absent if no setting helps. */
  readonly advice?: string
}

/** Durations that the workload has measured, such as the time until every node shows an element. */
export interface Durations {
  readonly name: string
  readonly count: number
  readonly medianMs: number
  readonly p99Ms: number
  readonly maxMs: number
}

/** A mistake that the user has to fix. `trial`: the nodes started, but no node completed each operation once. */
export interface SetupError {
  readonly kind: 'start' | 'trial' | 'definition' | 'workload' | 'fault' | 'write' | 'overlay' | 'signal'
  /** The error itself. Lines after the first are the output of a program. */
  readonly message: string
}

/** Why a run has no verdict, or could not be completed. */
export interface Reason extends Explainable {
  readonly outcome: 'unknown' | 'vacuous' | 'harness'
  /** The summary: what happened, in one sentence. Further lines are the output of a program. */
  readonly cause: string
  /** A more exact title than that of its outcome. */
  readonly title?: string
  /** The reason says only that a fault had no effect, or that none began. */
  readonly isOfIdleFault?: true
  readonly setupError?: SetupError
}

/** One kind of failure of the system, with all its occurrences in a run. `results/headline/` words it when it is shown. */
export type Failure = Occurrences & OneOf<Anomalous | Crash | BrokenRule | FailedRecovery | Race | OnlyWorded>

interface Occurrences extends Explainable {
  /** Unique in its run, and the same when the run is repeated. It fits into a URL. */
  readonly id: string
  /**
   * The same in all runs: the class of the anomaly, the name of the crash or the rule, how the recovery failed, or the
   * functions of a data race.
   */
  readonly name: string
  /** Only for a crash in a library: the names that its errors have without the store's frames, such as `TimeoutError in call`. */
  readonly symptoms?: readonly string[]
  /** How many occurrences were found. There may have been more. */
  readonly count: number
  /** When they occurred, ascending: the first, and a sample of the others. Empty if that is unknown. */
  readonly timesUs: readonly number[]
  /** Whether a fault had begun before the first occurrence. Absent if that is unknown. */
  readonly isAfterFault?: boolean
  /** Absent if the plan has no scenarios. */
  readonly test?: ExposingTest
  /** Only the first failure of a run with payloads has it, unless its plan is known to fail with numbers too. */
  readonly payloadNeed?: PayloadNeed
  /** Present if the plan was simulated without these faults, such as `disk:full`, and has passed or failed alike. */
  readonly diskNeed?: { readonly faults: readonly string[]; readonly passesWithout: boolean }
}

interface Anomalous {
  readonly type: 'anomaly'
  readonly outcome: 'illegal'
  /** The example. It need not be the first occurrence. */
  readonly anomaly: Anomaly
  /** The kind of stall of a majority that made no progress. Absent for other anomalies, and if the kind is unknown. */
  readonly stall?: StallKind
  /** The summary that an earlier release has stored. */
  readonly words?: Words
}

export interface Crash {
  readonly type: 'crash'
  readonly outcome: 'node-crash' | 'runaway'
  /** The first one. */
  readonly death: Death
  /** All nodes that died in this way. */
  readonly nodes: readonly string[]
  /** Only for a runaway node: the faults that were active, each with its target. */
  readonly activeFaults?: readonly { readonly fault: string; readonly target?: string }[]
}

interface BrokenRule {
  readonly type: 'rule'
  readonly outcome: 'invariant'
  readonly invariant: BrokenInvariant
}

export interface FailedRecovery {
  readonly type: 'recovery'
  readonly outcome: 'stuck'
  readonly name:
    | 'no leader'
    | 'no service'
    | 'unreadable keys'
    | 'nodes still behind'
    | 'hung node'
    | 'node did not come back'
  /** The wait that failed. For `no leader`, it is that for the first election. */
  readonly wait: Recovery
  readonly hadFault: boolean
  /** The number of keys that the final reads did not get, and the first few of them. */
  readonly unread?: { readonly count: number; readonly keys: readonly string[] }
}

interface Race {
  readonly type: 'race'
  readonly outcome: 'data-race'
  /** The first one. */
  readonly race: DataRace
}

/** What Go's race detector has reported. */
export interface DataRace {
  readonly node: string
  readonly timeUs: number
  /** The later access comes first. Its `kind` is such as `read` or `atomic write`. A stack that was lost is empty. */
  readonly accesses: readonly { readonly kind: string; readonly stack: Stack }[]
}

/** An earlier release or a full disk has left only the sentences. */
interface OnlyWorded {
  readonly type: 'anomaly' | 'crash' | 'rule' | 'recovery' | 'race'
  readonly outcome: Exclude<OutcomeName, 'valid' | Reason['outcome']>
  readonly words: Words
}

/** What happened. */
export interface Words {
  /** Default: that of the outcome. */
  readonly title?: string
  readonly cause: string
  /** The end of a node's log, which follows `cause`. */
  readonly log?: { readonly node: string; readonly logEnd: string }
}

/** What led to a failure, or to a cluster that never served. Read it with `explain`. */
export interface Explainable {
  /** The facts, for the example or the first occurrence. Absent if the run has no events. */
  readonly origin?: Origin
  /** What an earlier release has made of them. It may have known facts that it did not store. */
  readonly storedExplanation?: Explanation
}

export interface Explanation {
  /** What led to the failure, in at most three sentences. Absent if nothing is known. */
  readonly why?: string
  /** The events in `why` preceded the failure, but no evidence links them to it. */
  readonly isCircumstantial?: true
  /** The sentences that did not fit into `why`. */
  readonly circumstances?: readonly string[]
  /** The facts in `why` by which campaigns tell causes apart. */
  readonly traits: readonly Trait[]
  /** The response or event that `why` is about. If a value was lost, that happened in `period`. */
  readonly explained?: { readonly timeUs: number; readonly what: string; readonly period?: Gap }
}

/** A union in which each member lacks the fields of the others, so that `failure.anomaly` is either there or `undefined`. */
type OneOf<Member, Field extends PropertyKey = FieldOf<Member>> = Member extends unknown
  ? Member & { readonly [Other in Exclude<Field, keyof Member | 'name'>]?: never }
  : never

type FieldOf<Member> = Member extends unknown ? keyof Member : never

/** The test that was in progress when a failure first showed. It is a `workload` if no scenario had begun. */
export interface ExposingTest {
  readonly kind: 'scenario' | 'fault' | 'workload' | 'load' | 'leader' | 'failpoint'
  /** As in the suite. A fault has its target: `kill:leader`. */
  readonly name: string
  /** The summary of a user's scenario. */
  readonly aim?: string
  /** Absent for a `workload`. */
  readonly scenarioId?: string
  /** The number of other tests that had run on the same cluster. Absent if there were none. */
  readonly earlierTests?: number
  /** The test has faults, but the failure showed before the first of them. */
  readonly isBeforeFaults?: true
}

/** `of-writes`: the system does not report its leaders. */
export type StallKind = 'of-reads' | 'under-leader' | 'in-partial-partition' | 'without-leader' | 'of-writes'

/** What a valid run has hardly tested, or has shown without proving a failure. */
export type Warning =
  /** `excuse` says why this is no failure, as a clause. */
  | { readonly kind: 'no-progress'; readonly sentence: string; readonly excuse: string; readonly isPartial: boolean }
  | {
      readonly kind: 'needless-election' | 'idle-lag' | 'memory-growth'
      readonly sentence: string
      readonly excuse: string
    }
  | { readonly kind: 'few-successes'; readonly ok: number; readonly total: number }
  /** Faults of a minority stopped all writes until they ended, and no fault led to a failover. */
  | {
      readonly kind: 'no-failover'
      readonly longestFaultUs: number
      /** A node that became leader during such a fault, although no write succeeded. */
      readonly elected?: string
      /** A liveness check has seen a failover, which took longer than the faults. */
      readonly measuredUs?: number
      /** A liveness check has waited in vain while these nodes were away. */
      readonly waited?: { readonly absent: readonly string[]; readonly forUs: number }
      /** The system promises progress already, so a warning `no-progress` says why that wait is no failure. */
      readonly isPromised?: true
    }

/** The first line of one kind of error in the logs of the nodes. */
export interface LogError extends QuotedLine {
  /** The line without its numbers, which is the same in other runs. */
  readonly pattern: string
  readonly count: number
}

/** The first of its `failures` decides a run, unless the tester or the setup has failed too. */
export type Outcome = RunFacts & (Passed | Failed | (Reason & { readonly warnings?: never }))

type WithoutReason = { readonly [Field in Exclude<keyof Reason, 'outcome' | 'cause' | 'title'>]?: never }

interface Passed extends WithoutReason {
  readonly outcome: 'valid'
  /** The summary: what the run has shown, in one sentence. */
  readonly cause: string
  readonly warnings?: readonly Warning[]
}

interface Failed extends WithoutReason {
  readonly outcome: Failure['outcome']
  readonly warnings?: never
}

/** The fields that all outcomes share. */
export interface RunFacts extends Pick<AuditResult, 'readings'> {
  /** Each kind of failure of the system, the most important first. */
  readonly failures: readonly Failure[]
  /** The number of responses that the definition seems to misread as successes. No reported anomaly depends on them. */
  readonly misreadResponses?: number
  /** The notes that limit what a pass with this setup means, such as a field of the definition that is ignored. */
  readonly setupWarnings?: readonly string[]
  /** For a pass of a Raft library in the host, the optional functions that were not connected. */
  readonly untestedInHost?: readonly HostFunction[]
  /** The pass is that of a simulated Go program, whose data races cannot show. */
  readonly hidesDataRaces?: true
  /** The rarest errors that the nodes logged only after the first fault, and the patterns of those before it. */
  readonly logErrors?: readonly LogError[]
  readonly usualLogErrors?: readonly string[]
  /** A sentence about a simulated node that did not crash only because it has a handler for uncaught errors. */
  readonly ignoredError?: string
  /** The names of the crashes that the definition has tolerated, each followed by its `symptoms`. */
  readonly expectedCrashes?: readonly string[]
  /** The notes of a simulation that a campaign lists among its hints. */
  readonly simulationHints?: readonly { readonly name: 'shared-file' | 'retry-loop'; readonly text: string }[]
  /** A file of the run could not be written for lack of space. */
  readonly isDiskFull?: true
  /** The run ended early, so its history may lack the final reads. */
  readonly isInterrupted?: boolean
  /** For how long it had been waiting for the system to serve when it was interrupted. Absent if it had not. */
  readonly openWaitMs?: number
  /** ISO 8601: when the history's clock was 0. Only runs on real processes have it. */
  readonly clientsBeganAt?: string
  readonly verdict: 'valid' | 'illegal' | 'unknown' | 'unchecked'
  /** The first few keys that were not decided, with advice. */
  readonly undecided?: readonly UnknownAdvice[]
  readonly counts: Counts
  readonly checker: { readonly configurations: number; readonly ms: number; readonly partitions: number }
  readonly recovery?: Recovery
  /** Absent if the run had none. */
  readonly examinations?: readonly LivenessResult[]
  /** The length of a main phase that ended with its last scenario, without the liveness checks. */
  readonly playedMs?: number
  /** Whether other nodes took over when a black box lost its leader. Absent if the run does not show that. */
  readonly hasFailedOver?: boolean
  /** Only runs of programs for Maelstrom have it. */
  readonly messages?: Traffic
  /** When `--fail-fast` paused all nodes. */
  readonly frozenAtUs?: number
  /** Present if the messages between the nodes were audited. */
  readonly audited?: AuditCoverage
  /** How many writes were sent again. Present if writes had a client id and a serial. */
  readonly repeatedWrites?: number
  readonly durations?: readonly Durations[]
  /** Present if a search has chosen this run as a reproducer. */
  readonly reproducer?: ReproducerFacts
  /** The nodes' own status at the end of the run. */
  readonly nodes: readonly NodeStatus[]
  readonly faults: FaultCounts
  readonly notes: readonly string[]
}

/** Most faults last seconds, so a shorter delay of the tester hides hardly any anomaly. */
export const noticeableLagMs = 250

/** Whether the setup failed or a node crashed before the first operation. Figures about the history then say nothing. */
export function hasNotBegun(outcome: Pick<Outcome, 'outcome' | 'counts'> | undefined): boolean {
  if (outcome === undefined || (!['harness', 'stuck'].includes(outcome.outcome) && !isDeathOutcome(outcome.outcome)))
    return false
  return invokedCount(outcome.counts) === 0
}

/** The exit code that counts most comes first. 255 is a crash of faultline. */
const precedence: readonly number[] = [1, 255, 3, 2, 0]

/** The exit code of several runs together. Without any run it is that of `harness`, because nothing was tested. */
export function exitCodeOf(names: readonly OutcomeName[]): number {
  return worstOf(names.map((name) => outcomes[name].exitCode))
}

/** The exit code that counts most, in the order 1, 255, 3, 2, 0. */
export function worstOf(codes: readonly number[]): number {
  return precedence.find((code) => codes.includes(code)) ?? outcomes.harness.exitCode
}
