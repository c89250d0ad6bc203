/**
 * Reads a history for a model that the user wrote, which receives every recorded field.
 *
 * If the built-in roles explain the whole history, the model gets the forms of the built-in models, such as `read` for
 * `get`, and `addRecordedFields` adds what these forms lack. Otherwise `readAsRecorded` finds only the client, the
 * times and the outcome of each operation, and passes on its request and its response as they were recorded.
 */
import { type Fields as Data, isFields, type Json } from '../../base/data/json.ts'
import type { History, HistoryEvent, ReadOptions } from '../../base/history/history.ts'
import { isStoreFunction, plainName, storeFunction } from '../events/functions.ts'
import { type Draft, inOrder, ofLog, type Timed } from '../events/order.ts'
import { FormatError } from '../text/text.ts'
import { Unreadable } from '../text/value-reader.ts'
import { endOf, isError, isRepeated, type Op } from './answers.ts'
import { Fields, isNothing } from './fields.ts'
import { pairedByIds } from './paired-ids.ts'
import { isRequestName, type RawRecord, type Records } from './records.ts'
import { eventTypeIn, isId, isIgnored, isSkipped, likelyRole, outcomeIn, type Role, rolesOf } from './roles.ts'
import { refuseUnknownFields } from './unknown-fields.ts'

