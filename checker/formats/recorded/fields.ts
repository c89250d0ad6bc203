/** Reads the fields of records by their roles: functions, processes, times and the facts about a response. */
import type { Json } from '../../base/data/json.ts'
import { remembered, storeFunction } from '../events/functions.ts'
import { Unchecked } from '../events/unchecked.ts'
import { Unreadable } from '../text/value-reader.ts'
import { type Answer, isError } from './answers.ts'
import type { RawRecord, Records } from './records.ts'
import {
  type AnswerRole,
  answerRoles,
  eventTypeIn,
  type FoundRoles,
  type Role,
  type Roles,
  type Units,
} from './roles.ts'
import { clockOf, isDate, showsUnit, textOf } from './times.ts'
import { hasParts } from './transactions.ts'

export class Fields {
  readonly records: readonly RawRecord[]
  readonly fail: Records['fail']
  readonly process: (record: RawRecord) => number
  readonly notes: string[] = []
  readonly unchecked: Unchecked
  readonly #errors: readonly string[]
  readonly #roles: Roles
  readonly #units: Units
  readonly #storeFunction = remembered(storeFunction)
  readonly #answerRoles: readonly AnswerRole[]
  #lastAnswer: Answer = {}

  constructor({ records, names, fail }: Records, { roles, units, errors }: FoundRoles) {
    this.records = records
    this.fail = fail
    this.#roles = roles
    this.#units = units
    this.unchecked = new Unchecked(new Map(Array.from(roles, ([role, name]) => [role, names.get(name) ?? name])))
    this.#errors = errors
    this.#answerRoles = answerRoles.filter((role) => roles.has(role))
    this.process = this.#processes()
  }

  has(role: Role): boolean {
    return this.#roles.has(role)
  }

  /** Returns `undefined` if the record does not have the field. Fails if the value cannot be represented. */
  value(record: RawRecord, role: Role): Json | undefined {
    const other = role === 'error' ? this.#errors.find((each) => isError(String(record.fields[each] ?? ''))) : undefined
    const name = other ?? this.#roles.get(role)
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

  /** Most records say the same about their outcome as the one before. They then share one object. */
  answer(record: RawRecord): Answer {
    if (this.#answerRoles.every((role) => this.value(record, role) === this.#lastAnswer[role])) return this.#lastAnswer
    const answer: { -readonly [role in keyof Answer]: Json } = {}
    for (const role of this.#answerRoles) {
      const value = this.value(record, role)
      if (value !== undefined) answer[role] = value
    }
    this.#lastAnswer = answer
    return answer
  }

  error(record: RawRecord): string | undefined {
    const error = this.value(record, 'error')
    return isNothing(error) ? undefined : typeof error === 'string' ? error : JSON.stringify(error)
  }

  missing(record: RawRecord, role: Role): never {
    if (this.has(role))
      return this.fail(`the op has no ${role}: its field ${this.#roles.get(role)} is empty or missing`, record.at)
    const advice = `pass --fields ${role}=NAME if a field with another name holds it`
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
      const advice = `for milliseconds pass --fields ${given}, otherwise _s, _us or _ns`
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
      // Nor does anything show which writes to a log belong to one producer.
      const isPoll = (record: RawRecord | undefined) =>
        record && /^:?(?:poll|watch)$/i.test(`${this.value(record, 'f')}`)
      if (!records.some(isPoll)) return () => 0
      return ({ place }) => {
        const first = hasInvocations ? place - (place % 2) : place
        return isPoll(records[first]) ? 0 : 1 + first
      }
    }
    const idOf = ({ fields }: RawRecord) => {
      const value = fields[name]
      return value instanceof Unreadable ? value.text : value
    }
    const odd = records.find((each) => !Number.isSafeInteger(idOf(each)) && typeof idOf(each) !== 'string')
    if (odd !== undefined) this.fail('process should be a whole number or a name', odd.at)
    const ids = [...new Set(records.map(idOf))]
    const isNegative = (id: unknown) => typeof id === 'number' && id < 0
    const given = ids.map((id) => (isNegative(id) ? -1 : Number(/^\D*(\d{1,6})$/.exec(String(id))?.[1] ?? Number.NaN)))
    // Negative processes, which often set up a test, get the numbers after all others.
    let last = given.reduce((most, each) => Math.max(most, each), -1)
    const numbers = given.map((each) => (each < 0 ? ++last : each))
    const isNumbered = new Set(numbers).size === ids.length && !numbers.includes(Number.NaN)
    const processes = new Map(ids.map((id, place) => [id, isNumbered ? numbers[place] : place]))
    const renamed = ids.filter(isNegative).map((id) => `${id} is shown as ${processes.get(id)}`)
    if (renamed.length > 0)
      this.notes.push(`process ${renamed.slice(0, 3).join(', ')}${renamed.length > 3 ? ', and so on' : ''}`)
    return (record) => processes.get(idOf(record)) ?? 0
  }
}

/** Programs in Go often number their functions. In Porcupine's first example, `op` is true for a read. */
const numbered: Readonly<Record<string, string>> = { true: 'read', 0: 'read', false: 'write', 1: 'write', 2: 'append' }

function isSmall(time: Json | Unreadable): boolean {
  return /^\d{0,9}$/.test(textOf(time))
}

export function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}

export function isNothing(value: Json | undefined): boolean {
  return value === undefined || value === null || value === ''
}
