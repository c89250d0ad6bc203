import { expect, test } from 'vitest'
import type { RaftMapping } from '../../interfaces/audit-settings.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { describeRaft, raftText } from './describe.ts'
import { termOf } from './positions.ts'
import { RaftReader } from './reader.ts'

function wire(body: unknown, more: Partial<WireMessage> = {}): WireMessage {
  return { id: 0, from: 'n1', to: 'n2', sentUs: 0, openedUs: 0, body, ...more }
}

function described(message: WireMessage, reader = new RaftReader()): string {
  const read = reader.read(message)
  const { term = '?', raft } = describeRaft(read) ?? {}
  const text = raft && raftText(raft)
  return text === undefined ? (read.isOpaque ? 'opaque' : 'other') : `${term}: ${text}`
}

const append = { term: 3, prevLogIndex: 11, prevLogTerm: 2, entries: [{ term: 3 }], leaderCommit: 10 }
const vote = { term: 3, lastLogIndex: 11, lastLogTerm: 2 }
const allFields = { ...append, ...vote, entries: null, success: false, voteGranted: false }

test.each<[string, unknown]>([
  ['the names of the paper', append],
  ['snake case', { term: 3, prev_log_index: 11, prev_log_term: 2, entries: [{ term: 3 }], leader_commit: 10 }],
  ['numbers as strings', { Term: '3', PrevLogIndex: '11', PrevLogTerm: '2', Entries: [{}], LeaderCommit: '10' }],
  ['nested positions', { prev: { index: 11, term: 2 }, term: 3, entries: [{ term: 3 }], commit: 10 }],
  ['JSON-RPC', { jsonrpc: '2.0', id: 7, method: 'Raft.AppendEntries', params: [append] }],
  ['a tagged enum', { AppendEntries: append }],
  ['an event', ['appendEntries', append]],
  ['lengths', { type: 'LogRequest', term: 3, prefixLen: 11, prefixTerm: 2, suffix: [{}], leaderCommit: 10 }],
  ['a single entry', { ...append, entries: undefined, entry: { term: 1 } }],
  ['all fields in each message', { ...allFields, type: 'AppendEntries', entries: [{}] }],
])('an append is understood with %s', (_, body) => {
  expect(described(wire(body))).toBe('3: append 12 prev 11/2 commit 10')
})

test.each<[unknown, string | undefined, string]>([
  [vote, undefined, '3: vote for me? last 11/2'],
  [{ ...vote, preVote: true }, '/vote', '3: pre-vote for me? last 11/2'],
  [vote, '/raft.Raft/RequestPreVote', '3: pre-vote for me? last 11/2'],
  [{ ...vote, type: 'RequestVote' }, '/pre_vote', '3: pre-vote for me? last 11/2'],
  [{ term: 1 }, '/requestVote', '1: vote for me?'],
  [{ ...allFields, type: 'RequestVote' }, undefined, '3: vote for me? last 11/2'],
  [{ ...allFields, type: 'RequestVoteReply' }, undefined, '3: vote refused'],
  [{ ...allFields, type: 'Vote' }, undefined, 'opaque'],
  [{ ...allFields, type: 2 }, undefined, 'opaque'],
  [{ term: 3, success: true }, undefined, 'opaque'],
  [{ type: 'append_ack', ok: false, conflict: { index: 4, term: 1 } }, undefined, '?: append refused'],
  [{ term: 3, leaderId: 'a' }, '/heartbeat', '3: heartbeat'],
  [{ term: 3, lastIncludedIndex: 9, lastIncludedTerm: 2, data: { term: 8 } }, '/raft', '3: snapshot up to 9/2'],
  [undefined, '/snapshot', 'opaque'],
  [{ type: 'timeout-now', term: 3 }, undefined, 'other'],
  [{ value: 'a' }, '/kv/x/append', 'other'],
])('%j at %s is "%s"', (body, path, expected) => {
  expect(described(wire(body, path === undefined ? {} : { path }))).toBe(expected)
})

