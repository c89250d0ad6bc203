import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import type { HttpClient } from '../../../cluster/definitions/clients/http.ts'
import { defineFault } from '../../../cluster/definitions/define-fault.ts'
import { freePorts } from '../../../cluster/machine/network/free-ports.ts'
import { orphanGuard } from '../../../cluster/machine/processes/children.ts'
import { run } from '../../library/run.ts'
import { eventually, launch } from '../fixtures/launch.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-own-faults-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const store = join(import.meta.dirname, '../../../cluster/runtimes/third-party/fixtures/store.ts')
const operations = `operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', body: '{value}' }`

test.concurrent('a fault that throws on our own nodes ends the run as harness, with its history and all faults ended', {
  tags: ['long'],
}, async () => {
  const seen: string[] = []
  const wrong = defineFault<HttpClient>({
    name: 'wrong',
    async begin({ hold, node, withClient }) {
      seen.push(typeof (await withClient(node, (client) => client.call('GET', '/status'), 15_000)).term)
      await hold('kill')
      throw new Error('oops')
    },
    end: () => new Promise((resolve) => setImmediate(resolve)).then(() => seen.push('end')),
  })
  const { cause, dir, outcome } = await run({ nodes: 1, clients: 2, faults: [wrong], root })
  expect([outcome, seen]).toEqual(['harness', ['number', 'end']])
  expect(cause).toContain(`the fault wrong (${import.meta.filename}) threw in begin: Error: oops (`)
  expect(readFileSync(join(dir, 'history.jsonl'), 'utf8')).toContain('"invoke"')
})

test.concurrent('check-system tries each fault in YAML, and shows its evidence or why it has none', {
  tags: ['long'],
}, async () => {
  writeFileSync(
    join(root, 'store.yaml'),
    `nodes: 1
ports: { http: clients }
start: "'${process.execPath}' '${store}' {listen.http}"
${operations}
faults:
  mark:
    begin: { request: 'PUT /mark', body: { by: '{id}' } }
    evidence: { request: GET /mark, value: by, pattern: 'n\\d' }
    end: touch ended-{id}
  silent: { begin: 'true' }
  missing: { begin: no-such-program }`,
  )
  const { exitCode, stdout } = await launch(['check-system', './store.yaml'], { cwd: root })
  expect(exitCode).toBe(3)
  expect(stdout).toContain('✔ the fault mark on n1 took effect: n1: by is n1')
  expect(stdout).toContain('! the fault silent on n1 had no effect: n1: there was no output')
  const how = orphanGuard().length > 0 ? 'exited with code 127' : 'could not be run' // 127 comes from setpriv.
  expect(stdout).toContain(`✘ the fault missing (${join(root, 'store.yaml')}) threw in begin: no-such-program ${how}`)
  expect(existsSync(join(root, 'ended-n1'))).toBe(true)
})

test.concurrent('an own fault of a running cluster ends after the tester has died', { tags: ['long'] }, async () => {
  vi.stubEnv('XDG_STATE_HOME', root)
  const [port = 0] = freePorts(1)
  const child = spawn(process.execPath, [store, `127.0.0.1:${port}`])
  try {
    await once(child.stdout, 'data')
    writeFileSync(
      join(root, 'cluster.yaml'),
      `nodes: { a: '127.0.0.1:${port}' }\n${operations}\nfaults: { slow: { begin: 'touch slow-{id}', end: 'rm slow-{id}' } }`,
    )
    const options = '--system ./cluster.yaml --faults slow:a --time 600 --fault-length 500 --clients 1 --yes'
    const tester = launch(['run', ...options.split(' ')], { cwd: root })
    try {
      await eventually('the fault begins', () => existsSync(join(root, 'slow-a')))
    } finally {
      tester.kill('SIGKILL')
    }
    await tester
    const records = () => readdirSync(join(root, 'faultline/faults'))
    await eventually('the record is erased', () => records().length === 0)
    expect(existsSync(join(root, 'slow-a'))).toBe(false)
  } finally {
    child.kill()
  }
})
