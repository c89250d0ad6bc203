/**
 * Reads a history for the user's own model, if the built-in roles do not explain it. Requests and responses are passed on as
 * they were recorded. A model that asks for the records unchanged gets each whole record.
 */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import type { History, ReadOptions } from '../../../base/history/history.ts'
import { isStoreFunction, plainName, storeFunction } from '../../events/functions.ts'
import { type Draft, inOrderOfTime, ofLog } from '../../events/order.ts'
import { processesOf } from '../mapping/clients.ts'
import { missing } from '../mapping/fields.ts'
import { nameIn } from '../mapping/functions.ts'
import { addOpenFields } from '../mapping/open-fields.ts'
import { applyStated } from '../mapping/stated.ts'
import { timesOf } from '../mapping/times.ts'
import { statedAs } from '../names/entries.ts'
import type { OpenItems } from '../names/open-items.ts'
import { isSkipped, likelyRole } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { eventTypeIn, outcomeIn, statedTypeIn } from '../names/statuses.ts'
import { pairedByIds } from '../ops/paired-ids.ts'
import { type Column, comparable, type Table } from '../table/table.ts'
import { type Layout, layoutOf, type Parts, type Recording } from './layout.ts'
import { holdsStates, outcomeOf } from './outcomes.ts'

export function readAsRecorded(table: Table, options: ReadOptions, open: OpenItems): History {
  const records = options.keepsRecords
    ? table.rows().map((row) => [table.placeOf(row), recordAt(table, row)] as const)
    : undefined
  applyStated(table, options)
  const whole = new Map(records)
  const found = layoutOf(table, options)
  const layout = {
    ...found,
    open,
    recordAt: (row: number) => whole.get(table.placeOf(row)),
    holdsStates: holdsStates(found),
  }
  refuseUnclearFields(layout, options)
  const { notes } = table
  const events =
    layout.columns.type === undefined ? inOrderOfTime(operationsOf(layout)) : ofLog(eventsOf(layout), notes)
  if (!options.keepsRecords && (events.some(({ f }) => isStoreFunction(storeFunction(f))) || options.independent)) {
    notes.push('the model receives functions, values and responses as they were recorded, not as built-in models do')
  }
  return { model: 'cas-register', initial: null, events, notes }
}

function recordAt({ columns }: Table, row: number): Fields {
  const own = [...columns.values()].filter(({ cells }) => cells[row] !== undefined)
  return Object.fromEntries(own.map((column) => [column.written, comparable(column.cell(row))]))
}

/** Fails if a field without a role seems to hold a time, the type of an event, or a timeout. */
function refuseUnclearFields({ table, columns, unknown, open }: Recording, options: ReadOptions): void {
  const isUnclear = (column: Column) => {
    const role = likelyRole(column.name, options)
    if (role === 'begin' || role === 'end') return (columns[role] ?? columns.type) === undefined
    if (columns.type === undefined && column.some((each) => eventTypeIn(each) === 'invoke'))
      return columns.begin === undefined
    return !options.keepsRecords && role !== 'outcome' && column.some((each) => outcomeIn(each) === 'info')
  }
  addOpenFields({ table, columns, unknown: unknown.filter(isUnclear) }, open)
  if (open.needsUser) table.fail('the mapping is incomplete', 0)
}

/** Each completion follows its invocation. */
function operationsOf(layout: Recording): readonly Draft[] {
  const { table, columns, partsOf } = layout
  const processOf = processesOf(table, columns)
  if (table.length > 0 && (columns.end ?? columns.duration) === undefined) table.fail(missing('end', columns), 0)
  const { begins, ends } = timesOf(table, layout, { isLog: false, open: layout.open })
  return table.rows().flatMap((row) => {
    const [call = Number.NaN, end = Number.NaN] = [begins[row], ends[row]]
    if (Number.isNaN(call)) table.fail(missing('begin', columns), row)
    const [parts, process] = [partsOf(row), processOf(row)]
    const invocation = { ...invocationOf(layout, row, parts), process, timeUs: call / 1000 }
    const type = Number.isNaN(end) && isNothing(parts.response) ? 'info' : outcomeOf(layout, row, parts)
    if (type === 'info') return [invocation]
    if (end < call) table.fail('the operation has a return before its call', row)
    // Without a field for the response, nothing shows which fields belong to it.
    const output = layout.recordAt(row) ?? (columns.answer === undefined ? parts.others : (parts.response ?? null))
    return [
      invocation,
      { ...eventOf(layout, row), process, timeUs: end / 1000, type, ...(type === 'ok' && { output }) },
    ]
  })
}

function eventsOf(layout: Recording): readonly Draft[] {
  const { table, columns, partsOf } = layout
  const processOf = processesOf(table, columns)
  const { begins } = timesOf(table, layout, { isLog: true, open: layout.open })
  const steps = table.rows().map((row) => {
    const type = statedTypeIn(columns.type?.value(row), layout.options) ?? table.fail(missing('type', columns), row)
    return { row, type, process: processOf(row), timeUs: (begins[row] ?? Number.NaN) / 1000 }
  })
  const open = new Map<number, Draft>()
  const responses: { event: Draft; parts: Parts }[] = []
  /** The functions whose completions have fields beside their response. Their outputs are objects. */
  const hasFields = new Set<string>()
  const paired = pairedByIds(steps, table.ids)
  const events = paired.map(({ type, process, row, timeUs }): Draft => {
    const parts = partsOf(row)
    if (type === 'invoke') {
      const invocation = { ...invocationOf(layout, row, parts), process, timeUs }
      open.set(process, invocation)
      return invocation
    }
    const begun = open.get(process)
    const outcome = type === 'ok' ? outcomeOf(layout, row, parts) : type
    const event: Draft = { ...eventOf(layout, row, begun?.f), process, type: outcome, timeUs }
    if (outcome !== 'ok') return event
    const output = layout.recordAt(row)
    if (output !== undefined) return { ...event, output }
    const isNew = ([name, value]: readonly [string, Json]) =>
      value !== null && value !== parts.response && JSON.stringify(value) !== JSON.stringify(begun?.fields?.[name])
    if (Object.entries(parts.others).some((each) => isNew(each) && !isSkipped(plainName(each[0]), {}))) {
      hasFields.add(event.f)
    }
    responses.push({ event, parts })
    return event
  })
  for (const { event, parts } of responses) {
    const { response = null, others } = parts
    const inner = isFields(response) ? response : response !== null && { value: response }
    event.output = hasFields.has(event.f) ? { ...others, ...inner } : response
  }
  return events
}

function eventOf({ table, columns, options }: Layout, row: number, begun?: string): Draft {
  const name = nameIn(
    columns.f?.value(row) ?? begun ?? (options.keepsRecords ? 'operation' : table.fail(missing('f', columns), row)),
  )
  const f = statedAs('f', name, options) ?? name
  const key = columns.key?.value(row) ?? null
  const event: Draft = {
    index: table.placeOf(row),
    timeUs: Number.NaN,
    process: 0,
    type: 'invoke',
    f,
    line: table.lineOf(row),
  }
  return key === null ? event : { ...event, key: typeof key === 'string' ? key : JSON.stringify(key) }
}

function invocationOf(layout: Recording, row: number, { request, others }: Parts): Draft {
  const event = eventOf(layout, row)
  const record = layout.recordAt(row)
  if (record !== undefined) return { ...event, fields: record }
  const value = layout.columns.value?.value(row) ?? null
  const { f: _, ...recorded } = { ...others, ...request }
  return { ...event, ...(value !== null && { value }), fields: recorded }
}
