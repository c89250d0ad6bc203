/** Works out what the fields, functions and statuses of a table mean. `ops/` then applies that mapping to each row. */

import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName } from '../../events/functions.ts'
import { functionIn, kindOf, nameOfKind } from '../names/conditions.ts'
import { type Entries, statedAs, versionEntry } from '../names/entries.ts'
import { OpenItems } from '../names/open-items.ts'
import { roles, timeRoles, units } from '../names/roles.ts'
import { hasParts } from '../names/shapes.ts'
import { isBareFailure, mayBeAcknowledgement, statusIn } from '../names/statuses.ts'
import { type Cell, type Column, comparable, type Table } from '../table/table.ts'
import { nameClientsByFile, processesOf } from './clients.ts'
import { type ConditionFields, takeConditionFields } from './condition-fields.ts'
import { type Columns, type FoundFields, fieldsOf, missing } from './fields.ts'
import { functionsOf, type MappedFunction, nameIn, removeSkipped } from './functions.ts'
import { addRepeatedIds } from './ids.ts'
import { addOpenFields } from './open-fields.ts'
import { applyStated } from './stated.ts'
import { type Times, timesOf } from './times.ts'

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

/** Fails if a field is open. `open` then has all such fields, and the entries for the others. */
export function mappingOf(
  table: Table,
  options: ReadOptions,
  readsConditions: boolean,
  open = new OpenItems(options),
): Mapping {
  const stated = applyStated(table, options)
  nameClientsByFile(table, options)
  const ofAllRows = fieldsOf(table, options)
  const skipped = removeSkipped(table, options, ofAllRows.columns)
  const all = Object.keys(skipped).length === 0 ? ofAllRows : fieldsOf(table, options)
  const functions = functionsOf(all.columns, options)
  const { found: others = all, taken } = readsConditions
    ? takeConditionFields(table, { ...all, functions }, options)
    : {}
  const found = withStatedFlags(others, options)
  const { columns, further } = found
  const entriesWith = (times?: Times) => ({
    ...versionEntry,
    ...fieldEntries(table, found, { times, taken }),
    ...Object.fromEntries(Array.from(functions.values(), ({ name, f }) => [`f:${name}`, f])),
    ...stated,
    ...skipped,
    ...statusEntries(taken?.status ?? columns.outcome),
  })
  const refuseOpen = () => {
    if (!open.needsUser) return
    Object.assign(open.entries, entriesWith())
    table.fail('the mapping is incomplete', 0)
  }
  addOpenFields({ ...found, table, functions }, open)
  if (readsConditions) addRepeatedIds(table, columns, { open, options })
  refuseOpen()
  const onlyCompares = [...functions.values()].every(
    ({ f }) => functionIn(f) || /^(?:(?:en|de)queue|push|pop)$/.test(f),
  )
  const { key, value, answer, from, to } = columns
  for (const column of readsConditions && onlyCompares ? [key, value, answer, from, to] : [key])
    if (column !== undefined) column.isOpaque = true
  const processOf = processesOf(table, columns)
  const isLog = columns.type !== undefined || table.length === 0 || areUntimedTransactions(table, columns)
  if (!isLog) refuseUntimed(table, columns)
  const times = timesOf(table, found, { isLog, open })
  refuseOpen()
  const untimed = options.files && times.begins.findIndex(Number.isNaN)
  if (untimed !== undefined && untimed >= 0)
    table.fail('this record has no time, so the files cannot be joined', untimed)
  return { table, columns, further, isLog, functions, times, processOf, taken, entries: entriesWith(times) }
}

/** Outside a key-value store, a field that the user has called `done` or `found` has the role of that flag. */
function withStatedFlags(found: FoundFields, options: ReadOptions): FoundFields {
  const stated = (kind: string) => found.unknown.find(({ name }) => statedAs('field', name, options) === kind)
  const [done = stated('done'), exists = stated('found')] = [found.columns.done, found.columns.exists]
  const columns = { ...found.columns, ...(done && { done }), ...(exists && { exists }) }
  return { ...found, columns, unknown: found.unknown.filter((each) => each !== done && each !== exists) }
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
  { columns, further, unknown }: FoundFields,
  { times, taken }: { times: Times | undefined; taken: Mapping['taken'] },
): Entries {
  const entries: Record<string, string> = {}
  const unused = new Set(table.skipped)
  for (const column of table.columns.values()) {
    // The file does not have the column that names the file of each row.
    if (column.written === '' || !column.some() || further.error?.includes(column) || unknown.includes(column)) continue
    const name = plainName(column.written) === column.name ? column.written : column.name
    const role = roles.find((each) => columns[each] === column)
    const kind = kindOf(taken?.names.get(column.name) ?? '')
    const unit = role && ['ns', 'us', 'ms', 's'].find((each) => units[each] === times?.units.get(role))
    if (kind !== undefined)
      entries[`field:${name}`] = taken?.names.get(column.name) === 'version' ? 'version' : nameOfKind(kind)
    else if (role === undefined || (timeRoles.includes(role) && times && unit === undefined)) unused.add(name)
    else entries[unit === undefined ? role : `${role}_${unit}`] = name
  }
  for (const name of unused) entries[`field:${nameIn(name)}`] = 'unused'
  return entries
}

/** The entries for the statuses in a column that have one meaning, apart from the words that stand for themselves. */
function statusEntries(column: Column | undefined): Entries {
  const entries = (column?.values ?? []).flatMap((cell) => {
    const [name, status] = [nameIn(cell), statusIn(comparable(cell))]
    const mayBeOpen = status === 'conflict' || isBareFailure(name) || mayBeAcknowledgement(name)
    return status === undefined || status === name || mayBeOpen ? [] : [[`status:${name}`, status]]
  })
  return Object.fromEntries(entries)
}
