import { expect, test } from 'vitest'
import type { Majority } from '../plan/liveness-check.ts'
import { TimeLimits } from './time-limits.ts'

test.each([
  ['a broken rule', 'sawBrokenRule'],
  ['a crash', 'sawCrash'],
] as const)('after %s the waits are short, and a majority that misses them is exempt', (_what, saw) => {
  const timeLimits = new TimeLimits({
    plan: { recoveryMs: 15_000, end: { recovery: 'open' } },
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

test.each([
  [{ hasBriefWaits: false, isExempt: true }, true],
  [{ hasBriefWaits: true, isExempt: true }, false],
  [{ hasBriefWaits: true, isExempt: false }, true],
])('a simulation with %j waits for the whole bound: %s', ({ hasBriefWaits, isExempt }, isLong) => {
  const plan = { recoveryMs: 15_000, end: { hasBriefWaits } }
  const times = { startMs: 100, timeoutMs: 1000, backoffMs: () => 0 }
  const timeLimits = new TimeLimits({ ...times, plan, isSimulated: true, catchesUpIdle: undefined })
  expect(timeLimits.majorityMs({ isCalm: true } as Majority, { isExempt })).toBe(isLong ? 120_000 : timeLimits.stallMs)
})
