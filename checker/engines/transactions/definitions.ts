/**
 * The isolation levels, defined by what transactions may read (Crooks et al., "Seeing is believing", PODC 2017).
 * Transactions commit one after another, and each commit makes a new state. This is too slow to decide a history, but it
 * can confirm the cause of a violation.
 */
import type { Model } from '../../base/model.ts'
import type { IsolationLevel, Item } from '../../base/object-model.ts'
import { isPending, type Operation, precedesInProcess } from '../../base/operation.ts'
import { rules } from './spec/levels.ts'
import {
  commonLength,
  itemsOf,
  responseOf,
  sessionOf,
  type Transaction,
  type TxnHistory,
  type TxnInput,
  type TxnOutput,
  type TxnPart,
  type TxnState,
} from './spec/transaction.ts'

/** A state, and the transaction that made it. The initial state has none. */
interface Commit {
  readonly state: TxnState
  readonly by?: Transaction
}

export interface Definition {
  /** Its state consists of all commits so far. */
  readonly model: Model<readonly Commit[], Transaction, never>
  /** The operations have no times, unless the level respects real time. */
  readonly operations: readonly Operation<Transaction, never>[]
}

/** The level allows the history if the returned operations are legal. `store` is the model of a single copy. */
export function definitionOf(
  level: IsolationLevel,
  store: Model<TxnState, TxnInput, TxnOutput>,
  history: TxnHistory,
): Definition {
  const { reads, follows } = rules[level]
  const { transactions } = history
  const model: Definition['model'] = {
    init: () => [{ state: store.init() }],
    step(commits, transaction) {
      const { input } = transaction
      const output = responseOf(transaction)
      const [next = {}] = store.step(commits.at(-1)?.state ?? {}, input, undefined)
      const canRead = ({ state }: Commit, seen = output) => store.step(state, input, seen).length > 0
      const isEarlier = (other: Transaction) =>
        follows !== 'none' && sessionOf(other) === sessionOf(transaction) && precedesInProcess(other, transaction)
      const changed = new Set(changesOf([transaction]).map(({ key }) => key))
      const mustBeSeen = ({ by }: Commit) =>
        by !== undefined && (isEarlier(by) || changesOf([by]).some(({ key }) => changed.has(key)))
      const isAllowed = {
        dirty: () => fitsDirtyReads(next, history),
        committed: () =>
          input.parts.every((_, read) => {
            const seen = output?.map((value, place) => (place === read ? value : undefined))
            return commits.some((commit) => canRead(commit, seen))
          }),
        snapshot: () => commits.slice(Math.max(0, commits.findLastIndex(mustBeSeen))).some((each) => canRead(each)),
        latest: () => commits.slice(-1).some((each) => canRead(each)),
      }
      const isInTurn = transactions.filter(isEarlier).every((each) => commits.some(({ by }) => by === each))
      return isInTurn && isAllowed[reads]() ? [[...commits, { state: next, by: transaction }]] : []
    },
  }
  const operations = transactions.map((each) => ({
    ...each,
    input: each,
    output: undefined,
    ...(follows !== 'time' && { call: 0, return: isPending(each) ? each.return : 0 }),
  }))
  return { model, operations }
}

/**
 * Whether all reads of a history can be dirty reads, if this is one of its states. A read may show any change, also one
 * that failed. But it shows acknowledged appends in the order of their commits and without gaps, apart from the reader's
 * own appends at its end.
 */
