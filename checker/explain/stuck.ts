/** Describes where an illegal history gets stuck: the operation that cannot be placed, and the state that it met. */

import type { Model } from '../base/model.ts'
import { isPending, type Operation } from '../base/operation.ts'
import { plural } from '../base/text/plural.ts'
import { nextStates } from '../engines/check/replay.ts'

/** The end of the longest order that the model accepts. */
export interface DeadEnd<Op> {
  readonly stuck: Op
  /** Absent if the order is not known. */
  readonly linearization?: readonly Op[]
}

/** Names an operation for users, such as `line 22`. */
export type NameOf = (operation: Operation<unknown, unknown>) => string

/** A nondeterministic model can be in several states. */
const maxStatesListed = 3
const maxCharacters = 300

/** `operations` are those of the illegal partition. */
export function deadEndText<S, I, O, Op extends Operation<I, O>>(
  model: Model<S, I, O>,
  operations: readonly Op[],
  { stuck, linearization }: DeadEnd<Op>,
  nameOf: NameOf,
): string {
  const textOf = (each: Op) => `${nameOf(each)}, process ${each.process}: ${operationText(model, each)}`
  const culprit = `The operation that cannot be placed is at ${textOf(stuck)}.`
  if (linearization === undefined) return culprit
  // Earlier responses may need the effect of `stuck`, which then met the state at that place.
  const place = linearization.findIndex(({ id }) => id === stuck.id)
  const order = place < 0 ? linearization : linearization.slice(0, place)
  const states = order.reduce<readonly S[]>((before, each) => nextStates(model, before, each), [model.init()])
  const texts = [...new Set(states.map((state) => cut(model.describeState?.(state) ?? valueText(state))))]
  const listed = texts.slice(0, maxStatesListed).join(' or ') + (texts.length > maxStatesListed ? ' or others' : '')
  const last = order.at(-1)
  const met =
    last === undefined ? `It met the initial state ${listed}.` : `It met the state ${listed}, after ${textOf(last)}.`
  const { length } = operations.filter(
    (each) => each !== stuck && each.call <= stuck.return && each.return >= stuck.call,
  )
  const others = length === 0 ? '' : ` No other order helps, although it overlaps ${plural(length, 'operation')}.`
  return `${culprit} ${met}${others}`
}

/** Uses `Model.describeOperation` if the model has it. */
export function operationText<S, I, O>(model: Model<S, I, O>, operation: Operation<I, O>): string {
  const { input, output } = operation
  const unknown = output === undefined && isPending(operation)
  return model.describeOperation?.(input, output) ?? `${valueText(input)} -> ${unknown ? '?' : valueText(output)}`
}

/** Like JSON, but also for the values that JSON lacks: a `Map`, a `Set`, a `bigint` and a cycle. */
function valueText(value: unknown): string {
  const plain = (_: string, each: unknown) => {
    if (each instanceof Map || each instanceof Set) return [...each]
    return typeof each === 'bigint' ? `${each}n` : each
  }
  if (typeof value === 'bigint') return `${value}n`
  if (typeof value === 'number') return String(value)
  try {
    return JSON.stringify(value, plain) ?? String(value)
  } catch {
    return Object.prototype.toString.call(value)
  }
}

/** A long state is cut in the middle, because lists change at their ends. */
function cut(text: string): string {
  return text.length <= maxCharacters ? text : `${text.slice(0, maxCharacters / 2)}…${text.slice(-maxCharacters / 2)}`
}
