/** What a cause is derived from: the records of a run on one timeline, and the responses that show its failure. */

import type { Matched } from 'porcupine-ts/formats'
import type { Death } from '../../../cluster/interfaces/crashes.ts'
import type { Stacks } from '../../../cluster/interfaces/stacks.ts'
import type { BrokenInvariant, NodeStatus, QuotedLine } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Tape } from '../../../cluster/interfaces/tape.ts'
import type { StackSample } from '../../../cluster/interfaces/waiting.ts'
import type { RecordedTraffic } from '../../../cluster/messages/record/recorder.ts'
import type { LivenessResult } from '../../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence, Recovery } from '../../../nemesis/plan/plan.ts'
import type { PayloadFacts } from '../../../workloads/payloads/wrapper.ts'
import type { ShownOperation } from '../../store/operations.ts'
import type { Response } from '../../store/origin.ts'
import type { Anomaly, Failure } from '../../store/outcome.ts'
import { endOf } from '../../store/statistics.ts'
import { lagOf } from '../timeline/reigns.ts'
import { hasLink, type Timeline, timelineOf } from '../timeline/timeline.ts'
import { withoutFailed } from './values.ts'

/** Only events within this time before or after a response are related to it. */
export const nearUs = 1_000_000

/** The fields of a failure that its cause depends on. */
export interface Symptom extends Pick<Failure, 'type' | 'timesUs'> {
  readonly death?: Pick<Death, 'node'>
  readonly invariant?: BrokenInvariant
  readonly anomaly?: Pick<Anomaly, 'class' | 'core' | 'mentioned' | 'focus'>
}

/** What the nodes themselves have sent, printed and executed. A run that will not be stored may lack it. */
export interface Inside {
  readonly traffic?: RecordedTraffic | undefined
  /** Only a failure asks for it, so it may be costly to assemble. */
  readonly tape?: (() => Tape) | undefined
  readonly logLines?: (() => Iterable<QuotedLine>) | undefined
  /** Taken at stalls, in order of time. */
  readonly stackSamples?: readonly StackSample[] | undefined
  readonly stacks?: Omit<Stacks, 'ofMessage'> | undefined
}

/** The records of a run. */
export interface RunRecords extends Inside {
  readonly operations: readonly Matched[]
  readonly events: readonly SystemEvent[]
  readonly faults: readonly FaultEvidence[]
  /** The status of the nodes at the end of the run. */
  readonly statuses?: readonly NodeStatus[]
  readonly recovery?: Recovery | undefined
  /** The run ended before its clients began. Time 0 is then the start of the nodes. */
  readonly hasNeverServed?: boolean
  readonly livenessResults?: readonly LivenessResult[] | undefined
  /** The names of the operations that change nothing. Default: `read`. */
  readonly reads?: readonly string[]
  /** The isolation level that was set, for transactions. */
  readonly isolation?: string | undefined
  /** The simulated network has split or merged the TCP segments between the nodes. */
  readonly hasCutSegments?: boolean
  /** The nodes are real processes, so the tester has learned of their disk hits, lines and deaths only afterwards. */
  readonly isSeenLate?: boolean
  /** Absent if the clients wrote numbers. */
  readonly payloads?: PayloadFacts | undefined
  /** The first invariant that broke. In `Records`, that of the failure takes its place. */
  readonly invariant?: BrokenInvariant | undefined
}

export interface Records extends Pick<Symptom, 'type' | 'timesUs'>, RunRecords, Timeline {
  /** The class of the anomaly, the operations that its sentence mentions, and their responses. Empty for other failures. */
  readonly kind: string
  readonly example: readonly ShownOperation[]
  readonly responses: readonly Response[]
  /** As in the anomaly. */
  readonly core: Anomaly['core']
  readonly focus: Anomaly['focus']
  /** The node whose crash is the failure. */
  readonly crashed: string | undefined
  /** When the failure was complete. Later events explain nothing. */
  readonly lastUs: number
  /** A change of role is recorded up to this much later. */
  readonly lagUs: number
}

export function recordsOf(symptom: Symptom, observed: RunRecords): Records {
  const { type, timesUs, anomaly, death, invariant = observed.invariant } = symptom
  const { events, faults, operations, reads } = observed
  const effective = events.filter((event) => !isIdleCut(event, faults))
  const timeline = timelineOf(effective, faults)
  const example = anomaly?.core.filter((_, place) => anomaly.mentioned?.includes(place) ?? true) ?? []
  // A refusal is no response that a node could be blamed for.
  const responses = responsesOf(withoutFailed(example, operations), reads)
  const endsUs = type === 'recovery' ? [endOf(operations), events.at(-1)?.timeUs ?? 0] : timesUs.slice(0, 1)
  const lastUs = Math.max(...(anomaly ? responses.map(({ timeUs }) => timeUs) : endsUs))
  // Several nodes may crash at one instant.
  const deaths = timeline.dead.filter((each) => type === 'crash' && each.timeUs === lastUs && !each.wanted)
  const crashed = (death ?? deaths[0])?.node
  const failure = {
    type,
    timesUs,
    kind: anomaly?.class ?? '',
    example,
    responses,
    core: anomaly?.core ?? [],
    focus: anomaly?.focus,
    crashed,
    lastUs,
  }
  return { ...observed, ...timeline, ...failure, invariant, lagUs: lagOf(events) }
}

/** The broken rule that is the failure, or else the first one if it came before the failure. */
export function brokenBefore({ invariant, lastUs }: Records): BrokenInvariant | undefined {
  return invariant !== undefined && invariant.timeUs <= lastUs ? invariant : undefined
}

/** The limit that the node of the failure has exceeded, such as `message flood`. */
export function runawayKind({ crashed, dead, lastUs }: Records): string | undefined {
  return dead.find(({ cause, node, timeUs }) => cause === 'runaway' && node === crashed && timeUs === lastUs)?.error
}

export function responsesOf(operations: readonly ShownOperation[], reads: readonly string[] = ['read']): Response[] {
  return operations.flatMap(({ f, node, callUs, returnUs, transaction }) => {
    if (node === undefined || returnUs === undefined) return []
    const isRead = transaction?.isReadOnly ?? reads.includes(f)
    return { node, callUs, timeUs: returnUs, f, isRead, ...(transaction && { transaction: transaction.name }) }
  })
}

/** Whether this is a cut of a partition that ended without any effect. Every other event is its own proof. */
function isIdleCut(event: SystemEvent, faults: readonly FaultEvidence[]): boolean {
  if (event.type !== 'link-cut') return false
  const holders = faults
    .filter((fault) => hasLink(fault, event.link))
    .filter(({ beganUs = Infinity, endedUs = Infinity }) => beganUs <= event.timeUs + nearUs && event.timeUs < endedUs)
  return holders.length > 0 && holders.every(({ effect, endedUs }) => effect === undefined && endedUs !== undefined)
}
