import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { assert, expect, onTestFinished, type TestContext, test, vi } from 'vitest'
import { DefinitionError } from '../../cluster/base/definition-error.ts'
import { readOptions } from '../../cluster/base/settings.ts'
import type { ChangeReply, Member } from '../../cluster/interfaces/members.ts'
import type { Reply, Request } from '../../cluster/interfaces/operation.ts'
import type { NodeId, System } from '../../cluster/interfaces/system.ts'
import type { SystemKind } from '../../cluster/interfaces/system-kind.ts'
import { realClock } from '../../cluster/machine/processes/clock.ts'
import { call, start } from '../../cluster/runtimes/local/fixtures/run.ts'
import { systems } from '../../cluster/systems/index.ts'
import { workloadNamed, workloadsFor } from '../index.ts'

interface Setup {
  readonly nodes?: number
  readonly workload?: string
  readonly [option: string]: unknown
}

/** Starts a system, which includes one of each operation, and waits for its leader. Skips the test without its program. */
async function started(
  name: keyof typeof systems,
  skip: TestContext['skip'],
  { nodes: count = 3, workload: chosen, ...given }: Setup = {},
): Promise<{ system: System; leader: NodeId }> {
  const kind: SystemKind = systems[name]
  const options = readOptions(kind.options, given)
  try {
    kind.runtimes.real?.prepare?.({ nodes: count, options })
  } catch (error) {
    if (error instanceof DefinitionError && error.message.includes('is not installed')) skip(error.message)
    throw error
  }
  const directory = mkdtempSync(join(tmpdir(), `faultline-${name}-`))
  const nodes = Array.from({ length: count }, (_none, at) => `n${at + 1}`)
  const usual = workloadNamed(chosen ?? kind.defaults?.workload ?? workloadsFor(kind.operations)[0] ?? '')
  const tested = ['register', 'transactions', 'bank', 'lock', 'unique-ids']
  const others = Object.fromEntries(tested.flatMap((each) => Object.entries(workloadNamed(each).operations)))
  const workload = { ...usual, operations: { ...others, ...usual.operations } }
  const system = await kind.runtimes.real!.create({
    workload,
    nodes,
    options,
    directory,
    logDirectory: directory,
    clock: realClock(),
    seed: 'a',
  })
  onTestFinished(async () => {
    await new Promise<void>((resolve) => system.stop(resolve))
    rmSync(directory, { recursive: true })
  })
  await start(system)
  if (!kind.reports.includes('leader-elected')) return { system, leader: nodes[0] ?? '' }
  await expect.poll(() => system.hasOneLeader?.() && system.leader?.(), { timeout: 30_000 }).toBeOneOf(nodes)
  return { system, leader: system.leader?.() ?? '' }
}

/** Requests, and the output of the last one. */
interface Exchange {
  readonly requests: readonly Request[]
  readonly output: unknown
}

const register: Exchange = {
  requests: [
    { f: 'write', key: 'a', value: 1 },
    { f: 'cas', key: 'a', value: [1, 2] },
    { f: 'cas', key: 'a', value: [1, 3] },
    { f: 'read', key: 'a' },
  ],
  output: { value: 2 },
}

/** For systems whose default workload expects lists from reads. */
const swaps: Exchange = { requests: register.requests.slice(0, -1), output: { swapped: false } }

const transactions: Exchange = {
  requests: [
    { f: 'txn', key: 'store', value: [['append', 'x', 1]] },
    {
      f: 'txn',
      key: 'store',
      value: [
        ['append', 'x', 2],
        ['r', 'x', null],
        ['r', 'y', null],
      ],
    },
  ],
  output: {
    value: [
      ['append', 'x', 2],
      ['r', 'x', [1, 2]],
      ['r', 'y', []],
    ],
  },
}

const set: Exchange = {
  requests: [
    { f: 'add', key: 's', value: 7 },
    { f: 'read', key: 's' },
  ],
  output: { value: [7] },
}

const queue: Exchange = {
  requests: [
    { f: 'enqueue', key: 'q', value: 7 },
    { f: 'dequeue', key: 'q' },
  ],
  output: { value: 7 },
}

const bank: Exchange = {
  requests: [
    { f: 'transfer', key: 'bank', value: { from: 'a', to: 'e', amount: 2 } },
    { f: 'transfer', key: 'bank', value: { from: 'a', to: 'f', amount: 3 } },
    { f: 'transfer', key: 'bank0', value: { from: 'b', to: 'e', amount: 1 } },
    { f: 'balances', key: 'bank' },
  ],
  output: { value: { a: -5, e: 2, f: 3 } },
}

