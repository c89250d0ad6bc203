/** @module-tag slow */

import { describe, expect, test } from 'vitest'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { basicFaults as faults } from '../../../nemesis/registry.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { caseCount, sampled } from '../../../scripts/case-count.ts'
import { kvWorkloads } from '../../../workloads/index.ts'
import { withTasks } from '../../planning/inputs/fewer-faults.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'

/** Tests the tester in simulation: correct systems pass under all faults, and a wrong one always fails. */
const workloadNames = Object.keys(kvWorkloads)
const faultSets = [[], ...Object.keys(faults).map((name) => [name]), Object.keys(faults)]
const seeds = ['1', '2', '3'].slice(0, caseCount(3))
const durationMs = 8_000

describe.each(workloadNames)('%s', (workload) => {
  const options = sampled(workloadNames.indexOf(workload))
  test.each(faultSets.map((set) => [set.join('+') || 'no fault', set] as const))(
    'single-copy is valid under %s, and every fault takes effect',
    options,
    async (_name, set) => {
      for (const seed of seeds) {
        const { outcome } = await runSimulated(
          planOf({ isSimulated: true, seed, system: 'single-copy', workload, faults: set, durationMs }),
        )
        expect([outcome.outcome, summaryText(outcome)]).toEqual(['valid', expect.stringContaining('single copy')])
        expect(outcome.counts.ok).toBeGreaterThan(200)
      }
    },
  )

  test.each(faultSets.map((set) => [set.join('+') || 'no fault', set] as const))(
    'raft-kv is valid under %s, and recovers',
    options,
    async (_name, set) => {
      for (const seed of seeds) {
        const { outcome } = await runSimulated(planOf({ isSimulated: true, seed, workload, faults: set, durationMs }))
        expect([outcome.outcome, summaryText(outcome)]).toEqual(['valid', expect.stringContaining('single copy')])
        expect(outcome.recovery?.caughtUpMs).toBeLessThan(5_000)
      }
    },
  )

  test('stale-replica is illegal even without faults', async () => {
    for (const seed of seeds) {
      const { outcome } = await runSimulated(
        planOf({ isSimulated: true, seed, system: 'stale-replica', workload, faults: [], durationMs }),
      )
      expect([outcome.outcome, outcomeJson(outcome).anomaly?.confirmed]).toEqual(['illegal', true])
    }
  })
})

/** Most third-party systems run only as real processes. */
const simulated = Object.entries<SystemKind>(systems).flatMap(([name, { runtimes }]) => (runtimes.sim ? [name] : []))

test.each(simulated)(
  '%s: the same seed gives the same history, and another seed another one',
  { tags: ['slow'] },
  async (system) => {
    // The system `maelstrom` needs a program from the user, so this test supplies one.
    const program = system === 'maelstrom' && { system: 'calibration/systems/maelstrom.yaml', workload: 'g-counter' }
    const run = async (seed: string) =>
      await runSimulated(planOf({ isSimulated: true, seed, system, durationMs: 5_000, ...program }))
    const [first, second, other] = [await run('7'), await run('7'), await run('8')]
    expect(second.history).toEqual(first.history)
    expect(second.events).toEqual(first.events)
    expect(other.history).not.toEqual(first.history)
  },
)

test('op k of client c is the same under all faults', async () => {
  const invocations = async (faultNames: readonly string[]): Promise<string[][]> => {
    const { history } = await runSimulated(
      withTasks(
        planOf({ isSimulated: true, seed: '7', durationMs: 6_000, faults: faultNames, workload: 'append' }),
        () => [],
      ),
    )
    const clients: string[][] = Array.from({ length: 10 }, () => [])
    for (const { type, f, key, value, client, timeUs } of history) {
      if (type === 'invoke' && timeUs < 6_000_000) clients[client!]!.push(`${f} ${key} ${value}`)
    }
    return clients
  }
  const calm = await invocations([])
  const stormy = await invocations(['partition', 'kill', 'pause'])
  for (const [client, ops] of calm.entries()) {
    const common = Math.min(ops.length, stormy[client]!.length)
    expect(common).toBeGreaterThan(20)
    expect(stormy[client]!.slice(0, common)).toEqual(ops.slice(0, common))
  }
})
