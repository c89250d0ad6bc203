import { expect, test } from 'vitest'
import { parse } from 'yaml'
import type { WireMessage } from '../../interfaces/wire.ts'
import { Script } from './script.fixture.ts'

const entry13 = { term: 1, prev: '12/1', entries: [1], commit: 12 }
const append = { term: 1, prevLogIndex: 12, prevLogTerm: 1, entries: [{ term: 1 }], commit: 12 }
const rulesOf = (s: Script) => s.audit.result().broken.map(({ rule }) => rule)
const tell = (s: Script, body: unknown, more?: Partial<WireMessage>) => s.deliver(s.send('n1', 'n2', body, more))
const acceptsAfter20 = (s: Script) => s.answer(s.append('n1', 'n2', { ...entry13, prev: '20/1' }))

test.each<[string, unknown]>([
  ['a batch', [append, { ...append, prevLogIndex: 19 }]],
  ['a message inside another', { ...append, next: { ...append, prevLogIndex: 19 } }],
  ['JSON in a string', { payload: JSON.stringify(append) }],
  ['packed entries', { ...append, entries: btoa('eight entries') }],
  ['entries by term', { ...append, entries: ['1', '2345678'].map(([...commands]) => ({ term: 1, commands })) }],
  ['a hexadecimal index', { ...append, prevLogIndex: 'c' }],
  ['a transfer of state', { type: 'StateTransfer', term: 1, upTo: 20, data: { k: 1 } }],
  ['a snapshot without a term', { upTo: 20, data: { k: 1 } }],
  ['the number of a chunk', { type: 'SnapshotTransfer', term: 1, chunk: { index: 0 }, upTo: 20 }],
])('%s may have brought any entry, and a note says so', (_, body) => {
  const s = new Script().begin()
  tell(s, body)
  acceptsAfter20(s)
  expect(rulesOf(s)).toEqual([])
  const noted = s.audit.result().switchedOff.flatMap(({ rules, weakened }) => [...rules, ...weakened])
  expect(noted).toContain('accepted-without-previous-entry')
})

test.each<[string, (s: Script) => unknown]>([
  [
    '{ fields: { snapshotIndex: snap_idx, snapshotTerm: snap_term } }',
    (s) => [tell(s, { term: 1, snap_idx: 12, snap_term: 1 }, { path: '/snapshot' }), tell(s, append)],
  ],
  ['{ kinds: { other: "gossip" } }', (s) => tell(s, { type: 'gossip', term: 1 })],
  ['{ kinds: { append: "append" } }', (s) => tell(s, { ...append, type: 'append', load: { cpu: 1 } })],
  ['{ fields: { group: false } }', (s) => s.ask('n1', 'n2', 1, '0/0', { attempt: 2 })],
])('the suggested line %s turns the rules on', (line, habit) => {
  const [guessed, mapped] = [new Script().begin(), new Script(true, parse(line)).begin()]
  for (const s of [guessed, mapped]) {
    habit(s)
    acceptsAfter20(s)
  }
  expect(guessed.audit.result()).toMatchObject({
    broken: [],
    switchedOff: [{ advice: expect.stringContaining(`audit: ${line}`) }],
  })
  expect(mapped.audit.result()).toMatchObject({
    broken: [{ rule: 'accepted-without-previous-entry' }],
    switchedOff: [],
  })
})

test('the advice to list a path says that it must not vary', () => {
  const s = new Script().begin()
  tell(s, { term: 1, blob: { size: 70 } }, { path: '/key/k7' })
  expect(s.audit.result().switchedOff).toMatchObject([
    { advice: expect.stringContaining('Unless their path varies, list them under their kind') },
  ])
})

test('appends that begin with their previous entry accuse no follower', () => {
  const s = new Script()
  s.answer(s.ask('n1', 'n2', 1, '0/0'))
  s.answer(s.append('n1', 'n2', { term: 1, prev: '0/0', entries: [0, 1] }))
  s.answer(s.append('n1', 'n2', { term: 1, prev: '1/1', entries: [1, 1] }))
  expect(rulesOf(s)).toEqual([])
  expect(s.audit.result().switchedOff.map(({ why }) => why)).toContainEqual(expect.stringContaining('previous entry'))
})

test('a note says that some entries had no term', () => {
  const s = new Script().begin()
  tell(s, { ...append, entries: [{ term: 1 }, { command: 'x' }] })
  expect(s.audit.result().switchedOff).toMatchObject([{ why: 'some entries had no term' }])
})

test('a snapshot with an unknown index exempts no later commit', () => {
  const s = new Script().begin()
  s.answer(tell(s, { term: 1, snap_idx: 12 }, { path: '/snapshot' }), true, { granted: undefined, success: true })
  s.append('n1', 'n2', { ...entry13, commit: 60 })
  expect(rulesOf(s)).toEqual(['commit-without-majority'])
})

test.each([
  { type: 2, term: 0, entries: [{ term: 0 }], commit: 0 },
  { ...append, type: 2 },
  { type: 'append', term: 1, prevLogIndex: 0, prevLogTerm: 0, entries: [], success: false },
  { ...append, type: 'append ack' },
])('a follower that sends %j is no second leader', (body) => {
  const s = new Script(true, { kinds: { append: 'append' } }).begin()
  s.send('n2', 'n1', body)
  expect(rulesOf(s)).toEqual([])
})

