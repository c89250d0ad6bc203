/**
 * Finds out what the values of a history mean. That depends on the test that recorded them, so it is detected from all
 * events together:
 * - `[key value]`, as `jepsen.independent` writes it; for a compare-and-set `[key [from to]]` or `[key from to]`
 * - `[version value]`, with nil for a version that is not known yet; inside the pair with the key, if there are keys
 * - an answer that only repeats the argument (`repeats.ts`)
 * - a transaction whose writes are known only at its end (`transactions.ts`)
 */
import { type Fields, isFields, type Json } from '../../base/data/json.ts'
import type { History, ReadOptions } from '../../base/history/history.ts'
import { isStoreName } from '../../models/index.ts'
import {
  impliedModel,
  isStoreFunction,
  modelsKnowing,
  plainName,
  takesNothing,
  withPlainNames,
} from '../events/functions.ts'
import type { Draft } from '../events/order.ts'
import type { Unchecked } from '../events/unchecked.ts'
import { endingOf, endOf, isOpaque, isRepeated, type Op } from './answers.ts'
import type { ConditionFields } from './condition-fields.ts'
import { withConditions } from './conditions.ts'
import { isOfLog, isPoll, positionIn } from './logs.ts'
import { type RepeatsContext, repeatingFunctions } from './repeats.ts'
import { isIgnored, isSkipped, outcomeIn } from './roles.ts'
import { mayMeanAbsent } from './statuses.ts'
import { lacksInvocations, noInvocations, refuseJoinedLists, withAnyValues, withWrites } from './transactions.ts'
import { addUnchecked } from './unchecked-fields.ts'

type Fail = (message: string, at: number) => never

export interface Meaning extends Pick<History, 'model' | 'initial'> {
  readonly events: readonly Draft[]
  /** The invocations with a condition. It joins their values once these are normalized. */
  readonly conditions: ReadonlyMap<Draft, Fields>
}

