import { expect, test } from 'vitest'
import type { EventWithoutTime } from '../../../interfaces/events.ts'
import { Scheduler } from '../../sim/scheduler.ts'
import { Calm } from './calm.ts'

const [node, link] = ['n1', { from: 'n1', to: 'n2' }]
const death = { type: 'node-dead', node, wanted: true, how: '' } as const
const ready = { type: 'node-ready', node } as const
const pause = { type: 'node-paused', node } as const
const cut = { type: 'link-cut', link } as const

/** Whether the cluster is calm so long after these events and acknowledged writes. */
function isCalm(steps: readonly (EventWithoutTime | 'write')[], afterMs = 800): boolean {
  const clock = new Scheduler()
  const calm = new Calm(clock)
  for (const step of steps)
    if (step === 'write') calm.onAcknowledgedWrite()
    else calm.observe({ ...step, timeUs: 0 })
  clock.runUntil(afterMs * 1000)
  return calm.isReached
}

test.each<[string, EventWithoutTime, EventWithoutTime]>([
  ['a death', death, ready],
  ['the death of a removed member', death, { type: 'member', node, state: 'removed', why: '' }],
  ['a pause', pause, { type: 'node-resumed', node }],
  ['a cut', cut, { type: 'link-healed', link, held: 0, destroyed: 0 }],
  ['a disk fault', { type: 'disk-broken', node, how: 'slow' }, { type: 'disk-healed', node, slowed: 0, failed: 0 }],
  ['a clock fault', { type: 'clock-set', node, offsetUs: 1, ratePpm: 0 }, { type: 'clock-reset', node, jumpedUs: 1 }],
])('after %s, only a write that follows its end makes the cluster calm', (_what, begin, end) => {
  expect(isCalm(['write', begin, 'write'])).toBe(false)
  expect(isCalm([begin, 'write', end])).toBe(false)
  expect(isCalm([begin, end, 'write'])).toBe(true)
})

test('the end of one fault does not end another', () => {
  expect(isCalm([death, cut, ready, 'write'])).toBe(false)
})

test('the cluster must have served for a while', () => {
  expect([isCalm(['write'], 799), isCalm(['write'], 800)]).toEqual([false, true])
})
