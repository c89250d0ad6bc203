/**
 * Finds the longest legal prefix of an illegal history, and the operation whose return makes it illegal. Used if an
 * engine returns `illegal` without this operation (`stuck`). Each prefix of a legal history is legal, so bisection over
 * the number of returns finds the longest one.
 */

import type { Model } from '../base/model.ts'
import { isPending, type Operation } from '../base/operation.ts'
import { type CheckOptions, check } from '../engines/check/check.ts'
import { blockedAt } from '../engines/check/partition.ts'
import { nextStates } from '../engines/check/replay.ts'
import { type Deadline, noDeadline } from './deadline.ts'

export interface LongestPrefix<Op> {
  /** The operation whose return ends the shortest illegal prefix; `undefined` if the check did not return illegal. */
  readonly stuck?: Op
  /** False if a budget ran out: then a shorter prefix may be illegal too. */
  readonly isExact: boolean
  /**
   * An order that the model accepts. It contains all operations that returned before `stuck` returned. An operation that
   * returned later, or `stuck` itself, is a copy without its response if the order needs it but the response does not fit.
   */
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
    return { verdict, linearization: order }
  }
  const recorded = (order: readonly Op[]) => withResponses(model, order, (each) => byId.get(each.id) ?? each)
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
    if (deadline.isOver()) return { isExact: false, linearization: recorded(linearization), blocked: [], explored }
    if (found.verdict === 'illegal') {
      illegal = middle
      continue
    }
    if (found.verdict === 'unknown') isExact = false
    else linearization = found.linearization
    legal = middle
  }
  const stuck = returned[illegal - 1]
  const order = recorded(linearization)
  if (stuck === undefined) return { isExact: false, linearization: order, blocked: [], explored }
  return { stuck, isExact, linearization: order, blocked: blockedAt(stuck, operations, order), explored }
}

/**
 * In the order of a prefix, an operation that returned later has no response, so it may have had another effect than the
 * recorded one: a dequeue that found nothing may have taken an item. Each such operation is left out if the model accepts
 * the order without it. Otherwise it gets its response back, if the model accepts that.
 */
function withResponses<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  order: readonly Op[],
  recordedOf: (operation: Op) => Op,
): readonly Op[] {
  const after = (states: readonly S[], some: readonly Op[]) =>
    some.reduce((before, each) => nextStates(model, before, each), states)
  const places = order.flatMap((each, place) => (recordedOf(each) === each ? [] : [place]))
  let states: readonly S[] = [model.init()]
  const copies = places.map((place, at) => {
    states = after(states, order.slice(places[at - 1] ?? 0, place))
    return { place, states }
  })
  const result = [...order]
  // Going backwards keeps the places and the states of the other copies.
  for (const { place, states: before } of copies.toReversed()) {
    const [recorded, rest] = [recordedOf(order[place] as Op), result.slice(place + 1)]
    if (after(before, rest).length > 0) result.splice(place, 1)
    else if (after(before, [recorded, ...rest]).length > 0) result[place] = recorded
  }
  return result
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
