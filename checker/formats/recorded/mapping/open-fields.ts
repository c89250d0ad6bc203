/**
 * Describes the fields and functions that have no known meaning. Such an item can change what an operation means, so only
 * the user can settle it. Names and values give advice here, and decide nothing. Users type what is advised, so a field
 * that seems to carry meaning is not offered as unused.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { impliedModel, modelsKnowing, plainName } from '../../events/functions.ts'
import { functionIn, kindOf } from '../names/conditions.ts'
import { isPoll, positionNames } from '../names/logs.ts'
import { type Choice, choicesFor, type OpenItem, type OpenItems } from '../names/open-items.ts'
import { isTimeName, likelyRole } from '../names/roles.ts'
import { hasParts, isNothing } from '../names/shapes.ts'
import { eventTypeIn, outcomeIn } from '../names/statuses.ts'
import { type Cell, comparable, type Table } from '../table/table.ts'
import type { FoundFields } from './fields.ts'
import { type MappedFunction, nameIn } from './functions.ts'
import { isTime } from './time-cells.ts'

export const oneRecordEach = 'write each transaction as one operation, with a value such as [["r","x",1],["w","y",2]]'

interface Layout extends Pick<FoundFields, 'columns' | 'unknown'> {
  readonly table: Table
  /** Absent for the user's own model. */
  readonly functions?: ReadonlyMap<Cell | undefined, MappedFunction>
}

interface Field {
  /** Such as `detail.action`. */
  readonly path: string
  /** Its values that are not null, with their rows. */
  readonly cells: { readonly row: number; readonly value: Json }[]
}

/** An object with more fields is rather a value. A field with more words holds no statuses. */
const maxListed = 12

/** Adds an item for each column without a role, or for each field inside it. A field that is always empty says nothing. */
export function addOpenFields(layout: Layout, open: OpenItems): void {
  const { table, columns, unknown } = layout
  const fields = unknown.flatMap((column) => {
    const cells = table.rows((row) => column.has(row)).map((row) => ({ row, value: comparable(column.cell(row)) }))
    return leavesOf(
      { path: column.written, cells },
      shapeOf(comparable(columns.value?.values.find((each) => isFields(comparable(each))))),
    )
  })
  fields.push(...fieldsOfSwaps(layout))
  for (const field of fields) refuseHopeless(field, layout)
  // The fields that look like a role take it first.
  const advised = new Set<string>(Object.keys(columns))
  const advice = new Map<Field, readonly Choice[]>()
  for (const adviceFor of [likelyAdvice, generalAdvice]) {
    for (const field of fields.filter((each) => !advice.has(each))) {
      const choices = adviceFor(field, layout, (...roles) => !roles.some((role) => advised.has(role)))
      if (choices !== undefined) advice.set(field, choices)
      advised.add(choices?.[0]?.entries[`field:${field.path}`] ?? '')
    }
  }
  for (const field of fields) {
    const { path, cells } = field
    const words =
      areWords(valuesOf(field)) && valuesOf(field).length > 1
        ? `, and has ${valuesOf(field)
            .map((each) => JSON.stringify(each))
            .join(', ')}`
        : ''
    open.add({
      subject: `field:${path}`,
      row: cells[0]?.row ?? 0,
      choices: advice.get(field) ?? [],
      problem: notUnderstood(path) + words,
    })
  }
  if (layout.functions === undefined) return
  // The functions of a file that is refused anyway are listed at once. Transactions may have any name.
  const names =
    fields.length === 0 || columns.value?.some((cell) => hasParts(comparable(cell)))
      ? []
      : [...layout.functions.values()]
  const isForeign = isForeignAmong(names.map(({ f }) => f))
  addOpenFunctions(layout, (f) => f === undefined || isForeign(f), open)
}

/** The item for an unknown field inside a response. */
export function openResponseField(
  written: string,
  { value, row }: Field['cells'][number],
  { table, columns }: Omit<Layout, 'unknown'>,
): OpenItem {
  // An entry for the bare name would also apply to a field of the record with that name.
  const parent = table.columns.has(plainName(written)) ? `${(columns.answer ?? columns.value)?.written}.` : ''
  const subject = `field:${parent}${nameIn(written)}`
  const isText = typeof value === 'string' && !/\d/.test(value) && !columns.value?.some((each) => each === value)
  const meanings =
    typeof value === 'boolean' ? flagMeanings : { ...(isText && asError), answer: asValues.answer, ...unused }
  return { subject, row, choices: choicesFor(subject, meanings), problem: notUnderstood(nameIn(written)) }
}

