import { expect, test } from 'vitest'
import type { Link } from '../../cluster/interfaces/controls.ts'
import type { MemberState } from '../../cluster/interfaces/members.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { originOf } from '../analysis/origin/origin.ts'
import type { RunRecords } from '../analysis/records/records.ts'
import type { ShownOperation } from '../store/operations.ts'
import type { OriginKind } from '../store/origin.ts'
import type { Explanation } from '../store/outcome.ts'
import type { RequestSubject } from '../store/trail.ts'
import type { Trait } from '../store/traits.ts'
import { explain } from './why.ts'

interface Case extends Omit<RunRecords, 'operations'> {
  readonly operations: readonly ShownOperation[]
  readonly kind?: string
}

const unknown = ''
const ofFollower =
  'was not the leader. n2 had been leader for at least 3 s. It is unknown whether n1 passed the read on.'

const started = ['n1', 'n2', 'n3'].map((node): SystemEvent => ({ timeUs: -1e6, type: 'node-started', node }))
const before = fault('kill', 'n2', 1, 1.5)
const read = op('read', 'n1', 10)
const write = op('write', 'n1', 10)
const invariant = { name: 'election-safety', node: 'n2', term: 3, timeUs: 2e6, sentence: 'n2 voted twice' }

test.each<[string, Partial<Case>, string]>([
  [
    'an isolated leader answers a read although another node leads',
    { events: [...role('n1', 1, 5), ...cut('n1', 7.2), ...role('n2', 2, 7.6), ...role('n1', 2, 11, 'follower')] },
    'n1 had been isolated for 2.8 s and still acted as leader. n2 had taken over at least 2.4 s earlier.',
  ],
  [
    'an isolated leader acknowledges a write before another node leads',
    {
      events: [...role('n1', 1, 5), ...cut('n1', 9.9), ...role('n2', 2, 11)],
      operations: [write, op('read', 'n2', 12)],
    },
    'n1 had been isolated for 100 ms and still acted as leader.',
  ],
  [
    'an old leader acknowledges a write just after its partition has healed',
    {
      events: [...role('n1', 1, 5), ...cut('n1', 7), ...role('n2', 2, 9.5), ...cut('n1', 9.9, 'link-healed')],
      operations: [write],
    },
    'n1 still acted as leader. n2 had taken over at least 500 ms earlier.',
  ],
  [
    'the end of a leadership was perhaps recorded late, as no node reports candidates',
    { events: [...role('n1', 1, 5), ...role('n2', 2, 9.83), ...role('n1', 1, 10.1, 'follower')], operations: [write] },
    'n1 acknowledged this write at least 170 ms after n2 had taken over as leader.',
  ],
  [
    'an old leader acknowledges a write while the term of the new one is not known yet',
    {
      events: [
        ...role('n1', 1, 4),
        ...role('n1', 2, 5),
        ...role('n2', 0, 9),
        ...role('n1', 0, 9.9),
        ...role('n2', 3, 11),
      ],
      operations: [write],
    },
    'n1 still acted as leader. n2 had taken over at least 1 s earlier.',
  ],
  [
    'a follower answers a read-only operation of another name',
    { events: role('n2', 1, 7), operations: [op('stock', 'n1', 10)], reads: ['stock'] },
    `n1 ${ofFollower}`,
  ],
  [
    'an isolated follower answers a read, and was never replaced',
    { events: [...role('n2', 1, 1), ...cut('n1', 9)] },
    'n1 had been isolated for 1 s.',
  ],
  [
    'an isolated leader answers a read, and the next poll shows that it has stepped down',
    { events: [...role('n1', 1, 1), ...cut('n1', 9), ...role('n1', 1, 10.1, 'follower')] },
    'n1 had been isolated for 1 s and had last been seen as leader.',
  ],
  [
    'the partition of a replaced leader heals long after that of two other nodes',
    {
      events: [
        ...role('n1', 1, 5),
        ...cut('n1', 7),
        ...cut('n2', 7).slice(2),
        ...role('n2', 2, 9.5),
        ...cut('n2', 9.2, 'link-healed').slice(2),
        ...cut('n1', 9.99, 'link-healed'),
      ].sort((a, b) => a.timeUs - b.timeUs),
    },
    'n1 still acted as leader. n2 had taken over at least 500 ms earlier.',
  ],
  [
    'a follower takes long to answer a read, under a new leader',
    { events: role('n2', 1, 9.7), operations: [{ ...read, callUs: 9.75e6 }] },
    'n1 was not the leader. n2 had been leader for at least 300 ms. It is unknown whether n1 passed the read on.',
  ],
  [
    'a replaced leader answers a read after its successor has died',
    { events: [...role('n1', 1, 5), ...role('n2', 2, 9), ...death('n2', 9.5)] },
    'n1 still acted as leader. n2 had taken over at least 1 s earlier.',
  ],
  ['a follower answers a read', { events: role('n2', 1, 7) }, `n1 ${ofFollower}`],
  [
    'a node dies after a write, and a follower answers a read',
    { events: [...role('n2', 1, 7), ...death('n3', 9.2)], operations: [op('write', 'n3', 9), read] },
    `n1 ${ofFollower}`,
  ],
  [
    'a follower acknowledges a write, which it may have forwarded',
    { events: role('n2', 1, 7), operations: [write] },
    unknown,
  ],
  [
    'a node that is cut off from a minority is not cut off',
    { events: [...role('n1', 1, 5), ...cut('n1', 9).slice(0, 2)] },
    unknown,
  ],
  [
    'a healed node is not cut off',
    { events: [...role('n1', 1, 5), ...cut('n1', 7), ...cut('n1', 8, 'link-healed')] },
    unknown,
  ],
  [
    'a node that was cut off lacks an element for good',
    { events: cut('n1', 8.9), operations: [op('add', 'n3', 9), op('read', 'n1', 30)], kind: 'lost element' },
    'When n1 missed this add, it had been isolated for 100 ms.',
  ],
  [
    'a node that was frozen lacks an element for good',
    {
      events: [{ timeUs: 7e6, type: 'node-paused', node: 'n1' }, ...death('n1', 9.8)],
      operations: [op('add', 'n3', 9), op('read', 'n1', 30)],
      kind: 'lost element',
    },
    'When n1 missed this add, it had been paused for 2 s.',
  ],
  [
    'a replica answers a transaction that only reads',
    {
      events: role('n2', 1, 7),
      operations: [{ ...op('txn', 'n1', 10), transaction: { name: 'T8', isReadOnly: true } }],
      kind: 'stale read',
    },
    `When n1 served T8, it ${ofFollower}`,
  ],
  [
    'transactions that run at the same time miss changes of each other',
    { events: death('n1', 10.2), operations: [op('txn', 'n1', 10)], kind: 'write skew', isolation: 'repeatable read' },
    "The isolation level was set to 'repeatable read'.",
  ],
  [
    'an own fault is the only one',
    { faults: [{ ...fault('compact', 'n3', 2, 3), isOwn: true, effect: 'up to 4' }] },
    'No fault other than compact had begun (its first effect: up to 4).',
  ],
  ['another node was removed', { events: member('n3', 'removed', 9.5) }, unknown],
  ['a fault without an effect is not named', { faults: [fault('slow-disk', 'n1', 9, 12)] }, unknown],
  [
    'a partition without an effect isolates no node',
    {
      events: cut('n1', 9),
      faults: [{ ...fault('partition', 'n1', 9, 12), resolved: { nodes: [], links: linksOf('n1'), text: 'n1' } }],
    },
    unknown,
  ],
  [
    'a partition that began after the wrong read is not named',
    { events: cut('n1', 10.5), operations: [write, op('read', 'n2', 10.2)], kind: 'lost acknowledged write' },
    unknown,
  ],
  [
    'a restart in the same term is no takeover',
    { events: [...role('n1', 1, 1), ...role('n2', 2, 3), ...death('n2', 5), ...role('n2', 2, 6)], operations: [write] },
    'n1 still acted as leader. n2 had taken over at least 7 s earlier.',
  ],
  [
    'two nodes lead the same term',
    { events: [...role('n1', 2, 5), ...cut('n1', 7), ...role('n2', 2, 8)] },
    'Term 2 had two leaders, n1 by 5.000 s and n2 by 8.000 s. n1 had been isolated for 3 s and had last been seen as leader.',
  ],
  [
    'a member vanished before',
    { invariant: { ...invariant, name: 'member-vanished', sentence: 'n2 vanished' } },
    'A membership invariant broke at 2.000 s: n2 vanished.',
  ],
  ['an invariant broke before', { invariant }, 'The first Raft invariant broke at 2.000 s: n2 voted twice.'],
  ['an invariant broke afterwards, so it explains nothing', { invariant: { ...invariant, timeUs: 11e6 } }, unknown],
  ['no fault had begun', { faults: [fault('kill', 'n1', 11, 12)] }, 'No fault had begun yet.'],
  ['nothing is known', {}, unknown],
  ['a removed node answers', { events: member('n1', 'removed', 8.8) }, 'n1 had been removed 1.2 s earlier.'],
  [
    'a node that was removed long ago answers',
    { events: [...member('n1', 'removed', 2), ...member('n2', 'leaving', 9)] },
    'n1 had been removed 8 s earlier.',
  ],
  [
    'a node is cut off from the only other member',
    { events: [...member('n2', 'removed', 2), ...cut('n3', 9)] },
    'n1 had been isolated for 1 s.',
  ],
  [
    'an isolated leader removes the others, which are still a majority',
    { events: [...cut('n3', 9), ...member('n1', 'removed', 9.5), ...member('n2', 'removed', 9.5)] },
    'n1 had been removed 500 ms earlier.',
  ],
  ['a removal was refused', { events: [...member('n3', 'leaving', 9), ...member('n3', 'member', 9.1)] }, unknown],
  ['no operation was answered', { operations: [{ process: 1, f: 'read', text: '', callUs: 1 }], faults: [] }, unknown],
])('%s', (_title, { events = [], ...given }, sentence) => {
  const { why = '' } = whyOf({
    operations: [read],
    faults: [before],
    ...given,
    events: [...started, ...events],
  })
  expect(why).toBe(sentence)
})

