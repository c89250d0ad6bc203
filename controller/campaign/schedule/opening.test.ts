import { expect, test } from 'vitest'
import { numberOf } from '../../planning/inputs/seed.ts'
import { hasOwnScenarios } from '../../planning/planner/planner.ts'
import { realRuns } from './planned-runs.ts'

const system = 'calibration/library/kv.yaml'
const campaignFrom = (firstSeed: string) => realRuns({ campaign: 1, runs: [], open: { firstSeed, common: { system } } })
const seedsFrom = (firstSeed: string, count: number): string[] => {
  const { idAt } = campaignFrom(firstSeed)
  return Array.from({ length: count }, (_none, index) => idAt(index).replace('run ', ''))
}

test.each([1, 1001])(
  'from v4-%i, a real campaign begins with four general runs, and takes each seed once',
  { tags: ['slow'] },
  (first) => {
    const seeds = seedsFrom(`v6-${first}`, 60)
    const isGeneral = seeds.map((seed) => !hasOwnScenarios({ system, seed }))
    expect(isGeneral.slice(0, 5)).toEqual([true, true, true, true, false])
    expect(seeds.map(numberOf).sort((a, b) => a - b)).toEqual(seeds.map((_seed, at) => first + at))
    expect(campaignFrom(`v6-${first}`).at(1, undefined).plan.seed).toBe(seeds[1])
  },
)

test.each(['v6-1', 'v6-1001'])('from %s, the first runs are also general with named faults', (firstSeed) => {
  const faults = ['partition', 'kill']
  const { at } = realRuns({ campaign: 1, runs: [], open: { firstSeed, faultSets: [faults], common: { system } } })
  const seeds = [0, 1, 2, 3].map((index) => at(index, undefined).plan.seed)
  expect(seeds.filter((seed) => hasOwnScenarios({ system, faults, seed }))).toEqual([])
})
