/**
 * Reads the histories of all other tools: Jepsen, Knossos, Elle, Maelstrom, Porcupine, and programs of the users' own.
 * A history consists of events (`invoke`, `ok`, `fail`, `info`) or of whole operations with the times of their call and
 * return. `records.ts` reads the fields, `roles.ts` finds out what each field is, `meaning.ts` what the values mean.
 */

import { isFields, type Json } from '../json.ts'
import type { Answer } from './answers.ts'
import { readTable } from './csv.ts'
import { isTxnFunction, remembered, storeFunction, takesNothing, withPlainNames } from './functions.ts'
import type { History, ReadOptions } from './history.ts'
import { isTransaction, meaningOf, type Op } from './meaning.ts'
import { normalized } from './normalize.ts'
import { type Draft, inOrder, ofLog, type Timed } from './order.ts'
import { type Notation, type RawRecord, type Records, readRecords } from './records.ts'
import {
  type AnswerRole,
  answerRoles,
  eventTypeIn,
  type FoundRoles,
  isSkipped,
  outcomeIn,
  type Role,
  type Roles,
  rolesOf,
  type Units,
} from './roles.ts'
import { type Text, wholeOf } from './text.ts'
import { clockOf, isDate, showsUnit, textOf } from './times.ts'
import { hasParts } from './transactions.ts'
import { refuseUnknownFields } from './unknown-fields.ts'
import { Unreadable } from './value-reader.ts'

export function readRecorded(text: Text, notation: Notation | 'csv', options: ReadOptions = {}): History {
  const read =
    notation === 'csv'
      ? readTable(wholeOf(text), options)
      : readRecords(text, notation, (name) => isSkipped(name, options))
  const notes = [...read.notes]
  const found = rolesOf(read, options)
  refuseUnknownFields(read, found.roles, found.unknown)
  const fields = new Fields(read, found)
  const isLog = fields.has('type') || read.records.length === 0 || areUntimedTransactions(fields)
  const ops = isLog ? eventsIn(fields) : operationsIn(fields)
  const times = ops.map(({ time }) => time)
  const { events: drafts, ...facts } = meaningOf(ops, options, { isLog, notes, fail: read.fail })
  const events = isLog ? ofLog(drafts, times, notes) : inOrder(pairsIn(ops, drafts, read.fail))
  if (facts.model === 'transactions' && !fields.has('client')) notes.push(noSessions)
  notes.push(...assumptionsOf(facts.model, drafts, options))
  // The register of Porcupine's first example, where `op` is true for a read, begins with 0.
  const initial = read.records.some((record) => typeof fields.value(record, 'f') === 'boolean') ? 0 : facts.initial
  return { ...facts, initial, events: normalized(events, notes), notes }
}

const noSessions = 'no operation names its client, so the order within sessions is not checked'

/** What a verdict by this model assumes, although the history does not say it. */
function assumptionsOf(model: string, events: readonly Draft[], { addsReturnSums }: ReadOptions): readonly string[] {
  if (model === 'bank') {
    return [
      'any initial balances are accepted; --model bank checks that reads are linearizable, --model bank-total only that ' +
        'all have the same total',
    ]
  }
  if (model !== 'counter') return []
  if (events.some(({ type, output }) => type === 'ok' && isFields(output) && output.value === null)) {
    return ['a read of nil counts as a read of 0']
  }
  const areSums = events.every(({ f }) => f === 'add') && events.some(({ output }) => isCount(output))
  return areSums && addsReturnSums === undefined
    ? ['nothing reads this counter, so the answer of each add was taken for the sum']
    : []
}

/** Transactions without times are read as a log of their completions. */
function areUntimedTransactions(fields: Fields): boolean {
  const isTimed = (['begin', 'end', 'duration'] as const).some((role) => fields.has(role))
  return !isTimed && fields.records.every((record) => hasParts(fields.value(record, 'value')))
}

