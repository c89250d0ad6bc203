/** @module-tag slow */
import { beforeAll, expect, test } from 'vitest'
import { assumeMachine } from '../../../../cluster/interfaces/runtime.ts'
import { faultsOf, type Plan } from '../../../../nemesis/plan/plan.ts'
import { allScenarios, drawnScenarios } from '../../../../nemesis/scenarios/scenarios.ts'
import { plansOfCommand, runsOfCommand } from '../commands.fixture.ts'

const plansOf = (command: string, count = 1): Plan[] => plansOfCommand(command.split(' '), count)
const namesIn = ({ scenarios }: Plan): string[] => scenarios?.list.map(({ name }) => name) ?? []

beforeAll(() => assumeMachine({}))

test.each(Object.keys(allScenarios))('with --scenario %s, every seed plays only that one', (name) => {
  const needsDefinition = allScenarios[name]!.needs.some((fault) =>
    ['disk-step:kill', 'restart', 'wipe'].includes(fault),
  )
  const system = needsDefinition ? 'calibration/library/members.yaml' : 'raft-kv'
  const plans = [
    ...plansOf(`simulate --system ${system} --scenario ${name}`, 6),
    ...plansOf(`run --system ${system} --scenario ${name}`),
    ...plansOf(`campaign --system ${system} --scenario ${name} --seeds 1 --workload append`),
  ]
  expect(plans.map((plan) => [...new Set(namesIn(plan))])).toEqual(Array(8).fill([name]))
})

test.each(['run', 'simulate'])(
  '%s --scenario all draws every scenario but those of load, and its command repeats it',
  { tags: ['slow'] },
  (command) => {
    const flags = `${command} --system calibration/library/members.yaml --nodes 5 --time 200 --scenario all`.split(' ')
    const runs = Array.from({ length: 40 }, (_none, at) =>
      runsOfCommand([...flags, '--seed', `v6${command === 'simulate' ? '' : '-plain'}-${at}`]),
    ).flat()
    const drawn = new Set(runs.flatMap(({ plan }) => namesIn(plan)))
    // A machine may lack the tools for the faults of disks and clocks.
    const isPortable = (name: string) =>
      command === 'simulate' || !/disk|crash-point|power|clock/.test(allScenarios[name]!.needs.join())
    expect(Object.keys(drawnScenarios).filter((name) => isPortable(name) && !drawn.has(name))).toEqual([])
    for (const { plan, repeat } of runs.slice(0, 4)) expect(plansOfCommand(repeat.split(' ').slice(2))).toEqual([plan])
  },
)

test('--scenario all keeps to a list of faults, and --scenarios only turns the general ones on', () => {
  const [all, general] = ['--scenario all', '--scenarios'].map((flag) => {
    const [run] = runsOfCommand(`run --seed v6-plain-1 --time 200 --faults partition ${flag}`.split(' '))
    expect(plansOfCommand(run!.repeat.split(' ').slice(2))).toEqual([run!.plan])
    expect(new Set(faultsOf(run!.plan).map(({ fault }) => fault))).toEqual(new Set(['partition']))
    return new Set(namesIn(run!.plan))
  })
  expect([...all!].filter((name) => !general!.has(name)).sort()).toEqual([
    'exile',
    'holdout',
    'long-backlog',
    'long-reign',
    'no-majority',
    'returnee',
    'rounds',
    'short-backlog',
    'unheard',
  ])
})

test.each(['all', 'late-snapshot'])('the bursts of --scenario %s meet no sessions that expire', (names) => {
  const hasSessions = (flag: string) =>
    plansOf(`simulate --scenario ${flag}`, 20).some(({ retries }) => retries?.sessionTtl)
  expect([hasSessions(names), hasSessions('sleeper')]).toEqual([false, true])
})

test('--start-with puts scenarios and faults first, and its command repeats the run', () => {
  const words = 'simulate --system raft-kv-blind --start-with rivals,disk,straggler'.split(' ')
  for (const { plan, repeat } of runsOfCommand(words, 10)) {
    expect(namesIn(plan).slice(0, 3)).toEqual(['rivals', 'single', 'straggler'])
    expect(plan.scenarios?.list[1]?.steps).toContainEqual(expect.objectContaining({ fault: 'disk' }))
    expect(plansOfCommand(repeat.split(' ').slice(2))).toEqual([plan])
  }
})

test('with fixed times, --start-with keeps its faults in the random subset', () => {
  for (const plan of plansOf('simulate --scenario none --faults disk,kill,pause --start-with disk', 10))
    expect(faultsOf(plan).map(({ fault }) => fault)).toContain('disk')
})

test('a simulation that is given a fault of links draws no single node', { tags: ['slow'] }, () => {
  expect(plansOf('simulate --faults partition', 100).filter(({ system }) => system.nodes === 1)).toEqual([])
})

test.each([
  ['run --scenario sleper', 'Try: --scenario sleeper'],
  ['run --start-with disc', 'Try: --start-with disk'],
  ['run --start-with disk:wet', "fault 'disk:wet'"],
  ['run --scenario sleeper --faults partition', 'Try: --faults partition,pause:leader'],
  ['run --scenario rivals --nodes 3', 'expected at least 4 nodes'],
  ['run --scenario sleeper --system single-copy', 'expected at least 3 nodes'],
  ['run --scenario purge --system stale-replica', 'the fault membership, which this system does not support'],
  ['run --start-with sleeper --scenario none', 'in a run without scenarios'],
  ['campaign --scenario sleeper --faults kill', 'expected also partition:isolate-leader, pause:leader'],
])('%s is refused', (command, message) => {
  expect(() => plansOf(command)).toThrow(message)
})
