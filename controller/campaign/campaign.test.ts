import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { makeRun } from '../../results/catalog/runs.fixture.ts'
import { readFindings } from '../../results/findings/store.ts'
import { outcomeJson } from '../../results/headline/outcome-file.ts'
import { summaryText } from '../../results/headline/words.ts'
import { pagesFrom } from '../../results/html/campaign/site.fixture.ts'
import { StoreError } from '../../results/store/disk.ts'
import { changedOutcome } from '../../results/store/examples.fixture.ts'
import { DamagedRunError, listRuns, readRun } from '../../results/store/load.ts'
import { files } from '../../results/store/run.ts'
import { judgeInterrupted, readJudged } from '../run/judge/judge-interrupted.ts'
import type { RunsOptions } from '../run/parallel/do-runs.ts'
import { simulate } from '../run/parallel/finished-run.ts'
import { Campaign } from './campaign.ts'
import { endCampaign, runParts } from './loop.fixture.ts'
import { policies } from './policy.ts'
import { realRuns, simulatedRuns } from './schedule/planned-runs.ts'

let root = ''
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'faultline-first-'))
})
afterEach(() => rmSync(root, { recursive: true }))

const bug = 'append-no-prev-check'
const planned = simulatedRuns({ bug, seed: 'v6-3' }, 1)

async function campaign(name: string, onRun = (): void => undefined): Promise<number> {
  const dir = join(root, name)
  mkdirSync(dir)
  const doRuns = async ({ next, onFinished }: RunsOptions): Promise<void> => {
    for (let run = next(); run !== undefined; run = next()) await onFinished(await simulate(run))
    onRun()
  }
  const { signal } = new AbortController()
  const options = { dir, root: join(root, 'runs'), signal, system: 'raft-kv', bug, doRuns, policy: policies.simulate }
  mkdirSync(options.root, { recursive: true })
  const running = new Campaign({ ...options, modes: ['sim'] })
  await runParts(running, { planned })
  return endCampaign(running)
}

test('the first failure of each finding is on disk at once, and a known finding keeps its example', {
  tags: ['long'],
}, async () => {
  const runs = join(root, 'runs')
  const exitCode = await campaign('one', () => {
    expect(readFindings(runs)).toMatchObject([{ sightings: [{ status: 'new' }], example: { run: listRuns(runs)[0] } }])
    // A campaign that is killed now leaves its page, that of the finding, and the report.
    const pages = [...pagesFrom(join(root, 'one', 'index.html')).values()]
    expect(pages).toEqual(
      ['or was killed', 'faultline verify', 'Finding: '].map((text) => expect.stringContaining(text)),
    )
  })
  expect(exitCode).toBe(1)
  const [found] = readFindings(runs)
  // Without a time limit, nothing is shrunk. The one run is the reproducer, and shows the other kinds of failure.
  const kept = [found?.example.run]
  expect([[...new Set(Object.values(found?.otherRuns ?? {}))], listRuns(runs)]).toEqual([kept, kept])
  await campaign('two', () => expect(listRuns(runs)).toEqual(kept))
  expect(readFindings(runs)[0]?.sightings).toMatchObject([{ campaign: 'one' }, { campaign: 'two', status: 'known' }])
})

test('a run whose controller was killed is judged from its history', { tags: ['long'] }, async () => {
  await campaign('one')
  const runs = join(root, 'runs')
  const dir = join(runs, listRuns(runs)[0] ?? '')
  const { outcome } = readRun(dir)
  expect(judgeInterrupted(dir)).toBe(false)
  for (const file of [files.outcome, files.page, files.text]) rmSync(join(dir, file))
  expect(judgeInterrupted(dir)).toBe(true)
  // A node that the tester had killed did not crash.
  const notes = ['the run was interrupted before the recovery']
  expect(outcomeJson(readRun(dir).outcome!)).toMatchObject({
    outcome: outcome?.outcome,
    cause: summaryText(outcome!),
    notes,
  })
  expect(readdirSync(dir)).toContain(files.page)
})

test.each([
  ['', 'node-crash'],
  ['{"timeUs":', 'harness'],
])('a run without an outcome whose node died, and whose events end with %j, is %s', (end, outcome) => {
  const invoke = { index: 0, timeUs: 10, process: 0, type: 'invoke', f: 'read', key: 'k' } as const
  const stored = makeRun(root, { name: 'full', history: [invoke] })
  const events = stored.eventsWriter()
  events.add({ timeUs: 20, type: 'node-dead', node: 'n1', wanted: false, how: 'exit 70' })
  events.close()
  appendFileSync(join(stored.dir, files.events), end)
  expect([judgeInterrupted(stored.dir), readRun(stored.dir).outcome?.outcome]).toEqual([true, outcome])
})

