/** Numbers the clients of a history. */

import type { ReadOptions } from '../../../base/history/history.ts'
import { hasParts } from '../names/shapes.ts'
import { eventTypeIn } from '../names/statuses.ts'
import { type Cell, type Column, comparable, type Table } from '../table/table.ts'
import { type Columns, fieldsOf, missing } from './fields.ts'

/** Keeps the numbers of processes, also those in names such as `client-3`. Others are numbered in order of appearance. */
export function processesOf(table: Table, columns: Columns): (row: number) => number {
  const { client } = columns
  if (client === undefined) return impliedProcesses(table, columns)
  fillInClients(table, client, columns)
  const idOf = (row: number) => comparable(client.cell(row))
  const ids = [...new Set(client.values.map(comparable))]
  const areNumbers = client.cells.length === table.length && client.areWhole
  const odd = areNumbers
    ? undefined
    : table.find((row) => !Number.isSafeInteger(client.cells[row]) && typeof idOf(row) !== 'string')
  if (odd !== undefined)
    table.fail(
      client.has(odd) ? `${client.written} should be a whole number or a name` : missing('client', columns),
      odd,
    )
  const isNegative = (id: unknown) => typeof id === 'number' && id < 0
  const given = ids.map((id) => (isNegative(id) ? -1 : Number(/^\D*(\d{1,6})$/.exec(String(id))?.[1] ?? Number.NaN)))
  // Negative processes, which often set up a test, get the numbers after all others.
  let last = given.reduce((most, each) => Math.max(most, each), -1)
  const numbers = given.map((each) => (each < 0 ? ++last : each))
  const isNumbered = new Set(numbers).size === ids.length && !numbers.includes(Number.NaN)
  const processes = new Map(ids.map((id, place) => [id, isNumbered ? numbers[place] : place]))
  const renamed = ids.filter(isNegative).map((id) => `${id} is shown as ${processes.get(id)}`)
  if (renamed.length > 0)
    table.notes.push(`process ${renamed.slice(0, 3).join(', ')}${renamed.length > 3 ? ', and so on' : ''}`)
  if (areNumbers && ids.every((id) => processes.get(id) === id)) return (row) => Number(client.cells[row])
  return (row) => processes.get(idOf(row)) ?? 0
}

/** A completion without a client belongs to the invocation with its id. Go leaves out the client 0. */
function fillInClients(table: Table, client: Column, { type }: Columns): void {
  const lacking = table.rows((row) => client.cell(row) === undefined)
  if (lacking.length === 0) return
  const [id] = table.ids
  const isRequest = (row: number) => type === undefined || eventTypeIn(type.cell(row)) === 'invoke'
  const hasZero = lacking.some(isRequest) && client.values.every((each) => typeof each === 'number' && each !== 0)
  const owners = new Map<Cell | undefined, Cell | undefined>()
  for (const row of table.rows()) {
    const own =
      client.cell(row) ?? (isRequest(row) ? undefined : owners.get(id?.cell(row))) ?? (hasZero ? 0 : undefined)
    if (own !== client.cell(row)) client.replace(row, own)
    // An id that is open twice names no client.
    if (id?.has(row) && isRequest(row)) owners.set(id.cell(row), owners.has(id.cell(row)) ? undefined : own)
    else owners.delete(id?.cell(row))
  }
}

/** In joined files without clients, each file is a client. Fails if two files share a client, as those of two tests do. */
export function nameClientsByFile(table: Table, options: ReadOptions): void {
  const { files } = options
  if (files === undefined) return
  const { client } = fieldsOf(table, options).columns
  const fileOf = new Map<Cell | undefined, number>()
  for (let row = 0, file = 0; row < table.length; row++) {
    while ((files[file + 1]?.firstLine ?? Number.POSITIVE_INFINITY) <= table.lineOf(row)) file++
    if (client === undefined) table.column('client', '').cells[row] = file
    else if ((fileOf.get(client.cell(row)) ?? file) === file) fileOf.set(client.cell(row), file)
    else {
      const advice = `pass the files one by one, or --ignore-field ${client.written} if each is one client of the same test`
      table.fail(`this client also appears in another file; ${advice}`, row)
    }
  }
}

function impliedProcesses(table: Table, columns: Columns): (row: number) => number {
  const { type, f, value } = columns
  const isInvocation = (row: number) => eventTypeIn(type?.cell(row)) === 'invoke'
  const hasInvocations = table.find(isInvocation) !== undefined
  // Without a process, each event must complete the one before it, as in the examples of Elle.
  if (hasInvocations && !table.every((row) => isInvocation(row) === (row % 2 === 0)))
    table.fail(missing('client', columns), 0)
  // Nothing shows which transactions belong to one session, so each is a session.
  if (value?.some((cell) => hasParts(comparable(cell)))) return (row) => (hasInvocations ? Math.floor(row / 2) : row)
  // Nor does anything show which writes to a log belong to one producer.
  const polls = (cell: Cell | undefined) => /^:?(?:poll|watch)$/i.test(String(cell))
  if (!f?.values.some(polls)) return () => 0
  return (row) => {
    const first = hasInvocations ? row - (row % 2) : row
    return polls(f.cell(first)) ? 0 : 1 + first
  }
}
