/**
 * The history of one register, as the contradiction test and the register search need it: what each operation observes
 * and changes, with small integers in place of values and times.
 */

import { sortByTime } from '../../base/data/sort.ts'
import type { KvInput, KvOutput, KvState, KvValue } from '../../base/history/kv-operations.ts'
import type { Model } from '../../base/model.ts'
import { isPending, type Operation } from '../../base/operation.ts'

/** Stands for a value that an operation does not have. */
export const none = -1
/** The return position of a pending operation. It is higher than all positions of calls and returns. */
export const infinity = 0x7fffffff

/**
 * A read meets a value, a write puts one, and a compare-and-set that swapped does both. A pending compare-and-set may
 * also have found another value and changed nothing. An answered operation that neither observes nor changes the
 * register has no value at all.
 */
export interface RegisterOperation {
  readonly meets: number
  /** The value that a compare-and-set expected and did not find, if its answer lacks the actual value. */
  readonly refuses: number
  readonly puts: number
  /**
   * Positions: distinct integers from 0 that grow with time. If a call and a return have the same timestamp, the call
   * comes first, because the two operations are concurrent.
   */
  readonly call: number
  /** `infinity` if the operation is pending. */
  readonly return: number
  /** Its index in the operations of the partition. */
  readonly operation: number
}

export interface RegisterHistory {
  /** In the order of their calls. Pending operations that cannot change the register are left out. */
  readonly operations: readonly RegisterOperation[]
  readonly initial: number
  /** The number of values. */
  readonly values: number
}

type KvOperation = Operation<KvInput, KvOutput>
export type Effect = Pick<RegisterOperation, 'meets' | 'refuses' | 'puts'>

/**
 * Translates operations, which may be in any order. Returns `undefined` if the key is not a plain register: an output
 * has a version, an operation appends, or a compare-and-set returned without reporting whether it swapped.
 */
export function registerHistory(
  model: Model<KvState, KvInput, KvOutput>,
  operations: readonly KvOperation[],
): RegisterHistory | undefined {
  if (!operations.every(isOfRegister)) return undefined
  const ids = new Map<KvValue, number>([[model.init().value, 0]])
  const idOf = (value: KvValue): number => {
    const id = ids.get(value) ?? ids.size
    if (id === ids.size) ids.set(value, id)
    return id
  }
  const translated = withPositions(operations, (operation) => effectOf(operation, idOf))
  // NaN does not equal itself, so it cannot have an id.
  return ids.has(Number.NaN) ? undefined : { operations: translated, initial: 0, values: ids.size }
}

function isOfRegister(operation: KvOperation): boolean {
  const { input, output, call, return: end } = operation
  if (output?.version !== undefined || !(call <= end) || input.f === 'append') return false
  if (input.f !== 'cas' || isPending(operation) || output?.swapped !== undefined) return true
  return input.value[0] === input.value[1] && output?.found === undefined
}

/** The effect of an operation that neither observes nor changes the register. */
export const nothing: Effect = { meets: none, refuses: none, puts: none }

/** Returns `undefined` for a pending operation that cannot change the register. */
function effectOf(operation: KvOperation, idOf: (value: KvValue) => number): Effect | undefined {
  const { input, output } = operation
  switch (input.f) {
    case 'read':
      if (isPending(operation)) return undefined
      return output?.value === undefined ? nothing : { meets: idOf(output.value), refuses: none, puts: none }
    case 'write':
      return { meets: none, refuses: none, puts: idOf(input.value) }
    case 'delete':
      return { meets: none, refuses: none, puts: idOf(null) }
    case 'cas': {
      const [from, to] = input.value
      if (isPending(operation)) {
        return from === to || output?.swapped === false
          ? undefined
          : { meets: idOf(from), refuses: none, puts: idOf(to) }
      }
      if (output?.swapped === undefined) return nothing
      if (output.swapped) return { meets: idOf(from), refuses: none, puts: from === to ? none : idOf(to) }
      if (output.found === undefined) return { meets: none, refuses: idOf(from), puts: none }
      // No register refuses a compare-and-set that found what it expected.
      return { meets: idOf(output.found), refuses: output.found === from ? idOf(from) : none, puts: none }
    }
    case 'append':
      throw new Error('a history with appends must be left to other procedures')
    default:
      return input satisfies never
  }
}

/** The operations for which `effectOf` returns an effect, in the order of their calls, with positions as times. */
export function withPositions<T extends Pick<KvOperation, 'call' | 'return'>>(
  operations: readonly T[],
  effectOf: (operation: T, index: number) => Effect | undefined,
): readonly RegisterOperation[] {
  const all: { -readonly [field in keyof RegisterOperation]: number }[] = []
  const [calls, returns]: [number[], number[]] = [[], []]
  const byCall: number[] = []
  for (let operation = 0; operation < operations.length; operation++) {
    const given = operations[operation] as T
    const effect = effectOf(given, operation)
    if (effect === undefined) continue
    byCall.push(all.length)
    calls.push(given.call)
    returns.push(given.return)
    all.push({ meets: effect.meets, refuses: effect.refuses, puts: effect.puts, call: 0, return: infinity, operation })
  }
  sortByTime(byCall, calls)
  const byReturn = byCall.filter((index) => (returns[index] as number) < Number.POSITIVE_INFINITY)
  sortByTime(byReturn, returns)
  const at = (index: number) => all[index] as (typeof all)[number]
  let position = 0
  let called = 0
  for (const index of byReturn) {
    while (called < byCall.length && (calls[byCall[called] as number] as number) <= (returns[index] as number)) {
      at(byCall[called++] as number).call = position++
    }
    at(index).return = position++
  }
  for (const index of byCall.slice(called)) at(index).call = position++
  return byCall.map(at)
}