function eventsIn(fields: Fields): readonly Op[] {
  const toTime = fields.clock(['time'])
  const typeOf = remembered(eventTypeIn)
  const functions = new Map<number, string>()
  return fields.records.map((record): Op => {
    const named = fields.has('type') ? (typeOf(fields.value(record, 'type')) ?? fields.missing(record, 'type')) : 'ok'
    const process = fields.process(record)
    const begun =
      named === 'invoke' || (fields.value(record, 'f') ?? null) !== null ? undefined : functions.get(process)
    const f = begun ?? fields.function(record)
    functions.set(process, f)
    const value = fields.value(record, 'value')
    const type = named === 'fail' ? typeOfFailed(record, f, value) : named
    // Old versions of Jepsen put the error into the value.
    const isError = (type === 'fail' || type === 'info') && typeof value === 'string' && value.startsWith(':')
    const index = fields.value(record, 'index') ?? record.place
    if (!isCount(index)) return fields.fail('index should be a whole number', record.at)
    const answer = fields.answer(record)
    return {
      at: record.at,
      index,
      type,
      process,
      time: toTime(record, 'time'),
      f,
      key: fields.value(record, 'key') ?? null,
      value: (type === 'invoke' ? argumentOf(fields, record, f) : (fields.value(record, 'answer') ?? value)) ?? null,
      // An event that says ok has done what was asked, unless its answer says otherwise.
      answer: f === 'cas' ? { done: true, ...answer } : answer,
      error: isError ? value.slice(1) : fields.error(record),
    }
  })
}

function typeOfFailed({ fields }: RawRecord, f: string, value: Json | undefined): Op['type'] {
  // A drain that failed after some items has removed them.
  if (f === 'drain' && Array.isArray(value)) return 'info'
  // `write.ts` marks a compare-and-set that was executed, but found another value.
  return f === 'cas' && fields.swapped === false ? 'ok' : 'fail'
}

/** Returns two events for each operation, one if it never returned. */
function operationsIn(fields: Fields): readonly Op[] {
  const { records, fail } = fields
  const [first] = records
  if (first !== undefined && !fields.has('begin')) fields.missing(first, 'begin')
  if (first !== undefined && !fields.has('end') && !fields.has('duration')) {
    fail('no operation says when it ended; type --fields end=NAME, or --fields end=+NAME for a duration', first.at)
  }
  const toTime = fields.clock(['begin', 'end', 'duration'])
  // Programs often leave out empty values, but hardly those of all reads.
  const reads = records.filter((record) => fields.function(record) === 'read')
  const answerOf = (record: RawRecord) => [
    ...[fields.value(record, 'value'), fields.value(record, 'answer')],
    ...Object.values(fields.answer(record)),
  ]
  if (reads[0] !== undefined && !reads.some((read) => answerOf(read).some((each) => each !== undefined))) {
    fail('no read says what it returned; type --fields answer=NAME', reads[0].at)
  }
  return records.flatMap((record): readonly Op[] => {
    const { at } = record
    const time = toTime(record, 'begin') ?? fields.missing(record, 'begin')
    const length = toTime(record, 'duration')
    const end = fields.has('end') || length === undefined ? toTime(record, 'end') : time + length
    const f = fields.function(record)
    const argument = argumentOf(fields, record, f)
    // Records often use one field for the value that a write stores and the value that a read returns.
    const isTxn = isTxnFunction(f) || isTransaction(argument)
    const invocation: Op = {
      ...{ at, index: 0, type: 'invoke', process: fields.process(record), time, f },
      key: fields.value(record, 'key') ?? null,
      value: takesNothing(f) && !isTxn ? null : (argument ?? null),
      answer: {},
      error: undefined,
    }
    const answer = fields.answer(record)
    const given = fields.has('replaces') ? versionedAnswer(fields, record, f) : fields.value(record, 'answer')
    const isAnswered = fields.has('replaces') ? given !== undefined : end !== undefined || !isNothing(given)
    const type = outcomeIn(answer.outcome) ?? (isAnswered ? 'ok' : 'info')
    if (type === 'info' || type === 'invoke') return [invocation]
    const seen = given === undefined && (takesNothing(f) || isTxn) ? argument : given
    // Programs in Go also write the value that a read does not use, as 0.
    const isUnused = isNothing(argument) || (argument === 0 && !isNothing(seen))
    if (f === 'read' && !isUnused && JSON.stringify(argument) !== JSON.stringify(seen)) {
      const texts = [argument, seen].map((each) => JSON.stringify(each))
      fail(`a read has the value ${texts[0]} and the answer ${texts[1]}; remove the one that it did not return`, at)
    }
    return [invocation, { ...invocation, type, time: end, value: seen ?? null, answer, error: fields.error(record) }]
  })
}

