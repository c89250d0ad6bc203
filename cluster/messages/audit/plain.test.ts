/** Messages as small stores write them, and the envelopes around them. */
import { describe, expect, test } from 'vitest'
import { messageRules } from '../../interfaces/audit-settings.ts'
import type { WireMessage } from '../../interfaces/wire.ts'
import { decodingTap } from '../decode/tap.ts'
import { Script } from './script.fixture.ts'

const rulesOf = (s: Script) => s.audit.result().broken.map(({ rule }) => rule)
const offIn = (s: Script) => s.audit.result().switchedOff.flatMap(({ rules }) => rules)
const ofLogs = messageRules.slice(5)

describe.each<[string | undefined, (term: number, id: string) => object, (term: number, yes: boolean) => unknown]>([
  ['/raft/vote', (term, candidateId) => ({ term, candidateId }), (_, voteGranted) => ({ voteGranted })],
  ['/vote', (term, from) => ({ term, from }), (term, granted) => ({ term, granted })],
  ['/election', (term) => ({ term }), (_, success) => ({ success })],
  ['/vote', (term, id) => ({ term, id }), (_, yes) => yes],
  ['/rpc', (term, id) => ({ term, candidate_id: id }), (_, yes) => ({ vote_granted: yes })],
  ['/vote', (term, id) => ({ term, id, logLength: 0 }), (_, granted) => ({ granted })],
  [
    undefined,
    (term, candidate) => ({ type: 'vote', term, candidate }),
    (term, granted) => ({ type: 'vote', term, granted }),
  ],
  [undefined, (term, candidateId) => ({ term, candidateId }), (term, voteGranted) => ({ term, voteGranted })],
])('a plain vote at %s, case %#', (path, ask, answer) => {
  function scripted(votesTwice: boolean): Script {
    const s = new Script()
    const vote = (from: string, to: string, term: number, yes: boolean): void => {
      const request = s.deliver(s.send(from, to, ask(term, from), path ? { path } : {}))
      s.deliver(s.send(to, from, answer(term, yes), path ? { request, status: 200 } : {}))
    }
    vote('n1', 'n2', 1, false)
    vote('n2', 'n1', 1, false)
    vote('n1', 'n3', 2, true)
    vote('n2', 'n3', 2, votesTwice)
    return s
  }

  test('is read, and the rules about logs are reported as not checked', () => {
    const s = scripted(false)
    expect(s.audit.result()).toMatchObject({ broken: [], messages: 8, understood: 8 })
    expect(offIn(s)).toEqual(expect.arrayContaining(ofLogs))
    expect(offIn(s)).not.toContain('two-votes')
  })

  test('shows a node that votes twice', () => expect(rulesOf(scripted(true))).toEqual(['two-votes']))
})

test.each([
  ['/append', []],
  ['/sync', []],
  ['/heartbeat', [{ command: 'x' }]],
])('an append at %s without a position shows two leaders, and nothing about logs', (path, entries) => {
  for (const term of [1, 2]) {
    const s = new Script()
    const lead = (leaderId: string, term: number): void => {
      s.answer(s.ask(leaderId, 'n3', term, '0/0'), leaderId === 'n1' || term === 2)
      const request = s.deliver(s.send(leaderId, 'n3', { term, leaderId, entries }, { path }))
      s.deliver(s.send('n3', leaderId, { success: true }, { request, status: 200 }))
    }
    lead('n1', 1)
    s.ask('n2', 'n1', term, '0/0')
    lead('n2', term)
    expect(rulesOf(s).includes('two-leaders')).toBe(term === 1)
    if (term === 2) expect(rulesOf(s)).toEqual([])
    expect(offIn(s)).toEqual(expect.arrayContaining(ofLogs))
  }
})

test('a vote with neither a term nor a request is not checked', () => {
  const s = new Script()
  for (const node of ['n1', 'n2']) {
    s.deliver(s.send(node, 'n3', { type: 'requestVote', term: 1 }))
    s.deliver(s.send('n3', node, { type: 'voteResponse', granted: true }))
  }
  expect([rulesOf(s), offIn(s)]).toEqual([[], expect.arrayContaining(['two-votes'])])
})

test('a refusal that is only a term is not taken for a request', () => {
  const s = new Script()
  s.deliver(s.send('n1', 'n2', { type: 'vote', term: 1, lastLogTerm: 0 }))
  expect(s.audit.reader.read(s.send('n2', 'n1', { type: 'vote', term: 1 })).kind).toBe('other')
})

test('a reply whose id names no request is not offered as a message of another protocol', () => {
  const s = new Script().begin()
  s.send('n2', 'n1', { jsonrpc: '2.0', id: 1, result: { term: 1, success: true } })
  expect(s.audit.result().switchedOff).toMatchObject([{ advice: expect.stringContaining('its own id') }])
})

type Envelope = (id: unknown, method: string, params: object, result: object) => [request: object, reply: object]

