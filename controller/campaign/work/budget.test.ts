import { expect, test } from 'vitest'
import { Budget } from './budget.ts'

const spent = { start: 2, faults: 30, checks: 15, recovery: 2, report: 1 }

/** A campaign of four minutes whose runs take 50 s. */
function budgetWith(leftS: number, cutsRuns: boolean): Budget {
  let nowMs = 0
  const budget = new Budget({ mode: 'real', system: 'raft-kv', cutsRuns }, 240_000, () => nowMs)
  budget.addRun(50, spent)
  nowMs = 240_000 - 1000 * leftS
  return budget
}

test.each([
  [60, true, true],
  [40, false, true],
  [16, false, true],
  [14, false, false],
])('with %i s left, a whole run may begin: %s, and one that is cut to fit: %s', (leftS, ...expected) => {
  expect([false, true].map((cutsRuns) => budgetWith(leftS, cutsRuns).hasTimeForRun([]))).toEqual(expected)
})

test('a run that is cut leaves time for its recovery, its report, and the work on findings', () => {
  expect(budgetWith(40, true).faultsEndMs([])).toBe(32_000)
  expect(budgetWith(160, true).faultsEndMs(['shrink'])).toBe(32_000)
  expect(budgetWith(40, false).faultsEndMs([])).toBeUndefined()
})

test('without a time limit, no run is cut', () => {
  expect(
    new Budget({ mode: 'real', system: 'raft-kv', cutsRuns: true }, Infinity, () => 0).faultsEndMs([]),
  ).toBeUndefined()
})