test.each<[string, unknown[], string[]]>([
  ['a vote needs no term', [{ voteGranted: true }], ['granted']],
  [
    'a missing flag is false once another was true',
    [{ term: 3 }, { term: 3, ok: true }, { term: 3 }],
    ['reply', 'granted', 'refused'],
  ],
  ['a bare ok may be a receipt', [{ ok: true }, { ok: false }, { ok: true }], ['reply', 'refused', 'granted']],
  ['the flag of an envelope is no vote', [{ ok: true, result: { term: 3, agrees: false } }], ['reply']],
  [
    'another field may be the answer',
    [
      { ok: true, term: 3, agree: false },
      { ok: true, term: 3, vote: 'denied' },
      { ok: true, term: 3, rejected: true },
    ],
    ['reply', 'reply', 'reply'],
  ],
  ['the inner flag counts', [{ success: true, data: { term: 3, success: false } }], ['refused']],
])('responses: %s', (_, bodies, expected) => {
  const reader = new RaftReader()
  const texts = bodies.map((body) => described(wire(body, { request: wire(vote), status: 200 }), reader))
  expect(texts).toEqual(expected.map((answer) => `3: vote ${answer}`))
})

const snapshot = { term: 3, lastIncludedIndex: 9, lastIncludedTerm: 2 }
const bare = { term: 3, success: true, conflictIndex: 0, conflictTerm: 0 }
const back = { from: 'n2', to: 'n1' }

test('a bare reply responds to the only request of its connection, in the term of that request', () => {
  const reader = new RaftReader()
  for (const [openedUs, body] of [vote, append, snapshot].entries()) reader.read(wire(body, { openedUs }))
  const replies = [1, 2, 0, 1].map((openedUs) => reader.read(wire({ ...bare, term: 2 }, { ...back, openedUs })))
  expect(replies.map(({ kind }) => kind)).toEqual(['append-reply', 'snapshot-reply', 'vote-reply', 'other'])
  expect(replies.map(termOf)).toEqual([3, 3, 3, 2])
})

test.each<[string, unknown, unknown[], string]>([
  ['votes have their own flag', { granted: true }, [append], '3: append ok'],
  ['votes have both flags', { granted: true, success: true }, [append], 'opaque'],
  ['votes have the same flag', { success: true }, [append], 'opaque'],
  ['a snapshot was sent', { granted: true }, [append, snapshot], 'opaque'],
  ['a write was forwarded', { granted: true }, [append, { key: 'a' }], 'opaque'],
  ['no append was sent', { granted: true }, [], 'opaque'],
])('a bare reply on a lasting connection, if %s', (_, answer, bodies, expected) => {
  const reader = new RaftReader()
  const greeting = wire(vote)
  reader.read(greeting)
  reader.read(wire({ term: 3, ...Object(answer) }, back))
  for (const body of [vote, ...bodies]) reader.read(wire(body, { greeting }))
  expect(described(wire(bare, back), reader)).toBe(expected)
})

test('a flag that the definition names is trusted at once', () => {
  const reader = new RaftReader({ fields: { success: 'success' } })
  expect(described(wire({ success: true }, { request: wire(append), status: 200 }), reader)).toBe('3: append ok')
})

test('if replies are requests of their own, a response is only a receipt', () => {
  const reader = new RaftReader()
  reader.read(wire({ term: 3, granted: true }, { path: '/raft' }))
  expect(described(wire({ ok: true }, { request: wire(vote), status: 200 }), reader)).toBe('other')
})

test('a definition corrects the guess, and the summary shows the fields', () => {
  const mapping: RaftMapping = {
    fields: { term: 'epoch', lastIndex: 'tip.n' },
    kinds: { 'pre-vote': 4, other: '/gossip' },
  }
  const reader = new RaftReader(mapping)
  expect(described(wire({ type: 4, epoch: 3, tip: { n: 11 }, lastTerm: 2 }), reader)).toBe(
    '3: pre-vote for me? last 11/2',
  )
  expect(described(wire(vote, { path: '/gossip?from=a' }), reader)).toBe('other')
  expect(reader.summary()).toMatchObject([
    { kind: 'pre-vote', count: 1, fields: { type: 'type', term: 'epoch', lastIndex: 'tip.n', lastTerm: 'lastTerm' } },
    { kind: 'other', count: 1, fields: {} },
  ])
})
