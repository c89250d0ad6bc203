/** Turns the rows of a file into events, in the order of the rows. The completion of a whole operation follows its invocation. */

import type { Fields, Json } from '../../../base/data/json.ts'
import type { Draft } from '../../events/order.ts'
import { type Cell, textOf } from '../../text/value-reader.ts'
import { usual } from '../mapping/mapping.ts'
import { isNothing, jsonOf, wordOf } from '../rows/table.ts'
import { isRepeated, type Kind, kindsOf } from './claims.ts'
import { missing } from './clients.ts'
import { Outcomes } from './outcomes.ts'
import type { Reading } from './reading.ts'
import { argumentAt, Tags } from './requests.ts'
import { Responses } from './responses.ts'
import type { Call } from './steps.ts'

export interface Drafts {
  readonly drafts: readonly Draft[]
  /** The invocations with a condition. It joins their values once these are normalized. */
  readonly conditions: ReadonlyMap<Draft, Fields>
  /** Whether the events need the model `conditional-kv`. */
  readonly hasFacts: boolean
}

export function draftsOf(reading: Reading): Drafts {
  const { layout, calls, types, processes, clients, begins, ends, isLog, model } = reading
  const { table, columns } = layout
  const tags = new Tags(reading)
  const kinds = kindsOf(reading, tags.conditions)
  const outcomes = new Outcomes(kinds, reading)
  const responses = new Responses(reading, tags, outcomes)
  const keyAt = keyReader(reading)
  const hasInvocations = !isLog || types.includes('invoke')
  const drafts: Draft[] = []
  const conditions = new Map<Draft, Fields>()
  /** The open invocation of each process. */
  const open: (Draft | undefined)[] = []

  /** An object that gets all its fields at once needs the least memory. */
  function add(
    row: number,
    type: Draft['type'],
    f: string,
    timeNs: number,
    value: Json | undefined,
    output?: Json,
  ): Draft {
    const index = isLog ? Number(columns.index?.cells[row] ?? table.placeOf(row)) : 0
    const process = processes[row] as number
    const timeUs = timeNs / 1000
    const key = keyAt(row)
    const line = table.lineOf(row)
    const client = clients?.[row] ?? (!isLog && calls[row]?.isOfStore ? process : undefined)
    let event: Draft
    if (key === undefined || client === undefined || (value !== undefined && output !== undefined)) {
      event = { index, timeUs, process, type, f, line }
      if (key !== undefined) event.key = key
      if (client !== undefined) event.client = client
      if (value !== undefined) event.value = value
      if (output !== undefined) event.output = output
    } else if (output !== undefined) event = { index, timeUs, process, type, f, key, output, client, line }
    else if (value !== undefined) event = { index, timeUs, process, type, f, key, value, client, line }
    else event = { index, timeUs, process, type, f, key, client, line }
    drafts.push(event)
    return event
  }

  function begin(row: number): void {
    const call = calls[row] as Call
    const condition = tags.conditions[row]
    if (!isLog && Number.isNaN(begins[row])) table.fail(missing('begin', layout), row)
    const argument = argumentAt(row, condition, reading)
    // The mapping has given `put` the name that key-value stores use. A poll from null has an unknown start.
    const f =
      call.f === 'cas' && call.isOfStore && !Array.isArray(argument)
        ? 'write'
        : model === 'log' && call.f === 'write'
          ? 'put'
          : call.f
    const isPoll = model === 'log' && (f === 'poll' || f === 'watch')
    const event = add(row, 'invoke', f, begins[row] as number, isPoll ? (argument ?? null) : argument)
    open[processes[row] as number] = event
    if (condition?.fields !== undefined) conditions.set(event, condition.fields)
  }

  function complete(row: number): void {
    const call = calls[row] as Call
    const kind = kinds[row]
    // The response could not be read. The draft of the mapping says why.
    if (kind === undefined) return
    const invocation = open[processes[row] as number]
    const request = reading.requestOf(row)
    if (invocation === undefined && hasInvocations && types[row] === 'ok')
      table.fail(`the invocation of this ${call.f} is missing; check the whole history, not an excerpt`, row)
    const before = invocation?.f
    const completion = responses.completionOf({
      row,
      kind,
      outcome: outcomes.of(kind),
      invocation,
      condition: tags.conditions[request],
    })
    // A change that returned the previous value has become another function.
    if (invocation && invocation.f !== before) conditions.delete(invocation)
    const time = (isLog ? begins : ends)[row] as number
    if (!isLog && completion !== 'info' && time < (begins[row] as number))
      table.fail('the operation has a return before its call; if it never returned, leave out the return', row)
    // A completion with another function than its invocation is an error of the history.
    const f = calls[request]?.f === call.f && invocation ? invocation.f : call.f
    const value = isLog ? argumentOfCompletion(row, f === call.f ? invocation : null, reading) : undefined
    if (typeof completion === 'object') return void add(row, 'ok', f, time, value, completion.output)
    // A drain that failed after some items has removed them.
    const result = reading.resultAt(row)
    const type = call.f === 'drain' && Array.isArray(result) ? 'info' : completion
    const event = add(row, type, f, time, value, call.f === 'txn' && Array.isArray(result) ? jsonOf(result) : undefined)
    const error = reasonFor(row, kind, reading)
    if (error === undefined) return
    event.error = error
    // A whole operation without a response keeps only its invocation.
    if (!isLog && type === 'info' && f === 'read' && invocation) invocation.error = error
  }

  layout.forEachRow((row) => {
    if (!isLog || types[row] === 'invoke') begin(row)
    if (types[row] !== 'invoke') complete(row)
  })
  return { drafts, conditions, hasFacts: responses.hasFacts || conditions.size > 0 }
}

