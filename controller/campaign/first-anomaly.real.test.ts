import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { readFindings } from '../../results/findings/store.ts'
import { outcomeJson } from '../../results/headline/outcome-file.ts'
import { planOf } from '../planning/planner/planner.ts'
import { realProber } from '../run/probe-cluster.ts'
import { closeIdleProcesses, runSimulated } from '../run/simulate/simulate.ts'
import { storeSimulated } from '../run/simulate/store-simulated.ts'
import { Campaign } from './campaign.ts'
import { ResponseTests } from './first-anomaly.ts'
import { endCampaign, runParts } from './loop.fixture.ts'
import { policies } from './policy.ts'
import { simulatedRuns } from './schedule/planned-runs.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-responses-'))
const system = join(root, 'store.yaml')
afterAll(() => {
  closeIdleProcesses()
  rmSync(root, { recursive: true })
})

// n1 has the only copy. n2 refuses with the status 409, unless it has a quirk.
writeFileSync(
  join(root, 'store.cjs'),
  `const [port, id, quirk] = process.argv.slice(2)
const data = {}
let reads = 0
require('node:http').createServer((request, response) => {
  const [, key, value] = request.url.split('/')
  const send = (body, status = 200) => response.writeHead(status).end(JSON.stringify(body))
  if (id === 'n2') return value && /refuses|drops/.test(quirk) ? send({ success: quirk === 'drops' }) : send({}, 409)
  if (value) data[key] = Number(value)
  else if (quirk === 'garbles' && /^k\\d/.test(key) && ++reads === 3) return send({ value: { index: 9 } })
  send({ success: true, value: data[key] })
}).listen(port)`,
)
writeFileSync(
  system,
  `nodes: 2
ports: { http: clients }
options: { quirk: none }
start: node store.cjs {port.http} {id} {options.quirk}
surelyFailed: [409]
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}/{value}' }`,
)

function optionsOf(quirk: string) {
  return { system, seed: 'v6-plain-1', isSimulated: true, faults: [], durationMs: 1000, systemOptions: { quirk } }
}

test.for([
  { quirk: 'refuses', keepGoing: true, advice: 'ok: { success: true }' },
  { quirk: 'refuses', keepGoing: false, advice: 'ok: { success: true }' },
  { quirk: 'drops', keepGoing: true, advice: 'the request: PUT /faultline-check-n2-1/' },
])(
  'a campaign stores no finding if the probe doubts a node that $quirk writes (keepGoing: $keepGoing)',
  { tags: ['slow'] },
  async ({ advice, keepGoing, quirk }) => {
    const dir = mkdtempSync(join(root, 'campaign-'))
    const log = vi.spyOn(console, 'log').mockReturnValue()
    onTestFinished(() => log.mockRestore())
    const { signal } = new AbortController()
    const policy = keepGoing ? policies.campaign : policies.simulate
    const campaign = new Campaign({ dir, root, policy, signal, system, bug: undefined, jobs: 1, modes: ['sim'] })
    await runParts(campaign, { planned: simulatedRuns(optionsOf(quirk), 5) })
    expect([endCampaign(campaign), readFindings(root)]).toEqual([3, []])
    expect(log.mock.calls.join()).toContain(advice)
    expect(readFileSync(join(dir, 'summary.md'), 'utf8')).toContain('misread a response')
  },
)

test('the report of a doubted run has the doubt, and the probe changes no run', { tags: ['slow'] }, async () => {
  const plan = planOf({ ...optionsOf('drops'), seed: 'v6-plain-3' })
  const simulated = await runSimulated(plan)
  const { digest, outcome } = simulated
  const run = storeSimulated(plan, simulated, { root })
  const tests = new ResponseTests()
  expect(await tests.discredits({ plan, outcome, run }, 'sim')).toBe(true)
  expect(tests.mistake?.text).toMatch(/n2 acknowledged a write, but it had no effect.*this is a bug in the store/s)
  for (const file of ['report.txt', 'report.html', 'summary.json'])
    expect(readFileSync(join(run.dir, file), 'utf8')).toContain('In a test, n2 acknowledged a write')
  expect((await runSimulated(plan)).digest).toBe(digest)
})

test('an anomaly counts if the probe has no doubt', { tags: ['slow'] }, async () => {
  const plan = planOf(optionsOf('garbles'))
  const { outcome } = await runSimulated(plan)
  expect([outcome.outcome, await new ResponseTests().discredits({ plan, outcome }, 'sim')]).toEqual(['illegal', false])
})

test('real processes show the misread refusal too', { tags: ['slow'] }, async () => {
  const { responses } = await realProber.run({ plan: planOf(optionsOf('refuses')) })
  expect(responses).toMatchObject([{ isEvident: true }])
})

test('a malformed response is an anomaly that quotes it', { tags: ['slow'] }, async () => {
  const judged = async (quirk: string) => (await runSimulated(planOf(optionsOf(quirk)))).outcome
  expect((await judged('none')).outcome).toBe('valid')
  expect(outcomeJson(await judged('garbles'))).toMatchObject({
    outcome: 'illegal',
    anomaly: { class: 'malformed response', sentence: expect.stringContaining('status 200 {"value":{"index":9}}') },
  })
})
