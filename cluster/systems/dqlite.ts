/** dqlite and its fork cowsql: SQLite, replicated by Raft. All values are JSON in one table. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { DefinitionError } from '../base/definition-error.ts'
import { defineFault } from '../definitions/define-fault.ts'
import { type DefinedNode, defineSystem, SurelyFailed } from '../definitions/definition.ts'
import type { TxnPart } from '../interfaces/operation.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import { connectTo, type DqliteClient, Failure, roles, statuses } from './dqlite-client.ts'
import { type Library, nodeCommand } from './dqlite-node.ts'
import { changesOf, type Transfer } from './requests.ts'

/** Only one transaction can write at a time. Another one waits this often for this long. */
const lockWaits = { count: 20, ms: 5 }
const electionMs = 1000
const bootstrapMs = 20_000

/** If it hits the leader, a random voter takes over. If it hits a follower, that one does. */
const moveLeader = defineFault<DqliteClient>({
  name: 'move-leader',
  summary: 'transfer the leadership to another voter',
  targets: ['leader'],
  async begin({ draw, node, leader = node, withClient }) {
    const servers = await withClient(leader, (client) => client.servers())
    const voters = (node.id === leader.id ? node.others : [node]).flatMap((each) =>
      servers
        .filter(({ address, role }) => address === each.shown.db && role === roles.voter)
        .map(({ id }) => ({ id, node: each })),
    )
    const successor = voters[draw % voters.length]
    if (successor === undefined) return undefined
    await withClient(leader, (client) => client.transfer(successor.id))
    // The leader responds when it steps down, which may be before the successor has won its election.
    const untilElected = async (client: DqliteClient): Promise<void> => {
      while (!(await leads(client, successor.node))) await sleep(10)
    }
    await withClient(successor.node, untilElected, electionMs)
    return `${successor.node.id} took over from ${leader.id}`
  },
})

export const dqliteSystem = thirdPartySystem(definitionOf('dqlite', 'dqlite, a library that replicates SQLite'))
export const cowsqlSystem = thirdPartySystem(definitionOf('cowsql', 'cowsql, a fork of dqlite'))

function definitionOf(library: Library, summary: string) {
  return defineSystem({
    summary,
    options: {
      library: { summary: 'dqlite or cowsql', default: library },
      'library-path': { summary: 'folders with the library and those that it needs, if not installed', default: '' },
      'snapshot-every': { summary: 'entries between snapshots, and entries kept (0: library default)', default: 0 },
    },
    ports: { db: 'both' },
    parallel: true,
    start(node) {
      const settings = [idOf(node), node.shown.db ?? '', node.listen.db ?? '', snapshotEvery(node.options)]
      return [...nodeCommand(node.options), ...settings]
    },
    prepare: bootstrap,
    connect: ({ address }) => connectTo(address),
    close: (client) => client.close(),
    operations: {
      read: (client, key) => withQuorum(client, () => get<string | number>(client, key)),
      write: (client, key, value) => withQuorum(client, () => set(client, key, value)),
      delete: (client, key) => withQuorum(client, () => client.exec(`delete from kv where key = ${quoted(key)}`)),
      cas: (client, key, from, to) =>
        withQuorum(client, async () => {
          const isSwapped = (await get(client, key)) === from
          if (isSwapped) await set(client, key, to)
          return isSwapped
        }),
      append: (client, key, text) =>
        withQuorum(client, async () => set(client, key, `${(await get<string>(client, key)) ?? ''}${text}`)),
      txn: (client, parts) => inTransaction(client, 'begin', () => execute(client, parts)),
      transfer: (client, bank: string, transfer: Transfer) =>
        withQuorum(client, async () => {
          const accounts = await accountsOf(client, bank)
          for (const [name, change] of changesOf(transfer)) accounts[name] = (accounts[name] ?? 0) + change
          await set(client, bank, accounts)
        }),
      balances: (client, bank: string) => withQuorum(client, () => accountsOf(client, bank)),
    },
    leads,
    members: {
      // A leader also lists a configuration that is not committed. A later write commits it, or fails.
      async list(client) {
        const servers = await client.servers()
        await withQuorum(client, async () => {})
        if (!isDeepStrictEqual(servers, await client.servers())) throw new Error('the members changed meanwhile')
        return servers.map(({ address, id, role }) => ({ id, node: address, isLearner: role !== roles.voter }))
      },
      add: (client, other) => client.add(idOf(other), other.shown.db ?? '').catch(classifyChange),
      promote: (client, id) => client.assign(Number(id), roles.voter).catch(classifyChange),
      remove: (client, id) => client.remove(Number(id)).catch(classifyChange),
    },
    isolation: () => ({
      level: 'serializable',
      why: `${library} allows stale reads in transactions that do not write`,
    }),
    faults: [moveLeader],
    // Followers refuse all requests, and each write waits for the one before it.
    defaults: { prefersLeader: true, opTimeoutMs: 1000 },
    vary: { options: { 'snapshot-every': [0, 16, 64, 256] } },
    version: nodeCommand,
  })
}