/** A completion keeps the argument that it repeats, and in a history without invocations it has the only one. */
function argumentOfCompletion(row: number, invocation: Draft | undefined | null, reading: Reading): Json | undefined {
  const call = reading.calls[row] as Call
  const value = reading.layout.columns.value?.cells[row]
  if (value === undefined || value === null || call.f === 'read' || invocation === null) return undefined
  if (invocation === undefined) return jsonOf(value)
  return call.isOfStore && isRepeated(value, reading.requestOf(row), reading) ? invocation.value : undefined
}

function reasonFor(row: number, { call, claims }: Kind, { layout, isLog }: Reading): string | undefined {
  const error = layout.with('error').find(({ cells }) => !isNothing(cells[row]))?.cells[row]
  // Old versions of Jepsen put the error into the value.
  const value = layout.columns.value?.cells[row]
  if (isLog && typeof value === 'string' && value.startsWith(':')) return value.slice(1)
  if (error !== undefined) return typeof error === 'string' ? error : wordOf(error)
  const word = claims.find(({ says, source }) => says !== 'ok' && source !== 'type' && source !== 'silence')?.word
  // `--failed-cas-observes` applies to a failure without an error.
  return call.f === 'cas' && !/^\d/.test(word ?? '') ? undefined : word
}

/** Returns a function that names the key of a row. It fails if two different keys have the same name, such as 1 and "1". */
function keyReader({ layout, calls, types }: Reading): (row: number) => string | undefined {
  const { table, columns, mapping } = layout
  const { cells = [] } = columns.key ?? {}
  const isKeyless = (call: Call, row: number) =>
    (cells[row] ?? null) === null && call.isOfStore && (types[row] ?? 'invoke') === 'invoke'
  const keyless =
    (layout.format !== 'jepsen' || table.notation === 'csv') && columns.key?.some() ? calls.findIndex(isKeyless) : -1
  if (keyless !== -1) {
    // A spreadsheet saves merged cells as empty ones, apart from the first. Go leaves out the keys 0 and "".
    if (table.notation === 'csv')
      table.fail('this row has no key, unlike other rows; fill in each cell, also where cells were merged', keyless)
    const guess = () => usual('empty', '0')
    if (mapping.ask({ subject: `missing:${columns.key?.path}`, row: keyless, guess }) === '0')
      for (const row of table.rows((each) => isKeyless(calls[each] as Call, each))) cells[row] = 0
  }
  if (cells.every((key) => typeof key === 'string')) return (row) => cells[row] as string | undefined
  const keys = new Map<string, Cell>()
  return (row) => {
    const key = cells[row] ?? null
    if (key === null) return undefined
    const name = typeof key === 'object' ? textOf(jsonOf(key)) : String(key)
    const known = keys.get(name) ?? key
    if (typeof known !== typeof key) table.fail(`the keys ${textOf(known)} and ${textOf(key)} have the same name`, row)
    keys.set(name, known)
    return name
  }
}
