/** Applies the entries `read:empty` and `lock:release`, and the initial value that a file states. */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { KvValue } from '../../../base/history/kv-operations.ts'
import { initialOption, shellWord } from '../../../base/text/shell-word.ts'
import { isModelName } from '../../../models/index.ts'
import { functionOf, plainName } from '../../events/functions.ts'
import { keysOf } from '../../events/numbers.ts'
import type { Draft } from '../../events/order.ts'
import { emptyMeanings, statedAs } from '../names/entries.ts'
import { choicesFor } from '../names/open-items.ts'
import { isIgnored } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { isOfJepsen, type Reading } from '../ops/op.ts'
import type { Table } from '../table/table.ts'

/**
 * Programs in Go read "" for an absent key. It may also be a value if the file stores it, or also has reads of null.
 * Returns the initial value, and makes the reads of an absent key agree with it.
 */
export function settleEmptyReads(events: readonly Draft[], { options, entries, open, table }: Reading): '' | null {
  const hasRead = ({ output }: Draft, value: Json) => isFields(output) && output.value === value
  const valuesOf = ({ value }: Draft) => (value === undefined ? [] : [value].flat())
  const keys = keysOf(events)
  // The last value of a compare-and-set is the one that it stores.
  const storing = new Set(events.flatMap((event, place) => (valuesOf(event).at(-1) === '' ? [keys[place]] : [])))
  const hasNull = events.some((event) => hasRead(event, null))
  const isInitialEmpty = (options.initial ?? table.initial) === ''
  // A file that also has null tells an absent key from a stored "".
  const mayBeAbsent = (place: number) => !hasNull || !storing.has(keys[place])
  const read = events.find((event, place) => hasRead(event, '') && mayBeAbsent(place))
  // If nothing is deleted and no string is stored, "" is compared with the initial value that the user has stated.
  const showsInitial =
    options.initial !== undefined &&
    events.every((event) => event.f !== 'delete' && valuesOf(event).every((each) => typeof each !== 'string'))
  const meaning =
    read !== undefined && !isInitialEmpty && (hasNull || storing.size > 0)
      ? open.ask('read', 'empty', rowOf(read, table), emptyMeanings)
      : (statedAs('read', 'empty', options) ?? (read === undefined || showsInitial ? 'value' : 'absent'))
  entries['read:empty'] = meaning
  if (meaning === 'value') return null
  // If only other strings are written and nothing is deleted, "" can be the initial value.
  const isInitial =
    events.some((event) => valuesOf(event).length > 0) &&
    events.every((event) => event.f !== 'delete' && valuesOf(event).every((each) => typeof each === 'string' && each))
  if (isInitialEmpty && !isInitial) return null
  const [initial, other] = isInitial ? (['', null] as const) : ([null, ''] as const)
  const settled = (value: Json): Json => (Array.isArray(value) ? value.map(settled) : value === other ? initial : value)
  events.forEach((event, place) => {
    if (!mayBeAbsent(place)) return
    if (isFields(event.output) && hasRead(event, other)) event.output = { ...event.output, value: initial }
    if (event.value !== undefined && event.f !== 'append') event.value = settled(event.value)
  })
  return initial
}

/** With fewer pops, a stack that returns its oldest items may simply have a bug. */
const popsOfQueue = 10

/** Some queues call their functions push and pop. */
export function addQueueNames(events: readonly Draft[], { table, open, options, functions }: Reading): void {
  const [push, pop] = ['push', 'pop'].map((f) => [...functions.values()].find((each) => plainName(each.f) === f)?.name)
  const pops = events.filter(({ type, f }) => type === 'ok' && plainName(f) === 'pop')
  if (push === undefined || pops[0] === undefined || pops.length < popsOfQueue || statedAs('f', push, options)) return
  const choice = (adds: string, takes: string, text: string) => ({
    entries: { [`f:${push}`]: adds, [`f:${pop}`]: takes },
    text,
  })
  const choices = [choice('push', 'pop', 'it is a stack'), choice('enqueue', 'dequeue', 'it is a queue')]
  open.add({ subject: `f:${push}`, row: rowOf(pops[0], table), choices, hasUsualChoice: true })
}

