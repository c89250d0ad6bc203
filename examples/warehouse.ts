/** The system: how to start `server.js`, and how a client sends each operation of the workload. */
import { defineSystem, http } from 'faultline'
import { compact } from './compact.ts'
import inventory from './inventory.ts'

export default defineSystem({
  nodes: 1,
  options: { compaction: { summary: 'safe, or unsafe: it loses concurrent changes', default: 'safe' } },
  ports: { client: 'clients' },
  start: ({ port, options }) => [process.execPath, 'server.js', port.client, String(options.compaction)],
  connect: ({ address }) => http(address),
  close: (client) => client.close(),
  workloads: [inventory],
  operations: {
    restock: (client, item, amount) => client.call('POST', `/restock/${item}/${amount}`),
    sell: (client, item, amount) => client.call('POST', `/sell/${item}/${amount}`),
    count: (client, item) => client.call('GET', `/count/${item}`),
  },
  faults: [compact],
  defaults: { faults: ['kill', 'compact'], timeLimitS: 10 },
})
