/**
 * The roles of the fields in a recorded history, and the names by which each role is known. Capitals and punctuation in
 * names do not matter. A field without a known role can change what an operation means, so it is open.
 * These names are frozen: `--fields` and `--reader` cover all others.
 */

import type { ReadOptions } from '../../../base/history/history.ts'
import { plainName, remembered } from '../../events/functions.ts'
import { type Entry, meanings, spellingOf, statedAs } from './entries.ts'
import { positionNames } from './logs.ts'

/** In the order in which fields are assigned. Each role takes the first name that is free and whose values fit. */
const table = {
  /** An event: `invoke`, `ok`, `fail` or `info`. */
  type: ['type', 'event', 'phase', 'kind'],
  client: [
    ...['process', 'client', 'clientid', 'processid', 'proc', 'pid', 'p', 'worker', 'workerid', 'thread', 'threadid'],
    'session',
  ],
  /** The beginning and the end of an operation. */
  begin: ['call', 'start', 'begin', 'invoke', 'invocation'],
  end: ['return', 'end', 'complete', 'finish', 'response', 'ret'],
  duration: ['duration', 'latency', 'took', 'elapsed'],
  /** The time of an event. */
  time: ['time', 'timestamp', 'ts', 't'],
  index: ['index'],
  /** The function. */
  f: [
    ...['f', 'op', 'kind', 'operation', 'function', 'method', 'action', 'command', 'optype', 'opkind', 'operationtype'],
    ...['invocation', 'type'],
  ],
  key: ['key', 'k', 'register'],
  /** The version or tag that a write replaces. `condition-fields.ts` knows more names. */
  replaces: ['requestversion'],
  /** The two values of a compare-and-set. */
  from: ['expected', 'expectedvalue', 'expect', 'from', 'old', 'oldvalue', 'arg1'],
  /** Whether the operation took effect, in words. */
  outcome: ['outcome', 'status', 'result', 'response', 'output', 'ret', 'type', 'kind'],
  error: ['error', 'err', 'errorcode', 'exception'],
  unknown: ['unknown', 'uncertain', 'timeout', 'timedout'],
  failed: ['failed', 'aborted'],
  /** Whether a compare-and-set wrote its value. */
  done: ['swapped', 'applied', 'success', 'succeeded', 'ok'],
  exists: ['found', 'exists', 'present'],
  /** Where a log has stored a write. */
  position: positionNames,
  version: ['version'],
  revision: ['revision', 'rev', 'modrevision', 'modifyindex'],
  answer: [
    ...['output', 'result', 'response', 'gotvalue', 'returned', 'returnvalue', 'ret', 'answer', 'reply', 'observed'],
    ...['outputvalue', 'readvalue', 'completion'],
  ],
  /** The argument. Without an answer, the value of a read is what it returned. */
  value: [
    ...['value', 'v', 'val', 'arg', 'args', 'argument', 'newvalue', 'data', 'input', 'inputvalue', 'writevalue'],
    ...['body', 'amount', 'delta', 'by', 'ops', 'operations', 'parts'],
  ],
  /** The new value of a compare-and-set, if writes have their value in another field. */
  to: ['new', 'to', 'arg2', 'newvalue'],
} satisfies Record<string, readonly string[]>

export type Role = keyof typeof table
export const roles = Object.keys(table) as readonly Role[]

/** How many decimal places each unit is above a nanosecond. */
export const units: Readonly<Record<string, number>> = {
  s: 9,
  sec: 9,
  secs: 9,
  seconds: 9,
  ms: 6,
  millis: 6,
  milliseconds: 6,
  us: 3,
  micros: 3,
  microseconds: 3,
  ns: 0,
  nanos: 0,
  nanoseconds: 0,
}

/** Reads a role as users name it, such as `client`, or `duration_ms` for a time in milliseconds. */
export function roleNamed(given: string): { readonly role: Role; readonly places?: number } | undefined {
  const [role = '', unit, ...others] = given.split('_')
  if (!isRole(role) || others.length > 0) return undefined
  if (unit === undefined) return { role }
  const places = timeRoles.includes(role) ? units[unit] : undefined
  return places === undefined ? undefined : { role, places }
}

