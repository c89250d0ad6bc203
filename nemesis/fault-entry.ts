/** The state of one fault in the schedule, and the evidence that it took effect. */
import type { Cancel, Clock } from '../cluster/base/clock.ts'
import type { Fault } from '../cluster/interfaces/fault.ts'
import type { System } from '../cluster/interfaces/system.ts'
import type { SystemEvent } from '../cluster/interfaces/system-event.ts'
import type { StepFault } from './disk-steps/step-deaths.ts'
import type { FailpointFault } from './failpoints/failpoints.ts'
import { eventsOfFault } from './fault-events.ts'
import { powerLossOf } from './faults/node-faults.ts'
import type { Occurrence } from './faults/own-fault.ts'
import type { BegunFault } from './faults/shared-controls.ts'
import type { Change } from './membership/change.ts'
import type { Transfer } from './membership/transfer.ts'
import type { FaultEvidence, PlannedFault, ResolvedTarget } from './plan/plan.ts'

export interface Entry {
  planned: PlannedFault
  readonly fault: Fault
  state: 'planned' | 'triggered' | 'active' | 'ended' | 'skipped'
  /** How many of the events that the fault waits for have happened. */
  counted: number
  skipped?: string
  lacks?: FaultEvidence['lacks']
  vainSteps?: FaultEvidence['vainSteps']
  resolved?: ResolvedTarget
  /** What it has done with the controls of the system. */
  readonly begun: BegunFault[]
  /** Exists if the fault has code. */
  occurrence?: Occurrence
  /** Exists if the fault changes the members or the leader. */
  change?: Change | Transfer | undefined
  /** Exists if the fault kills nodes at their disk steps. */
  steps?: StepFault
  /** Exists if the fault waits for a failpoint. */
  failpoint?: FailpointFault
  /** When the schedule called the controls to begin and to end the fault. */
  beganUs?: number
  endedUs?: number
  /** When the commands had finished that these calls started. Absent if the system has no commands. */
  brokenUs?: number
  repairedUs?: number
  cancel: Cancel
}

/** What has happened in the run so far. */
export interface RunSoFar {
  readonly system: System
  readonly clock: Clock
  /** Time 0 of the history, on `clock`. */
  readonly startUs: number
  readonly faults: readonly Entry[]
  readonly events: readonly SystemEvent[]
  readonly isInMemory?: boolean | undefined
}

/** Only for a fault that has not begun, because a report must not call a fault skipped that has touched the system. */
export function skip(entry: Entry, why: string): void {
  entry.state = 'skipped'
  entry.skipped = why
}

export function evidenceOf(entry: Entry, run: RunSoFar): FaultEvidence {
  const { resolved, skipped, brokenUs = entry.beganUs, repairedUs = entry.endedUs } = entry
  const { examination: livenessCheck, ...unchecked } = entry.planned
  return {
    planned: livenessCheck ? unchecked : entry.planned,
    ...(entry.occurrence && { isOwn: true as const }),
    ...(brokenUs === undefined ? {} : { beganUs: brokenUs - run.startUs }),
    ...(repairedUs === undefined ? {} : { endedUs: repairedUs - run.startUs }),
    ...(resolved === undefined ? {} : { resolved, ...(effectOf(entry, resolved, run) ?? failureOf(entry, run)) }),
    ...(skipped === undefined ? {} : { skipped }),
    ...(entry.lacks && { lacks: entry.lacks }),
    ...(entry.vainSteps && { vainSteps: entry.vainSteps }),
  }
}

function effectOf(entry: Entry, resolved: ResolvedTarget, run: RunSoFar): Omit<FaultEvidence, 'planned'> | undefined {
  const { clock, system } = run
  const { fault, planned } = entry
  if ('code' in fault) return entry.occurrence?.evidence
  if (entry.failpoint) return entry.failpoint.evidence()
  if (entry.steps) return entry.steps.evidence()
  if (entry.change) return entry.change.evidence
  const action = fault.action(planned.target)
  if (system.commands === undefined) {
    const events = eventsOfFault(entry, action, run)
    const effect = fault.effect(resolved, events, planned.target)
    const loss = action.control === 'power' ? powerLossOf(resolved.nodes, events, run) : {}
    return effect === undefined ? undefined : { effect, ...loss }
  }
  const { endedUs: untilUs = clock.monotonicUs(), brokenUs: fromUs = untilUs } = entry
  const { nodes, links } = resolved
  const observed = system.commands.observed({ control: action.control, nodes, links, fromUs, untilUs })
  return observed && { [observed.result === 'confirmed' ? 'effect' : observed.result]: observed.text }
}

/**
 * A command that failed may have done a part of its work, so its fault is unconfirmed and not skipped. The failure may be
 * reported after the end of the fault, but not after its commands have finished.
 */
function failureOf(
  { beganUs = 0, brokenUs = Infinity, resolved }: Entry,
  { events }: RunSoFar,
): Pick<FaultEvidence, 'unconfirmed'> {
  const failure = events
    .filter((event) => event.type === 'command-failed')
    .filter(({ timeUs }) => timeUs >= beganUs && timeUs <= brokenUs)
    .find(({ node }) => resolved?.nodes.includes(node) || resolved?.links.some(({ to }) => to === node))
  return failure === undefined ? {} : { unconfirmed: failure.what }
}
