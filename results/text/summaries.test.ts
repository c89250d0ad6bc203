import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { CampaignRun } from '../findings/finding.ts'
import { withFailures } from '../findings/findings.fixture.ts'
import type { FindingRow } from '../findings/rows.ts'
import { outcomeJson } from '../headline/outcome-file.ts'
import { writeReport } from '../html/write-report.ts'
import { illegalRun, stuckRun, validRun, withFailure, withFurther } from '../store/examples.fixture.ts'
import { ruleFailure } from '../store/failure.ts'
import type { LoadedRun } from '../store/run.ts'
import { writeCampaignSummaries } from './campaign/campaign-files.ts'
import { campaignJunit } from './campaign/campaign-junit.ts'
import { campaignMarkdown } from './campaign/campaign-markdown.ts'
import { campaignSummary } from './campaign/of-campaign.ts'
import { runJunit, runMarkdown, summaryOf } from './run/of-run.ts'
import { textReportOf } from './run/text.ts'

let dir = ''
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'faultline-summaries-'))
})
afterEach(() => rmSync(dir, { recursive: true }))

const read = (file: string): string => readFileSync(join(dir, file), 'utf8')

describe('the summaries of a run', () => {
  test('contain the outcome, its cause and the command that repeats the run', () => {
    const run = { ...illegalRun({ ops: 200 }), dir }
    writeReport(dir, run)
    const summary: unknown = JSON.parse(read('summary.json'))
    expect(summary).toEqual(summaryOf(run))
    expect(summary).toMatchObject({
      'faultline-summary': 1,
      outcome: 'illegal',
      passed: false,
      exitCode: 1,
      anomaly: { key: 'k2', sentence: outcomeJson(run.outcome!).anomaly!.sentence },
      system: { name: 'raft-kv', nodes: 3, bug: 'read-without-quorum' },
      seed: '1729',
      ops: run.outcome!.counts,
    })
    expect(read('junit.xml')).toContain('<failure type="illegal"')
    expect(read('junit.xml')).toContain(run.environment.repeat)
    expect(read('summary.md')).toMatch(
      /^# ✕ Stale read on key k2\n\nc3 read k2 .*\n\nThe outcome of the run 2026\S+ is \*\*illegal\*\*/,
    )
    expect(read('summary.md')).toContain(`\n    repeat  ${run.environment.repeat}\n`)
    expect(read('summary.md')).toContain(`\n\nThis needs faultline ${run.environment.faultline}`)
  })

  test('contain the first invariant that broke inside the nodes', () => {
    const run = illegalRun({ ops: 100 })
    const invariant = { name: 'election-safety', node: 'n2', term: 3, timeUs: 5, sentence: 'n2 has no votes' } as const
    expect(summaryOf(withFurther(run, ruleFailure(invariant))).invariant).toEqual(invariant)
  })

  test('and the report have no workflow command of a log, but JSON keeps its values', { tags: ['slow'] }, () => {
    const crashed = stuckRun()
    const cause = 'n1 crashed\n::error::forged\n  ::stop-commands::a\nb ##[warning]forged'
    const run = withFailure({ ...crashed, dir, outcome: { ...crashed.outcome!, notes: [cause] } }, { words: { cause } })
    const texts = [writeReport(dir, run).text, ...['report.txt', 'summary.md', 'summary.json', 'junit.xml'].map(read)]
    for (const text of texts) {
      expect(text).toContain('forged')
      expect(text).not.toMatch(/^\s*::|##\[/m)
    }
    expect(JSON.parse(read('summary.json'))).toEqual(summaryOf(run))
  })

  test('have the same bytes each time they are written', () => {
    const run = { ...stuckRun(), dir }
    const written = () => ['summary.json', 'junit.xml', 'summary.md'].map(read)
    writeReport(dir, run)
    const first = written()
    writeReport(dir, run)
    expect(written()).toEqual(first)
  })

  test('do not report an interrupted run as passed', () => {
    const { outcome: _outcome, ...interrupted }: LoadedRun = validRun({ ops: 100 })
    const summary = summaryOf(interrupted)
    expect(summary).toMatchObject({ passed: false, exitCode: 2, faults: { planned: 1, begun: 1 } })
    expect(summary.outcome).toBeUndefined()
    expect(summary.ops.ok).toBeGreaterThan(50)
    expect(runJunit(summary)).toContain('<failure type="no outcome"')
    expect(runMarkdown(summary, textReportOf(interrupted))).toMatch(/^# … Unfinished run\n/)
  })

  test('escape markup in keys, values and names', () => {
    const run = illegalRun({ ops: 100 })
    const markup = '<img src=x onerror=alert(1)>'
    const anomaly = { ...outcomeJson(run.outcome!).anomaly!, key: markup, class: markup, sentence: markup }
    const marked = {
      ...run,
      name: markup,
      plan: { ...run.plan, seed: markup, system: { ...run.plan.system, name: markup } },
      outcome: { ...withFailure(run, { anomaly }).outcome!, notes: [markup] },
    }
    const summary = summaryOf(marked)
    // Indented lines are code.
    expect(runMarkdown(summary, textReportOf(marked)).replace(/^ {4}.*/gm, '')).not.toContain('<img')
    expect(runJunit(summary)).not.toContain('<img')
  })
})

describe('the summaries of a campaign', () => {
  const runs: readonly CampaignRun[] = (
    [
      { id: 'register kill 1', group: 'register kill', outcome: 'valid', cause: 'fine', seconds: 10, dir: 'r/1' },
      { id: 'register kill 2', group: 'register kill', outcome: 'vacuous', cause: 'f1 <had> no effect', seconds: 12 },
      {
        id: 'append none 1',
        group: 'append none',
        outcome: 'illegal',
        title: 'Stale read',
        cause: 'stale',
        signature: 'etcd/illegal/stale-read',
        seconds: 8,
        dir: 'r/2',
      },
    ] as const
  ).map(withFailures)
  const finding: FindingRow = {
    signature: 'etcd/illegal/stale-read',
    outcome: 'illegal',
    campaign: 'night',
    status: 'known',
    since: 'eve',
    hits: 1,
    runs: 3,
    first: 'append none 1',
    groups: { 'append none': 1 },
    workloads: ['append'],
    bugs: {},
    title: 'Stale read',
    cause: 'stale',
    dir: 'r/2',
    faults: 0,
    operations: 3,
    repeat: 'npx faultline run',
  }
  const { first: _first, ...unseen } = {
    ...finding,
    signature: 'etcd/stuck',
    outcome: 'stuck' as const,
    title: 'No recovery',
    status: 'gone' as const,
    hits: 0,
  }
  const facts = {
    name: 'night',
    mode: 'real' as const,
    exitCode: 1,
    findings: [finding, unseen],
    runs,
    planned: 4,
    seconds: 30,
  }

  test('count the outcomes, and the planned runs that never started', () => {
    expect(campaignSummary(facts)).toMatchObject({
      passed: false,
      planned: 4,
      finished: 3,
      outcomes: { valid: 1, illegal: 1, vacuous: 1 },
    })
    expect(campaignSummary({ ...facts, exitCode: 0, runs: runs.slice(0, 1) }).passed).toBe(true)
    expect(campaignSummary({ ...facts, exitCode: 2, runs: runs.slice(0, 1) }).passed).toBe(false)
    expect(campaignSummary({ ...facts, exitCode: 0, runs: [] }).passed).toBe(false)
  })

  test('have one test case for each finding, and one for the other runs of each workload and fault set', () => {
    const xml = campaignJunit(campaignSummary(facts))
    expect(xml).toContain('<testsuites name="night" tests="4" failures="2" errors="0"')
    expect([...xml.matchAll(/<testcase name="([^"]+)"/g)].map(([, name]) => name)).toEqual([
      'etcd/illegal/stale-read',
      'etcd/stuck',
      'register kill',
      '1 planned run',
    ])
    expect(xml).toContain(
      '<failure type="vacuous" message="Inconclusive">Inconclusive\nf1 &lt;had&gt; no effect\nseen in 1 of 2 runs, first in register kill 2<',
    )
    expect(xml).toContain('repeat: npx faultline run\nrun: r/2')
  })

  test('show a failure without a signature, which older versions did not store', () => {
    const { signature: _signature, title: _title, ...old } = runs[2]!
    const xml = campaignJunit(campaignSummary({ ...facts, findings: [], runs: [...runs.slice(0, 2), old] }))
    expect(xml).toContain(
      '<failure type="illegal" message="Anomaly">Anomaly\nstale\nseen in 1 of 1 run, first in append none 1<',
    )
  })

  test('list the findings with links to their examples, and count all runs', () => {
    expect(campaignMarkdown(campaignSummary(facts))).toBe(
      [
        '# ✕ night: 3 of 4 runs, 1 passed, 1 illegal, 1 vacuous',
        '',
        '1 planned run without a result.',
        '',
        '| status | finding | seen in | reproducer |',
        '| --- | --- | --- | --- |',
        '| seen again, first seen in eve | ✕ **Stale read** (etcd/illegal/stale-read) | 1 of 3 runs, first in append none 1: append none (1) | [0 faults, 3 operations](r/2/report.html) |',
        '| fixed, first seen in eve | **No recovery** (etcd/stuck) | 0 of 3 runs | [0 faults, 3 operations](r/2/report.html) |',
        '',
        '**Stale read.** stale',
        '',
        'These commands repeat a finding, test its fix, and print it as the text of an issue.',
        '',
        '```sh',
        '# etcd/illegal/stale-read: the report is results/runs/2/report.html',
        'npx faultline run',
        'npx faultline verify etcd/illegal/stale-read',
        'npx faultline issue etcd/illegal/stale-read',
        '```',
        '',
        'If issue 123 explains a finding, add the line `FINDING: 123` to `faultline-known-issues.yaml`. Campaigns then no longer fail because of it.',
        '',
        '1 vacuous run, such as register kill 2. f1 &lt;had&gt; no effect.',
        '',
        '| workload and faults | runs | mean time | outcomes |',
        '| --- | --- | --- | --- |',
        '| register kill | 2 | 11.0 s | 1 passed, 1 vacuous |',
        '| append none | 1 | 8.0 s | 1 illegal |',
        '',
      ].join('\n'),
    )
  })

  test('name the reports in the artifact on GitHub, where a link to a file does not open', () => {
    vi.stubEnv('GITHUB_SERVER_URL', 'https://github.com')
    vi.stubEnv('GITHUB_REPOSITORY', 'our/store')
    vi.stubEnv('GITHUB_RUN_ID', '42')
    const campaign = join(dir, 'campaigns', 'night')
    mkdirSync(campaign, { recursive: true })
    writeCampaignSummaries(campaign, { ...facts, findings: [{ ...finding, dir: join(dir, 'runs', 'x') }] })
    vi.unstubAllEnvs()
    const page = 'https://github.com/our/store/actions/runs/42#artifacts'
    expect(read('campaigns/night/summary.md')).toContain(
      `| [0 faults, 3 operations](${page}): runs/x/report.html in the artifact |`,
    )
    expect(read('campaigns/night/summary.md')).toContain(`first unpack [the artifact](${page}) in \`${dir}\``)
  })

  test('ask nothing about a finding that a known issue explains, except in other workloads', () => {
    const texts = (row: FindingRow) => {
      const summary = campaignSummary({ ...facts, findings: [row] })
      return [
        campaignMarkdown(summary).includes('These commands'),
        campaignJunit(summary).includes('<skipped message="Stale read"'),
      ]
    }
    expect(texts(finding)).toEqual([true, false])
    expect(texts({ ...finding, issue: '123' })).toEqual([false, true])
    expect(texts({ ...finding, issue: '123', unexplained: ['append'] })).toEqual([true, false])
  })

  test('contain paths of runs relative to the campaign', () => {
    const campaign = join(dir, 'campaigns', 'night')
    mkdirSync(campaign, { recursive: true })
    writeCampaignSummaries(campaign, { ...facts, runs: [{ ...runs[2]!, dir: join(dir, 'runs', 'x') }] })
    expect(JSON.parse(read('campaigns/night/summary.json'))).toMatchObject({ runs: [{ dir: '../../runs/x' }] })
  })
})
