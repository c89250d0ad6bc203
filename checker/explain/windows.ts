/**
 * Finds windows of a history that are illegal from every state that the object may have had at their start, and shrinks
 * them by moves. A move removes or weakens operations so that a legal history stays legal. Every result is checked
 * again.
 */

import { placeOf } from '../base/data/place-of.ts'
import type { Model, Shrinking, Start } from '../base/model.ts'
import { isPending, type Operation } from '../base/operation.ts'
import { type Budget, Trial } from './trial.ts'

/** The number of returns for which an illegal window is searched. */
const windowsTried = 60
/** A window begins at most this many calls before the operation where the search got stuck. */
const maxCallsBack = 1000
/** With more operations there, most of them pending, no window is searched. */
const maxOperationsNear = 4000
/** The number of illegal windows that are shrunk, beginning with the smallest. */
const windowsShrunk = 8
/** Moves are not tried on more operations: they are slow, and such a core would be too large to read. */
const maxOperationsForMoves = 300
const maxPasses = 12

/**
 * Returns a small core that is illegal from every state, or `undefined` if it finds no such core within the budget.
 * `ordered` is an illegal history in the order of its calls, `stuck` the operation where the search got stuck.
 */
export function coreFromAnyState<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  shrinking: Shrinking<S, I, O>,
  ordered: readonly Op[],
  stuck: Op,
  budget: Budget,
): CoreFromAnyState<S, I, O, Op> | undefined {
  const anywhere = new Trial<S, I, O, Op>((operations) => shrinking.anyStart(operations), budget)
  for (const pair of shrinking.pairs?.(ordered, stuck) ?? []) {
    if (anywhere.isIllegal(pair)) return { core: pair, trial: anywhere }
  }
  const windows = illegalWindows(model, anywhere, ordered, stuck).slice(0, windowsShrunk)
  const parts = windows.map((window) => shrunk(model, shrinking, anywhere, window, 'any'))
  const [smallest] = parts.sort((a, b) => a.length - b.length)
  if (smallest === undefined) return undefined
  return { core: smallest, trial: anywhere }
}

export interface CoreFromAnyState<S, I, O, Op extends Operation<I, O>> {
  readonly core: readonly Op[]
  readonly trial: Trial<S, I, O, Op>
}

/** Removes groups, then applies moves, until nothing more can be removed. */
export function shrunk<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  shrinking: Shrinking<S, I, O>,
  trial: Trial<S, I, O, Op>,
  illegal: readonly Op[],
  start: Start,
): readonly Op[] {
  let core = trial.withoutGroups(model, illegal)
  if (core.length > maxOperationsForMoves) return core
  for (let pass = 0; pass < maxPasses; pass++) {
    const before = core
    for (const move of shrinking.moves(core, start)) {
      const moved = move(core)
      if (moved !== undefined && trial.isIllegal(moved)) core = moved
    }
    if (core === before) break
  }
  return core
}

/**
 * Windows of the history that are illegal from every state, small ones first. For each end, the window starts as late
 * as possible. A window inside a legal window is legal, so the latest start can be found by bisection.
 */
function illegalWindows<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  trial: Trial<S, I, O, Op>,
  ordered: readonly Op[],
  stuck: Op,
): readonly (readonly Op[])[] {
  // An order exists for all operations up to the return of `stuck`, so a window that ends earlier is legal.
  const ends = ordered
    .filter((each) => !isPending(each) && each.return >= stuck.return)
    .sort((a, b) => a.return - b.return)
    .slice(0, windowsTried)
  const earliest = ordered[placeOf(ordered, ({ call }) => call <= stuck.return) - maxCallsBack]
  const early = endingWith(model, ordered, ends.at(-1) ?? stuck)
  const near = earliest === undefined ? early : beginningAt(model, early, earliest.call)
  if (near.length > maxOperationsNear) return []
  const found: (readonly Op[])[] = []
  let latest = earliest?.call ?? Number.NEGATIVE_INFINITY
  for (const end of ends) {
    const upTo = endingWith(model, near, end)
    // A window that starts at or before an earlier illegal window contains that window, so it is not smaller.
    const starts = upTo.map(({ call }) => call).filter((call) => call > latest && call <= end.return)
    const first = latestIllegal(model, trial, upTo, starts)
    if (first === undefined) continue
    latest = first
    found.push(beginningAt(model, upTo, first))
  }
  return found.sort((a, b) => a.length - b.length)
}

/**
 * Returns the index of the latest start whose window is illegal. The starts are ascending, and are searched from the
 * end in doubling steps.
 */
function latestIllegal<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  trial: Trial<S, I, O, Op>,
  upTo: readonly Op[],
  starts: readonly number[],
): number | undefined {
  const isIllegalFrom = (at: number) => trial.isIllegal(beginningAt(model, upTo, starts[at] ?? 0))
  let legal = starts.length
  let illegal = -1
  for (let step = 4; legal > 0; step *= 2) {
    const at = Math.max(0, legal - step)
    if (isIllegalFrom(at)) {
      illegal = at
      break
    }
    legal = at
  }
  if (illegal < 0) return undefined
  while (legal - illegal > 1) {
    const middle = (legal + illegal) >>> 1
    if (isIllegalFrom(middle)) illegal = middle
    else legal = middle
  }
  return starts[illegal]
}

/**
 * The history up to the return of `end`. Operations that return later become pending and lose their output; read-only
 * ones are removed. If the whole history is legal, so is this part.
 */
export function endingWith<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  operations: readonly Op[],
  end: Op,
): readonly Op[] {
  return operations
    .filter((each) => each.call <= end.return)
    .flatMap((each) => (each.return <= end.return ? [each] : open(model, each)))
}

/**
 * The history from a time on, without the operations that returned before. If the whole history is legal, this part is
 * legal from some state. To see this, take a legal order of the whole history and cut it after the last operation that
 * returned before `time`. All operations called at `time` or later are after the cut. Operations that were running at
 * `time` may be before or after it, so they become pending.
 */
export function beginningAt<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  operations: readonly Op[],
  time: number,
): readonly Op[] {
  return operations
    .filter((each) => each.return >= time)
    .flatMap((each) => (each.call >= time || isPending(each) ? [each] : open(model, each)))
}

/** The operation as a pending one, or an empty list if it is read-only. */
function open<S, I, O, Op extends Operation<I, O>>({ readOnly }: Model<S, I, O>, operation: Op): readonly Op[] {
  if (isPending(operation) && operation.output === undefined) return [operation]
  if (readOnly?.(operation.input, operation.output) === true) return []
  return [{ ...operation, output: undefined, return: Number.POSITIVE_INFINITY }]
}
