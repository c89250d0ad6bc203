/** The facts that the anomalies are searched in, and the phrases of their sentences. */

import type { Focus } from '../base/focus.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import type { RecordedOperation } from '../base/history/pairs.ts'
import type { Operation } from '../base/operation.ts'
import { observedValue, writtenValue } from '../engines/register/kv-facts.ts'

/** Worst first. `no order`: the history is illegal, but shows no anomaly with a name. */
export type AnomalyKind =
  | 'phantom'
  | 'value of a failed write'
  | 'read from the future'
  | 'double apply'
  | 'split-brain CAS'
  | 'split brain'
  | 'lost acknowledged write'
  | 'lost update'
  | 'stale read'
  | 'non-monotonic read'
  | 'diverging reads'
  | 'no order'

export interface Explanation {
  readonly kind: AnomalyKind
  /** The sentences for users. `explain` puts the kind before them. Times are in seconds since the run began. */
  readonly text: string
  /** `text` without the kind at its start. Absent if `text` does not begin with the kind. */
  readonly description?: string | undefined
  /** The operations that the sentence mentions. */
  readonly operations: readonly RecordedOperation[]
  /** Absent if no single operation is wrong. */
  readonly focus?: Focus<RecordedOperation> | undefined
}

/** Searches for one kind of anomaly. Returns `undefined` unless the history certainly shows it. */
export type Anomaly = (facts: KeyFacts) => Explanation | undefined

export interface KeyFacts {
  readonly key: string
  /** The operations of the core, as recorded, in the order of their calls. */
  readonly core: readonly RecordedOperation[]
  /** All operations of the key that took effect or may have done so, in the order of their calls. */
  readonly history: readonly RecordedOperation[]
  /** Operations of the key that failed: they certainly did not take effect. */
  readonly failed: readonly RecordedOperation[]
  readonly initial: KvValue
  /** Whether `initial` is only an assumption. */
  readonly isInitialAssumed: boolean
  /** Formats a time as `at 12.481 s`; see `timeFormatOf`. */
  readonly at: (timeUs: number) => string
  /** What an operation did: `c3 read k7=2 as version 4 on n1 at 12.481 s`. */
  readonly did: (operation: RecordedOperation) => string
  /** Like `did`, but without the version. */
  readonly didPlainly: (operation: RecordedOperation) => string
}

/** Whether `a` returned before `b` was called. */
export function precedes(a: RecordedOperation, b: RecordedOperation): boolean {
  return a.return < b.call
}

/** Whether an operation was acknowledged and certainly changed the key. */
export function isAckedChange({ input, output }: RecordedOperation): boolean {
  return output !== undefined && input.f !== 'read' && output.swapped !== false
}

/** Whether an operation replaces the whole value, unlike an append. */
export function isReset({ input }: RecordedOperation): boolean {
  return input.f === 'write' || input.f === 'delete' || input.f === 'cas'
}

export function writersOf(value: KvValue, operations: readonly RecordedOperation[]): readonly RecordedOperation[] {
  return operations.filter((each) => writtenValue(each) === value)
}

/** The focus on an operation that ignores what `source` wrote or showed. It has no value if only versions show that. */
export function ignoring(wrong: RecordedOperation, source: RecordedOperation): Focus<RecordedOperation> {
  const found = observedValue(wrong)
  if (source.input.f === 'append') {
    const { value } = source.input
    return String(found ?? '').includes(value) ? { wrong, source } : { wrong, flaw: 'missing', value, source }
  }
  const value = isAckedChange(source) ? writtenValue(source) : observedValue(source)
  if (value === undefined || value === found) return { wrong, source }
  return { wrong, flaw: 'outdated', value, source, ...(found !== undefined && !isAckedChange(wrong) && { found }) }
}

/** The focus of two responses that exclude each other: a read rather than a change, or else the later one. */
export function conflictOf(a: RecordedOperation, b: RecordedOperation): Focus<RecordedOperation> {
  const isFirstWrong = isAckedChange(a) === isAckedChange(b) ? a.return > b.return : isAckedChange(b)
  return isFirstWrong ? ignoring(a, b) : ignoring(b, a)
}

export function nameOf({ client, process }: RecordedOperation): string {
  return `c${client ?? process}`
}

/** ` on n1`, if the history names the node of an operation. */
export function onNode({ node }: RecordedOperation): string {
  return node === undefined ? '' : ` on ${node}`
}

/** The start of a sentence: `n1 acknowledged a write of 2 to k7 at 12.481 s`. */
export function acknowledged({ at }: KeyFacts, change: RecordedOperation, what: string): string {
  const start =
    change.node === undefined
      ? `${nameOf(change)} got the acknowledgement of ${what}`
      : `${change.node} acknowledged ${what}`
  return `${start} ${at(change.return)}`
}

/** Begins the sentence about the later of two responses. Their rounded times may be equal. */
export function afterwards({ at }: KeyFacts, earlier: RecordedOperation, later: RecordedOperation): string {
  return at(earlier.return) === at(later.return) ? 'Afterwards, within the same millisecond,' : 'Afterwards'
}

