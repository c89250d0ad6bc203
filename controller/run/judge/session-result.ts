/** What a session hands to the judge. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { HistoryAlarm, LogAlarm } from 'porcupine-ts/monitor'
import type { Death } from '../../../cluster/interfaces/crashes.ts'
import type { NodeId, NodeStatus, WriteError } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Sighting } from '../../../nemesis/failpoints/failpoints.ts'
import { historyTimeUs, type LivenessResult } from '../../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence, Plan, Recovery } from '../../../nemesis/plan/plan.ts'
import type { BegunScenario } from '../../../nemesis/plan/scenario.ts'
import type { Baseline } from '../../../nemesis/recovery/baseline.ts'
import type { Traffic } from '../../../results/store/outcome.ts'
import type { Repetitions } from '../../../workloads/clients/repeated-writes.ts'
import type { Responses } from '../../../workloads/clients/responses.ts'
import type { PayloadFacts } from '../../../workloads/payloads/wrapper.ts'

/** What a session has recorded, from which the outcome is decided. The first three fields are those of a `LoadedRun`. */
export interface SessionResult {
  readonly history: readonly HistoryEvent[]
  readonly events: readonly SystemEvent[]
  readonly evidence: readonly FaultEvidence[]
  /** Absent if the clients never began, or if the run was read from its files. */
  readonly responses?: Responses
  /** Absent like `responses`. */
  readonly begunScenarios?: readonly BegunScenario[]
  /** The failpoints that simulated programs have met. */
  readonly sightings?: readonly Sighting[]
  /** How a third-party system behaved before the first fault. */
  readonly baseline?: Baseline
  readonly recovery: Recovery | undefined
  /** Absent if the run had none. */
  readonly livenessResults?: readonly LivenessResult[] | undefined
  readonly nodes: readonly NodeStatus[]
  /** Keys for which no final read was answered, although the system had recovered. */
  readonly unread: readonly string[]
  /** Nodes that died without being killed by a fault, and how they died. */
  readonly crashes: readonly Death[]
  /** Failures of the tester or its environment. */
  readonly harness: readonly HarnessError[]
  /** Why the system did not start. Absent if it did. */
  readonly startError?: Error
  readonly traffic?: Traffic
  /** Absent if the clients wrote numbers. */
  readonly payloads?: PayloadFacts
  /** Absent if no write had a client id and a serial. */
  readonly repetitions?: Repetitions
  /** Whether the tester carries all messages, and no node sent one to a node in any phase. Default: false. */
  readonly hasSilentNodes?: boolean
  readonly isInterrupted: boolean
  /** See `Outcome`. */
  readonly openWaitMs?: number | undefined
  /** The waits ended before the whole bound. Default: false. */
  readonly isHurried?: boolean
  /** The run had failed, and gave up its wait for the recovery. `recovery` is then absent. Default: false. */
  readonly isRecoveryUndecided?: boolean
  /** Why and when the main phase was ended before its time. Absent if it was not. */
  readonly shortened?: Shortened | undefined
  /** The node that led whenever one did. Absent if several nodes have led, or if no leader is known. */
  readonly onlyLeader?: NodeId
  /** See `System`. */
  readonly writeError?: WriteError
  /** Why and when the system was frozen by `--fail-fast`, on the history's clock. Absent if it was not. */
  readonly frozen?: { readonly alarm: Alarm; readonly timeUs: number }
}

export interface HarnessError {
  readonly what: string
  /** Present if that part of the user's code has the mistake. */
  readonly kind?: 'definition' | 'workload' | 'fault' | undefined
}

export function harnessErrorOf({ isInDefinition, what }: Extract<SystemEvent, { type: 'harness' }>): HarnessError {
  return isInDefinition ? { what, kind: 'definition' } : { what }
}

export interface Shortened {
  readonly reason: string
  readonly timeUs: number
  readonly isPlanned?: boolean
  /** The plan ends with its last scenario, and has got there. */
  readonly hasPlayedAll?: boolean
}

/** The part of a result that is about the nodes. It needs no plan or history, so the probe has it too. */
export type NodeResult = Pick<
  SessionResult,
  'events' | 'evidence' | 'crashes' | 'harness' | 'startError' | 'writeError'
>

/** The audit of messages has proven a violation. */
interface RuleAlarm {
  readonly time: number
  readonly rule: string
}

export type Alarm = HistoryAlarm | LogAlarm | RuleAlarm

/** When the main phase ended, on the history's clock. Its length does not include the liveness checks. */
export function mainEndUs(
  { durationMs }: Pick<Plan, 'durationMs'>,
  { livenessResults, shortened }: Pick<SessionResult, 'livenessResults' | 'shortened'>,
): number {
  return shortened?.timeUs ?? historyTimeUs(durationMs * 1000, livenessResults)
}
