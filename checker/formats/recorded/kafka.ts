/**
 * Reads the histories of Jepsen's Kafka workload (`jepsen.tests.kafka`), which Maelstrom's `kafka` also records, for the
 * model `log`. Their polls do not say where they start, so this follows the position of each consumer.
 */
import { isFields, type Json } from '../../base/data/json.ts'
import { plural } from '../../base/text/plural.ts'
import { plainName } from '../events/functions.ts'
import type { Draft } from '../events/order.ts'
import type { Op } from './answers.ts'
import { inferOffsets, type UnplacedSend } from './kafka-offsets.ts'
import { inferRewinds } from './kafka-rewinds.ts'
import type { RawRecord, Records } from './records.ts'

/** Fields that the generator adds for itself or for the client. */
const harmless = ['keys', 'pollms', 'unseen']
const [seeks, rebalances] = ['seektobeginning', 'rebalancelog']

const noTransactions =
  'Kafka transactions are not supported; record the history with :txn? false, so that each operation is one send or one poll'
const noGroups =
  'consumer groups are not supported, because a rebalance moves consumers; record the history with :sub-via #{:assign}'

/** Where the next poll of a key may start. */
interface Start {
  /** The possible offsets. */
  readonly offsets: readonly number[]
  /** Whether each higher offset is possible too. */
  readonly isOpen: boolean
}

const anywhere: Start = { offsets: [0], isOpen: true }
const beginning: Start = { offsets: [0], isOpen: false }

/** The start of each assigned key. */
type Consumer = Map<string, Start>

/** Whether some operation has a value such as `[[:send 1 2]]` or `[[:poll]]`. */
export function isKafka({ records }: Records): boolean {
  return records.some(({ fields: { value } }) => {
    const first: Json | undefined = Array.isArray(value) ? value[0] : undefined
    return Array.isArray(first) && /^:?(?:send|poll)$/.test(String(first[0]))
  })
}

/** Leaves out debugging operations, which may have any fields, and the names of the fields that need no role. */
export function kafkaRecords(read: Records): Records {
  const records = read.records.filter(({ fields: { f } }) => !/^:?debug/.test(String(f)))
  const rebalanced = records.find(({ fields }) => Array.isArray(fields[rebalances]) && fields[rebalances].length > 0)
  if (rebalanced !== undefined) read.fail(noGroups, rebalanced.at)
  const names = new Map([...read.names].filter(([name]) => ![...harmless, seeks, rebalances].includes(name)))
  const { length } = read.records.filter(
    ({ fields: { f, type } }) => /^:?debug/.test(String(f)) && /invoke/.test(String(type)),
  )
  const notes = length === 0 ? read.notes : [...read.notes, `${plural(length, 'debugging operation')} left out`]
  return { ...read, records, names, notes }
}

/** The places in the text of the assignments that rewind their consumer. */
export function rewindsIn(records: readonly RawRecord[]): ReadonlySet<number> {
  return new Set(records.flatMap(({ at, fields }) => (fields[seeks] === true ? at : [])))
}

export interface KafkaContext {
  /** `undefined` if the notation does not record rewinds, so that any assignment may be one. */
  readonly rewinds: ReadonlySet<number> | undefined
  readonly notes: string[]
  readonly fail: Records['fail']
}

/** Returns the events of the sends and polls, which have no times yet, each with the time of its op. */
export function kafkaEvents(ops: readonly Op[], { rewinds, notes, fail }: KafkaContext) {
  const consumers = new Map<number, Consumer>()
  const invocations = new Map<number, Op>()
  /** For each process, where its latest poll starts. This is completed when the result is known. */
  const starts = new Map<number, Starts>()
  const events: Draft[] = []
  const times: Op['time'][] = []
  const unplaced: UnplacedSend[] = []
  let others = 0
  let withoutResult = 0
  for (const op of ops) {
    const { at, error, f, index, process, type } = op
    const failHere = (message: string) => fail(message, at)
    if (f === 'subscribe') failHere(noGroups)
    if (/^txn$|transaction/.test(f)) failHere(noTransactions)
    if (type === 'invoke') invocations.set(process, op)
    const invocation = invocations.get(process) ?? failHere('this op completes an operation that was not invoked')
    const consumer: Consumer = consumers.get(process) ?? new Map()
    consumers.set(process, consumer)
    if (f === 'send' || f === 'poll') {
      const event: Draft = { index, timeUs: Number.NaN, process, type, f }
      if (error !== undefined) event.error = error
      if (f === 'send') {
        const value = readSend(event, op, invocation, failHere)
        if (type === 'ok' && event.output === undefined) unplaced.push({ event, value, fail: failHere })
      } else {
        if (type === 'invoke') starts.set(process, startsOf(consumer))
        readPoll(event, op, { consumer, from: starts.get(process) ?? {} }, failHere)
      }
      if (type === 'ok' && event.type !== 'ok') withoutResult++
      events.push(event)
      times.push(op.time)
    } else if (f !== 'assign' && f !== 'crash') {
      failHere(`a history of Kafka has send, poll, assign, crash and debug operations, but not ${JSON.stringify(f)}`)
    } else if (type === 'invoke') others++
    else if (f === 'assign') consumers.set(process, assigned(consumer, op, invocation, rewinds, failHere))
    if (type !== 'invoke') invocations.delete(process)
    // The client is replaced by a new one.
    if (type === 'info' || (f === 'crash' && type === 'ok')) consumers.delete(process)
  }
  if (unplaced.length > 0) {
    inferOffsets(unplaced, events)
    notes.push(`the polls gave the missing offset of ${plural(unplaced.length, 'acknowledged send')}`)
  }
  if (rewinds === undefined) inferRewinds(events)
  if (others > 0) notes.push(`the start of polls was taken from ${plural(others, 'operation')} (assign, crash)`)
  if (withoutResult > 0) {
    const polls = `${plural(withoutResult, 'successful poll')} without a result left out`
    notes.push(`${polls}. Maelstrom records the results of its final polls only in history.txt, so check that file too`)
  }
  return { events, times }
}

