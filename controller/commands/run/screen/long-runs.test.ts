import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { LongRuns } from './long-runs.ts'

const planned = { id: 'seed 1' }
const wait = { what: 'election', sinceUs: 5e6, limitMs: 15_000 } as const

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }))
afterEach(() => void vi.useRealTimers())

test.each([
  ['sim', { nowUs: 12e6 }, '; seed 1 is at 12.0 s of simulated time'],
  ['sim', { nowUs: 12e6, wait }, '; seed 1 is at 12.0 s of simulated time, waiting for a new leader: 7 s of 15 s'],
  ['real', { nowUs: 12e6, wait }, '; seed 1 is waiting for a new leader: 7 s of 15 s'],
  ['real', { nowUs: 12e6 }, ''],
] as const)('the line of progress says why a run takes long: %s, %j', (mode, progress, text) => {
  const runs = new LongRuns()
  runs.update({ ...planned, mode }, progress)
  expect(runs.progressText()).toBe('')
  vi.advanceTimersByTime(5000)
  expect(runs.progressText()).toBe(text)
  runs.end(planned.id)
  expect(runs.progressText()).toBe('')
})
