import { expect, test } from 'vitest'
import type { AuditResult } from '../../interfaces/system.ts'
import { Audit } from './audit.ts'
import { eventsOfLog, logEvent } from './log-lines.ts'
import { parseTrace, TraceError } from './trace.ts'

/** One log per node, one line per second. */
function audited(logs: Readonly<Record<string, readonly string[]>>, form: (second: number, text: string) => string) {
  const audit = new Audit()
  const events = Object.entries(logs).flatMap(([name, lines]) =>
    eventsOfLog(lines.map((text, at) => form(at, text)).join('\n'), name),
  )
  for (const event of events.toSorted((a, b) => a.timeUs - b.timeUs)) audit.observe(event)
  return audit.result()
}

const seconds = (value: number): string => String(value).padStart(2, '0')
const zap = (at: number, msg: string): string =>
  `{"level":"info","ts":"2026-01-31T14:25:${seconds(at)}.031Z","caller":"raft/raft.go:713","msg":"${msg}"}`
const plain = (at: number, text: string): string => `raft2026/01/31 14:25:${seconds(at)} INFO: ${text}`
const hclog = (at: number, text: string): string => `2026-01-31T14:25:${seconds(at)}.413+0100 [INFO]  raft: ${text}`

const starts = (node: string, term: number): string =>
  `newRaft ${node} [peers: [], term: ${term}, commit: 4, applied: 0, lastindex: 8, lastterm: 2]`
const voters = (node: string): string => `${node} switched to configuration voters=(11 12 13)`
const etcdCluster = {
  a1: [starts('a1', 1), voters('a1'), 'a1 received MsgVoteResp from a1 at term 2'],
  b2: [starts('b2', 1), voters('b2')],
  c3: [starts('c3', 1), voters('c3')],
}
const won = ['a1 received MsgVoteResp from b2 at term 2', 'a1 became leader at term 2']
const refused = (index: number): string =>
  `b2 [logterm: 1, index: ${index}] rejected MsgApp [logterm: 2, index: ${index}] from a1`

test.each<[string, object, Readonly<Record<string, readonly string[]>>]>([
  ['a correct election', {}, { ...etcdCluster, a1: [...etcdCluster.a1, ...won] }],
  [
    'a leader without votes',
    { invariant: { name: 'election-safety', node: 'a1', term: 2 }, readings: [{ name: 'votes-not-given' }] },
    { ...etcdCluster, a1: [...etcdCluster.a1, 'a1 became leader at term 2'] },
  ],
  [
    'a voter that has lost its term in a restart',
    { invariant: { name: 'term-went-back', node: 'b2', term: 1 }, readings: [{ name: 'term-lost' }] },
    { ...etcdCluster, a1: [...etcdCluster.a1, ...won], b2: [...etcdCluster.b2, '', '', '', '', starts('b2', 1)] },
  ],
  [
    'a leader that goes back one entry at a time',
    { readings: [{ name: 'one-entry-back' }] },
    { ...etcdCluster, b2: [...etcdCluster.b2, ...[9, 8, 7, 6, 5].map(refused)] },
  ],
])('the logs of etcd show %s, in both formats', (_name, found, logs) => {
  for (const form of [zap, plain]) {
    const result = audited(logs, form)
    expect(result).toMatchObject(found)
    expect(Object.keys(result)).toEqual(Object.keys(found))
  }
})

const servers = [1, 2, 3].map((at) => `{Suffrage:Voter ID:s${at} Address:10.0.0.${at}:8300}`).join(' ')
const configuration = `initial configuration: index=1 servers="[${servers}]"`
const stands = (term: number): string =>
  `entering candidate state: node="Node at 10.0.0.1:8300 [Candidate]" term=${term}`
const granted = (from: string, term: number): string => `vote granted: from=${from} term=${term} tally=1`
const others = { s2: [configuration], s3: [configuration] }
const older = (next: number): string =>
  `appendEntries rejected, sending older logs: peer="{Voter s2 10.0.0.2:8300}" next=${next}`
const elected = [
  configuration,
  stands(5),
  'votes: needed=2',
  granted('s1', 5),
  granted('s2', 5),
  'election won: tally=2',
]

test.each<[string, object, readonly string[]]>([
  ['a correct election', {}, elected],
  ['an election in a log without its votes', {}, [configuration, stands(5), 'election won: tally=2']],
  [
    'a leader without votes',
    { invariant: { name: 'election-safety', node: 's1', term: 5 }, readings: [{ name: 'votes-not-given' }] },
    [configuration, stands(5), 'votes: needed=2', granted('s1', 5), 'election won: tally=2'],
  ],
  [
    'a node that has lost its term in a restart',
    { invariant: { name: 'term-went-back', node: 's1', term: 3 }, readings: [{ name: 'term-lost' }] },
    [...elected, configuration, stands(4)],
  ],
  [
    'a leader that goes back one entry at a time',
    { readings: [{ name: 'one-entry-back' }] },
    [...elected, ...[9, 8, 7, 6, 5].map(older)],
  ],
])('the logs of hashicorp/raft show %s', (_name, found, s1) => {
  const result: AuditResult = audited({ ...others, s1 }, hclog)
  expect(result).toMatchObject(found)
  expect(Object.keys(result)).toEqual(Object.keys(found))
})