/** The value of a poll in the model `log`. */
type Starts = Record<string, number | null>

type Fail = (message: string) => never

/** The arguments of the only part of an operation. */
function partOf({ f, value }: Op, fail: Fail): readonly Json[] {
  const parts: readonly Json[] = Array.isArray(value) ? value : []
  if (parts.length > 1) fail(noTransactions)
  const [part] = parts
  if (Array.isArray(part) && plainName(String(part[0])) === f) return part.slice(1)
  return fail(`the value of a ${f} should be ${f === 'send' ? '[[:send key value]]' : '[[:poll]]'}`)
}

/** Returns the value that was sent. */
function readSend(event: Draft, op: Op, invocation: Op, fail: Fail): Json {
  const [key, value = null] = partOf(invocation, fail)
  event.key = nameOf(key, fail)
  if (op.type === 'invoke') event.value = value
  if (op.type !== 'ok') return value
  const [answeredKey, answer = null] = partOf(op, fail)
  const [offset = null, answeredValue]: readonly Json[] =
    Array.isArray(answer) && answer.length === 2 ? answer : [null, answer]
  if (answeredKey !== key || JSON.stringify(answeredValue) !== JSON.stringify(value)) {
    fail('this send has another key or value than its invocation')
  }
  if (offset !== null) event.output = { value: offset }
  return value
}

function readPoll(event: Draft, op: Op, { consumer, from }: { consumer: Consumer; from: Starts }, fail: Fail): void {
  if (op.type === 'invoke') {
    partOf(op, fail)
    event.value = from
    return
  }
  const [result = null] = op.type === 'ok' || Array.isArray(op.value) ? partOf(op, fail) : []
  if (result !== null && !isFields(result)) fail('a poll should return {key [[offset value] …]}')
  // A poll that failed after its response, for example while it committed its offsets, has still seen these entries.
  if (result !== null) Object.assign(event, { type: 'ok', output: { value: result } })
  // An empty poll returns {}, so the result of this one was not recorded.
  else if (op.type === 'ok') event.type = 'fail'
  for (const [key, pairs] of Object.entries(result ?? {})) {
    if (!Array.isArray(pairs) || pairs.length === 0) continue
    // The model refuses malformed pairs.
    const offsets = pairs.map(offsetOf)
    const before = consumer.get(key) ?? anywhere
    const start = startBefore(
      before,
      offsets.reduce((a, b) => Math.min(a, b)),
    )
    const next = 1 + offsets.reduce((a, b) => Math.max(a, b))
    // Such a poll names no keys, and its consumer may have an assignment that was not recorded.
    from[key] = start
    // After a poll that failed or went back, some clients continue after its entries, and others where they were.
    const mayStay = op.type !== 'ok' || next < (start ?? 0)
    consumer.set(
      key,
      mayStay ? { ...before, offsets: [...new Set([...before.offsets, next])] } : { offsets: [next], isOpen: false },
    )
  }
  // The consumer may have advanced past entries that were not recorded, but it cannot have gone back.
  if (result === null) for (const [key, start] of consumer) consumer.set(key, { ...start, isOpen: true })
}

/** If a poll returns nothing, its highest possible start claims the least. */
function startsOf(consumer: Consumer): Starts {
  return Object.fromEntries(
    Array.from(consumer, ([key, { offsets, isOpen }]) => [key, isOpen ? null : Math.max(...offsets)]),
  )
}

/**
 * The start that best fits a poll whose lowest offset is `first`. If the poll breaks a rule with this start, it breaks
 * one with each possible start.
 */
function startBefore({ offsets, isOpen }: Start, first: number): number | null {
  const fitting = offsets.filter((offset) => offset <= first)
  if (fitting.length === 0) return Math.min(...offsets)
  return isOpen ? null : Math.max(...fitting)
}

function offsetOf(pair: Json): number {
  return Array.isArray(pair) && Number.isSafeInteger(pair[0]) ? pair[0] : -1
}

/** A key that stays assigned keeps its position. A new one starts at its committed offset, which is not recorded. */
function assigned(before: Consumer, op: Op, invocation: Op, rewinds: KafkaContext['rewinds'], fail: Fail): Consumer {
  const keys = invocation.value ?? []
  if (!Array.isArray(keys)) return fail('the value of an assign should be a list of keys')
  const isRewind = rewinds === undefined || rewinds.has(invocation.at) || rewinds.has(op.at)
  if (op.type !== 'ok') return new Map(Array.from(before.keys(), (key) => [key, anywhere]))
  const startOf = (key: string) =>
    isRewind ? (rewinds === undefined ? anywhere : beginning) : (before.get(key) ?? anywhere)
  return new Map(keys.map((key: Json) => nameOf(key, fail)).map((key) => [key, startOf(key)]))
}

function nameOf(key: Json | undefined, fail: Fail): string {
  return typeof key === 'string' || typeof key === 'number' ? String(key) : fail('a key should be a number or a string')
}
