import { rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot, makeDirectory } from '../../catalog/runs.fixture.ts'
import { storeFindings, withFailures } from '../../findings/findings.fixture.ts'
import { findingsOf } from '../../findings/findings.ts'
import { campaignSummary } from '../../text/campaign/of-campaign.ts'
import { campaignsPage, servedCampaignPage } from './campaigns.ts'
import { findingsPanel } from './findings.ts'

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
