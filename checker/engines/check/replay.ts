/**
 * The proof of a valid verdict: replays the linearization against the times and the model, independently of the engine
 * that found it. It is one pass, which takes a fraction of a second for a million operations, so it is always done.
 */

import { isSameData } from '../../base/data/plain-data.ts'
import type { Model } from '../../base/model.ts'
import { isPending, type Operation } from '../../base/operation.ts'
import { Numbering } from '../general/hash-index.ts'
import { hashOfState } from '../general/machine.ts'

/**
 * Returns the first problem of an order of operations, or `undefined` if it is a linearization: it respects the times,
 * contains all operations of `required` that returned, and the model accepts it.
 */
export function replay<S, I, O>(
  model: Model<S, I, O>,
  order: readonly Operation<I, O>[],
  required: readonly Operation<I, O>[],
): string | undefined {
  const placed = new Set(order)
  if (placed.size < order.length) return 'an operation appears twice'
  const missing = required.find((operation) => !isPending(operation) && !placed.has(operation))
  if (missing !== undefined) return `operation ${missing.id} is missing`
  return replayIndexes(model, order, Array.from(order.keys()), 'part')
}

/**
 * Like `replay`, but for an order of indexes into a list. If `extent` is `whole`, the order must contain all operations
 * that returned; if it is `part`, any operations may be missing.
 */
export function replayIndexes<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  order: ArrayLike<number>,
  extent: 'whole' | 'part',
): string | undefined {
  const placed = new Uint8Array(operations.length)
  let states: readonly S[] = [model.init()]
  let latestCall = Number.NEGATIVE_INFINITY
  for (let place = 0; place < order.length; place++) {
    const index = order[place] ?? -1
    const operation = operations[index]
    if (operation === undefined) return `there is no operation at ${index}`
    if (placed[index] === 1) return 'an operation appears twice'
    placed[index] = 1
    if (operation.call > latestCall) latestCall = operation.call
    if (operation.return < latestCall) {
      return `operation ${operation.id} returned before the call of an operation that precedes it in the order`
    }
    states = nextStates(model, states, operation)
    if (states.length === 0) return `the model refuses operation ${operation.id}`
  }
  if (extent === 'part') return undefined
  const missing = operations.find((operation, index) => placed[index] === 0 && !isPending(operation))
  return missing === undefined ? undefined : `operation ${missing.id} is missing`
}

/** The states that can follow any of these states. */
export function nextStates<S, I, O>(
  model: Model<S, I, O>,
  states: readonly S[],
  { input, output }: Operation<I, O>,
): readonly S[] {
  if (states.length !== 1)
    return distinct(
      model,
      states.flatMap((state) => model.step(state, input, output)),
    )
  // There is one state; it may be `undefined`.
  const next = model.step(states[0] as S, input, output)
  return next.length < 2 ? next : distinct(model, next)
}

/** Removes duplicate states. Without this, a coin that is thrown thirty times would have a billion states. */
function distinct<S, I, O>(model: Model<S, I, O>, states: readonly S[]): readonly S[] {
  const found = new Numbering<S>(model.equal?.bind(model) ?? isSameData)
  for (const state of states) found.numberOf(state, hashOfState(model, state))
  return found.values
}
