import { expect, test } from 'vitest'
import type { QuotedLine } from '../../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import type { Rejection, WireMessage } from '../../../../cluster/interfaces/wire.ts'
import { RaftReader } from '../../../../cluster/messages/raft/reader.ts'
import { MessageRecorder } from '../../../../cluster/messages/record/recorder.ts'
import { clueLines } from '../../../headline/clues.ts'
import { explain } from '../../../headline/why.ts'
import { originOf } from '../origin.ts'
import { floodOf, standstillOf } from './standstill.ts'

const nodes = ['n1', 'n2', 'n3']

/** Ten rounds of messages in each second. The cluster is healthy for 10 s, and then stalls for 20 s. */
class Traffic {
  // It holds a few hundred messages, so the counts cannot come from them.
  readonly recorder = new MessageRecorder(new RaftReader(), { memoryBytes: 100_000, storedBytes: 50_000 })
  readonly logs: QuotedLine[] = []
  nowUs = 0
  #id = 0

  send(from: string, to: string, body: unknown, more: Partial<WireMessage> = {}, arrives = true): WireMessage {
    const message = { id: this.#id++, from, to, sentUs: this.nowUs, openedUs: 0, body, ...more }
    this.recorder.sent(message)
    if (arrives) this.recorder.delivered(message, this.nowUs + 100)
    return message
  }

  call(from: string, to: string, body: unknown, reply?: unknown, path = '/rpc'): void {
    const request = this.send(from, to, body, { path })
    if (reply !== undefined) this.send(to, from, reply, { request, status: 200 })
  }

  rounds(fromS: number, toS: number, send: (round: number) => void): void {
    for (let round = fromS * 10; round < toS * 10; round++) {
      this.nowUs = round * 100_000
      send(round)
    }
  }
}

const append = (prev: number, entries: number, commit: number, term = 1) => ({
  term,
  prevLogIndex: prev,
  prevLogTerm: 1,
  entries: Array.from({ length: entries }, () => ({ term })),
  leaderCommit: commit,
})
const ballot = (term: number, more = {}) => ({ term, lastLogIndex: 100, lastLogTerm: 1, ...more })
const snapshot = { type: 'InstallSnapshot', term: 1, lastIncludedIndex: 150, lastIncludedTerm: 1 }
const [yes, no] = [true, false].map((success) => ({ term: 1, success }))
const granted = (term: number, voteGranted = true) => ({ term, voteGranted })

type Round = (traffic: Traffic, round: number) => void

const healthyRaft: Round = (t, round) => {
  for (const to of ['n2', 'n3']) t.call('n1', to, append(round, 1, round), yes)
}
const onlyToN2: Round = (t, round) => t.call('n1', 'n2', append(round, 1, round), yes)

function explained(lagging: string | undefined, send: Round, healthy = healthyRaft, more: SystemEvent[] = []) {
  const traffic = new Traffic()
  traffic.rounds(0, 10, (round) => healthy(traffic, round))
  traffic.rounds(10, 30, (round) => send(traffic, round))
  // The cluster recovers after the stall.
  traffic.rounds(30.5, 31, (round) => healthy(traffic, round))
  const events = [...nodes, 'n1'].map(
    (node, at): SystemEvent => ({ type: 'node-ready', node, timeUs: at < 3 ? -1 : 30e6 }),
  )
  const started = nodes.map((node): SystemEvent => ({ type: 'node-started', node, timeUs: -2 }))
  const planned = { id: 'f1', fault: 'kill', target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 1 }
  const behind = lagging === undefined ? { behind: [] } : { servedMs: 1, behind: ['any words'], lagging: [lagging] }
  const origin = originOf(
    { type: 'recovery', timesUs: [] },
    {
      operations: [],
      events: [...started, ...events.slice(0, -1), ...more, ...events.slice(-1)],
      faults: [{ planned, beganUs: 10e6, endedUs: 10e6 }],
      recovery: { ...behind, boundMs: 20_000 },
      traffic: traffic.recorder.traffic(0),
      logLines: () => traffic.logs,
    },
  )
  return { ...explain({ origin }), clues: origin.clues, stored: traffic.recorder.messages(0) }
}

test.each<[string, Round]>([
  [
    'Between 10.000 s and 29.900 s, n1 sent n3 200 snapshots up to entry 150, and n3 kept refusing them.',
    (t) => t.call('n1', 'n3', snapshot, no),
  ],
  [
    'Between 10.000 s and 29.900 s, n1 sent n3 200 snapshots up to entry 150, and n3 kept accepting them.',
    (t) => t.call('n1', 'n3', snapshot, yes),
  ],
  [
    'Between 10.000 s and 29.900 s, n1 sent n3 200 appends after entry 90, and n3 kept refusing them.',
    (t) => {
      t.send('n1', 'n3', { type: 'Append', ...append(90, 2, 100) })
      t.send('n3', 'n1', { type: 'AppendResp', ...no })
    },
  ],
  [
    'Between 10.000 s and 29.900 s, n1 sent n3 200 appends after entry 100, and n3 kept accepting them.',
    (t) => t.call('n1', 'n3', append(100, 5, 100), yes),
  ],
  [
    'Between 10.000 s and 29.900 s, n1 sent n3 200 appends after entry 100, which got no reply.',
    (t) => t.call('n1', 'n3', append(100, 5, 100)),
  ],
  [
    'After an append at 9.900 s, the leader n1 sent n3 at least 200 heartbeats but no entry or snapshot, although n3 had acknowledged only entry 100 of 300.',
    (t) => t.call('n1', 'n3', append(100, 0, 100), yes),
  ],
  [
    'After a snapshot at 10.000 s that did not arrive, the leader n1 sent n3 at least 190 heartbeats, which n3 refused, but no entry or snapshot.',
    (t, round) => {
      if (round === 100) t.send('n1', 'n3', snapshot, {}, false)
      if (round >= 110) t.call('n1', 'n3', append(round, 0, round), no)
    },
  ],
  [
    'After an append at 9.900 s, the leader n1 sent n3 nothing, although n3 had acknowledged only entry 100 of 300.',
    () => undefined,
  ],
  [
    'Between 10.000 s and 29.900 s, n1 sent n3 200 `/transfer` messages, and n3 kept refusing them.',
    (t) => {
      t.call('n1', 'n3', append(100, 0, 100), yes)
      t.call('n1', 'n3', { blob: 'x' }, { ok: false }, '/transfer')
    },
  ],
  [
    'n3 accepted the entries of n1 up to 300, and was told the commit index 299.',
    (t, round) => t.call('n1', 'n3', append(round, 1, round), yes),
  ],
])('a node lags: %s', (why, send) => {
  const both: Round = (t, round) => {
    onlyToN2(t, round)
    send(t, round)
  }
  expect(explained('n3', both).why).toBe(why)
})

test.each<[string, Round]>([
  [
    'Between 10.000 s and 29.900 s, n2 sent n3 200 pre-vote requests, which were granted, but no election followed.',
    (t) => t.call('n2', 'n3', ballot(2, { preVote: true }), granted(2)),
  ],
  [
    'Between 10.000 s and 29.900 s, n2 sent n3 200 vote requests, which were granted, but no recognized append followed.',
    (t, round) => {
      t.call('n2', 'n3', ballot(round), granted(round))
      t.call('n2', 'n1', ballot(round), granted(round, false))
    },
  ],
  [
    'Between 10.000 s and 29.900 s, n2 and n3 sent each other 400 vote requests, and kept refusing them.',
    (t, round) => {
      t.call('n2', 'n3', ballot(round), granted(round, false))
      t.call('n3', 'n2', ballot(round), granted(round, false))
    },
  ],
  [
    'Between 10.000 s and 29.900 s, n2 sent n3 200 vote requests, and n3 kept refusing them, while n3 asked for no votes.',
    (t, round) => t.call('n2', 'n3', ballot(round), granted(round, false)),
  ],
  [
    'Between 10.000 s and 29.900 s, n2 sent n3 200 vote requests, and no leader lasted: the term rose from 200 to 299 in the second half.',
    (t, round) => {
      t.call('n2', 'n3', ballot(round), granted(round))
      t.call('n2', 'n3', append(100, 0, 100, round), { term: round, success: true })
    },
  ],
  ['After 10.000 s, none of n1, n2 and n3 asked for votes or acted as leader.', () => undefined],
  [
    'n2 and n3 accepted the entries of n1 up to 300, but the commit index that n1 sent stayed at 100 from 10.900 s on.',
    (t, round) => {
      for (const to of ['n2', 'n3']) t.call('n1', to, append(round, 1, 100), yes)
    },
  ],
  [
    'n2 and n3 had accepted all entries of the leader n1, which sent no new one after 9.900 s.',
    (t) => {
      for (const to of ['n2', 'n3']) t.call('n1', to, append(100, 0, 100), yes)
    },
  ],
])('the cluster does not serve: %s', (why, send) => {
  expect(explained(undefined, send).why).toBe(why)
})

test('a candidate that reports its victories is not said to lose its elections', () => {
  const won: SystemEvent = {
    type: 'trace',
    node: 'n2',
    timeUs: 25e6,
    event: { type: 'role', role: 'leader', term: 250 },
  }
  const campaigns: Round = (t, round) => t.call('n2', 'n3', ballot(round), granted(round))
  expect(explained(undefined, campaigns, healthyRaft, [won]).why).toMatch(
    /^Between 10.000 s and 29.900 s, n2 sent n3 200 vote requests, and n2 won elections, but then sent no recognized append\./,
  )
})

test('a node whose peers are all down is not said to ask for no votes', () => {
  const traffic = new Traffic()
  traffic.rounds(0, 10, (round) => healthyRaft(traffic, round))
  const shownFor = (...running: string[]) => {
    const stall = { fromUs: 10e6, toUs: 30e6, nodes: running, lagging: [] }
    return standstillOf(traffic.recorder.traffic(0).flows(), stall, { fromUs: 0, toUs: 10e6 })?.standstill
  }
  expect(shownFor('n2', 'n3')).toMatchObject({ missing: 'elections' })
  expect(shownFor('n2')).toBeUndefined()
})

test('the requests of the second in which a stall ends do not count', () => {
  const traffic = new Traffic()
  traffic.rounds(0, 21, (round) =>
    traffic.call('n1', 'n3', append(100, round < 205 ? 0 : 1, round < 205 ? 99 : 100), yes),
  )
  traffic.call('n1', 'n3', append(101, 0, 101), yes)
  const stall = { fromUs: 10e6, toUs: 20.4e6, nodes, lagging: ['n3'] }
  const shown = standstillOf(traffic.recorder.traffic(0).flows(), stall, { fromUs: 0, toUs: 10e6 })
  expect(shown?.standstill).toMatchObject({ type: 'replication', accepted: 100, commit: 99 })
})

test.each([
  [500, 5],
  [100, 0],
])('steady traffic is no loop after %d s, with a first fault at %d s', (endS, faultS) => {
  const traffic = new Traffic()
  traffic.rounds(0, endS, (round) => traffic.call('n1', 'n3', { round }, { ok: true }, '/ping'))
  const stall = { fromUs: (endS - 30) * 1e6, toUs: endS * 1e6, nodes, lagging: [] }
  expect(standstillOf(traffic.recorder.traffic(0).flows(), stall, { fromUs: 0, toUs: faultS * 1e6 })).toBeUndefined()
})

const healthyBackups: Round = (t, round) => {
  for (const to of ['n2', 'n3']) t.call('n1', to, { round }, { ok: true }, '/copy')
}

test.each<[string, Round]>([
  [
    'Between 10.000 s and 29.900 s, n1 sent n3 200 `/copy` messages, and n3 kept responding with errors.',
    (t) => t.call('n1', 'n3', { round: 100 }, { error: 'gap' }, '/copy'),
  ],
  ['After 9.900 s, n3 got no `/copy` message, which had been frequent before.', () => undefined],
])('a store without Raft is compared with its healthy traffic: %s', (why, send) => {
  expect(explained('n3', send, healthyBackups).why).toBe(why)
})

test('a silence is not claimed if some traffic was not decoded', () => {
  const { clues } = explained('n3', (t, round) => {
    onlyToN2(t, round)
    if (round === 100) t.recorder.gap({ from: 'n1', to: 'n3', timeUs: t.nowUs, why: 'undecodable' })
  })
  expect(clues).toBeUndefined()
})

test('a stall is explained by its messages, although the history and the events end before it', () => {
  const traffic = new Traffic()
  traffic.rounds(0, 10, (round) => healthyRaft(traffic, round))
  traffic.rounds(10, 30, () => traffic.call('n1', 'n3', snapshot, no))
  const events = nodes.map((node): SystemEvent => ({ type: 'node-started', node, timeUs: 10e6 }))
  const recovery = { behind: [], boundMs: 20_000 }
  const observed = { operations: [], events, faults: [], recovery, traffic: traffic.recorder.traffic(0) }
  const { why } = explain({ origin: originOf({ type: 'recovery', timesUs: [] }, observed) })
  expect(why).toContain('Between 10.000 s and 29.900 s, n1 sent n3 200 snapshots')
})

test('a loop quotes one exchange, which is stored and opens the diagram, and the log line that began with it', () => {
  const log = (t: Traffic, node: string, text: string) => t.logs.push({ node, timeUs: t.nowUs, text })
  const {
    clues,
    explained: opening,
    stored,
  } = explained(
    'n3',
    (t, round) => {
      t.call('n1', 'n3', snapshot, no)
      for (const text of ['tick', 'tick', `snapshot ${round} is older than mine`]) log(t, 'n3', text)
      for (let times = 0; times < 5; times++) log(t, 'n2', 'a line of another node')
    },
    (t, round) => {
      healthyRaft(t, round)
      for (const text of ['tick', 'tick']) log(t, 'n3', text)
    },
  )
  expect(clueLines(clues).map(({ text }) => text)).toEqual([
    `10.900 s n1 → n3 /rpc ${JSON.stringify(snapshot)}`,
    `10.900 s n3 → n1 ${JSON.stringify(no)}`,
    'n3 logged at 10.000 s (at least 200 times): snapshot 100 is older than mine',
  ])
  expect(opening?.timeUs).toBe(10.9e6)
  expect(stored.map(({ id }) => id)).toEqual(expect.arrayContaining(clues!.quoted.map(({ messageId }) => messageId)))
})

test.each([
  [5, 'In term 5, n1 had a vote from n2, and n3 had a vote from n2.'],
  [4, 'In term 5, n1 had a vote from n2, and n3 had only a vote of an earlier term from n2.'],
  [undefined, 'In term 5, n1 had a vote from n2, and n3 had no recorded vote.'],
])('two leaders of one term are shown with their votes, the second of term %s', (term, sentence) => {
  const traffic = new Traffic()
  traffic.nowUs = 1e6
  traffic.call('n1', 'n2', ballot(5), granted(5))
  if (term !== undefined) traffic.call('n3', 'n2', ballot(term), granted(term))
  const events = ['n1', 'n3'].map(
    (node): SystemEvent => ({ type: 'trace', node, timeUs: 1.2e6, event: { type: 'role', role: 'leader', term: 5 } }),
  )
  const invariant = { name: 'election-safety', rule: 'two-leaders', node: 'n3', term: 5, timeUs: 1.2e6, sentence: '' }
  const observed = { operations: [], events, faults: [], invariant, traffic: traffic.recorder.traffic(0) }
  const origin = originOf({ type: 'rule', timesUs: [1.2e6] }, observed)
  expect(explain({ origin }).why).toContain(sentence)
})

test.each<[Partial<Rejection>, string]>([
  [
    { status: { protocol: 'http', code: 413 } },
    '200 appends of 100,100 to 100,299 bytes, and n3 refused them with the status 413',
  ],
  [
    { status: { protocol: 'grpc', code: 8 }, requestId: undefined, path: '/Append', bytes: 5e6 },
    '200 `/Append` requests of 5,000,000 bytes, and n3 refused them with the gRPC status 8',
  ],
  [
    { isCutShort: true, requestId: undefined },
    '200 requests of at least 100,100 bytes, and each time the connection was closed',
  ],
  [{ bytes: 300 }, 'no leader lasted'],
  [{ to: 'n2' }, 'no leader lasted'],
  [{ timeUs: 11e6 }, 'no leader lasted'],
])('large requests that a lagging node keeps rejecting explain its elections: %j', (rejection, expected) => {
  const { why } = explained('n3', (t, round) => {
    t.call('n3', 'n1', ballot(round), granted(round, false))
    const { id: requestId } = t.send('n1', 'n3', append(100, 5, 100, round))
    t.recorder.rejected({ from: 'n1', to: 'n3', timeUs: t.nowUs, bytes: 100_000 + round, requestId, ...rejection })
  })
  expect(why).toContain(expected)
})

test.each(['n1', 'n2'])('a flood before the clients begin has its period and its requests if %s is stopped', (node) => {
  const traffic = new Traffic()
  traffic.rounds(0, 1, (round) => onlyToN2(traffic, round))
  const { standstill } = floodOf(traffic.recorder.traffic(500_000).flows(), node, 400_000) ?? {}
  expect(standstill).toMatchObject({ senders: ['n1'], name: 'append', count: 10, fromUs: -500_000, toUs: 400_000 })
})