function fitsDirtyReads(state: TxnState, { transactions, initial, failed }: TxnHistory): boolean {
  const changes = Map.groupBy(changesOf([...transactions, ...failed()]), ({ key }) => key)
  const acknowledged = new Set(changesOf(transactions.filter((each) => !isPending(each))))
  return transactions.every((reader) =>
    reader.input.parts.every(({ f, key }, place) => {
      const seen = responseOf(reader)?.[place]
      if (f !== 'r' || seen === undefined) return true
      const [items, all] = [itemsOf(seen), changes.get(key) ?? []]
      const sourcesOf = (item: Item | null) => all.filter(({ value }) => value === item)
      const isKnown = (item: Item | null) => item === initial || sourcesOf(item).length > 0
      if (all.every((part) => part.f === 'w')) return items.length < 2 && isKnown(items[0] ?? null)
      if (all.some((part) => part.f === 'w')) return items.every(isKnown)
      if (initial !== null && items[0] !== initial) return false
      const appended = initial === null ? items : items.slice(1)
      if (appended.some((item) => appended.filter((each) => each === item).length > sourcesOf(item).length))
        return false
      const isOrdered = (item: Item) =>
        item !== initial && sourcesOf(item).length === 1 && sourcesOf(item).every((part) => acknowledged.has(part))
      const isOwn = (item: Item) => sourcesOf(item).some((part) => reader.input.parts.includes(part))
      const ordered = items.filter(isOrdered)
      const others = ordered.slice(0, ordered.findLastIndex((item) => !isOwn(item)) + 1)
      const present = itemsOf(Object.hasOwn(state, key) ? (state[key] ?? null) : null).filter(isOrdered)
      return commonLength(others, present) === Math.min(others.length, present.length)
    }),
  )
}

function changesOf(transactions: readonly Pick<Transaction, 'input'>[]): readonly Exclude<TxnPart, { f: 'r' }>[] {
  return transactions.flatMap(({ input }) => input.parts.filter((part) => part.f !== 'r'))
}

/**
 * Some transactions of a history, as if there had been no others. If a level allows the whole history, it also allows
 * these. A list that is read loses the items that others appended. A read of a register says nothing if another transaction wrote the
 * same value. A read of a key with both writes and appends says nothing if another transaction changed it, unless it has
 * an item that was never written.
 */
export function withoutOthers(history: TxnHistory, members: readonly number[]): TxnHistory {
  const { transactions, initial, failed } = history
  const some = members.flatMap((index) => transactions[index] ?? [])
  const none = () => ({ functions: new Set<string>(), possible: new Set([initial]), foreign: new Set<Item | null>() })
  const keys = new Map(some.flatMap(({ input }) => input.parts.map(({ key }) => [key, none()])))
  for (const { key, value } of changesOf(failed())) keys.get(key)?.possible.add(value)
  const isMember = new Set(some)
  for (const each of transactions) {
    for (const { f, key, value } of changesOf([each])) {
      const ofKey = keys.get(key)
      ofKey?.functions.add(f)
      ofKey?.possible.add(value)
      if (!isMember.has(each)) ofKey?.foreign.add(value)
    }
  }
  const read = new Set(
    some.flatMap((each) => each.input.parts.filter(({ f }) => f === 'r' && responseOf(each)).map(({ key }) => key)),
  )
  const reduced = some.map((each) => {
    const kept = each.input.parts.flatMap((part, place) => {
      const seen = responseOf(each)?.[place]
      const { functions, possible, foreign } = keys.get(part.key) ?? none()
      if (part.f === 'append' && functions.size === 1 && foreign.has(part.value) && read.has(part.key)) return []
      if (part.f !== 'r' || seen === undefined || foreign.size === 0) return { part, seen }
      const items = itemsOf(seen)
      if (functions.size > 1) return { part, seen: items.every((item) => possible.has(item)) ? undefined : seen }
      const isKept = (item: Item, place: number) => !foreign.has(item) || (place === 0 && item === initial)
      if (functions.has('append')) return { part, seen: items.filter(isKept) }
      return { part, seen: items.length < 2 && foreign.has(items[0] ?? null) ? undefined : seen }
    })
    const input = { ...each.input, parts: kept.map(({ part }) => part) }
    return { ...each, input, output: responseOf(each) && kept.map(({ seen }) => seen) }
  })
  return { transactions: reduced, initial, failed }
}
