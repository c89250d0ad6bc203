import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { Scheduler } from '../../runtimes/sim/scheduler.ts'
import { encodeCommand, KvStore } from '../kv/store.ts'
import { SimNode } from '../sim/node.ts'
import { raftKv } from './raft-kv.ts'
import { Storage } from './storage.ts'

test('a node that receives a snapshot gives up the older one that it is writing', () => {
  const scheduler = new Scheduler()
  const setup = { id: 'n1', nodes: ['n1', 'n2', 'n3'], addresses: {}, options: { snapshotEvery: 10, snapshotChunk: 1 } }
  const taken: number[] = []
  const deaths: unknown[] = []
  const node = new SimNode(raftKv, setup, {
    scheduler,
    random: seededRandom(1),
    crashPoints: undefined,
    onTrace: undefined,
    report(_, event) {
      if (event.type === 'snapshot-taken') taken.push(event.index)
    },
    trace() {},
    send() {},
    ready() {},
    died: (_, death) => deaths.push(death),
    log() {},
  })
  const fromLeader = { from: 'n2', to: 'n1', term: 1, round: 1 } as const
  const entries = Array.from({ length: 2_000 }, (_, i) => ({
    index: i + 1,
    term: 1,
    kind: 'command' as const,
    payload: encodeCommand({ f: 'write', key: `k${i}`, value: 'x'.repeat(100) }),
  }))
  node.start()
  scheduler.runUntil(50_000)
  const append = { type: 'append-request', prev: { index: 0, term: 0 }, entries, commit: entries.length } as const
  node.deliver('n2', { ...fromLeader, ...append })
  scheduler.runUntil(60_000)
  const store = new KvStore()
  store.apply({ f: 'write', key: 'new', value: 1 })
  for (const [offset, chunk] of [...store.snapshot(1_000)].entries()) {
    node.deliver('n2', { ...fromLeader, type: 'snapshot-request', chunk: { index: 9_000, term: 1, offset, ...chunk } })
  }
  scheduler.runUntil(2_000_000)
  node.kill()
  node.start()
  scheduler.runUntil(2_050_000)
  let status: unknown
  node.handle({ method: 'GET', path: '/status', body: undefined }, ({ body }) => {
    status = body
  })
  expect({ taken, deaths }).toEqual({ taken: [], deaths: [] })
  expect(status).toMatchObject({ applied: 9_000 })
})

test('a restarted node applies all old entries before it takes a snapshot', () => {
  const scheduler = new Scheduler()
  const snapshots: number[] = []
  const request = { method: 'PUT', path: '/kv/x', body: { value: 2 } }
  const node = new SimNode(
    raftKv,
    { id: 'n1', nodes: ['n1'], addresses: {}, options: {} },
    {
      scheduler,
      random: seededRandom(1),
      crashPoints: undefined,
      onTrace: undefined,
      report(_, event) {
        if (event.type === 'snapshot-taken') snapshots.push(event.index)
        // This request arrives while the first entry of the new term is written, and is written with old entries to apply.
        if (event.type === 'role' && event.role === 'leader') scheduler.after(0, () => node.handle(request, () => {}))
      },
      trace() {},
      send() {},
      ready() {},
      died() {},
      log() {},
    },
  )
  const payload = encodeCommand({ f: 'write', key: 'x', value: 1 })
  const entries = Array.from({ length: 12_000 }, (_, i) => ({
    index: i + 1,
    term: 1,
    kind: 'command' as const,
    payload,
  }))
  const storage = new Storage(node.disk.open((run) => run()))
  storage.open(() => {
    storage.write({ hardState: { term: 1, vote: undefined }, entries, chunk: undefined }, () => node.start())
  })
  scheduler.runUntil(5_000_000)
  expect(snapshots).toEqual([entries.length + 2])
})
