/** Counts the transactions of a whole history that have the same kind of wrong read as an anomaly. */
import type { CoreExplanation } from '../../base/object-model.ts'
import type { Dependencies, WrongRead } from './graph/dependency.ts'
import { type FailedTransaction, itemsOf, responseOf, type TxnHistory } from './spec/transaction.ts'

export type Extent = NonNullable<CoreExplanation<unknown>['extent']>

/** The wrong reads that count as each kind of anomaly. */
const readKinds: Readonly<Record<string, readonly WrongRead['kind'][]>> = {
  'internal inconsistency': ['missed own change', 'own later change'],
  'intermediate read': ['intermediate read'],
  'non-repeatable read': ['non-repeatable read'],
  'incompatible order': ['incompatible order'],
  'duplicate item': ['duplicate item'],
}

/** Returns `undefined` for other anomalies. Cycles overlap, and counting them would need a search for each. */
export function extentOf(kind: string, history: TxnHistory, { unrepeatable, wrong }: Dependencies): Extent | undefined {
  const { transactions } = history
  const of = transactions.filter((each) => responseOf(each) !== undefined).length
  if (kind === 'garbage read' || kind === 'aborted read') {
    const count = readersOfUncommitted(history, kind === 'aborted read')
    return count === 0 ? undefined : { count, of }
  }
  const same = [...wrong, ...unrepeatable].filter((each) => readKinds[kind]?.includes(each.kind))
  if (same.length === 0) return undefined
  // The checks of a list skip reads that another wrong read of it makes meaningless.
  const hasLists = transactions.some(({ input }) => input.parts.some(({ f }) => f === 'append'))
  return { count: new Set(same.map(({ read }) => read.reader)).size, of, ...(hasLists && { isLowerBound: true }) }
}

/** Counts the readers of items that only failed transactions wrote or, without `isAborted`, that none wrote. */
function readersOfUncommitted({ failed, initial, transactions }: TxnHistory, isAborted: boolean): number {
  const [committed, aborted] = [itemsByKey(transactions), itemsByKey(failed())]
  const readers = transactions.filter((transaction) => {
    const output = responseOf(transaction)
    return transaction.input.parts.some(({ f, key }, place) => {
      const seen = f === 'r' ? output?.[place] : undefined
      const isWrong = (item: unknown) =>
        item !== initial && !committed.get(key)?.has(item) && (aborted.get(key)?.has(item) ?? false) === isAborted
      return seen !== undefined && itemsOf(seen).some(isWrong)
    })
  })
  return readers.length
}

function itemsByKey(transactions: readonly FailedTransaction[]): ReadonlyMap<string, ReadonlySet<unknown>> {
  const items = new Map<string, Set<unknown>>()
  for (const part of transactions.flatMap(({ input }) => input.parts)) {
    if (part.f !== 'r') items.set(part.key, (items.get(part.key) ?? new Set()).add(part.value))
  }
  return items
}
