import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { knowsVoters, settledVotersOf } from './settled-voters.ts'

const member = (state: string, timeUs: number) => ({ type: 'member', node: 'n3', state, why: '', timeUs })
const death = (node: string, timeUs: number) => ({ type: 'node-dead', node, timeUs })
const election = { type: 'trace', node: 'n3', timeUs: 4, event: { type: 'role', role: 'leader', term: 2 } }
const promotion = [member('joining', 1), member('learner', 2), member('member', 3)]
const write = { fromUs: 5, toUs: 6 }

test.each([
  ['after a promotion and a write', promotion, write, true],
  ['not if the write was sent before the promotion', promotion, { fromUs: 2, toUs: 6 }, false],
  ['not if the write succeeded only later', promotion, { fromUs: 5, toUs: 11 }, false],
  ['not if one of its nodes has restarted since', [...promotion, death('n2', 7)], write, false],
  ['although an absent node has died', [...promotion, death('n1', 7)], write, true],
  ['not if the next change begins during the wait', [...promotion, member('leaving', 15)], write, false],
  ['not while a removed node runs', [member('leaving', 1), member('removed', 2)], write, false],
  ['not if the new member may be a learner', [member('joining', 1), member('member', 2)], write, false],
  ['once that member has led', [member('joining', 1), member('member', 2), election], write, true],
])('a majority knows the voters %s', (_name, given, written, expected) => {
  const events = given as SystemEvent[]
  const settled = settledVotersOf(events, [written], ['n1', 'n2', 'n3'])
  expect(knowsVoters({ nodes: ['n2', 'n3'], fromUs: 10, toUs: 20 }, { events, settled })).toBe(expected)
})
