import { createRequire } from 'node:module'
import { http } from '../definitions/clients/http.ts'
import { defineSystem, SurelyFailed } from '../definitions/definition.ts'
import { withSimulation } from '../runtimes/nodejs/runtime.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import { encode, etcd } from './etcd.ts'

/** Finds the files of the package where npm has installed it. */
const { resolve } = createRequire(import.meta.url)

const { read, write, delete: remove } = etcd.operations

/**
 * A small store with the interface of etcd, which npm installs. Runs find two faults in version 1.3.1:
 * - A leader that was cut off answers old values. It should step down after half the sum of two time-outs, but they come
 *   from the command line as texts: `30` and `150` give 30150 / 2 ms. `leadership_timeout` sets this time directly.
 * - Nodes may exit with "BUG: revision N not locked" when one that was cut off or paused returns while clients write.
 */
export const antietcdSystem = withSimulation(
  thirdPartySystem(
    defineSystem({
      summary: 'antietcd, a small etcd-like store that is installed from npm',
      options: {
        election_timeout: { summary: 'ms without a leader before an election', default: 150 },
        heartbeat_timeout: { summary: 'ms between the heartbeats of a leader', default: 30 },
        leadership_timeout: {
          summary: 'ms without a majority after which a leader steps down, such as 150; 0: antietcd decides',
          default: 0,
        },
      },
      ports: { http: 'both' },
      parallel: true,
      start: ({ all, id, options, port }) => [
        ...[process.execPath, resolve('antietcd/antietcd-app.js')],
        ...['--ip', '127.0.0.1', '--port', port.http ?? 0, '--data', 'data.gz', '--logs', 'cluster'],
        ...['--node_id', id, '--cluster_key', 'faultline'],
        ...['--cluster', all.map((node) => `${node.id}=http://${node.shown.http}`).join(',')],
        ...['--stale_read', 0, '--reconnect_interval', 100],
        ...Object.entries(options).flatMap(([name, value]) => (value === 0 ? [] : [`--${name}`, String(value)])),
      ],
      async ready({ listen }) {
        const client = http(listen.http ?? '')
        try {
          const { raftState } = await client.call('POST', '/v3/maintenance/status', {})
          return raftState === 'leader' || raftState === 'follower'
        } finally {
          client.close()
        }
      },
      connect: ({ listen }) => ({ http: http(listen.http ?? ''), serializable: false }),
      close: ({ http }) => http.close(),
      operations: {
        // Its interface lacks what the other workloads of etcd need.
        read,
        ...(write && remove && { write, delete: remove }),
        /** antietcd compares revisions. */
        async cas({ http }, key, from, to) {
          const { kvs } = await http.call('POST', '/v3/kv/range', { key: encode(key) })
          const [found] = kvs
          if (found?.value !== (from === null ? undefined : encode(from))) return false
          const isUnchanged = found
            ? { target: 'MOD', mod_revision: found.mod_revision }
            : { target: 'CREATE', create_revision: 0 }
          const { succeeded } = await http.call('POST', '/v3/kv/txn', {
            compare: [{ key: encode(key), ...isUnchanged }],
            success: [{ request_put: { key: encode(key), value: encode(to) } }],
          })
          if (!succeeded) throw new SurelyFailed('the key was changed after it was read')
          return true
        },
      },
      async leads({ http }) {
        const { raftState, raftTerm } = await http.call('POST', '/v3/maintenance/status', {})
        return raftState === 'leader' && { term: raftTerm }
      },
      defaults: {
        workload: 'register',
        // A write to a leader that was cut off makes it step down after a second. So there are few writes, and the timers
        // above are short: the others must have a new leader by then.
        workloadOptions: { reads: 95, writes: 5, cas: 0, deletes: 0, previousReads: 0.6 },
        faults: ['partition:isolate-leader'],
        opTimeoutMs: 300,
      },
      get version() {
        return [
          process.execPath,
          '-p',
          `'antietcd ' + require(${JSON.stringify(resolve('antietcd/package.json'))}).version`,
        ]
      },
      packages: ['antietcd'],
    }),
  ),
)
