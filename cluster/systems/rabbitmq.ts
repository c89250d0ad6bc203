import { http } from '../definitions/clients/http.ts'
import { defineSystem, SurelyFailed } from '../definitions/definition.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import { asOrdinaryUser } from './sql.ts'

/** RabbitMQ with quorum queues, through the HTTP interface of its management plugin. */
export const rabbitmqSystem = thirdPartySystem(
  defineSystem({
    summary: 'RabbitMQ with quorum queues (the package rabbitmq-server of Debian and Ubuntu)',
    ports: { api: 15672, amqp: 5672, distribution: 25672, epmd: 4369 },
    files: ({ all, dir, host, index }) => ({
      enabled_plugins: '[rabbitmq_management].',
      'rabbitmq.conf': [
        'loopback_users = none',
        'cluster_partition_handling = pause_minority',
        'cluster_formation.peer_discovery_backend = classic_config',
        // Each node joins those before it.
        ...all
          .slice(0, index + 1)
          .map((node, at) => `cluster_formation.classic_config.nodes.${at + 1} = rabbit@${node.host}`),
        '',
      ].join('\n'),
      'start.sh': `
        export HOME=${dir} RABBITMQ_NODENAME=rabbit@${host} RABBITMQ_USE_LONGNAME=true RABBITMQ_LOGS=-
        export RABBITMQ_CONFIG_FILE=${dir}/rabbitmq.conf RABBITMQ_ENABLED_PLUGINS_FILE=${dir}/enabled_plugins
        export RABBITMQ_LOG_BASE=${dir} RABBITMQ_MNESIA_BASE=${dir}/data ERL_CRASH_DUMP=/dev/null
        export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-setcookie faultline +S 1:1 +sbwt none'
        exec /usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server
      `,
    }),
    startsInOrder: true,
    startTimeoutMs: 60_000,
    start: () => asOrdinaryUser(['sh', 'start.sh']),
    ready: { http: 'api', path: '/' },
    connect: ({ address }) => ({
      api: http(address, { headers: { authorization: `Basic ${btoa('guest:guest')}` } }),
      known: new Set<string>(),
    }),
    close: ({ api }) => api.close(),
    operations: {
      async enqueue({ api, known }, key, value) {
        await declare(api, known, key)
        const message = { routing_key: key, payload: String(value), payload_encoding: 'string' }
        const properties = { delivery_mode: 2 }
        const { routed } = await api.call('POST', '/api/exchanges/%2F/amq.default/publish', { ...message, properties })
        if (!routed) throw new SurelyFailed('the message was not routed to the queue')
      },
      async dequeue({ api, known }, key) {
        await declare(api, known, key)
        const options = { count: 1, ackmode: 'ack_requeue_false', encoding: 'auto' }
        const [message] = await api.call('POST', `/api/queues/%2F/${key}/get`, options)
        return message ? Number(message.payload) : null
      },
    },
    // An acknowledgement that is lost lets the queue deliver the message again.
    defaults: { workload: 'queue', workloadOptions: { repeats: true }, recoveryMs: 60_000 },
    version: ['sh', '-c', 'ls /usr/lib/rabbitmq/lib'],
    needs: ['/usr/lib/rabbitmq/lib'],
    install: 'apt-get install rabbitmq-server',
  }),
)

/** Creates the queue, unless this client has already done so. */
async function declare(api: ReturnType<typeof http>, known: Set<string>, key: string): Promise<void> {
  if (known.has(key)) return
  await api.call('PUT', `/api/queues/%2F/${key}`, { durable: true, arguments: { 'x-queue-type': 'quorum' } })
  known.add(key)
}
