import { expect, test } from 'vitest'
import type { Majority } from '../plan/liveness-check.ts'
import { TimeLimits } from './time-limits.ts'

test.each([
  ['a broken rule', 'sawBrokenRule'],
  ['a crash', 'sawCrash'],
] as const)('after %s the waits are short, and a majority that misses them is exempt', (_what, saw) => {
  const timeLimits = new TimeLimits({
    plan: { recoveryMs: 15_000, hasOpenRecovery: true },
    startMs: 100,
    timeoutMs: 1000,
    isSimulated: true,
    catchesUpIdle: undefined,
    backoffMs: () => 0,
  })
  const waits = () => [
    timeLimits.majorityMs({ isCalm: true } as Majority, { isExempt: false }),
    timeLimits.recoveryMs(),
  ]
  expect([waits(), timeLimits.exemption]).toEqual([[120_000, 120_000], undefined])
  timeLimits[saw]()
  expect([waits(), timeLimits.exemption?.text]).toEqual([[8000, 8000], expect.stringContaining('cut short')])
})
