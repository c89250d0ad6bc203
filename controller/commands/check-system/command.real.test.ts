import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import { freePorts } from '../../../cluster/machine/network/free-ports.ts'
import { launch } from '../../tests/fixtures/launch.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-check-system-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const store = join(import.meta.dirname, '../../../cluster/runtimes/third-party/fixtures/store.ts')

test('connections are found although the nodes use them only after a write, and why a node does not come back', {
  tags: ['long'],
}, async () => {
  writeFileSync(
    join(root, 'quiet.yaml'),
    `nodes: 2
ports: { http: both }
start: >-
  env QUIET=1 sh -c 'test -e seen && echo "I cannot read my files" && exit 3; touch seen; exec "$@"' sh
  '${process.execPath}' '${store}' {listen.http} {others.shown.http}
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', body: '{value}' }
`,
  )
  const { exitCode, stdout } = await launch(['check-system', './quiet.yaml'], { cwd: root })
  expect(exitCode).toBe(1)
  expect(stdout).toContain('connections can be cut: n1 and n2')
  expect(stdout).toMatch(/✘ n1 exited unexpectedly.*\(exit 3\).*I cannot read my files/s)
})

test('a system of one node passes, although it has no connections to cut', { tags: ['long'] }, async () => {
  writeFileSync(
    join(root, 'single.yaml'),
    `nodes: 1
ports: { http: both }
start: "'${process.execPath}' '${store}' {listen.http}"
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', body: '{value}' }
`,
  )
  const { stdout } = await launch(['check-system', './single.yaml'], { cwd: root })
  expect(stdout).not.toMatch(/^[✘!]/m)
  expect(stdout).toContain('npx faultline test ./single.yaml')
})

test('a store that cannot fail over passes, with advice and the fields that would enable more faults', {
  tags: ['long'],
}, async () => {
  const definition = join(import.meta.dirname, '../../tests/fixtures/stores/primary.yaml')
  const { exitCode, stdout } = await launch(['check-system', definition], { cwd: root })
  expect(stdout).toMatch(/^! no failover: .*^Run a test/ms)
  expect(stdout).toContain(
    'runs leave out these faults: membership needs `members`, move-leader needs `moveLeader`, wipe needs `promises.rejoinsEmpty`\n',
  )
  expect([exitCode, stdout.includes('✘')]).toEqual([0, false])
})

test('a node that fails to start without a network error gets no hint about namespaces', {
  tags: ['long'],
}, async () => {
  writeFileSync(
    join(root, 'broken.yaml'),
    `ports: { http: both }
start: sh -c 'echo error TS7016; exit 1'
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', body: '{value}' }
`,
  )
  const { exitCode, stdout } = await launch(['check-system', './broken.yaml'], { cwd: root })
  expect([exitCode, stdout]).toEqual([3, expect.stringMatching(/✘ the system did not start.*error TS7016/s)])
  expect(stdout).not.toContain('Hint')
})

test('a node of a running cluster that completes no operation is named', { tags: ['long'] }, async () => {
  vi.stubEnv('XDG_STATE_HOME', root)
  const other = createServer((_request, response) => response.writeHead(400).end('another protocol'))
  await once(other.listen(0, '127.0.0.1'), 'listening')
  const [port = 0] = freePorts(1)
  const child = spawn(process.execPath, [store, `127.0.0.1:${port}`])
  try {
    await once(child.stdout, 'data')
    writeFileSync(
      join(root, 'cluster.yaml'),
      `nodes: { a: '127.0.0.1:${port}', b: '127.0.0.1:${(other.address() as AddressInfo).port}' }
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', body: '{value}' }
`,
    )
    const { stdout } = await launch(['check-system', './cluster.yaml', '--yes'], { cwd: root })
    expect(stdout).toContain('no operation succeeded at b (status 400: another protocol)')
    expect(stdout).not.toContain('Check its address')
    expect(stdout).not.toContain('succeeded at a')
  } finally {
    child.kill()
    other.close()
    vi.unstubAllEnvs()
  }
})

test('a system on which a run without faults would be stuck does not pass', { tags: ['long'] }, async () => {
  writeFileSync(
    join(root, 'hanging.mjs'),
    `const elements = []
export default {
  nodes: 2,
  ports: { http: 'clients' },
  start: ({ address }) => ['${process.execPath}', '${store}', address],
  connect: ({ id }) => id,
  operations: {
    add: (_id, _key, value) => elements.push(value),
    read: (id) => (id === 'n2' ? new Promise(() => {}) : elements),
  },
  retries: true,
  defaults: { workload: 'g-set' },
}`,
  )
  const { exitCode, stdout } = await launch(['check-system', './hanging.mjs'], { cwd: root })
  expect([exitCode, stdout]).toEqual([3, expect.stringContaining('n2 did not respond to reads. A run would be stuck')])
})

test('a mistake in a definition is named, without advice to type the same command again', {
  tags: ['long'],
}, async () => {
  writeFileSync(join(root, 'typo.yaml'), 'ports: { http: both }\nstart: ls\nopertions: {}\n')
  const { stderr } = await launch(['check-system', './typo.yaml'], { cwd: root })
  expect(stderr).toContain("did you mean 'operations'?")
  expect(stderr).not.toContain('type:')
})

test('if the probe fails before any fault, a run checks the recovery by its clients', { tags: ['long'] }, async () => {
  writeFileSync(
    join(root, 'topics.mjs'),
    `const logs = {}
const entries = (key, from) => logs[key].map((value, at) => [at, value]).slice(from) // Throws for an unwritten key.
export default {
  nodes: 1,
  ports: { http: 'clients' },
  start: ({ address }) => ['${process.execPath}', '${store}', address],
  connect: ({ id }) => id,
  operations: {
    send: (_id, key, value) => (logs[key] ??= []).push(value) - 1,
    poll: (_id, key, from) =>
      typeof from === 'number' ? entries(key, from) : Object.fromEntries(Object.keys(from).map((each) => [each, entries(each, from[each])])),
    commit_offsets: () => {},
    list_committed_offsets: () => ({}),
  },
  retries: true,
}`,
  )
  const options = ['--workload', 'kafka', '--with', 'keys=1', '--with', 'opsPerKey=100000', '--faults', 'none']
  const { exitCode, stdout } = await launch(['run', '--system', './topics.mjs', '--time', '2', ...options], {
    cwd: root,
  })
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining('the probe failed before any fault')])
})
