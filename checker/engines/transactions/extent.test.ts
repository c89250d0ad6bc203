import { expect, test } from 'vitest'
import { explainIsolation } from './explain.ts'
import type { Transaction, TxnPart, TxnValue } from './spec/transaction.ts'

function transactionsOf(...rows: readonly (readonly [TxnPart, TxnValue])[]): Transaction[] {
  return rows.map(([part, seen], id) => {
    return { id, process: id, input: { parts: [part] }, output: [seen], call: 2 * id, return: 2 * id + 1 }
  })
}

const append = (value: number) => [{ f: 'append', key: 'x', value }, value] as const
const read = (...items: number[]) => [{ f: 'r', key: 'x' }, items] as const

test('each read of a list with an unknown item counts, also if a longer read begins with it', () => {
  const found = explainIsolation(transactionsOf(append(1), read(1), read(1, 9), append(2), read(1, 9, 2)))
  expect([found?.kind, found?.extent]).toEqual(['garbage read', { count: 2, of: 5 }])
})

test('other wrong reads of lists are counted as a lower bound', () => {
  const found = explainIsolation(transactionsOf(append(1), read(1, 1), append(2), read(1, 1, 2)))
  expect([found?.kind, found?.extent]).toEqual(['duplicate item', { count: 1, of: 4, isLowerBound: true }])
})

test('a cycle is not counted', () => {
  const found = explainIsolation(transactionsOf(append(1), append(2), read(1, 2), read(1)))
  expect([found?.kind, found?.extent]).toEqual(['stale read', undefined])
})
