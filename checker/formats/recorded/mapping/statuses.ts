/**
 * Applies the entries such as `status:409=mismatch`. Each such status is replaced in the table by a known word with the
 * stated meaning, so all later steps need only one vocabulary.
 */

import { type Fields, isFields } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName, remembered } from '../../events/functions.ts'
import { kindOf, knownName } from '../names/conditions.ts'
import { type Entries, statedAs } from '../names/entries.ts'
import { answerRoleOf, likelyRole } from '../names/roles.ts'
import { statusIn } from '../names/statuses.ts'
import { type Cell, type Column, comparable, type Table } from '../table/table.ts'
import { nameIn } from './functions.ts'

/** Returns the entries that changed a status. */
export function replaceStatuses(table: Table, options: ReadOptions): Entries {
  if (!Object.keys(options.fields ?? {}).some((subject) => subject.startsWith('status:'))) return {}
  const entries: Record<string, string> = {}
  const wordFor = remembered((cell: Cell | undefined) => {
    if (cell === undefined || typeof cell === 'object') return undefined
    const stated = statedAs('status', nameIn(cell), options)
    if (stated === undefined || stated === statusIn(cell)) return undefined
    entries[`status:${nameIn(cell)}`] = stated
    return stated === 'unchanged' ? 'not-modified' : stated
  })
  const holdsStatus = (name: string) =>
    kindOf(knownName(name, options)) === 'status' || likelyRole(plainName(name), options) === 'outcome'
  const withWords = (response: Fields) =>
    Object.fromEntries(
      Object.entries(response).map(([name, each]) => {
        const word = holdsStatus(name) || answerRoleOf(name) === 'error' ? wordFor(each) : undefined
        return word === undefined ? [name, each] : ['status', word]
      }),
    )
  const columns = [...table.columns.values()]
  const status = columns.find(({ name }) => holdsStatus(name))
  for (const column of columns) {
    const role = holdsStatus(column.name) ? 'outcome' : likelyRole(column.name, options)
    if (role !== 'outcome' && role !== 'type' && role !== 'error' && role !== 'answer') continue
    for (const row of table.rows()) {
      const cell = comparable(column.cell(row))
      if (role === 'answer' && isFields(column.value(row)) && isFields(cell)) column.replace(row, withWords(cell))
      // A read may return the value 409.
      const word = role === 'answer' && (status !== undefined || typeof cell !== 'string') ? undefined : wordFor(cell)
      if (word === undefined) continue
      const target = role === 'error' || role === 'answer' ? (status ?? table.column('status', '')) : column
      column.replace(row, null)
      target.replace(row, word)
    }
  }
  return entries
}

/** The entries for the known statuses in a column, apart from the words that stand for themselves. */
export function statusEntries(column: Column | undefined): Entries {
  const entries = (column?.values ?? []).map((cell) => [nameIn(cell), statusIn(comparable(cell))])
  return Object.fromEntries(
    entries.flatMap(([name, status]) => (status === undefined || status === name ? [] : [[`status:${name}`, status]])),
  )
}
