/** What the functions and fields of a file say about all of its responses. */

import { isFields, type Json } from '../../../base/data/json.ts'
import { modelsKnowing, remembered } from '../../events/functions.ts'
import { functionIn, isCondition, kindOf, knownName } from '../names/conditions.ts'
import { statedAs } from '../names/entries.ts'
import { isFirstExample, isOfJepsen, type Op, type Ops, ofWholeFile, type Reading } from '../ops/op.ts'
import { comparable } from '../table/table.ts'
import { actionOf, claimReader, isOkFlag, returnedBy } from './claims.ts'
import { type Records, type Schema, schemaOf } from './schema.ts'

export interface Dialect extends Records {
  readonly isLog: boolean
  readonly isEdn: boolean
  readonly isStore: boolean
  /** Whether the user's reader has made the records, so that `fail` and each returned value mean what they say. */
  readonly isExact: boolean
  /** Whether the file has fields for conditions, tags or HTTP statuses. */
  readonly isOfHttp: boolean
  /** Takes a pass over the file, so plain records do without it. */
  schema(): Schema
  /** Whether the responses have a field for a status, and one for `ok`. */
  readonly hasStatuses: boolean
  readonly hasOkFlags: boolean
  /** Whether a built-in model has all functions. */
  readonly hasModel: boolean
  /** Whether that model will check the file. The user's own model may expect any word as a response. */
  readonly isBuiltIn: boolean
  /** `whole`: each read returns one written value, as in a register or a queue. `joined`: it returns all appends. */
  readonly reads: 'whole' | 'joined' | 'other'
  /** See `valuesLike`. */
  readonly isValue: (value: Json) => boolean
  /** Whether a read of 0 may stand for an absent key, as in Go. In a single register, it is the initial value. */
  readonly mayZeroBeAbsent: boolean
  readonly initial: Json | undefined
  /** Absent if the user has stated no status. */
  readonly stated: ((word: string) => string | undefined) | undefined
  /** `previous` or `current`, if the user has stated that a function returns a value. */
  statedResult(name: string): string | undefined
}

export function dialectOf(whole: Ops, reading: Reading): Dialect {
  const { columns, taken, options } = reading
  const functions = Array.from(reading.functions.values(), ({ f }) => f)
  const isStore = columns.replaces === undefined && functions.every((f) => functionIn(f) !== undefined)
  const hasModel = isStore || modelsKnowing(functions).length > 0
  const hasRemovals = functions.some((f) =>
    isStore ? actionOf(f) === 'delete' : f !== 'read' && actionOf(f) === 'read',
  )
  const hasAppends = functions.includes('append')
  const records = {
    claimsOf: claimReader(reading, isStore),
    isConditional: (op: Op) => isStore && isConditional(op, reading),
  }
  return {
    ...records,
    ...ofWholeFile(reading, responseFieldsOf, () => responseFieldsOf(reading)),
    isLog: reading.isLog,
    isEdn: reading.table.isEdn,
    isStore,
    isOfHttp: (taken?.names.size ?? 0) > 0,
    hasModel,
    isBuiltIn: taken !== undefined && hasModel,
    reads: isStore && hasAppends ? 'joined' : (isStore || hasRemovals) && !hasAppends ? 'whole' : 'other',
    isExact: options.reader !== undefined,
    isValue: options.reader ? () => true : ofWholeFile(reading, valuesLike, () => valuesLike(firstArguments(whole))),
    mayZeroBeAbsent: hasRemovals || (columns.key !== undefined && !isOfJepsen(reading)),
    initial: options.initial ?? reading.table.initial ?? (isFirstExample(reading) ? 0 : undefined),
    stated: Object.keys(options.fields ?? {}).some((subject) => subject.startsWith('status:'))
      ? remembered((word: string) => statedAs('status', word, options))
      : undefined,
    statedResult: remembered(
      (name: string) => /^(?:previous|current)$/.exec(statedAs('result', name, options) ?? '')?.[0],
    ),
    schema: () => ofWholeFile(reading, schemaOf, () => schemaOf(whole, records)),
  }
}

/** So many invocations show what values look like. */
export const sampleSize = 200

/**
 * Returns a test for the values that are no words: a positive number, or a string with a digit and only the punctuation of
 * these arguments. So `v7` is a value even if nobody wrote it, and `error: 503` is not.
 */
export function valuesLike(written: readonly (Json | undefined)[]): (value: Json | undefined) => boolean {
  const marks = new Set(
    written
      .flat()
      .join('')
      .replace(/[\p{L}\d]/gu, ''),
  )
  const escaped = Array.from(marks, (mark) => `\\u{${mark.codePointAt(0)?.toString(16)}}`).join('')
  const form = new RegExp(`^(?=\\D*\\d)(?:[\\p{L}\\d${escaped}]{40}|[\\p{L}\\d${escaped}]*$)`, 'u')
  return (value) => (typeof value === 'number' ? value > 0 : typeof value === 'string' && form.test(value))
}

function isConditional({ f, row, value }: Op, { taken, options }: Reading): boolean {
  if (actionOf(f) === 'read') return false
  if (actionOf(f) === 'cas' || functionIn(f)?.[1] !== 'plain') return true
  const hasCondition = (fields: Json | undefined) =>
    isFields(fields) && Object.keys(fields).some((name) => isCondition(kindOf(knownName(name, options))))
  return hasCondition(taken?.fieldsAt(row)) || hasCondition(value)
}

function firstArguments(ops: Ops): readonly Json[] {
  const values: Json[] = []
  ops.some((op) => op.type === 'invoke' && values.push(isFields(op.value) ? returnedBy(op) : op.value) === sampleSize)
  return values
}

function responseFieldsOf({ columns, taken, options }: Reading): Pick<Dialect, 'hasStatuses' | 'hasOkFlags'> {
  const isStatusName = remembered((name: string) => kindOf(knownName(name, options)) === 'status')
  const isInResponses = (isWanted: (name: string) => boolean) =>
    columns.answer?.some((cell) => {
      const response = comparable(cell)
      return isFields(response) && Object.keys(response).some(isWanted)
    }) === true
  return {
    hasStatuses: Boolean(columns.outcome ?? taken?.status) || isInResponses(isStatusName),
    hasOkFlags:
      [columns.done?.name ?? '', ...(taken?.names.values() ?? [])].some((name) => isOkFlag(name)) ||
      isInResponses(isOkFlag),
  }
}
