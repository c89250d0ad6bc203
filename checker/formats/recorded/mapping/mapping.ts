/** Works out what the fields, functions and statuses of a table mean. `ops/` then applies that mapping to each row. */

import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName } from '../../events/functions.ts'
import { functionIn, kindOf, nameOfKind } from '../names/conditions.ts'
import type { Entries } from '../names/entries.ts'
import { roles, timeRoles, units } from '../names/roles.ts'
import { hasParts } from '../names/shapes.ts'
import { statusIn } from '../names/statuses.ts'
import { type Cell, type Column, comparable, type Table } from '../table/table.ts'
import { nameClientsByFile, processesOf } from './clients.ts'
import { type ConditionFields, takeConditionFields } from './condition-fields.ts'
import { type Columns, type FoundFields, fieldsOf, missing } from './fields.ts'
import { functionsOf, type MappedFunction, nameIn, removeSkipped } from './functions.ts'
import { applyPaths } from './stated.ts'
import { type Times, timesOf } from './times.ts'
import { refuseUnknownFields } from './unknown-fields.ts'

export interface Mapping extends Pick<FoundFields, 'columns' | 'further'> {
  readonly table: Table
  /** Whether the rows are events. Otherwise they are whole operations. */
  readonly isLog: boolean
  readonly functions: ReadonlyMap<Cell | undefined, MappedFunction>
  readonly times: Times
  readonly processOf: (row: number) => number
  /** Absent if the model judges conditions and statuses itself. */
  readonly taken: ConditionFields | undefined
  /** The mapping in the words of `--fields`. */
  readonly entries: Entries
}

/** Fails if a field has no meaning. */
export function mappingOf(table: Table, options: ReadOptions, readsConditions: boolean): Mapping {
  const paths = applyPaths(table, options)
  nameClientsByFile(table, options)
  const ofAllRows = fieldsOf(table, options)
  const skipped = removeSkipped(table, options, ofAllRows.columns)
  const all = Object.keys(skipped).length === 0 ? ofAllRows : fieldsOf(table, options)
  const functions = functionsOf(all.columns, options)
  const { found = all, taken } = readsConditions ? takeConditionFields(table, { ...all, functions }, options) : {}
  const { columns, further } = found
  refuseUnknownFields(table, columns, found.unknown)
  const onlyCompares = [...functions.values()].every(
    ({ f }) => functionIn(f) || /^(?:(?:en|de)queue|push|pop)$/.test(f),
  )
  const { key, value, answer, from, to } = columns
  for (const column of readsConditions && onlyCompares ? [key, value, answer, from, to] : [key])
    if (column !== undefined) column.isOpaque = true
  const processOf = processesOf(table, columns)
  const isLog = columns.type !== undefined || table.length === 0 || areUntimedTransactions(table, columns)
  if (!isLog) refuseUntimed(table, columns)
  const times = timesOf(table, found, isLog)
  const untimed = options.files && times.begins.findIndex(Number.isNaN)
  if (untimed !== undefined && untimed >= 0)
    table.fail('this record has no time, so the files cannot be joined', untimed)
  const entries = {
    ...fieldEntries(table, found, { times, taken }),
    ...Object.fromEntries(Array.from(functions.values(), ({ name, f }) => [`f:${name}`, f])),
    ...paths,
    ...skipped,
    ...statusEntries(taken?.status ?? columns.outcome),
  }
  return { table, columns, further, isLog, functions, times, processOf, taken, entries }
}

/** Transactions without times are read as a log of their completions. */
function areUntimedTransactions(table: Table, { begin, end, duration, value }: Columns): boolean {
  return (begin ?? end ?? duration) === undefined && table.every((row) => hasParts(value?.value(row)))
}

function refuseUntimed({ fail }: Table, columns: Columns): void {
  if (columns.begin === undefined) fail(missing('begin', columns), 0)
  if ((columns.end ?? columns.duration) !== undefined) return
  fail('no operation says when it ended; pass --fields end=NAME, or --fields end=+NAME for a duration', 0)
}

/** Has an entry for each field with a value. */
function fieldEntries(
  table: Table,
  { columns, further }: FoundFields,
  { times, taken }: Pick<Mapping, 'times' | 'taken'>,
): Entries {
  const entries: Record<string, string> = {}
  const unused = new Set(table.skipped)
  for (const column of table.columns.values()) {
    // The file does not have the column that names the file of each row.
    if (column.written === '' || !column.some() || further.error?.includes(column)) continue
    const name = plainName(column.written) === column.name ? column.written : column.name
    const role = roles.find((each) => columns[each] === column)
    const kind = kindOf(taken?.names.get(column.name) ?? '')
    const unit = role && ['ns', 'us', 'ms', 's'].find((each) => units[each] === times.units.get(role))
    if (kind !== undefined)
      entries[`field:${name}`] = taken?.names.get(column.name) === 'version' ? 'version' : nameOfKind(kind)
    else if (role === undefined || (timeRoles.includes(role) && unit === undefined)) unused.add(name)
    else entries[unit === undefined ? role : `${role}_${unit}`] = name
  }
  for (const name of unused) entries[`field:${nameIn(name)}`] = 'unused'
  return entries
}

/** The entries for the known statuses in a column, apart from the words that stand for themselves. */
function statusEntries(column: Column | undefined): Entries {
  const entries = (column?.values ?? []).map((cell) => [nameIn(cell), statusIn(comparable(cell))])
  return Object.fromEntries(
    entries.flatMap(([name, status]) => (status === undefined || status === name ? [] : [[`status:${name}`, status]])),
  )
}