test.each([
  [0, ['commit-without-majority']],
  [5, []],
])('with a second commit index %i, the audit finds %j', (leaderCommitIndex, rules) => {
  const s = new Script().begin()
  tell(s, { leaderCommitIndex, ...append, commit: 60 })
  expect(rulesOf(s)).toEqual(rules)
})

test.each<[string, number, number, string[]]>([
  ['nextIndex', 14, 15, []],
  ['taken', 1, 1, []],
  ['nextIndex', 14, 17, ['acknowledged-entry-forgotten']],
])('a follower that replies with %s %i and %i has stored only that much', (name, first, second, rules) => {
  const s = new Script().begin()
  s.answer(s.append('n1', 'n2', entry13), true, { [name]: first })
  s.answer(s.append('n1', 'n2', { ...entry13, prev: '13/1', entries: [1, 1, 1] }), true, { [name]: second })
  s.answer(s.append('n1', 'n2', { ...entry13, prev: '15/1' }), false)
  expect(rulesOf(s)).toEqual(rules)
})

test.each([
  [13, []],
  [14, ['commit-without-majority']],
])('a follower of three nodes that received entry 13 begins to lead with the commit index %i', (commit, rules) => {
  const s = new Script().begin()
  s.append('n1', 'n2', entry13)
  s.answer(s.ask('n2', 'n3', 2, '13/1'))
  s.append('n2', 'n3', { term: 2, prev: '13/1', entries: [2], commit })
  expect(rulesOf(s)).toEqual(rules)
})

test('a node in a higher term may refuse with the term of the request', () => {
  const s = new Script().begin()
  s.ask('n3', 'n2', 2, '12/1')
  s.answer(s.append('n1', 'n2', entry13), false)
  expect(rulesOf(s)).toEqual([])
})

test('a candidate whose refusal has all fields is no leader', () => {
  const s = new Script().begin()
  s.ask('n2', 'n3', 2, '12/1')
  s.send('n2', 'n1', { type: 4, term: 2, prevLogIndex: 0, prevLogTerm: 0, entries: [], reject: true })
  expect(rulesOf(s)).toEqual([])
})

test.each([true, false])('a second first election suggests another group only if it gets a vote: %s', (isGranted) => {
  const s = new Script().begin()
  s.answer(s.ask('n2', 'n3', 1, '0/0'), isGranted)
  const switchedOff = isGranted ? [{ why: expect.stringContaining('several Raft groups') }] : []
  expect(s.audit.result()).toMatchObject({ broken: [], switchedOff })
})

test.each([
  ['14/2', []],
  ['14/1', ['leader-contradicts-itself']],
])('falling terms in an append, followed by an append after entry %s, break %j', (prev, rules) => {
  const s = new Script().begin()
  s.append('n1', 'n2', { ...entry13, entries: [2, 1] })
  s.append('n1', 'n2', { ...entry13, prev, entries: [2] })
  expect(rulesOf(s)).toEqual(rules)
})

test('a vote that is broadcast is no second vote', () => {
  const s = new Script(false).begin()
  s.send('n2', 'n3', { term: 1, granted: true, for: 'n1' })
  for (const node of ['n2', 'n3']) s.answer(s.ask(node, 'n1', 2, '12/1'), true, { for: 'n2' })
  expect(rulesOf(s)).toEqual([])
})

test('a term that is a part of the id of its leader may have several leaders', () => {
  const s = new Script(true, { fields: { term: 'leader_id.term' } })
  for (const node of ['n1', 'n2']) s.send(node, 'n3', { ...append, term: undefined, leader_id: { term: 1, node } })
  expect(rulesOf(s)).toEqual([])
})

test('a violation quotes the entry that differs', () => {
  const s = new Script(true, { fields: { prevIndex: 'prevLogIndex' } }).begin()
  s.append('n1', 'n2', { ...entry13, entries: [1, 1, 1, 2, 2, 2] })
  s.append('n1', 'n3', { ...entry13, prev: '16/1' })
  const [broken] = s.audit.result().broken
  expect(broken?.lines?.[0]?.text).toContain('["… 3 more",{"term":2},"… 2 more"]')
})

test('a tally does not claim a number of voters that was not seen', () => {
  const s = new Script()
  s.reply(s.ask('n1', 'n2', 1, '0/0'))
  s.ask('n1', 'n3', 1, '0/0')
  s.append('n1', 'n2', { term: 1, prev: '0/0' })
  expect(s.audit.result().broken[0]?.sentence).toContain('with only its own vote; it needed at least 2')
})

test.each([
  ['pre-vote-reply', false],
  ['reply', true],
])(
  'a vote without a known request follows a paired %s, which may fail an assumption: %s',
  (type, hasFailedAssumption) => {
    const s = new Script().begin()
    s.answer(s.ask('n2', 'n3', 2, '12/1', { type: 'pre-vote' }), true, { type })
    s.ask('n2', 'n3', 2, '12/1', { type: 'vote' })
    s.deliver(s.send('n3', 'n2', { type: 'vote-reply', term: 2, granted: true }))
    expect(JSON.stringify(s.audit.result().switchedOff).includes('look alike')).toBe(hasFailedAssumption)
  },
)
