/** The result of a check. It has the same form for all engines, and in a worker. */
import type { Annotation } from './annotation.ts'

/** `unknown`: the check ended before it could decide, for example because its budget ran out. */
export type Verdict = 'valid' | 'illegal' | 'unknown'

/** The reason why the check reached no verdict. */
export type Obstacle =
  /** A limit of the check was reached. */
  | { readonly kind: 'budget' | 'time' | 'memory' }
  /** The history has nothing to check, or lacks its final reads. */
  | { readonly kind: 'vacuous' | 'incomplete' }
  /** Dirty reads do not show the order of changes. `why` says where, and `change` what the workload should do. */
  | { readonly kind: 'dirty-reads'; readonly why: string; readonly change: string }

export interface PartitionResult<Op> {
  /** The result of `Model.key` for these operations. */
  readonly key: string | undefined
  /** Also `unknown` if the check ended before this partition's turn because another partition is illegal. */
  readonly verdict: Verdict
  readonly operations: readonly Op[]
  /** The number of operations. */
  readonly size: number
  /** The procedure that gave the verdict: one of `Model.procedures` or `general search`; `none` without a turn. */
  readonly engine: string
  /** Configurations expanded, over all attempts. */
  readonly explored: number
  /**
   * An order that the model accepts. If valid, it contains every operation that returned and the pending ones that took
   * effect, and it has been replayed against the model. Otherwise it contains all operations up to the latest possible
   * return. It is empty if the engine does not know that order; `longestPrefix` finds it.
   */
  readonly linearization: readonly Op[]
  /**
   * Unless valid: the operation where the search got stuck. No order found contains this operation and all that
   * returned before it. If illegal, no such order exists. Absent if the engine does not know it.
   */
  readonly stuck?: Op | undefined
  /** With `stuck`: the operations that were called before that return and are not in the linearization. */
  readonly blocked: readonly Op[]
  /** If illegal: operations that are illegal without the others, if there are a few such ones and they are found. */
  readonly core?: readonly Op[] | undefined
  /** If illegal, but no small set of operations is illegal without the others: the operations that explain it best. */
  readonly unconfirmedCore?: readonly Op[] | undefined
  /** The reason of an unknown verdict, as text for users. Always present if unknown. */
  readonly reason?: string
  /** The same reason for programs. Absent if another partition ended the check, or if a procedure does not say. */
  readonly obstacle?: Obstacle
}

export interface CheckResult<Op> {
  /** Illegal if any partition is, else unknown if any is, else valid. */
  readonly verdict: Verdict
  /** In the order in which the keys first appear. */
  readonly partitions: readonly PartitionResult<Op>[]
  readonly explored: number
  /** What a valid verdict does not cover, as text for users. Absent if every recorded fact was checked. */
  readonly notes?: readonly string[]
  /** The annotations from the options, for `visualize`. */
  readonly annotations?: readonly Annotation[]
}

/** Combines the verdicts of the partitions. */
export function verdictOf(partitions: readonly { readonly verdict: Verdict }[]): Verdict {
  let verdict: Verdict = 'valid'
  for (const each of partitions) {
    if (each.verdict === 'illegal') return 'illegal'
    if (each.verdict === 'unknown') verdict = 'unknown'
  }
  return verdict
}