const acquire = (owner: string): Request => ({ f: 'acquire', key: 'lock', value: { owner, leaseMs: 600_000 } })
const release = (owner: string): Request => ({ f: 'release', key: 'lock', value: { owner } })
const locksAndIds: readonly Exchange[] = [
  { requests: [acquire('a'), release('b'), acquire('b')], output: { value: false } },
  { requests: [release('a'), acquire('b'), release('b')], output: { value: true } },
  { requests: [{ f: 'generate', key: 'ids' }], output: { value: expect.toSatisfy((id) => Number(id) > 0) } },
]

const linKv = join(import.meta.dirname, '../../cluster/runtimes/maelstrom/fixtures/lin-kv.js')

/** The smoke test of each system. Systems that start slowly have as few nodes as still replicate. */
const smokeTests: Record<keyof typeof systems, { readonly setup?: Setup; readonly exchanges: readonly Exchange[] }> = {
  'raft-kv': { exchanges: [register, transactions] },
  'raft-kv-blind': { exchanges: [register] },
  'single-copy': { setup: { nodes: 1 }, exchanges: [register] },
  'stale-replica': { exchanges: [register] },
  // antietcd crashes if it elects a leader during a write. A third node that starts late causes that, as does a short timeout.
  antietcd: { setup: { nodes: 2, election_timeout: 3000 }, exchanges: [register] },
  cowsql: { exchanges: [register, transactions, bank] },
  dqlite: { exchanges: [register, transactions, bank] },
  etcd: { exchanges: [register, bank, ...locksAndIds] },
  galera: { setup: { nodes: 2 }, exchanges: [transactions, bank] },
  maelstrom: { setup: { nodes: 1, command: `${process.execPath} ${linKv}` }, exchanges: [register] },
  mariadb: { setup: { nodes: 1 }, exchanges: [transactions, bank] },
  mongodb: { setup: { arbiter: true }, exchanges: [register, transactions, bank] },
  nats: { exchanges: [register] },
  patroni: { exchanges: [transactions, bank] },
  postgresql: { setup: { nodes: 2 }, exchanges: [transactions, bank] },
  rabbitmq: { setup: { nodes: 2 }, exchanges: [queue] },
  'redis-sentinel': { exchanges: [register, ...locksAndIds] },
  zookeeper: { exchanges: [swaps, set] },
}

test('each built-in system has a smoke test', () => {
  expect(Object.keys(smokeTests).sort()).toEqual(Object.keys(systems).sort())
})

/** The systems that start quickly. */
const quick = ['raft-kv', 'maelstrom']

for (const name of Object.keys(smokeTests) as (keyof typeof systems)[]) {
  const options = { tags: quick.includes(name) ? [] : ['long'], timeout: 240_000 }
  test(`${name} starts, returns what was written, and stops`, options, async ({ skip }) => {
    const { setup, exchanges } = smokeTests[name]
    const { system, leader } = await started(name, skip, setup)
    const connection = system.connect(leader)
    onTestFinished(() => connection.close())
    for (const { requests, output } of exchanges) {
      let reply: Reply | undefined
      for (const request of requests) {
        reply = await call(connection, request, 30_000)
        expect(reply, JSON.stringify([request, reply])).toMatchObject({ type: 'ok' })
      }
      expect(reply).toMatchObject({ output })
    }
  })
}

// The trial of the workload compares the positions of sends with those of polls, and looks for retries.
test.for(['nats', 'redis-sentinel'] as const)(
  'each node of %s serves polls of a log',
  { tags: ['long'] },
  async (name, { skip }) => {
    const { system, leader } = await started(name, skip, { workload: 'log' })
    const ask = async (node: NodeId, request: Request): Promise<Reply> => {
      const connection = system.connect(node)
      return call(connection, request, 30_000).finally(() => connection.close())
    }
    for (let value = 1; value <= 2; value++) await ask(leader, { f: 'send', key: 'topic', value })
    const entries = [1, 2].map((value) => [expect.any(Number), value])
    for (const node of system.nodes)
      await expect
        .poll(() => ask(node, { f: 'poll', key: 'topic', value: 0 }))
        .toMatchObject({ output: { value: entries } })
  },
)

test('a poll of NATS is served by the replica of the node that it was sent to', { tags: ['long'] }, async ({
  skip,
}) => {
  const { system, leader } = await started('nats', skip, { workload: 'log' })
  const follower = leader === 'n1' ? 'n2' : 'n1'
  const connections = new Map(system.nodes.map((node) => [node, system.connect(node)]))
  onTestFinished(() => {
    for (const connection of connections.values()) connection.close()
  })
  const ask = (node: NodeId, request: Request) => call(connections.get(node)!, request, 30_000)
  const poll = (node: NodeId) => ask(node, { f: 'poll', key: 'topic', value: 0 })
  const polled = { type: 'ok', output: { value: [[expect.any(Number), 1]] } }
  // The baseline would exempt a node that refuses polls at the start.
  for (const node of system.nodes) expect(await poll(node)).toMatchObject({ type: 'ok' })
  await ask(leader, { f: 'send', key: 'topic', value: 1 })
  for (const node of system.nodes) await expect.poll(() => poll(node)).toMatchObject(polled)
  // A frozen node keeps its subscriptions, so a poll that was forwarded to it would get no response.
  for (const node of system.nodes) if (node !== follower) system.controls.pause?.pause(node)
  for (let count = 0; count < 30; count++) expect(await poll(follower)).toMatchObject(polled)
})

