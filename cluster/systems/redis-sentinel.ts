import { DefinitionError } from '../base/definition-error.ts'
import { withContact } from '../definitions/clients/client-errors.ts'
import { defineSystem, SurelyFailed } from '../definitions/definition.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import type { Lease } from './requests.ts'

/**
 * Redis with one Sentinel per node. The Sentinels replace a master that does not answer. Masters acknowledge writes
 * before their replicas have them, so a failover loses acknowledged writes.
 */
export const redisSentinelSystem = thirdPartySystem(
  defineSystem({
    summary: 'Redis with Sentinel (the package redis-server of Debian and Ubuntu)',
    minNodes: 3, // A Sentinel is elected by a majority of all, also without the one of a dead master.
    options: {
      'min-replicas-to-write': { summary: 'a master with fewer connected replicas refuses writes', default: 0 },
      appendfsync: { summary: 'when writes are synced: always, everysec or no', default: 'everysec' },
      'min-replicas-max-lag': { summary: 'seconds of silence after which a replica does not count', default: 10 },
    },
    ports: { redis: 'both', sentinel: 'peers' },
    parallel: true,
    files: ({ all, index, options, port, shownPort }) => ({
      'redis.conf': lines(
        `port ${port.redis}`,
        'bind 127.0.0.1',
        'appendonly yes',
        `appendfsync ${options.appendfsync}`,
        'save ""',
        'replica-announce-ip 127.0.0.1',
        `replica-announce-port ${shownPort.redis}`,
        index === 0 ? '' : `replicaof 127.0.0.1 ${all[0]?.shownPort.redis}`,
        'repl-diskless-sync-delay 0',
        'repl-ping-replica-period 1',
        'repl-timeout 5',
        `min-replicas-to-write ${options['min-replicas-to-write']}`,
        `min-replicas-max-lag ${options['min-replicas-max-lag']}`,
      ),
      'sentinel.conf': lines(
        `port ${port.sentinel}`,
        'bind 127.0.0.1',
        'sentinel announce-ip 127.0.0.1',
        `sentinel announce-port ${shownPort.sentinel}`,
        `sentinel monitor main 127.0.0.1 ${all[0]?.shownPort.redis} ${Math.floor(all.length / 2) + 1}`,
        'sentinel down-after-milliseconds main 1000',
        'sentinel failover-timeout main 1000',
        // Without these lines, Sentinels need ten seconds to find replicas that connect late.
        ...all.slice(1).map((node) => `sentinel known-replica main 127.0.0.1 ${node.shownPort.redis}`),
      ),
    }),
    start: ({ all }) => ({
      redis: ['redis-server', 'redis.conf'],
      // Sentinels that start before the first master would replace it.
      sentinel: [
        ...['sh', '-c', 'grep -q myid sentinel.conf || until redis-cli -p "$0" ping; do sleep 0.1; done; exec "$@"'],
        ...[all[0]?.shownPort.redis ?? 0, 'redis-server', 'sentinel.conf', '--sentinel'],
      ],
    }),
    ready: {
      redis: { say: 'redis', send: 'PING\r\n', expect: /PONG/ },
      sentinel: { say: 'sentinel', send: 'INFO sentinel\r\n', expect: /sentinels=[3-9]/ },
    },
    async connect({ port }) {
      const client = await open(port.redis)
      let sentinel: ReturnType<typeof open> | undefined
      return {
        async send(...command: string[]) {
          try {
            return await client.sendCommand(command)
          } catch (error) {
            // biome-ignore lint/plugin: an error of Redis
            if (error instanceof Error && refusals.test(error.message))
              throw withContact(new SurelyFailed(error.message), 'responded')
            throw error
          }
        },
        /** Replicas answer GET too, so one transaction also asks for the role. */
        async readAtMaster(key: string) {
          const [role, value] = await client.multi().addCommand(['ROLE']).addCommand(['GET', key]).exec()
          if (!String(role).startsWith('master'))
            throw withContact(new SurelyFailed('READONLY: the node is a replica'), 'responded')
          return value
        },
        /** Replicas serve it too. One that lags returns fewer entries, which a poll may. */
        readStream: (key: string, start: string) => client.xRange(key, start, '+', { COUNT: 100 }),
        /** What the node's own Sentinel knows of the master. */
        async master(): Promise<Record<string, string>> {
          sentinel ??= open(port.sentinel)
          return (await sentinel).sendCommand(['SENTINEL', 'MASTER', 'main'])
        },
        close() {
          client.destroy()
          sentinel?.then((each) => each.destroy()).catch(() => undefined)
        },
      }
    },
    operations: {
      read: async ({ readAtMaster }, key) => decode(await readAtMaster(key)),
      write: ({ send }, key, value) => send('SET', key, String(value)),
      cas: async ({ send }, key, from, to) =>
        Number(await send('EVAL', compareAndSet, '1', key, String(from ?? ''), String(to))) === 1,
      delete: ({ send }, key) => send('DEL', key),
      append: ({ send }, key, text) => send('APPEND', key, text),
      acquire: async ({ send }, lock: string, { owner, leaseMs }: Lease) =>
        Number(await send('EVAL', acquire, '2', lock, `${lock}:token`, owner, String(leaseMs))) || false,
      release: async ({ send }, lock: string, { owner }: Pick<Lease, 'owner'>) =>
        Number(await send('EVAL', release, '1', lock, owner)) === 1,
      generate: async ({ send }, key: string) => Number(await send('INCR', key)),
      send: async ({ send }, key: string, value: number) =>
        positionOf(String(await send('XADD', key, '*', 'value', String(value)))),
      async poll({ readStream }, key: string, from: number) {
        const entries = await readStream(key, `${Math.floor(from / idsPerMs)}-${from % idsPerMs}`)
        return (entries ?? []).map(({ id, message }): [number, number] => [positionOf(id), Number(message.value)])
      },
    },
    // A master that its own Sentinel does not name has been replaced, or its promotion has not ended. It answers clients
    // all the same, so it counts as a leader, but of term 0, so that faults hit the real one.
    async leads({ send, master }, { shownPort }) {
      if (!String(await send('ROLE')).startsWith('master')) return false
      const { port, flags = '', 'config-epoch': epoch } = await master()
      // During a failover, Sentinel already gives the new epoch with the port of the old master.
      const isNamed = Number(port) === shownPort.redis && !flags.includes('failover_in_progress')
      return { term: isNamed ? 1 + Number(epoch) : 0 }
    },
    defaults: {
      workload: 'append', // Lost writes cannot be counted, because later writes replace them.
      faults: ['partition:isolate-leader', 'kill:leader'],
      timeLimitS: 60,
      recoveryMs: 30_000, // After a heal, Sentinels need up to 15 s to make a replica of the old master.
    },
    vary: {
      exclude: {
        power: 'Redis syncs only once a second, unless you pass `--set appendfsync=always`',
        clock: 'after a jump of its clock, a Sentinel stops acting for 30 s',
      },
    },
    version: ['redis-server', '--version'],
    install: 'apt-get install redis-server',
    packages: ['redis'],
  }),
)

