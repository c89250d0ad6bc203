import { expect, test } from 'vitest'
import { realRuns, simulatedRuns } from '../../../campaign/schedule/planned-runs.ts'
import { runSimulated } from '../../../run/simulate/simulate.ts'
import { storedPlan } from '../../../tests/fixtures/stored-plans.ts'
import { planOf } from '../planner.ts'

const campaigns = (common: { readonly system?: string; readonly sessionTtl?: number }) => [
  simulatedRuns({ ...common, seed: 'v6-1' }, 20),
  realRuns({ campaign: 1, runs: [], open: { firstSeed: 'v6-1', common } }),
]
const firstRuns = (runs: ReturnType<typeof realRuns>) => Array.from({ length: 20 }, (_none, at) => runs.at(at))

test.each(['raft-kv', 'raft-kv-blind'])('some runs of %s draw sessions', { tags: ['slow'] }, (system) => {
  for (const runs of campaigns({ system }).map(firstRuns)) {
    const ttls = runs.map(({ plan }) => plan.retries?.sessionTtl)
    expect(new Set(ttls.map((ttl) => ttl === undefined)).size).toBe(2)
  }
})

test('a plain seed draws no sessions, and neither does a campaign with --sessions 0', () => {
  const alone = Array.from({ length: 20 }, (_none, seed) => planOf({ seed: `v6-plain-${seed}`, isSimulated: true }))
  const refused = campaigns({ sessionTtl: 0 }).flatMap(firstRuns)
  expect(
    [...alone, ...refused.map(({ plan }) => plan)].filter((plan) => plan.retries?.sessionTtl !== undefined),
  ).toEqual([])
})

test('a system without sessions refuses them', () => {
  expect(() => planOf({ seed: '1', system: 'single-copy', sessionTtl: 5 })).toThrow(/--sessions 5 with --system/)
})

test('an append that is retried at another node is one op, and is applied once', { tags: ['slow'] }, async () => {
  const { history, outcome } = await runSimulated(storedPlan('retried-append'))
  const asked = new Map<unknown, unknown>()
  const moved = history.filter(({ f, node, process, type }) => {
    if (type === 'invoke') asked.set(process, node)
    return f === 'append' && node !== asked.get(process)
  })
  expect([outcome.outcome, moved.length > 0]).toEqual(['valid', true])
})
