import type { MessageKind } from './audit-settings.ts'

/** What a message of Raft says, in one shape for all stores. It is stored with the message, whose body may be cut. */
export interface RaftFacts {
  readonly kind: MessageKind
  /** Whether a reply grants or accepts. */
  readonly isYes?: boolean | undefined
  /** The last entry of a candidate or a snapshot, the entry before those of an append, or the one that a reply names. */
  readonly index?: number | undefined
  /** The term of that entry. */
  readonly logTerm?: number | undefined
  /** The entries of an append, in runs of one term. Term 0 stands for an unknown term or a placeholder. */
  readonly entries?: readonly (readonly [term: number, count: number])[] | undefined
  readonly commit?: number | undefined
}
