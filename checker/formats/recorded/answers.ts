/** What the answer of a key-value store says, in all the forms that clients record. */
import { type Fields, isFields, type Json, unknownFields } from '../../base/data/json.ts'
import type { HistoryEvent } from '../../base/history/history.ts'
import { plainName } from '../events/functions.ts'
import { type AnswerRole, answerRoleOf, outcomeIn } from './roles.ts'
import { errorIn } from './statuses.ts'

/** An event as it was recorded. */
export interface Op {
  readonly type: HistoryEvent['type']
  readonly process: number
  /** Only if the client has several processes (`paired-ids.ts`). */
  readonly client?: number
  readonly f: string
  readonly error: string | undefined
  /** Offset in the text. */
  readonly at: number
  readonly index: number
  /** In nanoseconds. */
  readonly time: bigint | undefined
  readonly key: Json
  /** The argument of an invocation, the answer of a completion. */
  readonly value: Json
  /** Further facts about the answer. */
  readonly answer: Answer
  /** Whether `value` is from a field for responses, although the event also has a value, which may hold its key. */
  readonly isValueApart?: true
  /** The condition of an invocation, or the fields that a completion adds to its output (`conditions.ts`). */
  readonly facts?: { readonly [name: string]: Json | undefined }
}

/** The recorded answer to an operation. `value` is the returned value, or an object with fields of these roles. */
export type Answer = { readonly [role in AnswerRole | 'value']?: Json | undefined }

export type Ending = { readonly type: 'ok'; readonly output: Fields } | { readonly type: 'fail' | 'info' }

/** How Go, Python and others print that there was no error. */
const noError = /^(?:|0|ok|false|null|none|<?nil>?)$/i
/** The output of most writes. An object for each would need a tenth of the memory of a history. */
const noFields: Fields = {}
const absent = /^(?:err)?(?:nokey|(?:key)?notfound|nil)$/

/** Reads the answer of a function with this argument. `fail` is called if it is unclear what the answer means. */
export function endingOf(
  f: string,
  argument: Json | undefined,
  given: Answer,
  fail: (message: string) => never,
): Ending {
  const answer = withFields(given, fail)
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
    return { type: 'ok', output: { ...seen, ...other, swapped } }
  }
  if (done === false) return { type: 'info' }
  // Programs in Go also write the value that a write does not return, as 0.
  if (isRepeated(value, argument) || [undefined, null, true, '', 0].some((each) => each === value)) {
    return { type: 'ok', output: seen }
  }
  if (value === false) return { type: 'info' }
  if (outcomeIn(value) !== undefined) {
    return endingOf(f, argument, { ...given, value: undefined, outcome: value }, fail)
  }
  const [is, was] = [value, argument ?? null].map((each) => JSON.stringify(each))
  return fail(
    `the response of this ${f} has the value ${is}, but the invocation ${was}; pass --fields error=NAME if it is an error, or version=NAME if it is the new version`,
  )
}

/** Whether the operation took effect. After an error without an outcome, it may or may not have. */
export function endOf(answer: Answer, fail: (message: string) => never): 'ok' | 'fail' | 'info' {
  const { outcome = null, error, unknown, failed } = answer
  for (const name of flags) {
    const flag = answer[name] ?? true
    if (typeof flag !== 'boolean') fail(`${name} should be true or false, not ${JSON.stringify(flag)}`)
  }
  const said = outcomeIn(outcome)
  if (said === undefined && outcome !== null) return fail(unknownOutcome(JSON.stringify(outcome)))
  if (failed === true || said === 'fail') return 'fail'
  return said === 'info' || unknown === true || (said === undefined && isError(error)) ? 'info' : 'ok'
}

export function unknownOutcome(text: string): string {
  return `the outcome ${text} is unknown; write ok, fail if the operation surely had no effect, info if it may have had one, or an HTTP status`
}

/** Whether a response is an object in which no field has a known role, such as the balances of all accounts. */
export function isOpaque(value: Json): boolean {
  const names = isFields(value) ? Object.keys(value) : []
  return names.length > 0 && names.every((name) => answerRoleOf(plainName(name)) === undefined)
}

export function isError(error: Json | undefined): boolean {
  return !noError.test(String(error ?? ''))
}

function saysAbsent(word: Json | undefined): boolean {
  return typeof word === 'string' && word !== 'ok' && (absent.test(plainName(word)) || errorIn(word) === 'missing')
}

/** If the value is an object, its fields are part of the answer. */
function withFields(given: Answer, fail: (message: string) => never): Answer {
  const { value } = given
  // Rust writes the answer 1 of an operation that succeeded as {"Ok": 1}.
  if (isFields(value) && value.Ok !== undefined && typeof value.Ok !== 'boolean') {
    return withFields({ ...given, value: value.Ok }, fail)
  }
  const fields: { -readonly [name in keyof Answer]: Json } = {}
  for (const [name, each] of isFields(value) ? Object.entries(value) : []) {
    const known = answerRoleOf(plainName(name)) ?? fail(unknownFields([name], false))
    if (fields[known] !== undefined) fail(`its response has two fields for its ${known}`)
    fields[known] = each
  }
  return isFields(value) ? { ...given, value: undefined, ...fields } : given
}

const flags = ['done', 'unknown', 'failed'] as const

function countIn(name: string, count: Json | undefined, fail: (message: string) => never): Fields {
  if (count === undefined || count === null) return {}
  return Number.isSafeInteger(count) ? { [name]: count } : fail(`${name} should be a whole number`)
}

export function isRepeated(value: Json | undefined, argument: Json | undefined): boolean {
  return value !== undefined && (value === argument || JSON.stringify(value) === JSON.stringify(argument))
}
