import { expect, test } from 'vitest'
import { type FileResult, summaryLines } from './results.ts'

test('the summary has the ten slowest files, the reasons for skipped tests, the failures and the counts', () => {
  const passed = Array.from(
    { length: 11 },
    (_, at): FileResult => ({
      file: `${at}.ts`,
      durationMs: at * 1000,
      tests: [{ name: 'a', durationMs: 1, state: 'passed' }],
    }),
  )
  const skipped = { name: 'b', durationMs: 0, state: 'skipped', reason: 'needs etcd' } as const
  const failed = { name: 'c', durationMs: 1, state: 'failed', reason: 'expected 1' } as const
  expect(
    summaryLines([...passed, { file: 'x.ts', durationMs: 5, tests: [skipped, skipped, failed] }]).slice(1),
  ).toEqual([
    ...[10, 9, 8, 7, 6, 5, 4, 3, 2, 1].map((at) => `${`${at}.0`.padStart(8)} s  ${at}.ts`),
    'skipped 2: needs etcd',
    'failed: x.ts > c: expected 1',
    '11 passed, 1 failed, 2 skipped',
  ])
})