test.each(['a run', 'the summary'])(
  'a campaign with an illegal run exits with 1 if %s cannot be stored',
  { tags: ['long'] },
  async (what) => {
    const exitCode = await campaign('one', () => {
      if (what === 'a run') throw new StoreError('plan.json', new Error('no space left on device'))
      rmSync(join(root, 'one'), { recursive: true })
    })
    expect(exitCode).toBe(1)
  },
)

test('a run whose outcome cannot be shown is refused as damaged', () => {
  const { dir } = makeRun(root, { name: 'numbered', outcome: 'illegal' })
  const { outcome } = readJudged(dir)
  const anomaly = { key: 5, class: 'duplicate id', sentence: 'Two clients got the id 5', core: [] }
  writeFileSync(join(dir, files.outcome), JSON.stringify({ ...outcomeJson(outcome!), problems: [], anomaly }))
  expect(() => readJudged(dir)).toThrow(DamagedRunError)
})

test('junit.xml has a failure while the first run is in progress, and after its interruption', async () => {
  const interrupt = new AbortController()
  const totals: unknown[] = []
  const look = () => totals.push(/failures="\d+"/.exec(readFileSync(join(root, 'junit.xml'), 'utf8'))?.[0])
  const doRuns = async (): Promise<void> => {
    look()
    interrupt.abort()
  }
  const { signal } = interrupt
  const running = new Campaign({
    dir: root,
    root,
    signal,
    system: 'raft-kv',
    bug,
    doRuns,
    modes: ['sim'],
    policy: policies.campaign,
  })
  await runParts(running, { planned })
  expect(endCampaign(running)).toBe(2)
  look()
  expect(totals).toEqual(['failures="1"', 'failures="1"'])
})

/** The timeouts that a campaign uses for a system that responds after 200 ms. */
async function timeoutsOfSlowSystem(common: { opTimeoutMs?: number }) {
  const timeouts: { ms: number; isInCommand: boolean | undefined }[] = []
  const sample = await simulate(simulatedRuns({ durationMs: 1000, faults: [], seed: '1' }, 1).at(0))
  const vacuous = changedOutcome(sample.outcome, {
    outcome: 'vacuous',
    counts: { ...sample.outcome.counts, info: 900 },
  })
  const doRuns = async ({ next, onFinished }: RunsOptions): Promise<void> => {
    while (timeouts.length < 30) {
      const { id, plan, repeat } = next() ?? expect.unreachable()
      timeouts.push({ ms: plan.opTimeoutMs, isInCommand: repeat?.includes(`--op-timeout ${plan.opTimeoutMs}`) })
      const outcome = plan.opTimeoutMs < 200 ? vacuous : sample.outcome
      await onFinished({ plan, outcome, run: { ...sample.run, id, mode: 'real', outcome: outcome.outcome } })
    }
  }
  const { signal } = new AbortController()
  const running = new Campaign({
    dir: root,
    root,
    signal,
    system: 'etcd',
    bug: undefined,
    doRuns,
    modes: ['real'],
    policy: policies.campaign,
  })
  const open = { firstSeed: 'v6-3', common: { system: 'etcd', ...common } }
  await runParts(running, { planned: realRuns({ campaign: 1, runs: [], open }) })
  endCampaign(running)
  return timeouts
}

test('a campaign stops drawing a timeout that the system does not meet, and its commands say so', {
  tags: ['long'],
}, async () => {
  const timeouts = await timeoutsOfSlowSystem({})
  const later = timeouts.slice(timeouts.findIndex(({ ms }) => ms === 150) + 1)
  expect(timeouts.filter(({ ms }) => ms === 150)).toHaveLength(1)
  expect(new Set(later.map(({ ms, isInCommand }) => `${ms} ${isInCommand}`))).toContain('1000 true')
  expect(later.map(({ ms }) => ms)).toContain(300)
})

test('a campaign keeps the timeout that it was given', { tags: ['long'] }, async () => {
  const timeouts = await timeoutsOfSlowSystem({ opTimeoutMs: 150 })
  expect(new Set(timeouts.map(({ ms }) => ms))).toEqual(new Set([150]))
})
