import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { listed, readRows } from '../../catalog/run-list.ts'
import { freshRoot, makeDirectory, makeRun } from '../../catalog/runs.fixture.ts'
import { storeFindings, withFailures } from '../../findings/findings.fixture.ts'
import type { FindingRow } from '../../findings/rows.ts'
import { writeOutcome } from '../../headline/outcome-file.ts'
import { illegalRun } from '../../store/examples.fixture.ts'
import { migratedFindingRow } from '../../store/migrations/campaign.ts'
import { type CampaignFacts, campaignSummary } from '../../text/campaign/of-campaign.ts'
import { writeReport } from '../write-report.ts'
import { findingFile, removeReports, reportFile } from './files.ts'
import { pagesFrom } from './site.fixture.ts'
import { SiteWriter } from './write.ts'

let [top, root, dir] = ['', '', '']
beforeEach(() => {
  top = freshRoot()
  root = join(top, 'runs')
  dir = join(top, 'campaigns', 'tuesday')
  mkdirSync(dir, { recursive: true })
})
afterEach(() => rmSync(top, { recursive: true }))

const stale = 'raft-kv/illegal/stale-read'
const script = '<script>alert(1)</script>'
const example = illegalRun({ ops: 10 })

function reproducer(name: string): string {
  const stored = makeRun(root, { name, outcome: 'illegal' })
  writeOutcome(stored.dir, example.outcome!)
  writeReport(stored.dir)
  return stored.dir
}

const reportOfSize = (name: string, bytes: number) =>
  makeDirectory(root, name, { 'report.html': '<main></main>'.padEnd(bytes) })

function row(signature: string, fields: Partial<FindingRow> = {}): FindingRow {
  const seen = {
    campaign: 'tuesday',
    since: 'tuesday',
    status: 'new',
    hits: 3,
    runs: 40,
    groups: {},
    workloads: [],
    bugs: {},
  } as const
  return { ...seen, signature, outcome: 'illegal', title: 'Stale read on key k2', cause: script, ...fields }
}

const failed = (signature: string, runDir: string) =>
  withFailures({ id: script, group: 'register', outcome: 'illegal', cause: script, seconds: 1, signature, dir: runDir })

const summaryOf = (facts: Partial<CampaignFacts>) =>
  campaignSummary({ name: 'tuesday', exitCode: 1, planned: 1, onlyCounted: 1, runs: [], ...facts })

const read = (file: string) => readFileSync(join(dir, file), 'utf8')

test('a site is whole when it is moved away from its runs, and after its reports are removed', () => {
  const confirmation = { campaign: 'tuesday', isConfirmed: true, tries: 1, run: 'real #1' }
  reportOfSize(confirmation.run, 100)
  const findings = [
    row(stale, { dir: reproducer('one'), confirmation }),
    row('x/illegal/y', { dir: join(root, 'pruned') }),
  ]
  const runs = [failed(stale, reportOfSize('two', 100)), failed(stale, join(root, 'pruned'))]
  new SiteWriter({ dir, root }).write(summaryOf({ findings, runs }), [], 'ended')
  rmSync(root, { recursive: true })
  const moved = join(top, 'an artifact')
  renameSync(dir, moved)
  const pages = pagesFrom(join(moved, 'index.html'))
  const files = ['index.html', ...[stale, 'x/illegal/y'].map(findingFile), ...['one', 'two', 'real #1'].map(reportFile)]
  expect([...pages.keys()].sort()).toEqual(files.map((file) => join(moved, file)).sort())
  expect([...pages.values()].join()).not.toContain(script)
  removeReports(moved)
  expect(pagesFrom(join(moved, 'index.html')).size).toBe(pages.size)
})

test('new findings come first, and those that need no attention come last', () => {
  const findings = [
    row('x/illegal/exempt', { issue: '7' }),
    row('x/illegal/old', { status: 'known' }),
    row('x/illegal/fresh'),
    row('x/illegal/fixed', { status: 'gone', hits: 0 }),
  ]
  new SiteWriter({ dir, root }).write(summaryOf({ findings }), [], 'ended')
  expect(read('index.html')).toMatch(
    /<h1>2 findings need attention: 1 new, 1 seen again<.*>Fresh<.*>Old<.*do not fail.*>Exempt<.*known issue 7.*>Fixed</s,
  )
})