/**
 * All clients are copies of this one, because the package needs 100 ms for a client whose options differ from those of
 * the last client.
 */
let template: ReturnType<typeof load> | undefined

async function open(port = 0) {
  template ??= load()
  const client = (await template).duplicate({
    socket: { host: '127.0.0.1', port, reconnectStrategy: false, connectTimeout: 2000 },
  })
  client.on('error', () => undefined) // The operations report the error.
  return client.connect()
}

async function load() {
  const { createClient } = await import('redis')
  return createClient({ disableOfflineQueue: true, RESP: 3 }) // Sentinel then answers with names, not with a list.
}

/** The answers of a node that has not executed the command. */
const refusals = /^(READONLY|NOREPLICAS|MASTERDOWN|LOADING|MISCONF)/

/** The first command changes nothing, but a replica refuses it. Otherwise it could report a mismatch from stale data. */
const compareAndSet = `
  redis.call('DEL', 'faultline:absent')
  if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return 0 end
  redis.call('SET', KEYS[1], ARGV[2])
  return 1`

/** The lock is a key that expires, and a counter gives the fencing tokens. */
const acquire = `
  if not redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 0 end
  return redis.call('INCR', KEYS[2])`

const release = `
  if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
  return redis.call('DEL', KEYS[1])`

const idsPerMs = 1000

/** The id of an entry consists of a time in milliseconds and a sequence number. `1700000000000-2` is 1700000000000002. */
function positionOf(id: string): number {
  const [ms = 0, sequence = 0] = id.split('-').map(Number)
  if (sequence < idsPerMs) return ms * idsPerMs + sequence
  // After a clock has jumped back, Redis keeps the time of the last id, and only counts up.
  throw new DefinitionError(
    `the id ${id} does not fit into a position. Send fewer entries to each key: --with opsPerKey=50`,
  )
}

/** Redis stores only texts. Workloads write numbers, and texts with spaces. */
function decode(stored: unknown): string | number | null {
  if (typeof stored !== 'string') return null
  return /^\d+$/.test(stored) ? Number(stored) : stored
}

function lines(...each: readonly string[]): string {
  return `${each.join('\n')}\n`
}
