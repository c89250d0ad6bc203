/** Says what a linearizable history of calls leaves unproven. */

import { plural } from '../base/text/plural.ts'
import type { CheckOptions } from '../engines/check/check.ts'
import { fieldOf, signatureOf, signaturesOf } from '../models/shape.ts'
import { isEqualValue } from '../models/shape-data.ts'
import { check } from './guarded-check.ts'
import { shown } from './inspect.ts'
import { type AnyModel, type Call, isCompleted, operationsOf } from './recorder-calls.ts'

export type IsExpected = (error: unknown, input: unknown) => boolean

/** Counts the calls that are open, were late or threw, unless the test expects their error. Names the first of each. */
export function unfinishedLines(calls: readonly Call[], isExpected: IsExpected | undefined): readonly string[] {
  const line = (some: readonly Call[], what: string, more: string) => {
    const [first] = some
    if (first === undefined) return []
    return [
      `${some.length} of ${plural(calls.length, 'call')} ${what}, first ${shown(first.input)} at event ${first.time}${more}`,
    ]
  }
  const open = calls.filter(({ end, timeout }) => end === undefined && timeout === undefined)
  const late = calls.filter(({ timeout, input }) => timeout !== undefined && !isExpected?.(timeout, input))
  const threw = calls.filter(
    ({ end, input }) => end !== undefined && 'error' in end && !end.isFailure && !isExpected?.(end.error, input),
  )
  return [
    ...line(open, 'had no response yet', '. The test lacks an await, or the system hangs'),
    ...line(late, 'timed out', '. The system hangs, or timeoutMs is too short'),
    ...line(threw, 'threw', ` with ${errorText(fieldOf(threw[0]?.end, 'error'))}`),
  ]
}

/** Empty if some output shows the state. A user's own model does not say which outputs do. */
export function unobservedLines(model: AnyModel, calls: readonly Call[]): readonly string[] {
  const signatures = signaturesOf(model)
  if (signatures === undefined) return []
  const changes = calls.filter((each) => !model.readOnly?.(each.input, isCompleted(each) ? each.end.output : undefined))
  const changedKeys = new Set(changes.map(({ input }) => model.key?.(input)))
  const isObserved = calls.filter(isCompleted).some(({ input, end: { output } }) => {
    const signature = signatureOf(signatures, input)
    if (signature === undefined || signature.isAlwaysLegal?.(output)) return false
    // A change can show the state too, as an add does that returns the sum.
    if (!isEqualValue(output, signature.outputOf(undefined, input))) return true
    // A read that found nothing counts only if the test changed its key.
    return signature.isBlind?.(undefined, input) && changedKeys.has(model.key?.(input))
  })
  return isObserved ? [] : ['no call showed the state, so any system would pass. Add a read that returns a value']
}

/** Says why the calls prove nothing, if none succeeded, or none of those that observe the state. */
export function vacuousLines(model: AnyModel, calls: readonly Call[]): readonly string[] | undefined {
  if (calls.length === 0) return ['the history is empty, so it proves nothing']
  const signatures = signaturesOf(model)
  const observers = calls.filter(
    ({ input }) => signatures && signatureOf(signatures, input)?.isBlind?.(undefined, input),
  )
  const needed = observers.length > 0 ? observers : calls
  if (needed.some(isCompleted)) return undefined
  return noSuccessLines(needed.length < calls.length ? 'call that observes the state' : 'call', needed)
}

/** Says why the calls prove nothing, if no write succeeded and the other calls show no effect of one. */
export function unwrittenLines(model: AnyModel, calls: readonly Call[], options: CheckOptions | undefined) {
  const isOwn = signaturesOf(model) === undefined
  const writes = ({ input }: Call) => (isOwn && model.readOnly ? !model.readOnly(input, undefined) : isWrite(input))
  const needed = calls.filter(writes)
  if (needed.length === 0 || needed.some(isCompleted)) return undefined
  const { operations } = operationsOf(
    model,
    calls.filter((each) => !writes(each)),
  )
  return check(model, operations, options).verdict === 'valid' ? noSuccessLines('write', needed) : undefined
}

const writeName = /^(write|w|put|set|cas|append|add|increment|decrement|enqueue|push|insert|transfer|send)$/

/** Whether an input or a part of it stores something. A delete also succeeds in a store that stores nothing. */
function isWrite(input: unknown): boolean {
  const parts = fieldOf(input, 'parts') ?? fieldOf(input, 'onSuccess') ?? fieldOf(input, 'value')
  const f = fieldOf(input, 'f') ?? fieldOf(input, 'type')
  return (typeof f === 'string' && writeName.test(f)) || (Array.isArray(parts) && parts.some(isWrite))
}

function noSuccessLines(subject: string, needed: readonly Call[]): readonly string[] {
  const errors = needed.flatMap(({ end }) => (end !== undefined && 'error' in end ? [end.error] : []))
  const open = needed.length - errors.length
  const [first] = errors
  return [
    `no ${subject} succeeded, so the history proves nothing`,
    ...(errors.length === 0 ? [] : [`${plural(errors.length, 'call')} threw, the first with ${errorText(first)}`]),
    ...(open === 0 ? [] : [`${plural(open, 'call')} had no response yet. Await each call before the assertion`]),
  ]
}

function errorText(error: unknown): string {
  return error instanceof Error ? String(error) : shown(error)
}
