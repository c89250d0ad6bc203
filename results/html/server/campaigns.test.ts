import { rmSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot, makeDirectory, makeRun } from '../../catalog/runs.fixture.ts'
import { storeFindings, withFailures } from '../../findings/findings.fixture.ts'
import { findingsOf } from '../../findings/findings.ts'
import { html } from '../../format/html.ts'
import { campaignSummary } from '../../text/campaign/of-campaign.ts'
import { SiteWriter } from '../campaign/write.ts'
import { writeReport } from '../write-report.ts'
import { campaignsPage, latestCampaigns, servedCampaignPage } from './campaigns.ts'
import { findingsPanel } from './findings.ts'
import { servedReport } from './report.ts'

const whole = campaignSummary({ name: 'whole', exitCode: 0, planned: 1, onlyCounted: 1, runs: [] })

test.each([
  ['only its version', { 'faultline-campaign-summary': 1 }],
  ['no outcomes', { ...whole, outcomes: undefined }],
  ['a number as its start', { ...whole, startedAt: 5 }],
  ['a finding without fields', { ...whole, findings: [{}] }],
  ['null as a finding', { ...whole, findings: [null] }],
  ['null as a run', { ...whole, runs: [null] }],
])('a summary with %s breaks neither its page nor the lists of campaigns and findings', (_, summary) => {
  const campaigns = freshRoot()
  onTestFinished(() => rmSync(campaigns, { recursive: true }))
  makeDirectory(campaigns, 'whole', { 'summary.json': JSON.stringify(whole) })
  makeDirectory(campaigns, 'damaged', { 'summary.json': JSON.stringify(summary) })
  const runs = [withFailures({ id: '1', group: 'a', outcome: 'stuck', cause: '', seconds: 1, signature: 'x/stuck' })]
  storeFindings(campaigns, findingsOf({ name: 'damaged', modes: ['real'], system: 'x', runs, finished: 1 }, []))
  const served = { root: campaigns, campaigns }
  expect(findingsPanel(served)).toBeDefined()
  expect(latestCampaigns(campaigns)).toHaveLength(1)
  expect(campaignsPage(campaigns)).toContain('2 campaigns')
  expect(servedCampaignPage(served, 'whole')).toContain('✓ passed')
  expect(servedCampaignPage(served, 'damaged')).toContain('no readable summary')
})

test('the newest campaign comes first, regardless of its name', () => {
  const campaigns = freshRoot()
  onTestFinished(() => rmSync(campaigns, { recursive: true }))
  for (const [day, name] of ['b', 'c', 'a'].entries())
    makeDirectory(campaigns, name, { 'summary.json': JSON.stringify({ ...whole, startedAt: `2026-01-1${day}` }) })
  expect(campaignsPage(campaigns)).toMatch(/>a<.*>c<.*>b</s)
})

test.each([
  [{ exitCode: 2, passed: false }, '○ not passed'],
  [{ exitCode: 1, passed: false }, '✕ failed'],
  [{ incomplete: 'interrupted' }, '○ interrupted'],
  [{}, '✓ passed'],
])('the list and the page of a campaign with %j name its command, its system and the result %j', (fields, result) => {
  const campaigns = freshRoot()
  onTestFinished(() => rmSync(campaigns, { recursive: true }))
  const summary = { ...whole, ...fields, command: 'npx faultline nightly --system kv.yaml', system: 'kv.yaml' }
  makeDirectory(campaigns, 'whole', { 'summary.json': JSON.stringify(summary) })
  expect(campaignsPage(campaigns)).toMatch(new RegExp(`>nightly<.*>kv.yaml<.*>${result}<`))
  expect(servedCampaignPage({ root: campaigns, campaigns }, 'whole')).toMatch(
    new RegExp(`>${result}<.*>nightly whole<`),
  )
})

test('the first page has the last night of each system, and then a later campaign', () => {
  const campaigns = freshRoot()
  onTestFinished(() => rmSync(campaigns, { recursive: true }))
  const all = [
    ['retired', 'nightly', 'c.yaml', '2026-01-10T06:00'],
    ['earlier', 'nightly', 'a.yaml', '2026-01-12T01:00'],
    ['other', 'nightly', 'b.yaml', '2026-01-12T05:00'],
    ['last', 'nightly', 'a.yaml', '2026-01-12T06:00'],
    ['morning', 'test', 'a.yaml', '2026-01-14T09:00'],
    ['noon', 'test', 'a.yaml', '2026-01-14T12:00'],
  ] as const
  for (const [name, command, system, endedAt] of all) {
    const summary = { ...whole, name, command: `npx faultline ${command}`, system, endedAt }
    const dir = makeDirectory(campaigns, name, { 'summary.json': JSON.stringify(summary) })
    utimesSync(join(dir, 'summary.json'), new Date(endedAt), new Date(endedAt))
  }
  const { markup } = html`${latestCampaigns(campaigns)}`
  expect([...new Set(markup.match(/(?<=\/campaigns\/)\w+/g))]).toEqual(['last', 'other', 'noon'])
})

test('a passed run links to its campaign, and so does the card of a finding', () => {
  const [root, campaigns] = [freshRoot(), freshRoot()]
  onTestFinished(() => {
    for (const each of [root, campaigns]) rmSync(each, { recursive: true })
  })
  const { dir } = makeRun(root, { name: 'calm', outcome: 'valid' })
  writeReport(dir)
  const summary = { ...whole, name: 'a & b', passedRuns: [{ id: '1', mode: 'sim', dir }] } as const
  new SiteWriter({ dir: makeDirectory(campaigns, summary.name, {}), root }).write(summary, [], 'ended')
  const runs = [withFailures({ id: '1', group: 'a', outcome: 'stuck', cause: '', seconds: 1, signature: 'x/stuck' })]
  storeFindings(root, findingsOf({ name: summary.name, modes: ['real'], system: 'x', runs, finished: 1 }, []))
  for (const page of [servedReport({ root, campaigns }, dir), findingsPanel({ root, campaigns })?.markup])
    expect(page?.includes('href="/campaigns/a%20%26%20b/"')).toBe(true)
})
