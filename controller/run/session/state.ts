/** What the parts of a session share: its options, and how far it has come. */
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Cancel } from '../../../cluster/base/clock.ts'
import type { Random } from '../../../cluster/base/random.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import type { Participants } from '../../../cluster/messages/raft/participants.ts'
import type { RunWait } from '../../../nemesis/recovery/run-wait.ts'
import type { SessionResult } from '../judge/session-result.ts'
import type { Ending } from './end-policy.ts'
import type { FinalReadsOptions } from './final-reads.ts'

export type Phase = 'start' | 'main' | 'recover' | 'final' | 'sweep' | 'liveness' | 'over'

export interface SessionOptions extends FinalReadsOptions {
  /** Receives every event at once, so that the history is on disk even if the tester crashes. */
  readonly onHistory: (event: HistoryEvent) => void
  readonly onSystem: (event: SystemEvent) => void
  /** Called when a liveness check gives up, before its faults end. */
  readonly onStall?: () => void
  readonly onPhase: (phase: Phase) => void
  readonly ending?: Ending | undefined
  /** Looks for the first failure during the run, even if the plan does not end there. That changes nothing in the run. */
  readonly isWatched?: boolean
  /** Listens to the messages of the system. The session passes the events on to it, and may end at a violation. */
  readonly audit?: MessageAudit | undefined
  readonly participants?: Participants | undefined
  readonly isSimulated?: boolean
  /** Draws the operations. Default: the stream of the plan's seed. */
  readonly random?: Random | undefined
  readonly done: (result: SessionResult) => void
}

export interface SessionState {
  phase: Phase
  /** Time 0 of the history: the begin of the main phase. Until then, it is the start of the session. */
  startUs: number
  isInterrupted: boolean
  /** The plan ends at a violation, and one has been seen. */
  hasViolation: boolean
  /** The violation has shortened the waits, so a missed recovery proves nothing. */
  hasBriefRecovery?: true
  /** What the present phase waits for, outside of liveness checks. */
  wait?: RunWait | undefined
  /** Cancels the timer or check for which the present phase waits. */
  cancelWait: Cancel
}
