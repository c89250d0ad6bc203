/** What the answer of a key-value store says, in all the forms that clients record. */

import { type Fields, isFields, type Json, unknownFields } from '../../../base/data/json.ts'
import { answerRoleOf } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { codeIn, statusIn } from '../names/statuses.ts'
import type { Answer, Op } from '../ops/op.ts'

/** The output of most writes. An object for each would need a tenth of the memory of a history. */
const noFields: Fields = {}

/** The output of an operation with a response. `fail` is called if it is unclear what the answer means. */
export function outputOf(
  { f, status }: Op,
  argument: Json | undefined,
  answer: Answer,
  fail: (message: string) => never,
): Fields {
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
  if (f === 'cas') {
    if (status === undefined && !isRepeated(value, argument))
      fail('the response of a cas should say whether it swapped: true or false')
    const swapped = status !== 'mismatch' && status !== 'missing'
    // Where a compare-and-set was refused, `found` may be the value that was there.
    const other = exists === undefined || typeof exists === 'boolean' ? {} : { found: exists }
    return hasCounts || 'found' in other ? { ...seen, ...other, swapped } : { swapped }
  }
  // Programs in Go also write the value that a write does not return, as 0.
  if (!value || value === true || isRepeated(value, argument) || (statusIn(value) === 'ok' && !codeIn(value)))
    return seen
  const [is, was] = [value, argument ?? null].map((each) => JSON.stringify(each))
  return fail(
    `the response of this ${f} has the value ${is}, but the invocation ${was}; pass --fields error=NAME if it is an error, version=NAME if it is the new version, or result:FUNCTION=previous if it is the previous value`,
  )
}

/** Whether a response is an object in which no field has a known role, such as the balances of all accounts. */
export function isOpaque(value: Json): boolean {
  if (!isFields(value)) return false
  const names = Object.keys(value)
  return names.length > 0 && names.every((name) => answerRoleOf(name) === undefined)
}

/** Adds the response to the facts beside it. If it is an object, its fields are part of the answer. */
export function withResponse(beside: Answer, response: Json, fail: (message: string) => never): Answer {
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
    const others = Object.keys(response).filter((name) => name !== 'Ok' && !isNothing(response[name]))
    return others.length === 0 ? withResponse(beside, response.Ok, fail) : fail(unknownFields(others, false))
  }
  const found: (keyof Answer)[] = []
  for (const name in response) {
    const role = answerRoleOf(name) ?? fail(unknownFields([name], false))
    const isRival = (role === 'version' || role === 'revision') && (beside[role] || response[name]) !== response[name]
    if ((found.includes(role) && role !== 'done') || isRival) fail(`its response has two fields for its ${role}`)
    found.push(role)
    answer[role] = response[name]
  }
  return answer
}

function countIn(name: string, count: Json | undefined, fail: (message: string) => never): Fields {
  if (count === undefined || count === null) return {}
  return Number.isSafeInteger(count) ? { [name]: count } : fail(`${name} should be a whole number`)
}

export function isRepeated(value: Json | undefined, argument: Json | undefined): boolean {
  if (typeof value !== 'object' || typeof argument !== 'object') return value !== undefined && value === argument
  return Array.isArray(value) === Array.isArray(argument) && JSON.stringify(value) === JSON.stringify(argument)
}
