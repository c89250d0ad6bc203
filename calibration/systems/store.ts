/** A small store that is correct in several layouts, and has one bug for each kind of fault. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { operationsFor } from '../../cluster/definitions/clients/signatures.ts'
import { type ClientProgram, type DefinedNode, defineSystem, http } from '../../index.ts'
import type { NodeConfig } from './store-node.ts'

/** The store has no `write`, as some systems can only append. Registers change by compare-and-set. */
const names = ['read', 'cas', 'delete', 'append', 'add', 'enqueue', 'dequeue', 'txn', 'echo']
names.push('transfer', 'balances', 'acquire', 'release', 'generate', 'send', 'poll', 'put')
const operations = operationsFor(names, (client: ClientProgram, request) => client.call(request))

export default defineSystem({
  summary: 'a small store in which each key has a fixed owner',
  options: {
    layout: { summary: 'forwarding or refusing: n1 owns all keys; shards: each node owns some', default: 'forwarding' },
    arbiter: { summary: 'the last node keeps no data, and refuses all requests', default: false },
    declared: { summary: 'the definition names the arbiter and the shards', default: true },
    sums: { summary: 'a read returns the sum of what was added, for counters', default: false },
    format: { summary: 'the format of the log: 1 or 2', default: 1, min: 1, max: 2 },
    bug: {
      summary:
        'stale-reads, retries, no-log, no-fsync, ignores-errors, one-copy, wall-clock, torn-reads, any-releases, reused-tokens, skips-entries, drops-deletes, lossy-shutdown, asserts-at-shutdown or misreads-old-log; ignores-sigterm and throws-at-shutdown are harmless',
      default: 'none',
    },
  },
  ports: { http: 'both' },
  start({ all, index, options, port }) {
    const config: NodeConfig = {
      index,
      port: port.http ?? 0,
      members: all.filter(keepsData).map(({ shown }) => shown.http ?? ''),
      layout: String(options.layout),
      bug: String(options.bug),
      format: Number(options.format),
    }
    return [process.execPath, join(import.meta.dirname, 'store-node.ts'), JSON.stringify(config)]
  },
  stopTimeoutMs: 2000,
  upgrade: { options: { format: 2 } },
  servesClients: (node) => keepsData(node) || !node.options.declared,
  connect({ address, options }) {
    const client = http(address, { surelyFailed: [409] })
    return {
      async call(request: object) {
        const { value } = await client.call('POST', '/', request)
        return options.sums && Array.isArray(value) ? value.reduce((sum, each) => sum + each, 0) : value
      },
      close: () => client.close(),
    }
  },
  operations: { ...operations, watch },
  async leads(client, { index, options }) {
    await client.call({ f: 'status' })
    return index === 0 || options.layout === 'shards'
  },
  group: (_client, { index, options }) => (options.layout === 'shards' && options.declared ? index : 'all'),
  applied: (client) => client.call({ f: 'status' }),
  defaults: { workload: 'append' },
})

type Batch = readonly (readonly [position: number, value: number | null])[]

/** Returns a stream of batches once the node has accepted the watch. It ends with an error when its client is closed. */
async function watch(client: ClientProgram, key: string, start: number): Promise<AsyncIterable<Batch>> {
  const poll = (from: number): Promise<Batch> => client.call({ f: 'watch', key, value: from })
  const first = await poll(start)
  return (async function* () {
    for (let from = start, batch = first; ; batch = await poll(from)) {
      from = (batch.at(-1)?.[0] ?? from - 1) + 1
      if (batch.length > 0) yield batch
      else await sleep(50)
    }
  })()
}

function keepsData({ all, index, options }: DefinedNode): boolean {
  return !options.arbiter || index < all.length - 1
}
