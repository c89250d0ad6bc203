import { setTimeout as sleep } from 'node:timers/promises'
import type { ClientSession, Collection, Document, MongoClient, ReadConcernLevel, WriteConcernSettings } from 'mongodb'
import { DefinitionError } from '../base/definition-error.ts'
import { contactOf, withContact } from '../definitions/clients/client-errors.ts'
import { type DefinedNode, defineSystem, SurelyFailed } from '../definitions/definition.ts'
import type { TxnPart, Value } from '../interfaces/operation.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'
import { stepDown } from './faults/mongodb-step-down.ts'
import { changesOf, type Transfer } from './requests.ts'

interface Stored {
  readonly _id: string
  readonly value?: string | number
  /** Makes each update change the document. An update that changes nothing is not replicated, so it proves no quorum. */
  readonly updates?: number
  readonly items?: number[]
  readonly bank?: string
  readonly balance?: number
}

export interface Client {
  readonly mongo: MongoClient
  readonly kv: Collection<Stored>
  readonly writeConcern: WriteConcernSettings
  readonly level: ReadConcernLevel
}

const startTimeoutMs = 90_000
const readConcerns = ['linearizable', 'majority', 'local'] as const

export const mongodb = defineSystem<Client>({
  summary: 'a MongoDB replica set (the package mongodb of conda-forge)',
  options: {
    w: { summary: 'write concern: majority, or a number of nodes', default: 'majority' },
    read: { summary: 'read concern outside of transactions: linearizable, majority or local', default: 'linearizable' },
    arbiter: { summary: 'the last node only votes', default: false },
  },
  ports: { mongo: 27017 },
  parallel: true,
  start(node) {
    checkOptions(node)
    return [
      ...['mongod', '--replSet', 'rs', '--dbpath', '.', '--bind_ip', node.host, '--port', node.port.mongo ?? 0],
      ...['--nounixsocket', '--quiet', '--wiredTigerCacheSizeGB', 0.25, '--oplogSize', 100],
      ...['--setParameter', 'diagnosticDataCollectionEnabled=false'],
    ]
  },
  startTimeoutMs,
  async prepare(nodes) {
    const clients: MongoClient[] = []
    try {
      for (const node of nodes) clients.push(await open(node))
      const primary = await initiate(clients, nodes.map(memberOf))
      await primary.db('test').createCollection('kv', { writeConcern: { w: 'majority' } })
      if (nodes.some(isArbiter)) await pinDefaultWriteConcern(primary)
    } finally {
      await Promise.all(clients.map((client) => client.close()))
    }
  },
  servesClients: (node) => !isArbiter(node),
  async connect(node) {
    const { w, read } = node.options
    const mongo = await open(node)
    const writeConcern: WriteConcernSettings = { w: w === 'majority' ? w : Number(w) }
    const level = readConcerns.find((known) => known === read) ?? 'linearizable'
    return { mongo, kv: mongo.db('test').collection<Stored>('kv', { writeConcern }), writeConcern, level }
  },
  close: ({ mongo }) => mongo.close(),
  operations: {
    read,
    write: ({ kv }, _id, value) =>
      kv.updateOne({ _id }, { $set: { value }, $inc: { updates: 1 } }, { upsert: true }).catch(classify),
    async delete(client, _id) {
      const { deletedCount } = await client.kv.deleteOne({ _id }).catch(classify)
      if (deletedCount === 0) await confirm(client, _id, (found) => found === null)
    },
    async cas(client, _id, from, value) {
      const { kv } = client
      const update =
        from === null
          ? kv.updateOne({ _id }, { $setOnInsert: { value } }, { upsert: true })
          : kv.updateOne({ _id, value: from }, { $set: { value }, $inc: { updates: 1 } })
      const { modifiedCount, upsertedCount } = await update.catch(classify)
      if (modifiedCount + upsertedCount > 0) return true
      await confirm(client, _id, (found) => found !== from)
      return false
    },
    append({ kv }, _id, text) {
      const value = { $concat: [{ $ifNull: ['$value', ''] }, { $literal: text }] }
      return kv.updateOne({ _id }, [{ $set: { value } }], { upsert: true }).catch(classify)
    },
    txn: (client, parts) => inTransaction(client, (session) => execute(client.kv, session, parts)),
    transfer: (client, bank: string, transfer: Transfer) =>
      inTransaction(client, async (session) => {
        for (const [name, balance] of changesOf(transfer)) {
          const update = { $set: { bank }, $inc: { balance } }
          await client.kv.updateOne({ _id: `${bank}/${name}` }, update, { upsert: true, session })
        }
      }),
    async balances(client, bank: string) {
      const accounts = await inTransaction(client, (session) => client.kv.find({ bank }, { session }).toArray())
      return Object.fromEntries(accounts.map(({ _id, balance }) => [_id.slice(bank.length + 1), balance]))
    },
  },
  async leads({ mongo }) {
    const { myState, term } = await mongo.db('admin').command({ replSetGetStatus: 1 })
    return myState === 1 && { term: Number(term) }
  },
  members: {
    async list({ kv, mongo }) {
      // A deposed primary still returns its configuration, but cannot complete this read.
      await kv.findOne({ _id: 'members' }, { readConcern: { level: 'linearizable' } })
      const { commitmentStatus, config } = await configOf(mongo)
      if (!commitmentStatus) throw new Error('the configuration is not committed yet')
      return config.members.map(({ _id, arbiterOnly, host, priority }: Document) => {
        return { id: _id, node: host, isLearner: priority === 0 && !arbiterOnly }
      })
    },
    // A primary and an arbiter refuse a secondary that could be elected before it has the committed writes. So it joins
    // with priority 0, and a second change raises that, as `rs.reconfigForPSASet` of mongosh does.
    add: ({ mongo }, other) =>
      reconfigure(mongo, (members) => {
        const hasArbiter = members.some(({ arbiterOnly }) => arbiterOnly)
        return [...members, { ...memberOf(other), ...(hasArbiter && { priority: 0 }) }]
      }),
    async promote({ mongo }, id) {
      const isLearner = ({ _id }: Document): boolean => String(_id) === id
      const { members } = await mongo.db('admin').command({ replSetGetStatus: 1 })
      if (members.find(isLearner)?.stateStr !== 'SECONDARY') throw new SurelyFailed('it is not a secondary yet')
      await reconfigure(mongo, (all) => all.map((each) => (isLearner(each) ? { ...each, priority: 1 } : each)))
    },
    async remove({ mongo }, id, other) {
      await stepDownIfAt(mongo, other.address)
      await reconfigure(mongo, (members) => members.filter(({ _id }) => String(_id) !== id))
    },
  },
  isolation: ({ w }) =>
    w === 'majority'
      ? { level: 'snapshot-isolation', why: 'MongoDB promises it for the read concern snapshot with w=majority' }
      : {
          level: 'read-committed',
          why: 'it is the weakest level, and MongoDB promises snapshots only with w=majority',
        },
  logEvents: { 'leader-elected': /Election succeeded, assuming primary role.*"term":(?<term>\d+)/ },
  faults: [stepDown],
  defaults: {
    workload: 'register',
    workloadOptions: { rate: 10 },
    faults: ['partition:isolate-leader', 'kill:leader'],
    // An election takes over 2 s.
    faultLengthMs: 6000,
    calmMs: 5000,
    opTimeoutMs: 2000,
    recoveryMs: 60_000,
  },
  vary: { exclude: { clock: 'MongoDB requires synchronized clocks' } },
  version: ['mongod', '--version'],
  install: 'micromamba create -p DIR -c conda-forge mongodb, and put DIR/bin on PATH',
  packages: ['mongodb'],
})