/** Adds to each event the fields of its record that it lacks, and returns notes. There is one event for each op. */
export function addRecordedFields(
  events: readonly Draft[],
  ops: readonly Op[],
  read: () => Records,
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

function addFields(events: readonly Draft[], ops: readonly Op[], { fields, partsOf, lineOf }: Layout): void {
  const records = new Map(fields.records.map((record) => [record.at, record]))
  const invocations = new Map<number, Draft>()
  events.forEach((event, place) => {
    const op = ops[place]
    const record = records.get(op?.at ?? -1)
    if (op === undefined || record === undefined) return
    event.line = lineOf(record.at)
    const { request, response, others } = partsOf(record)
    if (event.type === 'invoke') {
      const added = Object.entries({ ...others, ...request }).filter(([name]) => !isBasic(name))
      if (added.length > 0) event.fields = Object.fromEntries(added)
      invocations.set(event.process, event)
    }
    const invocation = invocations.get(event.process)
    if (op.type !== 'ok' || invocation === undefined) return
    const result = droppedResult(op, event, invocation)
    const isDone = () => op.answer.done !== false && endOf(op.answer, (message) => fields.fail(message, op.at)) === 'ok'
    // Built-in models count a delete that returns false as a timeout. This model can judge it.
    if (result === false && event.f === 'delete' && isDone()) Object.assign(event, { type: 'ok', output: {} })
    if (event.type !== 'ok') {
      if (result !== undefined) invocation.fields = { response: { value: result }, ...invocation.fields }
      return
    }
    const recorded = { ...(fields.has('type') && others), ...(isFields(response) && response) }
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

export function readAsRecorded(whole: Records, options: ReadOptions): History {
  const layout = layoutOf(whole, options)
  layout.refuseUnclearFields()
  const notes = [...whole.notes, ...layout.fields.notes]
  const events = layout.fields.has('type') ? eventsOf(layout, idsIn(whole), notes) : inOrder(operationsOf(layout))
  if (events.some(({ f }) => isStoreFunction(storeFunction(f))) || options.independent) {
    notes.push('the model receives functions, values and responses as they were recorded, not as built-in models do')
  }
  return { model: 'cas-register', initial: null, events, notes }
}

interface Parts {
  /** The fields of the request, if it is an object. */
  readonly request: Data
  readonly response: Json | undefined
  /** The fields of the record that are neither its request nor its response, nor say who did it when. */
  readonly others: Data
}

interface Layout extends Pick<Records, 'lineOf'> {
  readonly fields: Fields
  partsOf(record: RawRecord): Parts
  /** Fails if a field without a role seems to hold a time, the type of an event, or a timeout. */
  refuseUnclearFields(): void
}

const structure: readonly Role[] = ['type', 'client', 'begin', 'end', 'duration', 'time', 'index', 'f', 'key', 'answer']

/** Of the fields inside a request, only its function, key and value have roles. A `start` there is an argument. */
function layoutOf(whole: Records, options: ReadOptions): Layout {
  const names = new Map<string, string>()
  const named = [options.keyField, ...Object.values(options.fields ?? {})].map((each) => plainName(each ?? ''))
  const hasRole = (name: string) =>
    named.includes(name) || name === 'type' || ['f', 'key', 'value'].includes(likelyRole(name, {}) ?? '')
  const parts = new Map<number, { request: Data; flat: Map<string, Json> }>()
  const records = whole.records.map((record): RawRecord => {
    const fields: Record<string, Json | Unreadable | undefined> = {}
    const flat = new Map<string, Json>()
    let request: Data = {}
    for (const [name, given = null] of Object.entries(record.fields)) {
      const value = given instanceof Unreadable ? (given.withDigits ?? given.text) : given
      if (isRequestName(name) && isFields(value)) {
        request = { ...request, ...asWritten(value, options) }
        continue
      }
      flat.set(name, value)
      if (isSkipped(name, options)) continue
      fields[name] = given
      names.set(name, whole.names.get(name) ?? name)
    }
    for (const [written, value] of Object.entries(request)) {
      const name = plainName(written)
      if (name in fields || !hasRole(name)) continue
      fields[name] = value
      names.set(name, written)
    }
    parts.set(record.at, { request, flat })
    return { ...record, fields }
  })
  const read = { ...whole, records, names }
  const found = rolesOf(read, options)
  const used = new Set(structure.map((role) => found.roles.get(role)))
  const [answer = '', value = ''] = [found.roles.get('answer'), found.roles.get('value')]
  return {
    fields: new Fields(read, found),
    partsOf({ at }) {
      const { request = {}, flat = new Map<string, Json>() } = parts.get(at) ?? {}
      const others = [...flat].filter(([name]) => !used.has(name))
      const response = flat.has(answer) || !found.roles.has('type') ? flat.get(answer) : flat.get(value)
      return {
        request,
        response: isFields(response) ? asWritten(response, options) : response,
        others: Object.fromEntries(others.map(([name, each]) => [whole.names.get(name) ?? name, each])),
      }
    },
    lineOf: whole.lineOf,
    refuseUnclearFields() {
      const isUnclear = (name: string) => {
        const role = likelyRole(name, options)
        const values = records.map(({ fields }) => fields[name])
        if (role === 'begin' || role === 'end') return !found.roles.has(role) && !found.roles.has('type')
        if (!found.roles.has('type') && values.some((each) => eventTypeIn(each) === 'invoke'))
          return !found.roles.has('begin')
        return role !== 'outcome' && values.some((each) => typeof each === 'string' && outcomeIn(each) === 'info')
      }
      refuseUnknownFields(read, found.roles, found.unknown.filter(isUnclear))
    },
  }
}

/** Leaves out the ignored fields, and the colons of EDN's keywords. */
function asWritten(data: Data, options: ReadOptions): Data {
  const entries = Object.entries(data).filter(([name]) => !isIgnored(plainName(name), options))
  return Object.fromEntries(entries.map(([name, value]) => [name.replace(/^:/, ''), value]))
}

function operationsOf({ fields, partsOf, lineOf }: Layout): readonly Timed[] {
  const [first] = fields.records
  if (first !== undefined && !fields.has('end') && !fields.has('duration')) fields.missing(first, 'end')
  const toTime = fields.clock(['begin', 'end', 'duration'])
  return fields.records.map((record): Timed => {
    const call = toTime(record, 'begin') ?? fields.missing(record, 'begin')
    const length = toTime(record, 'duration')
    const end = fields.has('end') || length === undefined ? toTime(record, 'end') : call + length
    const parts = partsOf(record)
    const invocation = { ...invocationOf(fields, record, parts), line: lineOf(record.at) }
    const type = end === undefined && isNothing(parts.response) ? 'info' : outcomeOf(fields, record, parts)
    const timed = { client: fields.process(record), call, invocation }
    if (type === 'info') return { ...timed, return: undefined, completion: undefined }
    if (end !== undefined && end < call) fields.fail('the operation has a return before its call', record.at)
    // Without a field for the response, nothing shows which fields belong to it.
    const output = fields.has('answer') ? (parts.response ?? null) : parts.others
    return { ...timed, return: end, completion: { ...eventOf(fields, record), type, ...(type === 'ok' && { output }) } }
  })
}

function eventsOf({ fields, partsOf, lineOf }: Layout, ids: Records['ids'], notes: string[]): readonly HistoryEvent[] {
  const toTime = fields.clock(['time'])
  const { records } = fields
  const steps = records.map((record) => {
    const type = eventTypeIn(fields.value(record, 'type')) ?? fields.missing(record, 'type')
    return { at: record.at, type, process: fields.process(record), record }
  })
  const open = new Map<number, Draft>()
  const responses: { event: Draft; parts: Parts }[] = []
  /** The functions whose completions have fields beside their response. Their outputs are objects. */
  const hasFields = new Set<string>()
  const paired = pairedByIds(steps, ids)
  const events = paired.map(({ type, process, record }): Draft => {
    const parts = partsOf(record)
    if (type === 'invoke') {
      const invocation = { ...invocationOf(fields, record, parts), process, line: lineOf(record.at) }
      open.set(process, invocation)
      return invocation
    }
    const begun = open.get(process)
    const outcome = type === 'ok' ? outcomeOf(fields, record, parts) : type
    const event: Draft = { ...eventOf(fields, record, begun?.f), process, type: outcome, line: lineOf(record.at) }
    if (outcome !== 'ok') return event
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
  const times = records.map((record) => toTime(record, 'time'))
  return ofLog(events, times, notes)
}

function idsIn({ names, records }: Records): Records['ids'] {
  const idsOf = (name: string) =>
    records.flatMap(({ at, fields: { [name]: id = null } }) =>
      id === null ? [] : [[at, id instanceof Unreadable ? id.text : JSON.stringify(id)] as const],
    )
  return new Map([...names.keys()].filter((name) => isId(name, {})).map((name) => [name, new Map(idsOf(name))]))
}

function eventOf(fields: Fields, record: RawRecord, begun?: string): Draft {
  const given = fields.value(record, 'f') ?? begun ?? fields.missing(record, 'f')
  const f = String(given).replace(/^:/, '')
  const key = fields.value(record, 'key') ?? null
  const event: Draft = { index: record.place, timeUs: Number.NaN, process: 0, type: 'invoke', f }
  return key === null ? event : { ...event, key: typeof key === 'string' ? key : JSON.stringify(key) }
}

function invocationOf(fields: Fields, record: RawRecord, { request, others }: Parts): Draft {
  const event = eventOf(fields, record)
  const value = fields.value(record, 'value') ?? null
  const { f: _, ...recorded } = { ...others, ...request }
  return { ...event, ...(value !== null && { value }), fields: recorded }
}

/**
 * Whether the operation has a response. A status such as `conflict` or 412 is a response, which only the model can judge.
 * So is an error inside the response, unless it names a timeout.
 */
function outcomeOf(fields: Fields, record: RawRecord, { response, others }: Parts): 'ok' | 'fail' | 'info' {
  const inner = Object.entries(isFields(response) ? response : {})
  const withRoles = (entries: readonly (readonly [string, Json])[], ...roles: readonly Role[]) =>
    entries.flatMap(([name, value]) => (roles.includes(likelyRole(plainName(name), {}) ?? 'value') ? [value] : []))
  const status = [fields.value(record, 'outcome'), ...withRoles(Object.entries(others), 'outcome')]
  const said = status.map((each) => (typeof each === 'string' ? outcomeIn(each) : undefined))
  if (said.includes('fail') || fields.value(record, 'failed') === true) return 'fail'
  const isOpen = (each: Json | undefined) =>
    typeof each === 'number' ? each === 408 || (each >= 500 && each < 600) : outcomeIn(each) === 'info'
  const flags = [fields.value(record, 'unknown'), ...withRoles(inner, 'unknown')]
  if (flags.includes(true) || [...status, ...withRoles(inner, 'outcome', 'error')].some(isOpen)) return 'info'
  return isError(fields.value(record, 'error')) && status.every(isNothing) ? 'info' : 'ok'
}
