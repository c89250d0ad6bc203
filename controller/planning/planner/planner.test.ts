import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { emptyTally } from '../../../results/analysis/coverage/tally.ts'
import { realRuns } from '../../campaign/schedule/planned-runs.ts'
import { parseSeed } from '../inputs/seed.ts'
import { plansOfCommand, runsOfCommand } from './commands.fixture.ts'

beforeAll(() => assumeMachine({}))

const runsOf = (command: string, count?: number) => runsOfCommand(command.split(' '), count)

test.each([
  ['run', 'run'],
  ['run --vary', 'run'],
  ['run --system etcd', 'run --system etcd'],
  ['run --vary --system etcd', 'run --system etcd'],
  ['campaign --for 1h', 'run'],
  ['campaign --for 1h --system etcd', 'run --system etcd'],
  ['campaign --for 1h --system raft-kv-blind', 'run --system raft-kv-blind'],
  ['simulate', 'simulate'],
  ['simulate --plain', 'simulate'],
  ['simulate --system raft-kv-blind', 'simulate --system raft-kv-blind'],
])('the system and the seed repeat each run of `%s`', { tags: ['slow'] }, (command, short) => {
  for (const { plan, repeat } of runsOf(command, 24)) {
    expect(repeat).toBe(`npx faultline ${short} --seed ${plan.seed}`)
    expect(runsOf(`${short} --seed ${plan.seed}`)[0]?.plan).toEqual(plan)
  }
})

test.each([
  'run --no-scenarios --changes',
  'campaign --seeds 2',
  'campaign --for 1h --no-changes --faults kill+pause,none --workloads append',
  'campaign --for 1h --first-seed 5',
  'campaign --for 1h --first-seed 5 --system etcd',
  'simulate --no-scenarios --world 3 --bug double-vote,commit-minority',
  'simulate --first-seed 5 --scenarios --changes',
  'simulate --first-seed 5 --plain',
])('the printed command repeats each run of `%s`', { tags: ['slow'] }, (command) => {
  for (const { plan, repeat } of runsOf(command, 12))
    expect(runsOf(repeat.replace('npx faultline ', ''))[0]?.plan).toEqual(plan)
})

test('a run is marked as steered if its campaign has added to the seed', () => {
  const runs = realRuns({ campaign: 1, runs: [], open: { firstSeed: 'v2-1', common: {} } })
  expect(runs.at(0, emptyTally)).not.toHaveProperty('isSteered')
  const { isSteered, plan, repeat } = runs.at(1, { ...emptyTally, runs: 1 })
  expect(isSteered).toBe(true)
  expect(runsOf('run --seed v2-2')[0]?.plan).not.toEqual(plan)
  expect(runsOf(repeat.replace('npx faultline ', ''))[0]?.plan).toEqual(plan)
})

test('the switches of a campaign change nothing for its seeds', { tags: ['slow'] }, () => {
  for (const { plan } of runsOf('campaign --for 1h', 12))
    expect(runsOf(`run --vary --scenarios --changes --seed ${plan.seed}`)[0]?.plan).toEqual(plan)
})

test.each([
  ['run --vary --seed v2-plain-3', 'v2-3'],
  ['simulate --plain --seed v2-3', 'v2-plain-3'],
  ['simulate --seed v2-plain-3', 'v2-plain-3'],
  ['campaign --seeds 1 --first-seed v2-3', 'v2-plain-3'],
  ['run --vary --seed 3', '3'],
])('`%s` has the seed %s', (command, seed) => {
  expect(runsOf(command)[0]?.plan.seed).toBe(seed)
})

test.each(['7', 'v1-7', 'v2', 'v2-', 'v2-07', 'v2-x', 'monday'])('%s is a seed of version 1', (seed) => {
  expect(parseSeed(seed)).toBeUndefined()
})

test('the seed of a later version is refused, as it would give another plan', () => {
  expect(() => runsOf('run --seed v7-7')).toThrow('a later version of faultline')
})

test.for([
  ['v2-plain-1', 3, true],
  ['v2-plain-1', 2, false],
  ['1', 3, false],
] as const)('with seed %s and %s nodes of a third-party system, disk:flip is drawn: %s', ([seed, nodes, is]) => {
  const [plan] = plansOfCommand(`run --system etcd --faults disk --time 300 --nodes ${nodes} --seed ${seed}`.split(' '))
  expect(faultsOf(plan!).some(({ target }) => target.pick === 'flip')).toBe(is)
})
