import { setTimeout as sleep } from 'node:timers/promises'
import type { DirectStreamAPI } from '@nats-io/jetstream'
import { withContact } from '../definitions/clients/client-errors.ts'
import { http } from '../definitions/clients/http.ts'
import { defineSystem, SurelyFailed } from '../definitions/definition.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'

const bucketName = 'faultline'
const streamName = 'log'
const directGet = `$JS.API.DIRECT.GET.${streamName}`
/**
 * All replicas serve direct gets as one queue group, so a random one would respond, whichever node the client is connected
 * to. The routes do not carry these subjects, so each node responds from its own copy, or not at all.
 */
const directGets = JSON.stringify([directGet, `${directGet}.>`])
/** A poll needs one request for each message, so it returns at most this many. */
const maxPolled = 10

/**
 * NATS JetStream with a key-value bucket on all nodes or, for the workload `log`, a stream. Reads go to the leader of the
 * bucket. Each key of a log is a subject of the stream, and a position is a sequence number of the stream.
 */
const nats = thirdPartySystem(
  defineSystem({
    summary: 'key-value buckets and streams of NATS JetStream; versions before 2.9.21 lose updates without any fault',
    minNodes: 2, // A cluster of one node never becomes ready.
    options: {
      sync_interval: {
        summary: 'when data is synced, from NATS 2.10 on: always, or a time such as 10s',
        default: 'default',
      },
    },
    ports: { client: 'clients', monitor: 'clients', peer: 'peers' },
    parallel: true,
    files: ({ id, listen, options, others, shown }) => ({
      'node.conf': `
        server_name: ${id}
        listen: "${listen.client}"
        http: "${listen.monitor}"
        jetstream { store_dir: "data", max_mem: 64M, max_file: 1G${syncSetting(options.sync_interval)} }
        cluster {
          name: faultline
          listen: "${listen.peer}"
          cluster_advertise: "${shown.peer}"
          routes: [${others.map((node) => `"nats-route://${node.shown.peer}"`).join(', ')}]
          permissions { import { deny: ${directGets} }, export { deny: ${directGets} } }
        }`,
    }),
    start: () => ['nats-server', '-c', 'node.conf'],
    ready: { http: 'monitor', path: '/healthz' },
    async prepare(nodes, workload?) {
      const [first] = nodes
      if (first === undefined) return
      const { connection, buckets, manager } = await open(first.listen.client)
      const replicas = Math.min(nodes.length, 5)
      // The bucket and the stream would each have a leader, so a run gets only one of them.
      if (workload?.operations.poll === undefined) await buckets.create(bucketName, { replicas, allow_direct: false })
      else {
        await manager.streams.add({
          name: streamName,
          subjects: [subjectOf('>')],
          num_replicas: replicas,
          allow_direct: true,
        })
        const { cluster } = await manager.streams.info(streamName)
        const holders = [cluster?.leader, ...(cluster?.replicas ?? []).map(({ name }) => name)]
        for (const { id, listen } of nodes) if (holders.includes(id)) await awaitDirectGets(listen.client)
      }
      await connection.close()
    },
    async connect({ listen }) {
      const { connection, buckets, manager, streams } = await open(listen.client)
      const bucket = await buckets.open(bucketName, { allow_direct: false })
      return { connection, bucket, streams, direct: manager.direct, monitor: http(listen.monitor ?? '') }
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
          // biome-ignore lint/plugin: an error of NATS
          if (error instanceof Error && error.message.includes('wrong last sequence')) {
            throw withContact(new SurelyFailed(error.message), 'responded')
          }
          throw error
        }
      },
      delete: ({ bucket }, key) => bucket.delete(key),
      send: async ({ streams }, key: string, value: number) =>
        (await streams.publish(subjectOf(key), JSON.stringify(value))).seq,
      poll: ({ direct }, key: string, from: number) => messagesFrom(direct, subjectOf(key), from),
    },
    /** Whether the node leads the bucket or stream, and not the whole of JetStream. Each has at most five replicas. */
    async leads({ monitor }, { id }) {
      const { account_details: accounts } = await monitor.call('GET', '/jsz?accounts=1&streams=1')
      return accounts?.[0]?.stream_detail?.[0]?.cluster.leader === id
    },
    // Updates are lost if several clients write and compare-and-set one key at the same time: see nats-server issue
    // 4320.
    defaults: { workload: 'register', workloadOptions: { rate: 0, keys: 1, cas: 60 }, faults: [], timeLimitS: 10 },
    vary: {
      // Later versions fail only under faults, and take up to 10 s to replace a leader.
      timeLimitS: [45],
      workloadOptions: { rate: [20], keys: [1, 4, 16] },
      exclude: { power: 'NATS syncs only every two minutes, unless you pass `--set sync_interval=always`' },
    },
    version: ['nats-server', '--version'],
    install: 'apt-get install nats-server',
    packages: ['@nats-io/transport-node', '@nats-io/jetstream', '@nats-io/kv'],
  }),
)

export const natsSystem = { ...nats, payloads: { isDrawn: true } }

/** NATS 2.9 refuses a configuration that names the setting. */
function syncSetting(interval: unknown = 'default'): string {
  return interval === 'default' ? '' : `, sync_interval: "${interval}"`
}

function subjectOf(key: string): string {
  return `${streamName}.${key}`
}

/** A follower begins to serve direct gets seconds after the stream was created. Until then it would look like no replica. */
async function awaitDirectGets(server?: string): Promise<void> {
  const { connection } = await open(server)
  const isServed = () => connection.request(directGet, '{"seq":1}', { timeout: 500 }).then(Boolean, () => false)
  // If the start takes too long, the tester kills the node, which closes the connection.
  while (!connection.isClosed() && !(await isServed())) await sleep(100)
  await connection.close()
}

/**
 * Reads with direct gets, which the client's node serves from its own copy of the stream. A consumer would add its own state and
 * redeliveries. Each get returns the next message of the subject, so a lagging replica can only end the list early.
 */
async function messagesFrom(direct: DirectStreamAPI, subject: string, from: number): Promise<[number, number][]> {
  const messages: [number, number][] = []
  let seq = Math.max(from, 1)
  while (messages.length < maxPolled) {
    const message = await direct.getMessage(streamName, { seq, next_by_subj: subject })
    if (message === null) break
    messages.push([message.seq, message.json()])
    seq = message.seq + 1
  }
  return messages
}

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
  const streams = jetstream(connection, { timeout: 15_000 })
  return { connection, streams, buckets: new Kvm(streams), manager: await streams.jetstreamManager(false) }
}
