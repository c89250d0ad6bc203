/**
 * Moves that make the illegal history of a key smaller. Every move keeps a legal history legal, and its comment says
 * why. These reasons refer to segments: in a legal order, each change begins a segment, which ends before the next
 * change. The key holds one value in a segment. A blind refusal is a refused compare-and-set that does not say what it
 * found. The moves do not support versions and appends.
 */

import type { KvInput, KvModel, KvOutput, KvState, KvValue } from '../base/history/kv-operations.ts'
import type { Move, Shrinking, Start } from '../base/model.ts'
import { isPending, type Operation } from '../base/operation.ts'
import {
  failedExpectation,
  findContradiction,
  provesOtherValue,
  requiredValue,
  writtenValue,
} from '../engines/register/kv-facts.ts'

type KvOperation = Operation<KvInput, KvOutput>
type KvMove = Move<KvInput, KvOutput>

/** Returns `undefined` if the moves do not support these operations. */
export function shrinkingKv(
  model: KvModel,
  operations: readonly KvOperation[],
): Shrinking<KvState, KvInput, KvOutput> | undefined {
  const isKnown = operations.every((each) => {
    const { input, output } = each
    if (input.f === 'append' || output?.version !== undefined) return false
    // After a completed compare-and-set that does not say whether it took effect, the value is unknown.
    return input.f !== 'cas' || (output === undefined ? isPending(each) : output.swapped !== undefined)
  })
  const canBeWeakened = model.functions.includes('read') && model.functions.includes('write')
  if (!isKnown || !canBeWeakened) return undefined
  return {
    anyStart: (some) => initialValues(some).map((value) => ({ ...model, init: () => ({ value, version: 0 }) })),
    moves,
    pairs: (some, stuck) => contradictions(some, stuck),
  }
}

/** How many operations are checked for contradictions. A long history has a smaller limit, to save time. */
const pairsLookedFor = 60
const fewerPairs = 6
const longHistory = 20_000

function* contradictions<Op extends KvOperation>(history: readonly Op[], stuck: Op): Iterable<readonly Op[]> {
  // No legal order gets past the return of `stuck`. Up to the returns before it, the history is legal.
  const late = history
    .filter((each) => !isPending(each) && each.return >= stuck.return)
    .sort((a, b) => a.return - b.return)
    .slice(0, history.length > longHistory ? fewerPairs : pairsLookedFor)
  const changes = history.filter((each) => writtenValue(each) !== undefined)
  for (const later of late) {
    for (const witnesses of [changes, history]) {
      const found = findContradiction(later, witnesses, changes)
      if (found !== undefined) yield [found.before, found.later]
    }
  }
}

/**
 * The possible initial values that make a difference. An initial value matters only if an operation observes it before
 * the first change. Such an operation was called before any completed change returned. All other values are equivalent,
 * because no operation observes them or compares with them, so one unused value represents them.
 */
function initialValues(operations: readonly KvOperation[]): readonly KvValue[] {
  let firstReturn = Number.POSITIVE_INFINITY
  for (const operation of operations) {
    if (writtenValue(operation) !== undefined) firstReturn = Math.min(firstReturn, operation.return)
  }
  const values = new Set<KvValue>([unusedBy(operations)])
  for (const operation of operations) {
    const value = requiredValue(operation)
    if (value !== undefined && operation.call <= firstReturn) values.add(value)
  }
  return [...values]
}

function unusedBy(operations: readonly KvOperation[]): string {
  const used = new Set(operations.flatMap((each) => [writtenValue(each), requiredValue(each), failedExpectation(each)]))
  let value = '(something else)'
  while (used.has(value)) value = `(${value})`
  return value
}

