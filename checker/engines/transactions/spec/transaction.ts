/** Transactions, and the values that they read and change. */
import { type Item, isItem } from '../../../base/object-model.ts'
import { isPending, type Operation } from '../../../base/operation.ts'

export type TxnPart =
  | { readonly f: 'r'; readonly key: string }
  | { readonly f: 'w'; readonly key: string; readonly value: Item | null }
  | { readonly f: 'append'; readonly key: string; readonly value: Item }

export interface TxnInput {
  /** Separates stores that have nothing in common, as `jepsen.independent` does. */
  readonly key?: string
  readonly parts: readonly TxnPart[]
}

/** The value that each part read; `undefined` for parts that change a key, and for reads whose value is unknown. */
export type TxnOutput = readonly (TxnValue | undefined)[]

/** `null` means that the key is absent. */
export type TxnValue = Item | null | readonly Item[]

/** Has only the keys that were changed. */
export type TxnState = Readonly<Record<string, TxnValue>>

export type Transaction = Operation<TxnInput, TxnOutput>

export type FailedTransaction = Pick<Transaction, 'id' | 'input'>

export interface TxnHistory {
  /** The transactions that committed or may have. Other files refer to them by their indexes. */
  readonly transactions: readonly Transaction[]
  /** The value of every key at the start. */
  readonly initial: Item | null
  failed(): readonly FailedTransaction[]
}

export function isList<T>(value: T | readonly T[] | undefined): value is readonly T[] {
  return Array.isArray(value)
}

export function itemsOf(value: TxnValue): readonly Item[] {
  if (value === null) return []
  return isList(value) ? value : [value]
}

/** Whether a read returned the current value. An empty list equals an absent key. */
export function isSame(present: TxnValue, seen: TxnValue): boolean {
  if (!isList(present) && !isList(seen)) return present === seen
  const [a, b] = [itemsOf(present), itemsOf(seen)]
  return a.length === b.length && commonLength(a, b) === a.length
}

/** The length of the longest common prefix. */
export function commonLength(a: readonly Item[], b: readonly Item[]): number {
  let length = 0
  while (length < a.length && a[length] === b[length]) length++
  return length
}

/** The value of a key after one part of a transaction. */
export function valueAfter(present: TxnValue, part: TxnPart): TxnValue {
  if (part.f === 'r') return present
  return part.f === 'w' ? part.value : [...itemsOf(present), part.value]
}

/** What a transaction read. A pending one has no response, so nothing is known about its reads. */
export function responseOf(transaction: Transaction): TxnOutput | undefined {
  return isPending(transaction) ? undefined : transaction.output
}

/** Names the session of a transaction. Separate stores have separate sessions. */
export function sessionOf({ process, input }: Transaction): string {
  return `${process} ${input.key ?? ''}`
}

/** Whether an output has a value at the place of each read, and no other value than the written one at other places. */
export function isResponse({ parts }: TxnInput, output: TxnOutput): boolean {
  const fits = (part: TxnPart, place: number) => {
    const seen = output[place]
    if (part.f !== 'r') return seen === undefined || seen === null || seen === part.value
    return place < output.length
  }
  return isList(output) && output.length <= parts.length && parts.every(fits)
}

/**
 * Throws a `TypeError` if the output of a transaction does not belong to its parts, or still has the recorded form
 * `["r", key, value]`. A verdict would be about reads that did not happen.
 */
export function checkResponse({ id, input, output }: Transaction): void {
  const isValue = (seen: TxnValue | undefined) => {
    if (!isList(seen)) return seen === undefined || seen === null || isItem(seen)
    const [f, key] = seen
    const isPart = seen.length === 3 && f === 'r' && input.parts.some((part) => part.key === String(key))
    return !isPart && seen.every(isItem)
  }
  if (output === undefined || (isResponse(input, output) && output.every(isValue))) return
  throw new TypeError(
    `the output ${JSON.stringify(output)} of transaction ${id} does not match its parts ${JSON.stringify(input.parts)}; ` +
      'expected the value of each read at the place of that read, and undefined at the place of each write or append',
  )
}
