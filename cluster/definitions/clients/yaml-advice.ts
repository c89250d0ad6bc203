/** Derives from the responses of nodes the conditions that a definition in YAML lacks, and writes them as YAML. */
import { isObject } from '../../base/schema.ts'
import type { Received } from '../../interfaces/operation.ts'
import { conditionsOf } from './conditions.ts'

type Scalar = string | number | boolean | null
/** The values in a response by their paths. */
type Fields = ReadonlyMap<string, Scalar>

export const otherProtocolAdvice =
  'For gRPC, add `proto: FILE.proto`, and replace `request` by `grpc: SERVICE/METHOD` (docs/recipes.md#grpc). For other protocols, write a `client` program (docs/recipes.md#a-client-in-any-language)'

/** Follows each condition that is proposed for the `surelyFailed` of changes. No experiment sees all errors of a store. */
export const onlyIfCertain =
  'It must not match the response to a change that may still take effect, as after a timeout of its commit'

/** The names of the fields in which APIs say how a request has ended, in the order in which they suit a success. */
const tellingNames = [
  /^\$status$/,
  /^(swapped|succeeded|success|ok|applied|committed|found|exists)$/i,
  /^(status|code|type|result|outcome|\$body)$/i,
  /^(err|reason|\$?message|msg|redirect)/i,
]

/** A condition on one field, such as `{ index: { not: null } }`. */
type Candidate = readonly [path: string, expected: Scalar | { readonly not: null | '' }]