const envelopes: Readonly<Record<string, Envelope>> = {
  'JSON-RPC 1.0': (id, method, params, result) => [
    { method, params: [params], id },
    { id, result, error: null },
  ],
  'JSON-RPC 2.0': (id, method, params, result) => [
    { jsonrpc: '2.0', id, method, params },
    { jsonrpc: '2.0', id, result },
  ],
  requestId: (requestId, type, data, result) => [
    { requestId, type, data },
    { in_reply_to: requestId, result },
  ],
}
const ids: Readonly<Record<string, (count: number) => unknown>> = {
  counted: (count) => 500 + count,
  alternating: (count) => count % 2,
  constant: () => 1,
  random: (count) => `r${(count * 7919) % 101}x`,
}

describe.each(Object.keys(envelopes).flatMap((envelope) => ['HTTP', 'TCP'].map((over) => [envelope, over])))(
  '%s over %s',
  (envelope, over) => {
    test.each(Object.keys(ids))('%s ids switch no rule off', (id) => {
      for (const votesTwice of [false, true]) {
        const s = new Script()
        const tap = decodingTap(s.audit)
        let count = 0
        const call = (from: string, to: string, method: string, params: object, result: object): void => {
          const connection = tap.open(from, to, ++s.nowUs)
          for (const [at, body] of envelopes[envelope]!(ids[id]!(count++), method, params, result).entries()) {
            const json = JSON.stringify(body)
            const head = `${at ? 'HTTP/1.1 200 OK' : 'POST /rpc HTTP/1.1'}\r\nX-Request-Id: ${count % 3}\r\nContent-Length: ${json.length}`
            const bytes = Buffer.from(over === 'TCP' ? `${json}\n` : `${head}\r\n\r\n${json}`)
            connection.sent(at ? to : from, bytes, ++s.nowUs)
            connection.delivered(at ? to : from, bytes.length, ++s.nowUs)
          }
        }
        const vote = (from: string, to: string, VoteGranted: boolean): void =>
          call(from, to, 'Raft.Vote', { Term: 1, CandidateID: from }, { VoteGranted })
        vote('n1', 'n2', true)
        vote('n3', 'n2', votesTwice)
        // After a gap, the lack of an election no longer shows that a value names no group.
        s.audit.gap({ from: 'n1', to: 'n3', timeUs: 1e9, why: 'not-captured' })
        for (let index = 0; index < 4; index++) {
          const append = { Term: 1, PrevLogIndex: index, PrevLogTerm: Math.min(index, 1), LeaderCommit: index }
          call('n1', 'n2', 'Raft.Append', { ...append, Entries: [{ Term: 1 }] }, { Term: 1, Success: true })
        }
        const off = s.audit.result().switchedOff.flatMap(({ fromUs, rules }) => (fromUs ? [] : rules))
        expect([rulesOf(s), off]).toEqual([votesTwice ? ['two-votes'] : [], ['vote-for-stale-log', 'invented-entry']])
      }
    })
  },
)

describe('two majorities', () => {
  const ask = (s: Script, from: string, term: number, more: Partial<WireMessage> = {}): WireMessage =>
    s.deliver(s.send(from, 'n2', { term, lastLogIndex: 0, lastLogTerm: 0 }, more))
  const hasFailedAssumption = (s: Script, term: number): boolean => {
    s.append('n1', 'n2', { term, prev: '0/0', entries: [term] })
    return s.audit.result().switchedOff.some(({ why }) => why.includes('pre-votes'))
  }

  test.each<[string, number, (s: Script) => unknown]>([
    [
      'the requests of two terms arrive together',
      2,
      (s) => [ask(s, 'n1', 1), ask(s, 'n1', 2)].map((each) => s.answer(each)),
    ],
    [
      'a cut link held the second request',
      2,
      (s) => [s.answer(ask(s, 'n1', 1)), s.answer(ask(s, 'n1', 2, { delayedSinceUs: 1 }))],
    ],
    ['a repeated request is seen after the vote', 1, (s) => [s.answer(ask(s, 'n1', 1)), ask(s, 'n1', 1)]],
    [
      'the candidate times out before it reads the votes of a term that it began',
      3,
      (s) => [s.answer(ask(s, 'n1', 1), false), s.answer(ask(s, 'n1', 2)), s.answer(ask(s, 'n1', 3))],
    ],
  ])('are no sign of pre-votes if %s', (_, term, write) => {
    const s = new Script()
    write(s)
    expect(hasFailedAssumption(s, term)).toBe(false)
    s.answer(ask(s, 'n3', term))
    expect(rulesOf(s)).toEqual(['two-votes'])
  })

  test.each([
    ['the next term', 1, 1],
    ['the current term', 0, 1],
    ['the current term, which starts at 1', 1, 2],
  ])('accuse no store whose unmarked pre-votes name %s', (_, preTerm, term) => {
    const s = new Script()
    for (const node of ['n3', 'n1']) s.answer(ask(s, node, preTerm))
    s.answer(ask(s, 'n1', term))
    expect([hasFailedAssumption(s, term), rulesOf(s)]).toEqual([true, []])
  })
})

test('a reply that fits several requests is not advised to name a field that it lacks', () => {
  const s = new Script().begin()
  s.send('n1', 'n2', { term: 1, lastIncludedIndex: 9, lastIncludedTerm: 1 })
  s.send('n2', 'n1', { term: 1, success: true })
  expect(s.audit.result().switchedOff).toMatchObject([{ advice: expect.stringContaining('fit several requests') }])
})
