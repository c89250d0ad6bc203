import { type DefinedNode, defineSystem } from '../definitions/definition.ts'
import { findProgram } from '../definitions/programs.ts'
import type { PromisedIsolation } from '../interfaces/system-kind.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import type { Transfer } from './requests.ts'
import { asOrdinaryUser, balances, rollbackStates, type SqlTransaction, sqlLevel, transact, transfer } from './sql.ts'

/** Debian installs the server here, which is not on the `PATH` of ordinary users. */
const serverFolder = '/usr/sbin'
const galeraLibrary = '/usr/lib/galera/libgalera_smm.so'

const mariadb = defineSystem({
  summary: 'MariaDB (the package mariadb-server of Debian and Ubuntu), one node',
  nodes: 1,
  options: {
    isolation: {
      summary: 'read uncommitted, read committed, repeatable read or serializable',
      default: 'repeatable read',
    },
  },
  ports: { sql: 3306 },
  files: (node) => ({
    'my.cnf': configuration(node),
    'start.sh': `PATH="$PATH:${serverFolder}"\n[ -d data/mysql ] || ${createData}\nexec ${server}`,
  }),
  start: () => asOrdinaryUser(['sh', 'start.sh']),
  // The server accepts connections before it answers.
  async ready(node) {
    const client = await connect(node)
    client.destroy()
    return true
  },
  async prepare([node]) {
    const client = await connect(node)
    await client.query('create database if not exists test')
    await client.query('create table if not exists test.lists (id varchar(99) primary key, items text not null)')
    await client.query(
      'create table if not exists test.accounts (bank varchar(99), name varchar(9), balance bigint, primary key (bank, name))',
    )
    client.destroy()
  },
  async connect(node) {
    const { options } = node
    const client = await connect(node)
    const sql: SqlTransaction = {
      begin: [`set transaction isolation level ${options.isolation}`, 'begin'],
      read: 'select items from test.lists where id = ?',
      append: `insert into test.lists values (?, ?) on duplicate key update items = concat(items, ',', values(items))`,
      balances: 'select name, balance from test.accounts where bank = ?',
      credit: 'insert into test.accounts values (?, ?, ?) on duplicate key update balance = balance + values(balance)',
      rolledBack: rollbackStates,
      async query(text, values = []) {
        const [rows] = await client.query({ sql: text, rowsAsArray: true }, [...values])
        return Array.isArray(rows) ? (rows as unknown[][]) : []
      },
    }
    return { sql, close: () => client.destroy() }
  },
  operations: {
    read: async ({ sql }, key) => String((await sql.query(sql.read, [key]))[0]?.[0] ?? ''),
    txn: ({ sql }, parts) => transact(sql, parts),
    transfer: ({ sql }, bank: string, request: Transfer) => transfer(sql, bank, request),
    balances: ({ sql }, bank: string) => balances(sql, bank),
  },
  isolation: (options) => promises.get(sqlLevel(options)),
  version: ['sh', '-c', `PATH="$PATH:${serverFolder}" exec mariadbd --version`],
  get needs() {
    return [findProgram('mariadbd', [serverFolder]) ?? 'mariadbd', 'mariadb-install-db']
  },
  install: 'apt-get install mariadb-server',
  packages: ['mysql2'],
})

/** One node of MariaDB. Its default level, repeatable read, allows lost updates. */
export const mariadbSystem = thirdPartySystem(mariadb)