test('the table of a suite begins with the tests that need attention, and links a failed one to its run', () => {
  const tests = [
    { kind: 'fault', name: 'wipe', mode: 'sim', state: 'does not apply', why: 'it has no `members`' },
    { kind: 'workload', name: 'append', mode: 'sim', state: 'passed' },
    { kind: 'scenario', name: 'long-log', mode: 'sim', state: 'not reached', why: script },
    { kind: 'fault', name: 'kill', mode: 'sim', state: 'failed', run: 'suite run 1' },
    { kind: 'fault', name: 'pause', mode: 'real', state: 'not run' },
  ] as const
  const runs = [{ ...failed(stale, reportOfSize('one', 100)), id: 'suite run 1' }]
  new SiteWriter({ dir, root }).write(summaryOf({ findings: [row(stale)], tests, runs }), [], 'ended')
  const page = pagesFrom(join(dir, 'index.html')).get(join(dir, 'index.html'))
  expect(page).toMatch(
    /in simulation: 1 passed, 1 failed, 1 not reached, 1 left out.*fault kill.*<a [^>]*>Stale read<.*<a [^>]*>suite run 1<.*long-log.*&lt;script.*workload append.*<code>members<.*on real processes: 1 not run.*fault pause/s,
  )
  expect(page).not.toContain(script)
})

