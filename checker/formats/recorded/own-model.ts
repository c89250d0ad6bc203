/**
 * Reads a history for a model that the user wrote, which receives every recorded field.
 *
 * If the built-in roles explain the whole history, the model gets the forms of the built-in models, such as `read` for
 * `get`, and `addRecordedFields` adds what these forms lack. Otherwise `readAsRecorded` finds only the client, the
 * times and the outcome of each operation, and passes on its request and its response as they were recorded.
 * A model that asks for the records unchanged always takes this second way, and gets each whole record.
 */

import { type Fields, isFields, type Json } from '../../base/data/json.ts'
import type { History, ReadOptions } from '../../base/history/history.ts'
import { isStoreFunction, plainName, remembered, storeFunction } from '../events/functions.ts'
import { type Draft, inOrderOfTime, ofLog } from '../events/order.ts'
import { FormatError } from '../text/text.ts'
import { nameClientsByFile, processesOf } from './mapping/clients.ts'
import { type FoundFields, fieldsOf, missing } from './mapping/fields.ts'
import { nameIn, removeSkipped } from './mapping/functions.ts'
import { addOpenFields } from './mapping/open-fields.ts'
import { applyStated } from './mapping/stated.ts'
import { timesOf } from './mapping/times.ts'
import { statedAs } from './names/entries.ts'
import type { OpenItems } from './names/open-items.ts'
import { isId, isIgnored, isNamed, isSkipped, likelyRole, type Role } from './names/roles.ts'
import { isNothing } from './names/shapes.ts'
import { eventTypeIn, isError, outcomeIn, statedTypeIn } from './names/statuses.ts'
import type { Answer, Op } from './ops/op.ts'
import { pairedByIds } from './ops/paired-ids.ts'
import { answerReader } from './ops/row.ts'
import { descriptions } from './outcomes/kinds.ts'
import { isRequestName } from './table/records.ts'
import { type Column, comparable, type Table } from './table/table.ts'
import { isRepeated } from './values/answers.ts'

/** Adds to each event the fields of its record that it lacks, and returns notes. There is one event for each op. */
export function addRecordedFields(
  events: readonly Draft[],
  ops: readonly Op[],
  read: () => Table,
  options: ReadOptions,
): readonly string[] {
  try {
    addFields(events, ops, layoutOf(read(), options))
    return []
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    return [
      `the model receives only functions, keys, values and responses, since another field is damaged: ${error.message}`,
    ]
  }
}

function addFields(events: readonly Draft[], ops: readonly Op[], { columns, partsOf }: Layout): void {
  const invocations = new Map<number, Draft>()
  events.forEach((event, place) => {
    const op = ops[place]
    if (op === undefined) return
    const { request, response, others } = partsOf(op.row)
    if (event.type === 'invoke') {
      const added = Object.entries({ ...others, ...request }).filter(([name]) => !isBasic(name))
      if (added.length > 0) event.fields = Object.fromEntries(added)
      invocations.set(event.process, event)
    }
    const invocation = invocations.get(event.process)
    if (op.type !== 'ok' || invocation === undefined) return
    const result = droppedResult(op, event, invocation)
    // Built-in models count a delete that returns false as a timeout. This model can judge it.
    if (result === false && event.f === 'delete' && op.answer.done !== false)
      Object.assign(event, { type: 'ok', output: {} })
    if (event.type !== 'ok') {
      if (result !== undefined) invocation.fields = { response: { value: result }, ...invocation.fields }
      return
    }
    const recorded = { ...(columns.type && others), ...(isFields(response) && response) }
    const { output } = event
    const isNew = (name: string) => !(isFields(output) && name in output) && !isBasic(name)
    const lacking = Object.entries(recorded).filter(([name]) => isNew(name))
    if (result !== undefined) lacking.push(['value', result])
    if (lacking.length === 0) return
    // Models may compare or print whole outputs, so these fields are not enumerable. The search tells operations apart
    // by their enumerable fields, so the input has them, too.
    invocation.fields = {
      response: { ...recorded, ...(result !== undefined && { value: result }) },
      ...invocation.fields,
    }
    const hidden = Object.fromEntries(lacking.map(([name, value]) => [name, { value }]))
    if (isFields(output)) event.output = Object.defineProperties({ ...output }, hidden)
  })
}

