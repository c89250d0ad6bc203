/**
 * The record of a whole delete may have a value. That can be its response, an argument, or an unused field of Go. It
 * counts as the response only if it has the form of one, and no write could have stored it.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { plainName } from '../../events/functions.ts'
import { functionIn, isCondition, kindOf } from '../names/conditions.ts'
import { optionFor, statedAs } from '../names/entries.ts'
import { flagIn, statusIn } from '../names/statuses.ts'
import type { Op, Reading } from '../ops/op.ts'

/** Moves such responses to their completions, and reports all other values of deletes as not checked. */
export function withDeleteResponses(ops: readonly Op[], reading: Reading): readonly Op[] {
  const { table, columns, options, notes, unchecked } = reading
  const functionOf = (name: string) => functionIn(name)?.[0]
  const hasValue = ({ type, f, value, key }: Op) =>
    type === 'invoke' && value !== null && functionOf(f) === 'delete' && value !== '' && value !== key
  if (!ops.some(hasValue) || ops.some(({ f }) => functionOf(f) === undefined)) return ops
  const writes = ops.filter(({ type, f }) => type === 'invoke' && !/^(?:read|delete)$/.test(functionOf(f) ?? ''))
  // The value of a delete from a set is its element.
  if (writes.length === 0) return ops
  const formOf = (value: Json) => (typeof value === 'number' ? 0 : value)
  /** The first write of each value. All numbers count as one value. */
  const writers = new Map(writes.toReversed().flatMap((op) => [op.value].flat().map((each) => [formOf(each), op])))
  let note: string | undefined
  const isOfRequest = columns.answer !== undefined
  const isResponse = (value: Json) => {
    if (isFields(value)) return kindsIn(value).every((kind) => /^(?:found|changed|done|status)$/.test(kind ?? ''))
    if (typeof value !== 'string') return flagIn(value) !== undefined
    return /^(?:true|false)$/.test(value) || /^(?:ok|missing)$/.test(statusIn(value) ?? '')
  }
  const changed = [...ops]
  ops.forEach((op, place) => {
    const [{ value }, completion] = [op, ops[place + 1]]
    if (!hasValue(op) || completion?.type !== 'ok' || completion.value === value) return
    if (!isOfRequest && isResponse(value)) {
      const writer =
        (statedAs('result', op.name, options) ?? 'done') === 'done' ? writers.get(formOf(value)) : undefined
      if (writer === undefined) {
        changed[place] = { ...op, value: null }
        changed[place + 1] = { ...completion, value }
        return
      }
      reading.entries[`result:${op.name}`] = 'done'
      note ??=
        `the value of a delete did not count as its response, as line ${table.lineOf(writer.row)} writes such a value; ` +
        `pass ${optionFor({ [`result:${op.name}`]: 'found' })} if it says whether the delete found one`
    }
    const isRequest = isFields(value)
      ? kindsIn(value).every((kind) => isCondition(kind) || kind === 'tag')
      : value === 0 && isOfRequest
    if (!isRequest) unchecked.addRole('value', 'delete')
  })
  if (note !== undefined) notes.push(note)
  return changed
}

function kindsIn(fields: object) {
  return Object.keys(fields).map((name) => kindOf(plainName(name)))
}
