/** Stores that post each message, and get an empty response. Ports of etcd-io/raft are among them. */
import { describe, expect, test } from 'vitest'
import type { AuditSettings } from '../../interfaces/audit-settings.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { Batches } from '../raft/batches.ts'
import { etcdTypes } from '../raft/libraries.ts'
import { Script } from './script.fixture.ts'

type Body = Record<string, unknown>
type Dialect = (message: Body) => unknown

class Posts extends Script {
  receipt: unknown
  status = 200
  readonly #dialect: Dialect
  readonly #batches = new Batches()

  constructor(dialect: Dialect, settings?: AuditSettings) {
    super(false, settings)
    this.#dialect = dialect
  }

  override send(from: string, to: string, body: Body): WireMessage {
    const written = this.#dialect({ from: Number(from[1]), to: Number(to[1]), ...body })
    const request = super.send(from, to, this.#batches.split(written)?.[0] ?? written, { path: '/raft' })
    return { ...request, body, request }
  }

  override deliver(message: WireMessage): WireMessage {
    const { from, request = message, to } = message
    super.deliver(request)
    super.deliver(super.send(to, from, this.receipt, { request, status: this.status }))
    return message
  }

  get broken(): (string | undefined)[] {
    return this.audit.result().broken.map(({ rule }) => rule)
  }

  get notes(): string[] {
    return this.audit.result().switchedOff.map(({ why }) => why)
  }
}

const paper: Dialect = ({ refused, ...body }) => ({ match: refused, ...body })

function etcd({ from, to, term, ...m }: Body): Body {
  const isYes = m.granted ?? m.success
  const topic = m.snapshot ? 'Snap' : (m.entries ?? m.success) === undefined ? 'Vote' : 'App'
  return {
    type: `Msg${topic}${isYes === undefined ? '' : 'Resp'}`,
    from,
    to,
    term,
    logTerm: m.lastLogTerm ?? m.prevLogTerm ?? 0,
    index: m.lastLogIndex ?? m.prevLogIndex ?? m.match ?? m.refused ?? 0,
    entries: m.entries ?? null,
    commit: m.commit ?? 0,
    snapshot: { metadata: m.snapshot ?? { index: 0, term: 0 } },
    reject: isYes === false,
    rejectHint: m.rejectHint ?? 0,
  }
}

const snake = (name: string) => name.replace(/\B[A-Z]/g, '_$&').toUpperCase()
const withoutZeros = (body: Body) => Object.fromEntries(Object.entries(body).filter(([, value]) => value))
const typed = (typeOf: (name: string) => unknown) => (m: Body) => ({ ...etcd(m), type: typeOf(String(etcd(m).type)) })
const numbered = typed((name) => Number(Object.entries(etcdTypes).find(([, each]) => each === name)?.[0]))

const ports: Record<string, Dialect> = {
  'all fields': etcd,
  'omitted zeros': (m) => withoutZeros(etcd(m)),
  'numbered types': numbered,
  'numbered types and omitted zeros': (m) => withoutZeros(numbered(m)),
  capitals: (m) => Object.fromEntries(Object.entries(typed(snake)(m)).map(([key, value]) => [snake(key), value])),
  'numbers in strings': (m) => JSON.parse(JSON.stringify(etcd(m)).replace(/\d+/g, '"$&"')),
  'no prefix': typed((name) => name.slice(3)),
  'the names of raft-rs': typed((name) =>
    name.replace('App', 'Append').replace('Vote', 'RequestVote').replace('Resp', 'Response'),
  ),
  'an envelope': (m) => ({ type: 'raft', message: etcd(m) }),
  batches: (m) => ({ messages: [withoutZeros(numbered(m))] }),
}

const after12 = { term: 1, prev: '12/1', entries: [1], commit: 12 }
const stories: Record<string, (s: Script, isBroken: boolean) => void> = {
  'two-votes'(s, isBroken) {
    s.answer(s.ask('n2', 'n1', 2, '12/1'))
    s.answer(s.ask('n3', 'n1', 2, '12/1'), isBroken)
  },
  'vote-for-stale-log'(s, isBroken) {
    s.answer(s.append('n1', 'n2', after12))
    s.answer(s.ask('n3', 'n2', 2, '12/1'), isBroken)
  },
  'leader-without-majority'(s, isBroken) {
    s.answer(s.ask('n2', 'n3', 2, '12/1'), !isBroken)
    s.append('n2', 'n3', { ...after12, term: 2, entries: [2] })
  },
  'commit-without-majority'(s, isBroken) {
    const request = s.append('n1', 'n2', after12)
    if (!isBroken) s.answer(request)
    s.append('n1', 'n3', { ...after12, commit: 13 })
  },
  'acknowledged-entry-forgotten'(s, isBroken) {
    s.restart('n2')
    s.answer(s.append('n1', 'n2', { ...after12, prev: isBroken ? '12/1' : '13/1' }), false)
  },
}

test.each(Object.entries({ 'the names of the paper': paper, ...ports }))(
  'the audit is full with %s',
  { tags: ['slow'] },
  (_, dialect) => {
    for (const [rule, story] of Object.entries(stories))
      for (const isBroken of [true, false]) {
        const s = new Posts(dialect).begin()
        story(s, isBroken)
        expect([s.broken, s.notes], rule).toEqual([isBroken ? [rule] : [], []])
      }
  },
)

test.each([{}, 'ok', { ok: true }, { success: true }, { received: true }])('%j is only a receipt', (receipt) => {
  for (const dialect of [paper, etcd]) {
    const s = Object.assign(new Posts(dialect), { receipt }).begin()
    stories['commit-without-majority']?.(s, true)
    expect([s.broken, s.notes]).toEqual([['commit-without-majority'], []])
  }
})

test.each([paper, etcd])('receipts without content do not count as unread messages (%#)', (dialect) => {
  const s = Object.assign(new Posts(dialect), { status: 204 }).begin()
  const unread = ({ messages, understood } = s.audit.result()) => messages - understood
  stories['commit-without-majority']?.(s, true)
  expect([unread(), s.broken, s.notes]).toEqual([0, ['commit-without-majority'], []])
  // This response may have had a body that could not be decoded.
  s.status = 200
  s.append('n1', 'n2', after12)
  expect(unread()).toBe(1)
})

test('a refusal without an index proves nothing if it may respond to a duplicate from before the restart', () => {
  const s = new Posts(paper).begin()
  const ahead = s.append('n1', 'n2', { ...after12, prev: '13/1' })
  s.restart('n2')
  s.append('n1', 'n2', after12)
  s.answer(s.deliver(ahead), false)
  expect([s.broken, s.notes]).toEqual([[], ['some refusals did not say which request they mean']])
})

describe('a port of etcd', () => {
  test.each([
    [11, ['acknowledged-entry-forgotten']],
    [0, []],
    [12, []],
  ])('that refuses with the index 12 and the hint %i breaks %j', (rejectHint, rules) => {
    const s = new Posts(etcd).begin()
    s.answer(s.append('n1', 'n2', { ...after12, prev: '13/1' }), false, { refused: 12, rejectHint })
    expect(s.broken).toEqual(rules)
  })

  test.each(Object.entries(ports))('acknowledges a snapshot, with %s', (_, dialect) => {
    const s = new Posts(dialect).begin()
    s.answer(s.append('n1', 'n2', after12))
    s.deliver(s.send('n1', 'n3', { term: 1, snapshot: { index: 13, term: 1 } }))
    s.deliver(s.send('n3', 'n1', { term: 1, success: true, match: 13 }))
    s.answer(s.append('n1', 'n3', { ...after12, prev: '13/1' }))
    expect([s.broken, s.notes]).toEqual([[], []])
    expect(s.audit.result().mapping['snapshot-reply']).toHaveProperty('match')
  })

  test.each(['granted', 'agrees'])('is not accused if it has %s instead of reject, and omits false', (flag) => {
    const s = new Posts((m) => withoutZeros({ ...etcd(m), reject: false, [flag]: m.granted }))
    s.answer(s.ask('n2', 'n1', 1, '0/0'), false)
    stories['two-votes']?.(s.begin(['n3']), false)
    expect(s.broken).toEqual([])
    expect(s.notes).not.toEqual([])
  })

  const names = ['MsgVote', 'MsgVoteResp', 'MsgApp', 'MsgAppResp']

  test.each(['0123', '1234', '3456', '5423', '5612', '5623', '5643', '5678', '5689', '5368', '6534'])(
    'is not accused if its types have the numbers %s',
    (order) => {
      const s = new Posts(typed((name) => Number(order[names.indexOf(name)]))).begin()
      stories['two-votes']?.(s, false)
      expect(s.broken).toEqual([])
      expect(s.notes).not.toEqual([])
    },
  )

  test('with its own numbers needs only their kinds', () => {
    const kinds = { vote: 0, 'vote-reply': 1, append: 2, 'append-reply': 3 }
    const s = new Posts(
      typed((name) => names.indexOf(name)),
      { kinds },
    ).begin()
    stories['two-votes']?.(s, true)
    expect([s.broken, s.notes]).toEqual([['two-votes'], []])
  })

  test('is not accused if it runs two groups', () => {
    const s = new Posts((m) => ({ ...etcd(m), shard: m.shard ?? 1 })).begin()
    s.answer(s.ask('n2', 'n3', 1, '0/0', { shard: 2 }), true, { shard: 2 })
    expect([s.broken, s.notes]).toEqual([[], [expect.stringContaining('several Raft groups')]])
  })
})
