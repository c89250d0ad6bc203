import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type DefinedNode, defineSystem } from '../definitions/definition.ts'
import { findProgram } from '../definitions/programs.ts'
import type { PromisedIsolation } from '../interfaces/system-kind.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import type { Transfer } from './requests.ts'
import { asOrdinaryUser, balances, rollbackStates, type SqlTransaction, sqlLevel, transact, transfer } from './sql.ts'

export const isolationOption = { summary: 'read committed, repeatable read or serializable', default: 'serializable' }

/**
 * Without it, a server that was killed opens each of its files before it responds, which can take longer than the next
 * kill. Versions before 14 lack the setting.
 */
const quickRestart = 'recovery_init_sync_method'

export const postgresql = defineSystem({
  summary: 'PostgreSQL (the server on PATH, or that of Debian and Ubuntu), with replicas if it has several nodes',
  nodes: 1,
  options: {
    isolation: isolationOption,
    fsync: { summary: 'on, or off: a power cut may lose commits and corrupt the data', default: 'on' },
  },
  ports: { sql: 'both' },
  parallel: true,
  files: ({ all, index, port }) => ({
    'start.sh': `
      PATH="$1:$PATH"
      if [ ! -f data/PG_VERSION ]; then
        ${
          index === 0
            ? 'initdb -D data -U postgres -A trust --no-sync -E UTF8 --locale=C && echo "host replication all 127.0.0.1/32 trust" >> data/pg_hba.conf'
            : `until pg_basebackup -D data -R -h 127.0.0.1 -p ${all[0]?.shownPort.sql} -U postgres; do rm -rf data; sleep 0.3; done`
        }
      fi
      grep -q ${quickRestart} data/postgresql.conf && quick='-c ${quickRestart}=syncfs'
      exec postgres -D data -p ${port.sql} -c unix_socket_directories= $quick -c fsync="$2" -c listen_addresses=127.0.0.1 -c max_connections=60 -c hot_standby=on
    `,
  }),
  start: ({ options }) =>
    asOrdinaryUser(['sh', 'start.sh', dirname(postgresProgram('postgres')), String(options.fsync)]),
  // After SIGTERM, the server would wait until all clients have disconnected.
  stopSignal: 'SIGINT',
  // The server accepts connections before it answers.
  async ready(node) {
    const client = await connect(node)
    client.connection.stream.destroy()
    return true
  },
  async prepare([primary]) {
    const client = await connect(primary)
    try {
      await client.query('create table if not exists lists (key text primary key, items text not null)')
      await client.query(
        'create table if not exists accounts (bank text, name text, balance bigint, primary key (bank, name))',
      )
    } finally {
      client.connection.stream.destroy()
    }
  },
  async connect(node) {
    const { index, options } = node
    const client = await connect(node)
    // Replicas refuse serializable transactions.
    const level = index > 0 && sqlLevel(options) === 'serializable' ? 'repeatable read' : options.isolation
    const sql: SqlTransaction = {
      begin: [`begin isolation level ${level}`],
      read: 'select items from lists where key = $1',
      append: `insert into lists values ($1, $2) on conflict (key) do update set items = lists.items || ',' || $2`,
      balances: 'select name, balance from accounts where bank = $1',
      credit:
        'insert into accounts values ($1, $2, $3) on conflict (bank, name) do update set balance = accounts.balance + $3',
      rolledBack: rollbackStates,
      query: async (text, values = []) => (await client.query({ text, values: [...values], rowMode: 'array' })).rows,
    }
    return { sql, close: () => client.connection.stream.destroy() }
  },
  operations: {
    read: async ({ sql }, key) => String((await sql.query(sql.read, [key]))[0]?.[0] ?? ''),
    txn: ({ sql }, parts) => transact(sql, parts),
    transfer: ({ sql }, bank: string, request: Transfer) => transfer(sql, bank, request),
    balances: ({ sql }, bank: string) => balances(sql, bank),
  },
  leads: (_client, { index }) => index === 0,
  isolation: (options, nodes) =>
    nodes > 1 && sqlLevel(options) === 'serializable' ? replicas : promises.get(sqlLevel(options)),
  get version() {
    return [postgresProgram('postgres'), '--version']
  },
  get needs() {
    return ['postgres', 'initdb', 'pg_basebackup'].map((name) => postgresProgram(name))
  },
  install: 'apt-get install postgresql',
  packages: ['pg'],
})

/** PostgreSQL. The first node is the primary; further ones are streaming replicas, which answer reads. */
export const postgresqlSystem = { ...thirdPartySystem(postgresql), lacks: ['failover'] } as const

/**
 * The path of a program of PostgreSQL; its bare name if no server is installed. All programs come from the folder of
 * the server, because those of another version cannot use its data. The server is the first on `PATH`, or else the newest
 * in Debian's folder.
 */
export function postgresProgram(name: string, debian = '/usr/lib/postgresql'): string {
  const versions = existsSync(debian) ? readdirSync(debian).sort((a, b) => Number(b) - Number(a)) : []
  const folders = versions.map((version) => join(debian, version, 'bin'))
  const server = findProgram('postgres', folders)
  return server === undefined ? name : join(dirname(realpathSync(server)), name)
}

/** From the chapter "Concurrency Control" of the manual. */
const promises = new Map<string, PromisedIsolation>([
  ['read uncommitted', { level: 'read-committed', why: 'PostgreSQL treats read uncommitted as read committed' }],
  ['read committed', { level: 'read-committed', why: 'PostgreSQL was set to read committed' }],
  [
    'repeatable read',
    { level: 'snapshot-isolation', why: 'PostgreSQL implements repeatable read as snapshot isolation' },
  ],
  [
    'serializable',
    {
      level: 'serializable',
      why: 'PostgreSQL was set to serializable, which promises a serial order, but not that of real time',
    },
  ],
])

const replicas: PromisedIsolation = {
  level: 'snapshot-isolation',
  why: 'replicas of PostgreSQL support at most repeatable read, and may show a state that fits no serial order',
}

async function connect({ host, port }: Pick<DefinedNode, 'host' | 'port'> = { host: '', port: {} }) {
  const { default: pg } = await import('pg')
  const client = new pg.Client({ host, port: port.sql, user: 'postgres', database: 'postgres' })
  client.on('error', () => undefined) // The operations report the error.
  await client.connect()
  return client
}
