/** The workload: clients restock, sell and count items. Each item must behave like one counter that is never negative. */
import { defineWorkload } from 'faultline'
import * as v from 'valibot'

export default defineWorkload({
  name: 'inventory',
  guarantee: 'no item was lost or sold twice',
  operations: {
    restock: { takes: v.number() },
    sell: { takes: v.number(), returns: v.boolean() },
    count: { returns: v.number(), readOnly: true },
  },
  *client({ send, key, random }) {
    const item = key()
    const sale = yield* send.sell(item, random.between(1, 3))
    if (sale.type === 'ok' && !sale.result) yield* send.restock(item, 5)
    yield* send.count(item)
  },
  finalRead: 'count',
  model: {
    init: () => 0,
    step(stock, request) {
      if (request.f === 'restock') return { state: stock + request.value }
      if (request.f === 'count') return { state: stock, result: stock }
      return stock >= request.value ? { state: stock - request.value, result: true } : { state: stock, result: false }
    },
  },
})
