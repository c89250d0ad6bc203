/** What the answer of a key-value store says, in all the forms that clients record. */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import { plainName } from '../../events/functions.ts'
import { openResponseField } from '../mapping/open-fields.ts'
import { statedAs } from '../names/entries.ts'
import { choicesFor } from '../names/open-items.ts'
import { answerRoleOf } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { codeIn, statusIn } from '../names/statuses.ts'
import type { Answer, Op, Reading } from '../ops/op.ts'

/** The output of most writes. An object for each would need a tenth of the memory of a history. */
const noFields: Fields = {}

/** The output of an operation with a response. */
export function outputOf(op: Op, argument: Json | undefined, answer: Answer, reading: Reading): Fields {
  const { f, status } = op
  const fail = (message: string) => reading.fail(message, op.row)
  const { value, version, revision, exists } = answer
  const hasCounts = version !== undefined || revision !== undefined
  const seen = hasCounts ? { ...countIn('version', version, fail), ...countIn('revision', revision, fail) } : noFields
  if (f === 'read') {
    if (status === 'missing') return { ...seen, value: null }
    if (value === undefined && Object.keys(seen).length > 0) return seen
    if (value === undefined && exists === true) fail('its response does not show what it read')
    // Programs leave out an empty value.
    return hasCounts ? { ...seen, value: value ?? null } : { value: value ?? null }
  }
  if (f === 'cas') return { ...seen, ...swapOf(op, argument, answer, reading) }
  // Programs in Go also write the value that a write does not return, as 0.
  const isEmpty =
    !value || value === true || isRepeated(value, argument) || (statusIn(value) === 'ok' && !codeIn(value))
  if (isEmpty) return seen
  if (statedAs('result', op.name, reading.options) === 'done') reading.entries[`result:${op.name}`] = 'done'
  else {
    const subject = `result:${op.name}`
    const choices = choicesFor(subject, {
      previous: 'it is the previous value',
      ...(f === 'append' && { current: 'it is the new value' }),
      done: 'the verdict does not depend on it',
    })
    const problem = `this ${f} returned ${JSON.stringify(value)}, which is not its argument; a version or an error needs a field of its own`
    reading.open.add({ subject, row: op.row, choices, problem })
  }
  return seen
}

/** A compare-and-set may return the value that it has met, beside a flag or instead of one. */
function swapOf(
  { name, status, row }: Op,
  argument: Json | undefined,
  { value = null, exists }: Answer,
  reading: Reading,
): Fields {
  const [from, to]: readonly (Json | undefined)[] = Array.isArray(argument) ? argument : []
  const [subject, stated] = [`result:${name}`, statedAs('result', name, reading.options)]
  if (stated !== undefined) reading.entries[subject] = stated
  const isValue = typeof value !== 'boolean' && (typeof value !== 'object' || value === null)
  const isSeen = isValue && (stated === 'previous' || stated === 'current')
  const met = value === '' && from !== '' ? null : value
  if (status === undefined && !isRepeated(value, argument)) {
    if (!isValue || value === null)
      reading.fail('the response of a cas should say whether it swapped: true or false', row)
    const choices = choicesFor(subject, {
      previous: 'it is the value that it has met, so it swapped if that was the expected one',
    })
    reading.open.add({ subject, row, choices, problem: 'the response of a cas should say whether it swapped' })
  }
  const swapped = status !== 'mismatch' && status !== 'missing'
  if (isSeen && swapped && met !== from && met !== to && met !== null)
    reading.fail(`this cas swapped, but returned ${JSON.stringify(value)}, which is neither of its values`, row)
  if (isSeen && !swapped) return { swapped, found: met }
  // Some programs repeat the request, and Go writes an unused field as 0.
  const isNews = value && value !== to && (value !== from || !swapped) && statusIn(value) === undefined
  if (isValue && isNews && status !== undefined && stated === undefined && reading.taken !== undefined) {
    const choices = choicesFor(subject, {
      done: 'the value in its response does not matter',
      previous: 'that value is the one that the key had',
    })
    reading.open.add({ subject, row, choices })
  }
  // Where a compare-and-set was refused, `found` may be the value that was there.
  const isFlag =
    typeof exists === 'boolean' ||
    (exists === null && reading.columns.exists?.values.some((each) => typeof each === 'boolean'))
  return exists === undefined || isFlag ? { swapped } : { found: exists, swapped }
}

/** Whether a response is an object in which no field has a known role, such as the balances of all accounts. */
export function isOpaque(value: Json): boolean {
  if (!isFields(value)) return false
  const names = Object.keys(value)
  return names.length > 0 && names.every((name) => answerRoleOf(name) === undefined)
}

/** Adds the response to the facts beside it. If it is an object, its fields are part of the answer. */
export function withResponse(op: Op, response: Json, reading: Reading): Answer {
  const { answer: beside, row } = op
  const addOpen = (name: string, value: Json | undefined) =>
    void reading.open.add(openResponseField(name, { value: value ?? null, row }, reading))
  const { version, revision, done, exists, outcome, error, unknown, failed } = beside
  const value: Json | undefined = isFields(response) ? undefined : response
  const answer: Record<keyof Answer, Json | undefined> = {
    value,
    version,
    revision,
    done,
    exists,
    outcome,
    error,
    unknown,
    failed,
  }
  if (!isFields(response)) return answer
  // Rust writes the answer 1 of an operation that succeeded as {"Ok": 1}.
  if (response.Ok !== undefined && typeof response.Ok !== 'boolean') {
    for (const [name, value] of Object.entries(response)) if (name !== 'Ok' && !isNothing(value)) addOpen(name, value)
    return withResponse(op, response.Ok, reading)
  }
  const found: (keyof Answer)[] = []
  for (const name in response) {
    const role =
      answerRoleOf(name) ??
      (isNothing(response[name]) || repeatsKey(op, name, response[name]) ? undefined : addOpen(name, response[name]))
    if (role === undefined) continue
    const isRival = (role === 'version' || role === 'revision') && (beside[role] || response[name]) !== response[name]
    if ((found.includes(role) && role !== 'done') || isRival)
      reading.fail(`its response has two fields for its ${role}`, row)
    found.push(role)
    answer[role] = response[name]
  }
  return answer
}

export function repeatsKey({ key }: Op, name: string, value: Json | undefined): boolean {
  return value === key && plainName(name) === 'key'
}

function countIn(name: string, count: Json | undefined, fail: (message: string) => never): Fields {
  if (count === undefined || count === null) return {}
  return Number.isSafeInteger(count) ? { [name]: count } : fail(`${name} should be a whole number`)
}

export function isRepeated(value: Json | undefined, argument: Json | undefined): boolean {
  if (typeof value !== 'object' || typeof argument !== 'object') return value !== undefined && value === argument
  return Array.isArray(value) === Array.isArray(argument) && JSON.stringify(value) === JSON.stringify(argument)
}
