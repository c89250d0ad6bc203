/**
 * Transactions that atomically read and change several keys: strict serializability. An operation is a `txn` as Jepsen
 * and Elle record it, `[["r", "x", null], ["w", "y", 1], ["append", "z", 2]]`. The answer is the same list with the
 * values that were read. A key holds either a written value or a list of appended items.
 */
import type { IsolationLevel, Item, ObjectModel } from '../object-model.ts'
import { codec } from './codec.ts'
import { explainIsolation } from './explain.ts'
import { isolationProcedure } from './isolation.ts'
import { definitionOf, withoutOthers } from './levels.ts'

export type TxnPart =
  | { readonly f: 'r'; readonly key: string }
  | { readonly f: 'w'; readonly key: string; readonly value: Item | null }
  | { readonly f: 'append'; readonly key: string; readonly value: Item }

export interface TxnInput {
  /** Separates stores that have nothing in common, as `jepsen.independent` does. */
  readonly key?: string
  readonly parts: readonly TxnPart[]
}

/** The value that each part read; `undefined` for parts that change a key. */
export type TxnOutput = readonly (TxnValue | undefined)[]

/** `null` means that the key is absent. */
export type TxnValue = Item | null | readonly Item[]

/** Has only the keys that were changed. */
export type TxnState = Readonly<Record<string, TxnValue>>

const functions = ['txn']
const refused: readonly TxnState[] = []

/** Creates the model with this initial value of every key. The level applies to the procedure, not to `step`. */
function transactionsFrom(initial: Item | null, level: IsolationLevel): ObjectModel<TxnState, TxnInput, TxnOutput> {
  return {
    summary: 'transactions over several keys: txn ([["r", key, null], ["w", key, value], ["append", key, item], …])',
    functions,
    withInitial: (value) => transactionsFrom(value, level),
    withIsolation: (other) => transactionsFrom(initial, other),
    init: () => ({}),
    key: ({ key }) => key,
    step(state, { parts }, output) {
      let next = state
      for (const [place, part] of parts.entries()) {
        // A key can have the name of an inherited property.
        const present = (Object.hasOwn(next, part.key) ? next[part.key] : initial) ?? null
        if (part.f === 'r') {
          const seen = output?.[place]
          if (seen !== undefined && !isSame(present, seen)) return refused
        } else next = { ...next, [part.key]: part.f === 'w' ? part.value : [...itemsOf(present), part.value] }
      }
      return [next]
    },
    readOnly: ({ parts }) => parts.every(({ f }) => f === 'r'),
    scope: ({ parts }) => parts.map(({ key }) => key),
    describeOperation: ({ parts }, output) => parts.map((part, place) => describe(part, output?.[place])).join(', '),
    describeState: (state) => JSON.stringify(state),
    procedures: [isolationProcedure(level, initial)],
    explain(_core, _at, { operations, failed }) {
      const found = explainIsolation(operations, { initial, promised: level, failed: failed() })
      return found && { ...found, proof: definitionOf(level, this, withoutOthers(found.operations, operations)) }
    },
    codec,
  }
}

export const transactions = transactionsFrom(null, 'strict-serializable')

function itemsOf(value: TxnValue): readonly Item[] {
  if (value === null) return []
  return isList(value) ? value : [value]
}

/** Whether a read returned the current value. An empty list equals an absent key. */
function isSame(present: TxnValue, seen: TxnValue): boolean {
  if (!isList(present) && !isList(seen)) return present === seen
  return itemsOf(present).length === itemsOf(seen).length && isBeginning(present, seen)
}

function isBeginning(present: TxnValue, seen: TxnValue): boolean {
  const items = itemsOf(seen)
  return itemsOf(present).every((item, place) => item === items[place])
}

function describe(part: TxnPart, seen: TxnValue | undefined): string {
  if (part.f === 'r') return `read ${part.key} -> ${seen === undefined ? '?' : JSON.stringify(seen)}`
  return `${part.f === 'w' ? 'write' : 'append'} ${part.key} ${JSON.stringify(part.value)}`
}

function isList<T>(value: T | readonly T[] | undefined): value is readonly T[] {
  return Array.isArray(value)
}