/** A MongoDB replica set. With `w=1`, a failover rolls back acknowledged writes. */
export const mongodbSystem = thirdPartySystem(mongodb)

function isArbiter({ all, index, options }: DefinedNode): boolean {
  return options.arbiter === true && index === all.length - 1
}

/** Each generation of a node has its own id. */
function memberOf(node: DefinedNode): Document {
  const { address, all, generation = 0, index } = node
  return { _id: index + generation * all.length, host: address, arbiterOnly: isArbiter(node) }
}

/** The implicit default depends on the arbiters, and MongoDB refuses a change of members that would alter it. */
async function pinDefaultWriteConcern(primary: MongoClient): Promise<void> {
  const admin = primary.db('admin')
  const { defaultWriteConcern = { w: 1 } } = await admin.command({ getDefaultRWConcern: 1 })
  await admin.command({ setDefaultRWConcern: 1, defaultWriteConcern, writeConcern: { w: 'majority' } })
}

/** A primary cannot remove itself. It steps down, so that its successor can. */
async function stepDownIfAt(mongo: MongoClient, address: string): Promise<void> {
  const admin = mongo.db('admin')
  try {
    const { isWritablePrimary, me } = await admin.command({ hello: 1 })
    if (isWritablePrimary && me === address) await admin.command({ replSetStepDown: 3, secondaryCatchUpPeriodSecs: 1 })
  } catch (error) {
    throw new SurelyFailed(String(error), { cause: error }) // No change was sent.
  }
}

/** Only a primary responds. */
function configOf(mongo: MongoClient): Promise<Document> {
  return mongo.db('admin').command({ replSetGetConfig: 1, commitmentStatus: true })
}

/** Errors from the validation of a configuration, which comes before it is stored. */
const invalidChanges = ['InvalidReplicaSetConfig', 'NewReplicaSetConfigurationIncompatible', 'NodeNotElectable']

/** The version makes this a compare-and-set, so a late request cannot undo a later change. */
async function reconfigure(mongo: MongoClient, change: (members: Document[]) => Document[]): Promise<void> {
  const { config } = await configOf(mongo).catch((error: DriverError) => {
    throw new SurelyFailed(isRefusal(error) ? 'not_leader' : String(error), { cause: error }) // No change was sent.
  })
  await mongo
    .db('admin')
    .command({ replSetReconfig: { ...config, version: config.version + 1, members: change(config.members) } })
    .catch((error: { codeName?: string }) => {
      throw invalidChanges.includes(error.codeName ?? '') ? new SurelyFailed(String(error), { cause: error }) : error
    })
}

