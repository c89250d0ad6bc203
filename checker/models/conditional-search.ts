/**
 * Decides the history of a key with conditional writes. It adds one rule that no single step can check: a tag stands for
 * one value. Without it, any write that timed out could have brought back any tag, and would hide a lost update.
 *
 * The general search considers every earlier timeout at every step, which is too slow for a long history. So it first
 * gets one segment at a time, with the few timeouts that are likely to matter. If a segment has no order, two weaker
 * histories are checked, each of which is legal if the whole one is: a window before the operation where the search got
 * stuck, and the values without the conditions. Only if that decides nothing, it searches the whole history.
 */

import { isPending } from '../base/operation.ts'
import type { Decision, Limits } from '../base/procedure.ts'
import { check } from '../engines/check/check.ts'
import {
  isWrite,
  plainModel,
  simplified,
  type Tags,
  tagsIn,
  windowOf,
  windowsBefore,
  withEqualTimeouts,
  withoutConditions,
} from './conditional-parts.ts'
import { inSegments, Searches } from './conditional-segments.ts'
import { type ConditionalModel, isObserver, type ConditionalOperation as Op } from './conditional-step.ts'

/** A longer history is explained by the operations near the one where the search got stuck. */
const maxToMinimize = 12
/** After a segment that is neither ordered nor refuted, the search begins again this often to find a clear violation. */
const maxRestarts = 16

export function decideConditional(
  model: ConditionalModel,
  given: readonly Op[],
  limits: Limits,
  segmentSize = 200,
  { values, conflict }: Tags = tagsIn(given),
): Decision {
  if (conflict !== undefined) {
    return { verdict: 'illegal', order: [], explored: 0, unconfirmedCore: conflict.map((op) => given.indexOf(op)) }
  }
  const initial = model.init()
  // From here on, the id of an operation is its index.
  const operations = simplified(given, initial.value).map((each, id) => ({ ...each, id }))
  const searches = new Searches(operations, values, limits)
  const illegal = (id: number, known: Pick<Decision, 'order' | 'stuck'> = { order: [] }): Decision => ({
    ...known,
    verdict: 'illegal',
    explored: searches.explored,
    ...(operations.length > maxToMinimize && { unconfirmedCore: near(operations, operations[id] as Op) }),
  })
  const isRefuted = (id: number) => {
    for (const window of windowsBefore(operations, operations[id] as Op)) {
      const { verdict } = searches.run(initial, withEqualTimeouts(window, values), 1 / 8)
      if (verdict !== 'valid') return verdict === 'illegal'
    }
    return false
  }
  if (operations.length > segmentSize) {
    const segments = { searches, segmentSize, isRefuted, size: operations.length }
    let found = inSegments(initial, operations, { ...segments, maxBack: 8 })
    if (found.stuck === undefined) return { verdict: 'valid', order: found.order, explored: searches.explored }
    const first = found.stuck
    if (found.isRefuted) return illegal(first)
    const maxConfigurations = limits.isOver() ? 0 : Math.ceil(searches.left / 2)
    const { partitions, explored } = check(plainModel(model), withoutConditions(operations), { maxConfigurations })
    searches.explored += explored
    if (partitions[0]?.verdict === 'illegal') return illegal(partitions[0].stuck?.id ?? first)
    for (let restarts = 0; !found.isRefuted && restarts < maxRestarts; restarts++) {
      const time = operations[found.stuck ?? -1]?.return ?? Number.POSITIVE_INFINITY
      const write = operations.find((each) => each.call > time && isWrite(each))
      if (write === undefined || searches.left === 0 || limits.isOver()) break
      found = inSegments(initial, windowOf(operations, write), { ...segments, maxBack: 0 })
    }
    if (found.isRefuted) return illegal(found.stuck ?? first)
  }
  const { stuck, ...found } = searches.run(initial, operations, 3 / 4)
  if (stuck === undefined) return { ...found, explored: searches.explored }
  // `simplified` may have given a return to a pending operation.
  const known = isPending(given[stuck] as Op) ? { order: [] } : { order: found.order, stuck }
  if (found.verdict === 'illegal' || isRefuted(stuck)) return illegal(stuck, known)
  return { ...found, ...known, explored: searches.explored }
}

/** The indexes of `last`, of the last change before it, and of the completed operations in between. */
function near(operations: readonly Op[], last: Op): readonly number[] {
  const before = operations.findLast((each) => each.return < last.call && !isObserver(each)) ?? last
  const isNear = (each: Op) => !isPending(each) && each.return >= before.call && each.call <= last.return
  return operations.filter(isNear).map(({ id }) => id)
}
