/** One call of one client, from the time of the call to the time when the client received the answer. */

/**
 * `call` and `return` form a closed interval: if one operation returns at the time of another one's call, the two are
 * concurrent. Times may be in any unit, but must come from one clock. A pending operation (`return` is Infinity) may
 * take effect at any time after its call, or never.
 */
export interface Operation<I, O> {
  /** Unique within a history. */
  readonly id: number
  /** The logical client. */
  readonly process: number
  readonly input: I
  /** `undefined` if the output is unknown. */
  readonly output: O | undefined
  readonly call: number
  readonly return: number
  /** Whether its process begins operations without waiting for earlier responses. Default: false. */
  readonly isPipelined?: boolean
}

export function isPending(operation: Operation<unknown, unknown>): boolean {
  return operation.return === Number.POSITIVE_INFINITY
}

/**
 * Whether a process made one operation before another. A process waits for each response, so this also holds if the clock
 * did not advance between the two. Only two operations that both begin and end at the same time have no known order.
 * For a process that does not wait, only the clock shows the order.
 */
export function precedesInProcess(first: Operation<unknown, unknown>, second: Operation<unknown, unknown>): boolean {
  if (second.isPipelined) return first.return < second.call
  return first.return <= second.call && first.call < second.return
}

/** Sorts operations in the order of their calls. */
export function byCall(a: Operation<unknown, unknown>, b: Operation<unknown, unknown>): number {
  return a.call - b.call || a.id - b.id
}
