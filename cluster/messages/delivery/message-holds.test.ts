import { expect, test } from 'vitest'
import { peerLinks } from '../../interfaces/controls.ts'
import { type Hold, heldMessages } from '../../interfaces/hold.ts'
import { HeldQueue, MessageHolds } from './message-holds.ts'

const position = { term: 2, lastLogIndex: 1, lastLogTerm: 1 }
const append = { type: 'append', term: 2, prevLogIndex: 1, prevLogTerm: 1, entries: [], leaderCommit: 1 }
const snapshot = { type: 'snapshot', term: 2, lastIncludedIndex: 9, lastIncludedTerm: 1 }

/** The sender, the body, and the holds that catch it. */
const conversation = [
  ['n1', { type: 'pre-vote', ...position }, 'candidacy pre-vote'],
  ['n1', { type: 'vote', ...position }, 'candidacy vote'],
  ['n2', { type: 'vote-reply', term: 2, voteGranted: false }, ''],
  ['n2', { type: 'vote-reply', term: 2, voteGranted: true }, 'voted'],
  ['n1', append, ''],
  ['n2', { type: 'append-reply', term: 2, success: true }, 'ack'],
  ['n1', { ...append, entries: [{ term: 2 }] }, 'entries'],
  ['n2', { type: 'append-reply', term: 2, success: false }, ''],
  ['n2', { type: 'append-reply', term: 2, success: true }, 'ack stored'],
  ['n1', { ...append, leaderCommit: 2 }, 'commit'],
  ['n1', { ...snapshot, done: false }, ''],
  ['n2', { type: 'snapshot-reply', term: 2, success: true }, ''],
  ['n1', { ...snapshot, done: true }, 'snapshot'],
  ['n2', { type: 'snapshot-reply', term: 2, success: true }, 'installed'],
  ['n1', { key: 'k', value: 1 }, ''],
  // A store in the style of etcd sends its commit index in heartbeats, and acknowledges a snapshot like an append.
  ['n1', { type: 'heartbeat', term: 2, commit: 3 }, 'commit'],
  ['n1', { ...snapshot, lastIncludedIndex: 20 }, 'snapshot'],
  ['n2', { type: 'append-reply', term: 2, success: true, matchIndex: 10 }, 'ack stored'],
  ['n2', { type: 'append-reply', term: 2, success: true, matchIndex: 20 }, 'ack stored installed'],
  ['n2', { type: 'append-reply', term: 2, success: true, matchIndex: 21 }, 'ack stored'],
] as const

/** Returns the positions of the held messages. */
function heldBy(hold: Hold, links = peerLinks(['n1', 'n2'])): number[] {
  const holds = new MessageHolds({}, () => undefined)
  holds.begin(1, links, hold)
  return conversation.flatMap(([from, body], id) => {
    const link = { from, to: from === 'n1' ? 'n2' : 'n1' }
    holds.sent({ ...link, id, sentUs: 0, openedUs: 0, body })
    return holds.take(link) ? id : []
  })
}

test.each(Object.keys(heldMessages) as Hold['message'][])('hold:%s catches its messages and no others', (message) => {
  const expected = conversation.flatMap(([, , names], at) => (['any', ...names.split(' ')].includes(message) ? at : []))
  expect(heldBy({ message, extent: 'each' })).toEqual(expected)
})

test('a hold catches only the first message, or everything after it in both directions', () => {
  const links = [{ from: 'n1', to: 'n2' }]
  expect(heldBy({ message: 'candidacy', extent: 'first' }, links)).toEqual([0])
  expect(heldBy({ message: 'snapshot', extent: 'onward' }, links)).toEqual([12, 13, 14, 15, 16, 17, 18, 19])
  expect(heldBy({ message: 'installed', extent: 'onward' }, links)).toEqual([])
})

test('a released message still waits behind an earlier one of its connection', () => {
  const queue = new HeldQueue()
  const passed: string[] = []
  const releases: (() => void)[] = []
  for (const name of 'ab') queue.add(() => passed.push(name), { resets: false, onRelease: (run) => releases.push(run) })
  queue.add(() => passed.push('c'))
  releases[1]?.()
  expect(passed).toEqual([])
  releases[0]?.()
  expect(passed).toEqual(['a', 'b', 'c'])
})
