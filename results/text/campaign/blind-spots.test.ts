import { expect, test } from 'vitest'
import { BlindSpotTally } from './blind-spots.ts'
import { campaignMarkdown } from './campaign-markdown.ts'
import { campaignSummary } from './of-campaign.ts'

test('the summary of a campaign counts the runs with each blind spot, and keeps its setting as code', () => {
  const tally = new BlindSpotTally()
  const wiped = { note: 'a node was wiped' }
  for (const limits of [[{ note: 'add `{ a: b_c }`' }, wiped], [wiped, wiped], undefined]) tally.add(limits)
  const summary = campaignSummary({ name: 'night', exitCode: 0, planned: 0, runs: [], blindSpots: tally.rows() })
  expect(campaignMarkdown(summary)).toContain('In 2 runs, a node was wiped.\n\nIn 1 run, add `{ a: b_c }`.')
})
