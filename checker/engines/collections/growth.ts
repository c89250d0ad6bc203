/**
 * Decides sets and lists that only grow, whose items are unique, and that are only read as a whole. A longer read must
 * contain all items of a shorter one; for a list, it must begin with them. So the reads show the order of the
 * operations: each item was added after the last read without it, and before the first read with it. An item that no
 * read saw was added after all reads, or never if its operation is pending.
 *
 * For example, reads of `[a]` and `[a, c, b]` show the order: add a, read, add b and c, read. For a list, c is before
 * b. The history is legal if no operation returned before the call of an operation that precedes it in this order.
 */
import type { Item } from '../../base/object-model.ts'
import { isPending, type Operation } from '../../base/operation.ts'
import { type Decision, type Limits, refuseForMemory } from '../../base/procedure.ts'
import { contradictionInOrder, type Place, sortByVersion } from '../../base/version-order.ts'

type GrowthOperation = Operation<{ readonly f: string; readonly value?: Item }, readonly Item[] | boolean | null>

/** Returns `undefined` if there are other operations than adds and reads, repeated items, or missing outputs. */
export function decideGrowth(
  kind: 'set' | 'list',
  operations: readonly GrowthOperation[],
  limits: Limits,
): Decision | undefined {
  const adders = new Map<Item, number>()
  const reads: { readonly index: number; readonly items: readonly Item[] }[] = []
  for (const [index, operation] of operations.entries()) {
    const { input, output } = operation
    if (input.f === 'add' || input.f === 'append') {
      const { value = Number.NaN } = input
      if (adders.has(value) || output === false || Number.isNaN(value)) return undefined
      adders.set(value, index)
    } else if (input.f !== 'read') return undefined
    else if (isPending(operation)) continue
    else if (Array.isArray(output)) reads.push({ index, items: output })
    else return undefined
  }
  const refusal = refuseForMemory(operations, limits)
  if (refusal !== undefined) return refusal
  reads.sort((a, b) => a.items.length - b.items.length)

  const illegal: Decision = { verdict: 'illegal', order: [], explored: 0 }
  const longest = reads.at(-1)?.items ?? []
  /** A read of n items is at place n. An add is between the last read without its item and the first read with it. */
  const places = new Map<number, Place>()
  const place = (index: number, version: number) => places.set(index, { version, role: 'read' })
  let seen = 0
  for (const { index, items } of reads) {
    for (const [i, item] of items.entries()) {
      const adder = adders.get(item)
      if (adder === undefined || (kind === 'list' && item !== longest[i])) return illegal
      if (places.has(adder)) continue
      place(adder, kind === 'list' ? i + 0.5 : items.length - 0.5)
      seen++
    }
    // `seen` counts the items of this read and of all shorter ones. It is higher than the number of different items in
    // this read if the read lacks one of them.
    if (seen !== items.length || new Set(items).size !== items.length) return illegal
    place(index, items.length)
  }
  for (const index of adders.values()) {
    const operation = operations[index]
    if (!places.has(index) && operation !== undefined && !isPending(operation)) place(index, longest.length + 0.5)
  }
  const order = sortByVersion(operations, places)
  return contradictionInOrder(operations, places, order) ? illegal : { verdict: 'valid', order, explored: 0 }
}
