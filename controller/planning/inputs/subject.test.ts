import { expect, test } from 'vitest'
import { thirdPartySystem } from '../../../cluster/runtimes/third-party/system.ts'
import { fixedCluster } from '../../../cluster/runtimes/unsupported-faults.ts'
import { planOf } from '../planner/planner.ts'
import { inlineSystem } from './parts.ts'
import { checkedPlan } from './read-plan.ts'

/** A system without members that counts its trials of the fault `clock`. */
function countingSystem() {
  const counts = { trials: 0 }
  const kind = thirdPartySystem({
    ports: { http: 'both' },
    start: () => ['sh'],
    connect() {},
    operations: { read() {}, write() {} },
  })
  const clock = () => {
    counts.trials++
    return 'it has no clock'
  }
  const reasons = () => ({ ...fixedCluster, clock })
  const system = { ...kind, runtimes: { real: { ...kind.runtimes.real!, reasons } } }
  return { counts, options: { system: inlineSystem, inline: { system } } }
}

test.each(['v6-plain-1', 'v6-1'])('only a plan that needs a fault runs its trial (%s)', (seed) => {
  const { counts, options } = countingSystem()
  checkedPlan(planOf({ ...options, seed, faults: ['kill'] }), { mode: 'real', inline: options.inline })
  expect(counts.trials).toBe(0)
  expect(() => planOf({ ...options, seed, faults: ['clock'] })).toThrow('it has no clock')
  expect(() => planOf({ ...options, seed, faults: ['membership'] })).toThrow('cannot add and remove nodes')
})
