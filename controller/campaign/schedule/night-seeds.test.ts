import { afterEach, expect, test, vi } from 'vitest'
import { numberOf, seedAfter } from '../../planning/inputs/seed.ts'
import { seedOfNow, simulatedSeedOfNow } from './planned-runs.ts'

afterEach(() => vi.useRealTimers())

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
