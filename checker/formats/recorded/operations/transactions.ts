/** Reads the parts of transactions, and completes the requests of histories that record them partly or not at all. */

import type { Json } from '../../../base/data/json.ts'
import { anyValue, inRequestOrder, isAnyValue, partIn } from '../../../engines/transactions/codec.ts'
import { plainName } from '../../events/functions.ts'
import type { Draft } from '../../events/order.ts'
import { type Cell, type Cells, isCells } from '../../text/value-reader.ts'
import { likelyRole } from '../mapping/guessed-fields.ts'
import type { Layout } from '../mapping/layout.ts'
import { doubtful, sure } from '../mapping/mapping.ts'
import { type Column, wordOf } from '../rows/table.ts'
import { isTransaction, type Steps, unnamedTxn } from './steps.ts'

/** Gives each part the form `[function, key, value]`. Some tests give a transaction the function of its first part. */
export function readTransactions(layout: Layout, { calls, requests, isLog }: Steps): void {
  const { value, answer } = layout.columns
  if (!value?.some(Array.isArray)) return
  let hasTransactions = false
  for (let row = 0; row < calls.length; row++) {
    const isOfUnnamed = isLog && calls[requests[row] as number] === unnamedTxn
    if (calls[row]?.f !== 'txn' && (isOfUnnamed || isTransaction(value.cells[row]))) calls[row] = unnamedTxn
    hasTransactions ||= calls[row]?.f === 'txn'
  }
  if (!hasTransactions) return
  for (const column of answer ? [value, answer] : [value]) {
    column.cells.forEach((parts, row) => {
      if (calls[row]?.f !== 'txn' || !Array.isArray(parts) || !parts.some(isCells)) return
      column.cells[row] = parts.map((part) => (isCells(part) ? partOf(part, { column, row, layout }) : part))
    })
  }
}

const partRoles: Readonly<Record<string, string>> = { f: 'f', op: 'f', key: 'key', value: 'value' }

function partOf(fields: Cells, { column, row, layout }: { column: Column; row: number; layout: Layout }): Cell {
  const { mapping, table } = layout
  const part: { f?: Cell; key?: Cell; value?: Cell } = {}
  for (const [written, cell] of Object.entries(fields)) {
    const [name, subject] = [plainName(written), `field:${column.path}.${wordOf(written)}`]
    const likely = /^(?:f|key|value|answer)$/.exec(likelyRole(name) ?? '')?.[0]
    const guess = () => (likely ? sure(likely) : doubtful('value', 'f', 'key', 'unused'))
    const known = Object.hasOwn(partRoles, name) ? partRoles[name] : undefined
    const role = mapping.items.get(subject)?.meaning ?? mapping.ask({ subject, row, known, guess })
    if (role === 'f' || role === 'key') part[role] = cell
    else if (role === 'unused') continue
    else if ((part.value ?? null) === null) part.value = cell
    else if (cell !== null && mapping.isComplete)
      table.fail(`a part of "${column.path}" has two values; state one field as unused`, row)
  }
  const name = wordOf(part.f)
  const f =
    partIn([name, '', null])?.f ??
    mapping.ask({ subject: `f:${name}`, row, guess: () => doubtful('read', 'write', 'append') })
  return [f, part.key ?? null, part.value ?? null]
}

/**
 * An interactive transaction computes its writes from its reads. So its invocation has nil for the written values, or
 * no parts at all. This takes them from the output of the completion, also of one that is no `ok`. Fails if a transaction
 * may have committed, but its writes were never recorded.
 */
export function addWrites(events: readonly Draft[], notes: string[], fail: FailAtEvent): void {
  const incomplete = new Map<Draft, Draft | undefined>()
  const open = new Map<number, Draft>()
  for (const event of events) {
    const begun = open.get(event.process)
    open.delete(event.process)
    if (event.type !== 'invoke') {
      if (begun !== undefined) incomplete.set(begun, event)
    } else if (event.f === 'txn' && lacksWrites(event.value ?? null)) {
      open.set(event.process, event)
      incomplete.set(event, undefined)
    }
  }
  const requests = Array.from(incomplete, ([{ value = null }, completion]) =>
    completed(value, completion?.output ?? null),
  )
  // In other histories, a write of nil deletes the key.
  if (requests.every((request) => request === undefined)) return
  notes.push('some invocations do not say what their transaction writes, so that was taken from the completions')
  for (const [place, [invocation, completion]] of [...incomplete].entries()) {
    const request = requests[place] ?? invocation.value ?? null
    invocation.value = completion?.type === 'fail' ? partsIn(request).filter(isKnown) : request
    if (completion?.type === 'ok' || !lacksWrites(request)) continue
    if (completion?.type !== 'fail')
      fail('this transaction may have committed, but its writes are unknown; record them in its info', invocation)
    if (!notes.includes(unknownFailures)) notes.push(unknownFailures)
  }
}

export type FailAtEvent = (message: string, event: Draft) => never

const unknownFailures =
  'some failed transactions do not say what they wrote, so an aborted read of such a value counts as a garbage read'

/**
 * A store without lists can append with SQL's CONCAT. Fails if reads return such joined strings, because each of them
 * would count as an item that was never appended.
 */
export function refuseJoinedLists(events: readonly Draft[], fail: FailAtEvent): void {
  const appended = new Map<string, Set<string>>()
  const strings: { readonly key: string; readonly value: string; readonly event: Draft }[] = []
  for (const event of events) {
    const { type, value: request = null, output: parts = request } = event
    for (const { f, key, value } of partsIn(parts).flatMap((each) => partIn(each) ?? [])) {
      if (f === 'append') appended.set(key, (appended.get(key) ?? new Set<string>()).add(String(value)))
      if (f !== 'r' || type !== 'ok') continue
      if (Array.isArray(value)) return
      if (typeof value === 'string') strings.push({ key, value, event })
    }
  }
  for (const { key, value, event } of strings) {
    const items = appended.get(key)
    if (items === undefined || items.has(value) || ![...items].some((item) => value.endsWith(item))) continue
    fail(`the read of ${key} returned the joined string ${JSON.stringify(value)}; record the list of its items`, event)
  }
}

/** The request with the values from the response; `undefined` if the response adds nothing. */
function completed(request: Json, response: Json): Json | undefined {
  if (partsIn(response).length === 0 || !partsIn(response).every(partIn)) return undefined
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
