import { describe, expect, test } from 'vitest'
import { Script } from './script.fixture.ts'

const afterSnapshot = { term: 2, prev: '14/2', entries: [2], commit: 14 }

/** n2 leads term 2 and has committed 14 entries. n1 has an entry 13 of term 1. */
function begin(isPaired = true): Script {
  const s = new Script(isPaired).begin()
  s.send('n1', 'n2', { term: 1, prevLogIndex: 12, prevLogTerm: 1, entries: [{ term: 1 }], commit: 12 })
  s.answer(s.ask('n2', 'n3', 2, '12/1'))
  s.answer(s.append('n2', 'n3', { term: 2, prev: '12/1', entries: [2, 2], commit: 12 }))
  return s
}

function snapshot(s: Script, to: string, { isPaired = true, chunk = {}, reply = {} } = {}): void {
  const request = s.deliver(s.send('n2', to, { term: 2, lastIncludedIndex: 14, lastIncludedTerm: 2, ...chunk }))
  const body = { type: 'InstallSnapshotReply', term: 2, ...reply }
  s.deliver(s.send(to, 'n2', body, isPaired ? { request, status: 200 } : {}))
}

interface Variant {
  readonly chunk?: object
  readonly reply?: object
  readonly pauseUs?: number
  readonly isOnlySnapshot?: boolean
  readonly before?: (s: Script) => void
  readonly after?: (s: Script) => void
}

describe.each([true, false])('refusals after a snapshot, with paired replies: %s', (isPaired) => {
  function found({ after, before, isOnlySnapshot, pauseUs = 200_000, ...shape }: Variant): (string | undefined)[] {
    const s = begin(isPaired)
    if (!isOnlySnapshot) snapshot(s, 'n3', { isPaired })
    s.answer(s.append('n2', 'n3', afterSnapshot))
    snapshot(s, 'n1', { isPaired, ...shape })
    before?.(s)
    for (let refusals = 0; refusals < 5; refusals++, s.nowUs += pauseUs)
      s.answer(s.append('n2', 'n1', afterSnapshot), false)
    after?.(s)
    const { broken, readings } = s.audit.result()
    return [...broken.map(({ rule }) => rule), ...readings.map(({ name }) => name)]
  }
  const [rule, hint] = [['acknowledged-snapshot-refused'], ['refused-after-snapshot']]

  test.each<[string, Variant, string[]]>([
    ['a whole snapshot', {}, rule],
    ['the last chunk', { chunk: { offset: 2, done: true }, reply: { success: true } }, rule],
    ['the only chunk', { chunk: { offset: 0, done: true } }, rule],
    ['a reply that cannot report a missed chunk', { chunk: { offset: 2, done: true } }, hint],
    ['an earlier chunk', { chunk: { offset: 1, done: false } }, []],
    ['a chunk without a flag', { chunk: { offset: 1 } }, []],
    ['a refused snapshot', { reply: { success: false } }, []],
    ['a restart', { before: (s) => s.restart('n1') }, []],
    ['a short time', { pauseUs: 10_000 }, hint],
    ['a slow disk', { before: (s) => s.event({ type: 'disk-broken', node: 'n1', how: 'slow' }) }, hint],
    ['a store of unknown habits', { isOnlySnapshot: true }, hint],
    ['an installation in the background', { after: (s) => s.answer(s.append('n2', 'n1', afterSnapshot)) }, hint],
  ])('%s', (_name, variant, expected) => {
    expect(found(variant)).toEqual(expected)
  })
})

test.each<[string, Variant & { last?: string }, string[]]>([
  ['ends in an older term', {}, ['acknowledged-entry-forgotten']],
  ['ends at the snapshot', { last: '14/2' }, []],
  ['may have lost it in a restart', { before: (s) => s.restart('n1') }, []],
  ['may still be installing it', { pauseUs: 10_000 }, []],
  ['may have missed a chunk', { chunk: { offset: 2, done: true } }, []],
  ['is the only one with a snapshot', { isOnlySnapshot: true }, []],
])('a candidate whose log, after a snapshot, %s', (_name, variant, expected) => {
  const { before, isOnlySnapshot, last = '13/1', pauseUs = 600_000, ...shape } = variant
  const s = begin()
  if (!isOnlySnapshot) snapshot(s, 'n3')
  s.answer(s.append('n2', 'n3', afterSnapshot))
  snapshot(s, 'n1', shape)
  before?.(s)
  s.nowUs += pauseUs
  s.ask('n1', 'n3', 3, last)
  s.answer(s.ask('n2', 'n3', 4, '15/2'))
  s.answer(s.append('n2', 'n1', { ...afterSnapshot, term: 4 }))
  expect(s.audit.result().broken.map(({ rule }) => rule)).toEqual(expected)
})

const refuse = (s: Script) => s.answer(s.append('n2', 'n1', afterSnapshot), false)

test.each<[string, (s: Script) => unknown, object, string[]]>([
  ['is below that of an earlier reply', refuse, { term: 1 }, ['term-went-back']],
  ['may be the term before the request', () => {}, { term: 1 }, []],
  ['may have been lost in a restart', (s) => [refuse(s), s.restart('n1')], { term: 1 }, []],
  ['is not set', refuse, { term: 0 }, []],
  ['may belong to the snapshot', refuse, { term: undefined, meta: { index: 14, term: 1 } }, []],
])('the term in the reply to a snapshot %s', (_name, before, reply, expected) => {
  const s = begin()
  before(s)
  snapshot(s, 'n1', { reply })
  expect(s.audit.result().broken.map(({ rule }) => rule)).toEqual(expected)
})

test('each hard case is counted once', () => {
  const s = begin()
  expect(Object.values(s.audit.result().reached ?? {})).toEqual([0, 0, 0, 0])
  for (const voter of ['n2', 'n3']) s.ask('n1', voter, 2, '13/1')
  snapshot(s, 'n1')
  const late = s.reply(s.append('n2', 'n1', afterSnapshot))
  s.ask('n2', 'n3', 3, '15/2')
  s.deliver(late)
  expect(Object.values(s.audit.result().reached ?? {})).toEqual([1, 1, 1, 1])
})

test('snapshots and vote requests may name their last entry alike', () => {
  const s = new Script(true, { fields: { snapshotIndex: 'LastLogIndex', snapshotTerm: 'LastLogTerm' } })
  const read = (type: string) =>
    s.audit.reader.read(s.send('n1', 'n2', { type, Term: 3, LastLogIndex: 9, LastLogTerm: 2 }))
  expect(read('RequestVote')).toMatchObject({ kind: 'vote', fields: { lastIndex: 9, lastTerm: 2 } })
  expect(read('InstallSnapshot')).toMatchObject({ kind: 'snapshot', fields: { snapshotIndex: 9, snapshotTerm: 2 } })
})
