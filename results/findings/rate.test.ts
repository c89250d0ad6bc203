import { expect, test } from 'vitest'
import { rateText, wilson } from './findings.ts'

// Computed by scipy.stats.binomtest(hits, tries).proportion_ci(method='wilson'), which uses 1.95996 instead of 1.96.
test.each([
  [0, 0, 0, 1],
  [0, 10, 0, 0.2775],
  [1, 1, 0.2065, 1],
  [3, 10, 0.1078, 0.6032],
  [10, 10, 0.7225, 1],
  [50, 100, 0.4038, 0.5962],
  [1, 1000, 0.0002, 0.0056],
])('for %d hits of %d tries the rate is between %d and %d', (hits, tries, low, high) => {
  const bounds = wilson({ hits, tries })
  expect(bounds.low).toBeCloseTo(low, 3)
  expect(bounds.high).toBeCloseTo(high, 3)
})

test.each([
  [3, 10, '3 of 10 tries (95 % confidence interval 11 % to 60 %)'],
  [1, 1, '1 of 1 try (95 % confidence interval 21 % to 100 %)'],
  [0, 0, '0 of 0 tries (95 % confidence interval 0 % to 100 %)'],
])('%d of %d is printed with its confidence interval', (hits, tries, text) => {
  expect(rateText({ hits, tries })).toBe(text)
})
