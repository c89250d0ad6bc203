/** Generates histories of one register from a seed, and decides them by brute force. */

import type { KvInput, KvOutput } from '../../base/history/kv-operations.ts'
import type { Operation } from '../../base/operation.ts'
import { type Chance, chances } from '../../tests/chances.fixture.ts'
import {
  type Effect,
  infinity,
  none,
  nothing,
  type RegisterHistory,
  type RegisterOperation,
  withPositions,
} from './operations.ts'

/** An operation before it has positions; times may be any numbers, `Infinity` if pending. */
export interface Draft extends Effect {
  readonly call: number
  readonly return: number
}

/** Simulates a register that serves random operations. Without `isHonest`, half of the histories have wrong outputs. */
export function executed(seed: number, most: number, isHonest = false): RegisterHistory {
  const below = chances(seed)
  const count = 2 + below(most - 1)
  const values = 2 + below(4)
  const pendingPercent = [0, 10, 30, 60][below(4)]!
  const span = 4 * [count, 2 * count, 4 * count][below(3)]!
  const length = 4 * [2, 5, 10, 20][below(4)]!
  const weights = [1 + below(4), below(5), below(4), below(4)]
  const isDamaged = below(2) === 1 && !isHonest
  const asked = Array.from({ length: count }, () => {
    const call = below(span)
    const took = below(length)
    const isPending = below(100) < pendingPercent
    const moment = call + (took * below(5)) / 4 + (isPending ? below(span) : 0)
    const name = ['write', 'read', 'cas', 'hopeful'][weighted(below, weights)]!
    return { call, end: isPending ? Number.POSITIVE_INFINITY : call + took, moment, name, isPending }
  })
  let state = 0
  const drafts: Draft[] = []
  for (const { call, end, moment: _, name, isPending } of asked.sort((a, b) => a.moment - b.moment)) {
    const isEffective = !isPending || below(2) === 0
    const base = { ...nothing, call, return: end }
    if (name === 'write') {
      const value = below(values)
      drafts.push({ ...base, puts: value })
      if (isEffective) state = value
    } else if (name === 'read') {
      if (!isPending) drafts.push({ ...base, meets: state })
    } else {
      const from = name === 'cas' && below(3) > 0 ? state : below(values)
      const to = below(values)
      const met = state
      if (isEffective && met === from) state = to
      if (from === to) {
        if (!isPending && met === from) drafts.push({ ...base, meets: from })
      } else if (isPending || met === from) drafts.push({ ...base, meets: from, puts: to })
      else if (below(4) > 0) drafts.push({ ...base, refuses: from })
      else drafts.push({ ...base, meets: met })
    }
  }
  return historyFrom(isDamaged ? drafts.map((draft) => damaged(draft, below, values)) : drafts, 0)
}

function damaged(draft: Draft, below: Chance, values: number): Draft {
  const isLie = draft.puts === none && below(12) === 0
  return isLie ? { ...draft, [draft.meets === none ? 'refuses' : 'meets']: below(values) } : draft
}

function weighted(below: Chance, weights: readonly number[]): number {
  let left = below(weights.reduce((sum, weight) => sum + weight, 0))
  return weights.findIndex((weight) => {
    left -= weight
    return left < 0
  })
}

/** Draws random operations without simulating a register. About half of the short histories are legal. */
export function scattered(seed: number, most: number): RegisterHistory {
  const below = chances(seed)
  const count = 2 + below(most - 1)
  const values = 2 + below(3)
  const pending = below(3)
  const weights = [1 + below(3), below(3), below(4), below(3)]
  const length = 1 + below(8)
  const drafts = Array.from({ length: count }, (): Draft => {
    const kind = weighted(below, weights)
    const value = below(values)
    const other = below(values - 1)
    const next = other + (other >= value ? 1 : 0)
    const effect = [{ puts: value }, { meets: value }, { meets: value, puts: next }, { refuses: value }][kind]!
    const call = below(2 * count)
    const isPending = 'puts' in effect && below(6) < pending
    return { ...nothing, ...effect, call, return: isPending ? Number.POSITIVE_INFINITY : call + below(length) }
  })
  return historyFrom(drafts, 0)
}

