/**
 * The record of a whole delete may have a value. That can be its response, an argument, or an unused field of Go. It
 * counts as the response only if it has the form of one, and no write could have stored it.
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import { plainName } from '../../events/functions.ts'
import { functionIn, isCondition, kindOf } from '../names/conditions.ts'
import { flagIn, statusIn } from '../names/statuses.ts'
import type { Op, Reading } from '../ops/op.ts'

/** Moves such responses to their completions, and reports all other values of deletes as not checked. */
export function withDeleteResponses(ops: readonly Op[], { columns, unchecked }: Reading): readonly Op[] {
  const functionOf = (name: string) => functionIn(name)?.[0]
  const hasValue = ({ type, f, value, key }: Op) =>
    type === 'invoke' && value !== null && functionOf(f) === 'delete' && value !== '' && value !== key
  if (!ops.some(hasValue) || ops.some(({ f }) => functionOf(f) === undefined)) return ops
  const writes = ops.filter(({ type, f }) => type === 'invoke' && !/^(?:read|delete)$/.test(functionOf(f) ?? ''))
  // The value of a delete from a set is its element.
  if (writes.length === 0) return ops
  const written = new Set(writes.flatMap(({ value }) => value))
  const hasNumbers = [...written].some((each) => typeof each === 'number')
  const isOfRequest = columns.answer !== undefined
  const isResponse = (value: Json) => {
    if (isFields(value)) return kindsIn(value).every((kind) => /^(?:found|changed|done|status)$/.test(kind ?? ''))
    if (written.has(value) || (typeof value === 'number' && hasNumbers)) return false
    if (typeof value !== 'string') return flagIn(value) !== undefined
    return /^(?:true|false)$/.test(value) || /^(?:ok|missing)$/.test(statusIn(value) ?? '')
  }
  const changed = [...ops]
  ops.forEach((op, place) => {
    const [{ value }, completion] = [op, ops[place + 1]]
    if (!hasValue(op) || completion?.type !== 'ok' || completion.value === value) return
    if (!isOfRequest && isResponse(value)) {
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

function kindsIn(fields: object) {
  return Object.keys(fields).map((name) => kindOf(plainName(name)))
}
