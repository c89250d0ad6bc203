/**
 * Builds a linearization from the sorted blocks of `blocks.ts`, without a search. It succeeds for nearly all legal
 * histories with unique values. The order is a guess, so it is replayed, and the search decides if that fails.
 *
 * The blocks give the order of the writes, and each read follows its source. Each write takes effect as early as it can:
 * after its call, after the write before it, and after the calls of that write's reads. The refusals are then placed
 * from the latest call to the earliest:
 *
 *  1. If another value than the refused one is there at the call, the refusal takes effect at its call.
 *  2. Otherwise it follows the next write, if that takes effect before the refusal returns.
 *  3. Otherwise the write of the refused value is delayed until the call, and the refusal directly precedes it. This does
 *     not affect the refusals that have their places, because they were called later.
 */
import { placeOf } from '../../base/data/place-of.ts'
import type { Blocks, Node } from './blocks.ts'
import { infinity, none, type RegisterHistory, type RegisterOperation } from './operations.ts'

/** A write with the operations that see its value. */
interface Stretch {
  readonly write: RegisterOperation
  /** The position at which the write takes effect. */
  at: number
  /** The latest call first. */
  readonly observers: RegisterOperation[]
}

/** Returns indexes into the operations of the partition, or `undefined` if it finds no order. */
export function orderOfBlocks(history: RegisterHistory, { nodes, roots }: Blocks): readonly number[] | undefined {
  const stretches: Stretch[] = []
  let at = none
  for (const root of roots) {
    for (let node: Node | undefined = root; node !== undefined; node = node.swap) {
      node.rank = stretches.length
      stretches.push({ write: node.operation, at: Math.max(at, node.operation.call), observers: [] })
      at = Math.max(at, node.latestCall)
    }
  }
  for (let i = nodes.length - 1; i >= 0; i--) {
    const { operation, source } = nodes[i] as Node
    if (operation.puts !== none) continue
    const rank = operation.meets === none ? placeRefusal(operation, stretches) : source?.rank
    const stretch = rank === undefined ? undefined : stretches[rank]
    if (stretch === undefined) return undefined
    stretch.observers.push(operation)
  }
  const order: RegisterOperation[] = []
  for (const { write, observers } of stretches) {
    // The write of the initial value is no operation.
    if (write.call !== none) order.push(write)
    for (const each of observers.reverse()) order.push(each)
  }
  return isLinearization(order, history) ? order.map(({ operation }) => operation) : undefined
}

/** Returns the index of the stretch. An operation that observes nothing is placed like a refusal of no value. */
function placeRefusal({ call, return: end, refuses }: RegisterOperation, stretches: readonly Stretch[]): number {
  const rank = placeOf(stretches, ({ at }) => at < call) - 1
  const present = stretches[rank]
  if (present?.write.puts !== refuses) return rank
  if ((stretches[rank + 1]?.at ?? infinity) < end) return rank + 1
  present.at = call
  return rank - 1
}

/** The order contains no operation twice. */
function isLinearization(order: readonly RegisterOperation[], { initial, operations }: RegisterHistory): boolean {
  let [value, latestCall, returned] = [initial, none, 0]
  for (const { meets, refuses, puts, call, return: end } of order) {
    latestCall = Math.max(latestCall, call)
    if (end < latestCall || refuses === value || (meets !== none && meets !== value)) return false
    if (puts !== none) value = puts
    if (end < infinity) returned++
  }
  return returned === operations.reduce((count, each) => count + (each.return < infinity ? 1 : 0), 0)
}