test('the bars of a campaign need no inline style, which the policy of `serve` blocks', () => {
  const rows = [
    { kind: 'fault', name: 'kill', times: 8 },
    { kind: 'fault', name: 'pause', times: 2 },
  ] as const
  const earlier = [{ name: 'monday', exitCode: 0, runs: 1, operations: 50, faults: 10 }]
  const summary = summaryOf({ earlier, coverage: { operations: 100, rows } })
  new SiteWriter({ dir, root }).write(summary, [], 'ended')
  const page = read('index.html')
  expect(page.match(/(?<=<i class="share-)\d+/g)).toEqual(['100', '25', '50', '100'])
  expect(page).toContain('.share-25 { --share: 0.25 }')
  expect(page).not.toContain(' style="')
})

test('each other failure of a finding has its own line', () => {
  const others = { 'x/illegal/one': { runs: 1, alone: 0 }, 'x/illegal/two': { runs: 2, alone: 0 } }
  new SiteWriter({ dir, root }).write(summaryOf({ findings: [row(stale, { others })] }), [], 'ended')
  expect(read(findingFile(stale))).toContain('<div>x/illegal/one in 1 run</div><div>x/illegal/two in 2 runs</div>')
})

test('the log of a crash is on the page of its finding, and not in the list', () => {
  const cause = 'n1 exited (at raft.js:3). The log of n1 ends with:\nout of range'
  new SiteWriter({ dir, root }).write(summaryOf({ findings: [migratedFindingRow(row(stale, { cause }))] }), [], 'ended')
  expect(read('index.html')).toContain('>n1 exited (at raft.js:3).<')
  expect(read(findingFile(stale))).toContain('out of range')
})

test('a run with two failures is listed with the one that belongs to the finding', () => {
  const signature = 'x/node-crash/exit-2'
  const headline = { title: 'Node crash: n3', cause: '', traits: [] }
  const failures = [{ signature, outcome: 'node-crash', symptoms: [], explains: [], headline }] as const
  const runs = [{ ...failed(stale, 'one'), findings: [stale, signature], failures }]
  new SiteWriter({ dir, root }).write(summaryOf({ findings: [row(signature)], runs }), [], 'ended')
  expect(read(findingFile(signature))).toContain('<summary>Node crash: n3<')
})

test('the page of a finding has its revisions, its history up to this campaign, its picture and its commands', () => {
  const lastPassed = { campaign: 'sunday', runs: 9, revision: { commit: 'aa', dirty: false } }
  const range = { since: 'monday', firstRevision: { commit: 'bb', dirty: false }, lastPassed }
  const now = row(stale, { ...range, dir: reproducer('one'), isShrunk: false })
  const sightings = ['monday', 'tuesday', 'wednesday'].map((campaign) => ({ ...now, campaign }))
  const stored = { signature: stale, outcome: 'illegal', sightings, example: { mode: 'real', cause: '' } } as const
  new SiteWriter({ dir, root }).write(summaryOf({ findings: [now] }), [stored], 'ended')
  const page = read(findingFile(stale))
  expect(page).toMatch(/<h1>Stale read<.*3 of 40 runs.*monday.*last passed at aa.*not shrunk/s)
  expect(page).toMatch(/faultline verify .*class="picture.*<td>monday<.*faultline shrink .*aa\.\.bb/s)
  expect(page).toMatch(/faultline save .*--git-dir\)\/bisect\.sh.*\ngit bisect start bb aa .*\ngit bisect run /)
  expect(page).not.toContain('wednesday')
})

test('a stored report links to its finding, also after that was joined to another, and after `report`', () => {
  const run = reproducer('one')
  const site = new SiteWriter({ dir, root })
  for (const signature of ['x/illegal/first', 'x/illegal/second'])
    site.write(summaryOf({ findings: [row(signature)], runs: [failed(signature, run)] }), [], 'unfinished')
  writeReport(run)
  const report = join(run, 'report.html')
  expect(
    pagesFrom(report)
      .get(report)
      ?.match(/Finding: \w+/g),
  ).toEqual(['Finding: Second'])
  expect(readdirSync(join(dir, 'site'))).toHaveLength(2)
})

test('a deleted campaign takes its links along, but not those of a later one', () => {
  const [own, shared] = [reportOfSize('own', 0), reportOfSize('shared', 0)]
  const findings = [row(stale, { dir: shared })]
  const summary = summaryOf({ findings, runs: [failed(stale, own)] })
  new SiteWriter({ dir, root }).write(summary, [], 'ended')
  new SiteWriter({ dir: `${dir}-2`, root }).write(summaryOf({ findings }), [], 'ended')
  new SiteWriter({ dir, root }).unlink(summary)
  rmSync(dir, { recursive: true })
  expect([own, shared].map((run) => pagesFrom(join(run, 'report.html')).size)).toEqual([1, 4])
})

test('reproducers get the limited space first, and their copies outlive them', () => {
  const findings = [400, 2000, 400].map((bytes, at) =>
    row(`x/illegal/${at}`, { dir: reportOfSize(`r${at}`, bytes * 10) }),
  )
  const runs = [failed('x/illegal/0', reportOfSize('further', 4000))]
  const site = new SiteWriter({ dir, root, maxReportBytes: 10_000 })
  for (const state of ['unfinished', 'ended'] as const) {
    site.write(summaryOf({ findings, runs }), [], state)
    const reports = [...pagesFrom(join(dir, 'index.html')).keys()].filter((path) => path.includes('/site/run-'))
    expect(reports).toEqual(['r0', 'r2'].map((run) => join(dir, reportFile(run))))
    rmSync(root, { recursive: true, force: true })
  }
})

test('the page of a finding stays small with many runs, and opens with a damaged reproducer', () => {
  const run = makeRun(root, { name: 'one', outcome: 'illegal' }).dir
  writeFileSync(join(run, 'plan.json'), '{')
  const runs = Array.from({ length: 2000 }, () => failed(stale, run))
  new SiteWriter({ dir, root }).write(summaryOf({ findings: [row(stale, { dir: run })], runs }), [], 'ended')
  expect(read(findingFile(stale)).length).toBeLessThan(50_000)
})

test.each([
  ['ended', 0, '✓ passed'],
  ['ended', 2, '○ not passed'],
  ['unfinished', 0, '○ unfinished'],
  ['interrupted', 2, '○ interrupted'],
] as const)('a campaign that is %s with the exit code %i reads "%s"', (state, exitCode, text) => {
  new SiteWriter({ dir, root }).write(summaryOf({ exitCode }), [], state)
  expect(read('index.html')).toContain(`<span class="badge">${text}<`)
})

test('runs are found by the name of the finding to which their cause was joined', () => {
  reproducer('one')
  makeRun(root, { name: 'two', outcome: 'stuck' })
  const signature = 'raft-kv/illegal/election-safety'
  const sightings = [row(signature, { joined: { [stale]: 1 } })]
  storeFindings(root, [{ signature, outcome: 'illegal', sightings, example: { mode: 'real', cause: '' } }])
  expect(listed(readRows(root), { text: signature }).rows.map(({ name }) => name)).toEqual(['one'])
})
