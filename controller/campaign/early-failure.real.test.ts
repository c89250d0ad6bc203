/** @module-tag slow */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import { readWithoutHistory } from '../../results/store/load.ts'
import { runningToEnd } from '../investigate/try-plans.ts'
import { readPlan } from '../planning/inputs/read-plan.ts'
import { planOf } from '../planning/planner/planner.ts'
import { simulate } from '../run/parallel/finished-run.ts'
import { endingSoon } from '../run/session/end-policy.ts'
import { runSimulated } from '../run/simulate/simulate.ts'
import { storeSimulated } from '../run/simulate/store-simulated.ts'
import { Campaign, type CampaignOptions } from './campaign.ts'
import { endCampaign, runParts } from './loop.fixture.ts'
import { policies } from './policy.ts'
import { simulatedRuns } from './schedule/planned-runs.ts'

const project = mkdtempSync(join(tmpdir(), 'faultline-early-'))
afterAll(() => rmSync(project, { recursive: true }))
const system = join(project, 'store.yaml')
writeFileSync(
  system,
  `nodes: 1
ports: { http: clients }
options: { bugs: none }
start: node store.cjs {port.http} {options.bugs}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}/{value}' }`,
)
writeFileSync(
  join(project, 'store.cjs'),
  `const [port, bugs] = process.argv.slice(2)
const data = {}
let reads = 0
require('node:http').createServer((request, response) => {
  const [, key, value] = request.url.split('/')
  const read = /^k[0-9]/.test(key) && !value ? ++reads : 0
  if (value) data[key] = Number(value)
  if (read === 25 && bugs.includes('crashes')) throw new Error('late bug')
  if (reads >= 25 && bugs.includes('stalls')) return
  response.end(JSON.stringify({ value: read === 5 && bugs.includes('lies') ? -7 : data[key] }))
}).listen(port)`,
)

function optionsWith(bugs: string) {
  const load = { clients: 2, durationMs: 10_000, workloadOptions: { keys: 1, rate: 10 } }
  return { ...load, system, seed: 'v6-plain-1', isSimulated: true, faults: [], systemOptions: { bugs } }
}

async function campaignWith(bugs: string, options: Partial<CampaignOptions> = {}) {
  const root = mkdtempSync(join(project, 'runs-'))
  const log = vi.spyOn(console, 'log').mockReturnValue()
  try {
    const place = { dir: root, root, signal: new AbortController().signal, jobs: 1 }
    // The clock stands still, so a search gets no time.
    const campaign = new Campaign({
      ...place,
      system,
      bug: undefined,
      modes: ['sim'],
      policy: policies.simulate,
      nowMs: () => 0,
      ...options,
    })
    await runParts(campaign, { planned: simulatedRuns(optionsWith(bugs), 1) })
    const exitCode = endCampaign(campaign)
    const stored = readWithoutHistory(join(root, 'latest'))
    const types = stored.outcome?.failures.map(({ type }) => type)
    return { exitCode, stored, types, out: log.mock.calls.join('\n') }
  } finally {
    log.mockRestore()
  }
}

test('an anomaly is printed before its run ends, and the printed plan repeats that short run', async () => {
  const { exitCode, out, stored, types } = await campaignWith('lies+crashes')
  expect([exitCode, types]).toEqual([1, ['anomaly']])
  // A slow machine prints its progress in between.
  expect(out).toMatch(
    /^seed \S+ failed by \S+ s \(not yet repeated\): .*-7.*\n(0 runs, 1 failed.*\n)*seed \S+ +illegal/m,
  )
  expect(out).not.toContain('not stored')
  expect(out).toMatch(/^ +[\d.]+ +n1 responds.* \[.*store.cjs:\d+\]$/m)
  expect(stored.outcome?.recovery?.servedMs).toBeDefined()
  const plan = readPlan(/repeat +npx faultline simulate --plan (\S+)/.exec(out)![1]!, { mode: 'sim', set: {} })
  expect((await runSimulated(plan)).digest).toBe(stored.environment.fingerprint)
  expect((await runSimulated(runningToEnd(plan))).crashes).not.toEqual([])
})

test('a run that a signal has cut is repeated with replay, because its plan would go on', async () => {
  const plan = endingSoon(planOf(optionsWith('lies')))
  const { steps } = await runSimulated(plan)
  const run = await runSimulated(plan, { cutoff: { step: steps - 5 } })
  const root = mkdtempSync(join(project, 'runs-'))
  const { dir } = storeSimulated(plan, { ...run, isCutShort: true }, { root, repeat: 'the whole seed' })
  expect(readWithoutHistory(dir).environment.repeat).toMatch(/^npx faultline replay \S+ --root /)
})

test('a crash is printed when it occurs', async () => {
  expect((await campaignWith('crashes')).out).toContain('(not yet repeated): n1 had crashed')
})

test('a stall is printed before it is repeated', async () => {
  expect((await campaignWith('stalls')).out).toMatch(/^seed \S+ failed \(not yet repeated\): .*^seed \S+ +stuck/ms)
})

test.for([
  ['--keep-going', { policy: policies.campaign }],
  ['a known issue', { issues: new Map([['store/illegal/phantom', '7']]) }],
] as const)('with %s, an early anomaly does not hide a later crash', async ([, options]) => {
  const { exitCode, out, types } = await campaignWith('lies+crashes', options)
  expect([exitCode, types]).toEqual([1, expect.arrayContaining(['anomaly', 'crash'])])
  expect(out).toMatch(/not yet repeated.*repeat +npx faultline simulate [^\n]*--seed/s)
})

test('a run that passes keeps its plan and its fingerprint', async () => {
  const plan = planOf(optionsWith('none'))
  const finished = await simulate({ id: '1', group: '', mode: 'sim', plan, atFailure: 'end' })
  expect([finished.run.outcome, finished.plan]).toEqual(['valid', plan])
  const { digest } = await runSimulated(plan)
  expect((await runSimulated(endingSoon(plan))).digest).toBe(digest)
})

test('looking for a failure does not change a run that has one', async () => {
  const plan = planOf(optionsWith('lies'))
  const onFailure = vi.fn()
  const watched = await runSimulated(plan, { onFailure })
  expect(onFailure).toHaveBeenCalledOnce()
  expect(watched.digest).toBe((await runSimulated(plan)).digest)
})
