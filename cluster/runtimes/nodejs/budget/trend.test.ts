import { expect, test } from 'vitest'
import { growthWarning, type Trend } from './trend.ts'

/** A process that held so many MB after each second. */
function trend(node: string, megabytes: readonly number[], fromS = 0): Trend {
  const samples = [0, ...megabytes].map((each, at) => ({ timeUs: (fromS + at) * 1e6, bytes: each * 1e6 }))
  return { node, samples, where: '' }
}

const options = { scale: 1, limitBytes: 560e6, lastWriteUs: 9e6 }
const slow = [10, 20, 30, 40]

test.each([
  ['a steady leak', [trend('n1', [40, 80, 120, 160])], 'n1 grew by at least 160 MB'],
  ['a leak on each node', [trend('n1', slow), trend('n2', slow), trend('n3', slow)], '3 nodes together grew by 120 MB'],
  ['a leak that ends with the writes', [trend('n1', [40, 80, 120, 120, 120, 120], 6)], '120 MB'],
  ['a leak before a restart', [trend('n1', [40, 80, 120]), trend('n1', [5], 8)], '120 MB'],
  ['a leak beside the pool of another node', [trend('n1', [500, 500]), trend('n2', [40, 80, 120])], 'n2 grew'],
])('%s gets a warning', (_, trends, text) => {
  expect(growthWarning(trends, options)).toContain(text)
})

test.each([
  ['a small growth', [trend('n1', slow)]],
  ['a full cache', [trend('n1', [100, 200, 300, 301, 299, 302])]],
  ['a late pool', [trend('n1', [1, 1, 1, 1, 300, 301])]],
  ['a cache that fills again after a restart', [trend('n1', [100, 200, 200, 200]), trend('n1', [60, 120, 180], 6)]],
])('%s gets no warning', (_, trends) => {
  expect(growthWarning(trends, options)).toBeUndefined()
})

test('the advised time lets a leak grow to twice the limit', () => {
  expect(growthWarning([trend('n1', [28, 56, 84, 112], 5)], options)).toContain('`--time 50`')
})

test('a higher budget allows more growth', () => {
  expect(growthWarning([trend('n1', [40, 80, 120, 160])], { ...options, scale: 4 })).toBeUndefined()
})