test.each<[string, Partial<Case>, OriginKind]>([
  [
    'a node dies after two writes',
    { events: death('n1', 10.2), operations: [op('write', 'n1', 9.9), write, op('read', 'n2', 12)] },
    'restart',
  ],
  [
    'a node dies after a write, and a new leader answers a read',
    {
      events: [...death('n1', 10.2), ...role('n2', 2, 11)],
      operations: [write, op('read', 'n2', 11.04)],
    },
    'restart',
  ],
  [
    'all nodes lose power after a write, which is then lost, and the node that answers the read has done nothing wrong',
    {
      events: [...['n1', 'n2', 'n3'].flatMap((node) => death(node, 9.2, 1000)), ...role('n2', 2, 9.8)],
      operations: [op('write', 'n3', 9), read],
      kind: 'lost acknowledged write',
    },
    'power-cut',
  ],
  [
    'only a fault is known',
    { faults: [{ ...fault('clock', 'n3: 2 s ahead', 9, 12), effect: 'it jumped' }] },
    'unknown',
  ],
  [
    'several own faults come before a read',
    {
      faults: [
        { ...fault('compact', 'n3', 2, 2.1), isOwn: true, effect: 'up to 4' },
        { ...fault('compact', 'n2', 8, 8.5), isOwn: true, effect: 'up to 9' },
        { ...fault('defrag', 'n1', 9, 9.9), isOwn: true, unconfirmed: 'refused' },
        { ...fault('compact', 'n1', 10.1, 10.2), isOwn: true, effect: 'after the anomaly' },
      ],
    },
    'own-fault',
  ],
  [
    'an own fault follows a write that is lost',
    {
      faults: [
        { ...fault('compact', 'n1', 9.9, 9.95), isOwn: true, effect: 'before the write' },
        { ...fault('flush', 'n1', 10.2, 11), isOwn: true, effect: '3 keys' },
      ],
      operations: [write, op('read', 'n2', 12)],
      kind: 'lost acknowledged write',
    },
    'own-fault',
  ],
  ['a removal is open', { events: member('n3', 'leaving', 9.5) }, 'member-change'],
])('nearness in time gives a kind, but no sentence: %s', (_title, { events = [], ...given }, expected) => {
  const { kind, why } = whyOf({ operations: [read], faults: [before], ...given, events: [...started, ...events] })
  expect([kind, why]).toEqual([expected, undefined])
})

