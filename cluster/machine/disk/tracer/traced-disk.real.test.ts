import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Request } from '../../../interfaces/operation.ts'
import { call, makeRun, start, type TestRun } from '../../../runtimes/local/fixtures/run.ts'
import { ProgramRunner } from '../../../runtimes/local/program-runner.ts'
import { processSystem } from '../../../runtimes/local/system.ts'
import { freePorts } from '../../network/free-ports.ts'
import { whyNoTracing } from './traced-disk.ts'

/** The script of nodes that run the programs of this project. */
const childEntry = join(import.meta.dirname, '../../../raft-kv/node/child.ts')
const write: Request = { f: 'write', key: 'a', value: 1 }

let run: TestRun

beforeEach(async ({ skip }) => {
  const reason = whyNoTracing()
  if (reason !== undefined) skip(reason)
  const [client = 0, peer = 0] = freePorts(2)
  const ports = { n1: { client, peer } }
  // The node is treated as one of a third-party system, which does not simulate the faults of its disk.
  run = makeRun({ program: 'single-copy', nodes: ['n1'], links: 'clients', childEntry }, (options) =>
    processSystem({ ...options, createRunner: (site) => new ProgramRunner({ ...options, ports }, site) }),
  )
  await start(run.system)
  await call(run.system.connect('n1'), write)
})
afterEach(() => run?.end())

test('a slow disk delays the writes of its node until it is healed', { tags: ['slow'] }, async () => {
  const { system } = run
  system.controls.disk?.slow('n1', 200_000)
  expect(await run.event('disk-broken')).toMatchObject({ node: 'n1', how: 'slow' })
  const startMs = performance.now()
  expect(await call(system.connect('n1'), write)).toMatchObject({ type: 'ok' })
  expect(performance.now() - startMs).toBeGreaterThan(200)
  system.controls.disk?.heal('n1')
  const healed = await run.event('disk-healed')
  expect(healed).toMatchObject({ node: 'n1', failed: 0 })
  expect(healed.slowed).toBeGreaterThan(0)
})

test.each(['eio', 'enospc'] as const)(
  'a node that stops because of %s did not crash by itself, and runs again after the heal',
  { tags: ['slow'] },
  async (kind) => {
    const { system } = run
    const { crash, disk } = system.controls
    disk?.fail('n1', kind)
    await run.event('disk-broken')
    expect(await call(system.connect('n1'), write)).toMatchObject({ type: 'info' })
    expect(await run.event('node-dead')).toMatchObject({ node: 'n1', wanted: true, how: 'disk: exit 70' })
    expect(run.events.filter(({ type }) => type === 'harness')).toEqual([])
    disk?.heal('n1')
    const healed = await run.event('disk-healed')
    expect(healed.failed).toBeGreaterThan(0)
    const since = run.events.length
    crash?.restart('n1')
    await run.event('node-ready', since)
    expect(await call(system.connect('n1'), write)).toMatchObject({ type: 'ok' })
  },
)

test('a paused node with a slow disk is reported as paused, and as resumed', { tags: ['slow'] }, async () => {
  const { disk, pause } = run.system.controls
  disk?.slow('n1', 10_000)
  await run.event('disk-broken')
  pause?.pause('n1')
  await run.event('node-paused')
  disk?.heal('n1')
  await run.event('disk-healed')
  pause?.resume('n1')
  await run.event('node-resumed')
  expect(await call(run.system.connect('n1'), write)).toMatchObject({ type: 'ok' })
})
