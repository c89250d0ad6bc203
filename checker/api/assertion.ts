/** The assertion of a recorder: checks its calls, and explains why they do not pass. */

import type { KvState } from '../base/history/kv-operations.ts'
import type { RecordedOperation } from '../base/history/pairs.ts'
import type { Model } from '../base/model.ts'
import type { ObjectModel } from '../base/object-model.ts'
import { isPending } from '../base/operation.ts'
import { plural } from '../base/text/plural.ts'
import type { CheckOptions, CheckResult, PartitionResult } from '../engines/check/check.ts'
import { explain } from '../explain/explain.ts'
import { adviceWith } from '../explain/unknown.ts'
import { register } from '../models/kv.ts'
import { fieldOf, isRecord, signatureOf, signaturesOf } from '../models/shape.ts'
import type { AnyInput, AnyOperation } from './anomaly.ts'
import { describeCore, diagnose } from './diagnose.ts'
import { check } from './guarded-check.ts'
import { nameOf, shown } from './inspect.ts'

/** A call as the recorder saw it. Its times are the values of a counter. */
export interface Call {
  readonly time: number
  readonly process: number | undefined
  readonly input: unknown
  /** Absent while the call is open. */
  end?:
    | { readonly time: number; readonly output: unknown; readonly isVoid: boolean }
    | { readonly time: number; readonly error: unknown; readonly isFailure: boolean }
}

type AnyModel = Model<unknown, unknown, unknown> & Partial<ObjectModel<unknown, unknown, unknown>>

/** Splits the calls into those that took effect or may have, and those that surely failed. */
export function operationsOf(model: AnyModel, calls: readonly Call[]) {
  const operations: AnyOperation[] = []
  const failed: AnyOperation[] = []
  // A call without a process gets its own, because nothing says which calls one client made.
  let unnamed = calls.reduce((next, { process = -1 }) => Math.max(next, process + 1), 0)
  for (const { time, process = unnamed++, input, end } of calls) {
    // Calls of one process may overlap. The counter has no ties, so it shows their whole order.
    const call = { id: time, process, input, output: undefined, call: time, isPipelined: true }
    if (end !== undefined && 'output' in end) operations.push({ ...call, output: end.output, return: end.time })
    else if (end?.isFailure !== true) operations.push({ ...call, return: Number.POSITIVE_INFINITY })
    else if (model.codec?.failed === undefined) failed.push({ ...call, return: end.time })
    else operations.push({ ...call, output: model.codec.failed, return: end.time })
  }
  return { operations, failed }
}

export function assertRecorded(
  model: AnyModel,
  calls: readonly Call[],
  options: CheckOptions | undefined,
): CheckResult<AnyOperation> {
  const { operations, failed } = operationsOf(model, calls)
  const result = check(model, operations, options)
  const { verdict, partitions } = result
  const notes = [...(result.notes ?? []), ...valuelessNotes(model, operations)]
  const worst = partitions.find((each) => each.verdict === verdict)
  const lines =
    verdict === 'illegal' && worst !== undefined
      ? [...illegalLines(inputOf(model, operations, failed), worst, options), ...voidHint(model, calls)]
      : (vacuousLines(model, calls) ?? unwrittenLines(model, calls, options) ?? undecidedLines(worst, notes))
  if (lines.length === 0) return result
  const message = [...lines, ...notes.map((note) => `note: ${note}`)].join('\n  ')
  throw Object.assign(new Error(message), { name: 'AssertionError' })
}

const maxListed = 12

function illegalLines(
  input: AnyInput,
  illegal: PartitionResult<AnyOperation>,
  limits: CheckOptions | undefined,
): readonly string[] {
  const { text, lead = text, shown: all } = diagnose(input, illegal, limits)
  const listed = all.slice(-maxListed)
  const lines = describeCore(input, listed).map(({ process, text: described }, index) => {
    const each = listed[index] as AnyOperation
    const span = isPending(each) ? `event ${each.call}, no response` : `events ${each.call} to ${each.return}`
    return `  ${span}, c${process}: ${described}`
  })
  const earlier = all.length > maxListed ? [`  (${plural(all.length - maxListed, 'earlier operation')})`] : []
  // The lines replace the list with which a text may end.
  return ['the history is not linearizable', lead, ...earlier, ...lines]
}

/** A step that expects `undefined` for an absent value refuses `null`. */
function voidHint(model: AnyModel, calls: readonly Call[]): readonly string[] {
  const hasVoid = calls.some(({ end }) => end !== undefined && 'isVoid' in end && end.isVoid)
  return hasVoid && signaturesOf(model) === undefined ? ['A call that resolved to undefined has the output null.'] : []
}

