/**
 * Finds a stale read that shows only at a later response.
 *
 *     write 1  |--------|
 *     write 2      |--------|
 *     read 1                   |--|
 *     cas 2 to 3                     |--|
 *
 * Up to the read, the order "write 2, write 1" fits. So the history becomes illegal only at the compare-and-set, which
 * looks like a lost update. But one stale read explains everything, so the read gets the blame.
 *
 * A read counts as stale if the history is legal once that read may take effect before its call.
 */

import type { Operation } from '../base/operation.ts'
import { nextStates } from '../engines/check/replay.ts'
import { endingBefore, type Hypotheses, isRead, withEarly, withoutResponse } from './hypotheses.ts'
import { endingWith } from './longest-prefix.ts'

export interface StaleRead<Op> {
  readonly read: Op
  /** In one order that fits the other operations, this change made the result of the read outdated. */
  readonly change: Op
}

/**
 * `stuck` is the response that ends the shortest illegal prefix. Returns the latest read up to that one whose staleness
 * explains as much of the history as a wrong `stuck` would.
 */
export function staleReadAt<Op extends Operation<unknown, unknown>>(
  hypotheses: Hypotheses,
  operations: readonly Op[],
  stuck: Op,
): StaleRead<Op> | undefined {
  const { model } = hypotheses
  const next = hypotheses.firstWrong(withoutResponse(model, operations, stuck))
  if (next === 'unknown') return undefined
  const scope = next === 'valid' ? operations : scopeBetween(hypotheses, operations, { stuck, next })
  if (hypotheses.verdictOf(scope) !== 'illegal') return undefined
  const reads = scope
    .filter((each) => isRead(model, each) && each.return <= stuck.return)
    .sort((a, b) => b.return - a.return || Number(b.id === stuck.id) - Number(a.id === stuck.id))
  // No operation depends on a read. So a history that is legal with an early read is also legal without that read.
  const without = (some: readonly Op[]) => [...new Set(scope).difference(new Set(some))]
  for (const read of hypotheses.promising(reads, without)) {
    const result = hypotheses.check(withEarly(scope, read))
    const order = result?.partitions.find((each) => each.operations.some(({ id }) => id === read.id))?.linearization
    const change = result?.verdict === 'valid' && order ? changeAfter(hypotheses, order, read) : undefined
    if (change !== undefined) return { read, change: operations.find(({ id }) => id === change.id) ?? change }
  }
  return undefined
}

/** The part of the history that a stale read must explain. `next` is wrong even without the response of `stuck`. */
function scopeBetween<Op extends Operation<unknown, unknown>>(
  { model }: Hypotheses,
  operations: readonly Op[],
  { stuck, next }: { readonly stuck: Op; readonly next: Op },
): readonly Op[] {
  if (next.return <= stuck.return) return endingWith(operations, stuck)
  // To take the blame from another read, it must explain more than that one.
  return isRead(model, stuck) ? endingWith(operations, next) : endingBefore(operations, next)
}

/** The first operation behind the read after which its result no longer fits. */
function changeAfter<Op extends Operation<unknown, unknown>>(
  { model }: Hypotheses,
  order: readonly Op[],
  read: Op,
): Op | undefined {
  let states: readonly unknown[] = [model.init()]
  let isBehind = false
  return order.find((each) => {
    states = nextStates(model, states, each)
    isBehind ||= each.id === read.id
    return isBehind && nextStates(model, states, read).length === 0
  })
}
