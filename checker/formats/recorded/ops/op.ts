/** An op is a record with the mapping applied: its fields have roles, but its values are still as recorded. */

import { isFields, type Json } from '../../../base/data/json.ts'
import type { HistoryEvent, ReadOptions } from '../../../base/history/history.ts'
import { Unchecked } from '../../events/unchecked.ts'
import type { Mapping } from '../mapping/mapping.ts'
import type { OpenItems } from '../names/open-items.ts'
import { type AnswerRole, mayBeResponse } from '../names/roles.ts'
import type { Status } from '../names/statuses.ts'
import type { Fail } from '../table/table.ts'

/** An event as it was recorded. */
export interface Op {
  readonly type: HistoryEvent['type']
  /**
   * The outcome, if the record says more than its type (`outcomes/`). `applied` is a success that no flag can overrule.
   * `declined` is a false flag of a change, which proves a refusal only if the change has a condition.
   */
  readonly status: Status | 'applied' | 'declined' | undefined
  readonly process: number
  /** Only if the client has several processes (`paired-ids.ts`). */
  readonly client: number | undefined
  readonly f: string
  /** The name of the function in the file. */
  readonly name: string
  readonly error: string | undefined
  /** The row of its record. */
  readonly row: number
  readonly index: number
  /** In nanoseconds; NaN if it has none. */
  readonly time: number
  readonly key: Json
  /** The argument of an invocation, the answer of a completion. */
  readonly value: Json
  /** Further facts about the answer. */
  readonly answer: Answer
  /** Whether `value` is from a field for responses, although the event also has a value, which may hold its key. */
  readonly isValueApart: boolean
  /** The condition of an invocation, or the fields that a completion adds to its output (`conditions/`). */
  readonly facts: { readonly [name: string]: Json | undefined } | undefined
}

/** The recorded answer to an operation. `value` is the returned value, or an object with fields of these roles. */
export type Answer = { readonly [role in AnswerRole | 'value']?: Json | undefined }

/** An array, or a view that rebuilds the ops in each pass, so that a long history needs no memory for them. */
export interface Ops {
  /** Visits the ops in order, up to the first one for which the test holds. */
  some(test: (op: Op) => boolean): boolean
  /** The same without most reads and writes of a plain value, which tell a survey nothing new. */
  readonly unusual?: Ops
}

export function forEachOp(ops: Ops, visit: (op: Op) => void): void {
  ops.some((op) => {
    visit(op)
    return false
  })
}

/** A view stays a view. */
export function mappedOps(ops: Ops, change: (op: Op) => Op): Ops {
  if (Array.isArray(ops)) return ops.map(change)
  return {
    some: (test) => ops.some((op) => test(change(op))),
    ...(ops.unusual && { unusual: mappedOps(ops.unusual, change) }),
  }
}

export function listOf(ops: Ops): readonly Op[] {
  if (Array.isArray(ops)) return ops
  const list: Op[] = []
  forEachOp(ops, (op) => list.push(op))
  return list
}

export function findOp(ops: Ops, test: (op: Op) => boolean): Op | undefined {
  let last: Op | undefined
  return ops.some((op) => {
    last = op
    return test(op)
  })
    ? last
    : undefined
}

/** The mapping and the options of one reading of a file, and what its steps report. */
export interface Reading extends Mapping {
  readonly options: ReadOptions
  /** Whether the user's own model will receive the events. */
  readonly isForOwnModel: boolean
  readonly fail: Fail
  readonly notes: string[]
  readonly unchecked: Unchecked
  /** Later steps add the entries that depend on values, such as `result:remove=previous`. */
  readonly entries: Record<string, string>
  readonly open: OpenItems
  /** See `ofWholeFile`. */
  readonly learned: Map<unknown, unknown>
  /** Each occurrence of a field inside `options` that has no known meaning. */
  readonly unknownOptions: { readonly name: string; readonly value: Json; readonly row: number }[]
}

export function readingOf(
  mapping: Mapping,
  options: ReadOptions,
  { open, isForOwnModel }: Pick<Reading, 'open' | 'isForOwnModel'>,
): Reading {
  const { fail, notes, skipped } = mapping.table
  const unchecked = new Unchecked(
    new Map(Object.entries(mapping.columns).map(([role, { written }]) => [role, written])),
  )
  for (const name of skipped) if (mayBeResponse(name, options)) unchecked.add(name)
  return {
    ...mapping,
    options,
    fail,
    notes,
    unchecked,
    entries: Object.assign(open.entries, mapping.entries),
    open,
    isForOwnModel,
    learned: new Map(),
    unknownOptions: [],
  }
}

/** Returns what the first reading has learned from the whole file. A reading of a few keys must not infer anything else. */
export function ofWholeFile<T>({ learned }: Reading, topic: unknown, learn: () => T): T {
  if (!learned.has(topic)) learned.set(topic, learn())
  return learned.get(topic) as T
}

/** The register of Porcupine's first example, where `op` is true for a read, begins with 0. */
export function isFirstExample({ columns }: Reading): boolean {
  return columns.f?.values.some((f) => typeof f === 'boolean') === true
}

export function isOfJepsen({ isLog, columns }: Reading): boolean {
  return isLog && columns.client?.name === 'process'
}

/** The name of a key in events; empty if there is none. */
export function keyText(key: Json): string {
  return key === null ? '' : typeof key === 'object' ? textOf(key) : String(key)
}

/** The JSON text of a value, with the fields of each object in one order. */
export function textOf(value: Json): string {
  return JSON.stringify(value, (_, each: Json) =>
    isFields(each) ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1))) : each,
  )
}