/** Adds an item for each function of which the test holds. */
export function addOpenFunctions(
  layout: Omit<Layout, 'unknown'>,
  isOpen: (f: string | undefined) => boolean,
  open: OpenItems,
): void {
  const { f } = layout.columns
  for (const cell of f?.values ?? []) {
    if (typeof cell === 'object' || !isOpen(layout.functions?.get(cell)?.f)) continue
    const [subject, row] = [`f:${nameIn(cell)}`, f?.find((each) => each === cell) ?? 0]
    const likely = likelyFunction(layout, row)
    const choices = choicesFor(subject, { [likely]: `it is a ${likely}`, skip: 'it is no operation' })
    const problem = `no included model has the function ${JSON.stringify(nameIn(cell))} beside the others; if it is no other name for one of theirs, pass your own model as --model ./my-model.ts`
    open.add({ subject, row, choices, problem })
  }
}

/** Returns a test for the functions that the model with most of these functions lacks. */
export function isForeignAmong(functions: readonly string[]): (f: string | undefined) => boolean {
  const ofStore = functions.filter((f) => functionIn(f) !== undefined)
  // A watch makes the changes of a store the entries of a log.
  if (functions.every((f) => ofStore.includes(f) || f === 'watch') || modelsKnowing(functions).length > 0)
    return () => false
  const best = impliedModel(functions)
  const isOwn = (f: string) => modelsKnowing([f]).includes(best)
  return (f = '') => (ofStore.length > functions.filter(isOwn).length ? !ofStore.includes(f) : !isOwn(f))
}

/** A write always has an argument, and most of its values appear in no earlier record. */
function likelyFunction({ table, columns: { f, type, value, from } }: Omit<Layout, 'unknown'>, first: number): string {
  if (from?.cell(first) || Array.isArray(value?.cell(first))) return 'cas'
  const isOwn = (row: number) => f?.cell(row) === f?.cell(first)
  const requests = table.rows((row) => isOwn(row) && (eventTypeIn(type?.cell(row)) ?? 'invoke') === 'invoke')
  const textAt = (row: number) => JSON.stringify(comparable(value?.cell(row)))
  const firstRows = new Map(
    table
      .rows()
      .toReversed()
      .map((row) => [textAt(row), row]),
  )
  const values = [...new Set(requests.map(textAt))]
  const isNew = (text: string) => isOwn(firstRows.get(text) ?? 0)
  return !values.includes('null') && values.filter(isNew).length > values.length / 2 ? 'write' : 'read'
}

function notUnderstood(path: string): string {
  return `the field ${JSON.stringify(path)} is not understood`
}

/** An object with the shape of a stored value stays one field. */
function leavesOf(field: Field, stored?: string): readonly Field[] {
  const inner = new Map<string, Field>()
  for (const { row, value } of field.cells) {
    if (!isFields(value) || shapeOf(value) === stored || inner.size > maxListed) return [field]
    for (const [name, each] of Object.entries(value)) {
      const leaf = inner.get(name) ?? { path: `${field.path}.${nameIn(name)}`, cells: [] }
      if (each !== null) inner.set(name, leaf).get(name)?.cells.push({ row, value: each })
    }
  }
  const value = [...inner].find(([name]) => likelyRole(plainName(name), {}) === 'value')?.[1]
  const shape = stored ?? shapeOf(value?.cells.find((each) => isFields(each.value))?.value)
  return [...inner.values()].flatMap((each) => leavesOf(each, shape))
}

function shapeOf(value: Json | undefined): string | undefined {
  return isFields(value) ? Object.keys(value).join() : undefined
}