/** Nodes of MariaDB that all take writes and certify each transaction with Galera. */
export const galeraSystem = thirdPartySystem(
  defineSystem({
    ...mariadb,
    summary: 'MariaDB with Galera (the packages mariadb-server, galera-4 and rsync of Debian and Ubuntu)',
    nodes: 3,
    ports: { sql: 3306, group: 4567, changes: 4568, copy: 4444 },
    files: (node) => ({
      'my.cnf': configuration(node) + galeraConfiguration(node),
      // Only the first start of the first node founds the cluster. A node that was killed says how far its data are.
      'start.sh': `
        PATH="$PATH:${serverFolder}"
        if [ -d data/mysql ]; then
          how=$(${server} --wsrep-recover 2>&1 | sed -n 's/.*Recovered position: */--wsrep-start-position=/p')
        else
          ${createData}
          how=${node.index === 0 ? '--wsrep-new-cluster' : ''}
        fi
        exec ${server} $how
      `,
    }),
    startsInOrder: true,
    // Its anomalies need no fault. A node that was killed is back after 22 s.
    defaults: { faults: [], recoveryMs: 60_000, calmMs: 25_000 },
    vary: {
      exclude: {
        restart: 'if a node shuts down during a partition, an operator may have to bootstrap the cluster again',
      },
    },
    // A node that joins answers, but refuses all queries until it has the data.
    async ready(node) {
      const client = await connect(node)
      try {
        const [rows] = await client.query({ sql: `show status like 'wsrep_local_state_comment'`, rowsAsArray: true })
        return String(rows).endsWith('Synced')
      } finally {
        client.destroy()
      }
    },
    async connect(node) {
      const client = await mariadb.connect(node)
      // A commit also reports a deadlock if its node loses the group while it replicates. The others may still commit.
      return { ...client, sql: { ...client.sql, rolledBack: [] } }
    },
    isolation: (options, nodes) =>
      nodes > 1 && sqlLevel(options) === 'serializable' ? acrossNodes : promises.get(sqlLevel(options)),
    get needs() {
      return [...(mariadb.needs ?? []), galeraLibrary, 'rsync']
    },
    install: 'apt-get install mariadb-server galera-4 rsync',
  }),
)

/** From "SET TRANSACTION" in the manual. */
const promises = new Map<string, PromisedIsolation>([
  ['read uncommitted', { level: 'read-uncommitted', why: 'MariaDB was set to read uncommitted' }],
  ['read committed', { level: 'read-committed', why: 'MariaDB was set to read committed' }],
  [
    'repeatable read',
    {
      level: 'read-committed',
      why: "MariaDB's repeatable read promises a snapshot only to reads, so it allows lost updates",
    },
  ],
  [
    'serializable',
    {
      level: 'serializable',
      why: 'MariaDB was set to serializable, which promises a serial order, but not that of real time',
    },
  ],
])

/** From "Isolation Levels" in the manual of Galera. */
const acrossNodes: PromisedIsolation = {
  level: 'snapshot-isolation',
  why: 'Galera honors serializable only within one node; between nodes, the first committer wins',
}

const server = 'mariadbd --defaults-file="$PWD/my.cnf"'
const createData =
  'mariadb-install-db --defaults-file="$PWD/my.cnf" --auth-root-authentication-method=normal --skip-test-db'

function configuration({ dir, host }: DefinedNode): string {
  return `[mariadbd]
datadir = ${dir}/data
socket = s
bind-address = ${host}
skip-name-resolve
`
}

/** Nodes exclude one that is silent for two seconds. By default that takes 5 to 15 s, longer than most faults last. */
const quick =
  'evs.keepalive_period=PT0.2S;evs.inactive_check_period=PT0.2S;evs.suspect_timeout=PT2S;evs.inactive_timeout=PT5S'

function galeraConfiguration({ all, host }: DefinedNode): string {
  return `binlog_format = ROW
innodb_autoinc_lock_mode = 2
wsrep_on = ON
wsrep_provider = ${galeraLibrary}
wsrep_provider_options = "gmcast.listen_addr=tcp://${host}:4567;${quick}"
wsrep_cluster_address = gcomm://${all.map((node) => node.host).join(',')}
wsrep_node_address = ${host}
wsrep_sst_method = rsync
`
}

async function connect({ host, port }: Pick<DefinedNode, 'host' | 'port'> = { host: '', port: {} }) {
  const { createConnection } = await import('mysql2/promise')
  const client = await createConnection({ host, port: port.sql ?? 0, user: 'root' })
  client.on('error', () => undefined) // The operations report the error.
  return client
}