function argumentOf(fields: Fields, record: RawRecord, f: string): Json | undefined {
  const value = fields.value(record, 'value')
  const [from, to] = [fields.value(record, 'from'), fields.value(record, 'to')]
  // The labs of MIT 6.5840 since 2025 (models/versioned-kv.ts).
  if (f === 'get') return undefined
  if (f === 'put') return { value: value ?? '', version: fields.value(record, 'replaces') ?? 0 }
  if (f === 'transfer' && from !== undefined && to !== undefined) return { from, to, amount: value ?? null }
  if (f === 'cas' && from !== undefined) return [from, to ?? value ?? null]
  const argument = f === 'write' ? (value ?? from) : value
  if (argument === undefined && /^(?:write|cas)$/.test(f)) return fields.fail(`the ${f} has no value`, record.at)
  if (f === 'append' && isNothing(value)) {
    return fields.fail('an append has no value; if its op 2 is a delete, write "delete" instead of 2', record.at)
  }
  // Programs in Go also write the fields that a request does not use, with empty values.
  const isUnread = [from, to].some((each) => !isNothing(each) && each !== 0 && each !== argument)
  const advice = 'type --ignore-field NAME if one of them does not matter'
  return isUnread
    ? fields.fail(`only a compare-and-set has two values, but this is a ${f}; ${advice}`, record.at)
    : argument
}

/** The answer in the labs of MIT 6.5840; `undefined` if the operation may or may not have taken effect. */
function versionedAnswer(fields: Fields, record: RawRecord, f: string): Json | undefined {
  const given = fields.value(record, 'answer')
  if (!isFields(given)) return undefined
  const { value = '', version = 0, err = 'OK' } = withPlainNames(given)
  if (f === 'get') return err === 'OK' || err === 'ErrNoKey' ? { value, version } : undefined
  return ['OK', 'ErrVersion', 'ErrNoKey', 'ErrMaybe'].includes(String(err)) ? { error: err } : undefined
}

/** Joins the events of each operation again, which follow each other. */
function pairsIn(ops: readonly Op[], events: readonly Draft[], fail: Records['fail']): readonly Timed[] {
  return ops.flatMap(({ type, process, time: call = 0n, at }, place) => {
    const [invocation, next] = [events[place], events[place + 1]]
    if (type !== 'invoke' || invocation === undefined) return []
    const completion = next?.type === 'ok' || next?.type === 'fail' ? next : undefined
    const end = completion && ops[place + 1]?.time
    if (end !== undefined && end < call) {
      fail('the operation has a return before its call; if it never returned, leave out the return', at)
    }
    return [{ client: process, call, return: end, invocation, completion }]
  })
}

/** The fields of the records, by their role. */
class Fields {
  readonly records: readonly RawRecord[]
  readonly fail: Records['fail']
  readonly process: (record: RawRecord) => number
  readonly #roles: Roles
  readonly #units: Units
  readonly #storeFunction = remembered(storeFunction)
  readonly #answerRoles: readonly AnswerRole[]

  constructor({ records, fail }: Records, { roles, units }: FoundRoles) {
    this.records = records
    this.fail = fail
    this.#roles = roles
    this.#units = units
    this.#answerRoles = answerRoles.filter((role) => roles.has(role))
    this.process = this.#processes()
  }

  has(role: Role): boolean {
    return this.#roles.has(role)
  }

  /** Returns `undefined` if the record does not have the field. Fails if the value cannot be represented. */
  value(record: RawRecord, role: Role): Json | undefined {
    const name = this.#roles.get(role)
    const value = name === undefined ? undefined : record.fields[name]
    if (!(value instanceof Unreadable)) return value
    // Transactions only compare their values, so 64-bit ids can be strings. They may be inside `[key value]`.
    const { withDigits } = value
    const isTxn = hasParts(withDigits) || (Array.isArray(withDigits) && hasParts(withDigits[1]))
    return isTxn ? withDigits : value.throw()
  }

  function(record: RawRecord): string {
    const f = this.value(record, 'f')
    // In some histories a transaction has no function.
    if (f === undefined && Array.isArray(this.value(record, 'value'))) return 'txn'
    if (f === undefined || f === null) return this.missing(record, 'f')
    const name = typeof f === 'string' ? f.replace(/^:/, '') : (numbered[String(f)] ?? '')
    if (name === '') return this.fail('the function should be a name such as read', record.at)
    if (this.has('replaces')) {
      const known = { read: 'get', write: 'put' }[storeFunction(name)]
      return known ?? this.fail('a history whose requests have versions can only have get (0) and put (1)', record.at)
    }
    return f === 2 && this.has('to') ? 'cas' : this.#storeFunction(name)
  }

  answer(record: RawRecord): Answer {
    const answer: { -readonly [role in keyof Answer]: Json } = {}
    for (const role of this.#answerRoles) {
      const value = this.value(record, role)
      if (value !== undefined) answer[role] = value
    }
    return answer
  }

