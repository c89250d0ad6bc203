/**
 * Replays the history of a queue, a stack or a priority queue in the order of time, as described in `containers.ts`. An
 * item must be in the container between `putBy` and `takeFrom`. The replay finds an order whenever there is one:
 *
 * - Queue: a put must take effect now, because it returns; its item is x. Among the puts that have begun, the replay
 *   chooses the item y that is taken first. This fails only if the take of another item z returns before the take of y
 *   begins. Then the put of z has not begun yet, so z is put after x, but it is taken before x. This is illegal.
 * - Stack: while the stays of several items overlap in a chain, the stack is never empty. So one item is below all others
 *   of the chain: it is pushed first and popped last. Each item whose times allow this can be that item, because moving
 *   it there does not change the order of the others. If the item that can be popped last fails, all others fail too.
 * - Priority queue: an item can be taken unless a smaller one is in the queue. Late puts and early takes leave as few
 *   smaller items there as possible.
 * - A take that found the container empty takes effect as soon as it has begun and the container is empty. Late puts and
 *   early takes leave the container empty whenever it can be.
 */
import type { Item } from '../../base/object-model.ts'
import type { Operation } from '../../base/operation.ts'

/** A put has a value, a take does not. The output of a take is the item, or `null` if the container was empty. */
export type ContainerOperation = Operation<{ readonly f: string; readonly value?: Item }, Item | null>

/** The behaviour of a kind of container. The states are those of its model. */
export interface Container<S> {
  readonly empty: S
  insert(state: S, item: Item): S
  /** The item that is taken next; `undefined` if the container is empty. */
  next(state: S): Item | undefined
  /** The state after the next item was taken. */
  rest(state: S): S
  /** Whether `a` is put before `b` if their puts overlap. */
  goesFirst(a: Stay, b: Stay): boolean
  /** Whether items are taken in the order in which they were put. */
  readonly isFifo?: boolean
}

/**
 * The time that an item spends in the container. Its put takes effect between `putFrom` and `putBy`, its take between
 * `takeFrom` and `takeBy`. The order of these times is `putFrom` <= `putBy` <= `takeFrom` <= `takeBy`. The last two are
 * infinite if there is no take.
 */
export interface Stay {
  readonly item: Item
  readonly put: ContainerOperation
  readonly take: ContainerOperation | undefined
  readonly putFrom: number
  readonly putBy: number
  readonly takeFrom: number
  readonly takeBy: number
}

interface History {
  readonly stays: readonly Stay[]
  /** Takes that found the container empty, in the order of their calls. */
  readonly empties: readonly ContainerOperation[]
}

/** Returns a linearization, or `undefined` if there is none. */
export function linearized<S>(
  container: Container<S>,
  { stays, empties }: History,
): readonly ContainerOperation[] | undefined {
  const order: ContainerOperation[] = []
  const byItem = new Map(stays.map((stay) => [stay.item, stay]))
  let state = container.empty
  let now = Number.NEGATIVE_INFINITY
  let emptied = 0

  /** Adds a take at the earliest moment possible. Returns false if this is too late. */
  const add = (take: ContainerOperation | undefined, from: number, by: number): boolean => {
    now = Math.max(now, from)
    if (take !== undefined) order.push(take)
    return now <= by
  }
  /** Adds all takes that are possible up to this moment. Returns false if one of them is too late. */
  const takeUntil = (moment: number): boolean => {
    for (let item = container.next(state); item !== undefined; item = container.next(state)) {
      const stay = byItem.get(item)
      if (stay === undefined || stay.takeFrom > moment) return true
      if (!add(stay.take, stay.takeFrom, stay.takeBy)) return false
      state = container.rest(state)
    }
    for (let take = empties[emptied]; take !== undefined && take.call <= moment; take = empties[++emptied]) {
      if (!add(take, take.call, take.return)) return false
    }
    return true
  }

  for (const { moment, first } of putsOf(container, stays)) {
    if (!takeUntil(moment)) return undefined
    order.push(first.put)
    state = container.insert(state, first.item)
    now = moment
  }
  // An item that is never taken leaves at the time `Infinity`. Answered takes after that are too late.
  return takeUntil(Number.POSITIVE_INFINITY) ? order : undefined
}

/** Chooses the order of the puts, and the moment at which each one takes effect. */
function* putsOf<S>(
  { goesFirst }: Container<S>,
  stays: readonly Stay[],
): Generator<{ readonly moment: number; readonly first: Stay }> {
  const sorted = stays.toSorted((a, b) => a.putBy - b.putBy || a.takeFrom - b.takeFrom)
  /** For each place, the earliest `putFrom` from this place on. */
  const earliest = new Float64Array(sorted.length)
  let least = Number.POSITIVE_INFINITY
  for (let place = sorted.length - 1; place >= 0; place--) {
    least = Math.min(least, sorted[place]?.putFrom ?? least)
    earliest[place] = least
  }
  const done = new Set<Stay>()
  for (const [place, next] of sorted.entries()) {
    const moment = next.putBy
    while (!done.has(next)) {
      let first = next
      // Only stays that overlap with `next` in a chain are compared. The others can be put after the end of the chain.
      let end = next.takeFrom
      for (let k = place + 1; (earliest[k] ?? end) <= moment; k++) {
        const other = sorted[k]
        if (other === undefined || other.putBy >= end) break
        if (done.has(other)) continue
        end = Math.max(end, other.takeFrom)
        if (other.putFrom <= moment && goesFirst(other, first)) first = other
      }
      done.add(first)
      yield { moment, first }
    }
  }
}
