/**
 * Reads the histories of all other tools: Jepsen, Knossos, Elle, Maelstrom, Porcupine, and programs of the users' own.
 * A history consists of events (`invoke`, `ok`, `fail`, `info`) or of whole operations with the times of their call and
 * return. `records.ts` and `csv.ts` read the fields, `roles.ts` finds out what each field is,
 * `meaning.ts` what the values mean.
 */

import { isFields, type Json } from '../../base/data/json.ts'
import type { History, ReadOptions } from '../../base/history/history.ts'
import { isStoreName } from '../../models/index.ts'
import { isStoreFunction, isTxnFunction, remembered, takesNothing, withPlainNames } from '../events/functions.ts'
import { normalized } from '../events/normalize.ts'
import { type Draft, expandDrains, inOrder, ofLog, type Timed } from '../events/order.ts'
import { saysNothing } from '../events/unchecked.ts'
import { FormatError, type Text } from '../text/text.ts'
import type { Op } from './answers.ts'
import { assumptionsOf, assumptionsOfFields } from './assumptions.ts'
import { takeConditionFields } from './condition-fields.ts'
import { readTable } from './csv.ts'
import { Fields, isCount, isNothing } from './fields.ts'
import { isKafka, kafkaEvents, kafkaRecords, rewindsIn } from './kafka.ts'
import { hasList, isPoll } from './logs.ts'
import { isTransaction, meaningOf } from './meaning.ts'
import { addRecordedFields, readAsRecorded } from './own-model.ts'
import { pairedByIds, type Step } from './paired-ids.ts'
import { type Notation, type RawRecord, type Records, readRecords, twoTests } from './records.ts'
import { eventTypeIn, isId, isSkipped, outcomeIn, rolesOf } from './roles.ts'
import { refuseSharedIds, sharedTimes, withSharedTimes } from './split-transactions.ts'
import { mayMeanAbsent } from './statuses.ts'
import { hasParts } from './transactions.ts'
import { addAllAnswers, mayBeResponse } from './unchecked-fields.ts'
import { refuseUnknownFields } from './unknown-fields.ts'
import { isFinalMark, workloadHistory, workloadRecords } from './workloads.ts'

export function readRecorded(text: Text, notation: Notation | 'csv', options: ReadOptions = {}): History {
  if (!options.keepsAllFields) return readByRoles(text, notation, options)
  const others = { ...options, keepsAllFields: false }
  const skipping = { isSkipped: (name: string) => isSkipped(name, options), isId: () => false, keepsRequests: true }
  const whole = () => (notation === 'csv' ? readTable(text, options) : readRecords(text, notation, skipping))
  try {
    return readByRoles(text, notation, others, whole)
  } catch (error) {
    if (!(error instanceof FormatError) || error.problem === twoTests) throw error
    return readAsRecorded(whole(), others)
  }
}

/** `whole` reads the same records with all their fields, if the events need these. */
function readByRoles(text: Text, notation: Notation | 'csv', options: ReadOptions, whole?: () => Records): History {
  const { ops, taken, unchecked, hasClients, isLog, isFirstExample, kafka, finals, notes, fail } = opsIn(
    text,
    notation,
    options,
    whole === undefined,
  )
  const ofWorkload = workloadHistory(ops, options, { unchecked, finals, isLog, notes, fail })
  if (ofWorkload !== undefined) return { ...ofWorkload, notes: [...notes, ...unchecked.notes()] }
  if (kafka !== undefined) {
    if (!isLog)
      fail('a history of Kafka should consist of events with a :type, as Jepsen records them', ops[0]?.at ?? 0)
    const { events, times } = kafkaEvents(ops, { ...kafka, notes, fail })
    addAllAnswers(ops, unchecked)
    notes.push(...unchecked.notes())
    return { model: 'log', initial: null, events: ofLog(events, times, notes), notes }
  }
  const times = isLog ? ops.map(({ time }) => time) : []
  const { events: drafts, conditions, ...facts } = meaningOf(ops, options, { taken, unchecked, isLog, notes, fail })
  notes.push(...(whole === undefined ? unchecked.notes() : addRecordedFields(drafts, ops, whole, options)))
  const events = isLog ? ofLog(drafts, times, notes) : inOrder(pairsIn(ops, drafts, fail))
  if (ops[0]?.client !== undefined) {
    for (const [place, event] of drafts.entries()) event.client = ops[place]?.client ?? event.process
  }
  // Operations without a client may come from any number of clients. Transactions and logs have their own rules.
  if (!hasClients && !isLog && facts.model !== 'transactions' && facts.model !== 'log') {
    for (const event of drafts) if (event.type === 'invoke') event.isPipelined = true
  }
  const part = isLog || options.separateOperations ? undefined : withSharedTimes(events)
  if (part !== undefined) fail(sharedTimes, ops[drafts.indexOf(part)]?.at ?? 0)
  expandDrains(events) // Refuses a drain that makes the history undecidable.
  if (notation === 'csv' && isStoreName(facts.model)) refuseEmptyKeys(ops, fail)
  notes.push(...assumptionsOf(facts.model, drafts, options))
  const normal = normalized(events, notes)
  for (const [event, condition] of conditions) {
    event.value = event.value === undefined ? condition : { value: event.value, ...condition }
  }
  return { ...facts, initial: isFirstExample ? 0 : facts.initial, events: normal, notes }
}