/**
 * Returns the format for the times of a history, which are in µs: `12.481 s`, or `410 ns` if the whole history takes
 * less than a millisecond. A history without times has the indexes of its events instead: `event 85`.
 */
export function timeFormatOf(history: readonly Operation<unknown, unknown>[]): (timeUs: number) => string {
  if (!hasTimes(history)) return (place) => `event ${place}`
  const isShort = history.every(({ call }) => call < 1000)
  return (timeUs) => (isShort ? `${Math.round(timeUs * 1000)} ns` : `${(timeUs / 1_000_000).toFixed(3)} s`)
}

/** Whether a history has times. Without them, the `call` of an operation is the index of its event. */
export function hasTimes(history: readonly Operation<unknown, unknown>[]): boolean {
  return !history.every(({ id, call }) => call === id)
}

/** The state of a key: `k7=3` or `k7 absent`. */
export function stateOf(key: string, value: KvValue): string {
  return value === null ? `${key} absent` : `${key}=${JSON.stringify(value)}`
}

/** Describes an operation, to follow the name of its client: `read k7=2`. */
export function actionOf({ input, output }: RecordedOperation, key: string): string {
  const revision = output?.revision === undefined ? '' : ` at revision ${output.revision}`
  const version = output?.version === undefined ? revision : ` as version ${output.version}`
  const perhaps = output === undefined ? 'perhaps ' : ''
  switch (input.f) {
    case 'read':
      return output?.value === null
        ? `found ${key} absent${output.version === 0 ? '' : version}`
        : `read ${stateOf(key, output?.value ?? '?')}${version}`
    case 'write':
      return `${perhaps}wrote ${stateOf(key, input.value)}${version}`
    case 'delete':
      return `${perhaps}deleted ${key}${version}`
    case 'append':
      return `${perhaps}appended ${JSON.stringify(input.value)} to ${key}${version}`
    case 'cas': {
      const [from, to] = input.value.map((value) => JSON.stringify(value))
      if (output?.swapped !== false) return `${perhaps}changed ${key} from ${from} to ${to}${version}`
      const found = output.found === undefined ? '' : `, because it found ${stateOf(key, output.found)}`
      return `tried to change ${key} from ${from} to ${to} and was refused${found}`
    }
    default:
      return input satisfies never
  }
}

/** Like `actionOf`, but without the version, for sentences that do not need it or mention it elsewhere. */
export function actionWithoutVersion(operation: RecordedOperation, key: string): string {
  const { version: _, revision: __, ...output } = operation.output ?? {}
  return actionOf(operation.output === undefined ? operation : { ...operation, output }, key)
}

export function sawAt({ at }: KeyFacts, reader: RecordedOperation, what: string): string {
  return `${nameOf(reader)} ${reader.input.f === 'read' ? 'read' : 'found'} ${what}${onNode(reader)} ${at(reader.return)}`
}

export function readOfFailed(
  { at }: KeyFacts,
  saw: string,
  failure: RecordedOperation,
  reader: RecordedOperation,
): Explanation {
  const how = failure.error === undefined ? 'failed' : `failed (${failure.error})`
  const what = `${nameOf(failure)}'s ${failure.input.f} ${how} ${at(failure.return)}, so it must not have taken effect`
  const kind: AnomalyKind = 'value of a failed write'
  const value = failure.input.f === 'append' ? failure.input.value : (writtenValue(failure) ?? null)
  const focus = { wrong: reader, flaw: 'unexpected', value, source: failure } as const
  return { kind, text: `${saw}. But ${what}.`, operations: [failure, reader], focus }
}

export function readsIn(operations: readonly RecordedOperation[]): readonly RecordedOperation[] {
  return operations.filter(({ input }) => input.f === 'read')
}

export function hasAppends(operations: readonly RecordedOperation[]): boolean {
  return operations.some(({ input }) => input.f === 'append')
}

export function textOf({ input }: RecordedOperation): string {
  return input.f === 'append' || input.f === 'write' ? String(input.value ?? '') : ''
}

export function firstOf<T, R>(items: readonly T[], find: (item: T) => R | undefined): R | undefined {
  for (const item of items) {
    const found = find(item)
    if (found !== undefined) return found
  }
  return undefined
}

export function firstPair<T, R>(items: readonly T[], find: (a: T, b: T) => R | undefined): R | undefined {
  return firstOf(items, (a) => firstOf(items, (b) => (a === b ? undefined : find(a, b))))
}

/** Like `firstPair`, but only for pairs with the same key, which is much faster for many items. */
export function firstPairInGroup<T, K, R>(
  items: readonly T[],
  keyOf: (item: T) => K | undefined,
  find: (a: T, b: T) => R | undefined,
): R | undefined {
  const groups = Map.groupBy(items, keyOf)
  groups.delete(undefined)
  return firstOf([...groups.values()], (group) => firstPair(group, find))
}

/** The version of the key, or else the revision of the whole store. Both grow with each change of the key. */
export function versionOf({ output }: RecordedOperation): number | undefined {
  return output?.version ?? output?.revision
}

export function versionName({ output }: RecordedOperation): string {
  return output?.version === undefined ? `revision ${output?.revision}` : `version ${output.version}`
}
