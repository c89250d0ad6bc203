import { expect, test } from 'vitest'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { describeEvent } from './describe-event.ts'

const [timeUs, node, link] = [0, 'n1', { from: 'n1', to: 'n2' }]

test.each<[string, SystemEvent]>([
  ['leader', { timeUs, node, type: 'trace', event: { type: 'role', role: 'leader', term: 0 } }],
  ['leader of term 2', { timeUs, node, type: 'trace', event: { type: 'role', role: 'leader', term: 2 } }],
  ['link to n2 healed', { timeUs, link, type: 'link-healed', held: 15, destroyed: 0 }],
  ['down (power cut)', { timeUs, node, type: 'node-dead', wanted: true, how: 'power cut', lostBytes: 0 }],
  ['disk healed, 1 call failed', { timeUs, node, type: 'disk-healed', slowed: 0, failed: 1 }],
  [
    'link to n2 back to normal, 3 messages dropped, 2 messages delayed',
    { timeUs, link, type: 'link-weather', dropped: 3, duplicated: 0, delayed: 2 },
  ],
  [
    'link to n2 back to normal, 900 bytes delayed',
    { timeUs, link, type: 'link-weather', dropped: 0, duplicated: 0, delayed: 900, resets: 0 },
  ],
])('an event is described without terms and counts of zero: %s', (text, event) => {
  expect(describeEvent(event)).toBe(text)
})
