/** Gathers the known fields of each request and response, at any depth. */

import { type Fields, isFields, type Json, unknownFields } from '../../../base/data/json.ts'
import { plainName, remembered } from '../../events/functions.ts'
import type { ConditionFields } from '../mapping/condition-fields.ts'
import { nameIn } from '../mapping/functions.ts'
import { functionIn, isCondition, kindOf, knownName, type Variant } from '../names/conditions.ts'
import { optionFor } from '../names/entries.ts'
import { isBookkeeping, isIgnored, mayBeResponse } from '../names/roles.ts'
import { isNothing } from '../names/shapes.ts'
import type { Answer, Op, Reading } from '../ops/op.ts'

export interface ConditionContext extends Reading {
  readonly taken: ConditionFields
}

/** An operation with the known fields of its request and its response, by their plain names. */
export interface Recorded {
  readonly invocation: Op
  readonly variant: Variant
  readonly request: Record<string, Json>
  response: Record<string, Json>
  completion?: Op | undefined
}

export interface Placed extends Recorded {
  /** The places of its invocation and its completion. */
  readonly place: number
  end: number | undefined
  /** The fields beside the value of its invocation, and those inside the value of its response. */
  readonly beside: Fields
  nested: Fields
}

/** Pairs the ops, and gathers the known fields beside them and inside their values. */
export function recordedIn(ops: readonly Op[], context: ConditionContext): readonly Placed[] {
  const { taken, isLog, columns } = context
  const hasOptions = [...taken.names.values()].some((name) => kindOf(name) === 'headers')
  const besideOf = (op: Op) => {
    const given = taken.fieldsAt(op.row) ?? noFields
    if (!hasOptions) return given
    const fields = {}
    lift(given, fields, op, context)
    return fields
  }
  const all: Placed[] = []
  const open = new Map<number, Placed>()
  const withoutLifted = remembered(({ version, revision, exists, done, ...answer }: Answer): Answer => answer)
  const present = liftedRoles.filter((role) => columns[role] !== undefined)
  let hasOwnTags = false
  ops.forEach((op, place) => {
    const [f = op.f, variant = 'plain'] = functionIn(op.f) ?? []
    if (op.type === 'invoke') {
      const beside = besideOf(op)
      const request = isLog ? { ...beside } : {}
      const value = lift(f === 'read' && !isLog ? null : op.value, request, op, context)
      if (f === 'read' || f === 'delete')
        for (const name in isFields(value) ? value : noFields) context.unchecked.add(name, f)
      const invocation = f === op.f && value === op.value ? op : { ...op, f, value }
      const begun = {
        place,
        end: undefined,
        invocation,
        completion: undefined,
        variant,
        request,
        response: noFields,
        beside,
        nested: noFields,
      }
      all.push(begun)
      open.set(op.process, begun)
      return
    }
    const each = open.get(op.process)
    if (each === undefined) return
    open.delete(op.process)
    // One field of a whole operation may hold both the value that a write stores and the one that a read returns.
    const given = op.value ?? (f === 'read' && !isLog ? (ops[each.place]?.value ?? null) : null)
    each.response = { ...(isLog ? besideOf(op) : each.beside) }
    const fields = isFields(given) ? {} : noFields
    const value = lift(given, fields, op, context)
    // Beside a whole change, a tag may be the expected one. Elsewhere, both must agree.
    if (fields !== noFields && (isLog || f === 'read')) lift(fields, each.response, op, context)
    else Object.assign(each.response, fields)
    const answer = withoutLifted(op.answer)
    each.completion = { ...op, f, value, answer }
    each.end = place
    for (const role of present) {
      const [name = '', fact = null] = [columns[role]?.name, op.answer[role]]
      if (fact !== null) each.response[kindOf(name) === undefined ? usualNames[role] : name] ??= fact
    }
    const isNew = (name: string) => kindOf(name) === 'newTag' || (kindOf(name) === 'tag' && name in fields)
    hasOwnTags ||= f !== 'read' && Object.keys(each.response).some(isNew)
    each.nested = fields
    for (const name in each.response) {
      if (isCondition(kindOf(name))) each.request[name] ??= each.response[name] ?? null
    }
  })
  // The record of a whole operation has both. If responses have their own tags, the one beside them was expected.
  for (const { invocation, request, response, beside, nested } of isLog ? [] : all) {
    for (const [name, value] of Object.entries(beside)) {
      const isExpected = hasOwnTags && invocation.f !== 'read' && kindOf(name) === 'tag'
      if (isCondition(kindOf(name)) && name in request && request[name] !== value)
        lift({ [name]: value }, request, invocation, context)
      if (isExpected || isCondition(kindOf(name))) request[name] ??= value
      if (isExpected && !(name in nested)) delete response[name]
    }
  }
  return all
}