function isRole(name: string): name is Role {
  return Object.hasOwn(table, name)
}

/** The roles that say something about an answer, apart from its value. */
export const answerRoles = ['version', 'revision', 'done', 'exists', 'outcome', 'error', 'unknown', 'failed'] as const
export type AnswerRole = (typeof answerRoles)[number]

/** The role of a field inside an answer. */
export const answerRoleOf = remembered((written: string): AnswerRole | 'value' | undefined => {
  const name = plainName(written)
  const isValue = [...table.value, ...table.answer].includes(name)
  return answerRoles.find((role) => table[role].includes(name)) ?? (isValue ? 'value' : undefined)
})

export const timeRoles: readonly Role[] = ['begin', 'end', 'duration', 'time']
const timeSuffix = `(?:e?d)?(?:time|at|timestamp)?(${Object.keys(units).join('|')})?`

/** Fields that cannot change the verdict: clocks, machines, request numbers and debugging information. */
const skipped =
  /^(?:datetime|wall\w*|clockoffsets|node|host|hostname|server|concurrency|link|id|opid|operationid|requestid|seq|sequence|attempts|retries|source|meta|metadata|stacktrace|trace|warnings|final|endprocess|modifiedtxn|\w*(?:debug|info|timing)|debug\w*)$/

export function isSkipped(name: string, options: ReadOptions): boolean {
  // Every verdict depends on the times.
  if (isIgnored(name, options)) return !isTimeName(name)
  return isBookkeeping(name) && !isNamed(name, options) && !options.keepsAllFields
}

export function isBookkeeping(name: string): boolean {
  return skipped.test(name)
}

/** Whether the user has said what this field holds. */
export function isNamed(name: string, options: ReadOptions): boolean {
  const kind = statedAs('field', name, options) ?? 'unused'
  return (
    kind !== 'unused' ||
    namedRoles(options).some(([, given]) => [given, ...given.split('.')].map(plainName).includes(name))
  )
}

/** The skipped fields that may hold a part of a response. The others describe the test: clocks, machines and traces. */
export function mayBeResponse(written: string, options: ReadOptions): boolean {
  const name = plainName(written)
  return /^(?:seq|sequence|source|meta|metadata|(?!debug)\w*info)$/.test(name) && !isIgnored(name, options)
}

/** Whether this is a skipped field whose repeated values show the parts of a transaction (`split-transactions.ts`). */
export function isId(name: string, options: ReadOptions): boolean {
  return /^(?:op|operation|request)?id$/.test(name) && isSkipped(name, options) && !isIgnored(name, options)
}

/** The role that a plain name suggests. Only the values of the field can confirm it. */
export function likelyRole(name: string, options: ReadOptions): Role | undefined {
  const [named] = namedRoles(options).find(([, given]) => plainName(given) === name) ?? []
  // These are more often responses than times or outcomes.
  if (named === undefined && table.answer.includes(name)) return 'answer'
  return named ?? roles.find((role) => table[role].some((each) => isKnownAs(role, each, name)))
}

/** Whether this is a known name of a time or a duration. */
export function isTimeName(name: string): boolean {
  return timeRoles.some((role) => table[role].some((each) => isKnownAs(role, each, name)))
}

export function isIgnored(name: string, options: ReadOptions): boolean {
  // The printed mapping calls an id unused, although it may still pair events.
  const isUnused = statedAs('field', name, options) === 'unused' && !isBookkeeping(name)
  return isUnused || options.ignoredFields?.some((each) => plainName(each) === name) === true
}

/** The plain names by which a role is known, among the given ones. The best one comes first. */
export function namesFor(role: Role, names: readonly string[]): readonly string[] {
  return table[role].flatMap((each) => names.filter((name) => isKnownAs(role, each, name)))
}

