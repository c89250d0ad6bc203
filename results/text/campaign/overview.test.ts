import { mkdirSync, rmdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { type CoverageRow, diskCoverage } from '../../analysis/coverage/coverage.ts'
import { emptyTally, type Tally, withTally } from '../../analysis/coverage/tally.ts'
import { freshRoot } from '../../catalog/runs.fixture.ts'
import { migratedSummary } from '../../store/migrations/campaign.ts'
import { campaignMarkdown } from './campaign-markdown.ts'
import { comparedCampaigns, earlierCampaigns } from './earlier.ts'
import { gapsBesideScreen } from './gaps.ts'
import { type CampaignFacts, campaignSummary } from './of-campaign.ts'
import { overviewOf } from './overview.ts'

const fault = (name: string, times: number, more: Partial<CoverageRow> = {}): CoverageRow => ({
  kind: 'fault',
  name,
  times,
  ...more,
})
const pace = { runs: 20, operations: 600, faults: 5, seconds: 60, faultsPerMinute: 5 }
const basic = [fault('partition', 9), fault('kill', 30), fault('pause', 2), fault('power', 1)]
const command = "npx faultline nightly --system 'my kv.yaml' --set size=3 --for 8h"

function summaryOf(facts: Partial<CampaignFacts> = {}, coverage: Partial<CampaignFacts['coverage']> = {}) {
  const coveragePoints = [{ name: 'log-truncated', times: 1, hits: 1, runs: 40 }] as const
  const whole = { operations: 1200, real: pace, sim: pace, rows: basic, ...coverage }
  return campaignSummary({
    name: 'b',
    exitCode: 0,
    planned: 40,
    onlyCounted: 40,
    runs: [],
    command,
    system: 'my kv.yaml',
    situations: coveragePoints,
    coverage: whole,
    ...facts,
  })
}

test('the overview names the system, both modes, and the faults in the words of the field', () => {
  const times = { startedAt: '2026-01-01T00:00:00Z', endedAt: '2026-01-01T08:00:00Z' }
  const rows = [...basic, fault('disk:full', 2), fault('disk:slow', 3), fault('compact', 4)]
  expect(overviewOf(summaryOf({ ...times, revision: { commit: 'abc', dirty: false } }, { rows }))).toMatchObject({
    subject: 'my kv.yaml at abc, for 8.0 h',
    amounts: ['20 simulated runs with 600 successful operations', '20 real runs with 600 successful operations'],
    faultsText:
      '51 faults: process kills 30, network partitions 9, disk faults 5, compact 4, process pauses 2, power cuts 1',
    hasSurvived: true,
    gaps: [],
  })
})

test('the overview counts the faults of liveness checks, those without an effect, and all runs', () => {
  const part = { ...pace, amounts: { faults: 2, operations: 730 } }
  const coverage = { sim: part, real: part, rows: [], checkFaults: { kill: 2, pause: 1 } }
  const { amounts, faultsText, gaps } = overviewOf(summaryOf({ onlyCounted: 41 }, coverage))
  expect(amounts.slice(1)).toEqual(['20 real runs with 730 operations (600 ok)', '1 other run'])
  expect(faultsText).toBe('4 faults, of which 3 took effect: process kills 2, process pauses 1')
  expect(gaps[0]?.text).toBe('Faults took effect only in liveness checks.')
})

const blind = 'the audit of messages did not check any rule, because they are encrypted. Switch TLS off'
const excluded = { isLeftOut: true, unavailable: 'excluded', advice: 'It never syncs.' } as const
const unsupported = { isLeftOut: true, unavailable: 'unsupported', advice: 'Please install strace.' } as const

test.each<[string, Partial<CampaignFacts>, Partial<CampaignFacts['coverage']>, string, string]>([
  [
    'no rule',
    { blindSpots: [{ note: 'any words', why: 'they are encrypted', advice: 'Switch TLS off', runs: 9 }] },
    { checkedRules: [] },
    'checked no rule of Raft, because they are encrypted.',
    'Switch TLS off',
  ],
  [
    'no pause',
    {},
    { rows: basic.with(2, fault('pause', 0)) },
    'No process pauses',
    "`npx faultline campaign --system 'my kv.yaml' --set size=3 --faults pause --for 10m`",
  ],
  [
    'a pause that was cut short',
    {},
    { rows: basic.with(2, fault('pause', 0, { isCutOff: true })), checkFaults: { pause: 3 } },
    'No process pauses took effect outside of liveness checks, so none hit working clients',
    '--faults pause',
  ],
  [
    'no pause, after --resume',
    { command: 'npx faultline campaign --resume b', firstCommand: command, system: 'my kv.yaml' },
    { rows: basic.with(2, fault('pause', 0)) },
    'No process pauses',
    "`npx faultline campaign --system 'my kv.yaml' --set size=3 --faults pause --for 10m`",
  ],
  [
    'no strace',
    {},
    { rows: basic.with(3, fault('power', 0, unsupported)) },
    'No power cuts were tried',
    'install strace',
  ],
  [
    'no members',
    {},
    { rows: [...basic, fault('membership', 0, { isLeftOut: true, field: 'members' })] },
    'No membership changes',
    '`members`',
  ],
  ['one rule', {}, { checkedRules: ['two-votes'], sim: pace }, 'checked only 1 of its', '`audit: {'],
  [
    'a run that was stopped in a stall',
    { openWaits: [{ id: 'run 7', seconds: 64, repeat: 'npx faultline run --seed 7' }] },
    {},
    '1 run had waited for up to 64 s',
    '`npx faultline run --seed 7`',
  ],
  ['no protocol', { situations: [] }, {}, 'Only the clients', '`protocol: raft`'],
])('a pass with %s says so first, and how to close the gap', (_name, facts, coverage, text, fix) => {
  const rows = [...(coverage?.rows ?? basic), fault('move-leader', 0, { isLeftOut: true, field: 'moveLeader' })]
  const { gaps } = overviewOf(summaryOf(facts, { ...coverage, rows }))
  expect(gaps[0]).toEqual({ text: expect.stringContaining(text), fix: expect.stringContaining(fix) })
  expect(gaps.at(-1)?.fix).toContain('`moveLeader`')
})

test('a pass of a single node has one gap for all that needs peers', () => {
  const rows = [
    ...basic.with(0, fault('partition', 0, unsupported)),
    fault('membership', 0, { isLeftOut: true, field: 'members' }),
  ]
  const situations = [{ name: 'leader-change', hits: 0, runs: 40, advice: 'Add `leads`.' }] as const
  const gapsWith = (coverage: object) => overviewOf(summaryOf({ situations }, { rows, ...coverage })).gaps
  expect(gapsWith({})).toHaveLength(4)
  expect(gapsWith({ isSingleNode: true })).toMatchObject([{ text: expect.stringContaining('had a single node') }])
})

test.each([
  ['not reached', 2],
  ['does not apply', 0],
] as const)('a scenario whose test has the state "%s" gives %i gaps', (state, count) => {
  const scenario = { kind: 'scenario', name: 'failed-compaction' } as const
  const summary = summaryOf(
    { tests: [{ ...scenario, mode: 'sim', state }] },
    { rows: [{ ...scenario, times: 0 }, ...basic] },
  )
  expect(overviewOf(summary).gaps).toHaveLength(count)
})

test('a summary of an older release has the gaps that its sentences name', () => {
  const rows = basic
    .with(0, fault('partition', 0, { isLeftOut: true, advice: 'Excluded: it has one node.' }))
    .with(3, fault('power', 0, { isLeftOut: true, advice: 'Not supported: install strace.' }))
  const coveragePoints = [
    { name: 'leader-change', hits: 0, runs: 40, advice: 'The system has only one node.' },
  ] as const
  const stored = summaryOf({ blindSpots: [{ note: blind, runs: 40 }], situations: coveragePoints }, { rows })
  expect(overviewOf(migratedSummary(stored, '')).gaps).toEqual([
    { text: 'The audit of messages checked no rule of Raft, because they are encrypted.', fix: 'Switch TLS off' },
    { text: 'No power cuts were tried.', fix: 'Not supported: install strace.' },
    { text: 'No network partitions were tried.', fix: expect.stringContaining('The definition excludes them') },
  ])
})

test.each([
  [{ advice: 'Use more runs.' }, 1],
  [{ advice: 'It has no `snapshots`.', hasNoRemedy: true }, 0],
] as const)('a missed coverage point is a gap if it has a remedy, in any words: %o', (miss, length) => {
  const coveragePoints = [{ name: 'snapshot-installed', times: 0, hits: 0, runs: 40, ...miss }] as const
  expect(
    overviewOf(summaryOf({ situations: coveragePoints })).gaps.filter(({ fix }) => fix === miss.advice),
  ).toHaveLength(length)
})

test('a pass without any kill says so before smaller gaps, also if the definition excludes kills', () => {
  const rows = [...basic.with(1, fault('kill', 0, excluded)), fault('clock', 0)]
  const texts = overviewOf(summaryOf({ situations: [] }, { rows })).gaps.map(({ text }) => text)
  expect([texts[0], texts.slice(1).join()]).toEqual([
    'No process kills were tried.',
    expect.not.stringContaining('kills'),
  ])
})

test('tests that did not run and excluded partitions are on the first screen, before functions that never ran', () => {
  const tests = [
    { kind: 'fault', name: 'pause', mode: 'real', state: 'passed' },
    { kind: 'scenario', name: 'sleeper', mode: 'real', state: 'not run' },
    { kind: 'fault', name: 'kill', mode: 'real', state: 'does not apply' },
  ] as const
  const rows = [...basic.with(0, fault('partition', 0, excluded)), fault('clock', 0)]
  const { gaps } = overviewOf(summaryOf({ tests, situations: [] }, { rows }))
  expect(gaps.slice(0, 2).map(({ text }) => text)).toEqual([
    '1 of 2 tests on real processes was not run: sleeper.',
    'No network partitions were tried.',
  ])
})

test('the command for a gap keeps the directory of the runs, and the audit', () => {
  const facts = {
    command: 'npx faultline nightly --system kv.yaml --audit --root /data/runs --for 8h',
    system: 'kv.yaml',
  }
  const { gaps } = overviewOf(summaryOf(facts, { rows: basic.with(2, fault('pause', 0)) }))
  expect(gaps[0]?.fix).toContain('--system kv.yaml --audit --root /data/runs --faults pause')
})

test('summary.md says how the time was spent', () => {
  const spent = { start: 12, faults: 120, checks: 72, recovery: 24, report: 12 }
  const markdown = campaignMarkdown(summaryOf({ findingSeconds: 30 }, { real: { ...pace, spent } }))
  expect(markdown).toContain(
    '60 s, with 4.0 clusters at once: faults 50 %, liveness checks 30 %, recovery and final reads 10 %',
  )
  expect(markdown).toContain('30 s to shrink, retest and confirm them')
})

const night = (at: number, operations = 1200, faults = 42) => ({
  name: `n${at}`,
  exitCode: 0,
  runs: 40,
  operations,
  faults,
})

test.each([
  [[night(1), night(2)], false],
  [[night(1, 2500), night(2, 2600), night(3, 10)], true],
  [[night(1, 1200, 90), night(2, 1200, 90)], true],
  [[night(1, 9000)], false],
])('after %j, a campaign counts as thin: %s', (earlier, isThin) => {
  expect(comparedCampaigns(summaryOf({ earlier })).at(-1)?.isThin).toBe(isThin)
  expect(overviewOf(summaryOf({ earlier })).comparison.includes('much less than usual')).toBe(isThin)
})

test.each([
  ['test kv.yaml', [night(1)], 'The last campaign of test passed.'],
  [
    'nightly --bug double-vote',
    [night(1), night(2)],
    '2 of the 2 earlier campaigns of nightly --bug double-vote passed.',
  ],
])('the comparison of %j names the command whose calls it counts', (typed, earlier, text) => {
  expect(overviewOf(summaryOf({ command: `npx faultline ${typed}`, earlier })).comparison).toContain(text)
})

test('earlier campaigns are those of the same system and command, also of older releases and after their deletion', () => {
  const top = freshRoot()
  onTestFinished(() => rmSync(top, { recursive: true }))
  const stored = {
    old: summaryOf({ name: 'old', earlier: [night(1)] }),
    older_release: {
      ...summaryOf({ name: 'older_release', exitCode: 1, command: command.replace('my kv', './my kv') }),
      system: undefined,
    },
    simulated: summaryOf({ command: command.replace('nightly', 'simulate') }),
    other: summaryOf({ system: 'etcd' }),
    planted: summaryOf({ command: `${command} --bug double-vote` }),
    damaged: { ...summaryOf(), coverage: 7 },
  }
  for (const [at, [name, summary]] of Object.entries(stored).entries()) {
    mkdirSync(join(top, name))
    writeFileSync(join(top, name, 'summary.json'), JSON.stringify(summary))
    utimesSync(join(top, name, 'summary.json'), at + 1, at + 1)
  }
  const earlier = earlierCampaigns(join(top, 'new'), { command, system: 'my kv.yaml' })
  expect(earlier.map(({ name, exitCode }) => `${name} ${exitCode}`)).toEqual(['n1 0', 'old 0', 'older_release 1'])
})

test('a directory that cannot be read is no earlier campaign', () => {
  const top = freshRoot()
  onTestFinished(() => rmSync(top, { recursive: true }))
  mkdirSync(join(top, 'private'), { mode: 0 })
  onTestFinished(() => rmdirSync(join(top, 'private')))
  // Root can read any directory, but cannot follow a cycle of links either.
  for (const name of ['cycle', 'old']) mkdirSync(join(top, name))
  symlinkSync('summary.json', join(top, 'cycle/summary.json'))
  writeFileSync(join(top, 'old/summary.json'), JSON.stringify(summaryOf({ name: 'old' })))
  expect(earlierCampaigns(join(top, 'new'), { command, system: 'my kv.yaml' })).toMatchObject([{ name: 'old' }])
})

test('`summary.md` has the four answers in order, and describes each scenario that it names', () => {
  const rows = [...basic, { kind: 'scenario', name: 'laggard', times: 0 } as const]
  expect(campaignMarkdown(summaryOf({ earlier: [night(1)] }, { rows }))).toMatch(
    /Tested:.*Survived:.*Not covered:.*1 of 1 scripted fault scenario.*Earlier:.*\| lagging-majority \| followers miss writes/s,
  )
})

test.each([
  [{}, false],
  [{ ruleCount: 15 }, true],
])('14 checked rules are compared with those of the release that checked them: %j', (stored, isGap) => {
  const checkedRules = Array.from({ length: 14 }, (_none, at) => `rule-${at}`)
  const summary = summaryOf({ coverage: { operations: 9, rows: basic, checkedRules, ...stored } })
  expect(overviewOf(migratedSummary(summary, '')).gaps.some(({ text }) => text.includes('only 14'))).toBe(isGap)
})

test('beside the blind spots, no gap repeats their reason', () => {
  const blindSpots = [{ note: 'a note', why: 'no append was recognized', runs: 3 }]
  const ofAudit = (facts: Partial<CampaignFacts>) =>
    gapsBesideScreen(summaryOf(facts, { checkedRules: ['two-votes'] })).filter(({ text }) => text.includes('audit'))
  expect([ofAudit({}).length, ofAudit({ blindSpots }).length]).toEqual([1, 0])
})

test.for([
  [{ 'power:all': 1 }, true],
  [{ 'disk-step:power': 1 }, true],
  [{ 'power:all': 1, 'disk-step:names': 1 }, false],
  [{ 'power:all': 0, 'kill:all': 1 }, false],
] as const)('after the faults %j, a missing sync of a directory is a gap: %s', ([effects, isGap]) => {
  const faults = Object.fromEntries(Object.entries(effects).map(([name, each]) => [name, { tries: 1, effects: each }]))
  const { gaps } = overviewOf(summaryOf({}, diskCoverage({ ...emptyTally, faults })))
  expect(gaps.some(({ text }) => text.includes('a missing sync of a directory would pass'))).toBe(isGap)
})

test.for([
  ['of the data that it loads', { faults: { 'power:all': { tries: 1, effects: 1 } } }],
  ['whether it was synced or not', { hasSparedFiles: true }],
] as const)('a gap with "%s" follows from %j, and only from that', ([words, facts]) => {
  const hasGap = (tally: Tally): boolean =>
    overviewOf(summaryOf({}, diskCoverage(tally))).gaps.some(({ text }) => text.includes(words))
  expect([hasGap(withTally(emptyTally, { ...emptyTally, ...facts })), hasGap(emptyTally)]).toEqual([true, false])
})
