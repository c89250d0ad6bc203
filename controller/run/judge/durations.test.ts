import { expect, test } from 'vitest'
import { workloads } from '../../../workloads/index.ts'
import { measure } from './durations.ts'

const measured = (lists: Record<string, readonly number[]>) =>
  measure({ ...workloads.broadcast, source: './mine.ts', durations: () => lists }, [])

test('each list that has durations gets its quantiles', () => {
  const spread = Array.from({ length: 200 }, (_none, at) => (200 - at) * 1000)
  expect(measured({ spread, empty: [] })).toEqual({
    durations: [{ name: 'spread', count: 200, medianMs: 100, p99Ms: 198, maxMs: 200 }],
  })
})

test('the endless duration of an indeterminate op is a mistake of the workload', () => {
  expect(measured({ waits: [1, Infinity] }).mistake).toMatch(/mine\.ts.*'waits' are not a list of finite numbers/)
})