/** Returns one event for each op, whose argument and output have the form that models expect. They have no times yet. */
export function meaningOf(
  given: readonly Op[],
  options: ReadOptions,
  context: Omit<RepeatsContext, 'addsReturnSums'> & {
    readonly unchecked: Unchecked
    /** Absent for a model that the user wrote, which judges conditions and statuses itself. */
    readonly taken: ConditionFields | undefined
  },
): Meaning {
  const { notes, fail, taken } = context
  const unkeyed = withoutKeys(withOutcomes(given), options, fail)
  const ops = withWrites(
    withoutVersions(taken === undefined ? unkeyed : withConditions(unkeyed, { ...context, taken }, options)).map(
      asTransaction,
    ),
    notes,
    fail,
  )
  const functions = [...new Set(ops.map(({ f }) => f))]
  const seen = ops.find((op) => op.f === 'read' && op.type === 'ok' && seenIn(op) !== null)
  const implied = isOfLog(ops, functions) ? 'log' : impliedModel(functions, seen && seenIn(seen))
  const model = ops.some(({ facts }) => facts !== undefined) ? 'conditional-kv' : implied
  const isStore = isStoreName(model)
  const conditions = new Map<Draft, Fields>()
  if (model === 'transactions') refuseJoinedLists(ops, fail)
  const nameOf = keyNames(fail)
  const repeats =
    isStore || model === 'log'
      ? new Set<string>()
      : repeatingFunctions(ops, { ...context, addsReturnSums: options.addsReturnSums })
  const isCompletionsOnly = lacksInvocations(ops)
  if (isCompletionsOnly && isStore) fail(noInvocations, ops[0]?.at ?? 0)
  const arguments_ = new Map<number, Json>()
  /** Sets the output of an event, or its type if the operation did not succeed. */
  const complete = (event: Draft, { f, process, value, answer: said, facts, at }: Op): void => {
    // A compare-and-set that ends with ok has swapped, unless a field of its response says otherwise.
    const answer = f === 'cas' && context.isLog ? { done: true, ...said } : said
    const failHere = (message: string) => fail(message, at)
    const isPart = (name: string) => !(isStore ? isSkipped : isIgnored)(plainName(name), options)
    const seen = isFields(value) ? Object.fromEntries(Object.entries(value).filter(([name]) => isPart(name))) : value
    if (isStore && isStoreFunction(f) && !(f === 'read' && isOpaque(seen))) {
      const ending = endingOf(f, arguments_.get(process), { ...answer, value: seen }, failHere)
      event.type = ending.type
      if (ending.type !== 'ok') return
      const isWildcard = options.nilReadsMatchAnything === true && ending.output.value === null
      event.output = isWildcard ? {} : ending.output
      if (facts !== undefined) event.output = defined({ ...event.output, ...facts })
      // For `conditional-kv`, an empty output of a read would mean an absent key.
      else if (isWildcard && model === 'conditional-kv') event.type = 'fail'
      return
    }
    event.type = answer.done === false ? 'info' : endOf(answer, failHere)
    if (event.type !== 'ok') return
    // The names in the result of a poll are keys, which must stay as they are.
    if (model === 'log') return void Object.assign(event, { output: { value: isPoll(f) ? value : positionIn(value) } })
    // A read that matches any value says nothing.
    const isNil = ['counter', 'bank', 'set', 'list'].includes(model) && f === 'read' && seen === null
    if (isNil && options.nilReadsMatchAnything) event.type = 'fail'
    // The names of accounts must stay as they are.
    const output = isFields(seen) && !(f === 'read' && (isStore || model === 'bank')) ? withPlainNames(seen) : seen
    const isAcknowledgement = model === 'counter' && f !== 'read' && /^:?ok$/i.test(String(seen))
    event.output = repeats.has(f) || isAcknowledgement ? null : f === 'read' ? { value: output } : output
    if (model === 'transactions' && options.nilReadsMatchAnything) event.output = withAnyValues(output)
  }
  const events = ops.map((op) => {
    const { type, process, f, value, error, index, key, at } = op
    const event: Draft = { index, timeUs: Number.NaN, process, type, f }
    // The reader has given `put` the name that key-value stores use.
    if (model === 'log' && f === 'write') event.f = 'put'
    if (key !== null) event.key = nameOf(key, at)
    if (error !== undefined) event.error = error
    if (type === 'invoke') {
      arguments_.set(process, value)
      if (op.facts !== undefined) conditions.set(event, defined(op.facts))
      // A poll from null has an unknown start.
      if ((value !== null && f !== 'read') || (model === 'log' && isPoll(f))) event.value = value
      return event
    }
    if (type === 'ok' && !isCompletionsOnly && !arguments_.has(process))
      fail(`the invocation of this ${f} is missing; check the whole history, not an excerpt`, at)
    const isArgument = !arguments_.has(process) || isRepeated(value, arguments_.get(process))
    if (isStore && f !== 'read' && value !== null && isArgument) event.value = value
    if (isCompletionsOnly && f !== 'read' && value !== null) event.value = value
    if (type === 'ok') complete(event, op)
    if (isStore && event.type !== 'ok' && (f === 'read' || f === 'delete') && mayMeanAbsent(error)) {
      context.unchecked.addRole('error', f)
    }
    if (type !== 'ok') return event
    const completion = { op, event, argument: arguments_.get(process), isTakenApart: isStore && isStoreFunction(f) }
    addUnchecked(completion, context.unchecked, options)
    return event
  })
  return { model, events, conditions, initial: isStore && model !== 'conditional-kv' ? initialOf(events) : null }
}

function defined(fields: NonNullable<Op['facts']>): Fields {
  const kept: Record<string, Json> = {}
  for (const name in fields) if (fields[name] !== undefined) kept[name] = fields[name]
  return kept
}

/** In a store of texts, programs in Go read "" for a missing key. Then all missing keys are read as "". */
function initialOf(events: readonly Draft[]): '' | null {
  if (!events.some(({ output }) => isFields(output) && output.value === '')) return null
  const written = events.flatMap(({ value }) => (value === undefined ? [] : [value].flat()))
  const isText = written.length > 0 && written.every((value) => typeof value === 'string' && value !== '')
  if (!isText || events.some(({ f }) => f === 'delete')) return null
  for (const event of events) {
    if (isFields(event.output) && event.output.value === null) event.output = { ...event.output, value: '' }
  }
  return ''
}

function seenIn({ value, answer }: Op): Json {
  return (isFields(value) ? value.value : value) ?? answer.value ?? null
}

/**
 * One field may have the value for reads, and a word such as ok or timeout for other operations. A read that says timeout
 * has then not returned this word, unless an operation wrote it.
 */
