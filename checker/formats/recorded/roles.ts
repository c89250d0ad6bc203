/**
 * The roles of the fields in a recorded history, and the names by which each role is known. Capitals and punctuation in
 * names do not matter. A field without a known role can change what an operation means, so such a history is refused.
 */
import type { Json } from '../../base/data/json.ts'
import type { HistoryEvent, ReadOptions } from '../../base/history/history.ts'
import { plainName, remembered } from '../events/functions.ts'
import { Unreadable } from '../text/value-reader.ts'
import { hasList, isPoll, positionNames } from './logs.ts'
import type { RawRecord, Records } from './records.ts'
import { isTime, units } from './times.ts'

/** In the order in which fields are assigned. Each role takes the first name that is free and whose values fit. */
const table = {
  /** An event: `invoke`, `ok`, `fail` or `info`. */
  type: ['type', 'event', 'phase'],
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
export const roles = Object.keys(table)

/** Reads a role as users name it, such as `client`, or `duration_ms` for a time in milliseconds. */
export function roleNamed(given: string): { readonly role: Role; readonly places?: number } | undefined {
  const [role = '', unit, ...others] = given.split('_')
  if (!isRole(role) || others.length > 0) return undefined
  if (unit === undefined) return { role }
  const places = timeRoles.includes(role) ? units[unit] : undefined
  return places === undefined ? undefined : { role, places }
}

function isRole(name: string): name is Role {
  return roles.includes(name)
}

/** The roles that say something about an answer, apart from its value. */
export const answerRoles = ['version', 'revision', 'done', 'exists', 'outcome', 'error', 'unknown', 'failed'] as const
export type AnswerRole = (typeof answerRoles)[number]

/** The role of a field inside an answer. */
export function answerRoleOf(name: string): AnswerRole | 'value' | undefined {
  const isValue = [...table.value, ...table.answer].includes(name)
  return answerRoles.find((role) => table[role].includes(name)) ?? (isValue ? 'value' : undefined)
}

export const timeRoles: readonly Role[] = ['begin', 'end', 'duration', 'time']
const timeSuffix = `(?:e?d)?(?:time|at|timestamp)?(${Object.keys(units).join('|')})?`
/** Roles that several fields may have, such as a process and a client. The first name counts. */
const repeatable: readonly Role[] = ['client', 'time', 'duration', 'error']

/** Fields that cannot change the verdict: clocks, machines, request numbers and debugging information. */
const skipped =
  /^(?:datetime|wall\w*|clockoffsets|node|host|hostname|server|concurrency|link|id|opid|operationid|requestid|seq|sequence|attempts|retries|source|meta|metadata|stacktrace|trace|warnings|final|endprocess|modifiedtxn|\w*(?:debug|info|timing)|debug\w*)$/

export function isSkipped(name: string, options: ReadOptions): boolean {
  const { fields = {}, keyField } = options
  // Every verdict depends on the times.
  if (isIgnored(name, options)) return !isTimeName(name)
  const isNamed = [keyField, ...Object.values(fields)].some((each) => each !== undefined && plainName(each) === name)
  return skipped.test(name) && !isNamed && !options.keepsAllFields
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
  return named ?? roles.filter(isRole).find((role) => table[role].some((each) => isKnownAs(role, each, name)))
}

/** Whether this is a known name of a time or a duration. */
export function isTimeName(name: string): boolean {
  return timeRoles.some((role) => table[role].some((each) => isKnownAs(role, each, name)))
}

export function isIgnored(name: string, { ignoredFields = [] }: ReadOptions): boolean {
  return ignoredFields.some((each) => plainName(each) === name)
}

/** The plain name of the field for each role that the history has. */
export type Roles = ReadonlyMap<Role, string>

/** The unit of each time whose field names it, or for which the user names it, as in `clockOf`. */
export type Units = ReadonlyMap<Role, number>

const words: Readonly<Record<string, HistoryEvent['type']>> = {
  invoke: 'invoke',
  ok: 'ok',
  success: 'ok',
  succeeded: 'ok',
  done: 'ok',
  completed: 'ok',
  value: 'ok',
  nil: 'ok',
  none: 'ok',
  fail: 'fail',
  failed: 'fail',
  failure: 'fail',
  rejected: 'fail',
  refused: 'fail',
  aborted: 'fail',
  committed: 'ok',
  commit: 'ok',
  abort: 'fail',
  rolledback: 'fail',
  rollback: 'fail',
  info: 'info',
  unknown: 'info',
  indeterminate: 'info',
  uncertain: 'info',
  maybe: 'info',
  pending: 'info',
  timeout: 'info',
  timedout: 'info',
  deadlineexceeded: 'info',
  error: 'info',
  cancelled: 'info',
  canceled: 'info',
  crashed: 'info',
  lost: 'info',
  // What a read found. `answers.ts` decides whether the key was absent.
  found: 'ok',
  notfound: 'ok',
  keynotfound: 'ok',
  nokey: 'ok',
}

/** What a word says of an operation; `undefined` for other values. */
export function outcomeIn(value: Json | Unreadable | undefined): HistoryEvent['type'] | undefined {
  return typeof value === 'string' ? words[plainName(value)] : undefined
}

/** Other names for the beginning and the end of an operation. */
const eventWords: typeof words = {
  call: 'invoke',
  start: 'invoke',
  begin: 'invoke',
  request: 'invoke',
  return: 'ok',
  end: 'ok',
  stop: 'ok',
  finish: 'ok',
  response: 'ok',
  complete: 'ok',
}

/** The type of an event. */
export function eventTypeIn(value: Json | Unreadable | undefined): HistoryEvent['type'] | undefined {
  return outcomeIn(value) ?? (typeof value === 'string' ? eventWords[plainName(value)] : undefined)
}

export interface FoundRoles {
  readonly roles: Roles
  readonly units: Units
  /** The plain names of the fields that have no role and are not ignored. */
  readonly unknown: readonly string[]
  /** The plain names of further fields with errors, such as an exception beside an error. */
  readonly errors: readonly string[]
}

/** Finds the field for each role. */
export function rolesOf(read: Records, options: ReadOptions): FoundRoles {
  const { names, fail } = read
  const free = new Set(names.keys())
  const found = new Map<Role, string>()
  const places = new Map<Role, number>()
  const errors: string[] = []
  const take = (role: Role, name: string, unit = unitIn(role, names.get(name))) => {
    found.set(role, name)
    free.delete(name)
    if (unit !== undefined) places.set(role, unit)
  }
  for (const [role, given, unit] of namedRoles(options)) {
    const name = plainName(given)
    if (!free.has(name)) fail(`no operation has the field ${given}; there are ${[...names.values()].join(', ')}`, 0)
    take(role, name, unit)
  }
  for (const role of Object.keys(table).filter((name): name is Role => name in table)) {
    const isEnded = role === 'duration' && found.has('end')
    const known = table[role].flatMap((each) => [...free].filter((name) => isKnownAs(role, each, name)))
    const fitting = known.filter((name) => fits(role, name, read, found))
    if (!found.has(role) && !isEnded && fitting[0] !== undefined) take(role, fitting[0])
    if (role === 'error') errors.push(...fitting.filter((name) => free.has(name) && !isIgnored(name, options)))
    if (repeatable.includes(role)) for (const name of fitting) free.delete(name)
  }
  return { roles: found, units: places, errors, unknown: [...free].filter((name) => !isIgnored(name, options)) }
}

type NamedRole = readonly [role: Role, name: string, places?: number | undefined]

/** The roles that the user has named: `--fields end=+took` means that `took` is a duration. */
function namedRoles({ fields = {}, keyField }: ReadOptions): readonly NamedRole[] {
  const named = Object.entries(fields).flatMap(([given, name]): readonly NamedRole[] => {
    const { role, places } = roleNamed(given) ?? {}
    if (role === 'end' && name.startsWith('+')) return [['duration', name.slice(1), places]]
    return role === undefined ? [] : [[role, name, places]]
  })
  return keyField === undefined ? named : [...named, ['key', keyField]]
}

/** The unit at the end of the name of a time, such as `latencyms`, `began_ms` or `beganMs`. */
function unitIn(role: Role, written = ''): number | undefined {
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

/** Some names have several roles, so their values decide: a `response` can be a time, an answer or a word such as ok. */
function fits(role: Role, name: string, { records, names }: Records, found: Roles): boolean {
  const valueIn = (record: RawRecord, field = '') => record.fields[field] ?? null
  const isEach = (test: (value: Json | Unreadable) => boolean) =>
    records.some((record) => valueIn(record, name) !== null) &&
    records.every((record) => valueIn(record, name) === null || test(valueIn(record, name)))
  const isRead = (record: RawRecord) => /^:?(?:r|get|read|load|0|true)$/i.test(String(valueIn(record, found.get('f'))))
  // The type of a whole operation is its outcome or its function.
  const isWhole = () =>
    Array.from(names.keys()).some((each) => table.begin.some((known) => isKnownAs('begin', known, each)))
  const isInvoke = (record: RawRecord, field = '') => eventTypeIn(valueIn(record, field)) === 'invoke'
  if (timeRoles.includes(role)) return isEach(isTime)
  switch (role) {
    case 'type':
      return (
        isEach(remembered((value) => eventTypeIn(value) !== undefined)) &&
        (!isWhole() || records.some((each) => isInvoke(each, name)))
      )
    case 'position': {
      const polls = records.filter((each) => isPoll(String(valueIn(each, found.get('f'))).replace(/^:/, '')))
      const hasEntries = ({ fields }: RawRecord) =>
        Object.values(fields).some((value) => !(value instanceof Unreadable) && hasList(value))
      // In the request of a poll, the position may be its start or its end.
      const isResponse = (record: RawRecord) => found.has('type') && !isInvoke(record, found.get('type'))
      return polls.some(hasEntries) && polls.every((each) => valueIn(each, name) === null || isResponse(each))
    }
    case 'version':
    case 'revision':
      // The version in a request can be the one that it replaces.
      return records.every(
        (each) =>
          valueIn(each, name) === null || (found.has('type') ? !isInvoke(each, found.get('type')) : isRead(each)),
      )
    case 'outcome':
      // A word such as "ok" can also be what a read returned, unless each read has a value of its own.
      return (
        isEach(remembered((value) => outcomeIn(value) !== undefined)) &&
        (name === 'outcome' ||
          name === 'status' ||
          records.every((each) => !isRead(each) || ['value', 'val', 'v'].some((own) => each.fields[own] !== undefined)))
      )
    default:
      return true
  }
}
