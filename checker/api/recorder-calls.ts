/** The calls that a recorder saw, and the operations that they stand for. */

import type { Model } from '../base/model.ts'
import type { ObjectModel } from '../base/object-model.ts'
import type { AnyOperation } from './anomaly.ts'

/** The times of a call are the values of a counter. */
export interface Call {
  readonly time: number
  readonly process: number | undefined
  readonly input: unknown
  /** Absent while the call is open. */
  end?: Completion | { readonly time: number; readonly error: unknown; readonly isFailure: boolean }
  /** The error with which `record` rejected after `timeoutMs`. The call may still have ended later. */
  timeout?: Error
}

export interface Completion {
  readonly time: number
  readonly output: unknown
  readonly isVoid: boolean
  readonly reply: Reply | undefined
}

/** What the result of a change says about its success. */
export interface Reply {
  /** The same for the calls of one function, either all with a condition or all without. */
  readonly group: string
  readonly result: unknown
  /** The meaning of `nothing` and `instance` depends on the other replies of the group. */
  readonly kind: 'clear' | 'refusal' | 'nothing' | 'instance' | 'unknown'
}

/** Each call is in one of the counts. A call that timed out is open until its response arrives. */
export interface CallCounts {
  readonly completed: number
  readonly threw: number
  readonly open: number
}

export type AnyModel = Model<unknown, unknown, unknown> & Partial<ObjectModel<unknown, unknown, unknown>>

/** Splits the calls into those that took effect or may have, and those that surely failed. */
export function operationsOf(model: AnyModel, calls: readonly Call[]) {
  const operations: AnyOperation[] = []
  const failed: AnyOperation[] = []
  // A call without a process gets its own, because nothing says which calls one client made.
  let unnamed = calls.reduce((next, { process = -1 }) => Math.max(next, process + 1), 0)
  for (const { time, process = unnamed++, input, end } of calls) {
    // Calls of one process may overlap. The counter has no ties, so it shows their whole order.
    const call = { id: time, process, input, output: undefined, call: time, isPipelined: true }
    if (end !== undefined && 'output' in end) operations.push({ ...call, output: end.output, return: end.time })
    else if (end?.isFailure !== true) operations.push({ ...call, return: Number.POSITIVE_INFINITY })
    else if (model.codec?.failed === undefined) failed.push({ ...call, return: end.time })
    else operations.push({ ...call, output: model.codec.failed, return: end.time })
  }
  return { operations, failed }
}

export function isCompleted(call: Call): call is Call & { readonly end: Completion } {
  return call.end !== undefined && 'output' in call.end
}

export function countsOf(calls: readonly Call[]): CallCounts {
  const completed = calls.filter(isCompleted).length
  const open = calls.filter(({ end }) => end === undefined).length
  return { completed, threw: calls.length - completed - open, open }
}
