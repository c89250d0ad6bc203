/**
 * Counts the operations and faults of a run. Reports, findings and campaigns all take their figures from here. A bare
 * "73 operations" or "2 faults" is always an `Amounts`, and any other figure is qualified, as in "55 succeeded".
 */
import type { Matched } from 'porcupine-ts/formats'
import { isTransaction, outcomeOf } from './operations.ts'

export interface Amounts {
  /** The faults that began, including those of liveness checks. */
  readonly faults: number
  /** The operations that the clients invoked, with any result. */
  readonly operations: number
}

export function amountsOf({ counts, faults }: { readonly counts: Counts; readonly faults: FaultCounts }): Amounts {
  return { faults: faults.begun, operations: invokedCount(counts) }
}

export function invokedCount({ ok, fail, info }: Omit<Counts, 'keys'>): number {
  return ok + fail + info
}

/** The operations of a history by their result, and its distinct keys. */
export interface Counts {
  readonly ok: number
  readonly fail: number
  readonly info: number
  readonly keys: number
}

/** Faults that were planned, that began, and that took effect. */
export interface FaultCounts {
  readonly planned: number
  readonly begun: number
  readonly tookEffect: number
}

export function countsOf(operations: readonly Matched[]): Counts {
  const counts = { ok: 0, fail: 0, info: 0 }
  const keys = new Set<string>()
  for (const operation of operations) {
    counts[outcomeOf(operation)]++
    const { invocation } = operation
    const { key, value } = invocation
    // The key of a transaction names its store, and its parts name the keys.
    if (Array.isArray(value) && isTransaction(invocation)) for (const part of value) keys.add(String(part?.[1]))
    else if (key !== undefined) keys.add(key)
  }
  return { ...counts, keys: keys.size }
}
