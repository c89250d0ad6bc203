/** Finds the client, the times, the request and the response in each record, and leaves all fields as they are. */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName, remembered } from '../../events/functions.ts'
import { nameClientsByFile } from '../mapping/clients.ts'
import { type FoundFields, fieldsOf } from '../mapping/fields.ts'
import { removeSkipped } from '../mapping/functions.ts'
import type { OpenItems } from '../names/open-items.ts'
import { isId, isIgnored, isNamed, isSkipped, likelyRole, type Role } from '../names/roles.ts'
import type { Answer } from '../ops/op.ts'
import { answerReader } from '../ops/row.ts'
import { isRequestName } from '../table/records.ts'
import { type Column, comparable, type Table } from '../table/table.ts'

export interface Parts {
  /** The fields of the request, if it is an object. */
  readonly request: Fields
  readonly response: Json | undefined
  /** The fields of the record that are neither its request nor its response, nor say who did it when. */
  readonly others: Fields
}

export interface Layout extends FoundFields {
  readonly table: Table
  readonly options: ReadOptions
  partsOf(row: number): Parts
  answerAt(row: number): Answer
}

export interface Recording extends Layout {
  readonly open: OpenItems
  /** The unchanged record, if the model has asked for it. */
  recordAt(row: number): Fields | undefined
  readonly holdsStates: boolean
}

const structure: readonly Role[] = ['type', 'client', 'begin', 'end', 'duration', 'time', 'index', 'f', 'key', 'answer']

/** Of the fields inside a request, only its function, key and value have roles. A `start` there is an argument. */
export function layoutOf(table: Table, options: ReadOptions): Layout {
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

/** Leaves out the ignored fields, and the colons of EDN's keywords. */
function asWritten(data: Fields, options: ReadOptions): Fields {
  const entries = Object.entries(data).filter(([name]) => !isIgnored(plainName(name), options))
  return Object.fromEntries(entries.map(([name, value]) => [name.replace(/^:/, ''), value]))
}
