/** Finds the responses that say nothing, as they only repeat their argument: `:ok :enqueue 1` after `:invoke :enqueue 1`. */

import { groupBy } from '../../../base/data/group-by.ts'
import { functionOf, isTxnFunction, takesNothing } from '../../events/functions.ts'
import type { Op } from '../ops/op.ts'
import type { Fail } from '../table/table.ts'

export interface RepeatsContext {
  /** Whether the ops are in the order in which they happened. Otherwise their times show that order. */
  readonly isLog: boolean
  /** What the user said about the responses of a counter. */
  readonly addsReturnSums: boolean | undefined
  readonly notes: string[]
  readonly fail: Fail
}

/** Returns the functions whose responses all repeat their argument. */
export function repeatingFunctions(ops: readonly Op[], context: RepeatsContext): ReadonlySet<string> {
  const functions = [...new Set(ops.map(({ f }) => f))]
  // The invocation of a dequeue may already show the item that it will return.
  const returnsItems = (f: string) => f === 'drain' || takesNothing(functionOf(['dequeue', 'pop', 'read'], f))
  const found = new Set(functions.filter((f) => !isTxnFunction(f) && !returnsItems(f)))
  const arguments_ = new Map<number, string>()
  for (const { type, process, f, value } of ops) {
    if (!found.has(f)) continue
    const text = JSON.stringify(value)
    if (type === 'invoke') arguments_.set(process, text)
    else if (type === 'ok' && text !== arguments_.get(process)) found.delete(f)
  }
  const adds = functions.filter((f) => functionOf(['add'], f) === 'add')
  if (context.addsReturnSums === false) return new Set([...found, ...adds])
  if (context.addsReturnSums === true) for (const f of adds) found.delete(f)
  else if (found.has('add') && functions.length === 1 && areSums(ops, context)) found.delete('add')
  return found
}

/**
 * Nothing reads the counter, and each add returned its amount. If the amounts differ, these are no sums. If they are
 * equal, it may be a counter that loses updates. That is likely if all adds overlap, and unlikely if three follow each
 * other, since the counter would then never count.
 */
function areSums(ops: readonly Op[], { isLog, notes, fail }: RepeatsContext): boolean {
  const adds = acknowledgedAdds(ops, isLog)
  const [first] = adds
  if (adds.length < 2 || typeof first?.op.value !== 'number') return false
  if (adds.some(({ op }) => op.value !== first.op.value)) return false
  const counters = [...groupBy(adds, ({ op }) => op.key).values()]
  const longest = counters.reduce((most, each) => Math.max(most, longestSequence(each)), 0)
  if (longest === 2) {
    fail(
      `each add returned ${first.op.value}, which may be the sum or only its amount again, as in Jepsen; pass ` +
        '--adds-return-sums or --no-adds-return-sums',
      first.op.row,
    )
  }
  if (longest > 2) {
    notes.push(
      'nothing reads this counter and each add returned its amount, so this proves nothing; see --adds-return-sums',
    )
  }
  if (longest === 1) notes.push('if each add only repeats its amount, as in Jepsen, pass --no-adds-return-sums')
  return longest === 1
}

interface Interval {
  readonly op: Op
  readonly call: number
  readonly end: number
}

/** In the order of their ends. */
function acknowledgedAdds(ops: readonly Op[], isLog: boolean): readonly Interval[] {
  const open = new Map<number, Omit<Interval, 'end'>>()
  const adds = ops.flatMap((op, place) => {
    const time = isLog ? place : Number.isNaN(op.time) ? Number.POSITIVE_INFINITY : op.time
    if (op.type === 'invoke') open.set(op.process, { op, call: time })
    const begun = open.get(op.process)
    return op.type === 'ok' && op.f === 'add' && begun !== undefined ? [{ ...begun, end: time }] : []
  })
  return adds.sort((a, b) => Number(a.end > b.end) - Number(a.end < b.end))
}

/** The most operations of which each began after the one before had ended. */
function longestSequence(intervals: readonly Interval[]): number {
  let length = 0
  let last: number = Number.NEGATIVE_INFINITY
  for (const { call, end } of intervals) {
    if (call <= last) continue
    last = end
    length++
  }
  return length
}
