/**
 * Suggests meanings for each field or function that the reader does not know. The suggestions appear in a refusal, and
 * never pass a history. Users copy them, so `unused` is not suggested for a field that seems to matter.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { plainName } from '../../events/functions.ts'
import { functionIn } from '../names/conditions.ts'
import { type Choice, choicesFor } from '../names/open-items.ts'
import { likelyRole } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { eventTypeIn, outcomeIn } from '../names/statuses.ts'
import { type Cell, comparable, type Table } from '../table/table.ts'
import type { FoundFields } from './fields.ts'
import { type MappedFunction, nameIn } from './functions.ts'
import { isTime } from './time-cells.ts'

export interface Layout extends Pick<FoundFields, 'columns' | 'unknown'> {
  readonly table: Table
  /** Absent for the user's own model. */
  readonly functions?: ReadonlyMap<Cell | undefined, MappedFunction>
}

export interface Field {
  /** Such as `detail.action`. */
  readonly path: string
  /** Its values that are not null, with their rows. */
  readonly cells: { readonly row: number; readonly value: Json }[]
}

/** An object with more fields is rather a value. A field with more words holds no statuses. */
export const maxListed = 12

export function adviceFor(fields: readonly Field[], layout: Layout): ReadonlyMap<Field, readonly Choice[]> {
  // The fields that look like a role take it first.
  const advised = new Set<string>(Object.keys(layout.columns))
  const advice = new Map<Field, readonly Choice[]>()
  for (const advise of [likelyAdvice, generalAdvice]) {
    for (const field of fields.filter((each) => !advice.has(each))) {
      const choices = advise(field, layout, (...roles) => !roles.some((role) => advised.has(role)))
      if (choices !== undefined) advice.set(field, choices)
      advised.add(choices?.[0]?.entries[`field:${field.path}`] ?? '')
    }
  }
  return advice
}

export function likelyInResponse(value: Json, columns: Layout['columns']): Readonly<Record<string, string>> {
  if (typeof value === 'boolean') return flagMeanings
  const isText = typeof value === 'string' && !/\d/.test(value) && !columns.value?.some((each) => each === value)
  return { ...(isText && asError), answer: asValues.answer, ...unused }
}

/** A write always has an argument, and most of its values appear in no earlier record. A delete has no value at all. */
export function likelyFunction(
  { table, columns: { f, type, begin, value, from, answer } }: Omit<Layout, 'unknown'>,
  first: number,
): string {
  const isOwn = (row: number) => f?.cell(row) === f?.cell(first)
  if (from?.some((cell, row) => Boolean(cell) && isOwn(row)) || Array.isArray(value?.cell(first))) return 'cas'
  const holdsValue = (cell: Json): boolean =>
    isFields(cell) ? Object.values(cell).some(holdsValue) : typeof cell !== 'boolean' && !isNothing(cell)
  const hasValues = [value, answer].some((each) =>
    each?.some((cell, row) => isOwn(row) && holdsValue(comparable(cell))),
  )
  // Only in whole operations does each response have its function.
  if (begin !== undefined && value !== undefined && !hasValues) return 'delete'
  const requests = table.rows((row) => isOwn(row) && (eventTypeIn(type?.cell(row)) ?? 'invoke') === 'invoke')
  const textAt = (row: number) =>
    JSON.stringify(isNothing(comparable(value?.cell(row))) ? null : comparable(value?.cell(row)))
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

export function nameAtEnd(path: string): string {
  return plainName(path.replace(/^.*\./, ''))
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
  if (values.every((each) => typeof each === 'boolean'))
    return as({ ...(/^(?:expect|if|must|only)/.test(name) && { 'if-absent': '' }), ...flagMeanings })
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

export function valuesOf({ cells }: Field): readonly Json[] {
  return [...new Set(cells.map(({ value }) => value))].filter((value) => !isNothing(value))
}

export function areWords(values: readonly Json[]): boolean {
  return values.length <= maxListed && values.every((each) => typeof each === 'string' && !/\d/.test(each))
}

/** Whether two open fields look like the beginning and the end of whole operations. */
function hasTimes({ table, unknown }: Layout): boolean {
  return unknown.filter(({ values }) => isClock(values, table)).length > 1
}

function isClock(values: readonly Cell[], table: Table): boolean {
  return values.length > table.length / 2 && values.every(isTime)
}
