import { afterEach, expect, test, vi } from 'vitest'
import { randomSeed as seedOfTry } from '../../investigate/verify/plans.ts'
import { numberOf, randomSeed, seedAfter } from '../../planning/inputs/seed.ts'
import { seedOfNow, simulatedSeedOfNow } from './planned-runs.ts'

afterEach(() => vi.useRealTimers().unstubAllEnvs())

test.each([
  ['simulated', 1_000_000, simulatedSeedOfNow],
  ['real', 10_000, seedOfNow],
])('a campaign that begins an hour later repeats no %s seed of %i runs', (_mode, runs, firstSeed) => {
  let last = 0
  for (const time of ['2026-12-31T22:30Z', '2026-12-31T23:30Z', '2027-01-01T00:30Z']) {
    vi.setSystemTime(time)
    expect(numberOf(firstSeed())).toBeGreaterThan(last)
    last = numberOf(seedAfter(firstSeed(), runs))
  }
})

test.each([
  ['a run', randomSeed],
  ['a try', seedOfTry],
  ['a campaign', seedOfNow],
  ['a simulated campaign', simulatedSeedOfNow],
])('FAULTLINE_TEST_DRAWS determines the new seeds of %s', (name, newSeed) => {
  const [first = [], other = [], again] = [1, 2, 1].map((number) => {
    vi.stubEnv('FAULTLINE_TEST_DRAWS', `${name} ${number}`)
    return [newSeed(), newSeed()]
  })
  expect(again).toEqual(first)
  expect(new Set([...first, ...other]).size).toBe(4)
})
