/**
 * Finds out what the values of a history mean. That depends on the test that recorded them, so it is detected from all
 * events together:
 * - `[key value]`, as `jepsen.independent` writes it; for a compare-and-set `[key [from to]]` or `[key from to]`
 * - `[version value]`, with nil for a version that is not known yet; inside the pair with the key, if there are keys
 * - a condition, a tag or a status (`conditions/`)
 * - a transaction whose writes are known only at its end (`transactions.ts`)
 */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { ReadOptions } from '../../../base/history/history.ts'
import { impliedModel, isStoreFunction } from '../../events/functions.ts'
import { needsConditions, withConditions } from '../conditions/conditions.ts'
import { withDeleteResponses } from '../conditions/delete-values.ts'
import { functionIn } from '../names/conditions.ts'
import { isOfLog } from '../names/logs.ts'
import { isTransaction } from '../names/shapes.ts'
import { findOp, listOf, type Op, type Ops, type Reading } from '../ops/op.ts'
import { type Survey, surveyOf } from '../ops/survey.ts'
import type { Fail } from '../table/table.ts'
import { withOpaqueValues } from './opaque.ts'
import { addOpenResponseFields } from './response-fields.ts'
import { refuseJoinedLists, withWrites } from './transactions.ts'
import { refuseWrappedValues } from './wrapped.ts'

export interface Meaning {
  /** One op for each given op, with a bare argument or response as its value. */
  readonly ops: Ops
  readonly model: string
  readonly functions: readonly string[]
}

/** Ops whose values are bare requests and responses, without keys. */
export interface Prepared {
  readonly ops: Ops
  readonly survey: Survey
  readonly hasTransactions: boolean
}

export function prepared(given: Ops, reading: Reading): Prepared {
  const { options, isLog, taken, fail } = reading
  const steps = new Steps(given, surveyOf(given, reading), reading)
  const { hasTransactions } = steps.survey
  if (options.independent ?? areKeyed(given)) steps.apply((all) => withoutKeys(all, options, fail))
  if (taken !== undefined) {
    const { survey } = steps
    const isRegister = !survey.hasTransactions && survey.functions.every((f) => f !== 'append' && functionIn(f))
    if (survey.hasComposites && isRegister && steps.ops.some((op) => !isVersioned(op)))
      steps.apply((all) => withOpaqueValues(all, reading, needsConditions(survey, { ...reading, taken })))
    if (isRegister) refuseWrappedValues(steps.ops, reading)
    if (steps.survey.hasDeleteValues && !isLog) steps.apply((all) => withDeleteResponses(all, reading))
  }
  return { ops: steps.ops, survey: steps.survey, hasTransactions }
}

/** `decided` are prepared ops with their outcomes. */
export function meaningOf(decided: Ops, survey: Survey, reading: Reading): Meaning {
  const { taken, notes, fail } = reading
  const steps = new Steps(decided, survey, reading)
  if (taken !== undefined) {
    if (survey.functions.every((f) => functionIn(f))) addOpenResponseFields(decided, survey.responseFields, reading)
    // Only `conditional-kv` knows a delete that found nothing.
    const hasMiss = () =>
      survey.functions.includes('delete') &&
      (decided.unusual ?? decided).some(({ f, status }) => f === 'delete' && status === 'missing')
    if (needsConditions({ ...survey, hasConditions: survey.hasConditions || hasMiss() }, { ...reading, taken }))
      steps.apply((all) => withConditions(all, { ...reading, taken }))
  }
  if (!steps.ops.some((op) => !isVersioned(op))) steps.apply(withoutVersions)
  if (steps.survey.hasTransactions) steps.apply((all) => withWrites(all.map(asTransaction), notes, fail))
  const { ops } = steps
  const { functions } = steps.survey
  const hasFacts = ops !== decided && ops.some(({ facts }) => facts !== undefined)
  // No other model has both of these functions.
  const isMixed =
    reading.options.keepsAllFields === false &&
    !reading.isForOwnModel &&
    functions.every(isStoreFunction) &&
    functions.includes('cas') &&
    functions.includes('append')
  const model = hasFacts || isMixed ? 'conditional-kv' : modelOf(ops, functions)
  if (model === 'transactions') refuseJoinedLists(listOf(ops), fail)
  return { ops, model, functions }
}

/** Keeps the survey up to date while the ops change. */
class Steps {
  ops: Ops
  survey: Survey
  readonly #reading: Reading

  constructor(ops: Ops, survey: Survey, reading: Reading) {
    this.ops = ops
    this.survey = survey
    this.#reading = reading
  }

  apply(step: (ops: readonly Op[]) => readonly Op[]): void {
    const before = listOf(this.ops)
    this.ops = step(before)
    if (this.ops !== before) this.survey = surveyOf(this.ops, this.#reading)
  }
}

function modelOf(ops: Ops, functions: readonly string[]): string {
  if (isOfLog(() => listOf(ops), functions)) return 'log'
  const seenIn = ({ value, answer }: Op) => (isFields(value) ? value.value : value) ?? answer.value ?? null
  const read = findOp(ops, (op) => op.f === 'read' && op.type === 'ok' && seenIn(op) !== null)
  return impliedModel(functions, read && seenIn(read))
}

/** Some tests give a transaction the function of its parts, such as `read`. */
function asTransaction(op: Op): Op {
  return op.f !== 'txn' && isTransaction(op.value) ? { ...op, f: 'txn' } : op
}

/** Splits values of the form `[key value]`. */
function withoutKeys(ops: readonly Op[], options: ReadOptions, fail: Fail): readonly Op[] {
  return ops.map((op) => {
    const split = keyedValue(op)
    if (split !== undefined) return { ...op, ...split }
    if (op.type === 'invoke') return fail('the value should be [key value], like those of the other operations', op.row)
    if (options.independent === undefined && op.type === 'ok' && op.value !== null && !op.isValueApart) {
      return fail(
        'the invocations seem to have the value [key value], but this operation does not; pass --independent or --no-independent',
        op.row,
      )
    }
    return op
  })
}

/** A transaction with two parts can look like such a pair, but its first item is a list. */
function areKeyed(ops: Ops): boolean {
  const hasInvocations = ops.some(({ type }) => type === 'invoke')
  const isKeyed = (op: Op) => op.key === null && isScalar(keyedValue(op)?.key)
  return !ops.some((op) => (op.type === 'invoke' || !hasInvocations) && !isKeyed(op))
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
  if (!ops.some(isChange)) return ops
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