/** The fields of a compare-and-set whose argument is an object such as `{ "expect": 1, "value": 2 }`, and not a pair. */
function fieldsOfSwaps({ table, columns: { f, from, type, value }, functions }: Layout): readonly Field[] {
  if (from !== undefined || ![...(functions?.values() ?? [])].some((each) => each.f === 'cas')) return []
  const isSwap = (row: number) =>
    functions?.get(f?.cell(row))?.f === 'cas' && (eventTypeIn(type?.cell(row)) ?? 'invoke') === 'invoke'
  const cells = table
    .rows((row) => isSwap(row) && isFields(comparable(value?.cell(row))))
    .map((row) => ({ row, value: comparable(value?.cell(row)) }))
  // The object may be the new value, if writes store such objects.
  const isStored = (cell: Cell, row: number) => isFields(comparable(cell)) && functions?.get(f?.cell(row))?.f !== 'cas'
  if (cells.length === 0 || value?.some(isStored)) return []
  const fields = leavesOf({ path: value?.written ?? '', cells })
  return fields.some(({ path }) => kindOf(nameAtEnd(path))) ? [] : fields
}

function nameAtEnd(path: string): string {
  return plainName(path.replace(/^.*\./, ''))
}

/** Fails for a field that no entry can explain. */
function refuseHopeless({ path, cells }: Field, { table, columns }: Layout): void {
  const [name, field] = [plainName(path), `the field ${JSON.stringify(path)}`]
  const poll = positionNames.includes(name) && cells.find(({ row }) => isPoll(nameIn(columns.f?.cell(row) ?? null)))
  if (poll) {
    const advice = 'write the first requested position as the value of the poll, and leave this field empty'
    table.fail(`${field} of a poll may be its start or its end; ${advice}`, poll.row)
  }
  const noTime = isTimeName(name) && cells.find(({ value }) => !isTime(value))
  if (noTime) {
    const advice = 'write a number, or a date such as 2024-03-01T10:00:00.123Z'
    table.fail(`${JSON.stringify(noTime.value)} in ${field} is not a time; ${advice}`, noTime.row)
  }
  const isOfTransaction = /^(?:(?:txn?|trx|xact|trans(?:action)?)(?:id|no|nr|num|number)?|xid)$/.test(name)
  if (isOfTransaction && columns.key !== undefined && new Set(cells.map(({ value }) => value)).size < cells.length)
    table.fail(`${field} seems to join several operations to a transaction; ${oneRecordEach}`, cells[0]?.row ?? 0)
}

const unused = { unused: 'the verdict does not depend on it' }
const asFunction = { f: 'it names the function' }
const asOutcome = { outcome: 'it says whether an operation took effect' }
const asError = { error: 'it holds errors' }
const flagMeanings = {
  done: 'true means that the operation took effect',
  found: 'true means that the key existed',
  failed: 'true means that it surely had no effect',
  unknown: 'true means that its outcome is unknown',
  'if-absent': 'true asks for create-if-absent',
}
const asValues = {
  from: 'it is the value that a compare-and-set expects',
  value: 'it is the argument',
  answer: 'it is the returned value',
}

/** Whether no other field has one of these roles, or was advised to have it. */
type Lacks = (...roles: readonly string[]) => boolean