/** Says why the calls prove nothing, if none succeeded, or none of those that observe the state. */
function vacuousLines(model: AnyModel, calls: readonly Call[]): readonly string[] | undefined {
  if (calls.length === 0) return ['the history is empty, so it proves nothing']
  const signatures = signaturesOf(model)
  const observers = calls.filter(
    ({ input }) => signatures && signatureOf(signatures, input)?.isBlind?.(undefined, input),
  )
  const needed = observers.length > 0 ? observers : calls
  if (needed.some(hasOutput)) return undefined
  return noSuccessLines(needed.length < calls.length ? 'call that observes the state' : 'call', needed)
}

/** Says why the calls prove nothing, if no write succeeded and the other calls show no effect of one. */
function unwrittenLines(model: AnyModel, calls: readonly Call[], options: CheckOptions | undefined) {
  const isOwn = signaturesOf(model) === undefined
  const writes = ({ input }: Call) => (isOwn && model.readOnly ? !model.readOnly(input, undefined) : isWrite(input))
  const needed = calls.filter(writes)
  if (needed.length === 0 || needed.some(hasOutput)) return undefined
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

function hasOutput({ end }: Call): boolean {
  return end !== undefined && 'output' in end
}

function noSuccessLines(subject: string, needed: readonly Call[]): readonly string[] {
  const errors = needed.flatMap(({ end }) => (end !== undefined && 'error' in end ? [end.error] : []))
  const open = needed.length - errors.length
  const [first] = errors
  return [
    `no ${subject} succeeded, so the history proves nothing`,
    ...(errors.length === 0
      ? []
      : [`${plural(errors.length, 'call')} threw, the first with ${first instanceof Error ? first : shown(first)}`]),
    ...(open === 0 ? [] : [`${plural(open, 'call')} had no response yet. Await each call before the assertion`]),
  ]
}

/** `check` accepts a read that shows only a version or a tag. But a call that resolves to one may have lost its value. */
function valuelessNotes(model: AnyModel, operations: readonly AnyOperation[]): readonly string[] {
  const signatures = signaturesOf(model)
  if (signatures === undefined) return []
  const first = operations.find(({ input, output }) => {
    const signature = isRecord(output) ? signatureOf(signatures, input) : undefined
    return signature?.isBlind?.(output, input) === false && signature.isBlind(withoutVersions(output), input)
  })
  return first === undefined ? [] : [`${nameOf(first)} resolved to ${shown(first.output)}, which lacks its result`]
}

function withoutVersions(output: unknown): unknown {
  if (!isRecord(output)) return output
  const { version: _version, revision: _revision, tag: _tag, ...rest } = output
  return Array.isArray(rest.results) ? { ...rest, results: rest.results.map(withoutVersions) } : rest
}

/** Empty if the partition is valid and there are no notes. */
function undecidedLines(worst: PartitionResult<AnyOperation> | undefined, notes: readonly string[]): readonly string[] {
  if (worst?.verdict !== 'unknown') return notes.length === 0 ? [] : ['a part of the history was not checked']
  const advice = adviceWith(worst, { budget: 'maxConfigurations', time: 'timeLimitMs' }).text
  return ['it is unknown whether the history is linearizable', advice]
}

/** Offers `diagnose` the explanations of a built-in model. */
function inputOf(model: AnyModel, operations: readonly AnyOperation[], failed: readonly AnyOperation[]): AnyInput {
  const base = { name: 'recorded', model, operations }
  if (signaturesOf(model) === undefined) return base
  if (isKv(model)) {
    const { value: initial } = model.init() as KvState
    // `check` has inspected the operations.
    const asKv = (some: readonly AnyOperation[]) => some as readonly RecordedOperation[]
    const explained = (core: readonly AnyOperation[], { operations: history }: PartitionResult<AnyOperation>) =>
      explain(asKv(core), { history: asKv(history), failed: asKv(failed), initial })
    const anomaly: AnyInput['anomaly'] = (among, partition) => {
      const found = explained(among, partition)
      return found.kind === 'no order' ? undefined : found
    }
    return { ...base, explain: explained, anomaly }
  }
  const explained: NonNullable<AnyInput['explain']> = (core, partition, at) => {
    const found = model.explain?.(core, at, { operations: partition.operations, failed: () => failed })
    return typeof found === 'string' ? { text: found } : found
  }
  const anomaly: AnyInput['anomaly'] = (among, partition, at) => {
    const contradiction = model.contradiction?.(among)
    const found = contradiction && explained(contradiction, partition, at)
    return found && { operations: contradiction, ...found }
  }
  return { ...base, explain: explained, ...(model.contradiction && { anomaly }) }
}

/** All models that `kvModel` creates share this function. */
function isKv(model: AnyModel): boolean {
  return model.describeOperation === register.describeOperation
}
