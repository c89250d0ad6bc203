/** Converts the response of an op to the output that its model expects. */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import { isStoreName } from '../../../models/index.ts'
import { eventFor, isStoreFunction, plainName, remembered, withPlainNames } from '../../events/functions.ts'
import { statedAs } from '../names/entries.ts'
import { isPoll, logPositionIn } from '../names/logs.ts'
import { choicesFor } from '../names/open-items.ts'
import { isIgnored, isSkipped } from '../names/roles.ts'
import { listOf, type Op, type Ops, type Reading } from '../ops/op.ts'
import { actionOf, returnedBy } from '../outcomes/claims.ts'
import { isOpaque, outputOf, withResponse } from './answers.ts'
import { repeatingFunctions } from './repeats.ts'
import { withAnyValues } from './transactions.ts'

export interface Ended {
  readonly type: Op['type']
  readonly output?: Json
  /** Set if the output is known to have every fact of the response. */
  readonly isWhole?: true
}

const written: Ended = { type: 'ok', output: {}, isWhole: true }

const sums = { current: 'it returns the new sum', previous: 'it returns the sum before it, as fetch-and-add does' }

function isPlainSuccess({ answer, facts, status = 'ok' }: Op): boolean {
  for (const role in answer) if (role !== 'outcome' || answer.outcome !== 'ok') return false
  return facts === undefined && status === 'ok'
}

/** Whether a response already has the form that the key-value models expect. */
function isOutputOf(f: string, response: Fields): boolean {
  let count = 0
  for (const _ in response) count++
  if (f === 'write') return count === 0
  return count === 1 && f === 'read' && response.value !== undefined
}

/** Returns a function that finds the output of an `ok`, or another type if the model has no output for its status. */
export function endingReader(ops: Ops, model: string, reading: Reading): (op: Op, argument: Json | undefined) => Ended {
  const { options } = reading
  const { nilReadsMatchAnything = false, addsReturnSums } = options
  const isStore = isStoreName(model)
  const repeats =
    isStore || model === 'log' ? new Set<string>() : repeatingFunctions(listOf(ops), { ...reading, addsReturnSums })
  const isPart = remembered((name: string) => !(isStore ? isSkipped : isIgnored)(plainName(name), options))
  const partsOf = (value: Fields) =>
    Object.keys(value).every(isPart)
      ? value
      : Object.fromEntries(Object.entries(value).filter(([name]) => isPart(name)))
  const hasBuiltInWrites = reading.taken !== undefined && [...reading.functions.values()].some(({ f }) => f !== 'read')
  const keepsOutputs = isPart('value')
  let row = 0
  let showsValues: boolean | undefined
  const fail = (message: string) => reading.fail(message, row)

  function ofStore(output: Fields, facts: Op['facts']): Ended {
    const isWildcard = nilReadsMatchAnything && output.value === null
    if (facts !== undefined) return { type: 'ok', output: defined({ ...(!isWildcard && output), ...facts }) }
    // For `conditional-kv`, an empty output of a read would mean an absent key.
    return isWildcard ? { type: model === 'conditional-kv' ? 'fail' : 'ok', output: {} } : { type: 'ok', output }
  }

  function ofObject({ f, value }: Op, seen: Json): Ended {
    // The names in the result of a poll are keys, which must stay as they are.
    if (model === 'log') return { type: 'ok', output: { value: isPoll(f) ? value : logPositionIn(value) } }
    // The names of accounts must stay as they are.
    const output = isFields(seen) && !(f === 'read' && (isStore || model === 'bank')) ? withPlainNames(seen) : seen
    if (model === 'transactions' && nilReadsMatchAnything) return { type: 'ok', output: withAnyValues(output) }
    // A read that matches any value says nothing.
    const isWildcard =
      nilReadsMatchAnything && f === 'read' && seen === null && /^(?:counter|bank|set|list)$/.test(model)
    if (repeats.has(f)) return { type: 'ok', output: null }
    // The user's own model gets `{ value }` whether or not the response had that form already.
    const isWrapped = f !== 'read' || (reading.isForOwnModel && isFields(output) && 'value' in output)
    return { type: isWildcard ? 'fail' : 'ok', output: isWrapped ? output : { value: output } }
  }

  /** An add returns the new sum, or the previous one, as fetch-and-add does. */
  function ofAdd(op: Op, argument: Json | undefined, seen: Json): Ended {
    const { f, name } = op
    const [sum, stated] = [returnedBy(op), statedAs('result', name, options)]
    if (/^:?ok$/i.test(String(seen)) || stated === 'done') return { type: 'ok', output: null }
    if (typeof sum !== 'number' || reading.isForOwnModel) return ofObject(op, seen)
    if (stated === undefined) {
      const subject = `result:${name}`
      if (!repeats.has(f) && !reading.open.all.has(subject))
        reading.open.add({ subject, row, choices: choicesFor(subject, sums), hasUsualChoice: true })
      return ofObject(op, seen)
    }
    reading.entries[`result:${name}`] = stated
    const { value: amount } = eventFor(['add'], {
      index: 0,
      timeUs: 0,
      process: 0,
      type: 'invoke',
      f,
      value: argument ?? null,
    })
    return { type: 'ok', output: stated === 'previous' ? Number((sum + Number(amount)).toFixed(6)) : sum }
  }

  return (op, argument) => {
    const { f, value } = op
    row = op.row
    // Fast path for most operations: a plain read or write whose record says only that it succeeded.
    if (isStore && !nilReadsMatchAnything && isPlainSuccess(op)) {
      if (f === 'read' && !isFields(value)) return { type: 'ok', output: { value }, isWhole: true }
      if (f === 'write' && value === null) return written
      if (isFields(value) && keepsOutputs && isOutputOf(f, value))
        return f === 'write' ? written : { type: 'ok', output: value, isWhole: true }
    }
    const { status = 'ok' } = op
    if (status === 'declined') return { type: 'info' }
    const isEmpty = status === 'missing' && actionOf(f) === 'read' && model !== 'log'
    const isRefusal = f === 'cas' && (status === 'mismatch' || status === 'missing')
    if (status !== 'ok' && status !== 'applied' && !isEmpty && !isRefusal) return { type: 'fail' }
    const seen = isFields(value) ? partsOf(value) : value
    // Programs leave out empty values, but hardly those of all reads.
    if (isStore && f === 'read' && isFields(seen) && Object.keys(seen).length === 0 && !isEmpty) {
      showsValues ??= ops.some((each) => each.f === 'read' && returnedBy(each) !== null)
      if (!showsValues && (op.answer.version ?? op.answer.revision) === undefined)
        fail('its response does not show what it read')
    }
    if (isStore && isStoreFunction(f) && !(f === 'read' && isOpaque(seen) && !hasBuiltInWrites))
      return ofStore(outputOf(op, argument, withResponse(op, seen, reading), reading), op.facts)
    return model === 'counter' && f !== 'read' ? ofAdd(op, argument, seen) : ofObject(op, isEmpty ? null : seen)
  }
}

export function defined(fields: NonNullable<Op['facts']>): Fields {
  const kept: Record<string, Json> = {}
  for (const name in fields) if (fields[name] !== undefined) kept[name] = fields[name]
  return kept
}
