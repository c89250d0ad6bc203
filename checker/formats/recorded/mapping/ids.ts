/** An id is bookkeeping only if it names one operation. In a file without keys, an id that repeats may be the key. */

import type { ReadOptions } from '../../../base/history/history.ts'
import { statedAs } from '../names/entries.ts'
import { choicesFor, type OpenItems } from '../names/open-items.ts'
import { eventTypeIn } from '../names/statuses.ts'
import type { Cell, Table } from '../table/table.ts'
import type { Columns } from './fields.ts'

export function addRepeatedIds(
  table: Table,
  { key, type, client }: Columns,
  { open, options }: { open: OpenItems; options: ReadOptions },
): void {
  if (key?.some() || table.ids.length === 0) return
  const rows = table.rows((row) => type === undefined || eventTypeIn(type.cell(row)) === 'invoke')
  for (const column of table.ids) {
    const { length } = column.values
    if (length === 1 || statedAs('field', column.name, options) || !rows.every((row) => column.has(row))) continue
    const byClient = new Map<Cell | undefined, number>()
    // Each client may count its own operations.
    const isCounted = (row: number) => {
      const [id, before] = [Number(column.cell(row)), byClient.get(client?.cell(row))]
      byClient.set(client?.cell(row), id)
      return before === undefined ? id === Number(column.cell(rows[0] ?? 0)) : id > before
    }
    if (length >= rows.length || rows.every(isCounted)) continue
    const subject = `field:${column.written.replace(/^:/, '')}`
    const choices = choicesFor(subject, { unused: 'all operations are on one key', key: 'the field holds the key' })
    open.add({ subject, row: rows[0] ?? 0, choices })
  }
}
