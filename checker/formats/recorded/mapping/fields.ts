/** Finds the column for each role: the one that the user has named, or else the first known name whose values fit. */

import { isFields } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName } from '../../events/functions.ts'
import { knownName } from '../names/conditions.ts'
import { statedAs } from '../names/entries.ts'
import { isPoll } from '../names/logs.ts'
import { isIgnored, namedRoles, namesFor, type Role, roles, timeRoles, unitIn } from '../names/roles.ts'
import { hasList } from '../names/shapes.ts'
import { eventTypeIn, outcomeIn, statedTypeIn } from '../names/statuses.ts'
import { type Cell, type Column, comparable, type Table } from '../table/table.ts'
import { isTime } from './time-cells.ts'

export type Columns = { readonly [role in Role]?: Column }

export interface FoundFields {
  readonly columns: Columns
  /** The unit of each time for which its field or the user names one, as in `units`. */
  readonly units: ReadonlyMap<Role, number>
  /** The columns that have no role and are not ignored. */
  readonly unknown: readonly Column[]
  /** Further columns for a role that is taken, such as an exception beside an error. */
  readonly further: { readonly [role in Role]?: readonly Column[] }
}

/** Roles that several fields may have, such as a process and a client. The first name counts. */
const repeatable: readonly Role[] = ['client', 'time', 'duration', 'error']

/** Roles that each function may record in a field of its own, such as `put_value` and `cas_value`. */
const sharable: readonly Role[] = ['key', 'value', 'answer', 'from', 'to']

export function fieldsOf(table: Table, options: ReadOptions): FoundFields {
  const free = new Map(table.columns)
  const columns: { [role in Role]?: Column } = {}
  const further: { [role in Role]?: readonly Column[] } = {}
  const units = new Map<Role, number>()
  const take = (role: Role, column: Column, unit = unitIn(role, column.written)) => {
    columns[role] = column
    free.delete(column.name)
    if (unit !== undefined) units.set(role, unit)
  }
  const join = (target: Column, column: Column, role: Role) => {
    moveCells(column, target, { table, role })
    for (const each of [free, table.columns]) each.delete(column.name)
  }
  const shared = new Set<Role>()
  for (const [role, given, unit, mayShare] of namedRoles(options)) {
    const [column, other] = [free.get(plainName(given)), columns[role]]
    if (mayShare && sharable.includes(role)) shared.add(role)
    if (column !== undefined && other !== undefined && shared.has(role)) join(other, column, role)
    else if (column !== undefined) take(role, column, unit)
    else if (other?.name === plainName(given) && unit !== undefined) units.set(role, unit)
    else if (other?.name !== plainName(given) && !mayShare && !shared.has(role)) {
      const all = Array.from(table.columns.values(), ({ written }) => written).join(', ')
      table.fail(`no operation has the field ${given}; there are ${all}`, 0)
    }
  }
  const hasUsualMeaning = ({ name }: Column) => knownName(name, options) === name
  for (const role of roles) {
    const known = namesFor(role, [...free.keys()]).flatMap((name) => free.get(name) ?? [])
    const fitting = known.filter((column) => hasUsualMeaning(column) && fits(role, column, table, columns, options))
    const isTaken = columns[role] !== undefined || (role === 'duration' && columns.end !== undefined)
    const [[best], named] = [fitting, columns[role]]
    if (best !== undefined && !isTaken) take(role, best)
    else if (best !== undefined && named !== undefined && shared.has(role)) join(named, best, role)
    if (repeatable.includes(role))
      further[role] = fitting.filter(({ name }) => free.delete(name) && !isIgnored(name, options))
  }
  return { columns, units, further, unknown: [...free.values()].filter(({ name }) => !isIgnored(name, options)) }
}

/** A value joins a response that is an object. Go writes the fields that a record does not use as 0 or "". */
function moveCells(source: Column, target: Column, { table, role }: { table: Table; role: Role }): void {
  for (const row of table.rows((each) => source.cell(each) !== undefined)) {
    const [one, other] = [comparable(source.cell(row)), comparable(target.cell(row))]
    const [response, value] = isFields(one) ? [one, other] : [other, one]
    if (other === null || (!other && one) || one === other) target.replace(row, source.cell(row))
    else if (role === 'answer' && isFields(response) && !('value' in response))
      target.replace(row, { ...response, value })
    else if (one)
      table.fail(`"${target.written}" and "${source.written}" have the role ${role}, but different values`, row)
  }
}

/** Some names have several roles, so their values decide: a `response` can be a time, an answer or a word such as ok. */
function fits(role: Role, column: Column, table: Table, { f, type }: Columns, options: ReadOptions): boolean {
  // The first cell rules out most columns with many different values.
  const areWords = (meaningOf: (cell: Cell | undefined) => string | undefined) =>
    meaningOf(column.cell(column.find() ?? 0)) !== undefined &&
    column.values.every((cell) => meaningOf(cell) !== undefined)
  const isRead = (row: number) => /^:?(?:r|get|read|load|0|true)$/i.test(String(f?.cell(row)))
  const isResponse = (row: number) => type !== undefined && eventTypeIn(type.cell(row)) !== 'invoke'
  if (timeRoles.includes(role))
    return column.some() && (column.areWhole || column.cells.every((cell = null) => cell === null || isTime(cell)))
  switch (role) {
    case 'type': {
      // The type of a whole operation is its outcome or its function.
      const isWhole = namesFor('begin', [...table.columns.keys()]).length > 0
      return (
        areWords((cell) => statedTypeIn(cell, options)) &&
        (!isWhole || column.some((cell) => eventTypeIn(cell) === 'invoke'))
      )
    }
    case 'position': {
      const polls = table.rows().filter((row) => isPoll(String(f?.cell(row)).replace(/^:/, '')))
      const hasEntries = (row: number) =>
        [...table.columns.values()].some((each) => hasList(comparable(each.cell(row))))
      // In the request of a poll, the position may be its start or its end.
      return polls.some(hasEntries) && polls.every((row) => !column.has(row) || isResponse(row))
    }
    case 'version':
    case 'revision':
      // The version in a request can be the one that it replaces.
      return !column.some((_, row) => !(type === undefined ? isRead(row) : isResponse(row)))
    case 'outcome': {
      // A word such as "ok" can also be what a read returned, unless each read has its own value.
      const hasValue = (row: number) => ['value', 'val', 'v'].some((name) => table.cell(row, name) !== undefined)
      const isWord = (cell: Cell | undefined) => outcomeIn(cell) ?? statedAs('status', String(cell), options)
      if (/^(?:outcome|status)$/.test(column.name))
        return column.some() && column.values.every((cell) => typeof cell === 'string' || isWord(cell))
      return areWords(isWord) && table.every((row) => !isRead(row) || hasValue(row))
    }
    default:
      return true
  }
}

/** The message for a record that lacks a role. */
export function missing(role: Role, columns: Columns): string {
  const column = columns[role]
  if (column !== undefined) return `the op has no ${role}: its field ${column.name} is empty or missing`
  return `the op has no ${role}; pass --fields ${role}=NAME if a field with another name holds it`
}
