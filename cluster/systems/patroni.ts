import { dirname } from 'node:path'
import { defineSystem, SurelyFailed } from '../definitions/definition.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import { isolationOption, postgresProgram, postgresql } from './postgresql.ts'
import type { Transfer } from './requests.ts'
import { asOrdinaryUser, balances, type SqlTransaction, transact, transfer } from './sql.ts'

/** PostgreSQL with Patroni, which keeps its lease in its own Raft store. A commit waits for a standby. */
export const patroniSystem = thirdPartySystem(
  defineSystem({
    ...postgresql,
    summary: 'PostgreSQL with Patroni (the packages patroni and python3-pysyncobj of Debian and Ubuntu)',
    nodes: 3,
    options: { isolation: isolationOption },
    ports: { sql: 5432, rest: 8008, raft: 2380 },
    files: ({ dir, id, listen, others }) => ({
      'patroni.yml': JSON.stringify({
        scope: 'faultline',
        name: id,
        restapi: { listen: listen.rest, connect_address: listen.rest },
        raft: {
          data_dir: `${dir}/raft`,
          self_addr: listen.raft,
          partner_addrs: others.map((node) => node.listen.raft),
        },
        bootstrap: {
          dcs: {
            // Patroni allows no shorter lease.
            ttl: 20,
            loop_wait: 1,
            retry_timeout: 3,
            synchronous_mode: true,
            synchronous_mode_strict: true,
            // A commit that waits for a standby keeps its connection after the client has closed it.
            postgresql: { use_pg_rewind: true, parameters: { wal_log_hints: 'on', max_connections: 300 } },
          },
          initdb: [{ encoding: 'UTF8' }, { locale: 'C' }, 'no-sync'],
        },
        postgresql: {
          listen: listen.sql,
          connect_address: listen.sql,
          data_dir: `${dir}/data`,
          bin_dir: dirname(postgresProgram('postgres')),
          pgpass: `${dir}/pgpass`,
          // By default, a cut connection is noticed after 60 s, and a leader that was cut off cannot stop until then.
          parameters: { unix_socket_directories: '', wal_sender_timeout: '2s', wal_receiver_timeout: '5s' },
          pg_hba: ['host all all all trust', 'host replication all all trust'],
          authentication: { superuser: { username: 'postgres' }, replication: { username: 'postgres' } },
        },
      }),
    }),
    // Another process can have the number of a server that was killed, which would keep the new one from starting.
    start: () => asOrdinaryUser(['sh', '-c', 'rm -f data/postmaster.pid; exec patroni patroni.yml']),
    startTimeoutMs: 60_000,
    // Standbys refuse to create a table.
    prepare: (nodes) => Promise.any(nodes.map((node) => postgresql.prepare?.([node]))),
    // Every node can become the primary. Standbys refuse serializable transactions.
    connect: (node) => postgresql.connect({ ...node, index: 0 }),
    operations: {
      ...postgresql.operations,
      txn: async ({ sql }, parts) => transact(await atPrimary(sql), parts),
      transfer: async ({ sql }, bank: string, request: Transfer) => transfer(await atPrimary(sql), bank, request),
      balances: async ({ sql }, bank: string) => balances(await atPrimary(sql), bank),
    },
    leads: ({ sql }) => isPrimary(sql),
    // Only the primary executes transactions.
    isolation: (options) => postgresql.isolation?.(options, 1),
    defaults: {
      faults: ['partition:isolate-leader', 'kill:leader'],
      timeLimitS: 90,
      // The lease of a lost leader lasts 20 s.
      faultLengthMs: 25_000,
      calmMs: 10_000,
      recoveryMs: 60_000,
    },
    vary: { exclude: { power: 'PySyncObj, which stores the lease, does not sync its journal after a write' } },
    get version() {
      return ['sh', '-c', 'echo "$(patroni --version), $("$0" --version)"', postgresProgram('postgres')]
    },
    get needs() {
      // `syncobj_admin` comes with PySyncObj, without which Patroni has no Raft store.
      return ['patroni', 'syncobj_admin', ...(postgresql.needs ?? [])]
    },
    install: 'apt-get install patroni python3-pysyncobj postgresql',
  }),
)

async function atPrimary(sql: SqlTransaction): Promise<SqlTransaction> {
  const leads = await isPrimary(sql).catch((error: Error) => {
    throw new SurelyFailed(error.message, { cause: error, isClientBroken: true }) // The transaction has not begun.
  })
  if (!leads) throw new SurelyFailed('not_leader')
  return sql
}

async function isPrimary(sql: SqlTransaction): Promise<boolean> {
  return (await sql.query('select pg_is_in_recovery()'))[0]?.[0] === false
}