function checkOptions({ all, options: { arbiter, read, w } }: DefinedNode): void {
  const dataNodes = all.length - Number(arbiter)
  if (dataNodes === 0) throw new DefinitionError('arbiter=true needs at least 2 nodes')
  if (!readConcerns.some((known) => known === read)) {
    throw new DefinitionError(`read is '${read}'; expected one of ${readConcerns.join(', ')}`)
  }
  // With w=0 the server sends no response, so a write would count as acknowledged when it was merely sent.
  if (w !== 'majority' && !(/^[1-9]$/.test(String(w)) && Number(w) <= dataNodes)) {
    throw new DefinitionError(`w is '${w}'; expected majority, or a number from 1 to ${dataNodes}`)
  }
}

/** A client that talks only to this node, and repeats no read or write. */
async function open({ address }: DefinedNode): Promise<MongoClient> {
  const { MongoClient } = await import('mongodb')
  return new MongoClient(`mongodb://${address}`, {
    directConnection: true,
    retryWrites: false,
    retryReads: false,
    maxPoolSize: 1,
    serverMonitoringMode: 'poll',
    serverSelectionTimeoutMS: 2000,
  }).connect()
}

/** Bootstraps the replica set, waits until each node has its role, and returns the client of the primary. */
async function initiate(clients: readonly MongoClient[], members: readonly Document[]): Promise<MongoClient> {
  const settings = { electionTimeoutMillis: 2000, heartbeatIntervalMillis: 500, catchUpTimeoutMillis: 1000 }
  await clients[0]
    ?.db('admin')
    .command({ replSetInitiate: { _id: 'rs', members, settings } })
    .catch((error: { codeName?: string }) => {
      if (error.codeName !== 'AlreadyInitialized') throw error
    })
  for (const endMs = performance.now() + startTimeoutMs; performance.now() < endMs; await sleep(200)) {
    const roles = await Promise.all(clients.map((client) => client.db('admin').command({ hello: 1 })))
    const primary = clients[roles.findIndex((role) => role.isWritablePrimary)]
    if (primary && roles.every((role) => role.isWritablePrimary || role.secondary || role.arbiterOnly)) return primary
  }
  throw new Error(`the replica set had no primary, or a node without a role, after ${startTimeoutMs / 1000} s`)
}

async function read({ kv, level }: Client, _id: string): Promise<Value> {
  return (await kv.findOne({ _id }, { readConcern: { level } }).catch(classify))?.value ?? null
}

/**
 * A deposed primary can respond alone to a write that matches no document. So such a result counts only if a read
 * confirms it. The write has changed nothing in either case.
 */
async function confirm(client: Client, key: string, isExpected: (found: Value) => boolean): Promise<void> {
  if (!isExpected(await read(client, key)))
    throw withContact(new SurelyFailed('the write matched nothing, but a later read did'), 'responded')
}

async function inTransaction<Result>(
  { mongo, writeConcern }: Client,
  work: (session: ClientSession) => Promise<Result>,
): Promise<Result> {
  const session = mongo.startSession()
  try {
    session.startTransaction({ readConcern: { level: 'snapshot' }, writeConcern })
    const result = await work(session).catch((error: DriverError) => {
      throw new SurelyFailed(isRefusal(error) ? 'not_leader' : String(error), { cause: error }) // No commit was sent.
    })
    // The driver repeats a commit once, so even a refusal does not prove that the first attempt failed.
    await session.commitTransaction().catch((error: unknown) => {
      throw withContact(new Error(String(error)), contactOf(error))
    })
    return result
  } finally {
    await session.endSession()
  }
}

async function execute(kv: Collection<Stored>, session: ClientSession, parts: readonly TxnPart[]): Promise<TxnPart[]> {
  const done: TxnPart[] = []
  for (const part of parts) {
    const [f, _id, item] = part
    if (f === 'append') await kv.updateOne({ _id }, { $push: { items: item } }, { upsert: true, session })
    done.push(f === 'append' ? part : [f, _id, (await kv.findOne({ _id }, { session }))?.items ?? []])
  }
  return done
}

/** NotWritablePrimary, NotPrimaryNoSecondaryOk and NotPrimaryOrSecondary. */
const refusals = [10107, 13435, 13436]

type DriverError = Error & { readonly code?: unknown }

/** A `MongoWriteConcernError` can have the code of a refusal too, but follows the write. */
function isRefusal({ name, code }: DriverError): boolean {
  return name === 'MongoServerError' && refusals.includes(Number(code))
}

/** Rethrows an error of the driver, as a `SurelyFailed` if the request was refused or never sent. */
export function classify(error: DriverError): never {
  if (isRefusal(error)) throw new SurelyFailed('not_leader')
  throw error.name === 'MongoServerSelectionError' ? new SurelyFailed(String(error), { cause: error }) : error
}