/** A version that never changes may be that of the protocol. */
export function addConstantCounts(events: readonly Draft[], { table, open, options }: Reading): void {
  for (const name of ['version', 'revision']) {
    const first = isConstant(events, name) && events.find(({ output }) => isFields(output) && name in output)
    if (!first || statedAs('field', name, options) || options.fields?.[name]) continue
    const subject = `field:${name}`
    const choices = choicesFor(subject, { version: 'it counts the changes of a key', unused: 'it does not' })
    open.add({ subject, row: rowOf(first, table), choices, hasUsualChoice: true })
  }
}

/** Whether several outputs have this field, all with the same value. */
export function isConstant(events: readonly Draft[], name: string): boolean {
  const shown: Json[] = []
  const differs = events.some(
    ({ output }) => isFields(output) && name in output && shown.push(output[name] ?? null) && shown.at(-1) !== shown[0],
  )
  return shown.length > 2 && !differs
}

/** The owner of a lock is the value of an operation, or else its `client`. In Jepsen's histories, any client may release it. */
export function settleOwners(events: readonly Draft[], reading: Reading): void {
  const { options, entries, open } = reading
  const unowned = events.filter(({ type, value }) => type === 'invoke' && value === undefined)
  if (unowned.length === 0) return
  const hasClients = unowned.every(({ client }) => client !== undefined)
  const stranger = isOfJepsen(reading) && !hasClients ? undefined : releaseByStranger(unowned)
  const meaning =
    stranger === undefined
      ? (statedAs('lock', 'release', options) ?? (hasClients ? 'holder' : 'anyone'))
      : open.ask('lock', 'release', rowOf(stranger, reading.table), {
          anyone: 'any client may release a lock',
          holder: 'only the client that acquired it may',
        })
  entries['lock:release'] = meaning
  for (const event of unowned) {
    if (meaning === 'holder') event.client ??= event.process
    else if (event.client !== undefined) event.value = true // An unknown owner.
  }
}

function rowOf({ line }: Draft, table: Table): number {
  return table.find((row) => table.lineOf(row) === line) ?? 0
}

/** The first release that follows no acquire by its client. */
function releaseByStranger(invocations: readonly Draft[]): Draft | undefined {
  const holders = new Set<string>()
  return invocations.find(({ f, key, process, client = process }) => {
    if (functionOf(['acquire'], f) !== 'acquire') return !holders.delete(`${client} ${key}`)
    holders.add(`${client} ${key}`)
    return false
  })
}

/** The initial value beside the list of operations. Fails if the model cannot begin with it. */
export function initialIn(events: readonly Draft[], model: string, reading: Reading): KvValue | undefined {
  const { table, options, fail } = reading
  const { initial: given = null, initialName } = table
  if (options.initial !== undefined) return undefined
  if (table.initial === undefined && model === 'cas-register') refuseUnknownInitial(events, reading)
  if (given === null) return undefined
  const isByKey = isFields(given) && events.some(({ key = '' }) => Object.hasOwn(given, key))
  const [initial = null, ...others] = isByKey ? new Set(keysOf(events).map((key = '') => given[key] ?? null)) : [given]
  const isScalar = others.length === 0 && (initial === null || typeof initial !== 'object')
  if (isScalar && (isModelName(model) || initial === null)) return initial
  const text = JSON.stringify(initial)
  if (model === 'bank' || text === '[]' || text === '{}' || (isScalar && !initial && /counter|mutex/.test(model)))
    return undefined
  const advice =
    isScalar && /^(?:transactions|conditional-kv|counter)$/.test(model)
      ? `pass ${initialOption(initial)}`
      : 'record it as operations before all others'
  return fail(`the file states an initial state; ${advice}, or pass --ignore-field ${initialName} to begin empty`, 0)
}

/** A field such as `initialPresets` has no known form. It matters if a read returns a value that nothing wrote. */
function refuseUnknownInitial(events: readonly Draft[], { table, options, fail }: Reading): void {
  const name = [...table.skipped].find((each) => /^init/i.test(each) && !isIgnored(plainName(each), options))
  if (name === undefined) return
  const written = new Set<Json | undefined>(events.flatMap(({ value = [] }) => value))
  for (const { output } of events) {
    if (!isFields(output) || isNothing(output.value) || written.has(output.value)) continue
    const advice = `pass ${initialOption(output.value)} if keys begin with that value, or --ignore-field ${shellWord(name)} if they begin absent`
    fail(`nothing writes ${JSON.stringify(output.value)}, and ${JSON.stringify(name)} is not understood; ${advice}`, 0)
  }
}
