/** The sequential specification of an object: how it behaves when operations are executed one at a time. */

import type { Operation } from './operation.ts'
import type { Decision, Limits } from './procedure.ts'

/** A faster way to decide histories of models with a certain structure, tried before the general search. */
export interface Procedure<S, I, O> {
  /** Appears in the result as `engine`: `versions`, `register search`, `unique items` … */
  readonly name: string
  /** Returns `undefined` if it cannot decide this kind of operations. That must not depend on the limits. */
  decide(model: Model<S, I, O>, operations: readonly Operation<I, O>[], limits: Limits): Decision | undefined
}

/**
 * A sequential specification. Its functions must be pure: the search calls them in any order and caches their results.
 * States, inputs and outputs should be plain data without cycles. The order of an object's fields, fields named by symbols
 * and the sign of zero are ignored. Two instances of a class count as different values, which is correct but slow. For
 * states, `equal` and `hash` replace these rules.
 */
export interface Model<S, I, O> {
  init(): S
  /**
   * The possible states after this operation with this output: an empty list if the output is impossible in `state`,
   * one state in a deterministic model, several in a nondeterministic one. An unknown output is `undefined`; then every
   * output is possible. A slow step should call `context.expired()` from time to time, if `context` is given.
   */
  step(state: S, input: I, output: O | undefined, context?: StepContext): readonly S[]
  /** Operations with different keys never influence each other, so each key is checked separately. */
  key?(input: I): string | undefined
  /**
   * Splits a history that no key of a single input can split. Returns groups of indexes, with each operation in exactly
   * one group. Operations of different groups never influence each other. Replaces `key`.
   */
  partition?(operations: readonly Operation<I, O>[]): readonly (readonly number[])[]
  /**
   * True if an operation with this output never changes the state. The search places such an operation as soon as it
   * fits, without trying alternatives. A wrong `true` causes an error.
   */
  readOnly?(input: I, output: O | undefined): boolean
  /**
   * A hint: true if no sequence of operations leads from `state` to a state that accepts this input and output. The
   * search then backtracks. `false` is always sound.
   */
  lost?(state: S, input: I, output: O | undefined): boolean
  /**
   * A hint: the parts of the state that an operation touches, such as its key or keys; `undefined` if it may touch any.
   * Two operations without a common scope must never influence each other: neither changes the parts of the state that
   * the other one reads or writes. With `scope`, the search does not try independent operations in all orders.
   */
  scope?(input: I): string | readonly string[] | undefined
  /** Whether two states are the same. By default they are compared as plain data. */
  equal?(a: S, b: S): boolean
  /** Equal states must have equal hashes. Without it, a model with `equal` is slow. */
  hash?(state: S): string | number
  /**
   * Replaces the operations of one partition, and the model, by equivalent ones that are easier to decide. The result
   * has as many operations in the same order, which differ only in input and output, and it must have exactly the same
   * linearizations. (The linearization found is replayed with the original model and operations.)
   */
  simplify?(operations: readonly Operation<I, O>[]): Simplified<S, I, O>
  /**
   * An output that says less, such as one without a version. A legal history stays legal. Used to find a small core.
   */
  weaken?(output: O): O
  /**
   * Groups of operations, as indexes. If any of these groups are removed from a legal history, it stays legal. By
   * default, each read-only operation is a group. Used to find a small core.
   */
  removable?(operations: readonly Operation<I, O>[]): readonly (readonly number[])[]
  /**
   * A weaker model: it accepts every history that this model accepts, and a history that is legal by it stays legal if
   * any operations are removed. `undefined` if there is no such model for these operations. Used to find a smaller core
   * than `removable` allows.
   */
  relax?(operations: readonly Operation<I, O>[]): Model<unknown, I, O> | undefined
  /**
   * Further ways to reduce a history that keep a legal history legal; `undefined` if there are none for these
   * operations. Used to find a small core.
   */
  shrinking?(operations: readonly Operation<I, O>[]): Shrinking<S, I, O> | undefined
  /** Notes on a valid partition that is legal only because the model is lenient about something. */
  caveats?(operations: readonly Operation<I, O>[]): readonly string[]
  /** Faster procedures for some histories of this model, tried in this order before the general search. */
  readonly procedures?: readonly Procedure<S, I, O>[]
  describeOperation?(input: I, output: O | undefined): string
  describeState?(state: S): string
}

/** Lets a slow step find out whether the check still needs its result. */
export interface StepContext {
  /** True once the time limit of the check is reached. The result of the step is then ignored. */
  expired(): boolean
}

export interface Simplified<S, I, O> {
  readonly model: Model<S, I, O>
  readonly operations: readonly Operation<I, O>[]
}

/** Removes or weakens operations so that a legal history stays legal. Returns `undefined` if it does not apply. */
export type Move<I, O> = <Op extends Operation<I, O>>(operations: readonly Op[]) => readonly Op[] | undefined

/** `given`: the operations start from the model's initial state; `any`: they may start from any state. */
export type Start = 'given' | 'any'

/** The ways of a model to make an illegal history smaller, in addition to `Model.removable`. */
export interface Shrinking<S, I, O> {
  /**
   * Models that differ only in their initial state. If there is a state from which the operations are legal, at least
   * one of these models must accept them.
   */
  anyStart(operations: readonly Operation<I, O>[]): readonly Model<S, I, O>[]
  /** Moves to try on these operations, one after the other. Each is applied to the result of the previous moves. */
  moves(operations: readonly Operation<I, O>[], start: Start): readonly Move<I, O>[]
  /**
   * Small sets of these operations that may be illegal from every state. Removing all other operations must keep a
   * legal history legal. `stuck` is the operation where the search got stuck (`PartitionResult.stuck`).
   */
  pairs?<Op extends Operation<I, O>>(operations: readonly Op[], stuck: Op): Iterable<readonly Op[]>
}