function moves(operations: readonly KvOperation[], start: Start): readonly KvMove[] {
  const values = new Set(
    operations.flatMap((each) => [writtenValue(each), requiredValue(each)].filter((value) => value !== undefined)),
  )
  const ids = operations.map(({ id }) => id)
  const found: KvMove[] = [readingSwaps, (all) => without(all, isRefusal), (all) => without(all, isObserver)]
  found.push(...[...values].map((value) => removingValue(value)))
  found.push(...ids.map((id) => swapToWrite(id)))
  // From a known start, an unobserved write is kept, because it can explain a phantom read.
  if (start === 'any') found.push(...ids.map((id) => removingUnobserved(id)))
  found.push(
    ...ids.toReversed().map(
      (id): KvMove =>
        (all) =>
          without(all, (each) => each.id === id && isObserver(each)),
    ),
  )
  if (start === 'any') found.push(...operations.flatMap((each) => mergingValues(each) ?? []))
  return found
}

/** Removes some operations that changed nothing. No other operation depends on them. */
function without<Op extends KvOperation>(operations: readonly Op[], isGone: (operation: Op) => boolean) {
  const left = operations.filter((each) => !isGone(each))
  return left.length === operations.length ? undefined : left
}

/**
 * Replaces compare-and-sets that changed nothing by reads: a refused one that says what it found, and one that wrote
 * the value that it expected. If the latter is pending, it is removed.
 */
const readingSwaps: KvMove = (operations) => {
  const left = operations.flatMap((each) => {
    const { input, output } = each
    if (input.f !== 'cas') return [each]
    const [from, to] = input.value
    if (output?.swapped === false) {
      return [output.found === undefined || output.found === from ? each : reading(each, output.found)]
    }
    if (from !== to) return [each]
    return output === undefined ? [] : [reading(each, from)]
  })
  return left.every((each, index) => each === operations[index]) && left.length === operations.length ? undefined : left
}

/**
 * Removes a value, with all operations that wrote or read it. A compare-and-set that wrote it becomes a read of the
 * value that it replaced, and one that replaced it becomes a write. The segments of the value are then empty, and the
 * change after each of them does not depend on the value before. (It can still be the initial value, because no
 * operation observes it any more.) A blind refusal in such a segment could now find the value of the segment before,
 * which it may have expected. So all blind refusals of other values must have returned before the first write of this
 * value was called.
 */
function removingValue(value: KvValue): KvMove {
  return (operations) => {
    const first = firstCall(operations, value)
    const isAffected = (each: KvOperation) =>
      isBlindRefusal(each) && failedExpectation(each) !== value && each.return >= first
    if (operations.some(isAffected)) return undefined
    const left = operations.flatMap((each) => {
      const { input, output } = each
      if (writtenValue(each) !== value && requiredValue(each) !== value) return [each]
      if (input.f !== 'cas' || output?.swapped === false) return []
      const [from, to] = input.value
      if (to === value) return output === undefined || from === value ? [] : [reading(each, from)]
      return [writing(each, to)]
    })
    return left.length === operations.length && left.every((each, index) => each === operations[index])
      ? undefined
      : left
  }
}

function firstCall(operations: readonly KvOperation[], value: KvValue): number {
  let first = Number.POSITIVE_INFINITY
  for (const each of operations) if (writtenValue(each) === value) first = Math.min(first, each.call)
  return first
}

/** Replaces a compare-and-set that was not refused by a write, which has no condition and leaves the same value. */
function swapToWrite(id: number): KvMove {
  return (operations) =>
    replacing(operations, id, (each) => {
      const { input, output } = each
      return input.f === 'cas' && output?.swapped !== false ? writing(each, input.value[1]) : undefined
    })
}

/**
 * Removes a change that no operation observed. An operation may have observed it if it saw the value of the change, or
 * if it was refused for another value. Each such operation must be outside the segment of the change in every legal
 * order: it returned before the change was called, or it was called after the segment had ended. The segment has ended
 * when an operation that was called after the change, and that proves another value, has returned. Changes that depend
 * on the removed one are among these operations, too. A completed compare-and-set is not removed but becomes a read of
 * its expected value.
 */