test.each<[string, Partial<RequestSubject>, string | undefined]>([
  ['passed the read on', { node: 'n2', forwarder: 'n1' }, undefined],
  [
    'sent nothing',
    { traffic: { sent: 0, received: 1 } },
    'n1 was not the leader. n2 had been leader for at least 3 s.',
  ],
  ['exchanged messages', { traffic: { sent: 1, received: 1 } }, `n1 ${ofFollower}`],
  ['passed another read on', { node: 'n2', forwarder: 'n1', fromUs: 8e6, toUs: 9e6 }, `n1 ${ofFollower}`],
])('the trail shows that a follower %s', (_title, subject, why) => {
  const observed = { operations: [], faults: [before], events: [...started, ...role('n2', 1, 7)] }
  const origin = originOf({ type: 'anomaly', timesUs: [], anomaly: { core: [read] } }, observed)
  const view = { type: 'request', f: 'read', node: 'n1', fromUs: read.callUs, toUs: 10e6, rows: [] } as const
  const clues = { quoted: [], sources: [], trail: [{ ...view, ...subject }] }
  expect(explain({ origin: { ...origin, clues } }).why).toBe(why)
})

test.each<[string, Partial<Case>, Trait[]]>([
  ['an isolated node', { events: cut('n1', 7.2) }, ['partitioned']],
  ['a follower in a run without faults', { events: role('n2', 1, 5), faults: [] }, ['not-leader', 'no-faults']],
  ['a new leader', { events: role('n1', 1, 9.9) }, ['new-leader']],
  ['a read before the first fault', { faults: [fault('kill', 'n2', 11, 12)] }, ['before-faults']],
  ['a fault whose evidence reads like a cause', { faults: [{ ...before, isOwn: true, effect: 'did not lead' }] }, []],
])('the traits of %s', (_title, { events = [], ...given }, traits) => {
  const explanation = whyOf({ operations: [read], faults: [before], ...given, events: [...started, ...events] })
  expect(explanation.traits).toEqual(traits)
})

