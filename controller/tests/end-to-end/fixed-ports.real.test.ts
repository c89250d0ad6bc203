import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { whyNoNamespaces } from '../../../cluster/machine/namespaces.fixture.ts'
import { readSmallFiles } from '../../../results/store/load.ts'
import { latest } from '../../../results/store/run.ts'
import { launch } from '../fixtures/launch.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-fixed-ports-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const noNamespaces = whyNoNamespaces()
const primary = join(import.meta.dirname, '../fixtures/stores/primary.mjs')

test('a store that listens only on 127.0.0.1:8001, :8002 and :8003 is valid, with the defaults of its definition', {
  tags: ['slow'],
}, async ({ skip }) => {
  skip(noNamespaces !== undefined, noNamespaces)
  writeFileSync(
    join(root, 'fixed-port.yaml'),
    `ports: { http: [8001, 8002, 8003] }
start: "'${process.execPath}' '${primary}' fixed-port {index}"
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}', body: { value: '{value}' } }
surelyFailed: [409]
defaults: { faults: ['kill:n2'], timeLimitS: 4, faultLengthMs: 500, opTimeoutMs: 10000, prefersLeader: true }
`,
  )
  // With many clients, even a busy machine serves more operations than a valid run needs.
  const args = ['run', '--system', './fixed-port.yaml', '--clients', '60', '--with', 'rate=5', '--root', root]
  const { stdout } = await launch(args, { cwd: root })
  expect(readSmallFiles(join(root, latest)), stdout).toMatchObject({
    outcome: { outcome: 'valid' },
    plan: { durationMs: 4000, opTimeoutMs: 10_000, retries: { prefersLeader: true } },
  })
})
