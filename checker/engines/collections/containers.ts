/**
 * Decides queues, stacks and priority queues in which no item is put twice, in about the time that it takes to sort the
 * operations. The idea is that of Lee & Mathur, "Efficient decrease-and-conquer linearizability monitoring" (OOPSLA
 * 2025, arXiv 2410.04581): choose an item that can go first, and continue with the others. If no item can go first, the
 * history is illegal.
 *
 * Since no item is put twice, the answers show which put and which take belong together. The history is replayed in the
 * order of time (`container-replay.ts`). Each put takes effect as late as possible, and each take as early as possible,
 * so an item is in the container only while it must be. One choice remains: if several puts overlap, which one goes
 * first? Each kind of container has a rule for this, `goesFirst`:
 *
 * - queue: the item that is taken first;
 * - stack: the item that can be taken last;
 * - priority queue: any, because the order of the puts does not matter.
 *
 * For example, "a" is popped before "b":
 *
 *     push a    ├──────┤
 *     push b       ├──────┤
 *     pop -> a                ├───┤
 *     pop -> b                       ├───┤
 *
 * When `push a` returns, one of the pushes must take effect. `b` can be popped last, so it is pushed first. Then `a` is
 * above it, and the history is legal. If `push b` had begun after `push a` had returned, `a` would be below `b`.
 *
 * Items that no completed take got may have been taken by pending takes. They are assigned to the pending takes in the
 * order of their puts. For a queue, this is the best assignment. Other containers may need another one. So if the
 * history is illegal with this assignment, but legal without these items, the general search decides.
 */
import type { Item } from '../../base/object-model.ts'
import { isPending } from '../../base/operation.ts'
import { type Decision, type Limits, refuseForMemory } from '../../base/procedure.ts'
import { type Container, type ContainerOperation, linearized, type Stay } from './container-replay.ts'

/** Returns `undefined` if an item is put twice, or if pending takes leave too many possibilities. */
export function decideContainer<S>(
  container: Container<S>,
  operations: readonly ContainerOperation[],
  limits: Limits,
): Decision | undefined {
  const indexes = new Map(operations.map((operation, index) => [operation, index]))
  const indexesOf = (some: readonly ContainerOperation[]) => some.map((operation) => indexes.get(operation) ?? -1)
  const illegal: Decision = { verdict: 'illegal', order: [], explored: 0 }
  const puts = new Map<Item, ContainerOperation>()
  for (const operation of operations) {
    const { value } = operation.input
    if (value === undefined) continue
    if (puts.has(value) || Number.isNaN(value)) return undefined
    puts.set(value, operation)
  }
  const refusal = refuseForMemory(operations, limits)
  if (refusal !== undefined) return refusal

  const takes = new Map<Item, ContainerOperation>()
  const empties: ContainerOperation[] = []
  const pendingTakes: ContainerOperation[] = []
  for (const operation of operations.toSorted((a, b) => a.call - b.call)) {
    const { input, output } = operation
    if (input.value !== undefined) continue
    if (isPending(operation)) pendingTakes.push(operation)
    else if (output === undefined) return undefined
    else if (output === null) empties.push(operation)
    else {
      const put = puts.get(output)
      if (put === undefined || takes.has(output) || operation.return < put.call) return illegal
      takes.set(output, operation)
    }
  }

  const taken = Array.from(takes, ([item, take]) => stayOf(item, puts.get(item) ?? take, take))
  const untaken = Array.from(puts)
    .filter(([item, put]) => !takes.has(item) && !isPending(put))
    .sort(([, a], [, b]) => a.return - b.return)
    .map(([item, put], place) => stayOf(item, put, pendingTakes[place]))
  const order = linearized(container, { stays: [...taken, ...untaken], empties })
  if (order !== undefined) return { verdict: 'valid', order: indexesOf(order), explored: 0 }
  if (pendingTakes.length > 0 && linearized(container, { stays: taken, empties }) !== undefined) {
    return container.isFifo ? illegal : undefined
  }
  return illegal
}

/**
 * Limits the times of put and take to those that fit together, since a put comes before its take. If the take is called
 * before the put has returned, both can take effect at the moment of that call. So the put need not be later.
 */
function stayOf(item: Item, put: ContainerOperation, take: ContainerOperation | undefined): Stay {
  const takeFrom = Math.max(put.call, take?.call ?? Number.POSITIVE_INFINITY)
  const takeBy = take?.return ?? Number.POSITIVE_INFINITY
  return { item, put, take, putFrom: put.call, putBy: Math.min(put.return, takeFrom), takeFrom, takeBy }
}
