/** Mistakes that the compiler finds. This file never runs; `npm run types` fails if a marked line has no error. */
import { defineFault, defineSystem, type HttpClient, http, run } from 'faultline'
import { check, register } from 'faultline/checker'
import { etcd } from 'faultline/systems'
import inventory from './inventory.ts'

// @ts-expect-error The option is `durationMs`.
const result = await run({ duration: 5 })
// @ts-expect-error There is no such outcome.
console.log(result.outcome === 'passed')
// @ts-expect-error A verdict is no boolean.
console.log(check(register, []).verdict === true)

defineSystem({
  ports: { client: 'clients' },
  start: () => ['server'],
  connect: ({ address }) => http(address),
  workloads: [inventory],
  operations: {
    // @ts-expect-error The workload says that `amount` is a number.
    restock: (client, item, amount) => client.call('POST', `/restock/${item}/${amount.trim()}`),
    sell: () => true,
    count: () => 0,
  },
})

defineSystem({
  ...etcd,
  operations: {
    ...etcd.operations,
    // @ts-expect-error The client of etcd is `{ http, serializable }`.
    delete: (client, key) => client.del(key),
  },
})

defineSystem({
  ...etcd,
  workloads: [inventory],
  operations: {
    restock: () => undefined,
    sell: () => true,
    // @ts-expect-error The error is at the operation with the wrong result, not at `workloads`.
    count: () => 'none',
  },
})

// @ts-expect-error An `HttpClient` has no `post`.
defineFault<HttpClient>({ name: 'flush', begin: ({ node, withClient }) => withClient(node, (client) => client.post()) })
