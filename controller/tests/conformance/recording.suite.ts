/** What a simulated runtime owes to `cluster/interfaces/wire.ts`. */

import { expect, test } from 'vitest'
import { WireLog } from '../../../cluster/machine/network/fixtures/wire-log.ts'
import { withTasks } from '../../planning/inputs/fewer-faults.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { simulateHere } from '../../run/simulate/simulate-here.ts'

export function recordingTest(name: string, options: Omit<PlanOptions, 'seed'>): void {
  test(`the messages of ${name} are reported in order, and recording them does not change a run`, {
    tags: ['slow'],
  }, async () => {
    const small = { durationMs: 4000, clients: 1, workloadOptions: { rate: 3, keys: 1 }, faults: ['kill'] }
    // Liveness checks ask the audit, whose place the log takes here.
    const plan = withTasks(planOf({ ...small, ...options, seed: 'v6-plain-1', isSimulated: true }), () => [])
    const wire = new WireLog()
    const plain = await simulateHere(plan, { hashes: true })
    const recorded = await simulateHere(plan, { hashes: true, wire })
    expect([recorded.digest, recorded.history]).toEqual([plain.digest, plain.history])
    expect(wire.problems).toEqual([])
    expect(wire.deliveries).toBeGreaterThan(100)
  })
}
