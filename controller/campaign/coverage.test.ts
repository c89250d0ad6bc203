import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { type FaultEvidence, faultsOf, type Plan } from '../../nemesis/plan/plan.ts'
import { allScenarios } from '../../nemesis/scenarios/scenarios.ts'
import { coverageRows } from '../../results/analysis/coverage/coverage.ts'
import { tallyOf } from '../../results/analysis/coverage/tally.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import { missingText, scenarioRows, tableRows } from '../../results/text/campaign/coverage-table.ts'
import { type CampaignCommandOptions, campaignFrom } from '../commands/run/campaign.ts'
import { numberOf } from '../planning/inputs/seed.ts'
import { plansOfCommand } from '../planning/planner/commands.fixture.ts'
import { simulate } from '../run/parallel/finished-run.ts'
import type { PlannedRun } from '../run/parallel/planned-run.ts'
import { CampaignCoverage } from './coverage.ts'
import { CampaignResults } from './results.ts'
import { realRuns, simulatedRuns } from './schedule/planned-runs.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-coverage-'))
afterAll(() => rmSync(root, { recursive: true }))
const newDir = (): string => mkdtempSync(join(root, 'campaign-'))

/** The evidence of a run that has time for its first four scenarios. The fault `idle` never takes effect. */
function evidenceOf(plan: Plan, idle?: string): FaultEvidence[] {
  const played = (plan.scenarios?.list ?? []).slice(0, 4).flatMap((scenario) =>
    scenario.steps
      .filter((step) => step.step === 'begin')
      .map((fault, at) => {
        return { ...fault, id: `${scenario.id}.${at + 1}`, begin: { atMs: 0 }, forMs: 1 }
      }),
  )
  return [...plan.faults, ...played].map((planned) =>
    [planned.fault, `${planned.fault}:${planned.target.pick}`].includes(idle ?? '')
      ? { planned, skipped: 'it was busy' }
      : { planned, beganUs: 0, effect: 'seen' },
  )
}

function resultOf({ plan, ...planned }: PlannedRun, idle?: string, understood = 100): CampaignRun {
  const counts = { ok: 100, fail: 5, info: 5, keys: 1 }
  const audited = { messages: 100, understood, mapping: {}, uncheckedRules: [] }
  const outcome = { outcome: 'valid', verdict: 'valid', cause: 'fine', counts, audited } as const
  const tally = tallyOf({ plan, outcome, evidence: evidenceOf(plan, idle) }, allScenarios)
  return {
    ...planned,
    workload: plan.workload.name,
    seedNumber: numberOf(plan.seed),
    outcome: 'valid',
    cause: 'fine',
    seconds: 30,
    failures: [],
    tally,
  }
}

/** Does, or resumes, a campaign whose runs are only imagined. */
function imagined(
  options: Partial<CampaignCommandOptions>,
  count: number,
  { dir = newDir(), idle = '', understood = 100 } = {},
) {
  const planned = realRuns(campaignFrom({ root, set: {}, with: {}, firstSeed: 'v6-1', for: 1000, ...options }))
  const results = new CampaignResults({ dir, root, system: planned.system, known: () => [], modes: ['real'] })
  results.begin(planned, { isTimed: true })
  const runs = Array.from({ length: count }, () => {
    const run = results.next()!
    results.add(resultOf(run, idle, understood))
    return run
  })
  const summary = results.write({ isCutShort: false })
  const table = tableRows(summary).map((row) => row.join(' | '))
  return { runs, summary, table, read: (file: string) => readFileSync(join(dir, file), 'utf8') }
}

test('a campaign names the faults that it cannot have, and its commands repeat its runs', { tags: ['slow'] }, () => {
  const { runs, table } = imagined({}, 40)
  expect(table.filter((row) => row.includes('| Not supported'))).toEqual([
    expect.stringMatching(/^never: disk-step \| Not supported/),
    expect.stringMatching(/^never: upgrade \| Not supported/),
    expect.stringMatching(/^never: wipe \| Not supported/),
  ])
  for (const { plan, repeat = '' } of runs) expect(plansOfCommand(repeat.split(' ').slice(2))).toEqual([plan])
})

test.each([
  [1, true],
  [3, undefined],
])('the coverage of a campaign with %i nodes says whether it had a single node', (nodes, isSingleNode) => {
  expect(imagined({ nodes }, 2).summary.coverage?.isSingleNode).toBe(isSingleNode)
})

