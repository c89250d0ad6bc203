/** What the answer of a key-value store says, in all the forms that clients record. */

import { type Fields, isFields, type Json, unknownFields } from '../../../base/data/json.ts'
import { plainName } from '../../events/functions.ts'
import { answerRoleOf } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { errorIn, isError, outcomeIn, unknownOutcome } from '../names/statuses.ts'
import type { Answer } from '../ops/op.ts'

export type Ending = { readonly type: 'ok'; readonly output: Fields } | { readonly type: 'fail' | 'info' }

/** The output of most writes. An object for each would need a tenth of the memory of a history. */
const noFields: Fields = {}
const absent = /^(?:err)?(?:nokey|(?:key)?notfound|nil)$/

/** Reads the answer of a function with this argument. `fail` is called if it is unclear what the answer means. */
export function endingOf(
  f: string,
  argument: Json | undefined,
  answer: Answer,
  fail: (message: string) => never,
): Ending {
  const { value, version, revision, done, exists, outcome, error } = answer
  const isAbsent = f === 'read' && (exists === false || saysAbsent(isError(error) ? error : outcome))
  const type = endOf(isAbsent ? { ...answer, outcome: 'ok' } : answer, fail)
  if (type !== 'ok') return { type }
  const hasCounts = version !== undefined || revision !== undefined
  const seen = hasCounts ? { ...countIn('version', version, fail), ...countIn('revision', revision, fail) } : noFields
  if (f === 'read') {
    if (!isAbsent && value === undefined && Object.keys(seen).length === 0)
      fail('its response does not show what it read')
    if (done === false && exists === undefined && outcomeIn(outcome) === undefined) return { type: 'info' }
    if (isAbsent) return { type: 'ok', output: { ...seen, value: null } }
    return { type: 'ok', output: value === undefined ? seen : hasCounts ? { ...seen, value } : { value } }
  }
  if (f === 'cas') {
    const swapped = typeof value === 'boolean' ? value : (done ?? (isRepeated(value, argument) ? true : undefined))
    if (typeof swapped !== 'boolean') return fail('the response of a cas should say whether it swapped: true or false')
    // Where a compare-and-set was refused, `found` may be the value that was there.
    const other = exists === undefined || typeof exists === 'boolean' ? {} : { found: exists }
    return { type: 'ok', output: hasCounts || 'found' in other ? { ...seen, ...other, swapped } : { swapped } }
  }
  if (done === false) return { type: 'info' }
  // Programs in Go also write the value that a write does not return, as 0.
  if (isNothing(value) || value === true || value === 0 || isRepeated(value, argument)) {
    return { type: 'ok', output: seen }
  }
  if (value === false) return { type: 'info' }
  if (outcomeIn(value) !== undefined) {
    return endingOf(f, argument, { ...answer, value: undefined, outcome: value }, fail)
  }
  const [is, was] = [value, argument ?? null].map((each) => JSON.stringify(each))
  return fail(
    `the response of this ${f} has the value ${is}, but the invocation ${was}; pass --fields error=NAME if it is an error, version=NAME if it is the new version, or result:FUNCTION=previous if it is the previous value`,
  )
}

/** Whether the operation took effect. After an error without an outcome, it may or may not have. */
export function endOf(answer: Answer, fail: (message: string) => never): 'ok' | 'fail' | 'info' {
  const { outcome = null, error, done, unknown, failed } = answer
  const odd =
    (done ?? unknown ?? failed) === undefined
      ? undefined
      : flags.find((name) => typeof (answer[name] ?? true) !== 'boolean')
  if (odd !== undefined) fail(`${odd} should be true or false, not ${JSON.stringify(answer[odd])}`)
  const said = outcomeIn(outcome)
  if (said === undefined && outcome !== null) return fail(unknownOutcome(JSON.stringify(outcome)))
  if (failed === true || said === 'fail') return 'fail'
  return said === 'info' || unknown === true || (said === undefined && isError(error)) ? 'info' : 'ok'
}

/** Whether a response is an object in which no field has a known role, such as the balances of all accounts. */
export function isOpaque(value: Json): boolean {
  if (!isFields(value)) return false
  const names = Object.keys(value)
  return names.length > 0 && names.every((name) => answerRoleOf(name) === undefined)
}

function saysAbsent(word: Json | undefined): boolean {
  return typeof word === 'string' && word !== 'ok' && (absent.test(plainName(word)) || errorIn(word) === 'missing')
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
    if (found.includes(role) || isRival) fail(`its response has two fields for its ${role}`)
    found.push(role)
    answer[role] = response[name]
  }
  return answer
}

const flags = ['done', 'unknown', 'failed'] as const

function countIn(name: string, count: Json | undefined, fail: (message: string) => never): Fields {
  if (count === undefined || count === null) return {}
  return Number.isSafeInteger(count) ? { [name]: count } : fail(`${name} should be a whole number`)
}

export function isRepeated(value: Json | undefined, argument: Json | undefined): boolean {
  if (typeof value !== 'object' || typeof argument !== 'object') return value !== undefined && value === argument
  return Array.isArray(value) === Array.isArray(argument) && JSON.stringify(value) === JSON.stringify(argument)
}