/** The records take a third of the memory of a long history. They are freed when this returns. */
function opsIn(text: Text, notation: Notation | 'csv', options: ReadOptions, readsConditions: boolean) {
  const skipping = {
    isSkipped: (name: string) => isSkipped(name, options) && !isFinalMark(name, options),
    isId: (name: string) => isId(name, options),
  }
  const all = workloadRecords(
    notation === 'csv' ? readTable(text, options) : readRecords(text, notation, skipping),
    options,
  )
  const read = isKafka(all) ? kafkaRecords(all) : all
  const kafka = read === all ? undefined : { rewinds: notation === 'lines' ? undefined : rewindsIn(read.records) }
  const roles = rolesOf(read, options)
  const isOfOther = kafka !== undefined || (options.workload ?? 'detect') !== 'detect'
  const { found = roles, taken } = readsConditions && !isOfOther ? takeConditionFields(read, roles, options) : {}
  refuseUnknownFields(read, found.roles, found.unknown)
  const fields = new Fields(read, found)
  const isLog = fields.has('type') || read.records.length === 0 || areUntimedTransactions(fields)
  const ops = isLog ? eventsIn(fields, read.ids) : operationsIn(fields, taken?.byOffset)
  if (isLog && fields.has('index')) refuseSecondTest(ops, read.fail)
  if (!options.separateOperations) refuseSharedIds(read, ops, fields.has('client'))
  // The register of Porcupine's first example, where `op` is true for a read, begins with 0.
  const isFirstExample = read.records.some((record) => typeof fields.value(record, 'f') === 'boolean')
  const notes = [
    ...read.notes,
    ...fields.notes,
    ...assumptionsOfFields({ read, roles: found.roles, fields, ops, isLog }),
  ]
  for (const name of read.skipped) if (mayBeResponse(name, options)) fields.unchecked.add(name.trim())
  return {
    ops,
    taken,
    unchecked: fields.unchecked,
    hasClients: fields.has('client'),
    isLog,
    isFirstExample,
    kafka,
    finals: all.finals,
    notes,
    fail: read.fail,
  }
}

/**
 * Where the histories of two tests were joined, the index goes back for a process that has been active, to a range that
 * is already used. The joined files of single clients or keys have other processes, or other indexes.
 */
function refuseSecondTest(ops: readonly Op[], fail: Records['fail']): void {
  const restart = ops.findIndex(({ index }, place) => index < (ops[place - 1]?.index ?? 0))
  const [first, second] = [ops.slice(0, Math.max(restart, 0)), ops[restart]]
  if (second?.type !== 'invoke' || !first.some(({ index }) => index === second.index)) return
  if (first.some(({ process, index }) => process === second.process && index > second.index)) fail(twoTests, second.at)
}

/** A spreadsheet saves merged cells as empty ones, apart from the first. They are not a register without a name. */
function refuseEmptyKeys(ops: readonly Op[], fail: Records['fail']): void {
  const empty = ops.find(({ type, f, key }) => type === 'invoke' && key === null && isStoreFunction(f))
  if (empty === undefined || ops.every(({ key }) => key === null)) return
  fail('this row has no key, unlike other rows; fill in each cell, also where cells were merged', empty.at)
}

/** Transactions without times are read as a log of their completions. */
function areUntimedTransactions(fields: Fields): boolean {
  const isTimed = (['begin', 'end', 'duration'] as const).some((role) => fields.has(role))
  return !isTimed && fields.records.every((record) => hasParts(fields.value(record, 'value')))
}

