/**
 * Tests hypotheses about an illegal partition, such as "this read was stale", by checking a changed copy of it. The
 * results only choose the operation that an explanation blames. They never decide a verdict.
 */

import type { Model } from '../base/model.ts'
import { ModelError } from '../base/model-error.ts'
import { isPending, type Operation } from '../base/operation.ts'
import type { CheckResult, Verdict } from '../base/result.ts'
import { check } from '../engines/check/check.ts'
import type { Deadline } from './deadline.ts'
import { excerptOf } from './excerpt.ts'
import { endingWith, longestPrefixBy } from './longest-prefix.ts'
import { longHistory } from './minimize.ts'

type AnyModel = Model<unknown, unknown, unknown>

/** A step is an operation in one check, or a configuration of its search. */
const maxSteps = 3_000_000
/** A longer partition would use up the steps before any hypothesis is confirmed. */
const maxOperations = 150_000

export class Hypotheses {
  readonly model: AnyModel
  readonly #deadline: Deadline
  steps = 0

  constructor(model: AnyModel, deadline: Deadline) {
    this.model = model
    this.#deadline = deadline
  }

  get isBudgetUsedUp(): boolean {
    return this.steps >= maxSteps || this.#deadline.isOver()
  }

  /** Returns `undefined` if the budget does not allow the check. */
  check<Op extends Operation<unknown, unknown>>(operations: readonly Op[]): CheckResult<Op> | undefined {
    if (this.isBudgetUsedUp || operations.length > maxOperations) return undefined
    this.steps += operations.length
    try {
      const result = check(this.model, operations, this.#deadline.limit(limitsFor(operations)))
      this.steps += result.explored
      return result
    } catch (error) {
      // A user's model need not know the operations that failed.
      if (error instanceof ModelError) return undefined
      throw error
    }
  }

  verdictOf(operations: readonly Operation<unknown, unknown>[]): Verdict {
    return this.check(operations)?.verdict ?? 'unknown'
  }

  /** The response that ends the shortest illegal prefix, or else the verdict. */
  firstWrong<Op extends Operation<unknown, unknown>>(operations: readonly Op[]): Op | 'valid' | 'unknown' {
    const { verdict = 'unknown', partitions = [] } = this.check(operations) ?? {}
    if (verdict !== 'illegal') return verdict
    return partitions.find((each) => each.verdict === 'illegal')?.stuck ?? this.#bisected(operations) ?? 'unknown'
  }

  #bisected<Op extends Operation<unknown, unknown>>(operations: readonly Op[]): Op | undefined {
    const limits = limitsFor(operations)
    if (operations.length > longHistory && this.model.removable !== undefined) {
      this.steps += 3 * operations.length
      return excerptOf(this.model, operations, undefined, { ...limits, deadline: this.#deadline })?.stuck
    }
    this.steps += (operations.length * Math.log2(operations.length + 1)) / 2
    if (this.isBudgetUsedUp) return undefined
    const { explored, stuck } = longestPrefixBy(this.#deadline, this.model, operations, limits)
    this.steps += explored
    return stuck
  }

  /**
   * Finds the items that may make a history legal alone, in their order, by group testing. `relaxed` returns a history
   * that is legal whenever any one of the given items helps. If it is illegal, the whole group is skipped.
   */
  *promising<T>(
    items: readonly T[],
    relaxed: (group: readonly T[]) => readonly Operation<unknown, unknown>[],
  ): Generator<T> {
    if (items.length === 0 || this.isBudgetUsedUp || this.verdictOf(relaxed(items)) === 'illegal') return
    if (items.length === 1) return yield* items
    yield* this.promising(items.slice(0, items.length >> 1), relaxed)
    yield* this.promising(items.slice(items.length >> 1), relaxed)
  }
}

/** Whether the model knows from the input alone that an operation is read-only. */
export function isRead(model: AnyModel, { input }: Operation<unknown, unknown>): boolean {
  return model.readOnly?.(input, undefined) === true
}

/** The operation without its response. It may take effect at any time after its call, or never. */
export function asPending<Op extends Operation<unknown, unknown>>(operation: Op): Op {
  return { ...operation, output: undefined, return: Number.POSITIVE_INFINITY }
}

/** The history without one response. A legal history stays legal, as a pending operation can do what it did before. */
export function withoutResponse<Op extends Operation<unknown, unknown>>(
  model: AnyModel,
  operations: readonly Op[],
  wrong: Op,
): readonly Op[] {
  const left = model.readOnly?.(wrong.input, wrong.output) ? [] : [asPending(wrong)]
  return operations.flatMap((each) => (each.id === wrong.id ? left : [each]))
}

/** The history in which an operation may take effect at any time before its return, as a stale read does. */
export function withEarly<Op extends Operation<unknown, unknown>>(operations: readonly Op[], early: Op): readonly Op[] {
  const call = operations.reduce((first, each) => Math.min(first, each.call), early.call)
  return operations.map((each) => (each.id === early.id ? { ...each, call } : each))
}

/** The history up to the return of `end`, without the responses of that instant. */
export function endingBefore<Op extends Operation<unknown, unknown>>(
  operations: readonly Op[],
  end: Op,
): readonly Op[] {
  return endingWith(operations, end, (each) => !isPending(each) && each.return < end.return)
}

function limitsFor({ length }: readonly unknown[]): { readonly maxConfigurations: number } {
  return { maxConfigurations: 20_000 + 5 * length }
}
