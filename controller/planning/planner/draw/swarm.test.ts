import { describe, expect, test } from 'vitest'
import { UsageError } from '../../../../cluster/base/usage.ts'
import { faultsOf, withPlanning } from '../../../../nemesis/plan/plan.ts'
import { builtInFaults, basicFaults as faults } from '../../../../nemesis/registry.ts'
import { caseCount } from '../../../../scripts/case-count.ts'
import { workloadOptions } from '../../../../workloads/definition/options.ts'
import { workloadNamed } from '../../../../workloads/index.ts'
import type { PlanOptions } from '../../inputs/options.ts'
import { planOf } from '../planner.ts'

type SwarmOptions = Partial<PlanOptions>

const draw = (seed: number, options?: SwarmOptions) =>
  withPlanning(planOf({ ...options, seed: `v6-${seed}`, isSimulated: true }), { openSettings: [] })
const seeds = Array.from({ length: 400 }, (_, seed) => seed)
const swarm = seeds.map((seed) => draw(seed))
const timed = seeds.map((seed) => draw(seed, { hasScenarios: false, nodes: 5 }))

test('the same seed draws the same run, and another seed draws another one', () => {
  expect(draw(7)).toEqual(draw(7))
  expect(draw(7)).not.toEqual(draw(8))
})

test('a run is plain data with complete and valid options', () => {
  for (const run of swarm.slice(0, caseCount(swarm.length))) {
    expect(JSON.parse(JSON.stringify(run))).toEqual(run)
    expect(workloadOptions(workloadNamed(run.workload.name), run.workload.options)).toEqual(run.workload.options)
    expect(new Set(run.faults.map(({ id }) => id)).size).toBe(run.faults.length)
    for (const { fault, target } of run.faults) {
      expect(Object.keys(builtInFaults[fault]!.picks)).toContain(target.pick)
    }
    expect(faultsOf(run).length).toBeGreaterThan(0)
    expect(run.recoveryMs).toBe(15_000)
  }
})

test('the election time-out is longer than three heartbeats and longer than a vote time-out', () => {
  for (const { system } of swarm) {
    const { heartbeatTicks, electionTicks, voteTimeoutTicks } = system.options
    expect(Number(electionTicks) / Number(heartbeatTicks)).toBeGreaterThanOrEqual(3)
    expect(Number(voteTimeoutTicks)).toBeLessThan(Number(electionTicks))
  }
})

describe('over many seeds', () => {
  const values = (of: (run: (typeof swarm)[number]) => unknown) => new Set(swarm.map(of))

  test.each<[string, (run: (typeof swarm)[number]) => unknown, unknown[]]>([
    ['clients', (run) => run.clients, [3, 4, 5, 6, 7, 8, 9, 10]],
    ['seconds', (run) => run.durationMs / 1000, [20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30]],
    ['workload', (run) => run.workload.name, ['append', 'register', 'transactions']],
    ['batches', (run) => run.system.options.maxEntriesPerAppend, [1, 4, 64]],
    ['snapshots', (run) => run.system.options.snapshotEvery, [0, 20, 60, 500]],
    ['kept entries', (run) => run.system.options.keepEntries, [0, 10, 50]],
    [
      'pre-vote and quorum checks',
      ({ system: { options } }) => `${options.preVote} ${options.checkQuorum}`,
      ['true true', 'true false', 'false true', 'false false'],
    ],
    ['sweep', (run) => run.sweep === true, [true, false]],
    ['scenarios', (run) => 'scenarios' in run, [true, false]],
    ['sessions', (run) => run.retries?.sessionTtl, [undefined, 10, 20, 50, 1000]],
    ['encoding', (run) => run.world?.encodesMessages, [true, false]],
    ['crash points by chance', (run) => (run.world?.crashPoints ?? 0) > 0, [true, false]],
    ['background weather', (run) => run.faults.some(({ id }) => id === 'f0'), [true, false]],
  ])('every value of %s occurs', (_what, of, expected) => expect(values(of)).toEqual(new Set(expected)))

  test('every number of nodes occurs in runs without scenarios', () => {
    const sizes = seeds.map((seed) => draw(seed, { hasScenarios: false }).system.nodes)
    expect(new Set(sizes)).toEqual(new Set([1, 3, 4, 5, 7]))
  })

  test('some runs have many more faults than others', () => {
    const counts = timed.map((run) => run.faults.length)
    expect(Math.max(...counts)).toBeGreaterThan(10 * Math.min(...counts))
  })

  test.each(Object.keys(faults))('%s is in about half of the runs with fixed times', (fault) => {
    const share = timed.filter((run) => run.faults.some((each) => each.fault === fault)).length / timed.length
    expect(share).toBeGreaterThan(0.4)
    expect(share).toBeLessThan(0.6)
  })
})

