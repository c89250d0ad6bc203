/**
 * Checks the value that a change returns. A write of 2 that returns the previous value 1 is a compare-and-set from 1 to 2
 * that swapped, so the models need nothing new. A delete swaps to null, and a refused create is a read.
 */

import type { Json } from '../../../base/data/json.ts'
import { isNothing } from '../names/shapes.ts'
import type { Op } from '../ops/op.ts'
import type { ConditionContext } from './exchanges.ts'
import type { Exchange } from './flags.ts'
import type { Remarks } from './notes.ts'

/** `response` is the completion that `responses.ts` has made. Returns `undefined` if it already has all that was returned. */
export function asSwap(
  { f, invocation, completion, condition }: Exchange,
  { response, meaning }: { readonly response: Op; readonly meaning: string | undefined },
  { remarks, unchecked, fail }: ConditionContext & { readonly remarks: Remarks },
): { readonly invocation: Op; readonly completion: Op } | undefined {
  const { value: returned = null, row = 0 } = completion ?? {}
  if (response.type !== 'ok' || isNothing(returned) || (meaning !== 'previous' && meaning !== 'current'))
    return undefined
  if (typeof returned === 'object' || condition?.ifMatch !== undefined || (meaning === 'current' && f !== 'append'))
    return void (returned === invocation.value || unchecked.add(undefined, f))
  const as = (name: string, argument: Json, more: Partial<Op>) => ({
    invocation: { ...invocation, f: name, value: argument },
    completion: { ...response, f: name, facts: { tag: response.facts?.tag }, ...more },
  })
  if (response.facts?.applied === false) return as('read', null, { value: returned })
  const added = String(invocation.value)
  if (meaning === 'current' && !String(returned).endsWith(added))
    fail(`this append returned ${JSON.stringify(returned)}, which does not end with its argument`, row)
  const previous = meaning === 'current' ? String(returned).slice(0, -added.length) || null : returned
  const next = f === 'append' ? `${previous ?? ''}${added}` : f === 'delete' ? null : invocation.value
  remarks.add('swap')
  return as('cas', [previous, next], { status: 'applied' })
}
