/**
 * Refuses a history with a field whose role is unknown, because the field can change what an operation means. Users type
 * what the message advises. So it never offers to ignore a field that seems to carry meaning.
 */

import { type Json, unknownFields } from '../../../base/data/json.ts'
import { Unreadable } from '../../text/value-reader.ts'
import { meanings, optionFor } from '../names/entries.ts'
import { isPoll, positionNames } from '../names/logs.ts'
import { isTimeName, roles } from '../names/roles.ts'
import { eventTypeIn, outcomeIn, unknownOutcome } from '../names/statuses.ts'
import type { Cell, Column, Table } from '../table/table.ts'
import type { Columns } from './fields.ts'
import { nameIn } from './functions.ts'
import { isTime } from './time-cells.ts'

export const oneRecordEach = 'write each transaction as one operation, with a value such as [["r","x",1],["w","y",2]]'

/** `unknown` has the columns without a role. A field that is always empty says nothing. */
export function refuseUnknownFields(table: Table, found: Columns, unknown: readonly Column[]): void {
  const { fail } = table
  const first = unknown.reduce((least, column) => Math.min(least, column.find() ?? least), table.length)
  if (first === table.length) return
  const isOfPoll = (_: Cell, row: number) => isPoll(nameIn(found.f?.cell(row) ?? null))
  for (const column of unknown) {
    const { name, written } = column
    const poll = positionNames.includes(name) ? column.find(isOfPoll) : undefined
    if (poll !== undefined) {
      const advice = 'write the first requested position as the value of the poll, and leave this field empty'
      fail(`the field ${JSON.stringify(written)} of a poll may be its start or its end; ${advice}`, poll)
    }
    const cells = column.cells.flatMap((_, row) => (column.has(row) ? [{ row, value: column.cell(row) ?? null }] : []))
    const problem = problemOf({ name, written, cells }, found)
    if (problem !== undefined) fail(...problem)
  }
  const list = Object.entries(found).map(([role, { written }]) => `${role}=${written}`)
  const advice = unknownFields(
    unknown.filter((column) => column.has(first)).map(({ written }) => written),
    found.key === undefined,
  )
  const others = `or --fields ROLE=NAME if it has another role (${roles.join(', ')}). The other fields were read as ${list}`
  const isOperation = found.f?.has(first) || found.value?.has(first)
  fail(`${advice}, ${others}${isOperation ? '' : '. If this is no operation, remove it'}`, first)
}

interface Field {
  /** The plain name. */
  readonly name: string
  readonly written: string
  /** Its values that are not empty, with their rows. */
  readonly cells: readonly Placed[]
}

interface Placed {
  readonly row: number
  readonly value: Json | Unreadable
}

/** What to do about a field whose name or values show that the verdict depends on it. */
function problemOf(
  { name, written, cells }: Field,
  found: Columns,
): readonly [message: string, row: number] | undefined {
  const [first] = cells
  if (first === undefined) return undefined
  const field = `the field ${JSON.stringify(written)}`
  const noTime = cells.find(({ value }) => !isTime(value))
  if (isTimeName(name) && noTime !== undefined) {
    const advice = 'write a number, or a date such as 2024-03-01T10:00:00.123Z'
    return [`${textOf(noTime)} in ${field} is not a time; ${advice}`, noTime.row]
  }
  if (cells.some(({ value }) => eventTypeIn(value) === 'invoke') && found.type === undefined) {
    const odd = cells.find(({ value }) => eventTypeIn(value) === undefined)
    if (odd === undefined)
      return [`${field} seems to hold the types of events; pass --fields type=${written}`, first.row]
    return [`the type ${textOf(odd)} in ${field} is unknown; write invoke, ok, fail or info`, odd.row]
  }
  if (
    /^(?:outcome|status|(?:status|result|return|http)?code)$/.test(name) ||
    cells.some(({ value }) => outcomeIn(value) !== undefined)
  ) {
    const odd = cells.find(({ value }) => outcomeIn(value) === undefined)
    if (odd === undefined) {
      return [`${field} seems to say whether an operation took effect; pass --fields outcome=${written}`, first.row]
    }
    const entries = { outcome: written, [`status:${nameIn(odd.value)}`]: 'MEANING' }
    const stating = `To keep the file, pass ${optionFor(entries)} with one of ${meanings.status.join(', ')}`
    if (typeof odd.value !== 'boolean') return [`in ${field}, ${unknownOutcome(textOf(odd))}. ${stating}`, odd.row]
  }
  if (/^(?:reason|cause|failure|err(?:or)?(?:msg|message|text))$/.test(name)) {
    return [`${field} seems to hold errors; pass --fields error=${written}`, first.row]
  }
  if (name === 'version') {
    const advice = `if a write creates this version, pass --fields version=${written}; if it expects it, --fields replaces=${written}`
    return [`${field} of a request is ambiguous; ${advice}`, first.row]
  }
  if (cells.every(({ value }) => typeof value === 'boolean')) {
    const advice =
      `pass --fields done=${written} if true means that the operation took effect (false then counts as a timeout), ` +
      `failed=${written} if it surely did not, unknown=${written} if it may have, field:${written}=if-absent if it asks for create-if-absent, or --ignore-field ${written} only if it says nothing about that`
    return [`${field} is not understood; ${advice}`, first.row]
  }
  if (
    /^(?:(?:txn?|trx|xact|trans(?:action)?)(?:id|no|nr|num|number)?|xid)$/.test(name) &&
    new Set(cells.map(textOf)).size < cells.length &&
    found.key !== undefined
  ) {
    return [`${field} seems to join several operations to a transaction; ${oneRecordEach}`, first.row]
  }
  return undefined
}

function textOf({ value }: Placed): string {
  return value instanceof Unreadable ? value.text : JSON.stringify(value)
}
