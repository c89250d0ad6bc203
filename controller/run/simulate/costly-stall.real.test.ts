/** @module-tag slow */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { summaryText } from '../../../results/headline/words.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { simulateToStore } from './explain.ts'
import { runSimulated } from './simulate.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-stall-'))
afterAll(() => rmSync(root, { recursive: true }))
const system = join(root, 'store.yaml')
writeFileSync(
  system,
  `nodes: 1
ports: { http: clients }
options: { bug: none }
start: node store.mjs {port.http} {options.bug}
operations:
  read: { request: POST /read, body: { key: '{key}' }, value: value }
  write: { request: POST /write, body: { key: '{key}', value: '{value}' } }`,
)
// The store refuses all requests from two seconds after the first write of the workload.
writeFileSync(
  join(root, 'store.mjs'),
  `import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
const data = new Map()
let endMs
createServer(async (request, response) => {
  const { key, value } = await json(request).catch(() => ({}))
  if (request.url === '/write' && key === 'k0') endMs ??= Date.now() + 2000
  if (Date.now() > endMs) return response.writeHead(503).end()
  if (request.url === '/write' && !(key === 'k0' && process.argv[3] === 'drops')) data.set(key, value)
  response.end(JSON.stringify({ value: value ?? data.get(key) }))
}).listen(Number(process.argv[2]))`,
)

const options = { system, seed: 'v6-plain-1', isSimulated: true, faults: [], clients: 2, durationMs: 3000 }
const planWith = (bug: string) => planOf({ ...options, systemOptions: { bug }, workloadOptions: { keys: 1, rate: 10 } })

test('an illegal run stops in a costly stall, with the beginning of its history, and repeats exactly', async () => {
  const plan = planWith('drops')
  const whole = await runSimulated(plan, { ending: { stallCpuMs: Infinity } })
  const stopped = await simulateToStore(plan, { ending: { stallCpuMs: 0 } })
  expect([whole.outcome.outcome, whole.cutoff], summaryText(whole.outcome)).toEqual(['illegal', undefined])
  expect([stopped.outcome.outcome, stopped.cutoff?.isInStall]).toEqual(['illegal', true])
  expect(stopped.outcome.notes).toContainEqual(expect.stringContaining('did not wait out a stall'))
  expect(stopped.seconds).toBeLessThan(whole.seconds - 5)
  expect(stopped.history).toEqual(whole.history.slice(0, stopped.history.length))
})

test('a stall is waited out if nothing else has failed', async () => {
  const { cutoff, outcome } = await runSimulated(planWith('none'), { ending: { stallCpuMs: 0 } })
  expect([outcome.outcome, cutoff]).toEqual(['stuck', undefined])
})