function whyOf({ operations: core, kind, ...observed }: Case): Explanation & { kind: OriginKind } {
  const anomaly = { core, ...(kind && { class: kind }) }
  const origin = originOf({ type: 'anomaly', timesUs: [], anomaly }, { ...observed, operations: [] })
  return { kind: origin.kind, ...explain({ origin }) }
}

function op(f: string, node: string, atS: number): ShownOperation {
  return { process: 1, f, node, text: '', callUs: atS * 1e6 - 1000, returnUs: atS * 1e6 }
}

function role(node: string, term: number, atS: number, role: 'leader' | 'follower' = 'leader'): SystemEvent[] {
  return [{ timeUs: atS * 1e6, type: 'trace', node, event: { type: 'role', role, term } }]
}

function member(node: string, state: MemberState, atS: number): SystemEvent[] {
  return [{ timeUs: atS * 1e6, type: 'member', node, state, why: '' }]
}

function death(node: string, atS: number, lostBytes = 0): SystemEvent[] {
  return [{ timeUs: atS * 1e6, type: 'node-dead', node, wanted: true, how: 'power cut', lostBytes }]
}

function cut(node: string, atS: number, type: 'link-cut' | 'link-healed' = 'link-cut'): SystemEvent[] {
  return linksOf(node).map((link) => ({ timeUs: atS * 1e6, type, link, held: 0, destroyed: 0 }))
}

function linksOf(node: string): Link[] {
  return ['n1', 'n2', 'n3']
    .filter((peer) => peer !== node)
    .flatMap((peer) => [
      { from: node, to: peer },
      { from: peer, to: node },
    ])
}

function fault(name: string, text: string, beganS: number, endedS: number): FaultEvidence {
  const target = { pick: 'one', draw: 0 }
  const planned = { id: 'f1', fault: name, target, begin: { atMs: beganS * 1000 }, forMs: (endedS - beganS) * 1000 }
  return { planned, beganUs: beganS * 1e6, endedUs: endedS * 1e6, resolved: { nodes: [], links: [], text } }
}
