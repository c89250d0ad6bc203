/**
 * Cuts a long illegal history down to the part where it becomes illegal, at the cost of about two checks.
 *
 * The returns are bisected. If the first half is illegal, the second half is dropped. If the first half is legal, most of
 * it is dropped instead. So each check is half as long as the one before it.
 *
 * Operations are only dropped in ways that keep a legal history legal, so an illegal excerpt proves that the history is
 * illegal. The reverse does not hold, because the anomaly may need an operation that was dropped. Then there is no excerpt.
 */
import type { Model, Start } from '../base/model.ts'
import { byCall, isPending, type Operation } from '../base/operation.ts'
import { endingWith } from './longest-prefix.ts'
import { type Budget, removableOf, Trial } from './trial.ts'
import { beginningAt } from './windows.ts'

export interface Excerpt<Op> {
  /** In the order of their calls. Some may have become pending. */
  readonly operations: readonly Op[]
  /** `any` if the operations are illegal from every state, and say nothing about the initial one. */
  readonly start: Start
  /** The operation whose return makes the excerpt illegal. */
  readonly stuck: Op
}

/** So many returns of a legal part are kept, because an anomaly consists of operations that are close to each other. */
const margin = 200

/** `stuck` is the operation where the search got stuck, if that is known. */
export function excerptOf<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  operations: readonly Op[],
  stuck: Op | undefined,
  budget: Budget,
): Excerpt<Op> | undefined {
  const returned = operations.filter((each) => !isPending(each)).sort(byReturn)
  let left: Omit<Excerpt<Op>, 'stuck'> = { operations: operations.toSorted(byCall), start: 'given' }
  const upTo = (returns: number) => {
    const end = returned[returns - 1]
    return end === undefined ? [] : endingWith(left.operations, end, (each) => byReturn(each, end) <= 0)
  }
  const isIllegal = (part: readonly Op[]) => {
    const models = left.start === 'any' ? model.shrinking?.(part)?.anyStart(part) : [model]
    return models !== undefined && new Trial<S, I, O, Op>(() => models, budget).isIllegal(part)
  }
  const dropPast = (returns: number) => {
    const first = returned[returns - margin]
    if (first !== undefined) left = withoutPast(model, left, first.return)
  }
  /** The numbers of returns of the longest legal prefix, and of the shortest illegal one, that are known. */
  let [legal, illegal] = [0, returned.length]
  if (stuck !== undefined) {
    illegal = returned.findLastIndex((each) => each.return === stuck.return) + 1
    legal = illegal - 1
    left = { ...left, operations: upTo(illegal) }
    dropPast(legal)
  }
  while (illegal - legal > 1) {
    if (budget.deadline.isOver()) return undefined
    const middle = (legal + illegal) >>> 1
    const early = upTo(middle)
    if (isIllegal(early)) {
      left = { ...left, operations: early }
      illegal = middle
    } else {
      dropPast(middle)
      legal = middle
    }
  }
  const last = stuck ?? returned[illegal - 1]
  return last !== undefined && isIllegal(left.operations) ? { ...left, stuck: last } : undefined
}

/**
 * Removes the groups (`Model.removable`) that ended before a time. If most earlier operations remain, as they do when
 * values repeat, the history begins at that time in any state instead.
 */
function withoutPast<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  { operations, start }: Omit<Excerpt<Op>, 'stuck'>,
  time: number,
): Omit<Excerpt<Op>, 'stuck'> {
  if (start === 'any') return { operations: beginningAt(model, operations, time), start }
  const isPast = operations.map((each) => (isPending(each) ? each.call : each.return) < time)
  const isGone = new Uint8Array(operations.length)
  for (const group of removableOf(model, operations)) {
    if (group.every((place) => isPast[place])) for (const place of group) isGone[place] = 1
  }
  const kept = operations.filter((_, place) => isGone[place] === 0)
  const isLong = kept.filter((each) => each.return < time).length > 10 * margin
  return isLong && model.shrinking?.(kept) !== undefined
    ? { operations: beginningAt(model, operations, time), start: 'any' }
    : { operations: kept, start }
}

function byReturn(a: Operation<unknown, unknown>, b: Operation<unknown, unknown>): number {
  return a.return - b.return || a.id - b.id
}
