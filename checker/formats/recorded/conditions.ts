/**
 * Reads conditional writes as they are recorded, for the model `conditional-kv`. This file finds the request and the
 * response of each operation, with its condition and its tag. `conditional-answers.ts` decides what the response proves.
 */
import { type Fields, isFields, type Json } from '../../base/data/json.ts'
import type { ReadOptions } from '../../base/history/history.ts'
import { plainName, remembered } from '../events/functions.ts'
import type { Op } from './answers.ts'
import { functionIn, isCondition, isCount, kindOf } from './condition-names.ts'
import { type ConditionContext, type Exchange, Responses } from './conditional-answers.ts'
import { Remarks } from './conditional-notes.ts'
import { hasSucceeded, isBefore, type Recorded, Tags } from './conditional-tags.ts'
import { withDeleteResponses } from './delete-values.ts'
import { codeIn, errorIn, isInconclusive, statusIn } from './statuses.ts'

/** Returns one op for each op. Conditions, and the other facts that the key-value models lack, are in `Op.facts`. */
export function withConditions(given: readonly Op[], context: ConditionContext, options: ReadOptions): readonly Op[] {
  const ops = context.isLog ? given : withDeleteResponses(given, context)
  const functionOf = remembered(functionIn)
  if (context.taken.byOffset.size === 0 && !hasHints(ops, functionOf, options)) return ops
  const remarks = new Remarks()
  const names = [...new Set(ops.map(({ f }) => f))]
  // A set also has remove, and a priority queue insert.
  const isOther =
    names.every((f) => f === 'insert') || (names.includes('remove') && names.every((f) => /^(?:remove|read)$/.test(f)))
  const isStore = !isOther && names.every((f) => functionOf(f) !== undefined)
  const changed = isStore ? ofStore(ops, context, remarks) : withStatuses(ops, context, remarks)
  context.notes.push(...remarks.notes())
  return changed
}

/** Whether anything but the taken fields is of interest here. Most histories pass only through this loop. */
function hasHints(ops: readonly Op[], functionOf: typeof functionIn, { keepsAllFields }: ReadOptions): boolean {
  const swaps = new Set<Json | undefined>()
  let hasHint = false
  for (const { type, f, value, answer, error } of ops) {
    const [known] = functionOf(f) ?? []
    if (known === undefined) return false
    // A program that does not say so may have its own model, which expects the recorded names.
    hasHint ||= known !== f && keepsAllFields === false
    hasHint ||= f === 'delete' && type === 'ok' && (value !== null || answer.exists !== undefined)
    hasHint ||= f === 'delete' && errorIn(error ?? answer.outcome) === 'missing'
    if (f === 'cas' && type === 'ok') swaps.add(answer.done)
    if (!isFields(value)) continue
    for (const name in value) {
      const kind = kindOf(plainName(name))
      if (kind === 'done' && f === 'cas') swaps.add(value[name])
      hasHint ||=
        isCondition(kind) || (kind === 'tag' && (!isCount(plainName(name)) || typeof value[name] === 'string'))
      hasHint ||= kind === 'status' && codeIn(value[name]) !== undefined
    }
  }
  return hasHint || (swaps.has(true) && !swaps.has(false))
}

/** For other objects, a status only says whether an operation took effect. */
function withStatuses(ops: readonly Op[], { taken, isLog }: ConditionContext, remarks: Remarks): readonly Op[] {
  const given = (op: Op) => taken.byOffset.get(op.at)?.status
  const hasSuccess = !isLog && ops.some((op) => statusIn(given(op)) === 'ok')
  return ops.map((op) => {
    const status = statusIn(given(op)) ?? (hasSuccess || given(op) !== undefined ? 'info' : 'ok')
    if (op.type === 'invoke' || op.type === 'info' || status === 'ok') return op
    const isOpen = status === 'info' || status === 'conflict'
    if (statusIn(given(op)) === undefined) remarks.add('noStatus')
    else if (isInconclusive(given(op))) remarks.add('inconclusive', String(codeIn(given(op))))
    else if (status !== 'info' && status !== 'fail') remarks.add(isOpen ? 'conflict' : 'status')
    return { ...op, type: isOpen ? 'info' : 'fail', error: op.error ?? String(given(op)) }
  })
}

interface Placed extends Recorded {
  /** The places of its invocation and its completion. */
  readonly place: number
  end?: number
  /** The fields of the response that were inside its value. */
  nested?: Fields
}

function ofStore(ops: readonly Op[], context: ConditionContext, remarks: Remarks): readonly Op[] {
  const all = recordedIn(ops, context)
  const tags = new Tags(all, context.taken.namedTag)
  refuseAmbiguousTags(all, tags, { ...context, remarks })
  const exchanges = all.map((each): Exchange => {
    const { invocation, request } = each
    const isByTag = invocation.f === 'cas' && tags.areExpected && !Array.isArray(invocation.value)
    const cached = invocation.f === 'read' ? request.ifnonematch : undefined
    return {
      ...each,
      ...tags.conditionOf(each, remarks),
      f: isByTag ? 'write' : invocation.f,
      tagField: tags.fieldOf(invocation.f),
      tag: tags.shownBy(each),
      cached:
        cached === undefined || cached === '*' || String(cached).includes(',')
          ? undefined
          : tags.tagIn([cached].flat()[0] ?? ''),
    }
  })
  const responses = new Responses(exchanges, { ...context, remarks, keepsCounts: !tags.hasConditions })
  const changed = [...ops]
  exchanges.forEach((exchange, index) => {
    const { f, invocation, completion, condition } = exchange
    const { place, end } = all[index] as Placed
    changed[place] = { ...invocation, f, ...(condition && { facts: condition }) }
    if (end !== undefined && completion !== undefined) changed[end] = responses.read(exchange, { ...completion, f })
  })
  return changed
}

