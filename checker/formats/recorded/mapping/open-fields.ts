/**
 * Describes the fields and functions that have no known meaning. Such an item can change what an operation means, so only
 * the user can settle it.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { impliedModel, modelsKnowing, plainName } from '../../events/functions.ts'
import { functionIn, kindOf } from '../names/conditions.ts'
import { isPoll, positionNames } from '../names/logs.ts'
import { choicesFor, type OpenItem, type OpenItems } from '../names/open-items.ts'
import { isTimeName, likelyRole } from '../names/roles.ts'
import { hasParts } from '../names/shapes.ts'
import { eventTypeIn } from '../names/statuses.ts'
import { type Cell, comparable } from '../table/table.ts'
import {
  adviceFor,
  areWords,
  type Field,
  type Layout,
  likelyFunction,
  likelyInResponse,
  maxListed,
  nameAtEnd,
  valuesOf,
} from './advice.ts'
import { nameIn } from './functions.ts'
import { isTime } from './time-cells.ts'

export const oneRecordEach = 'write each transaction as one operation, with a value such as [["r","x",1],["w","y",2]]'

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
  const advice = adviceFor(fields, layout)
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
  return {
    subject,
    row,
    choices: choicesFor(subject, likelyInResponse(value, columns)),
    problem: notUnderstood(nameIn(written)),
  }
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
    const problem =
      typeof cell === 'number'
        ? `the function ${cell} needs a name, such as read, write, cas, append or delete`
        : `no included model has the function ${JSON.stringify(nameIn(cell))} beside the others; if it is no other name for one of theirs, pass your own model as --model ./my-model.ts`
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