test('the nodes of NATS without a replica of the bucket do not lead it', { tags: ['long'] }, async ({ skip }) => {
  await started('nats', skip, { nodes: 6 })
})

/** Removes a follower, wipes it, adds it as a learner, and promotes it. Returns its name. */
async function replaceFollower(system: System, leader: NodeId): Promise<NodeId> {
  const { crash, members } = system.controls
  assert(crash && members)
  const node = leader === 'n1' ? 'n2' : 'n1'
  const via = { node: leader, timeoutMs: 10_000 }
  const list = () => new Promise<readonly Member[]>((done) => members.list(via, (listed = []) => done(listed)))
  const entry = async () => (await list()).find((member) => member.node === node)
  /** Repeats a change, as the fault does, because a system may refuse one until the last has reached all members. */
  const until = (change: (done: (reply: ChangeReply) => void) => void) =>
    expect.poll(() => new Promise(change), { timeout: 90_000, interval: 200 }).toEqual({ type: 'ok' })
  const listed = () => vi.waitUntil(entry, { timeout: 30_000 })

  const first = await listed()
  await until((done) => members.remove(via, first, done))
  await new Promise<void>((done) => members.wipe(node, done))
  await until((done) => members.add?.(via, node, done))
  const learner = await listed()
  expect(learner.isLearner).toBe(true)
  members.join(node, await list())
  crash.restart(node)
  await until((done) => members.promote?.(via, learner, done))
  await expect.poll(entry).toEqual({ id: learner.id, node })
  return node
}

test('MongoDB with an arbiter gets a removed secondary back, which can then lead', {
  tags: ['long'],
  timeout: 240_000,
}, async ({ skip }) => {
  const { system, leader } = await started('mongodb', skip, { arbiter: true })
  const node = await replaceFollower(system, leader)
  system.controls.crash?.kill(leader)
  await expect.poll(() => system.leader?.(), { timeout: 90_000 }).toBe(node)
})

test('dqlite gets a removed follower back as a voter', { tags: ['long'], timeout: 240_000 }, async ({ skip }) => {
  const { system, leader } = await started('dqlite', skip, { 'snapshot-every': 16 })
  const node = await replaceFollower(system, leader)
  system.controls.crash?.kill(leader)
  // The other follower alone is no majority.
  await expect.poll(() => system.leader?.(), { timeout: 90_000 }).toSatisfy((next) => next && next !== leader)
  expect(system.absentNodes?.()).not.toContain(node)
})

test.for(['postgresql', 'mariadb'] as const)(
  'a transaction on a dead connection to %s fails, and the next one has a new connection',
  { tags: ['long'], timeout: 240_000 },
  async (name, { skip }) => {
    const { system } = await started(name, skip, { nodes: 1 })
    const connection = system.connect('n1')
    onTestFinished(() => connection.close())
    const append = (item: number) =>
      call(
        connection,
        {
          f: 'txn',
          key: 'store',
          value: [
            ['append', 'x', item],
            ['r', 'x', null],
          ],
        },
        30_000,
      )
    expect(await append(1)).toMatchObject({ type: 'ok' })
    system.controls.crash?.kill('n1')
    system.controls.crash?.restart('n1')
    await expect.poll(() => system.absentNodes?.(), { timeout: 120_000 }).toEqual([])
    expect(await append(2)).toMatchObject({ type: 'fail' })
    expect(await append(3)).toMatchObject({ output: { value: [expect.anything(), ['r', 'x', [1, 3]]] } })
  },
)

test('a master of Redis that refuses writes still answers reads, and a replica never does', { tags: ['long'] }, async ({
  skip,
}) => {
  const options = { 'min-replicas-to-write': 1, 'min-replicas-max-lag': 1 }
  const { system, leader } = await started('redis-sentinel', skip, options)
  const replicas = system.nodes.filter((node) => node !== leader)
  const ask = (node: NodeId, f: 'read' | 'delete') => call(system.connect(node), { f, key: 'a' })
  for (const replica of replicas) expect(await ask(replica, 'read')).toMatchObject({ type: 'fail' })
  for (const replica of replicas) {
    const mismatch = await call(system.connect(replica), { f: 'cas', key: 'a', value: [1, 2] })
    expect(mismatch).toMatchObject({ type: 'fail' })
  }
  for (const replica of replicas) system.controls.pause?.pause(replica)
  await expect.poll(() => ask(leader, 'delete')).toMatchObject({ error: expect.stringContaining('NOREPLICAS') })
  expect(await ask(leader, 'read')).toMatchObject({ type: 'ok' })
})
