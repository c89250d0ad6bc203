import { expect, test } from 'vitest'
import { Budget } from './budget.ts'

test.each([
  [60, [], true],
  [40, [], false],
  [180, ['shrink'], true],
  [160, ['shrink'], false],
] as const)(
  'with %i s left for runs of 50 s on average and for %j, a run may begin: %s',
  (leftS, pending, expected) => {
    let nowMs = 0
    const budget = new Budget({ mode: 'real', system: 'raft-kv' }, 240_000, () => nowMs)
    for (const seconds of [30, 30, 90]) budget.addRun(seconds)
    nowMs = 240_000 - 1000 * leftS
    expect(budget.hasTimeForRun(pending)).toBe(expected)
  },
)