function eventsIn(fields: Fields, ids: Records['ids']): readonly Op[] {
  const toTime = fields.clock(['time'])
  const typeOf = remembered(eventTypeIn)
  const functions = new Map<number, string>()
  const arguments_ = new Map<number, Json | undefined>()
  const typeIn = (record: RawRecord) =>
    fields.has('type') ? (typeOf(fields.value(record, 'type')) ?? fields.missing(record, 'type')) : 'ok'
  const stepOf = (record: RawRecord): Step => ({ at: record.at, type: typeIn(record), process: fields.process(record) })
  const steps = ids.size === 0 ? [] : pairedByIds(fields.records.map(stepOf), ids)
  return fields.records.map((record, place): Op => {
    const named = typeIn(record)
    const { process = fields.process(record), client } = steps[place] ?? {}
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
    const given = type === 'invoke' ? argumentOf(fields, record, f) : (fields.value(record, 'answer') ?? value)
    if (type === 'invoke') arguments_.set(process, given)
    if (type === 'ok') addRivals(fields, record, f, [given, arguments_.get(process)])
    const op: Op = {
      at: record.at,
      index,
      type,
      process,
      time: toTime(record, 'time'),
      f,
      key: fields.value(record, 'key') ?? null,
      value:
        (type === 'ok' ? orPosition(given, { fields, record, f, argument: arguments_.get(process) }) : given) ?? null,
      answer,
      error: isError ? value.slice(1) : fields.error(record),
    }
    const isValueApart = type === 'ok' && given !== value && Array.isArray(value)
    if (client === undefined && !isValueApart) return op
    return { ...op, ...(client !== undefined && { client }), ...(isValueApart && { isValueApart }) }
  })
}

/** Reports the further values of a completion that are neither its response nor its argument, nor a part of these. */
function addRivals(fields: Fields, record: RawRecord, f: string, used: readonly (Json | undefined)[]): void {
  for (const role of rivalRoles) {
    const value = fields.value(record, role)
    // Programs in Go also write the fields that they do not use, as 0.
    if (value === used[0] || value === 0 || saysNothing(value)) continue
    const parts = [...used, ...used.flatMap((each) => (isFields(each) ? Object.values(each) : (each ?? [])))]
    if (!parts.some((each) => saysNothing(value, each))) fields.unchecked.addRole(role, f)
  }
}

const rivalRoles = ['value', 'from', 'to'] as const

function typeOfFailed({ fields }: RawRecord, f: string, value: Json | undefined): Op['type'] {
  // A drain that failed after some items has removed them.
  if (f === 'drain' && Array.isArray(value)) return 'info'
  // `write.ts` marks a compare-and-set that was executed, but found another value.
  return f === 'cas' && fields.swapped === false ? 'ok' : 'fail'
}

const noAnswer = {}

/** Returns two events for each operation, one if it never returned. */
function operationsIn(fields: Fields, taken?: ReadonlyMap<number, Json>): readonly Op[] {
  const { records, fail } = fields
  const [first] = records
  if (first !== undefined && !fields.has('begin')) fields.missing(first, 'begin')
  if (first !== undefined && !fields.has('end') && !fields.has('duration')) {
    fail('no operation says when it ended; pass --fields end=NAME, or --fields end=+NAME for a duration', first.at)
  }
  const toTime = fields.clock(['begin', 'end', 'duration'])
  // Programs often leave out empty values, but hardly those of all reads.
  const reads = records.filter((record) => fields.function(record) === 'read')
  const answerOf = (record: RawRecord) => [
    ...[fields.value(record, 'value'), fields.value(record, 'answer'), taken?.get(record.at)],
    ...Object.values(fields.answer(record)),
  ]
  if (reads[0] !== undefined && !reads.some((read) => answerOf(read).some((each) => each !== undefined))) {
    fail('no read says what it returned; pass --fields answer=NAME', reads[0].at)
  }
  // If responses are recorded apart from requests, the nil of a read in a request is only a placeholder.
  const hasResponses = records.some((record) => hasParts(fields.value(record, 'answer')))
  // Unlike the poll of a queue, that of a log has an argument.
  const hasEntries = records.some((each) => isPoll(fields.function(each)) && hasList(fields.value(each, 'answer')))
  return records.flatMap((record): readonly Op[] => {
    const { at } = record
    const time = toTime(record, 'begin') ?? fields.missing(record, 'begin')
    const length = toTime(record, 'duration')
    const end = fields.has('end') || length === undefined ? toTime(record, 'end') : time + length
    const f = fields.function(record)
    const argument = argumentOf(fields, record, f)
    // Records often use one field for the value that a write stores and the value that a read returns.
    const isTxn = isTxnFunction(f) || isTransaction(argument)
    const hasNoArgument = takesNothing(f) && !isTxn && !(hasEntries && isPoll(f))
    const invocation: Op = {
      at,
      index: 0,
      type: 'invoke',
      process: fields.process(record),
      time,
      f,
      key: fields.value(record, 'key') ?? null,
      value: hasNoArgument ? null : (argument ?? null),
      answer: noAnswer,
      error: undefined,
    }
    const answer = fields.answer(record)
    const given = fields.has('replaces') ? versionedAnswer(fields, record, f) : fields.value(record, 'answer')
    const isAnswered = fields.has('replaces') ? given !== undefined : end !== undefined || !isNothing(given)
    const type = outcomeIn(answer.outcome) ?? (isAnswered ? 'ok' : 'info')
    if (type === 'info' && (f === 'read' || f === 'delete') && mayMeanAbsent(fields.error(record))) {
      fields.unchecked.addRole('error', f)
    }
    if (type === 'info' || type === 'invoke') return [invocation]
    const seen = given === undefined && (takesNothing(f) || (isTxn && !hasResponses)) ? argument : given
    // Programs in Go also write the value that a read does not use, as 0.
    const isUnused = isNothing(argument) || (argument === 0 && !isNothing(seen))
    if (f === 'read' && !isUnused && JSON.stringify(argument) !== JSON.stringify(seen)) {
      const texts = [argument, seen].map((each) => JSON.stringify(each))
      fail(`a read has the value ${texts[0]} and the response ${texts[1]}; remove the one that it did not return`, at)
    }
    if (type === 'ok' && (hasNoArgument || f === 'get')) addRivals(fields, record, f, [seen])
    const value = (type === 'ok' ? orPosition(seen, { fields, record, f, argument }) : seen) ?? null
    return [invocation, { ...invocation, type, time: end, value, answer, error: fields.error(record) }]
  })
}

