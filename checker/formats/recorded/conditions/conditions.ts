/**
 * Reads conditional writes as they are recorded, for the model `conditional-kv`. `exchanges.ts` finds the request and the
 * response of each operation, `tags.ts` its condition and its tag, and `responses.ts` what the response proves.
 */

import { groupBy } from '../../../base/data/group-by.ts'
import { storeFunction } from '../../events/functions.ts'
import type { MappedFunction } from '../mapping/functions.ts'
import { functionIn } from '../names/conditions.ts'
import { statedAs } from '../names/entries.ts'
import { choicesFor } from '../names/open-items.ts'
import { isNothing } from '../names/shapes.ts'
import { codeIn, isInconclusive, statusIn } from '../names/statuses.ts'
import { type Op, ofWholeFile } from '../ops/op.ts'
import type { Survey } from '../ops/survey.ts'
import { type ConditionContext, type Placed, type Recorded, recordedIn } from './exchanges.ts'
import type { Exchange } from './flags.ts'
import { Remarks } from './notes.ts'
import { asSwap } from './previous.ts'
import { Responses } from './responses.ts'
import { resultsOf } from './results.ts'
import { hasSucceeded, isBefore, Tags, unusedConditions } from './tags.ts'
import { addAmbiguousOptions } from './unknown-options.ts'

/** Whether any field, function or value needs `withConditions`. */
export function needsConditions(survey: Survey, { taken, table, functions, options }: ConditionContext): boolean {
  if (taken.names.size > 0 && table.find((row) => taken.fieldsAt(row) !== undefined) !== undefined) return true
  if (survey.functions.some((f) => functionIn(f) === undefined)) return false
  const isVariant = ({ name, f }: MappedFunction) => {
    const isStated = f !== storeFunction(name)
    // A program that does not say so may have its own model, which expects the recorded names.
    const isRenamed = [f, storeFunction(name)].some((each) => (functionIn(each)?.[0] ?? each) !== each)
    return (
      (isRenamed && (isStated || options.keepsAllFields === false)) ||
      (f !== 'cas' && (statedAs('result', name, options) ?? 'done') !== 'done')
    )
  }
  return survey.hasConditions || [...functions.values()].some(isVariant)
}

/** Returns one op for each op. Conditions, and the other facts that the key-value models lack, are in `Op.facts`. */
export function withConditions(ops: readonly Op[], context: ConditionContext): readonly Op[] {
  const remarks = new Remarks()
  const names = [...new Set(ops.map(({ f }) => f))]
  // A set also has remove, and a priority queue insert.
  const isOther =
    names.every((f) => f === 'insert') || (names.includes('remove') && names.every((f) => /^(?:remove|read)$/.test(f)))
  const isStore = !isOther && names.every((f) => functionIn(f) !== undefined)
  for (const { type, status, row } of ops) {
    if (type !== 'info' || status === 'conflict') continue
    const given = context.taken.fieldsAt(row)?.status
    if (isInconclusive(given)) remarks.add('inconclusive', String(codeIn(given)))
    else if (
      context.taken.status &&
      !context.isLog &&
      statusIn(given) === undefined &&
      !Number.isNaN(context.times.ends[row])
    )
      remarks.add('noStatus')
  }
  const changed = isStore ? ofStore(ops, context, remarks) : ops
  context.notes.push(...remarks.notes())
  remarks.addEntries(context.entries)
  return changed
}

function ofStore(ops: readonly Op[], context: ConditionContext, remarks: Remarks): readonly Op[] {
  const all = recordedIn(ops, context)
  const tags = ofWholeFile(context, Tags, () => new Tags(all, context.taken.namedTag))
  refuseAmbiguousTags(all, tags, { ...context, remarks })
  addUnusedTags(all, tags, context)
  addAmbiguousOptions(all, tags, context)
  const exchanges = all.map((each): Exchange => {
    const { request, response, completion, variant } = each
    const { condition, ambiguity } = tags.conditionOf(each, remarks)
    const isCreate = condition?.ifExists === false
    const invocation = isCreate ? withoutExpected(each.invocation) : each.invocation
    for (const name of unusedConditions(each, condition))
      context.unchecked.add(context.taken.written.get(name) ?? name, invocation.f)
    const isWrite = invocation.f === 'cas' && (tags.areExpected || isCreate) && !Array.isArray(invocation.value)
    const cached = invocation.f === 'read' ? request.ifnonematch : undefined
    return {
      invocation,
      request,
      response,
      completion,
      variant,
      condition,
      ambiguity,
      f: isWrite ? 'write' : invocation.f,
      tagField: tags.fieldOf(invocation.f),
      tag: tags.shownBy(each),
      cached:
        cached === undefined || cached === '*' || String(cached).includes(',')
          ? undefined
          : tags.tagIn([cached].flat()[0] ?? ''),
    }
  })
  const results = resultsOf(exchanges, context)
  const responses = new Responses(exchanges, { ...context, remarks, results, keepsCounts: !tags.hasConditions })
  const changed = [...ops]
  exchanges.forEach((exchange, index) => {
    const { f, invocation, completion, condition } = exchange
    const { place, end } = all[index] as Placed
    changed[place] = f === invocation.f && condition === undefined ? invocation : { ...invocation, f, facts: condition }
    if (end === undefined || completion === undefined) return
    const response = responses.read(exchange, { ...completion, f })
    const swap = asSwap(exchange, { response, meaning: results.get(invocation.name) }, { ...context, remarks })
    changed[end] = swap?.completion ?? response
    if (swap !== undefined) changed[place] = swap.invocation
  })
  return changed
}

/** A compare-and-set may have a flag for an absent key, in the place of an expected value. */
function withoutExpected(op: Op): Op {
  const [from, to = null] = op.f === 'cas' && Array.isArray(op.value) ? op.value : []
  return from !== undefined && isNothing(from) ? { ...op, value: to } : op
}

/** Without a condition in any request, only an ETag is surely a tag. A field such as `tag` may name the variant of a response. */
function addUnusedTags(all: readonly Recorded[], tags: Tags, { taken, open, options }: ConditionContext): void {
  if (tags.hasConditions || taken.namedTag !== undefined) return
  for (const [name = '', [first]] of groupBy(
    all.filter((each) => tags.shownBy(each) !== undefined),
    (each) => tags.fieldOf(each.invocation.f),
  )) {
    if (name.endsWith('etag') || statedAs('field', name, options) !== undefined) continue
    const subject = `field:${taken.written.get(name) ?? name}`
    const choices = choicesFor(subject, {
      tag: 'it stands for one value of its key, as an ETag does',
      ...(/\d/.test(String(first && tags.shownBy(first)))
        ? {}
        : { status: 'it says whether the operation took effect' }),
      unused: 'it does neither',
    })
    open.add({ subject, row: first?.completion?.row ?? 0, choices })
  }
}

/** Without conditions, the tag in the record of a whole write may be either. A read can show that it is the new one. */
function refuseAmbiguousTags(
  all: readonly Recorded[],
  tags: Tags,
  context: ConditionContext & { readonly remarks: Remarks },
): void {
  const { taken, isLog, open, remarks } = context
  const name = tags.fieldOf('write') ?? ''
  const write = all.find(({ invocation: { f, row } }) => f === 'write' && taken.fieldsAt(row)?.[name] !== undefined)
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
  const subject = `field:${written}`
  const choices = choicesFor(subject, { tag: 'the write returned it', replaces: 'the write expected it' })
  open.add({
    subject,
    row: write.invocation.row,
    choices,
    problem: `the field ${JSON.stringify(written)} of a write is ambiguous`,
  })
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
