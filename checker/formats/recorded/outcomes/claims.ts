/** What each field of a response says by itself about the outcome of its operation. `meanings.ts` weighs these claims. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { functionOf, plainName, remembered, takesNothing } from '../../events/functions.ts'
import { errorPattern } from '../../events/left-out.ts'
import { nameIn } from '../mapping/functions.ts'
import { functionIn, kindOf, knownName } from '../names/conditions.ts'
import { answerRoleOf, isIgnored } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import { codeIn, errorIn, flagIn, isError, type Status, statusIn, unknownOutcome } from '../names/statuses.ts'
import type { Op, Reading } from '../ops/op.ts'

export interface Claim {
  /** A `result` is a word in the place of a value. */
  readonly source: 'error' | 'status' | 'result' | 'flag'
  /** Its name in an entry of the mapping: `404`, `key not found`, or `ok:false` for a flag. */
  readonly word: string
  /** The word without the key and the ids that an error quotes, such as `key * not found`. */
  readonly pattern: string
  /**
   * - `not-ok` is about the request, as `ok` is. A request can succeed, and report that its change was `unapplied`.
   * - `not-found` is a false flag. Unlike `missing`, it also appears beside errors, as Go writes all fields.
   * - `error` and `unknown` are an error and a status without a known meaning.
   * - `unwritten` is a returned word that nobody wrote.
   */
  readonly says: Status | 'not-ok' | 'applied' | 'unapplied' | 'found' | 'not-found' | 'error' | 'unknown' | 'unwritten'
}

/** `read` includes each function that can find nothing, such as a dequeue. A `write` does not need its key to exist. */
export type Action = 'read' | 'write' | 'cas' | 'delete' | 'other'

export const actionOf = remembered((name: string): Action => {
  const f = functionIn(name)?.[0] ?? functionOf(['enqueue', 'dequeue', 'push', 'pop'], name)
  if (f === 'cas' || f === 'delete') return f
  return takesNothing(f) ? 'read' : /^(?:write|append|enqueue|push)$/.test(f) ? 'write' : 'other'
})

export const isOkFlag = remembered((name: string) => /^(?:ok|success)$/.test(plainName(name)))

/** Returns a function that lists the claims beside a response. For a store, it also lists those inside. */
export function claimReader({ columns, taken, options, isLog, fail }: Reading, isStore: boolean): (op: Op) => Claim[] {
  const roleOf = remembered((name: string) =>
    isIgnored(plainName(name), options) ? undefined : (kindOf(knownName(name, options)) ?? answerRoleOf(name)),
  )
  function add(claims: Claim[], op: Op, name: string, role: string | undefined, value: Json | undefined): void {
    if (value === undefined || isNothing(value)) return
    if (role === 'headers' && isFields(value))
      for (const inner in value) if (roleOf(inner) === 'status') add(claims, op, inner, 'status', value[inner])
    // Rust wraps a response as {"Ok": …}.
    if (name === 'Ok' && typeof value !== 'boolean') return addAll(claims, op, value)
    if (role === 'status' || role === 'outcome') {
      if (typeof value === 'boolean') return add(claims, op, 'ok', 'done', value)
      if (typeof value === 'object') fail(unknownOutcome(JSON.stringify(value)), op.row)
      claims.push(claimOf('status', wordOf(value), statusIn(value) ?? 'unknown'))
    } else if (role === 'error') {
      if (!isError(value)) return
      const [word, says] = [wordOf(value), meaningOfError(value)]
      claims.unshift({ source: 'error', word, pattern: says === 'error' ? errorPattern(word, op.key) : word, says })
    } else if (role !== undefined && Object.hasOwn(flags, role)) {
      const flag = flagIn(value)
      if (role === 'done' ? flag === undefined : /unknown|failed/.test(role) && typeof value !== 'boolean')
        fail(`${role} should be true or false, not ${JSON.stringify(value)}`, op.row)
      const isOfRequest = role === 'done' && isOkFlag(name)
      const says = flag === undefined ? undefined : flags[isOfRequest ? 'ok' : role]?.[Number(flag)]
      if (says !== undefined) claims.push(claimOf('flag', `${plainName(name)}:${flag}`, says))
    }
  }
  function addAll(claims: Claim[], op: Op, fields: Json | undefined): void {
    if (isFields(fields)) for (const name in fields) add(claims, op, name, roleOf(name), fields[name])
  }
  // A number in an error is an HTTP status only in a file that has statuses or tags.
  const meaningOfError = (error: Json): Claim['says'] =>
    errorIn(error) ?? (taken?.names.size && (codeIn(error) ?? 0) >= 300 ? statusIn(error) : undefined) ?? 'error'
  return (op) => {
    const claims: Claim[] = []
    let role: keyof Op['answer']
    for (role in op.answer) add(claims, op, columns[role]?.name ?? role, role, op.answer[role])
    addAll(claims, op, taken?.fieldsAt(op.row))
    // The completion of an event may repeat an item, which can have any fields.
    if (isStore || (taken !== undefined && !isLog && actionOf(op.f) === 'write')) addAll(claims, op, op.value)
    return claims
  }
}

/** What a flag of each role says if it is false, and if it is true. */
const flags: Readonly<Record<string, readonly (Claim['says'] | undefined)[]>> = {
  ok: ['not-ok', 'ok'],
  done: ['unapplied', 'applied'],
  // A write that overwrites has `created: false`.
  changed: [undefined, 'applied'],
  exists: ['not-found', 'found'],
  found: ['not-found', 'found'],
  unknown: [undefined, 'info'],
  failed: [undefined, 'fail'],
}

export function claimOf(source: Claim['source'], word: string, says: Claim['says']): Claim {
  return { source, word, pattern: word, says }
}

export function isPositive({ says }: Claim): boolean {
  return says === 'ok' || says === 'found' || says === 'applied'
}

/** Names all responses with these claims, such as `reset+200`. */
export function responseName(claims: readonly Claim[]): string {
  return claims.map(({ pattern }) => pattern).join('+') || 'none'
}

export function wordOf(value: Json): string {
  return typeof value === 'object' ? JSON.stringify(value) : nameIn(value)
}

/** The value in a response, which may be an object such as `{ "value": 1, "ok": true }`. */
export function returnedBy({ value }: Op): Json {
  if (!isFields(value)) return value
  for (const name in value)
    if (answerRoleOf(name) === 'value' || (name === 'Ok' && typeof value.Ok !== 'boolean')) return value[name] ?? null
  return null
}
