/** Converts the response of an op to the output that its model expects. */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import { isStoreName } from '../../../models/index.ts'
import { isStoreFunction, plainName, remembered, withPlainNames } from '../../events/functions.ts'
import { isPoll, logPositionIn } from '../names/logs.ts'
import { isIgnored, isSkipped } from '../names/roles.ts'
import { listOf, type Op, type Ops, type Reading } from '../ops/op.ts'
import { type Ending, endingOf, endOf, isOpaque, withResponse } from './answers.ts'
import { repeatingFunctions } from './repeats.ts'
import { withAnyValues } from './transactions.ts'

export interface Ended {
  readonly type: Op['type']
  readonly output?: Json
  /** Set if the output is known to have every fact of the response. */
  readonly isWhole?: true
}

const written: Ended = { type: 'ok', output: {}, isWhole: true }

function isPlainSuccess({ answer, facts }: Op): boolean {
  for (const role in answer) if (role !== 'outcome' || answer.outcome !== 'ok') return false
  return facts === undefined
}

/** Whether a response already has the form that the key-value models expect. */
function isOutputOf(f: string, response: Fields): boolean {
  let count = 0
  for (const _ in response) count++
  if (f === 'write') return count === 0
  return (
    count === 1 && (f === 'read' ? response.value !== undefined : f === 'cas' && typeof response.swapped === 'boolean')
  )
}

/** Returns a function that finds the output of an `ok`, or its true type if the operation did not succeed. */
export function endingReader(ops: Ops, model: string, reading: Reading): (op: Op, argument: Json | undefined) => Ended {
  const { options, isLog } = reading
  const { nilReadsMatchAnything = false, addsReturnSums } = options
  const isStore = isStoreName(model)
  const repeats =
    isStore || model === 'log' ? new Set<string>() : repeatingFunctions(listOf(ops), { ...reading, addsReturnSums })
  const isPart = remembered((name: string) => !(isStore ? isSkipped : isIgnored)(plainName(name), options))
  const partsOf = (value: Fields) =>
    Object.keys(value).every(isPart)
      ? value
      : Object.fromEntries(Object.entries(value).filter(([name]) => isPart(name)))
  const keepsOutputs = isPart('value') && isPart('swapped')
  let row = 0
  const fail = (message: string) => reading.fail(message, row)

  function ofStore(ending: Ending, facts: Op['facts']): Ended {
    if (ending.type !== 'ok') return ending
    const isWildcard = nilReadsMatchAnything && ending.output.value === null
    if (facts !== undefined) return { type: 'ok', output: defined({ ...(!isWildcard && ending.output), ...facts }) }
    // For `conditional-kv`, an empty output of a read would mean an absent key.
    return isWildcard ? { type: model === 'conditional-kv' ? 'fail' : 'ok', output: {} } : ending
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
    const isAcknowledgement = model === 'counter' && f !== 'read' && /^:?ok$/i.test(String(seen))
    if (repeats.has(f) || isAcknowledgement) return { type: 'ok', output: null }
    return { type: isWildcard ? 'fail' : 'ok', output: f === 'read' ? { value: output } : output }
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
    // A compare-and-set that ends with ok has swapped, unless a field of its response says otherwise.
    const answer = f === 'cas' && isLog ? { done: true, ...op.answer } : op.answer
    const seen = isFields(value) ? partsOf(value) : value
    if (isStore && isStoreFunction(f) && !(f === 'read' && isOpaque(seen)))
      return ofStore(endingOf(f, argument, withResponse(answer, seen, fail), fail), op.facts)
    const type = answer.done === false ? 'info' : endOf(answer, fail)
    return type === 'ok' ? ofObject(op, seen) : { type }
  }
}

export function defined(fields: NonNullable<Op['facts']>): Fields {
  const kept: Record<string, Json> = {}
  for (const name in fields) if (fields[name] !== undefined) kept[name] = fields[name]
  return kept
}