/** The bare response of a change, such as `true`. The outputs of the built-in models lack it. */
function droppedResult(op: Op, { f, key, type, output }: Draft, invocation: Draft): Json | undefined {
  const isTakenApart = type !== 'ok' || (isFields(output) && !('value' in output))
  if (!isTakenApart || (f !== 'delete' && f !== 'write' && f !== 'append')) return undefined
  const isKeyed = op.key === null && key !== undefined && Array.isArray(op.value)
  const value: Json = isKeyed ? (op.value[1] ?? null) : op.value
  return typeof value === 'object' || isRepeated(value, invocation.value) ? undefined : value
}

const isBasic = (name: string) => name === 'f' || name === 'key' || name === 'value'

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

interface Parts {
  /** The fields of the request, if it is an object. */
  readonly request: Fields
  readonly response: Json | undefined
  /** The fields of the record that are neither its request nor its response, nor say who did it when. */
  readonly others: Fields
}

interface Layout extends FoundFields {
  readonly table: Table
  readonly options: ReadOptions
  partsOf(row: number): Parts
  answerAt(row: number): Answer
}

interface Recording extends Layout {
  readonly open: OpenItems
  /** The unchanged record, if the model has asked for it. */
  recordAt(row: number): Fields | undefined
  readonly holdsStates: boolean
}

const structure: readonly Role[] = ['type', 'client', 'begin', 'end', 'duration', 'time', 'index', 'f', 'key', 'answer']

