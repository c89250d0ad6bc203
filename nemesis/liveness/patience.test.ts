import { expect, test } from 'vitest'
import type { Majority } from '../plan/liveness-check.ts'
import { Patience } from './patience.ts'

test.each([
  ['a broken rule', 'sawBrokenRule'],
  ['a crash', 'sawCrash'],
] as const)('after %s the waits are short, and a majority that misses them is excused', (_what, saw) => {
  const patience = new Patience({
    plan: { recoveryMs: 15_000, hasOpenRecovery: true },
    startMs: 100,
    timeoutMs: 1000,
    isSimulated: true,
    catchesUpIdle: undefined,
    backoffMs: () => 0,
  })
  const waits = () => [patience.majorityMs({ isCalm: true } as Majority, { isExcused: false }), patience.recoveryMs()]
  expect([waits(), patience.excuse]).toEqual([[120_000, 120_000], undefined])
  patience[saw]()
  expect([waits(), patience.excuse?.text]).toEqual([[8000, 8000], expect.stringContaining('cut short')])
})