function removingUnobserved(id: number): KvMove {
  return (operations) => {
    const change = operations.find((each) => each.id === id)
    const value = change && writtenValue(change)
    if (change === undefined || value === undefined) return undefined
    // The first return of an operation that proves that the segment of the change has ended.
    let segmentEnd = Number.POSITIVE_INFINITY
    for (const each of operations) {
      if (each !== change && each.call > change.return && provesOtherValue(each, value))
        segmentEnd = Math.min(segmentEnd, each.return)
    }
    const isObserved = operations.some(
      (each) => each !== change && canDistinguish(each, value) && each.return >= change.call && each.call <= segmentEnd,
    )
    if (isObserved) return undefined
    return replacing(operations, id, (each) =>
      each.input.f === 'cas' && each.output !== undefined && each.input.value[0] !== value
        ? reading(each, each.input.value[0])
        : 'gone',
    )
  }
}

/**
 * Replaces the value that a compare-and-set wrote by the value that it replaced, in all operations. Equal values stay
 * equal, so every read remains correct. Only a blind refusal that expected one of the two values could become wrong, so
 * the move is not made if there is one. A chain of compare-and-sets thus becomes a single value. This needs an unknown
 * initial value, which can then also be one of the two.
 */
function mergingValues(operation: KvOperation): KvMove | undefined {
  const { input, output } = operation
  if (input.f !== 'cas' || output?.swapped !== true) return undefined
  const [kept, gone] = input.value
  if (kept === gone) return undefined
  const named = (value: KvValue) => (value === gone ? kept : value)
  return (given) => {
    if (!given.some((each) => each.id === operation.id && each.input.f === 'cas')) return undefined
    const operations = readingSwaps(given) ?? given
    const isCompared = operations.some((each) => [kept, gone].some((value) => value === failedExpectation(each)))
    if (isCompared) return undefined
    const renamed = operations.map((each) => {
      if (writtenValue(each) !== gone && requiredValue(each) !== gone) return each
      const { input, output } = each
      switch (input.f) {
        case 'read':
          return reading(each, kept)
        case 'cas':
          return {
            ...each,
            input: { ...input, value: [named(input.value[0]), named(input.value[1])] as const },
            output,
          }
        default:
          return writing(each, kept)
      }
    })
    return readingSwaps(renamed) ?? renamed
  }
}

function replacing<Op extends KvOperation>(
  operations: readonly Op[],
  id: number,
  by: (operation: Op) => Op | 'gone' | undefined,
): readonly Op[] | undefined {
  const index = operations.findIndex((each) => each.id === id)
  const operation = operations[index]
  const next = operation && by(operation)
  if (next === undefined) return undefined
  return next === 'gone' ? operations.toSpliced(index, 1) : operations.with(index, next)
}

function reading<Op extends KvOperation>(operation: Op, value: KvValue): Op {
  return { ...operation, input: { ...keyOf(operation), f: 'read' }, output: { value } }
}

function writing<Op extends KvOperation>(operation: Op, value: KvValue): Op {
  const output = operation.output === undefined ? undefined : {}
  return { ...operation, input: { ...keyOf(operation), f: 'write', value }, output }
}

function keyOf({ input }: KvOperation): { readonly key?: string } {
  return input.key === undefined ? {} : { key: input.key }
}

function isRefusal({ input, output }: KvOperation): boolean {
  return input.f === 'cas' && output?.swapped === false
}

function isBlindRefusal(operation: KvOperation): boolean {
  return isRefusal(operation) && operation.output?.found === undefined
}

function isObserver(operation: KvOperation): boolean {
  return operation.input.f === 'read' || isRefusal(operation)
}

/** Whether the result of the operation depends on whether the key held this value. */
function canDistinguish(operation: KvOperation, value: KvValue): boolean {
  return requiredValue(operation) === value || (isRefusal(operation) && failedExpectation(operation) !== value)
}
