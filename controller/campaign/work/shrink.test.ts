/** @module-tag slow */
import { expect, test } from 'vitest'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { bySimplicity } from './shrink.ts'

const planWith = (seed: string) => planOf({ system: 'docs/example/raft.yaml', seed })

test('a real search starts from the fewest faults, but from backlogs only if no other run has failed', () => {
  const plans = ['v6-1', 'v6-2', 'v6-3', 'v6-4'].map(planWith).sort(bySimplicity)
  const counts = plans.map((plan) => faultsOf(plan).length)
  const [backlogs = 0, others] = [counts.at(-1), counts.slice(0, -1)]
  expect(plans.at(-1)?.scenarios?.list[0]?.name).toBe('short-backlog')
  expect(backlogs).toBeLessThan(Math.max(...others))
  expect(others).toEqual(others.toSorted((a, b) => a - b))
})