test('a resumed campaign keeps its counts, and goes on with the next seed', { tags: ['slow'] }, () => {
  const dir = newDir()
  imagined({}, 19, { dir })
  const { runs, summary } = imagined({}, 1, { dir })
  expect(runs[0]?.repeat).toMatch(/--seed v6-20$/)
  expect(summary.coverage?.operations).toBe(2000)
})

test('with --scenario, later runs get no other scenario or fault', { tags: ['slow'] }, () => {
  const { runs, table } = imagined({ scenario: ['sleeper'] }, 4)
  expect(runs.filter(({ repeat }) => repeat?.includes('--start-with'))).toEqual([])
  expect(table).toContainEqual(expect.stringMatching(/^never: kill, power.*did not use it/))
})

test('a named fault is in the first run', { tags: ['slow'] }, () => {
  for (const firstSeed of ['v6-1', 'v6-2', 'v6-3', 'v6-4'])
    expect(imagined({ firstSeed, faults: [['disk', 'kill:leader', 'partition']] }, 1).summary.exitCode).toBe(0)
})

test('a campaign does not pass if a named fault never took effect, and all its summaries say so', () => {
  const { read, summary, table } = imagined({ faults: [['disk', 'kill']] }, 2, { idle: 'disk' })
  expect(summary).toMatchObject({ passed: false, exitCode: 2, outcomes: { valid: 2 } })
  expect(table).toContainEqual(expect.stringMatching(/^never: disk \| No effect in \d+ attempts: it was busy/))
  for (const file of ['summary.md', 'junit.xml']) expect(read(file)).toContain('the fault disk never took effect')
})

test('a fault that a failure has cut off is no reason of its own, unless the campaign would pass otherwise', () => {
  const [{ plan }] = imagined({ faults: [['kill']] }, 1).runs as [PlannedRun]
  const planned = { id: 'f1', fault: 'kill', target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 1 }
  const counts = { ok: 1, fail: 0, info: 0, keys: 1 }
  const outcome = { outcome: 'runaway', verdict: 'valid', cause: '', counts } as const
  const textOf = (fault: FaultEvidence, exitCode: number) => {
    const tally = tallyOf({ plan, outcome, evidence: [fault] }, allScenarios)
    const rows = coverageRows([{ kind: 'fault', name: 'kill', isRequired: true }], tally, allScenarios)
    return missingText({ coverage: { operations: 1, rows }, exitCode })
  }
  expect(textOf({ planned, skipped: 'the run ended before it could begin' }, 1)).toBeUndefined()
  expect(textOf({ planned, beganUs: 0 }, 1)).toBeUndefined()
  expect(textOf({ planned, beganUs: 0 }, 2)).toBe('the fault kill never took effect')
  expect(textOf({ planned, beganUs: 0, endedUs: 1 }, 1)).toBe('the fault kill never took effect')
})

test('a campaign passes if a fault that was only drawn never took effect', {
  tags: ['slow'],
}, () => {
  const { summary, table } = imagined({}, 80, { idle: 'clock' })
  expect(summary.exitCode).toBe(0)
  expect(table).toContainEqual(expect.stringMatching(/^never: clock \| No effect/))
})

const holdsOf = ({ plan }: PlannedRun) =>
  faultsOf(plan).flatMap(({ fault, target }) => (fault === 'hold' ? target.pick : []))
const raftStore = { system: 'calibration/library/kv.yaml', firstSeed: 'v6-1' }

test('a hold that never catches its message is reported', { tags: ['slow'] }, () => {
  const { table } = imagined({ ...raftStore, scenario: ['rounds', 'figure-8'] }, 24, { idle: 'hold:commit' })
  expect(table).toContainEqual(expect.stringMatching(/^never: hold:commit \| No such message was ever caught/))
})

test('a campaign whose messages could not be read says why nothing was held', { tags: ['slow'] }, () => {
  const { summary, table } = imagined(raftStore, 8, { idle: 'hold', understood: 0 })
  expect(table).toContainEqual(expect.stringMatching(/^never: hold \| No message between the nodes could be read/))
  const [, , played] = scenarioRows(summary).find(([name]) => name === 'after-snapshot') ?? []
  expect(played).toContain('No message between the nodes could be read')
})

