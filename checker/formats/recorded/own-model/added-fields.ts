/**
 * The user's own model receives every recorded field. If the built-in roles explain the whole history, it gets the forms
 * of the built-in models, such as `read` for `get`. This file adds what these forms lack.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import type { Draft } from '../../events/order.ts'
import { FormatError } from '../../text/text.ts'
import type { Op } from '../ops/op.ts'
import type { Table } from '../table/table.ts'
import { isRepeated } from '../values/answers.ts'
import { type Layout, layoutOf } from './layout.ts'

/** Adds to each event the fields of its record that it lacks, and returns notes. There is one event for each op. */
export function addRecordedFields(
  events: readonly Draft[],
  ops: readonly Op[],
  read: () => Table,
  options: ReadOptions,
): readonly string[] {
  try {
    addFields(events, ops, layoutOf(read(), options))
    return []
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    return [
      `the model receives only functions, keys, values and responses, since another field is damaged: ${error.message}`,
    ]
  }
}

function addFields(events: readonly Draft[], ops: readonly Op[], { columns, partsOf }: Layout): void {
  const invocations = new Map<number, Draft>()
  events.forEach((event, place) => {
    const op = ops[place]
    if (op === undefined) return
    const { request, response, others } = partsOf(op.row)
    if (event.type === 'invoke') {
      const added = Object.entries({ ...others, ...request }).filter(([name]) => !isBasic(name))
      if (added.length > 0) event.fields = Object.fromEntries(added)
      invocations.set(event.process, event)
    }
    const invocation = invocations.get(event.process)
    if (op.type !== 'ok' || invocation === undefined) return
    const result = droppedResult(op, event, invocation)
    // Built-in models count a delete that returns false as a timeout. This model can judge it.
    if (result === false && event.f === 'delete' && op.answer.done !== false)
      Object.assign(event, { type: 'ok', output: {} })
    if (event.type !== 'ok') {
      if (result !== undefined) invocation.fields = { response: { value: result }, ...invocation.fields }
      return
    }
    const recorded = { ...(columns.type && others), ...(isFields(response) && response) }
    const { output } = event
    const isNew = (name: string) => !(isFields(output) && name in output) && !isBasic(name)
    const lacking = Object.entries(recorded).filter(([name]) => isNew(name))
    if (result !== undefined) lacking.push(['value', result])
    if (lacking.length === 0) return
    // Models may compare or print whole outputs, so these fields are not enumerable. The search tells operations apart
    // by their enumerable fields, so the input has them, too.
    invocation.fields = {
      response: { ...recorded, ...(result !== undefined && { value: result }) },
      ...invocation.fields,
    }
    const hidden = Object.fromEntries(lacking.map(([name, value]) => [name, { value }]))
    if (isFields(output)) event.output = Object.defineProperties({ ...output }, hidden)
  })
}

/** The bare response of a change, such as `true`. The outputs of the built-in models lack it. */
function droppedResult(op: Op, { f, key, type, output }: Draft, invocation: Draft): Json | undefined {
  const isTakenApart = type !== 'ok' || (isFields(output) && !('value' in output))
  if (!isTakenApart || (f !== 'delete' && f !== 'write' && f !== 'append')) return undefined
  const isKeyed = op.key === null && key !== undefined && Array.isArray(op.value)
  const value: Json = isKeyed ? (op.value[1] ?? null) : op.value
  return typeof value === 'object' || isRepeated(value, invocation.value) ? undefined : value
}

const isBasic = (name: string) => name === 'f' || name === 'key' || name === 'value'