test('a node of hashicorp/raft has the same name whatever its file is called, also before a line tells it', () => {
  const log = [stands(5), 'election won: tally=2', configuration, stands(3)]
  const named = audited({ s1: log }, hclog)
  expect(named).toMatchObject({ invariant: { name: 'term-went-back', node: 's1', term: 2 } })
  expect(audited({ 'consul-a': log }, hclog)).toEqual(named)
})

/** The index, the term of the leader's entry there, and that of the follower's. */
const refusals = (all: readonly (readonly [number, number, number])[]): readonly string[] =>
  all.flatMap(([index, term, ownTerm]) => [
    `AppendEntries -> n4 failure (mismatch at idx=${index} term=${term} vs follower idx=${index} term=${ownTerm})`,
    `AppendEntries -> n4 retry prevIdx=${index - 1} (decremented)`,
  ])
const timeOfDay = (at: number, text: string): string => `09:14:${seconds(at)} INFO  raft: ${text}`

test('the log of a leader shows that a follower diverged long ago and needs a snapshot', () => {
  const far = refusals([
    [81230, 9, 7],
    [81229, 9, 7],
    [81150, 9, 6],
    [80400, 8, 4],
  ])
  const { readings = [], invariant } = audited({ leader: far }, timeOfDay)
  expect(invariant).toBeUndefined()
  expect(readings).toMatchObject([{ name: 'diverged-follower' }])
  expect(readings[0]?.sentence).toContain('n4 diverged from leader long ago, so stop searching and send it a snapshot.')
  expect(readings[0]?.lines.map(({ text }) => text)).toEqual(
    far.filter((_line, at) => at % 2 === 0).map((line, at) => timeOfDay(2 * at, line)),
  )
  expect(audited({ leader: far.slice(0, 6) }, timeOfDay)).toEqual({})
  expect(audited({ leader: far.slice(2) }, timeOfDay).readings).toMatchObject([{ name: 'diverged-follower' }])
})

test('patterns read the log of any program', () => {
  const patterns = [
    logEvent('leader-elected', /I lead epoch (?<term>\d+)/),
    logEvent('vote-granted', /(?<voter>\w+) is for me in epoch (?<term>\d+)/),
  ]
  const read = (name: string, ...lines: readonly string[]) => eventsOfLog(lines.join('\n'), name, patterns)
  const audit = new Audit()
  for (const event of [...read('a', 'c is for me in epoch 3', 'I lead epoch 3'), ...read('b', 'I lead epoch 3')]) {
    audit.observe(event)
  }
  expect(audit.result().invariant?.sentence).toBe('a and b both became leader of term 3')
  expect(() => logEvent('elected', /x/)).toThrow('elected is unknown; expected one of leader-elected, ')
  expect(() => logEvent('leader-elected', /x (\d+)/)).toThrow('the pattern of leader-elected has no group (?<term>')
})

test('lines stay in order when a log without dates passes midnight and when a clock is set back', () => {
  const times = ['23:59:58', '23:59:57', '00:00:01', '00:00:03'].map((time) => `${time} ${starts('a1', 1)}`)
  const [first = 0, ...later] = eventsOfLog(times.join('\n'), 'a1').map(({ timeUs }) => timeUs / 1e6)
  expect(later.map((time) => time - first)).toEqual([0, 3, 5])
})

test('long words and huge indexes take no longer than others', () => {
  const word = 'a'.repeat(1_000_000)
  expect(eventsOfLog(`${word}\n${starts('a1', 1)} ${word}`, 'a1')).toHaveLength(1)
  const audit = new Audit()
  const last = Number.MAX_SAFE_INTEGER
  for (const node of ['n1', 'n2']) {
    audit.observe({ timeUs: 1, node, event: { type: 'append', index: 1, terms: [[node === 'n1' ? 1 : 2, last]] } })
    audit.observe({ timeUs: 2, node, event: { type: 'apply', index: last } })
  }
  expect(audit.result().invariant).toMatchObject({ name: 'state-machine-safety', node: 'n2', index: 1 })
})

test('a trace ignores a line that was cut off, and names a field that is missing', () => {
  const vote = '{"timeUs":1,"node":"n1","type":"vote","term":2}'
  expect(parseTrace(`${vote}\n${vote.slice(0, 20)}`, 'n1.jsonl')).toEqual([
    { timeUs: 1, node: 'n1', event: { type: 'vote', term: 2 } },
  ])
  const wrong = '{"timeUs":1,"node":"n1","type":"append","index":2}'
  expect(() => parseTrace(`${vote}\n${wrong}`, 'n1.jsonl')).toThrow(TraceError)
  expect(() => parseTrace(wrong, 'n1.jsonl')).toThrow('line 1 of n1.jsonl has no valid "terms"')
})
