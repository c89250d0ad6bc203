/** Maelstrom's workload of this name. It is `transactions` with Maelstrom's keys and values, and its choice of nodes. */
import { defineWorkload } from '../definition/api.ts'
import { drawTransactions, maelstromOptions } from './isolation.ts'
import { transactions } from './transactions.ts'

export const txnListAppend = defineWorkload({
  ...transactions,
  name: 'txn-list-append',
  summary: "transactions on lists with Maelstrom's defaults; each client stays with one node",
  options: maelstromOptions,
  generator: (options, random) => drawTransactions({ f: 'txn', change: 'append' }, options, random),
})