/** Says what is wrong with an entry of `--fields`; `undefined` if it is well-formed. */
export function problemWithEntry(subject: string, meaning: string): string | undefined {
  if (/^read:(?!empty$)/i.test(subject))
    return `expected read:empty instead of ${subject}; another word for an absent key is status:WORD=missing`
  if (/^cell:(?!spellings$)/i.test(subject)) return `expected cell:spellings instead of ${subject}`
  if (/^lock:(?!release$)/i.test(subject)) return `expected lock:release instead of ${subject}`
  if (/^mapping:(?!version$)/i.test(subject)) return `expected mapping:version instead of ${subject}`
  const expected = Object.entries(meanings).find(([topic]) => subject.startsWith(`${topic}:`))?.[1]
  const isOfField = subject.startsWith('field:')
  if (expected !== undefined) {
    if (expected.includes(meaning) || (isOfField && roleNamed(meaning) !== undefined)) return undefined
    return `expected one of ${[...new Set([...expected, ...(isOfField ? roles : [])])].join(', ')} for ${subject}`
  }
  if (meaning !== '' && (subject.startsWith('f:') || roleNamed(subject) !== undefined)) return undefined
  return `expected ROLE=NAME,… with the roles ${roles.join(', ')}, or an entry such as f:store=write; see --help`
}

/** Names two entries that give one subject different meanings. The functions `Put` and `put` may differ. */
export function contradictionIn(entries: readonly Entry[]): string | undefined {
  const earlier = new Map<string, { readonly text: string; readonly claim: string }>()
  for (const [subject, meaning] of entries) {
    const [[role, name = '', places] = []] = subject.includes(':') ? [] : namedRoles({ fields: { [subject]: meaning } })
    const id = role ?? (subject.startsWith('field:') ? spellingOf(subject) : subject)
    const entry = {
      text: `${subject}=${meaning}`,
      claim: role === undefined ? meaning : `${plainName(name)} ${places}`,
    }
    const other = earlier.get(id) ?? entry
    if (other.claim !== entry.claim) return `${other.text} contradicts ${entry.text}; omit one of them`
    earlier.set(id, entry)
  }
  return undefined
}

/** `mayShare`: other fields may have the same role, in other records. */
type NamedRole = readonly [role: Role, name: string, places?: number | undefined, mayShare?: boolean]

/** The roles that the user has named, as `begin=t0` or as `field:t0=begin`. With `end=+took`, `took` is a duration. */
export function namedRoles({ fields = {}, keyField }: ReadOptions): readonly NamedRole[] {
  const named = Object.entries(fields).flatMap(([given, name]): readonly NamedRole[] => {
    const ofField = given.startsWith('field:') && !meanings.field.includes(name) ? roleNamed(name) : undefined
    if (ofField !== undefined) return [[ofField.role, given.slice('field:'.length), ofField.places, true]]
    const { role, places } = roleNamed(given) ?? {}
    if (role === 'end' && name.startsWith('+')) return [['duration', name.slice(1), places]]
    return role === undefined ? [] : [[role, name, places, name.includes('.')]]
  })
  return keyField === undefined ? named : [...named, ['key', keyField]]
}

/** The unit at the end of the name of a time, such as `latencyms`, `began_ms` or `beganMs`. */
export function unitIn(role: Role, written = ''): number | undefined {
  if (!timeRoles.includes(role)) return undefined
  const known = table[role].map((each) => new RegExp(`^${each}${timeSuffix}$`).exec(plainName(written)))
  const [, unit = ''] = known.find((each) => each !== null) ?? lastWord.exec(written) ?? []
  return units[unit.toLowerCase()]
}

const lastWord = /(?:_|(?<=[a-z\d])(?=[A-Z]))([A-Z]*[a-z]*)$/

function isKnownAs(role: Role, known: string, name: string): boolean {
  if (!timeRoles.includes(role)) return known === name
  // The first test saves compiling a regular expression for each known name.
  return name.startsWith(known) && new RegExp(`^${known}${timeSuffix}$`).test(name)
}