interface Completed {
  readonly fields: Fields
  readonly record: RawRecord
  readonly f: string
  readonly argument: Json | undefined
}

/** The response of a write to a log is its position, which may have its own field. */
function orPosition(response: Json | undefined, { fields, record, f, argument }: Completed): Json | undefined {
  const position = fields.value(record, 'position') ?? null
  if (position === null || isPoll(f)) return response
  const isPlain = isNothing(response) || response === true || outcomeIn(response) === 'ok'
  if (isPlain || response === argument || response === position) return position
  const both = `the position ${JSON.stringify(position)} and the response ${JSON.stringify(response)}`
  return fields.fail(`this write has ${both}; pass --ignore-field NAME for the one that is not its position`, record.at)
}

function argumentOf(fields: Fields, record: RawRecord, f: string): Json | undefined {
  const value = fields.value(record, 'value')
  const [from, to] = [fields.value(record, 'from'), fields.value(record, 'to')]
  // The labs of MIT 6.5840 since 2025 (models/versioned-kv.ts).
  if (f === 'get') return undefined
  if (f === 'put') return { value: value ?? '', version: fields.value(record, 'replaces') ?? 0 }
  if (f === 'transfer' && from !== undefined && to !== undefined) return { from, to, amount: value ?? null }
  if (f === 'cas' && from !== undefined) return [from, to ?? value ?? null]
  const argument = f === 'write' || isPoll(f) ? (value ?? from) : value
  if (argument === undefined && /^(?:write|cas)$/.test(f)) return fields.fail(`the ${f} has no value`, record.at)
  if (f === 'append' && isNothing(value)) {
    return fields.fail('an append has no value; if its op 2 is a delete, write "delete" instead of 2', record.at)
  }
  // Programs in Go also write the fields that a request does not use, with empty values.
  const isUnread = [from, to].some((each) => !isNothing(each) && each !== 0 && each !== argument)
  const advice = 'pass --ignore-field NAME if one of them does not matter'
  return isUnread
    ? fields.fail(`only a compare-and-set has two values, but this is a ${f}; ${advice}`, record.at)
    : argument
}

/** The answer in the labs of MIT 6.5840; `undefined` if the operation may or may not have taken effect. */
function versionedAnswer(fields: Fields, record: RawRecord, f: string): Json | undefined {
  const given = fields.value(record, 'answer')
  if (!isFields(given)) return void (isNothing(given) || fields.unchecked.add(undefined, f))
  const { value = '', version = 0, err = 'OK', ...others } = withPlainNames(given)
  fields.unchecked.addResponse(others, f, undefined)
  const errors = f === 'get' ? ['OK', 'ErrNoKey'] : ['OK', 'ErrVersion', 'ErrNoKey', 'ErrMaybe']
  if (!errors.includes(String(err))) return void fields.unchecked.add('err', f)
  if (f === 'get') {
    if (err === 'ErrNoKey' && version !== 0) fields.unchecked.add('err', f)
    return { value, version }
  }
  if (value !== '') fields.unchecked.add('value', f)
  if (version !== 0) fields.unchecked.add('version', f)
  return { error: err }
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
