/** A register only compares its values. So an object or a list becomes its JSON text, with its fields in one order. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { plainName } from '../../events/functions.ts'
import { kindOf, knownName } from '../names/conditions.ts'
import { answerRoleOf, isSkipped } from '../names/roles.ts'
import { type Op, type Reading, textOf } from '../ops/op.ts'
import { actionOf } from '../outcomes/claims.ts'

/** An object such as `{ "value": 1, "version": 2 }` is a request, unless reads return it and nothing has a condition. */
export function withOpaqueValues(ops: readonly Op[], { options }: Reading, hasConditions: boolean): readonly Op[] {
  const isKnown = (name: string) =>
    kindOf(knownName(name, options)) !== undefined || isSkipped(plainName(name), options)
  const isValue = (name: string) => /^(?:value|body)$/.test(plainName(name))
  // Such a read names its key, as in `[key nil]`.
  if (ops.some(({ type, f, value }) => type === 'invoke' && f === 'read' && Array.isArray(value))) return ops
  const read = new Set(
    ops.flatMap(({ f, value }) =>
      actionOf(f) === 'read' && isFields(value) ? [textOf(value), textOf(value.value ?? null)] : [],
    ),
  )
  const areReadBack = ops.some((op) => op.type === 'invoke' && isFields(op.value) && read.has(textOf(op.value)))
  const isRequest = (value: Json) =>
    (hasConditions || !areReadBack) &&
    isFields(value) &&
    Object.keys(value).some(isValue) &&
    Object.keys(value).some((name, _, all) => all.length === 1 || isKnown(name))
  const stored = ops.flatMap((op) => (op.type === 'invoke' ? storedBy(op) : [])).filter(isComposite)
  if (stored.every(isRequest)) return ops
  const texts = new Set(stored.map(textOf))
  const shapeOf = (value: Json) =>
    Object.keys(value ?? {})
      .sort()
      .join()
  const shapes = new Set(stored.map(shapeOf))
  const ofResponse = (response: Json): Json => {
    if (!isFields(response) || texts.has(textOf(response))) return opaque(response)
    const fields = Object.entries(response)
    const isInner = (name: string, each: Json) => answerRoleOf(name) === 'value' || (name === 'Ok' && isComposite(each))
    const isEnvelope =
      !shapes.has(shapeOf(response)) || fields.some(([name, each]) => isInner(name, each) && texts.has(textOf(each)))
    if (!isEnvelope) return opaque(response)
    return Object.fromEntries(fields.map(([name, each]) => [name, isInner(name, each) ? opaque(each) : each]))
  }
  return ops.map((op) => {
    const [{ type, value }, action] = [op, actionOf(op.f)]
    if (action === 'cas' && Array.isArray(value)) return { ...op, value: value.map(opaque) }
    if (type === 'invoke') return action === 'write' && !isRequest(value) ? { ...op, value: opaque(value) } : op
    return action === 'read' ||
      (action === 'cas' && isFields(value)) ||
      typeof value === 'string' ||
      texts.has(textOf(value))
      ? { ...op, value: ofResponse(value) }
      : op
  })
}

function storedBy({ f, value }: Op): readonly Json[] {
  return actionOf(f) === 'write' ? [value] : f === 'cas' && Array.isArray(value) ? value : []
}

function isComposite(value: Json): boolean {
  return typeof value === 'object' && value !== null
}

/** A string that looks like JSON gets quotes, so that it differs from the object. */
function opaque(value: Json): Json {
  return isComposite(value) || (typeof value === 'string' && /^[[{"]/.test(value)) ? textOf(value) : value
}
