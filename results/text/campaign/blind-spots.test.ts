import { expect, test } from 'vitest'
import { BlindSpotTally } from './blind-spots.ts'
import { campaignMarkdown } from './campaign-markdown.ts'
import { campaignSummary } from './of-campaign.ts'

test('the summary of a campaign counts the runs with each blind spot, and keeps its setting as code', () => {
  const tally = new BlindSpotTally()
  for (const notes of [['add `{ a: b_c }`', 'n3 was wiped'], ['n1 was wiped'], undefined]) tally.add(notes)
  const summary = campaignSummary({ name: 'night', exitCode: 0, planned: 0, runs: [], blindSpots: tally.rows() })
  expect(campaignMarkdown(summary)).toContain('In 2 runs, n1 was wiped.\n\nIn 1 run, add `{ a: b_c }`.')
})