/** The libraries keep at least four entries. */
function snapshotEvery({ 'snapshot-every': given }: DefinedNode['options']): number {
  const entries = Number(given)
  if (entries === 0 || (Number.isInteger(entries) && entries >= 4)) return entries
  throw new DefinitionError(`snapshot-every is ${given}; expected 0, or a whole number from 4 on`)
}

/** A node with the id 1 bootstraps a cluster if it has no data. So a wiped node must get a new id. */
function idOf({ index, generation = 0 }: DefinedNode): number {
  return 1 + index + 100 * generation
}

async function leads(client: DqliteClient, node: DefinedNode): Promise<boolean> {
  return (await client.leader()) === node.shown.db
}

/** The first node begins as the only voter. On a busy machine, another one may take over before all have joined. */
async function bootstrap(nodes: readonly DefinedNode[]): Promise<void> {
  const endMs = performance.now() + bootstrapMs
  for (let error: unknown = new Error('no node leads'); ; await sleep(50)) {
    if (performance.now() > endMs) throw error
    for (const node of nodes) {
      const client = await connectTo(node.address)
      try {
        if (await leads(client, node)) return await formCluster(client, node)
      } catch (thrown) {
        if (!(thrown instanceof Failure)) throw thrown
        error = thrown
      } finally {
        client.close()
      }
    }
  }
}

async function formCluster(client: DqliteClient, leader: DefinedNode): Promise<void> {
  await client.exec('create table if not exists kv (key text primary key, value text)')
  await client.exec('create table if not exists ticks as select 0 as count')
  for (const other of leader.others) {
    const known = (await client.servers()).find(({ id }) => id === idOf(other))
    if (known === undefined) await client.add(idOf(other), other.shown.db ?? '')
    if (known?.role !== roles.voter) await client.assign(idOf(other), roles.voter)
  }
}

/** A deposed leader may serve stale reads. So this transaction always writes, and its commit needs a quorum. */
function withQuorum<Result>(client: DqliteClient, work: () => Promise<Result>): Promise<Result> {
  return inTransaction(client, 'begin immediate; update ticks set count = count + 1', work)
}

/** An error before the commit has changed nothing. Any error of the commit leaves the outcome open. */
async function inTransaction<Result>(
  client: DqliteClient,
  begin: string,
  work: () => Promise<Result>,
): Promise<Result> {
  let [isOpen, isCommitSent] = [false, false]
  try {
    await execWhenUnlocked(client, begin)
    isOpen = true
    const result = await work()
    isCommitSent = true
    await client.exec('commit')
    return result
  } catch (error) {
    if (isCommitSent) throw error
    // Closing the connection rolls the transaction back. A deposed leader also closes the databases of its connections.
    throw new SurelyFailed(reasonOf(error), { cause: error, isClientBroken: isOpen || !isRefusal(error) })
  }
}

async function execWhenUnlocked(client: DqliteClient, sql: string): Promise<void> {
  for (let waits = 0; ; waits++) {
    try {
      return await client.exec(sql)
    } catch (error) {
      if (!(error instanceof Failure && error.status === statuses.busy) || waits === lockWaits.count) throw error
      await sleep(lockWaits.ms)
    }
  }
}

function classifyChange(error: unknown): never {
  throw isRefusal(error) ? new SurelyFailed(reasonOf(error), { cause: error }) : error
}

/** A node refuses a request before it proposes an entry, if it does not lead or another change is in progress. */
function isRefusal(error: unknown): boolean {
  return error instanceof Failure && (error.status === statuses.notLeader || error.status === statuses.busy)
}

function reasonOf(error: unknown): string {
  if (error instanceof Failure && error.status === statuses.notLeader) return 'not_leader'
  return error instanceof Error ? error.message : String(error)
}

async function execute(client: DqliteClient, parts: readonly TxnPart[]): Promise<TxnPart[]> {
  const results: TxnPart[] = []
  for (const part of parts) {
    const [f, key, item] = part
    const list = (await get<number[]>(client, key)) ?? []
    if (f === 'append') await set(client, key, [...list, item])
    results.push(f === 'r' ? [f, key, list] : part)
  }
  return results
}

async function accountsOf(client: DqliteClient, bank: string): Promise<Record<string, number>> {
  return (await get<Record<string, number>>(client, bank)) ?? {}
}

async function get<Value>(client: DqliteClient, key: string | number): Promise<Value | null> {
  const [json = 'null'] = await client.query(`select value from kv where key = ${quoted(key)}`)
  return JSON.parse(json)
}

function set(client: DqliteClient, key: string | number, value: unknown): Promise<void> {
  return client.exec(`insert or replace into kv values (${quoted(key)}, ${quoted(JSON.stringify(value))})`)
}

function quoted(text: string | number): string {
  return `'${String(text).replaceAll("'", "''")}'`
}
