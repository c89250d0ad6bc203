import { expect, test } from 'vitest'
import { validRun } from '../../results/store/examples.fixture.ts'
import { finishedRun } from '../run/parallel/finished-run.ts'
import { LongRuns } from './long-runs.ts'

const { outcome, plan } = validRun()
const planned = { id: 'seed 1', mode: 'sim', group: '', plan: { ...plan, durationMs: 20_000 } } as const

test.each([
  [12, true, /at 12.0 s .* without a failure so far. A longer --for or a shorter --time/],
  [900, true, /Its --time is 20 s, but .* a shorter timeout in the store/],
  [900, false, /its history was not checked.* a shorter timeout in the store/],
])('a campaign without a run says why: %i s, checked: %s', (seconds, isChecked, line) => {
  const runs = new LongRuns()
  runs.update(planned, { nowUs: seconds * 1e6 })
  if (isChecked) runs.cutShort(finishedRun(planned, outcome!, { seconds }))
  expect(runs.stoppedLines({ isFirst: true })).toEqual([expect.stringMatching(line)])
  runs.end(planned.id)
  expect(runs.stoppedLines({ isFirst: true })).toEqual([])
})