test('a run without snapshots has no crash points of snapshots', () => {
  for (const run of swarm) {
    if (run.system.options.snapshotEvery !== 0) continue
    for (const { fault, target } of faultsOf(run))
      if (fault === 'crash-point') expect(target.pick).not.toContain('snapshot')
  }
})

test('a single node gets only faults that need no other nodes', { tags: ['slow'] }, () => {
  for (const seed of seeds) {
    const run = draw(seed, { nodes: 1 })
    for (const { fault, target } of faultsOf(run))
      expect(`${fault}:${target.pick}`).not.toMatch(/partition|weather|send/)
    expect(run.world?.crashPoints).toBe(0)
  }
})

describe('given values', () => {
  test.each<[string, SwarmOptions, (run: (typeof swarm)[number]) => object]>([
    ['clients', { clients: 4 }, ({ readBackShare: _share, ...run }) => ({ ...run, clients: 4 })],
    [
      'an option of the system',
      { systemOptions: { preVote: false } },
      (run) => ({ ...run, system: { ...run.system, options: { ...run.system.options, preVote: false } } }),
    ],
    [
      'an option of the workload',
      { workloadOptions: { rate: 3 } },
      (run) => ({ ...run, workload: { ...run.workload, options: { ...run.workload.options, rate: 3 } } }),
    ],
  ])('replace the drawn ones and change nothing else: %s', (_what, options, expected) => {
    for (const seed of seeds.slice(0, 20)) expect(draw(seed, options)).toEqual(expected(draw(seed)))
  })

  test('a bug changes nothing else, but its runs have no rare workload', () => {
    // A bug rules out some profiles, so only those with their own last digit keep their seeds.
    const timedOnly = { hasScenarios: false, hasChanges: false }
    for (const seed of seeds.slice(0, 200).filter((each) => each % 10 === 4)) {
      const run = draw(seed, { ...timedOnly, bug: 'ack-before-fsync' })
      const { bug: _bug, ...system } = run.system
      const usual = draw(seed, timedOnly).workload.name === 'transactions' ? { workload: run.workload.name } : {}
      expect(run.workload.name).not.toBe('transactions')
      expect({ ...run, system }).toEqual(draw(seed, { ...timedOnly, ...usual }))
    }
  })

  test('limit the faults to a subset of the list', () => {
    for (const seed of seeds.slice(0, 50)) {
      const options = { faults: ['kill:leader', 'pause'], nodes: 3, hasScenarios: false }
      const { faults } = draw(seed, options)
      expect(faults.length).toBeGreaterThan(0)
      for (const { fault, target } of faults) expect(fault === 'kill' ? target.pick : fault).toMatch(/^(leader|pause)$/)
      expect(draw(seed, { faults: [] }).faults).toEqual([])
    }
  })

  test('must be known', () => {
    expect(() => draw(1, { faults: ['sharks'] })).toThrow(UsageError)
    expect(() => draw(1, { workload: 'sharks' })).toThrow(UsageError)
    expect(() => draw(1, { workloadOptions: { sharks: 1 } })).toThrow(UsageError)
    expect(() => draw(1, { systemOptions: { sharks: 1 } })).toThrow(UsageError)
  })
})