/** Pairs the ops, and gathers the known fields beside them and inside their values. */
function recordedIn(ops: readonly Op[], { taken, isLog }: ConditionContext): readonly Placed[] {
  const functionOf = remembered(functionIn)
  const all: Placed[] = []
  const open = new Map<number, Placed>()
  let hasOwnTags = false
  ops.forEach((op, place) => {
    const [f = op.f, variant = 'plain'] = functionOf(op.f) ?? []
    const beside = taken.byOffset.get(op.at)
    if (op.type === 'invoke') {
      const { fields, value } = lifted(f === 'read' && !isLog ? null : op.value)
      const request = { ...(isLog && beside), ...fields }
      const begun = { place, invocation: { ...op, f, value }, variant, request, response: {} }
      all.push(begun)
      open.set(op.process, begun)
      return
    }
    const each = open.get(op.process)
    if (each === undefined) return
    open.delete(op.process)
    // One field of a whole operation may hold both the value that a write stores and the one that a read returns.
    const { fields, value } = lifted(op.value ?? (f === 'read' && !isLog ? (ops[each.place]?.value ?? null) : null))
    const { version, revision, exists, done, ...answer } = op.answer
    each.completion = { ...op, f, value, answer }
    each.end = place
    each.response = { ...beside, ...fields }
    for (const role of liftedRoles) {
      const [name = '', fact = null] = [taken.roles.get(role), op.answer[role]]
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
  for (const { invocation, request, response, nested = {} } of isLog ? [] : all) {
    for (const [name, value] of Object.entries(taken.byOffset.get(invocation.at) ?? {})) {
      const isExpected = hasOwnTags && invocation.f !== 'read' && kindOf(name) === 'tag'
      if (isExpected || isCondition(kindOf(name))) request[name] ??= value
      if (isExpected && !(name in nested)) delete response[name]
    }
  }
  return all
}

const liftedRoles = ['version', 'revision', 'exists', 'done'] as const
const usualNames = { version: 'version', revision: 'modrevision', exists: 'found', done: 'applied' }

/** Without conditions, the tag in the record of a whole write may be either. A read can show that it is the new one. */
function refuseAmbiguousTags(
  all: readonly Recorded[],
  tags: Tags,
  context: ConditionContext & { readonly remarks: Remarks },
): void {
  const { taken, isLog, fail, remarks } = context
  const name = tags.fieldOf('write') ?? ''
  const write = all.find(({ invocation: { f, at } }) => f === 'write' && taken.byOffset.get(at)?.[name] !== undefined)
  if (write === undefined || isLog || tags.hasConditions || taken.namedTag !== undefined) return
  const pairsOf = (f: string) =>
    all.flatMap((each) => {
      const { value } = f === 'read' ? (each.completion ?? {}) : each.invocation
      return each.invocation.f === f && tags.shownBy(each) !== undefined ? [`${tags.shownBy(each)} ${value}`] : []
    })
  const read = new Set(pairsOf('read'))
  if (pairsOf('write').some((each) => read.has(each))) return
  const written = taken.written.get(name) ?? name
  if (seemReturned(all, tags)) {
    for (const each of all) {
      if (each.invocation.f === 'write' && hasSucceeded(each)) remarks.add('returned', JSON.stringify(written))
    }
    return
  }
  const advice = `pass --fields version=${written} if the write returned it, or --fields replaces=${written} if it expected it`
  fail(`the field ${JSON.stringify(written)} of a write is ambiguous; ${advice}`, write.invocation.at)
}

/**
 * Whether exactly the writes with a status of success have a tag, and no client could know it before. The first write
 * of a key has no tag to expect, and a refused write has none to return.
 */
function seemReturned(all: readonly Recorded[], tags: Tags): boolean {
  const idOf = (each: Recorded) => `${each.invocation.key} ${tags.shownBy(each)}`
  const firsts = new Map<string, Op>()
  for (const each of all.filter(({ invocation }) => invocation.f === 'write')) {
    const { invocation, response } = each
    const hasTag = ![undefined, '*', '0'].some((none) => none === tags.shownBy(each))
    if (hasTag !== hasSucceeded(each) || (hasTag && codeIn(response.status) === undefined)) return false
    const first = firsts.get(idOf(each))
    if (hasTag && first !== undefined && first.value !== invocation.value) return false
    if (hasTag && !isBefore(first, invocation)) firsts.set(idOf(each), invocation)
  }
  return all.every((each) => {
    const write = each.invocation.f === 'read' ? firsts.get(idOf(each)) : undefined
    return (
      write === undefined ||
      (!isBefore(each.completion, write) && (each.completion?.value ?? write.value) === write.value)
    )
  })
}

/** Takes the known fields out of an object. If only a value is left, it replaces the object. */
function lifted(given: Json): { readonly fields: Record<string, Json>; readonly value: Json } {
  const fields: Record<string, Json> = {}
  if (!isFields(given)) return { fields, value: given }
  const rest: Record<string, Json> = {}
  for (const [written, each] of Object.entries(given)) {
    const name = plainName(written)
    const kind = kindOf(name)
    // Rust writes the result 1 as {"Ok": 1}.
    if (kind === undefined || (written === 'Ok' && typeof each !== 'boolean'))
      rest[name === 'body' ? 'value' : written] = each
    else if (kind === 'headers' && isFields(each)) Object.assign(fields, lifted(each).fields)
    else if (each !== null && each !== '') fields[kind === 'status' ? 'status' : name] = each
  }
  const [[name = 'value', only = null] = [], ...others] = Object.entries(rest)
  return { fields, value: others.length === 0 && plainName(name) === 'value' ? only : rest }
}
