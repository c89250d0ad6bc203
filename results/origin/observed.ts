/** What a cause is derived from. */
import type { Matched } from 'porcupine-ts/formats'
import type { Sighting } from '../../cluster/audit/messages/sightings.ts'
import type { BrokenInvariant, NodeStatus, QuotedLine } from '../../cluster/system/system.ts'
import type { SystemEvent } from '../../cluster/system/system-event.ts'
import type { FaultEvidence, Recovery } from '../../nemesis/plan/plan.ts'
import type { Anomaly, Problem } from '../store/outcome.ts'

/** The fields of a problem that its cause depends on. */
export interface Symptom extends Pick<Problem, 'type' | 'timesUs'> {
  readonly anomaly?: Pick<Anomaly, 'class' | 'core' | 'mentioned'>
}

/** The records of a run. */
export interface Observed {
  readonly operations: readonly Matched[]
  readonly events: readonly SystemEvent[]
  readonly faults: readonly FaultEvidence[]
  /** The status of the nodes at the end of the run. */
  readonly statuses?: readonly NodeStatus[]
  readonly recovery?: Recovery | undefined
  /** The names of the operations that change nothing. Default: `read`. */
  readonly reads?: readonly string[]
  /** The isolation level that was set, for transactions. */
  readonly isolation?: string | undefined
  /** The first invariant that broke. */
  readonly invariant?: BrokenInvariant | undefined
  /** All of them, if several broke. */
  readonly invariants?: readonly BrokenInvariant[] | undefined
  readonly sightings?: readonly Sighting[] | undefined
  /** The errors that nodes logged only after the first fault. */
  readonly logErrors?: readonly QuotedLine[] | undefined
}