const successFlag = /^(succeeded|success|ok|committed)$/i
const refusalWords =
  /(not?|isn't)\W?_?(the |a )?(leader|primary|master|quorum)|wrong.?leader|redirect|^\W?err|fail|refus|reject|denied|time.?.?out|unavailable|try.again|read.?only/i

/** Whether the response itself says that the request has not succeeded. */
export function looksRefused(response: Received | undefined): boolean {
  const fields = [...(response ? fieldsOf(response) : [])]
  // A store that reports a success beside an error has still acknowledged the request.
  if (fields.some(([path, value]) => successFlag.test(path) && value === true)) return false
  if (onlyNamesLeader(fields)) return true
  return fields.some(([path, value]) => {
    const name = lastName(path)
    if (successFlag.test(name)) return value === false || value === 0
    if (/^(err|redirect|(wrong|not)_?leader)/i.test(name))
      return Boolean(value) && !/^(ok|none|0)$/i.test(String(value))
    return typeof value === 'string' && tellingNames.some((names) => names.test(name)) && refusalWords.test(value)
  })
}

/** A response with nothing but the leader and its term sends the client elsewhere. */
function onlyNamesLeader(fields: readonly (readonly [path: string, value: Scalar])[]): boolean {
  const isGrpc = fields.some(([path, value]) => path === '$status' && value === 'OK') // Its unset fields have defaults.
  const content = fields.filter(([path, value]) => !/^\$status$|term$/i.test(path) && !(isGrpc && !value))
  return content.length > 0 && content.every(([path, value]) => /leader|primary|master/i.test(path) && value !== true)
}

/**
 * A condition that holds for all `successes` and for none of the `others`, such as `{ success: true }`. With `isTelling`,
 * it must be on a field that says how a request has ended.
 */
export function successCondition(
  successes: readonly Received[],
  others: readonly Received[],
  { isTelling = false } = {},
): string | undefined {
  return firstFitting(successes, others, (own, other) => [
    ...tellingDifferences(own, other)
      .toSorted((a, b) => Number(own.has(b)) - Number(own.has(a)))
      .map((path) => candidateOf(path, own.get(path))),
    ...(isTelling
      ? []
      : [...addedFields(own, other), ...addedFields(other, own).map(([path]) => candidateOf(path, own.get(path)))]),
  ])
}

/**
 * Like `successCondition`, for the responses of changes with and without an effect. An effect does not prove a success,
 * because an unconfirmed write may take effect too.
 */
export function acknowledgedCondition(effective: readonly Received[], lost: readonly Received[]): string | undefined {
  const successes = effective.filter((each) => !looksRefused(each))
  const others = [...lost, ...effective.filter(looksRefused)]
  if (successes.length > 0) return successCondition(successes, others)
  const all = others.map(fieldsOf)
  const isFalse = (path: string): boolean => all.every((fields) => fields.get(path) === false)
  const flag = [...(all[0]?.keys() ?? [])].find((path) => successFlag.test(lastName(path)) && isFalse(path))
  return flag && conditionText(flag, true)
}

/** Like `successCondition`, for refusals. It prefers the reason, because other errors may share the status or `success: false`. */
export function refusalCondition(refusals: readonly Received[], others: readonly Received[]): string | undefined {
  return firstFitting(refusals, others, (own, other) => {
    const telling = tellingDifferences(own, other).filter((path) => (own.get(path) ?? null) !== null)
    const reasons = telling.filter((path) => typeof own.get(path) === 'string').reverse()
    return [...[...reasons, ...telling].map((path) => candidateOf(path, own.get(path))), ...addedFields(own, other)]
  })
}

/** Takes the candidates from the first sample of each side, and tries them on all samples as a definition would. */
function firstFitting(
  wanted: readonly Received[],
  others: readonly Received[],
  candidates: (own: Fields, other: Fields) => readonly Candidate[],
): string | undefined {
  if (wanted[0] === undefined || others[0] === undefined) return undefined
  const fitting = candidates(fieldsOf(wanted[0]), fieldsOf(others[0])).find(([path, expected]) => {
    // Keys of the test do not occur in a run, and a definition gives braces and slashes a meaning.
    const isOddValue = typeof expected === 'string' && /\{|^\/(?!\^[\w ]+\/$)/.test(expected)
    if (!/^(\$status|\$body|\$message|[\w.-]+)$/.test(path) || path.includes('faultline') || isOddValue) return false
    const conditions = conditionsOf('ok', { [path]: expected })
    const holds = (response: Received): boolean => conditions.every((each) => each.holds(response, {}))
    return wanted.every(holds) && !others.some(holds)
  })
  return fitting && textOf(fitting)
}

/** Whether a response says something else than `absent`, the response for an absent key. Terms and names may differ. */
export function differsFromAbsent(response: Received, absent: Received): boolean {
  const [own, others] = [fieldsOf(response), fieldsOf(absent)]
  const lacksValue = [...others].some(([path, value]) => value === null && !own.has(path))
  return lacksValue || (looksRefused(response) && !looksRefused(absent)) || tellingDifferences(own, others).length > 0
}

/** A condition on the field that has this value, such as `{ value: '' }`. */
export function conditionOn(
  response: Received,
  value: unknown,
  { expected, preferred }: { readonly expected?: string; readonly preferred?: string | undefined } = {},
): string | undefined {
  const path = pathTo(response, value, preferred)
  return path === undefined ? undefined : conditionText(path, expected ?? fieldsOf(response).get(path))
}

/** A condition for the response, if it seems to report an absent key. */
export function absentCondition(response: Received): string | undefined {
  const { status = 0 } = response
  const [message] = [...fieldsOf(response)].flatMap(([path, value]) => {
    if (path === '$status') return []
    const [words] = /not.?found|no.such.key|n[o']t.exist/i.exec(String(value)) ?? []
    return words === undefined ? [] : `${path}: "/${words}/"`
  })
  if (message === undefined) return status === 404 || status === 'NOT_FOUND' ? `{ $status: ${status} }` : undefined
  return [0, 200, 'OK'].includes(status) ? `{ ${message} }` : `{ $status: ${status}, ${message} }`
}

/**
 * The path to a field of the body that has this value. It is `$body` if the value is the whole body. Several fields may be
 * empty, so `preferred` comes first, and the fields that say how a request has ended come last.
 */
export function pathTo(response: Received, value: unknown, preferred?: string): string | undefined {
  const paths = [...fieldsOf(response)].flatMap(([path, each]) => (path !== '$status' && each === value ? path : []))
  const isTelling = (path: string): boolean => tellingNames.some((names) => names.test(lastName(path)))
  return paths.find((path) => path === preferred) ?? paths.find((path) => !isTelling(path)) ?? paths[0]
}

function tellingDifferences(own: Fields, others: Fields): string[] {
  const textIn = (fields: Fields, path: string): string => conditionText(path, fields.get(path) ?? null)
  return tellingNames
    .flatMap((names) => [...new Set([...own.keys(), ...others.keys()])].filter((path) => names.test(lastName(path))))
    .filter((path) => textIn(own, path) !== textIn(others, path))
    .filter((path) => typeof own.get(path) !== 'number' || /status$|code$/i.test(path)) // Others are values or indexes.
}

function addedFields(own: Fields, others: Fields): Candidate[] {
  return [...own].flatMap(([path, value]): Candidate[] => {
    const other = others.get(path) ?? null
    // With gRPC, an unset string is empty.
    const isUnset = other === null || (other === '' && others.get('$status') === 'OK')
    return isUnset && value !== null && value !== other ? [[path, { not: other }]] : []
  })
}

function fieldsOf({ body, status }: Received): Fields {
  const inside = (value: unknown, path: string, depth: number): [string, Scalar][] => {
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean' || value === null)
      return [[path || '$body', value]]
    if (!isObject(value) || depth === 0) return []
    return Object.entries(value).flatMap(([name, each]) => inside(each, path ? `${path}.${name}` : name, depth - 1))
  }
  return new Map([...(status === undefined ? [] : [['$status', status] as const]), ...inside(body, '', 3)])
}

function lastName(path: string): string {
  return path.slice(path.lastIndexOf('.') + 1)
}

/** Of a message with keys, addresses or numbers, only the words before them stay the same in other responses. */
function candidateOf(path: string, value: Scalar = null): Candidate {
  if (typeof value !== 'string') return [path, value]
  const [, words] =
    (/\d|faultline/.test(value) && /^([a-z _]{2,}?[a-z])(?:[:,.;]| +\S*(?:\d|faultline))/i.exec(value)) || []
  return [path, words === undefined ? value.trim().slice(0, 100) : `/^${words}/`]
}

function conditionText(path: string, value?: Scalar): string {
  return textOf(candidateOf(path, value))
}

function textOf([path, expected]: Candidate): string {
  if (typeof expected === 'string') return `{ ${path}: '${expected.replaceAll("'", "''")}' }`
  return `{ ${path}: ${isObject(expected) ? `{ not: ${expected.not === null ? 'null' : "''"} }` : expected} }`
}
