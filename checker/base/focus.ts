/** The wrong operation of an anomaly, and the value that makes it wrong. The code that words the sentence also sets it. */
import type { Json } from './data/json.ts'

/**
 * - `outdated`: the key should have held the value, but the operation found another one.
 * - `missing`: the result lacks this element of a list, a set or an appended string.
 * - `repeated`: the value took effect more than once.
 * - `misplaced`: the element is at the wrong position.
 * - `unexpected`: no write that the operation can have seen explains the value.
 */
export const flaws = ['outdated', 'missing', 'repeated', 'misplaced', 'unexpected'] as const

/** `Op` is an operation, or its place in a list. */
export interface Focus<Op> {
  /** The operation with the wrong result. Of two responses that only contradict each other, it is the later one. */
  readonly wrong: Op
  /** The written value or element that it lacks, has twice, or should not have. A delete writes `null`. */
  readonly value?: Json
  /** How the result is wrong about `value`. */
  readonly flaw?: (typeof flaws)[number]
  /** The value that an outdated read returned instead. */
  readonly found?: Json
  /** The key of the value, if operations have several keys. */
  readonly key?: string
  /** The operation that wrote the value, or else showed it. */
  readonly source?: Op
}

/** Replaces the operations of a focus. A source without a replacement is left out. */
export function mapFocus<From, To>(
  focus: Focus<From> | undefined,
  replace: (operation: From) => To | undefined,
): Focus<To> | undefined {
  if (focus === undefined) return undefined
  const { source: given, ...rest } = focus
  const wrong = replace(focus.wrong)
  const source = given === undefined ? undefined : replace(given)
  return wrong === undefined ? undefined : { ...rest, wrong, ...(source !== undefined && { source }) }
}

/** The focus by the places of its operations in a list. */
export function focusIn(
  operations: readonly { readonly id: number }[],
  focus: Focus<{ readonly id: number }> | undefined,
): Focus<number> | undefined {
  const places = new Map(operations.map(({ id }, place) => [id, place]))
  return mapFocus(focus, ({ id }) => places.get(id))
}