export function historyFrom(drafts: readonly Draft[], initial: number): RegisterHistory {
  const values = 1 + Math.max(initial, ...drafts.flatMap(({ meets, refuses, puts }) => [meets, refuses, puts]))
  return { operations: withPositions(drafts, (draft) => draft), initial, values }
}

/** Converts a history to operations of the compare-and-set model with the same initial value. */
export function operationsFrom({ operations }: RegisterHistory): readonly Operation<KvInput, KvOutput>[] {
  return operations.map((each, id) => {
    const isPending = each.return === infinity
    const { input, output } = described(each)
    const end = isPending ? Number.POSITIVE_INFINITY : each.return
    return { id, process: id, input, output: isPending ? undefined : output, call: each.call, return: end }
  })
}

function described({ meets, refuses, puts }: RegisterOperation): { input: KvInput; output: KvOutput } {
  if (refuses !== none) return { input: { f: 'cas', value: [refuses, -1] }, output: { swapped: false } }
  if (meets === none) return { input: { f: 'write', value: puts }, output: {} }
  if (puts === none) return { input: { f: 'read' }, output: { value: meets } }
  return { input: { f: 'cas', value: [meets, puts] }, output: { swapped: true } }
}

/** Returns the state after an operation, or -1 if the operation is impossible in this state. */
function after({ meets, refuses, puts }: RegisterOperation, state: number): number {
  if ((meets !== none && meets !== state) || refuses === state) return -1
  return puts === none ? state : puts
}

/** Returns what is wrong with an order, if anything. It must contain all operations that returned by `until`. */
export function objection(
  { operations, initial }: RegisterHistory,
  order: ArrayLike<number>,
  until: number = infinity - 1,
) {
  const placed = Array.from(order, (index) => operations.find(({ operation }) => operation === index)!)
  if (new Set(placed).size < placed.length) return 'an operation appears twice'
  let state = initial
  let latestCall = -1
  for (const each of placed) {
    latestCall = Math.max(latestCall, each.call)
    if (each.return < latestCall) return `operation ${each.operation} comes too late`
    state = after(each, state)
    if (state < 0) return `operation ${each.operation} is refused`
  }
  const missing = operations.find((each) => each.return <= until && !placed.includes(each))
  return missing && `operation ${missing.operation} is missing`
}

/** Tries all orders, with and without the pending operations. Fast enough only for a few operations. */
export function isLegalByPermutations({ operations, initial }: RegisterHistory): boolean {
  const extend = (rest: readonly RegisterOperation[], state: number): boolean => {
    const required = rest.filter((each) => each.return !== infinity)
    if (required.length === 0) return true
    return rest.some((next) => {
      if (required.some((other) => other.return < next.call)) return false
      const reached = after(next, state)
      return (
        reached >= 0 &&
        extend(
          rest.filter((other) => other !== next),
          reached,
        )
      )
    })
  }
  return extend(operations, initial)
}

/** Also tries all orders, but remembers what failed. For up to 30 operations. Ignores returns after `until`. */
export function isLegal({ operations, initial }: RegisterHistory, until: number = infinity - 1): boolean {
  const seen = new Set<number>()
  const extend = (placed: number, state: number): boolean => {
    let firstReturn: number = infinity
    for (const [i, each] of operations.entries()) {
      if (((placed >>> i) & 1) === 0 && each.return <= until) firstReturn = Math.min(firstReturn, each.return)
    }
    if (firstReturn === infinity) return true
    const name = state * 2 ** 31 + placed
    if (seen.has(name)) return false
    seen.add(name)
    for (const [i, each] of operations.entries()) {
      if (((placed >>> i) & 1) === 1 || each.call > firstReturn) continue
      const next = after(each, state)
      if (next >= 0 && extend(placed | (1 << i), next)) return true
    }
    return false
  }
  return extend(0, initial)
}
