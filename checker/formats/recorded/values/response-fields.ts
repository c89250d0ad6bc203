/** Accounts for each field inside the responses of a store. Later steps take what they know, and drop the others. */

import { type Fields, isFields, type Json } from '../../../base/data/json.ts'
import { plainName, remembered } from '../../events/functions.ts'
import { openResponseField } from '../mapping/open-fields.ts'
import { kindOf, knownName } from '../names/conditions.ts'
import { answerRoleOf, isSkipped } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { forEachOp, isOfJepsen, listOf, type Op, type Ops, type Reading } from '../ops/op.ts'
import { isOpaque, repeatsKey } from './answers.ts'

/** `ops` have their outcomes. An unknown field is open, unless it can only be a detail of an outcome that is known. */
export function addOpenResponseFields(ops: Ops, names: ReadonlySet<string>, reading: Reading): void {
  const { options, open, unchecked, functions, taken } = reading
  // Without changes, an object such as the balances of a bank may be what a read returns.
  const hasChanges = [...functions.values()].some(({ f }) => f !== 'read')
  const roleOf = remembered((name: string) =>
    isSkipped(plainName(name), options) ? 'unused' : (kindOf(knownName(name, options)) ?? answerRoleOf(name)),
  )
  if ([...names].every((name) => name !== 'Ok' && roleOf(name) !== undefined)) return
  const has = (response: Fields, role: string) =>
    Object.keys(response).some((name) => roleOf(name) === role && !isNothing(response[name]))
  let written: ReadonlySet<Json> | undefined

  /** Without a response, only an error can say more. Beside a status such as 404, a text that nobody wrote is a message. */
  function isDetail({ type, status, answer, row }: Op, response: Fields, value: Json): boolean {
    const hasError = !isNothing(answer.error) || has(response, 'error')
    if (type !== 'ok') return hasError || typeof value !== 'string' || isOfJepsen(reading)
    if (typeof value !== 'string' || /^(?:ok|applied|declined)$/.test(status ?? 'ok')) return false
    written ??= new Set(listOf(ops).flatMap((op) => (op.type === 'invoke' ? op.value : [])))
    return (hasError || has(response, 'status') || taken?.status?.has(row) === true) && !written.has(value)
  }

  function visit(op: Op, response: Json): void {
    if (!isFields(response)) return
    for (const [name, value = null] of Object.entries(response)) {
      if (name === 'Ok') visit(op, value)
      else if (roleOf(name) !== undefined || isNothing(value) || repeatsKey(op, name, value)) continue
      else if (!isDetail(op, response, value)) open.add(openResponseField(name, { value, row: op.row }, reading))
      else if (op.type === 'ok') unchecked.add(name, op.f)
    }
  }

  forEachOp(
    ops.unusual ?? ops,
    (op) => op.type !== 'invoke' && (hasChanges || !isOpaque(op.value)) && visit(op, op.value),
  )
}
