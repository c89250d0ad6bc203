/** The interface of reductions. They remove old operations of a key without changing the verdict of its history. */
import type { Model } from '../../base/model.ts'
import type { Operation } from '../../base/operation.ts'

/**
 * The part of a key's history that a monitor keeps. Its operations are legal from the state `init` if and only if the
 * whole history is legal. This must remain true for all later operations and all possible ends of the open ones.
 */
export interface Residue<S, I, O> {
  readonly init: S
  readonly operations: readonly Operation<I, O>[]
  /**
   * Whether the residue cannot stand for the whole history any more once this later operation is added. The verdict of
   * the key is then `unknown`. Absent if there are no such operations.
   */
  readonly excludes?: (operation: Operation<I, O>) => boolean
}

/** Facts about the pending operations of a residue. */
export interface Moment {
  /**
   * Whether the operation may still return. A pending operation that cannot is indeterminate: its end is never known.
   */
  isOpen(id: number): boolean
  /** The earliest call of the operations that may still return; infinite if there are none. */
  readonly earliestOpen: number
  /** A time before every call. */
  readonly begin: number
}

/**
 * Returns a smaller residue, or `undefined` if the reduction does not apply. `model` begins in the state of the
 * residue, and the operations must be legal.
 */
export type Reduction<S, I, O> = (
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  moment: Moment,
) => Residue<S, I, O> | undefined
