/** Reads the parts that events and whole operations have in common: the function, the argument and the outcome. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { saysNothing } from '../../events/unchecked.ts'
import { missing } from '../mapping/fields.ts'
import { type MappedFunction, mappedFunction } from '../mapping/functions.ts'
import type { Mapping } from '../mapping/mapping.ts'
import { isPoll } from '../names/logs.ts'
import { answerRoles } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { isError, outcomeIn } from '../names/statuses.ts'
import { comparable } from '../table/table.ts'
import type { Answer, Op, Reading } from './op.ts'

const unnamedTxn = mappedFunction('txn', 'txn')

export function functionAt({ columns, functions, fail }: Reading, row: number): MappedFunction {
  const cell = columns.f?.value(row)
  const mapped = functions.get(cell)
  if (mapped === undefined) {
    // In some histories a transaction has no function.
    if (cell === undefined && Array.isArray(columns.value?.value(row))) return unnamedTxn
    if (cell === undefined || cell === null) return fail(missing('f', columns), row)
    return fail(`the function should be a name such as read; for a number, pass --fields f:NUMBER=NAME`, row)
  }
  if (columns.replaces === undefined) return mapped
  const f = { read: 'get', write: 'put' }[mapped.f]
  return mappedFunction(
    mapped.name,
    f ?? fail('a history whose requests have versions can only have get (0) and put (1)', row),
  )
}

/** Most records say the same about their outcome as the one before. They then share one object. */
export function answerReader(mapping: Pick<Mapping, 'columns' | 'further'>): (row: number) => Answer {
  const { columns, further } = mapping
  const present = answerRoles.flatMap((role) => (columns[role] === undefined ? [] : [{ role, column: columns[role] }]))
  const all = [...present.map(({ column }) => column), ...(further.error ?? [])]
  let [last, lastRow]: [Answer | undefined, number] = [undefined, 0]
  const isLikeLast = (row: number) => {
    for (let place = 0; place < all.length; place++)
      if (all[place]?.cells[row] !== all[place]?.cells[lastRow]) return false
    return true
  }
  const read = (row: number) => {
    const answer: { -readonly [role in keyof Answer]: Json } = {}
    for (const { role, column } of present) {
      const other = role === 'error' ? further.error?.find((each) => isError(comparable(each.cell(row)))) : undefined
      const value = (other ?? column).value(row)
      if (value !== undefined) answer[role] = value
    }
    last = answer
    lastRow = row
    return answer
  }
  return (row) => (last !== undefined && isLikeLast(row) ? last : read(row))
}

export function errorOf({ error }: Answer): string | undefined {
  return isNothing(error) ? undefined : typeof error === 'string' ? error : JSON.stringify(error)
}

export function argumentAt(reading: Reading, row: number, f: string): Json | undefined {
  const { columns } = reading
  const value = columns.value?.value(row)
  const isWhole = f === 'read' || (f === 'write' && value !== undefined && value !== null)
  return isWhole && !columns.from?.has(row) && !columns.to?.has(row) ? value : joinedArgument(reading, row, f)
}

/** An argument that may be spread over several fields. */
function joinedArgument({ columns, fail, unchecked }: Reading, row: number, f: string): Json | undefined {
  const value = columns.value?.value(row)
  const from = columns.from?.value(row)
  const to = columns.to?.value(row)
  // The labs of MIT 6.5840 since 2025 (models/versioned-kv.ts).
  if (f === 'get') return undefined
  if (f === 'put') return { value: value ?? '', version: columns.replaces?.value(row) ?? 0 }
  if (f === 'transfer' && from !== undefined && to !== undefined) return { from, to, amount: value ?? null }
  if (f === 'cas' && from !== undefined) {
    const pair = [from, to ?? value ?? null]
    if (value !== 0 && ![pair, ...pair].some((each) => saysNothing(value, each))) unchecked.addRole('value', f)
    return pair
  }
  const argument = f === 'write' || isPoll(f) ? (value ?? from) : value
  if (argument === undefined && (f === 'write' || f === 'cas')) return fail(`the ${f} has no value`, row)
  if (f === 'append' && isNothing(value)) return fail('the append has no value', row)
  if (from === undefined && to === undefined) return argument
  // Programs in Go also write the fields that a request does not use, with empty values.
  const isUnread = [from, to].some((each) => !isNothing(each) && each !== 0 && each !== argument)
  const advice =
    'pass --fields field:NAME=answer,result:FUNCTION=previous if it returned one, or --ignore-field NAME if one does not matter'
  return isUnread ? fail(`only a compare-and-set has two values, but this is a ${f}; ${advice}`, row) : argument
}

/** Reports the further values of a completion that are neither its response nor its argument, nor a part of these. */
export function addRivals(
  { columns, unchecked }: Reading,
  row: number,
  f: string,
  used: readonly (Json | undefined)[],
): void {
  if ((columns.answer ?? columns.from ?? columns.to) === undefined && f !== 'get') return
  for (const role of rivalRoles) {
    const value = columns[role]?.value(row)
    // Programs in Go also write the fields that they do not use, as 0.
    if (value === used[0] || value === 0 || saysNothing(value)) continue
    const parts = [...used, ...used.flatMap((each) => (isFields(each) ? Object.values(each) : (each ?? [])))]
    if (!parts.some((each) => saysNothing(value, each))) unchecked.addRole(role, f)
  }
}

const rivalRoles = ['value', 'from', 'to'] as const

/** The response of a write to a log is its position, which may have its own field. */
export function withPosition({ columns, fail }: Reading, op: Op, argument: Json | undefined): Op {
  const { type, f, row, value: response } = op
  const position = columns.position?.value(row) ?? null
  if (position === null || type !== 'ok' || isPoll(f)) return op
  const isPlain = isNothing(response) || response === true || outcomeIn(response) === 'ok'
  if (isPlain || response === argument || response === position) return { ...op, value: position }
  const both = `the position ${JSON.stringify(position)} and the response ${JSON.stringify(response)}`
  return fail(`this write has ${both}; pass --ignore-field NAME for the one that is not its position`, row)
}
