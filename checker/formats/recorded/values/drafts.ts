/** Converts ops to events whose arguments and outputs have the form that their model expects. */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import { isStoreName } from '../../../models/index.ts'
import { isStoreFunction } from '../../events/functions.ts'
import { keysOf } from '../../events/numbers.ts'
import type { Draft } from '../../events/order.ts'
import { statedAs } from '../names/entries.ts'
import { isPoll } from '../names/logs.ts'
import { mayMeanAbsent } from '../names/statuses.ts'
import { forEachOp, type Op, type Reading } from '../ops/op.ts'
import type { Fail } from '../table/table.ts'
import { isRepeated } from './answers.ts'
import type { Meaning } from './meaning.ts'
import { defined, type Ended, endingReader } from './outputs.ts'
import { lacksInvocations, noInvocations } from './transactions.ts'
import { addUnchecked } from './unchecked-fields.ts'

export interface Drafts {
  /** One for each op. */
  readonly drafts: readonly Draft[]
  /** The invocations with a condition. It joins their values once these are normalized. */
  readonly conditions: ReadonlyMap<Draft, Fields>
}

export function draftsOf({ ops, model }: Meaning, reading: Reading): Drafts {
  const { table, isLog, options, unchecked, fail } = reading
  const isStore = isStoreName(model)
  const isCompletionsOnly = lacksInvocations(ops)
  if (isCompletionsOnly && isStore) fail(noInvocations, 0)
  const endingOfOp = endingReader(ops, model, reading)
  const nameOf = keyNames(fail)
  const drafts: Draft[] = []
  const conditions = new Map<Draft, Fields>()
  const invocations = new Map<number, Op>()
  let latest: Op | undefined

  function add(op: Op, type: Op['type'], value: Json | undefined, output?: Json): Draft {
    const { index, process, row, error, client = isStore && !isLog ? process : undefined } = op
    // The mapping has given `put` the name that key-value stores use.
    const f = model === 'log' && op.f === 'write' ? 'put' : op.f
    const key = op.key === null ? undefined : nameOf(op.key, row)
    const timeUs = op.time / 1000
    const line = table.lineOf(row)
    let event: Draft
    // An object that gets all its fields at once needs the least memory.
    if (key === undefined || client === undefined) {
      event = { index, timeUs, process, type, f, line }
      if (key !== undefined) event.key = key
      if (client !== undefined) event.client = client
    } else if (output !== undefined) event = { index, timeUs, process, type, f, key, output, client, line }
    else if (value !== undefined) event = { index, timeUs, process, type, f, key, value, client, line }
    else event = { index, timeUs, process, type, f, key, client, line }
    if (error !== undefined) event.error = error
    if (value !== undefined) event.value = value
    if (output !== undefined) event.output = output
    drafts.push(event)
    return event
  }

  function begin(op: Op): void {
    const { f, value, facts } = op
    latest = op
    if (isLog) invocations.set(op.process, op)
    // A poll from null has an unknown start.
    const hasArgument = (value !== null && f !== 'read') || (model === 'log' && isPoll(f))
    const event = add(op, 'invoke', hasArgument ? value : undefined)
    if (facts !== undefined) conditions.set(event, defined(facts))
    if (isStore && f === 'read' && isFields(value)) unchecked.addResponse(value, f, undefined)
  }

  function complete(op: Op): void {
    const { f, value, row } = op
    const invocation = isLog ? invocations.get(op.process) : latest
    const argument = invocation?.value
    if (op.type === 'ok' && !isCompletionsOnly && invocation === undefined) {
      fail(`the invocation of this ${f} is missing; check the whole history, not an excerpt`, row)
    }
    const isArgument =
      f !== 'read' &&
      value !== null &&
      (isCompletionsOnly || (isStore && (invocation === undefined || isRepeated(value, argument))))
    const { type, output, isWhole }: Ended = op.type === 'ok' ? endingOfOp(op, argument) : { type: op.type }
    if (!isLog && type !== 'info' && op.time < (invocation?.time ?? 0)) {
      fail('the operation has a return before its call; if it never returned, leave out the return', row)
    }
    const event = add(op, type, isArgument ? value : undefined, output)
    if (isStore && type !== 'ok' && (f === 'read' || f === 'delete') && mayMeanAbsent(op.error))
      unchecked.addRole('error', f)
    if (op.type === 'ok' && !isWhole)
      addUnchecked({ op, event, argument, isTakenApart: isStore && isStoreFunction(f) }, unchecked, options)
  }

  forEachOp(ops, (op) => (op.type === 'invoke' ? begin(op) : complete(op)))
  return { drafts, conditions }
}

/**
 * Programs in Go read "" for an absent key. If only other strings are written and nothing is deleted, "" is the initial
 * value. Returns that value, and makes the reads of an absent key agree with it.
 */
export function settleEmptyReads(events: readonly Draft[], { options, entries, notes }: Reading): '' | null {
  const stated = statedAs('read', 'empty', options)
  const hasRead = ({ output }: Draft, value: Json) => isFields(output) && output.value === value
  if (stated === 'value' || !events.some((event) => hasRead(event, ''))) return null
  const valuesOf = ({ value }: Draft) => (value === undefined ? [] : [value].flat())
  const obstacle = events.find(
    (event) => event.f === 'delete' || valuesOf(event).some((value) => typeof value !== 'string' || value === ''),
  )
  const isInitial = obstacle === undefined && events.some((event) => valuesOf(event).length > 0)
  const keys = keysOf(events)
  // The last value of a compare-and-set is the one that it stores.
  const storing = new Set(events.flatMap((event, place) => (valuesOf(event).at(-1) === '' ? [keys[place]] : [])))
  if (!isInitial && stated === undefined) {
    const read = events.find((event, place) => hasRead(event, '') && !storing.has(keys[place]))
    const what = obstacle?.f === 'delete' ? 'a delete' : `the value ${JSON.stringify(obstacle?.value)}`
    const reason = obstacle === undefined ? 'nothing is written' : `line ${obstacle.line} has ${what}`
    if (read !== undefined)
      notes.push(
        `the read of "" in line ${read.line} counted as a value, as ${reason}; pass --fields read:empty=absent if it means an absent key`,
      )
    return null
  }
  const [initial, other] = isInitial ? (['', null] as const) : ([null, ''] as const)
  if (stated === undefined && events.some((event) => hasRead(event, null)))
    notes.push('reads of "" and of null both counted as an absent key; pass --fields read:empty=value if "" is a value')
  for (const [place, event] of events.entries())
    if (isFields(event.output) && hasRead(event, other) && !storing.has(keys[place]))
      event.output = { ...event.output, value: initial }
  entries['read:empty'] = 'absent'
  return initial
}

/** Returns a function that names keys. It fails if two different keys have the same name, such as 1 and "1". */
function keyNames(fail: Fail): (key: Json, row: number) => string {
  const keys = new Map<string, Json>()
  let last: Json = null
  return (key, row) => {
    if (key === last) return String(key)
    last = key
    if (typeof key === 'object' && key !== null) return fail('a key should be a number or a string', row)
    const name = String(key)
    const known = keys.get(name)
    if (known === undefined) keys.set(name, key)
    else if (known !== key) fail(`the keys ${JSON.stringify(known)} and ${JSON.stringify(key)} have the same name`, row)
    return name
  }
}