/** Of the fields inside a request, only its function, key and value have roles. A `start` there is an argument. */
function layoutOf(table: Table, options: ReadOptions): Layout {
  nameClientsByFile(table, options)
  const hasRole = remembered(
    (name: string) =>
      isNamed(name, options) || name === 'type' || ['f', 'key', 'value'].includes(likelyRole(name, {}) ?? ''),
  )
  const recorded = [...table.columns.values()]
  const parts = new Map<number, { request: Fields; flat: Map<Column | undefined, Json> }>()
  for (const row of table.rows()) {
    const flat = new Map<Column | undefined, Json>()
    let request: Fields = {}
    for (const column of recorded.filter(({ cells }) => cells[row] !== undefined)) {
      const value = comparable(column.cell(row))
      if (isRequestName(column.name) && isFields(value)) {
        request = { ...request, ...asWritten(value, options) }
        column.replace(row, undefined)
      } else flat.set(column, value)
    }
    for (const [written, value] of Object.entries(request)) {
      const name = plainName(written)
      if (hasRole(name) && table.cell(row, name) === undefined) table.column(name, written).replace(row, value)
    }
    parts.set(table.placeOf(row), { request, flat })
  }
  for (const column of recorded) {
    if (isId(column.name, {})) table.ids.push(column)
    if (isSkipped(column.name, options) || column.cells.every((cell) => cell === undefined))
      table.columns.delete(column.name)
  }
  const found = fieldsOf(table, options)
  const { answer, value, type } = found.columns
  removeSkipped(table, options, found.columns)
  const used = new Set(structure.map((role) => found.columns[role]))
  const partsOf = (row: number): Parts => {
    const { request = {}, flat = new Map<Column | undefined, Json>() } = parts.get(table.placeOf(row)) ?? {}
    const response = flat.has(answer) || type === undefined ? flat.get(answer) : flat.get(value)
    return {
      request,
      response: isFields(response) ? asWritten(response, options) : response,
      others: Object.fromEntries(
        [...flat].flatMap(([column, each]) => (used.has(column) ? [] : [[column?.written || column?.name, each]])),
      ),
    }
  }
  return { ...found, table, options, partsOf, answerAt: answerReader(found) }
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

/** Leaves out the ignored fields, and the colons of EDN's keywords. */
function asWritten(data: Fields, options: ReadOptions): Fields {
  const entries = Object.entries(data).filter(([name]) => !isIgnored(plainName(name), options))
  return Object.fromEntries(entries.map(([name, value]) => [name.replace(/^:/, ''), value]))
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

/**
 * Whether the operation has a response. A status such as `conflict` or 412 is a response, which only the model can judge.
 * So is an error inside the response, unless it names a timeout.
 */
function outcomeOf(layout: Recording, row: number, parts: Parts): 'ok' | 'fail' | 'info' {
  const { options, open } = layout
  const { response } = parts
  const answer = layout.answerAt(row)
  const status = [answer.outcome, ...withRoles(parts.others, 'outcome')]
  const words = [
    answer.error,
    ...withRoles(response, 'error', 'outcome'),
    ...status,
    typeof response === 'string' ? response : null,
  ]
  for (const word of options.keepsRecords ? [...words, ...wordsIn(layout.recordAt(row))] : words) {
    const stated = isNothing(word) ? undefined : statedAs('status', String(word), options)
    if (stated !== undefined) return stated === 'fail' || stated === 'info' ? stated : 'ok'
  }
  if (options.keepsRecords) return 'ok'
  const saidBy = (word: Json | undefined) => {
    const said = outcomeIn(word)
    // A harness writes no end for an operation that is still pending.
    const mayBeState =
      /^pending$/i.test(String(word)) || (layout.holdsStates && !/^(?:time|deadline|info|indet)/i.test(String(word)))
    if ((said !== 'fail' && said !== 'info') || !mayBeState) return said
    return open.ask('status', String(word), row, {
      [said]: descriptions[said],
      value: 'it is a response, which your model judges',
    })
  }
  if (status.some((each) => saidBy(each) === 'fail') || answer.failed === true) return 'fail'
  const isOpen = (each: Json | undefined) =>
    typeof each === 'number' ? each === 408 || (each >= 500 && each < 600) : saidBy(each) === 'info'
  if ([answer.unknown, ...withRoles(response, 'unknown')].includes(true)) return 'info'
  if ([...status, ...withRoles(response, 'outcome')].some(isOpen)) return 'info'
  const isLost = (error: Json) => (typeof error === 'number' ? isOpen(error) : outcomeIn(error) === 'info')
  return withRoles(response, 'error').some(isLost) || (isError(answer.error) && status.every(isNothing)) ? 'info' : 'ok'
}

/** Whether a status may be the state of an object, such as `pending` for a job. It has a word that is no outcome, and never says ok. */
function holdsStates({ table, partsOf, answerAt }: Layout): boolean {
  const words = new Set<Json | undefined>()
  for (const row of table.rows()) {
    const { others, response } = partsOf(row)
    for (const word of [answerAt(row).outcome, ...withRoles(others, 'outcome'), ...withRoles(response, 'outcome')])
      words.add(word)
  }
  const texts = [...words].filter((word) => typeof word === 'string' && word !== '').map(String)
  return (
    !texts.some((word) => /^:?(?:ok|success)$/i.test(word)) && texts.some((word) => (outcomeIn(word) ?? 'ok') === 'ok')
  )
}

function withRoles(fields: Json | undefined, ...roles: readonly Role[]): readonly Json[] {
  const entries = Object.entries(isFields(fields) ? fields : {})
  return entries.flatMap(([name, value]) => (roles.includes(likelyRole(plainName(name), {}) ?? 'value') ? [value] : []))
}

/** The strings in a record, at any depth. */
function wordsIn(value: Json | undefined): readonly string[] {
  return typeof value === 'string' ? [value] : isFields(value) ? Object.values(value).flatMap(wordsIn) : []
}