function withOutcomes(ops: readonly Op[]): readonly Op[] {
  const hasWord = ({ type, value }: Op) => type === 'ok' && outcomeIn(value) !== undefined
  if (!ops.some((op) => !takesNothing(op.f) && hasWord(op))) return ops
  const written = new Set(ops.flatMap(({ type, value }) => (type === 'invoke' ? [value].flat(2) : [])))
  const isOutcome = (op: Op) => hasWord(op) && op.answer.outcome === undefined && !written.has(op.value)
  // The user's own model may expect these words.
  const isKnown = modelsKnowing([...new Set(ops.map(({ f }) => f))]).length > 0
  if (!isKnown || !ops.some((op) => !takesNothing(op.f) && isOutcome(op))) return ops
  const hasNoValue = ({ value }: Op) => outcomeIn(value) !== 'ok' || plainName(String(value)).endsWith('notfound')
  return ops.map((op) =>
    isOutcome(op) && hasNoValue(op) ? { ...op, value: null, answer: { ...op.answer, outcome: op.value } } : op,
  )
}

/** Some tests give a transaction the function of its parts, such as `read`. */
function asTransaction(op: Op): Op {
  return isTransaction(op.value) ? { ...op, f: 'txn' } : op
}

/** Whether a value is a list such as `[[:r 1 nil] [:w 2 3]]`. */
export function isTransaction(value: Json | undefined): boolean {
  const isPart = (each: Json) => isList(each) && each.length === 3 && /^:?(?:r|w|append)$/.test(String(each[0]))
  return value !== undefined && isList(value) && value.length > 0 && value.every(isPart)
}

/** Splits values of the form `[key value]`, if all invocations have such values. */
function withoutKeys(ops: readonly Op[], options: ReadOptions, fail: Fail): readonly Op[] {
  if (!(options.independent ?? areKeyed(ops))) return ops
  return ops.map((op) => {
    const split = keyedValue(op)
    if (split !== undefined) return { ...op, ...split }
    if (op.type === 'invoke') return fail('the value should be [key value], like those of the other operations', op.at)
    if (options.independent === undefined && op.type === 'ok' && op.value !== null && !op.isValueApart) {
      return fail(
        'the invocations seem to have the value [key value], but this operation does not; pass --independent or --no-independent',
        op.at,
      )
    }
    return op
  })
}

/** A transaction with two parts can look like such a pair, but its first item is a list. */
function areKeyed(ops: readonly Op[]): boolean {
  const invocations = ops.filter(({ type }) => type === 'invoke')
  const candidates = invocations.length > 0 ? invocations : ops
  return candidates.length > 0 && candidates.every((op) => op.key === null && isScalar(keyedValue(op)?.key))
}

function keyedValue({ f, value }: Op): { readonly key: Json; readonly value: Json } | undefined {
  if (!isList(value)) return undefined
  const [key = null, inner = null, to = null] = value
  if (f === 'cas' && value.length === 3) return { key, value: [inner, to] }
  if (value.length !== 2 || (f === 'cas' && inner !== null && !isList(inner))) return undefined
  return { key, value: inner }
}

/** Splits values of the form `[version value]`, if all values are such pairs and no invocation has a version. */
function withoutVersions(ops: readonly Op[]): readonly Op[] {
  const isChange = ({ type, value }: Op) => type === 'invoke' && value !== null
  if (!ops.some(isChange) || !ops.every(isVersioned)) return ops
  return ops.map((op) => {
    if (!isList(op.value)) return op
    const [version, value = null] = op.value
    return { ...op, value, answer: { ...op.answer, version } }
  })
}

function isVersioned({ type, f, value }: Op): boolean {
  if (value === null) return true
  if (!isList(value) || value.length !== 2) return false
  const [version = null, inner = null] = value
  if (f === 'cas' && !(isList(inner) && inner.length === 2)) return false
  return version === null || (type !== 'invoke' && Number.isSafeInteger(version))
}

function isList(value: Json): value is readonly Json[] {
  return Array.isArray(value)
}

function isScalar(value: Json | undefined): boolean {
  return value !== undefined && value !== null && typeof value !== 'object'
}

/** Returns a function that names keys. It fails if two different keys have the same name, such as 1 and "1". */
function keyNames(fail: Fail): (key: Json, at: number) => string {
  const keys = new Map<string, Json>()
  return (key, at) => {
    if (typeof key === 'object' && key !== null) return fail('a key should be a number or a string', at)
    const name = String(key)
    const known = keys.get(name)
    if (known === undefined) keys.set(name, key)
    else if (known !== key) fail(`the keys ${JSON.stringify(known)} and ${JSON.stringify(key)} have the same name`, at)
    return name
  }
}
