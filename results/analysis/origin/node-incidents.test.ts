import type { Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import type { EventWithoutTime } from '../../../cluster/interfaces/events.ts'
import type { ReportedEvent, SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Sighting } from '../../../cluster/messages/audit/sightings.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { headlineOf } from '../../headline/headline.ts'
import { explain } from '../../headline/why.ts'
import { leadOf } from '../../html/run/lead.ts'
import { shownOperation } from '../../store/operations.ts'
import type { RunRecords, Symptom } from '../records/records.ts'
import { originOf } from './origin.ts'

const nodes = ['n1', 'n2', 'n3']
const node = 'n1'
const link = { from: node, to: 'n2' }
const links = [link, { from: node, to: 'n3' }]
const killed = { type: 'node-dead', node, wanted: true, how: 'SIGKILL' } as const
const snapshot: Sighting = { type: 'snapshot-received', node, peer: 'n2', timeUs: 19e6, delayUs: 900, isPart: false }
const lateReply: Sighting = { type: 'late-reply', node, peer: 'n2', timeUs: 19e6, term: 1 }
const hold: FaultEvidence = {
  planned: {
    id: 'f1',
    fault: 'hold',
    target: { pick: 'any', draw: 0, extent: 'onward' },
    begin: { atMs: 0 },
    forMs: 1,
  },
  resolved: { nodes: [node], links, text: node },
  beganUs: 0,
  effect: 'one message was held',
}

test.each<[string, Partial<RunRecords>]>([
  ['was paused from 10.000 s to 19.000 s', { events: pause(10, 19) }],
  [
    'was paused from 19.000 s to 19.500 s (and at least 1 time before)',
    { events: [...pause(18, 18.5), ...pause(19, 19.5)] },
  ],
  [
    'had its clock set back by 3 s from 5.000 s on',
    {
      events: [
        at(5, { type: 'clock-set', node, offsetUs: -3e6, ratePpm: 0 }),
        at(25, { type: 'clock-reset', node, jumpedUs: 3e6 }),
      ],
    },
  ],
  ['had a full disk from 12.000 s to 13.000 s', { events: fullDisk(1) }],
  [
    'lost power at 12.000 s and lost 34 unsynced bytes, which undid the rename of a, and restarted at 13.000 s',
    {
      events: [
        at(12, { ...killed, how: 'power cut', cause: 'power-cut', lostBytes: 34, undoneNames: ['rename of a'] }),
        at(13, { type: 'node-started', node }),
      ],
    },
  ],
  [
    'received a snapshot from n2 at 19.000 s, which had been sent 2 s earlier',
    { sightings: [{ ...snapshot, delayUs: 2e6 }] },
  ],
  [
    'installed a snapshot at 19.100 s',
    { sightings: [snapshot], events: [report(19.1, { type: 'snapshot-installed', index: 5 })] },
  ],
  [
    'became leader of term 3 at 18.500 s, and then received a reply of the old term 1 from n2 at 19.000 s',
    { sightings: [lateReply], events: [role(18.5, 'leader')] },
  ],
  ['logged "TypeError: x" at 15.000 s', { logErrors: [{ node, timeUs: 15e6, text: 'TypeError: x' }] }],
])('before a node broke a rule, it %s', (text, observed) => {
  expect(ruleCause(observed)).toBe(`Before n1 broke the invariant at 20.000 s, it ${text}.`)
})

test.each<[string, Partial<RunRecords>]>([
  ['other nodes', { events: [at(19, { ...killed, node: 'n2' })], sightings: [{ ...snapshot, node: 'n3' }] }],
  ['a pause long ago', { events: pause(10, 15) }],
  ['a fault in reaction to the failure', { events: pause(20, 21) }],
  ['a disk fault that hit no call', { events: fullDisk(0) }],
  ['its own snapshot without a restart', { events: [report(19, { type: 'snapshot-taken', index: 5 })] }],
  ['a late reply to a follower', { sightings: [lateReply] }],
])('the cause leaves out %s', (_title, observed) => {
  expect(ruleCause(observed)).toBeUndefined()
})

test('a node that crashes at each start shows the incidents before its first crash', () => {
  const crash = (s: number) => [at(s, { type: 'node-started', node }), at(s + 1, { ...killed, wanted: false })]
  expect(
    explained({ type: 'crash', timesUs: [4e6, 6e6] }, { events: [at(2, killed), ...crash(3), ...crash(5)] }).why,
  ).toBe('Before n1 crashed at 4.000 s, it died (SIGKILL) at 2.000 s, and restarted at 3.000 s.')
})

test.each([
  [4.999, 'Before n1 refused the write at 5.000 s, it stepped down at 4.999 s.'],
  [5.1, 'n1 refused the write at 5.000 s, and was first seen as a follower just afterwards, at 5.100 s.'],
])('the read of a failed write points to the node that refused, which stepped down at %d s', (s, text) => {
  const operations = [op(5, 'write', node, 'fail'), op(9, 'read', 'n2')]
  const { why } = explained(anomaly('value of a failed write', operations.slice(1)), {
    operations,
    events: [role(1, 'leader'), role(s, 'follower')],
  })
  expect(why).toBe(text)
})

test.each([
  ['n1 was isolated just as it responded.', []],
  ['n1 had been isolated for at least 2 s.', [at(3, { type: 'message-held', id: 1, link, message: 'any' })]],
])('a partition begins with the response: %s', (why, held) => {
  const operations = [op(5, 'read', node)]
  const events = [...held, ...links.map((each) => at(5, { type: 'link-cut', link: each }))]
  expect(explained(anomaly('stale read', operations), { operations, events })).toMatchObject({
    why,
    traits: ['partitioned'],
  })
})

test('a leader that steps down during a write is a suspect, although another node showed the anomaly', () => {
  const operations = [op(5, 'write', node), op(9, 'read', 'n2')]
  const events = [role(1, 'leader'), role(5, 'follower')]
  expect(explained(anomaly('no order', operations), { operations, events }).why).toBe(
    'Before n1 acknowledged the write at 5.000 s, it stepped down at 5.000 s.',
  )
})

test('diverged replicas point to the node of an indeterminate write', () => {
  const { invocation } = op(41, 'read', 'n3')
  const absent: Matched = { invocation, completion: { ...invocation, type: 'ok', output: { value: null } } }
  const operations = [op(12.5, 'write', node, 'info'), op(40, 'read', 'n2'), absent]
  expect(
    explained(anomaly('replicas that differ', operations.slice(1)), { operations, events: fullDisk(1) }).why,
  ).toContain('Before n1 gave no result for the write at 12.500 s, it had a full disk from 12.000 s on.')
})

test('a stuck run without a leader says so, and quotes no refusal', () => {
  const operations = nodes.map((each) => op(9, 'write', each, 'fail'))
  const statuses = nodes.map((each) => ({
    node: each,
    role: 'candidate',
    term: 8,
    leader: undefined,
    commit: 5,
    applied: 5,
    counters: {},
  }))
  const { why } = explained(
    { type: 'recovery', timesUs: [] },
    { operations, statuses, events: [role(1, 'leader'), role(2, 'follower')] },
  )
  expect(why).toContain('There was no leader after 2.000 s. n1, n2, n3 reported candidate in term 8')
  expect(why).not.toContain('409')
})

test.each<[string, EventWithoutTime]>([
  ['lost all its data', { type: 'node-wiped', node }],
  ['became a learner', { type: 'member', node, state: 'learner', why: '' }],
  ['transferred its leadership to n2', { type: 'leadership-transferred', node, to: 'n2' }],
])('the cause says that a node %s', (text, event) => {
  const operations = [op(20, 'read', node)]
  const { why } = explained(anomaly('stale read', operations), { operations, events: [at(19, event)] })
  expect(why).toContain(`Before n1 served the read at 20.000 s, it ${text} at 19.000 s.`)
})

test('the other steps of a change of members do not count as repetitions of the last one', () => {
  const operations = [op(20, 'read', node)]
  const events = (['member', 'removed', 'joining', 'member'] as const).map((state, step) =>
    at(10.5 + step / 10, { type: 'member', node, state, why: '' }),
  )
  const { why } = explained(anomaly('stale read', operations), { operations, events })
  expect(why).toContain('it became a voter at 10.800 s (and at least 1 time before).')
})

test('a late message of a deposed leader points to the partition that ended its reign, and to no logged error', () => {
  const cut = (fromS: number, toS: number): SystemEvent[] => [
    ...links.map((each) => at(fromS, { type: 'link-cut', link: each })),
    ...links.map((each) => at(toS, { type: 'link-healed', link: each, held: 1, destroyed: 0 })),
  ]
  const why = ruleCause({
    invariant: { name: 'leader-append-only', node, timeUs: 20e6, term: 3, sentence: '' },
    events: [role(1, 'leader'), ...cut(4, 9), role(9.2, 'follower'), ...cut(19, 19.5)],
    logErrors: [{ node, timeUs: 19.9e6, text: 'http: request failed' }],
  })
  expect(why).toBe(
    'Before n1 broke the invariant at 20.000 s, it was isolated from 4.000 s to 9.000 s, and then stepped down at 9.200 s.',
  )
})

test('a node that its log calls a follower may still claim to lead', () => {
  const operations = [op(9, 'read', node)]
  const events = [
    role(1, 'leader'),
    at(3, { type: 'trace', node: 'n2', event: { type: 'role', role: 'leader', term: 4 } }),
    report(4, { type: 'role', role: 'follower', term: 0, isLogged: true }),
  ]
  const whyWith = (more: SystemEvent[]) =>
    explained(anomaly('stale read', operations), { operations, events: [...events, ...more] }).why
  expect(whyWith([])).toBe('n1 was not the leader. n2 had been leader for 6 s. n1 and n2 both claimed to lead.')
  expect(whyWith([role(4.1, 'follower')])).toBe('n1 was not the leader. n2 had been leader for 6 s.')
})

test.each([
  [[undefined, undefined], true],
  [['a', 'b'], false],
])('two leaders of the groups %j at the end of a stuck run are rivals: %s', (groups, areRivals) => {
  const statuses = groups.map((group, place) => ({
    ...{ node: `n${place + 1}`, role: 'leader', term: 0, leader: undefined, commit: 5, applied: 5, counters: {} },
    ...(group && { group }),
  }))
  const { why = '' } = explained({ type: 'recovery', timesUs: [] }, { statuses })
  expect(why.includes('n1 and n2 both claimed to lead.')).toBe(areRivals)
})

test('a stall names the changes of members just before it, and no earlier ones', () => {
  const change = (s: number, member: string, state: 'removed' | 'member') =>
    at(s, { type: 'member', node: member, state, why: '' })
  const { why } = explained(
    { type: 'recovery', timesUs: [] },
    {
      operations: [op(20, 'write', node), op(25, 'read', node), op(30, 'write', node, 'info')],
      events: [change(2, 'n3', 'member'), change(19.3, 'n2', 'removed'), change(19.5, 'n2', 'member')],
    },
  )
  expect(why).toContain(
    'The members were changing when the writes stopped: n2 was removed at 19.300 s, n2 became a voter at 19.500 s.',
  )
})

test('the cause names the damage and the latest incident, counts repetitions, and leaves the others to the page', () => {
  const cut = { ...killed, how: 'power cut', cause: 'power-cut', lostBytes: 9 } as const
  const cuts = [11, 12, 13].flatMap((s) => [
    at(s, cut),
    at(s + 0.1, { type: 'node-started', node }),
    at(s + 0.2, { type: 'node-ready', node }),
  ])
  const invariant = { name: 'log-matching', node, timeUs: 20e6, term: 1, sentence: '' }
  const events = [...cuts, ...pause(18.2, 18.5), role(19, 'leader')]
  expect(explained({ type: 'rule', timesUs: [20e6] }, { invariant, events })).toMatchObject({
    why: 'Before n1 broke the invariant at 20.000 s, it lost power at 13.000 s and lost 9 unsynced bytes (after at least 2 other deaths), and then became leader of term 3 at 19.000 s.',
    circumstances: ['n1 was paused from 18.200 s to 18.500 s.'],
  })
})

test('a death during a start does not hide the death that ended the work before it', () => {
  const start = (s: number) => at(s, { type: 'node-started', node })
  const point = (how: string) => ({ ...killed, how })
  const events = [at(2, point('first')), start(2.1), at(2.2, point('second')), start(2.3), at(2.4, point('third'))]
  const crash = [start(2.5), at(3, { ...killed, wanted: false })]
  expect(explained({ type: 'crash', timesUs: [3e6] }, { events: [...events, ...crash] }).why).toBe(
    'Before n1 crashed at 3.000 s, it died (first) at 2.000 s, and then died (third) at 2.400 s (after at least 1 other death).',
  )
})

test.each([
  ['n1', 'Before n1 served the read at 40.000 s, it died (SIGKILL) at 2.000 s, and restarted at 3.000 s.'],
  ['n2', 'n1 died (SIGKILL) at 2.000 s, and restarted at 3.000 s.'],
])(
  'a wrong response of %s that nothing recent explains names the last restart of that node, or of the leader',
  (to, why) => {
    const operations = [op(40, to === node ? 'read' : 'write', to)]
    const events = [at(2, killed), at(3, { type: 'node-started', node }), role(4, 'leader')]
    expect(explained(anomaly('stale read', operations), { operations, events }).why).toBe(why)
  },
)

test('after a broken rule, the cause leaves the later incidents of other nodes to the page', () => {
  const operations = [op(20, 'read', 'n2')]
  const invariant = { name: 'log-matching', node, timeUs: 5e6, term: 1, sentence: 'n1 forgot' }
  const events = [at(4, killed), at(4.5, { type: 'node-started', node }), at(19, { type: 'node-wiped', node: 'n2' })]
  expect(explained(anomaly('stale read', operations), { operations, events, invariant })).toMatchObject({
    why: 'The first Raft invariant broke at 5.000 s: n1 forgot. Before n1 broke the invariant at 5.000 s, it died (SIGKILL) at 4.000 s, and restarted at 4.500 s.',
    circumstances: ['Before n2 served the read at 20.000 s, it lost all its data at 19.000 s.'],
  })
})

test('a power cut of a node that has had no power since the last one is no incident', () => {
  const cut = { ...killed, how: 'power cut', cause: 'power-cut' } as const
  const events = [at(15, cut), at(16, cut), at(17, { type: 'node-started', node })]
  expect(ruleCause({ events })).toMatch(/it lost power at 15.000 s, and restarted at 17.000 s\.$/)
})

test.each([
  ['stale read', { why: expect.stringContaining('n1 was not the leader') }, undefined],
  ['double apply', { why: expect.not.stringContaining('not the leader') }, true],
])('that a follower served a %s is a cause only if its lag can explain it', (kind, expected, isCircumstantial) => {
  const leads = at(1, { type: 'trace', node: 'n2', event: { type: 'role', role: 'leader', term: 3 } })
  const events = [leads, at(18, killed), at(19, { type: 'node-started', node })]
  const symptom = anomaly(kind, [op(20, 'read', node)])
  const origin = originOf(symptom, { operations: [op(20, 'read', node)], faults: [], events })
  const explanation = explain({
    type: 'anomaly',
    origin,
    anomaly: { class: kind, core: [], key: 'k', sentence: '', confirmed: true },
  })
  expect([explanation, explanation.isCircumstantial]).toMatchObject([expected, isCircumstantial])
})

test('what merely came before a broken rule is not called its cause', () => {
  const invariant = { name: 'log-matching', node, timeUs: 20e6, term: 1, sentence: '' }
  const explanation = explained({ type: 'rule', timesUs: [20e6] }, { invariant, events: pause(19, 19.5) })
  const lead = leadOf(headlineOf({ outcome: 'invariant', cause: 'broken', ...explanation }), undefined)
  expect(lead.markup).toContain('<b>Clues, but no proven cause.</b> Before n1 broke the invariant')
})

function explained(symptom: Symptom, { events = [], ...observed }: Partial<RunRecords>) {
  const started = nodes.map((each) => at(-1, { type: 'node-started', node: each }))
  const origin = originOf(symptom, { operations: [], faults: [hold], events: [...started, ...events], ...observed })
  return explain({ type: symptom.type, origin })
}

function ruleCause(observed: Partial<RunRecords>): string | undefined {
  const invariant = { name: 'log-matching', node, timeUs: 20e6, term: 1, sentence: '' }
  return explained({ type: 'rule', timesUs: [20e6] }, { invariant, ...observed }).why
}

function anomaly(kind: string, operations: readonly Matched[]): Symptom {
  return { type: 'anomaly', timesUs: [], anomaly: { class: kind, core: operations.map(shownOperation) } }
}

function op(s: number, f: string, to: string, type: 'ok' | 'fail' | 'info' = 'ok'): Matched {
  const common = { index: 0, process: 1, f, key: 'k', node: to }
  const completion = {
    ...common,
    type,
    timeUs: s * 1e6,
    ...(type === 'fail' ? { error: '409' } : { output: { value: 7 } }),
  }
  return { invocation: { ...common, type: 'invoke', value: 7, timeUs: s * 1e6 - 1000 }, completion }
}

function at(s: number, event: EventWithoutTime): SystemEvent {
  return { ...event, timeUs: s * 1e6 }
}

function report(s: number, event: ReportedEvent): SystemEvent {
  return at(s, { type: 'trace', node, event })
}

function role(s: number, name: 'leader' | 'follower'): SystemEvent {
  return report(s, { type: 'role', role: name, term: 3 })
}

function pause(fromS: number, toS: number): SystemEvent[] {
  return [at(fromS, { type: 'node-paused', node }), at(toS, { type: 'node-resumed', node })]
}

function fullDisk(failed: number): SystemEvent[] {
  return [
    at(12, { type: 'disk-broken', node, how: 'enospc' }),
    at(13, { type: 'disk-healed', node, slowed: 0, failed }),
  ]
}
