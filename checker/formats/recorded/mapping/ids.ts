/** An id is bookkeeping only if it names one operation. In a file without keys, an id that repeats may be the key. */

import { groupBy } from '../../../base/data/group-by.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { statedAs } from '../names/entries.ts'
import { choicesFor, type OpenItems } from '../names/open-items.ts'
import { eventTypeIn } from '../names/statuses.ts'
import type { Column, Table } from '../table/table.ts'
import type { Columns } from './fields.ts'

export function addRepeatedIds(
  table: Table,
  { key, type, client }: Columns,
  { open, options }: { open: OpenItems; options: ReadOptions },
): void {
  if (key?.some() || table.ids.length === 0) return
  const rows = table.rows((row) => type === undefined || eventTypeIn(type.cell(row)) === 'invoke')
  for (const column of table.ids) {
    const own = rows.filter((row) => column.has(row))
    const count = new Set(own.map((row) => column.cell(row))).size
    const isOne = count === 1 && own.length === rows.length
    if (count === own.length || isOne || statedAs('field', column.name, options) || areCounted(own, column, client))
      continue
    const subject = `field:${column.written.replace(/^:/, '')}`
    const choices = choicesFor(subject, { unused: 'all operations are on one key', key: 'the field holds the key' })
    open.add({ subject, row: own[0] ?? 0, choices })
  }
}

/** So many increasing ids of one client are no keys. */
const longCount = 5

/** Whether each client counts its own operations. */
function areCounted(rows: readonly number[], id: Column, client: Column | undefined): boolean {
  const counts = Array.from(groupBy(rows, (row) => client?.cell(row)).values(), (own) =>
    own.map((row) => Number(id.cell(row))),
  )
  const increases = (ids: readonly number[]) => ids.every((each, place) => each > (ids[place - 1] ?? -1))
  return counts.every(increases) && counts.some(({ length }) => length >= longCount)
}
