import { expect, test } from 'vitest'
import { externalSystem } from '../../cluster/third-party/external-system.ts'
import { inlineSystem } from './parts.ts'
import { checkedPlan } from './read-plan.ts'
import { planOf } from './vary-plan.ts'

/** A system without members that counts its trials of the fault `clock`. */
function countingSystem() {
  const counts = { trials: 0 }
  const system = {
    ...externalSystem({
      ports: { http: 'both' },
      start: () => ['sh'],
      connect() {},
      operations: { read() {}, write() {} },
    }),
    withoutFaults: () => ({
      get clock() {
        counts.trials++
        return 'it has no clock'
      },
    }),
  }
  return { counts, options: { seed: '1', system: inlineSystem, inline: { system } } }
}

test.each([false, true])('only a plan that needs a fault runs its trial (varied: %s)', (isVaried) => {
  const { counts, options } = countingSystem()
  checkedPlan(planOf({ ...options, isVaried, faults: ['kill'] }), options.inline)
  expect(counts.trials).toBe(0)
  expect(() => planOf({ ...options, isVaried, faults: ['clock'] })).toThrow('it has no clock')
  expect(() => planOf({ ...options, isVaried, faults: ['membership'] })).toThrow('cannot add and remove nodes')
})
