/** The assertion of a recorder: checks its calls, and explains why they do not pass. */

import type { KvState } from '../base/history/kv-operations.ts'
import type { RecordedOperation } from '../base/history/pairs.ts'
import { isPending } from '../base/operation.ts'
import { plural } from '../base/text/plural.ts'
import type { CheckOptions, CheckResult, PartitionResult } from '../engines/check/check.ts'
import { explain } from '../explain/explain.ts'
import { adviceWith } from '../explain/unknown.ts'
import { register } from '../models/kv.ts'
import { objects } from '../models/objects.ts'
import { fieldOf, isRecord, signatureOf, signaturesOf } from '../models/shape.ts'
import type { AnyInput, AnyOperation } from './anomaly.ts'
import { describeCore, diagnose } from './diagnose.ts'
import { check } from './guarded-check.ts'
import { nameOf, shown } from './inspect.ts'
import { type AnyModel, type Call, type CallCounts, countsOf, operationsOf } from './recorder-calls.ts'
import { type IsExpected, unfinishedLines, unobservedLines, unwrittenLines, vacuousLines } from './recorder-gaps.ts'
import { type Unclear, unclearAdvice, unclearIn, unclearText } from './recorder-unclear.ts'

export interface Recording {
  readonly model: AnyModel
  readonly calls: readonly Call[]
  readonly isStrict: boolean
  readonly isExpected: IsExpected | undefined
}

export function assertRecorded(
  recording: Recording,
  options: CheckOptions | undefined,
): CheckResult<AnyOperation> & { readonly calls: CallCounts } {
  const { model, calls, isStrict, isExpected } = recording
  const { operations, failed } = operationsOf(model, calls)
  const result = check(model, operations, options)
  const { verdict, partitions } = result
  const notes = [...(result.notes ?? []), ...valuelessNotes(model, operations)]
  const worst = partitions.find((each) => each.verdict === verdict)
  const unclear = unclearIn(calls)
  const unfinished = unfinishedLines(calls, isExpected)
  if (verdict === 'illegal' && worst !== undefined) {
    refuseDependence(recording, unclear, options)
    const lines = illegalLines(inputOf(model, operations, failed), worst, options)
    throw failure([...lines, ...voidHint(model, calls), ...cacheHint(model, operations, options)], notes, calls)
  }
  const vacuous = vacuousLines(model, calls) ?? unwrittenLines(model, calls, options)
  if (vacuous !== undefined) throw failure(vacuous, notes, calls)
  const gaps = [...unfinished, ...unclearLines(unclear), ...unobservedLines(model, calls)]
  const undecided = undecidedLines(worst, notes)
  if (undecided.length > 0) throw failure(undecided, [...notes, ...gaps], calls)
  if (isStrict && gaps.length > 0)
    throw failure(
      [unfinished.length > 0 ? 'not all calls succeeded' : 'the history proves too little', ...gaps],
      [],
      calls,
    )
  return { ...result, ...(gaps.length > 0 && { notes: gaps }), calls: countsOf(calls) }
}

/** Bounds the checks of `recordedOperations`, which has no options. */
const defaultLimits = { maxConfigurations: 1_000_000 }

/** Throws if `check` would accuse the system only because of a result that may mean a failure. */
export function recordedOperations(recording: Recording): readonly AnyOperation[] {
  const { model, calls } = recording
  const { operations } = operationsOf(model, calls)
  const unclear = unclearIn(calls)
  if (unclear.length > 0 && verdictOf(model, operations, defaultLimits) === 'illegal')
    refuseDependence(recording, unclear, defaultLimits)
  return operations
}

/** `undefined` if the operations do not fit the model. */
function verdictOf(model: AnyModel, operations: readonly AnyOperation[], options: CheckOptions | undefined) {
  try {
    return check(model, operations, options).verdict
  } catch (error) {
    if (error instanceof TypeError) return undefined
    throw error
  }
}

/** Throws unless an illegal history is also illegal if the calls with unclear results are indeterminate. */
function refuseDependence({ model, calls }: Recording, unclear: readonly Unclear[], options: CheckOptions | undefined) {
  if (unclear.length === 0) return
  const ids = new Set(unclear.map(({ call }) => call.time))
  const relaxed = operationsOf(model, calls).operations.map((each) =>
    ids.has(each.id) ? { ...each, output: undefined, return: Number.POSITIVE_INFINITY } : each,
  )
  if (verdictOf(model, relaxed, options) === 'illegal') return
  const lead = 'the verdict depends on results that the recorder cannot interpret'
  throw failure(
    [lead, ...unclearLines(unclear), 'If all of them are successes, the history is not linearizable'],
    [],
    calls,
  )
}

function unclearLines(unclear: readonly Unclear[]): readonly string[] {
  const [first] = unclear
  if (first === undefined) return []
  return [
    `${plural(unclear.length, 'result')} may mean a success or a failure: ${unclearText(first)}. ${unclearAdvice}`,
  ]
}

function failure(lines: readonly string[], notes: readonly string[], calls: readonly Call[]): Error {
  const message = [...lines, ...notes.map((note) => `note: ${note}`)].join('\n  ')
  return Object.assign(new Error(message), { name: 'AssertionError', calls: countsOf(calls) })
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

/** Suggests the model of a cache if the history of a register has misses, and that model accepts it. */
function cacheHint(model: AnyModel, operations: readonly AnyOperation[], options: CheckOptions | undefined) {
  const hasMiss = isKv(model) && operations.some(({ output }) => fieldOf(output, 'value') === null)
  return hasMiss && verdictOf(objects.cache, operations, options) === 'valid'
    ? ['If the system may evict entries, use the model objects.cache, in which a read may miss.']
    : []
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
  return rest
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
