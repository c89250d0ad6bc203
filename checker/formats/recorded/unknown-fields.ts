/**
 * Refuses a history with a field whose role is unknown, because the field can change what an operation means. Users type
 * what the message advises. So it never offers to ignore a field that seems to carry meaning.
 */
import { type Json, unknownFields } from '../../base/data/json.ts'
import { Unreadable } from '../text/value-reader.ts'
import { unknownOutcome } from './answers.ts'
import { isPoll, positionNames } from './logs.ts'
import type { RawRecord, Records } from './records.ts'
import { eventTypeIn, isTimeName, outcomeIn, type Roles, roles } from './roles.ts'
import { oneRecordEach } from './split-transactions.ts'
import { isTime } from './times.ts'

/** `unknown` has the plain names of the fields without a role. A field that is always empty says nothing. */
export function refuseUnknownFields(read: Records, found: Roles, unknown: readonly string[]): void {
  const { records, names, fail } = read
  const has = ({ fields }: RawRecord, name = '') => (fields[name] ?? null) !== null
  const first = records.find((record) => unknown.some((name) => has(record, name)))
  if (first === undefined) return
  const written = (name: string) => names.get(name) ?? name
  const polls = records.filter(({ fields }) => isPoll(String(fields[found.get('f') ?? '']).replace(/^:/, '')))
  for (const name of unknown) {
    const poll = positionNames.includes(name) ? polls.find((record) => has(record, name)) : undefined
    if (poll !== undefined) {
      const advice = 'write the first requested position as the value of the poll, and leave this field empty'
      fail(`the field ${JSON.stringify(written(name))} of a poll may be its start or its end; ${advice}`, poll.at)
    }
    const cells = records.flatMap(({ at, fields }) => {
      const value = fields[name] ?? null
      return value === null ? [] : [{ at, value }]
    })
    const problem = problemOf({ name, written: written(name), cells }, found)
    if (problem !== undefined) fail(...problem)
  }
  const list = Array.from(found, ([role, name]) => `${role}=${written(name)}`).join(',')
  const advice = unknownFields(unknown.filter((name) => has(first, name)).map(written), !found.has('key'))
  const others = `or --fields ROLE=NAME if it has another role (${roles.join(', ')}). The other fields were read as ${list}`
  const isOperation = has(first, found.get('f')) || has(first, found.get('value'))
  fail(`${advice}, ${others}${isOperation ? '' : '. If this is no operation, remove it'}`, first.at)
}

interface Field {
  /** The plain name. */
  readonly name: string
  readonly written: string
  /** Its values that are not empty, with the offsets of their records. */
  readonly cells: readonly Cell[]
}

interface Cell {
  readonly at: number
  readonly value: Json | Unreadable
}

/** What to do about a field whose name or values show that the verdict depends on it. */
function problemOf({ name, written, cells }: Field, found: Roles): readonly [message: string, at: number] | undefined {
  const [first] = cells
  if (first === undefined) return undefined
  const field = `the field ${JSON.stringify(written)}`
  const noTime = cells.find(({ value }) => !isTime(value))
  if (isTimeName(name) && noTime !== undefined) {
    const advice = 'write a number, or a date such as 2024-03-01T10:00:00.123Z'
    return [`${textOf(noTime)} in ${field} is not a time; ${advice}`, noTime.at]
  }
  if (cells.some(({ value }) => eventTypeIn(value) === 'invoke') && !found.has('type')) {
    const odd = cells.find(({ value }) => eventTypeIn(value) === undefined)
    if (odd === undefined)
      return [`${field} seems to hold the types of events; pass --fields type=${written}`, first.at]
    return [`the type ${textOf(odd)} in ${field} is unknown; write invoke, ok, fail or info`, odd.at]
  }
  if (
    /^(?:outcome|status|(?:status|result|return|http)?code)$/.test(name) ||
    cells.some(({ value }) => outcomeIn(value) !== undefined)
  ) {
    const odd = cells.find(({ value }) => outcomeIn(value) === undefined)
    if (odd === undefined) {
      return [`${field} seems to say whether an operation took effect; pass --fields outcome=${written}`, first.at]
    }
    if (typeof odd.value !== 'boolean') return [`in ${field}, ${unknownOutcome(textOf(odd))}`, odd.at]
  }
  if (/^(?:reason|cause|failure|err(?:or)?(?:msg|message|text))$/.test(name)) {
    return [`${field} seems to hold errors; pass --fields error=${written}`, first.at]
  }
  if (name === 'version') {
    const advice = `if a write creates this version, pass --fields version=${written}; if it expects it, --fields replaces=${written}`
    return [`${field} of a request is ambiguous; ${advice}`, first.at]
  }
  if (cells.every(({ value }) => typeof value === 'boolean')) {
    const advice =
      `pass --fields done=${written} if true means that the operation took effect (false then counts as a timeout), ` +
      `failed=${written} if it surely did not, unknown=${written} if it may have, or --ignore-field ${written} only if it says nothing about that`
    return [`${field} is not understood; ${advice}`, first.at]
  }
  if (
    /^(?:(?:txn?|trx|xact|trans(?:action)?)(?:id|no|nr|num|number)?|xid)$/.test(name) &&
    new Set(cells.map(textOf)).size < cells.length &&
    found.has('key')
  ) {
    return [`${field} seems to join several operations to a transaction; ${oneRecordEach}`, first.at]
  }
  return undefined
}

function textOf({ value }: Cell): string {
  return value instanceof Unreadable ? value.text : JSON.stringify(value)
}
