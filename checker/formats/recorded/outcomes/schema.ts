/**
 * What the fields of each function hold in a file. Programs leave out a false flag, or write an unused one in every
 * record, so one record cannot show which fields its function uses.
 */

import type { Json } from '../../../base/data/json.ts'
import { outcomeIn } from '../names/statuses.ts'
import { forEachOp, type Op, type Ops } from '../ops/op.ts'
import { type Action, actionOf, type Claim, responseName, returnedBy } from './claims.ts'

export interface Schema {
  /** Whether some change stores this value. */
  isWritten(value: Json): boolean
  /** Whether a string ends with a written value, as the result of appends does. */
  endsWithWritten(text: string): boolean
  /** Whether a response of this action has a word such as `ok:true`, or `says MEANING`, `nil`, `a code`, `several results` or `a word as its result`. */
  has(action: Action | 'any', trait: string): boolean
  /** Whether a write without a condition has this word, or `whole RESPONSE` (`responseName`). */
  isOfPlainWrite(trait: string): boolean
}

export interface Records {
  claimsOf(op: Op): Claim[]
  isConditional(request: Op): boolean
}

export function schemaOf(ops: Ops, records: Records): Schema {
  const written = new Set<Json>()
  forEachOp(ops, (op) => {
    if (op.type !== 'invoke' || actionOf(op.f) === 'read') return
    written.add(actionOf(op.f) === 'cas' && Array.isArray(op.value) ? op.value[1] : returnedBy(op))
  })
  // The traits cost several times as much, and most files need only the written values.
  let traits: ReadonlySet<string> | undefined
  const has = (trait: string) => {
    traits ??= traitsOf(ops, written, records)
    return traits.has(trait)
  }
  let lengths: readonly number[] | undefined
  return {
    isWritten: (value) => written.has(value),
    endsWithWritten(text) {
      lengths ??= [...new Set(Array.from(written, (each) => String(each).length))]
      return lengths.some((length) => written.has(text.slice(-length)) || written.has(Number(text.slice(-length))))
    },
    has: (action, trait) => has(`${action} ${trait}`),
    isOfPlainWrite: (trait) => has(`plain ${trait}`),
  }
}

function traitsOf(ops: Ops, written: ReadonlySet<Json>, { claimsOf, isConditional }: Records): ReadonlySet<string> {
  const traits = new Set<string>()
  const requests: Op[] = []
  let firstResult: Json | undefined
  forEachOp(ops, (op) => {
    if (op.type === 'invoke') {
      requests[op.process] = op
      return
    }
    const action = actionOf(op.f)
    const claims = claimsOf(op)
    // The 200 beside an error does not show how successes are recorded.
    const isClear = !claims.some(({ source }) => source === 'error')
    const own = claims.flatMap(({ source, pattern, says }) => [
      pattern,
      ...(isClear ? [`says ${says}`, `${source} says ${says}`] : []),
    ])
    if (isClear && claims.some(({ word }) => /^20[014]\b/.test(word))) own.push('a code')
    if (action !== 'read' && outcomeIn(returnedBy(op)) && !written.has(returnedBy(op))) own.push('a word as its result')
    if (action === 'read' && op.type === 'ok' && op.value === null) own.push('nil')
    if (action === 'write' && op.type === 'ok') {
      if (firstResult === undefined) firstResult = op.value
      if (op.value !== firstResult) own.push('several results')
    }
    const isPlain = action === 'write' && !isConditional(requests[op.process] ?? op)
    // The flags of a write that never ended are no response.
    if (isPlain && op.type !== 'info') traits.add(`plain whole ${responseName(claims)}`)
    for (const group of [action, 'any', ...(isPlain ? ['plain'] : [])])
      for (const each of own) traits.add(`${group} ${each}`)
  })
  return traits
}
