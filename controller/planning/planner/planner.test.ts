import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../cluster/interfaces/runtime.ts'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { realRuns } from '../../campaign/schedule/planned-runs.ts'
import { parseSeed } from '../inputs/seed.ts'
import { plansOfCommand, runsOfCommand } from './commands.fixture.ts'

beforeAll(() => assumeMachine({}))

const runsOf = (command: string, count?: number) => runsOfCommand(command.split(' '), count)

test.each([
  ['run', 'run'],
  ['run --system etcd', 'run --system etcd'],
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
  'run --scenario none --changes',
  'campaign --seeds 2',
  'campaign --for 1h --no-changes --faults kill+pause,none --workloads append',
  'campaign --for 1h --first-seed 5',
  'campaign --for 1h --first-seed 5 --system etcd',
  'simulate --scenario none --world 3 --bug double-vote,commit-minority',
  'simulate --first-seed 5 --scenarios --changes',
  'simulate --first-seed 5 --plain',
])('the printed command repeats each run of `%s`', { tags: ['slow'] }, (command) => {
  for (const { plan, repeat } of runsOf(command, 12))
    expect(runsOf(repeat.replace('npx faultline ', ''))[0]?.plan).toEqual(plan)
})

test('a run is marked if its campaign has added options to the seed', () => {
  const runs = realRuns({
    campaign: 1,
    runs: [],
    open: { firstSeed: 'v6-1', common: {}, faultSets: [['kill', 'pause']] },
  })
  expect(runs.at(1)).not.toHaveProperty('hasAddedOptions')
  const { hasAddedOptions, plan, repeat } = runs.at(0)
  expect(hasAddedOptions).toBe(true)
  expect(runsOf(`run --faults kill,pause --seed ${plan.seed}`)[0]?.plan).not.toEqual(plan)
  expect(runsOf(repeat.replace('npx faultline ', ''))[0]?.plan).toEqual(plan)
})

test('the switches of a campaign change nothing for its seeds', { tags: ['slow'] }, () => {
  for (const { plan } of runsOf('campaign --for 1h', 12))
    expect(runsOf(`run --scenarios --changes --seed ${plan.seed}`)[0]?.plan).toEqual(plan)
})

test.each([
  ['simulate --plain --seed v6-3', 'v6-plain-3'],
  ['simulate --seed v6-plain-3', 'v6-plain-3'],
  ['campaign --seeds 1 --first-seed v6-3', 'v6-plain-3'],
  ['run --seed v6-3', 'v6-3'],
  ['run --seed 3', 'v6-plain-3'],
  ['simulate --seed 3', 'v6-3'],
  ['simulate --seed plain-3', 'v6-plain-3'],
  ['simulate --plain --seed 3', 'v6-plain-3'],
  ['simulate --first-seed 3', 'v6-3'],
  ['campaign --for 1h --faults kill --first-seed 1', 'v6-1'],
  ['campaign --seeds 1 --first-seed 3', 'v6-plain-3'],
])('`%s` has the seed %s', (command, seed) => {
  expect(runsOf(command)[0]?.plan.seed).toBe(seed)
})

test.each(['monday', 'v2', '1.5', '-1', ''])('the string "%s" stands for a seed, which repeats its plan', (seed) => {
  const [run] = runsOfCommand(['run', `--seed=${seed}`])
  expect(run?.plan.seed).toMatch(/^v6-plain-\d+$/)
  expect(runsOf(run!.repeat.replace('npx faultline ', ''))).toEqual([run])
  expect(parseSeed(seed)).not.toEqual(parseSeed(`${seed}x`))
})

test.each([
  'run --seed v1-7',
  'run --seed v5-plain-7',
  'simulate --seed v2-7',
  'simulate --plain --seed v2-7',
  'simulate --first-seed v4-1',
  'campaign --first-seed v3-1',
  'run --seed v99-7',
])('`%s` is refused, as it would give another plan', (command) => {
  expect(() => runsOf(command)).toThrow(/the planner of another release.*replay.*--plan/s)
})

test.each([
  ['', ['nodes', 'workload', 'clients']],
  ['--nodes 3 --clients 2', ['workload']],
  ['--workload append', ['nodes', 'clients']],
  ['--with keys=2', ['nodes', 'clients']],
  ['--faults kill', undefined],
])('a plan of `simulate %s` stores the settings that were left to its seed', (flags, open) => {
  expect(runsOf(`simulate --seed 1 ${flags}`.trim())[0]?.plan.planning?.openSettings).toEqual(open)
})

test.for([
  ['v6-plain-1', 3, true],
  ['v6-plain-1', 2, false],
] as const)('with seed %s and %s nodes of a third-party system, disk:flip is drawn: %s', ([seed, nodes, is]) => {
  const [plan] = plansOfCommand(`run --system etcd --faults disk --time 300 --nodes ${nodes} --seed ${seed}`.split(' '))
  expect(faultsOf(plan!).some(({ target }) => target.pick === 'flip')).toBe(is)
})