test.each([0, 100])(
  'an own fault called hold gets no advice about messages, of which %i were read',
  { tags: ['slow'] },
  (understood) => {
    const system = join(root, 'own-hold.yaml')
    writeFileSync(
      system,
      `ports: { http: both }
start: 'true'
operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' } }
faults: { hold: { begin: { request: POST /hold } } }`,
    )
    const { runs, table } = imagined({ system, firstSeed: 'v6-1' }, 40, { idle: 'hold', understood })
    expect(runs.slice(-8).flatMap(holdsOf)).not.toEqual([])
    expect(table.filter((row) => row.includes('hold |') || row.includes('hold:'))).toEqual([
      expect.stringMatching(/^never: hold \| No effect in \d+ attempts: it was busy/),
    ])
  },
)

test('a combination with default faults that there was no time for does not fail a campaign, but a named one does', () => {
  expect(imagined({ seeds: 1 }, 1).summary.exitCode).toBe(0)
  expect(imagined({ seeds: 1, faults: [['kill'], ['pause']] }, 1).summary.exitCode).toBe(2)
})

test('the table names what a definition excludes', { tags: ['slow'] }, () => {
  const system = join(root, 'store.yaml')
  writeFileSync(
    system,
    `ports: { http: both }
start: 'true'
operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' }, append: { request: 'POST /{key}' } }
defaults: { faults: [pause] }
vary: { exclude: { append: it is not atomic, clock: it uses leases } }`,
  )
  expect(imagined({ system }, 4).table).toEqual(
    expect.arrayContaining([
      'operations | 400 checked',
      'workloads | register 4',
      'never: append | Excluded: it is not atomic. To run it, use `campaign --workload NAME`.',
      'never: clock | Excluded: it uses leases. To run it, use `campaign --faults NAME`.',
    ]),
  )
})

test('a scenario counts only if it got to its last fault', () => {
  const [plan] = plansOfCommand('run --scenario sleeper --faults partition,pause'.split(' '))
  const outcome = {
    outcome: 'valid',
    verdict: 'valid',
    cause: '',
    counts: { ok: 1, fail: 0, info: 0, keys: 1 },
  } as const
  const { scenarios } = tallyOf({ plan: plan!, outcome, evidence: evidenceOf(plan!).slice(0, -1) }, allScenarios)
  expect(scenarios.sleeper).toMatchObject({ tries: 4, effects: 3 })
})

test('clusters that run side by side share their minutes', () => {
  const run = resultOf(realRuns(campaignFrom({ root, set: {}, with: {}, firstSeed: 'v6-1', for: 1 })).at(0))
  const coverage = new CampaignCoverage()
  for (const [at, endMs] of [30_000, 30_000, 60_000].entries()) coverage.add({ ...run, id: `run ${at}` }, endMs)
  const { faults = 0, ...pace } = coverage.tested().coverage?.real ?? {}
  expect([faults > 0, pace]).toEqual([
    true,
    { runs: 3, operations: 300, amounts: expect.objectContaining({ faults }), seconds: 60, faultsPerMinute: faults },
  ])
})

test('a long run also counts for the time before the short ones that ended earlier', () => {
  const run = resultOf(realRuns(campaignFrom({ root, set: {}, with: {}, firstSeed: 'v6-1', for: 1 })).at(0))
  const coverage = new CampaignCoverage()
  coverage.add({ ...run, id: 'short', seconds: 20 }, 50_000)
  coverage.add({ ...run, id: 'long', seconds: 60 }, 60_000)
  coverage.add({ ...run, id: 'after a break', seconds: 10 }, 100_000)
  expect(coverage.tested().coverage?.real?.seconds).toBe(70)
})

test('a simulation of one run plays all named faults', { tags: ['slow'] }, async () => {
  const faults = ['disk', 'kill', 'partition']
  const results = new CampaignResults({ dir: newDir(), root, system: 'raft-kv-blind', known: () => [], modes: ['sim'] })
  results.begin(simulatedRuns({ system: 'raft-kv-blind', seed: 'v6-1', faults, durationMs: 10_000, clients: 3 }, 1))
  results.add((await simulate(results.next()!)).run)
  const { coverage, exitCode } = results.summary({ isCutShort: false })
  expect([exitCode, coverage?.rows.filter(({ isRequired, times }) => isRequired && times > 0).length]).toEqual([0, 3])
})

test('a scenario does not count if the message that it waits for was never sent', () => {
  const [plan] = plansOfCommand(['simulate', '--seed', 'v6-plain-1', '--scenario', 'after-snapshot'])
  const counted = (idle?: string) => resultOf({ plan } as PlannedRun, idle).tally?.scenarios['after-snapshot']
  expect(counted()).toMatchObject({ effects: 4 })
  expect(counted('hold')).toMatchObject({ effects: 0, why: 'the message that it waits for was not sent' })
})
