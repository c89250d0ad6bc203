import { http } from '../clients/http.ts'
import { defineSystem, SurelyFailed } from '../definitions/definition.ts'
import { externalSystem } from '../third-party/external-system.ts'

const bucketName = 'faultline'

/** NATS with a key-value bucket of JetStream on all nodes. Reads go to the leader of the bucket. */
export const natsSystem = externalSystem(
  defineSystem({
    summary: 'key-value buckets of NATS JetStream; versions before 2.9.21 lose updates without any fault',
    minNodes: 2, // A cluster of one node never becomes ready.
    ports: { client: 'clients', monitor: 'clients', peer: 'peers' },
    files: ({ id, listen, others, shown }) => ({
      'node.conf': `
        server_name: ${id}
        listen: "${listen.client}"
        http: "${listen.monitor}"
        jetstream { store_dir: "data", max_mem: 64M, max_file: 1G }
        cluster {
          name: faultline
          listen: "${listen.peer}"
          cluster_advertise: "${shown.peer}"
          routes: [${others.map((node) => `"nats-route://${node.shown.peer}"`).join(', ')}]
        }`,
    }),
    start: () => ['nats-server', '-c', 'node.conf'],
    ready: { http: 'monitor', path: '/healthz' },
    async prepare(nodes) {
      const [first] = nodes
      if (first === undefined) return
      const { connection, buckets } = await open(first.listen.client)
      await buckets.create(bucketName, { replicas: Math.min(nodes.length, 5), allow_direct: false })
      await connection.close()
    },
    async connect({ listen }) {
      const { connection, buckets } = await open(listen.client)
      const bucket = await buckets.open(bucketName, { allow_direct: false })
      return { connection, bucket, monitor: http(listen.monitor ?? '') }
    },
    close({ connection, monitor }) {
      monitor.close()
      return connection.close()
    },
    operations: {
      async read({ bucket }, key) {
        const entry = await bucket.get(key)
        return entry?.operation === 'PUT' ? entry.json<string | number>() : null
      },
      write: ({ bucket }, key, value) => bucket.put(key, JSON.stringify(value)),
      /** NATS compares revisions, not values. */
      async cas({ bucket }, key, from, to) {
        const entry = await bucket.get(key)
        const value = entry?.operation === 'PUT' ? entry.json() : null
        if (value !== from) return false
        try {
          await bucket.put(key, JSON.stringify(to), { previousSeq: entry?.revision ?? 0 })
          return true
        } catch (error) {
          if (error instanceof Error && error.message.includes('wrong last sequence')) {
            throw new SurelyFailed(error.message)
          }
          throw error
        }
      },
      delete: ({ bucket }, key) => bucket.delete(key),
    },
    /** Whether the node leads the bucket, and not the whole of JetStream. A bucket has at most five replicas. */
    async leads({ monitor }, { id }) {
      const { account_details: accounts } = await monitor.call('GET', '/jsz?accounts=1&streams=1')
      return accounts?.[0]?.stream_detail?.[0]?.cluster.leader === id
    },
    // Updates are lost if several clients write and compare-and-set one key at the same time: see nats-server issue
    // 4320.
    defaults: { workload: 'register', workloadOptions: { rate: 0, keys: 1, cas: 60 }, faults: [], timeLimitS: 10 },
    // Later versions fail only under faults, and take up to 10 s to replace a leader.
    vary: { timeLimitS: [45], workloadOptions: { rate: [20], keys: [1, 4, 16] } },
    version: ['nats-server', '--version'],
    install: 'apt-get install nats-server',
    packages: ['@nats-io/transport-node', '@nats-io/jetstream', '@nats-io/kv'],
  }),
)

/**
 * A client that ignores updates about the cluster stays connected to its node. The time limit of 15 s never matters,
 * because those of the tester are shorter.
 */
async function open(server = '') {
  const [{ connect }, { jetstream }, { Kvm }] = await Promise.all([
    import('@nats-io/transport-node'),
    import('@nats-io/jetstream'),
    import('@nats-io/kv'),
  ])
  const connection = await connect({ servers: server, reconnect: false, ignoreClusterUpdates: true })
  return { connection, buckets: new Kvm(jetstream(connection, { timeout: 15_000 })) }
}
