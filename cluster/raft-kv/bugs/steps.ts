/**
 * The steps of a node outside the Raft core in which implementations go wrong: a bug replaces one of them, as others
 * replace one of `rules.ts`.
 */

import type { Request } from '../../interfaces/operation.ts'
import type { Answer } from '../../interfaces/program/program-api.ts'
import type { ClientSession } from '../kv/sessions.ts'
import type { KvStore } from '../kv/store.ts'
import type { LogPosition } from '../raft/message.ts'
import type { Ready, Role } from '../raft/ready.ts'

export interface Steps {
  readonly work: (ready: Ready) => Ready
  readonly answerFor: (
    request: Request,
    answer: Answer,
    node: { readonly role: Role; readonly store: KvStore },
  ) => Answer
  readonly snapshotPosition: (applied: LogPosition) => LogPosition
  readonly replaceSession: () => ClientSession | undefined
}

export const steps: Steps = {
  /** The node writes, sends and applies what the Raft core asks for, in the order that `Ready` describes. */
  work: (ready) => ready,

  /** A client is answered when its command is applied, or when a quorum has confirmed the leader that reads. */
  answerFor: (_request, answer) => answer,

  /** A snapshot is labelled with the last entry that it contains. Raft 7. */
  snapshotPosition: (applied) => applied,

  /** A write in an unknown session is refused, because it may be a retry of one that was applied. Raft thesis 6.3. */
  replaceSession: () => undefined,
}