function likelyAdvice(field: Field, layout: Layout, lacks: Lacks): readonly Choice[] | undefined {
  const { table, columns, functions } = layout
  const { path, cells } = field
  const [name, values] = [nameAtEnd(path), valuesOf(field)]
  const as = (meanings: Readonly<Record<string, string>>) => choicesFor(`field:${path}`, meanings)
  const known = likelyRole(name, {})
  if (values.length === 0) return as(unused)
  if (areWords(values) && lacks('f') && values.some((each) => functionIn(nameIn(each)))) return as(asFunction)
  const mayBeType = cells.length === table.length && lacks('type', 'begin') && !hasTimes(layout)
  if (mayBeType && (areWords(values) || (values.length <= 4 && /invo|call|type|kind|event|phase/.test(name))))
    return [asType(field)]
  if (values.every((each) => typeof each === 'boolean')) return as(flagMeanings)
  if (name === 'id' && lacks('key')) return as({ key: 'it holds the key', ...unused })
  if (name === 'version') return as({ version: 'a write creates this version', replaces: 'a write expects it' })
  if (/^(?:reason|cause|failure|err(?:or)?(?:msg|message|text))$/.test(name)) return as(asError)
  if (known !== undefined && lacks(known)) return as({ [known]: `it has the role ${known}` })
  const isStatus =
    /^(?:outcome|status|rc|(?:status|result|return|http)?code)$/.test(name) ||
    (areWords(values) && values.some(outcomeIn))
  if (isStatus && lacks('outcome') && values.every((each) => typeof each === 'number' && each < 100)) {
    const codes = values.map((code) => [`status:${code}`, code === 0 ? 'ok' : 'info'])
    return [{ entries: { [`field:${path}`]: 'outcome', ...Object.fromEntries(codes) }, text: asOutcome.outcome }]
  }
  if (isStatus) return as(lacks('outcome') ? asOutcome : { unused: 'another field says the same', ...asError })
  const time = lacks('type', 'begin') ? 'begin' : lacks('type', 'end', 'duration') ? 'end' : undefined
  const mayBeTime = (each: string) => /time|ts$|at$|[num]s$/i.test(each)
  const isBest = mayBeTime(path) || !layout.unknown.some(({ written }) => mayBeTime(written))
  if (time !== undefined && isBest && isClock(values, table))
    return as({ [time]: `it is the time at which the operation ${time}s, which no other field holds` })
  const functionAt = (row: number) => functionIn(functions?.get(columns.f?.cell(row))?.f ?? '')?.[0] ?? ''
  const isOnlyOf = (...some: readonly string[]) =>
    values.some(Boolean) && cells.every(({ row, value }) => !value || some.includes(functionAt(row)))
  if (isOnlyOf('cas'))
    return as(lacks('from') ? { from: asValues.from } : { to: 'it is the new value', answer: asValues.answer })
  if (isOnlyOf('write', 'cas', 'append') && lacks('value')) return as({ value: asValues.value })
  const isInReads = cells.some(({ row, value }) => value && functionAt(row) === 'read')
  return lacks('answer') && isInReads && (isOnlyOf('read') || /value|result|output/.test(name))
    ? as({ answer: asValues.answer })
    : undefined
}

function generalAdvice(field: Field, { table, columns }: Layout, lacks: Lacks): readonly Choice[] {
  const [isInAll, hasWords] = [field.cells.length === table.length, areWords(valuesOf(field))]
  const isOfRequest = field.cells.some(({ row }) => eventTypeIn(columns.type?.cell(row)) === 'invoke')
  const mayBeStatus = hasWords && !isOfRequest && !(isInAll && valuesOf(field).length === 1)
  return choicesFor(`field:${field.path}`, {
    ...(hasWords && lacks('f') && asFunction),
    ...(!isInAll && lacks('value') && { value: asValues.value }),
    ...(mayBeStatus && !isInAll && lacks('error') && asError),
    ...(mayBeStatus && lacks('outcome') && asOutcome),
    ...unused,
    ...(!isOfRequest && lacks('answer') && { answer: asValues.answer }),
    ...(isInAll && lacks('key') && { key: 'it holds the key' }),
    ...(isInAll && lacks('client') && { client: 'it names the client' }),
    ...(!isInAll && { skip: 'the records with this field are no operations' }),
  })
}

/** The first word begins an operation, unless another one is known to do so. */
function asType(field: Field): Choice {
  const words = valuesOf(field)
  const invocation = words.find((each) => eventTypeIn(each) === 'invoke') ?? words[0]
  const unknown = words.filter((word) => eventTypeIn(word) === undefined)
  const types = unknown.map((word) => [`status:${nameIn(word)}`, word === invocation ? 'invoke' : 'ok'])
  const entries = { [`field:${field.path}`]: 'type', ...Object.fromEntries(types) }
  return { entries, text: 'it says whether a record begins or completes an operation' }
}

function valuesOf({ cells }: Field): readonly Json[] {
  return [...new Set(cells.map(({ value }) => value))].filter((value) => !isNothing(value))
}

function areWords(values: readonly Json[]): boolean {
  return values.length <= maxListed && values.every((each) => typeof each === 'string' && !/\d/.test(each))
}

/** Whether two open fields look like the beginning and the end of whole operations. */
function hasTimes({ table, unknown }: Layout): boolean {
  return unknown.filter(({ values }) => isClock(values, table)).length > 1
}

function isClock(values: readonly Cell[], table: Table): boolean {
  return values.length > table.length / 2 && values.every(isTime)
}
