import { expect, test } from 'vitest'
import { Scheduler } from '../runtimes/sim/scheduler.ts'
import { setDeadline } from './clock.ts'

/** When a limit of one second expires, in ms, if a timer set at `atMs` runs `lateMs(atMs)` late. */
function expiry(lateMs: (atMs: number) => number): number {
  const scheduler = new Scheduler()
  const nowMs = () => scheduler.monotonicUs() / 1000
  const after = (us: number, run: () => void) => scheduler.after(us + lateMs(nowMs()) * 1000, run)
  let expiredMs = Number.NaN
  setDeadline({ monotonicUs: () => scheduler.monotonicUs(), wallUs: () => 0, after }, 1_000_000, () => {
    expiredMs = nowMs()
  })
  scheduler.runUntil(1e9)
  return expiredMs
}

test.each<[string, number, (atMs: number) => number]>([
  ['on time', 1_000, () => 0],
  ['always 50 ms late', 1_500, () => 50],
  ['late once, by a minute', 61_000, (atMs) => (atMs === 300 ? 60_000 : 0)],
])('in a process that runs %s, a limit of one second expires after %d ms', (_title, endMs, lateMs) => {
  expect(expiry(lateMs)).toBe(endMs)
})

test('a cancelled limit never expires, even if it is cancelled in its last step', () => {
  const scheduler = new Scheduler()
  let isExpired = false
  const cancel = setDeadline(scheduler, 1_000_000, () => {
    isExpired = true
  })
  scheduler.runUntil(950_000)
  cancel()
  scheduler.runUntil(5_000_000)
  expect(isExpired).toBe(false)
})