const noFields = {}
const liftedRoles = ['version', 'revision', 'exists', 'done'] as const
const usualNames = { version: 'version', revision: 'modrevision', exists: 'found', done: 'applied' }

/** Takes the known fields out of an object, and adds them to `fields`. If only a value is left, it replaces the object. */
function lift(given: Json, fields: Record<string, Json>, op: Op, context: ConditionContext): Json {
  if (!isFields(given)) return given
  const { options, fail } = context
  const rest: Record<string, Json> = {}
  for (const [written, each] of Object.entries(given)) {
    if (isIgnored(plainName(written), options)) continue
    const known = knownName(written, options)
    const kind = kindOf(known)
    const name = kind === 'status' ? 'status' : known
    // Rust writes the result 1 as {"Ok": 1}.
    if (kind === undefined || (written === 'Ok' && typeof each !== 'boolean'))
      rest[name === 'body' ? 'value' : written] = each
    else if (kind === 'headers' && isFields(each)) reportOthers(written, lift(each, fields, op, context), op, context)
    else if (!isNothing(each)) {
      // `outcomes/` has compared statuses and flags.
      if (name in fields && /^if|tag$/i.test(kind) && tagText(fields[name]) !== tagText(each)) {
        fail(
          `the field ${JSON.stringify(written)} appears twice, with ${JSON.stringify(fields[name])} and ${JSON.stringify(each)}`,
          op.row,
        )
      }
      fields[name] = each
    }
  }
  const [[name = 'value', only = null] = [], ...others] = Object.entries(rest)
  return others.length === 0 && plainName(name) === 'value' ? only : rest
}

/** An unknown condition is refused. An unknown header or option gets a note, and `unknown-options.ts` examines the latter. */
function reportOthers(
  parent: string,
  others: Json,
  { f, row }: Op,
  { options, unchecked, unknownOptions, entries, fail }: ConditionContext,
): void {
  for (const [written, value] of Object.entries(isFields(others) ? others : { value: others })) {
    const name = nameIn(written)
    if (isNothing(value)) continue
    if (isBookkeeping(plainName(name)) && !mayBeResponse(name, options)) entries[`field:${name}`] = 'unused'
    else if (isBookkeeping(plainName(name)) || /headers$/i.test(parent)) unchecked.add(`${parent}.${name}`, f)
    else if (!/conditions?$/i.test(parent)) {
      unchecked.add(`${parent}.${name}`, f)
      unknownOptions.push({ name, value, row })
    } else {
      const stating = `${optionFor({ [`field:${name}`]: 'KIND' })} if it is a condition (if-absent, if-exists, if-match or if-none-match)`
      fail(`in ${JSON.stringify(nameIn(parent))}, ${unknownFields([name], false)}, or ${stating}`, row)
    }
  }
}

/** A header has quotes around an ETag, and other places often lack them. */
export function tagText(tag: Json | undefined): string {
  const text = typeof tag === 'object' ? JSON.stringify(tag) : String(tag)
  return text.endsWith('"') ? text.replace(/^(?:W\/)?"(.*)"$/, '$1') : text
}