  error(record: RawRecord): string | undefined {
    const error = this.value(record, 'error')
    return isNothing(error) ? undefined : typeof error === 'string' ? error : JSON.stringify(error)
  }

  missing(record: RawRecord, role: Role): never {
    if (this.has(role))
      return this.fail(`the op has no ${role}: its field ${this.#roles.get(role)} is empty or missing`, record.at)
    const advice = `type --fields ${role}=NAME if a field with another name holds it`
    return this.fail(`the op has no ${role}; ${advice}`, record.at)
  }

  /** Reads times in all formats and units. Without a unit they are seconds if any has a fraction, else nanoseconds. */
  clock(given: readonly Role[]): (record: RawRecord, role: Role) => bigint | undefined {
    const roles = given.filter((role) => this.has(role))
    const timesIn = (role: Role) => this.records.map(({ fields }) => fields[this.#roles.get(role) ?? ''] ?? null)
    // Whole numbers show no unit.
    const others = new Map(roles.map((role) => [role, timesIn(role).filter((time) => !Number.isInteger(time))]))
    const unclear = roles.filter((role) => !this.#units.has(role) && !others.get(role)?.some(showsUnit))
    const isKnown = roles.some((role) => this.#units.has(role) || others.get(role)?.some(isDate))
    // A clock and a duration often have different units. Only small whole numbers are taken for steps of one counter.
    const isCounted = () => (['begin', 'duration'] as const).every((role) => timesIn(role).every(isSmall))
    if (unclear.length > 0 && (isKnown || (unclear.includes('duration') && !isCounted()))) {
      const names = unclear.map((role) => this.#roles.get(role))
      const given = unclear.map((role, place) => `${role}_ms=${names[place]}`)
      const advice = `for milliseconds type --fields ${given}, otherwise _s, _us or _ns`
      this.fail(`the unit of ${names.join(' and ')} is unknown; ${advice}`, this.records[0]?.at ?? 0)
    }
    const hasFractions = [...others.values()].flat().some((time) => /^-?\d+\.\d*[1-9]/.test(textOf(time)))
    const clocks = new Map(roles.map((role) => [role, clockOf(this.#units.get(role) ?? (hasFractions ? 9 : 0))]))
    return (record, role) => {
      const name = this.#roles.get(role) ?? ''
      const time = clocks.get(role)?.(record.fields[name])
      return time === null ? this.fail(`the time ${name} should be a finite number`, record.at) : time
    }
  }

  /** Keeps the numbers of processes, also those in names such as `client-3`. Others are numbered in order of appearance. */
  #processes(): (record: RawRecord) => number {
    const { records } = this
    const name = this.#roles.get('client')
    if (name === undefined) {
      // Without a process, each event must complete the one before it, as in the examples of Elle.
      const isPaired = (record: RawRecord, place: number) =>
        (eventTypeIn(this.value(record, 'type')) === 'invoke') === (place % 2 === 0)
      const hasInvocations = records.some((record) => eventTypeIn(this.value(record, 'type')) === 'invoke')
      if (hasInvocations && records[0] !== undefined && !records.every(isPaired)) this.missing(records[0], 'client')
      // Nothing shows which transactions belong to one session, so each is a session.
      if (records.some((record) => hasParts(this.value(record, 'value')))) {
        return ({ place }) => (hasInvocations ? Math.floor(place / 2) : place)
      }
      return () => 0
    }
    const idOf = ({ fields }: RawRecord) => {
      const value = fields[name]
      return value instanceof Unreadable ? value.text : value
    }
    const odd = records.find((each) => !isCount(idOf(each)) && typeof idOf(each) !== 'string')
    if (odd !== undefined) this.fail('process should be a whole number of at least 0, or a name', odd.at)
    const ids = [...new Set(records.map(idOf))]
    const numbers = ids.map((id) => Number(/^\D*(\d{1,6})$/.exec(String(id))?.[1] ?? Number.NaN))
    const isNumbered = new Set(numbers).size === ids.length && !numbers.includes(Number.NaN)
    const processes = new Map(ids.map((id, place) => [id, isNumbered ? numbers[place] : place]))
    return (record) => processes.get(idOf(record)) ?? 0
  }
}

/** Programs in Go often number their functions. In Porcupine's first example, `op` is true for a read. */
const numbered: Readonly<Record<string, string>> = { true: 'read', 0: 'read', false: 'write', 1: 'write', 2: 'append' }

function isSmall(time: Json | Unreadable): boolean {
  return /^\d{0,9}$/.test(textOf(time))
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}

function isNothing(value: Json | undefined): boolean {
  return value === undefined || value === null || value === ''
}
