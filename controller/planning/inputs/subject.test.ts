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
  return { counts, options: { seed: 'v2-1', system: inlineSystem, inline: { system } } }
}

test.each([false, true])('only a plan that needs a fault runs its trial (varied: %s)', (isVaried) => {
  const { counts, options } = countingSystem()
  checkedPlan(planOf({ ...options, isVaried, faults: ['kill'] }), { mode: 'real', inline: options.inline })
  expect(counts.trials).toBe(0)
  expect(() => planOf({ ...options, isVaried, faults: ['clock'] })).toThrow('it has no clock')
  expect(() => planOf({ ...options, isVaried, faults: ['membership'] })).toThrow('cannot add and remove nodes')
})
