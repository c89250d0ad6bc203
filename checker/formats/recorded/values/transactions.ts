/** Completes the requests of transactions in histories that record them partly or not at all. */

import type { Json } from '../../../base/data/json.ts'
import { anyValue, inRequestOrder, isAnyValue, partIn } from '../../../engines/transactions/codec.ts'
import { isTxnFunction } from '../../events/functions.ts'
import { hasParts } from '../names/shapes.ts'
import type { Op } from '../ops/op.ts'
import type { Fail } from '../table/table.ts'

/**
 * An interactive transaction computes its writes from its reads. So its invocation has nil for the written values, or
 * no parts at all. This takes them from the completion. Fails if a transaction may have committed, but its writes were
 * never recorded.
 */
export function withWrites(ops: readonly Op[], notes: string[], fail: Fail): readonly Op[] {
  const incomplete = new Map<Op, Op | undefined>()
  const open = new Map<number, Op>()
  for (const op of ops) {
    const begun = open.get(op.process)
    open.delete(op.process)
    if (op.type !== 'invoke') {
      if (begun !== undefined) incomplete.set(begun, op)
    } else if (isTxnFunction(op.f) && lacksWrites(op.value)) {
      open.set(op.process, op)
      incomplete.set(op, undefined)
    }
  }
  const requests = new Map<Op, Json>()
  for (const [invocation, completion] of incomplete) {
    const request = completed(invocation.value, completion?.value ?? null)
    if (request !== undefined) requests.set(invocation, request)
  }
  // In other histories, a write of nil deletes the key.
  if (requests.size === 0) return ops
  notes.push('some invocations do not say what their transaction writes, so that was taken from the completions')
  for (const [invocation, completion] of incomplete) {
    const request = requests.get(invocation) ?? invocation.value
    if (completion?.type === 'fail') {
      if (lacksWrites(request) && !notes.includes(unknownFailures)) notes.push(unknownFailures)
      requests.set(invocation, partsIn(request).filter(isKnown))
    } else if (completion?.type !== 'ok' && lacksWrites(request)) {
      fail('this transaction may have committed, but its writes are unknown; record them in its info', invocation.row)
    }
  }
  return ops.map((op) => (requests.has(op) ? { ...op, value: requests.get(op) ?? null } : op))
}

const unknownFailures =
  'some failed transactions do not say what they wrote, so an aborted read of such a value counts as a garbage read'

/**
 * A store without lists can append with SQL's CONCAT. Fails if reads return such joined strings, because each of them
 * would count as an item that was never appended.
 */
export function refuseJoinedLists(ops: readonly Op[], fail: Fail): void {
  const appended = new Map<string, Set<string>>()
  const strings: { readonly key: string; readonly value: string; readonly row: number }[] = []
  for (const { type, value: parts, row } of ops) {
    for (const { f, key, value } of partsIn(parts).flatMap((each) => partIn(each) ?? [])) {
      if (f === 'append') appended.set(key, (appended.get(key) ?? new Set<string>()).add(String(value)))
      if (f !== 'r' || type !== 'ok') continue
      if (Array.isArray(value)) return
      if (typeof value === 'string') strings.push({ key, value, row })
    }
  }
  for (const { key, value, row } of strings) {
    const items = appended.get(key)
    if (items === undefined || items.has(value) || ![...items].some((item) => value.endsWith(item))) continue
    fail(`the read of ${key} returned the joined string ${JSON.stringify(value)}; record the list of its items`, row)
  }
}

/** The request with the values from the response; `undefined` if the response adds nothing. */
function completed(request: Json, response: Json): Json | undefined {
  if (!hasParts(response)) return undefined
  const asked = partsIn(request)
  if (asked.length === 0) return response
  const parts = asked.flatMap((each) => partIn(each) ?? [])
  const done = parts.length === asked.length ? inRequestOrder(parts, partsIn(response)) : undefined
  const whole = asked.map((each, place) => {
    const { f, key, value = null } = done?.[place] ?? {}
    return isKnown(each) || f === undefined || key === undefined || value === null ? each : [f, key, value]
  })
  return whole.some((each, place) => each !== asked[place]) ? whole : undefined
}

/** A response whose reads of nil match any value. */
export function withAnyValues(response: Json): Json {
  return withReads(response, (value) => value === null, anyValue)
}

/** The opposite of `withAnyValues`. */
export function withoutAnyValues(response: Json): Json {
  return withReads(response, isAnyValue, null)
}

function withReads(response: Json, isReplaced: (value: Json | undefined) => boolean, value: Json): Json {
  if (!Array.isArray(response)) return response
  return partsIn(response).map((each) => {
    const part = partIn(each)
    if (part?.f !== 'r' || !isReplaced(part.value)) return each
    return Array.isArray(each) ? each.with(2, value) : ['r', part.key, value]
  })
}

function lacksWrites(request: Json): boolean {
  return partsIn(request).length === 0 || !partsIn(request).every(isKnown)
}

/** False for a write without a value. */
function isKnown(given: Json): boolean {
  const part = partIn(given)
  return part === undefined || part.f === 'r' || (part.value ?? null) !== null
}

function partsIn(value: Json): readonly Json[] {
  return Array.isArray(value) ? value : []
}
