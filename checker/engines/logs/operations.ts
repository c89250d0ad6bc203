/** The operations of a log or a watch, and how they are read from a recorded history. */
import { isFields, type Json } from '../../base/data/json.ts'
import {
  type Codec,
  type Item,
  isItem,
  type RecordedOp,
  throwUnexpected,
  throwUnknownFunction,
} from '../../base/object-model.ts'
import type { Operation } from '../../base/operation.ts'

/** The value of a delete's entry is `null`. */
export type LogValue = Item | null
export type Pair = readonly [position: number, value: LogValue]

interface Call {
  readonly f: string
  readonly node: string | undefined
}

/** A send, a put or a delete. */
export interface Write extends Call {
  readonly kind: 'write'
  readonly key: string
  readonly value: LogValue
}

/** A poll of one or several keys, or one batch of a watch. */
export interface Poll extends Call {
  readonly kind: 'poll'
  /** The first position that it asks for in each key; `null` if that is not known. */
  readonly from: readonly (readonly [key: string, position: number | null])[]
  readonly hasSeveralKeys: boolean
}

export type LogInput = Write | Poll | (Call & { readonly kind: 'unchecked' })

/** What a poll returned for one key. */
export interface Batch {
  readonly key: string
  readonly from: number | null
  /** The system announced that it has removed the entries before this position. */
  readonly removedBefore: number | undefined
  readonly pairs: readonly Pair[]
}

/** A write has its position, or `null` if it was a delete that removed nothing. A poll has its batches. */
export type LogOutput = number | null | 'failed' | readonly Batch[]
export type LogOperation = Operation<LogInput, LogOutput>

/** Committed offsets only tell a client where to poll next, so Maelstrom does not check them either. */
const unchecked = ['commit_offsets', 'list_committed_offsets']
export const functions = ['send', 'poll', 'put', 'delete', 'watch', ...unchecked]

export const codec: Codec<LogInput, LogOutput> = {
  input(op) {
    const { f, key = '', node, value } = op
    if (f === 'poll' || f === 'watch') return pollOf(op)
    if (f === 'delete') return { kind: 'write', f, node, key, value: null }
    if (unchecked.includes(f)) return { kind: 'unchecked', f, node }
    if (f !== 'send' && f !== 'put') return throwUnknownFunction(f, functions)
    if (!isItem(value)) return throwUnexpected('a number, a string or a boolean as its value', f, value)
    return { kind: 'write', f, node, key, value }
  },
  output(input, output) {
    if (input.kind === 'unchecked') return null
    if (input.kind === 'poll') return batchesOf(input, output)
    if (isPosition(output) || (output === null && input.value === null)) return output
    return throwUnexpected(`${aPosition} as its result`, input.f, output)
  },
  // A poll that returns the value of a failed write is an aborted read.
  failed: 'failed',
}

const aPosition = 'a position (a whole number of at most 53 bits)'

export function isPosition(value: Json | undefined): value is number {
  return Number.isSafeInteger(value)
}

function pollOf({ f, key = '', node, value }: RecordedOp): Poll {
  const start = (given: Json | undefined) =>
    given === null || isPosition(given) ? given : throwUnexpected(`${aPosition} to start from`, f, given)
  const hasSeveralKeys = isFields(value)
  const from: Poll['from'] = hasSeveralKeys
    ? Object.entries(value).map(([name, given]) => [name, start(given)])
    : [[key, start(value)]]
  return { kind: 'poll', f, node, from, hasSeveralKeys }
}

function batchesOf({ f, from, hasSeveralKeys }: Poll, output: Json): readonly Batch[] {
  if (!hasSeveralKeys) return from.map(([key, start]) => batchOf(f, key, start, output))
  if (!isFields(output)) return throwUnexpected('an object with the entries of each key as its result', f, output)
  const starts = new Map(from)
  // A response may leave out keys. The rules judge further ones.
  const keys = new Set([...starts.keys(), ...Object.keys(output)])
  return Array.from(keys, (key) =>
    batchOf(f, key, starts.get(key) ?? null, Object.hasOwn(output, key) ? (output[key] ?? []) : []),
  )
}

function batchOf(f: string, key: string, from: number | null, given: Json): Batch {
  if (!isFields(given)) return { key, from, removedBefore: undefined, pairs: pairsOf(f, given) }
  const { removedBefore, entries = [], ...others } = given
  if (!isPosition(removedBefore) || Object.keys(others).length > 0) return throwUnexpected(aBatch, f, given)
  return { key, from, removedBefore, pairs: pairsOf(f, entries) }
}

const aBatch = 'a list of [position, value], or { removedBefore: position }, as its result'

function pairsOf(f: string, given: Json): readonly Pair[] {
  if (!Array.isArray(given)) return throwUnexpected(aBatch, f, given)
  if (given.every(isPair)) return given
  const wrong = given.find((each: Json) => !isPair(each))
  return throwUnexpected(`entries of ${aPosition} and a number, string, boolean or null`, f, wrong)
}

function isPair(given: Json): given is Pair {
  return Array.isArray(given) && given.length === 2 && isPosition(given[0]) && (given[1] === null || isItem(given[1]))
}
