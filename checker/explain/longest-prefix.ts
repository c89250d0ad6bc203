/**
 * Finds the longest legal prefix of an illegal history, and the operation whose return makes it illegal. Used if an
 * engine returns `illegal` without this operation (`stuck`). Each prefix of a legal history is legal, so bisection over
 * the number of returns finds the longest one.
 */

import type { Model } from '../base/model.ts'
import { isPending, type Operation } from '../base/operation.ts'
import { type CheckOptions, check } from '../engines/check/check.ts'
import { blockedAt } from '../engines/check/partition.ts'
import { type Deadline, noDeadline } from './deadline.ts'

export interface LongestPrefix<Op> {
  /** The operation whose return ends the shortest illegal prefix; `undefined` if the check did not return illegal. */
  readonly stuck?: Op
  /** False if a budget ran out: then a shorter prefix may be illegal too. */
  readonly isExact: boolean
  /** An order that the model accepts. It contains all operations that returned before `stuck` returned. */
  readonly linearization: readonly Op[]
  /** The operations that were called before `stuck` returned and are not in the linearization. */
  readonly blocked: readonly Op[]
  readonly explored: number
}

/**
 * Takes the operations of one partition. This takes about 20 checks, and the limits in `options` apply to each of them.
 */
export function longestPrefix<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  operations: readonly Op[],
  options: CheckOptions = {},
): LongestPrefix<Op> {
  return longestPrefixBy(noDeadline, model, operations, options)
}

/** Like `longestPrefix`, but gives up at the deadline, without `stuck`. */
export function longestPrefixBy<S, I, O, Op extends Operation<I, O>>(
  deadline: Deadline,
  model: Model<S, I, O>,
  operations: readonly Op[],
  options: CheckOptions,
): LongestPrefix<Op> {
  if (deadline.isOver()) return { isExact: false, linearization: [], blocked: [], explored: 0 }
  const returned = operations.filter((each) => !isPending(each)).sort((a, b) => a.return - b.return)
  let explored = 0
  const byId = new Map(operations.map((each) => [each.id, each]))
  const decide = (returns: number) => {
    const last = returned[returns - 1]
    const passed = new Set(returned.slice(0, returns))
    const prefix = last === undefined ? [] : endingWith(operations, last, (each) => passed.has(each))
    const { verdict, partitions, ...found } = check(model, prefix, deadline.limit(options))
    explored += found.explored
    const order = partitions.length === 1 ? (partitions[0]?.linearization ?? []) : []
    return { verdict, linearization: order.flatMap(({ id }) => byId.get(id) ?? []) }
  }
  const whole = decide(returned.length)
  if (whole.verdict !== 'illegal') {
    return { isExact: whole.verdict === 'valid', linearization: whole.linearization, blocked: [], explored }
  }
  let isExact = true
  let legal = 0
  let illegal = returned.length
  let linearization: readonly Op[] = []
  while (illegal - legal > 1) {
    const middle = (legal + illegal) >>> 1
    const found = decide(middle)
    if (deadline.isOver()) return { isExact: false, linearization, blocked: [], explored }
    if (found.verdict === 'illegal') {
      illegal = middle
      continue
    }
    if (found.verdict === 'unknown') isExact = false
    else linearization = found.linearization
    legal = middle
  }
  const stuck = returned[illegal - 1]
  if (stuck === undefined) return { isExact: false, linearization, blocked: [], explored }
  return { stuck, isExact, linearization, blocked: blockedAt(stuck, operations, linearization), explored }
}

/** The history up to the return of `end`. Operations that return later become pending and lose their output. */
export function endingWith<Op extends Operation<unknown, unknown>>(
  operations: readonly Op[],
  end: Op,
  hasReturned: (operation: Op) => boolean = (each) => each.return <= end.return,
): readonly Op[] {
  return operations
    .filter((each) => each.call <= end.return)
    .map((each) =>
      hasReturned(each) || isPending(each) ? each : { ...each, output: undefined, return: Number.POSITIVE_INFINITY },
    )
}
