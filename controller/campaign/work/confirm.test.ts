/** Campaigns with a simulated part and a real one. The first is simulated in earnest, and the second is made up. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import { readRun } from '../../../results/store/load.ts'
import { readCampaign } from '../../../results/text/campaign/of-campaign.ts'
import { issueText } from '../../../results/text/issue.ts'
import { fakeSystem } from '../../investigate/verify/fake-system.fixture.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import type { RunsOptions } from '../../run/parallel/do-runs.ts'
import { simulate } from '../../run/parallel/finished-run.ts'
import { Campaign } from '../campaign.ts'
import { endCampaign, runParts } from '../loop.fixture.ts'
import { policies } from '../policy.ts'
import { realRuns, simulatedRuns } from '../schedule/planned-runs.ts'

let root = ''
let nights = 0
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const system = 'stale-replica'
const seeds = simulatedRuns({ system, seed: 'v6-plain-1', durationMs: 1_000, faults: [] }, 1)
const { outcome: failure } = await simulate(seeds.at(0))
const isTry = ({ seed }: Plan): boolean => seed.startsWith('try')
const refuse = (): Promise<void> => Promise.reject(new NotSimulated(system, 'n1 starts a thread at store.js:7'))

async function simulateAll({ next, onFinished }: RunsOptions): Promise<void> {
  for (let run = next(); run !== undefined; run = next()) await onFinished(await simulate(run))
}

interface Night {
  /** Of the real part, in which each run and each try takes 10 s. */
  readonly seconds?: number
  readonly simMs?: number
  readonly outcomeOf?: Parameters<typeof fakeSystem>[0]
  readonly simulation?: typeof simulateAll
  readonly simulatedTries?: typeof simulateAll
}

async function night(options: Night) {
  const { seconds = 65, simMs = 0, outcomeOf = () => ({}), simulation = simulateAll, simulatedTries } = options
  const real = fakeSystem(outcomeOf)
  const dir = join(root, `night-${++nights}`)
  mkdirSync(dir)
  const campaign = new Campaign({
    dir,
    root,
    system,
    bug: undefined,
    signal: new AbortController().signal,
    nowMs: real.nowMs,
    modes: ['sim', 'real'],
    policy: policies.campaign,
    doRuns: (runs) => (runs.mode === 'sim' ? simulation : real.doRuns)(runs),
    doTries: (runs) => (runs.mode === 'sim' ? (simulatedTries ?? simulateAll) : real.doRuns)(runs),
  })
  const open = { firstSeed: 'v6-1', common: { system } }
  await runParts(
    campaign,
    { planned: seeds, forMs: simMs },
    { planned: realRuns({ campaign: 1, runs: [], open }), forMs: seconds * 1000 },
  )
  return {
    exitCode: endCampaign(campaign),
    order: real.plans.map((plan) => (isTry(plan) ? 't' : 'r')).join(''),
    summary: readCampaign(dir),
    markdown: readFileSync(join(dir, 'summary.md'), 'utf8'),
  }
}

const stored = (): Finding => readFindings(root)[0] ?? expect.unreachable()

describe('a simulated finding', { tags: ['slow'] }, () => {
  test('is confirmed by the first real try that shows it, and is not tried again', async () => {
    const { order, summary, markdown } = await night({ outcomeOf: (plan) => (isTry(plan) ? failure : {}) })
    expect(order).toBe('rrrtrr')
    expect(stored()).toMatchObject({ example: { mode: 'sim' }, confirmation: { isConfirmed: true, tries: 1 } })
    expect(summary?.findings?.[0]?.confirmation).toEqual(stored().confirmation)
    expect(markdown).toContain('; confirmed on real processes')
    expect(issueText(stored(), readRun(join(root, stored().example.run ?? '')))).toContain('and confirmed on real')
    expect((await night({})).order).toBe('rrrrrr')
    expect(stored().confirmation?.isConfirmed).toBe(true)
  })

  test('needs no try if a planned real run shows it', { tags: ['slow'] }, async () => {
    expect((await night({ outcomeOf: () => failure })).order).toBe('rrrrrr')
    expect(stored().confirmation).toMatchObject({ isConfirmed: true, tries: 0 })
  })

  test('fails the campaign without a confirmation, and its tries add up within the time of each night', {
    tags: ['slow'],
  }, async () => {
    expect(await night({})).toMatchObject({ order: 'rrrttr', exitCode: 1 })
    expect((await night({})).markdown).toContain('not confirmed on real processes in 4 tries')
  })

  test.each([
    ['without time', { seconds: 0 }],
    ['by vacuous tries', { outcomeOf: () => ({ outcome: 'vacuous' }) }],
  ] satisfies [string, Night][])('is not tested %s', async (_how, options) => {
    expect((await night(options)).markdown).toContain('not tested on real processes yet')
  })

  test('is not confirmed by another failure', { tags: ['slow'] }, async () => {
    await night({ outcomeOf: (plan) => (isTry(plan) ? { outcome: 'stuck' } : {}) })
    const confirmations = readFindings(root).map(({ outcome, confirmation }) => [outcome, confirmation?.isConfirmed])
    expect(Object.fromEntries(confirmations)).toEqual({ illegal: false, stuck: undefined })
  })

  test('loses its confirmation when it is back, as it may be another bug', { tags: ['slow'] }, async () => {
    await night({ outcomeOf: () => failure })
    record(root, { type: 'fixed', signature: stored().signature, by: { campaign: 'between', runs: 1 } })
    await night({})
    expect(stored().confirmation).toMatchObject({ isConfirmed: false, tries: 2 })
  })
})

describe('a refusal of the simulation', () => {
  test('is reported, is no finding, and leaves the exit code to the real runs', async () => {
    const { exitCode, order, summary, markdown } = await night({ simulation: refuse })
    expect({ exitCode, order, findings: readFindings(root) }).toEqual({ exitCode: 0, order: 'rrrrrr', findings: [] })
    expect(summary).toMatchObject({ mode: 'real', passed: true, notSimulated: 'n1 starts a thread at store.js:7' })
    expect(markdown).toContain('cannot be simulated: n1 starts a thread at store.js:7')
  })

  test.each([
    ['a later seed', { simulation: (runs) => simulateAll(runs).then(refuse) }],
    ['a smaller plan', { simMs: 1000, simulatedTries: refuse }],
  ] satisfies [string, Night][])(
    'with %s keeps the finding and its reproducer',
    { tags: ['slow'] },
    async (_what, options) => {
      const { exitCode, summary } = await night(options)
      expect(exitCode).toBe(1)
      expect(summary).toMatchObject({
        notSimulated: expect.any(String),
        findings: [{ dir: expect.any(String), confirmation: { tries: 2 } }],
      })
    },
  )
})
