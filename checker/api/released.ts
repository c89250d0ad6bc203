/**
 * The names of the first release (commit 6088cb4), so that programs written for it keep working. New programs use what
 * stands behind them. `CHANGELOG.md` lists the names that are gone.
 */

import type { History, ReadOptions } from '../base/history/history.ts'
import type { KvInput, KvOutput, KvValue } from '../base/history/kv-operations.ts'
import { HistoryError, pairs } from '../base/history/pairs.ts'
import type { Operation } from '../base/operation.ts'
import type { CheckOptions, CheckResult } from '../engines/check/check.ts'
import { type FormatName, guessFormat, readHistory } from '../formats/guess.ts'
import { FormatError } from '../formats/text/text.ts'
import { type ModelName, modelNamed, withInitial } from '../models/index.ts'
import { check } from './guarded-check.ts'

export type { Move, Shrinking, Start } from '../base/model.ts'
export {
  type WeakerConsistency as Weaker,
  type WeakerConsistencyOptions as WeakerOptions,
  weakerConsistency as weaker,
} from '../explain/consistency.ts'
export { OptionError as Misfit, UnknownModel } from './option-error.ts'

/** Reads a text for `checkHistory`. */
export function load(text: string, format: FormatName | undefined, options: ReadOptions): History & { format: string } {
  const known = format ?? guessFormat(text)
  return { ...readHistory(text, known, options), format: known ?? '' }
}

type KvOperation = Operation<KvInput, KvOutput>

/** Once typed arrays, which were faster to load. Now the operations themselves. */
export interface HistoryColumns {
  readonly model: ModelName
  readonly initial?: KvValue
  readonly operations: readonly KvOperation[]
}
export type ColumnsSource = HistoryColumns
export interface CheckColumnsOptions extends CheckOptions {
  readonly model?: ModelName
}

export function columnsOf(source: ColumnsSource): HistoryColumns | undefined {
  return source
}

/** Returns `undefined` if the text is not an undamaged history of faultline. */
export function columnsFromJsonl(bytes: Uint8Array): HistoryColumns | undefined {
  try {
    const { events, model, initial } = readHistory(new TextDecoder().decode(bytes), 'faultline')
    return { model: model as ModelName, initial, operations: pairs(events).operations }
  } catch (error) {
    if (error instanceof FormatError || error instanceof HistoryError) return undefined
    throw error
  }
}

export function encodeColumns(columns: HistoryColumns): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(columns))
}

export function decodeColumns(bytes: Uint8Array): { readonly columns: HistoryColumns } | { readonly problem: string } {
  const text = new TextDecoder().decode(bytes)
  if (!text.startsWith('{')) return { problem: 'another version wrote these columns; read history.jsonl instead' }
  // JSON has no infinity.
  return {
    columns: JSON.parse(text, (name, value) => (name === 'return' ? (value ?? Number.POSITIVE_INFINITY) : value)),
  }
}

export function checkColumns(
  { operations, initial = null, model: own }: HistoryColumns,
  { model = own, ...options }: CheckColumnsOptions = {},
): CheckResult<KvOperation> {
  return check(withInitial(modelNamed(model), initial), operations, options)
}

export async function checkColumnsInWorkers(
  columns: HistoryColumns,
  { signal, ...options }: CheckColumnsOptions & { readonly signal?: AbortSignal; readonly workers?: number } = {},
): Promise<CheckResult<KvOperation>> {
  signal?.throwIfAborted()
  return checkColumns(columns, options)
}

// `porcupine-ts/columns` is this file, and has the names of the monitor too.
export { type Happening, kvReductions, type Moment, type Reduction, type Residue } from './monitor.ts'
