import { rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { freshRoot, makeDirectory } from '../store/list/runs.fixture.ts'
import { campaignSummary } from '../summaries/of-campaign.ts'
import { campaignPage, campaignsPage } from './campaigns.ts'

const whole = campaignSummary({ name: 'whole', exitCode: 0, planned: 1, onlyCounted: 1, runs: [] })

test.each([
  ['only its version', { 'faultline-campaign-summary': 1 }],
  ['no outcomes', { ...whole, outcomes: undefined }],
  ['a number as its start', { ...whole, startedAt: 5 }],
  ['a finding without fields', { ...whole, findings: [{}] }],
  ['null as a finding', { ...whole, findings: [null] }],
  ['null as a run', { ...whole, runs: [null] }],
])('a summary with %s breaks neither its page nor the list of campaigns', (_, summary) => {
  const campaigns = freshRoot()
  onTestFinished(() => rmSync(campaigns, { recursive: true }))
  makeDirectory(campaigns, 'whole', { 'summary.json': JSON.stringify(whole) })
  makeDirectory(campaigns, 'damaged', { 'summary.json': JSON.stringify(summary) })
  expect(campaignsPage(campaigns)).toContain('2 campaigns')
  expect(campaignPage(campaigns, 'whole', campaigns)).toContain('✓ passed')
  expect(campaignPage(campaigns, 'damaged', campaigns)).toContain('no readable summary')
})
