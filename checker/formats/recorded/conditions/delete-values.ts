/**
 * The record of a whole delete may have a value. That can be its response, an argument, or an unused field of Go. It
 * counts as the response if it has the form of one. If a write could have stored it, both readings are checked.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { plainName } from '../../events/functions.ts'
import { functionIn, isCondition, kindOf } from '../names/conditions.ts'
import { statedAs } from '../names/entries.ts'
import { flagIn, statusIn } from '../names/statuses.ts'
import type { Op, Reading } from '../ops/op.ts'

/** Moves such responses to their completions, and reports all other values of deletes as not checked. */
export function withDeleteResponses(ops: readonly Op[], reading: Reading): readonly Op[] {
  const { columns, unchecked } = reading
  const functionOf = (name: string) => functionIn(name)?.[0]
  const hasValue = ({ type, f, value, key }: Op) =>
    type === 'invoke' && value !== null && functionOf(f) === 'delete' && value !== '' && value !== key
  if (!ops.some(hasValue) || ops.some(({ f }) => functionOf(f) === undefined)) return ops
  const writes = ops.filter(({ type, f }) => type === 'invoke' && !/^(?:read|delete)$/.test(functionOf(f) ?? ''))
  // The value of a delete from a set is its element.
  if (writes.length === 0) return ops
  const formOf = (value: Json) => (typeof value === 'number' ? 0 : value)
  /** All numbers count as one value. */
  const stored = new Set(writes.flatMap((op) => [op.value].flat().map(formOf)))
  const isOfRequest = columns.answer !== undefined
  const isResponse = (value: Json) => {
    if (isFields(value)) return kindsIn(value).every((kind) => /^(?:found|changed|done|status)$/.test(kind ?? ''))
    if (typeof value !== 'string') return flagIn(value) !== undefined
    return /^(?:true|false)$/.test(value) || /^(?:ok|missing)$/.test(statusIn(value) ?? '')
  }
  // Go writes 0 in each delete.
  const isUnused = ops.every((op) => !hasValue(op) || (op.value === 0 && !statedAs('result', op.name, reading.options)))
  const changed = [...ops]
  ops.forEach((op, place) => {
    const [{ value }, completion] = [op, ops[place + 1]]
    if (!hasValue(op) || completion?.type !== 'ok' || completion.value === value) return
    if (
      !isOfRequest &&
      isResponse(value) &&
      (!stored.has(formOf(value)) || (!isUnused && askAboutDelete(op, reading) !== 'done'))
    ) {
      changed[place] = { ...op, value: null }
      changed[place + 1] = { ...completion, value }
      return
    }
    const isRequest = isFields(value)
      ? kindsIn(value).every((kind) => isCondition(kind) || kind === 'tag')
      : value === 0 && isOfRequest
    if (!isRequest) unchecked.addRole('value', 'delete')
  })
  return changed
}

/** `subject` names the part of the response that may say it. */
export function askAboutDelete({ name, row }: Op, { open, entries }: Reading, subject = 'the result'): string {
  const meaning = open.ask('result', name, row, {
    done: `${subject} of a delete does not say whether it found a value`,
    found: 'it does',
  })
  entries[`result:${name}`] = meaning
  return meaning
}

function kindsIn(fields: object) {
  return Object.keys(fields).map((name) => kindOf(plainName(name)))
}
