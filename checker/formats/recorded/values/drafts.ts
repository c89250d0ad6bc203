/** Converts ops to events whose arguments and outputs have the form that their model expects. */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import { isStoreName } from '../../../models/index.ts'
import { lacksInvocations, noInvocations } from '../../events/completions.ts'
import { isStoreFunction } from '../../events/functions.ts'
import { mayNeedNormalizing } from '../../events/normalize.ts'
import type { Draft } from '../../events/order.ts'
import { isPoll } from '../names/logs.ts'
import { forEachOp, keyText, type Op, type Reading } from '../ops/op.ts'
import type { Fail } from '../table/table.ts'
import { isRepeated } from './answers.ts'
import type { Meaning } from './meaning.ts'
import { defined, type Ended, endingReader } from './outputs.ts'
import { addUnchecked } from './unchecked-fields.ts'

export interface Drafts {
  /** One for each op. */
  readonly drafts: readonly Draft[]
  /** The invocations with a condition. It joins their values once these are normalized. */
  readonly conditions: ReadonlyMap<Draft, Fields>
  /** Whether some output needs `settleEmptyReads` or `normalized`. Each of them is another pass over all events. */
  readonly hasEmptyReads: boolean
  readonly needsNormalizing: boolean
}

export function draftsOf({ ops, model }: Meaning, reading: Reading): Drafts {
  const { table, isLog, options, unchecked, fail } = reading
  const isStore = isStoreName(model)
  const isCompletionsOnly = lacksInvocations(ops)
  if (isCompletionsOnly && isStore) fail(noInvocations, 0)
  const endingOfOp = endingReader(ops, model, reading)
  // Different strings have different names.
  const hasNames = !options.independent && table.every((row) => typeof reading.columns.key?.cells[row] === 'string')
  const nameOf = keyNames(fail)
  const drafts: Draft[] = []
  const conditions = new Map<Draft, Fields>()
  const invocations = new Map<number, Op>()
  const found = { hasEmptyReads: false, needsNormalizing: false }
  let latest: Op | undefined

  function add(op: Op, type: Op['type'], value: Json | undefined, output?: Json): Draft {
    const { index, process, row, error, client = isStore && !isLog ? process : undefined } = op
    // The mapping has given `put` the name that key-value stores use.
    const f = model === 'log' && op.f === 'write' ? 'put' : op.f
    const key = hasNames ? (op.key as string) : op.key === null ? undefined : nameOf(op.key, row)
    const timeUs = op.time / 1000
    const line = table.lineOf(row)
    let event: Draft
    // An object that gets all its fields at once needs the least memory.
    if (key === undefined || client === undefined || (value !== undefined && output !== undefined)) {
      event = { index, timeUs, process, type, f, line }
      if (key !== undefined) event.key = key
      if (client !== undefined) event.client = client
      if (value !== undefined) event.value = value
      if (output !== undefined) event.output = output
    } else if (output !== undefined) event = { index, timeUs, process, type, f, key, output, client, line }
    else if (value !== undefined) event = { index, timeUs, process, type, f, key, value, client, line }
    else event = { index, timeUs, process, type, f, key, client, line }
    if (error !== undefined) event.error = error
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
    if (output !== undefined) {
      found.hasEmptyReads ||= isFields(output) && output.value === ''
      found.needsNormalizing ||= mayNeedNormalizing(output)
    }
    // A whole operation without a response keeps only its invocation.
    if (!isLog && type === 'info' && f === 'read' && op.error !== undefined)
      Object.assign(drafts.at(-1) ?? {}, { error: op.error })
    const event = add(op, type, isArgument ? value : undefined, output)
    if (op.type === 'ok' && !isWhole)
      addUnchecked({ op, event, argument, isTakenApart: isStore && isStoreFunction(f) }, unchecked, options)
  }

  forEachOp(ops, (op) => (op.type === 'invoke' ? begin(op) : complete(op)))
  return { drafts, conditions, ...found }
}

/** Returns a function that names keys. It fails if two different keys have the same name, such as 1 and "1". */
function keyNames(fail: Fail): (key: Json, row: number) => string {
  const keys = new Map<string, Json>()
  return (key, row) => {
    const name = keyText(key)
    const known = keys.get(name)
    if (known === undefined) keys.set(name, key)
    else if (typeof known !== typeof key)
      fail(`the keys ${JSON.stringify(known)} and ${JSON.stringify(key)} have the same name`, row)
    return name
  }
}
