import { expect, test } from 'vitest'
import { type OpenCampaign, realRuns } from '../batch/planned-runs.ts'
import { withDrawnWorkload } from './drawn-workload.ts'
import { planOf } from './vary-plan.ts'

const seeds = ['3', '4', '5', '6', '7', '8']

test('a campaign of etcd draws watch for a third of its runs, and their commands name it', () => {
  const open: OpenCampaign = { firstSeed: 3, common: { system: 'etcd' } }
  const runs = seeds.map((seed) => realRuns({ campaign: 1, runs: [], open }).planned(`run ${seed}`))
  const drawn = runs.map(({ plan, repeat }) => `${plan.workload.name} ${/--workload (\S+)/.exec(repeat)?.[1]}`)
  expect(drawn.sort()).toEqual([...Array(4).fill('register undefined'), 'watch watch', 'watch watch'])
})

test('a repeat command without a workload never gets watch', () => {
  const plans = seeds.map((seed) => planOf({ system: 'etcd', seed, isVaried: true, hasScenarios: true }))
  expect(new Set(plans.map(({ workload }) => workload.name))).toEqual(new Set(['register']))
})

test.each([
  ['a given workload', { system: 'etcd', workload: 'bank' }],
  ['an option that watch lacks', { system: 'etcd', workloadOptions: { cas: 0 } }],
  ['a system without watches', { system: 'raft-kv' }],
])('nothing is drawn for %s', (_name, options) => {
  for (const seed of seeds) expect(withDrawnWorkload({ ...options, seed })).toEqual({ ...options, seed })
})
