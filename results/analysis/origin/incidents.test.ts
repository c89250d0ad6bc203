import type { Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import type { EventWithoutTime } from '../../../cluster/interfaces/events.ts'
import type { ReportedEvent, SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { sentencesOf } from '../../headline/facts.ts'
import { explain } from '../../headline/why.ts'
import { shownOperation } from '../../store/operations.ts'
import { type RunRecords, recordsOf, type Symptom } from '../records/records.ts'
import { originOf } from './origin.ts'
import { lossBetween } from './responses.ts'

const nodes = ['n1', 'n2', 'n3']
const node = 'n1'
const link = { from: node, to: 'n2' }
const links = [link, { from: node, to: 'n3' }]
const killed = { type: 'node-dead', node, wanted: true, how: 'SIGKILL' } as const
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

test.each<[string, SystemEvent[]]>([
  ['a pause', pause(19, 19.9)],
  ['a death', [at(19, killed), at(19.9, { type: 'node-started', node })]],
  ['a power cut', [at(19, { ...killed, cause: 'power-cut', lostBytes: 34 }), at(19.9, { type: 'node-started', node })]],
  ['a wrong clock', [at(19, { type: 'clock-set', node, offsetUs: -3e6, ratePpm: 0 })]],
  ['a full disk', [at(19, { type: 'disk-broken', node, how: 'enospc' })]],
  ['a wipe', [at(19, { type: 'node-wiped', node })]],
  ['a new member', [at(19, { type: 'member', node, state: 'learner', why: '' })]],
  ['an election', [role(19.9, 'leader')]],
])('no sentence blames %s just before a broken rule, a crash or a wrong read', (_title, events) => {
  const invariant = { name: 'log-matching', node, timeUs: 20e6, term: 1, sentence: '' }
  const operations = [op(20, 'read', node)]
  const all = [
    explained({ type: 'rule', timesUs: [20e6] }, { invariant, events }),
    explained({ type: 'crash', timesUs: [20e6] }, { events: [...events, at(20, { ...killed, wanted: false })] }),
    explained(anomaly('stale read', operations), { operations, events }),
  ]
  expect(all.flatMap(({ why = [], circumstances = [] }) => [why, circumstances].flat())).toEqual([])
})

test('a node that was already dead does not die of a power cut during a loss', () => {
  const cut = { ...killed, cause: 'power-cut', how: 'power cut' } as const
  const events = [at(1, killed), at(6, cut), at(6, { ...cut, node: 'n2' })]
  const records = recordsOf({ type: 'crash', timesUs: [9e6] }, { operations: [], faults: [], events })
  const read = (timeUs: number) => ({ node: 'n3', f: 'read', isRead: true, callUs: timeUs, timeUs })
  const loss = lossBetween({ had: read(5e6), lacked: read(8e6) }, records)
  expect(sentencesOf(loss).at(-1)).toBe('In between, n2 died (power cut)')
})

test('the origin of a crash names its node', () => {
  const events = [role(1, 'leader'), ...pause(2, 3), ...pause(4, 5), at(60, { ...killed, wanted: false })]
  expect(originOf({ type: 'crash', timesUs: [60e6] }, { operations: [], faults: [], events }).actor).toBe(node)
})

test.each([
  ['n1 was isolated just as it responded.', []],
  ['n1 had been isolated for 5 s.', [at(3, { type: 'message-held', id: 1, link, message: 'any' })]],
])('a partition begins with the response: %s', (why, held) => {
  const operations = [op(5, 'read', node)]
  const events = [...held, ...links.map((each) => at(5, { type: 'link-cut', link: each }))]
  expect(explained(anomaly('stale read', operations), { operations, events })).toMatchObject({
    why,
    traits: ['partitioned'],
  })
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

test('a node that its log calls a follower may still claim to lead', () => {
  const operations = [op(9, 'read', node)]
  const events = [
    role(1, 'leader'),
    at(3, { type: 'trace', node: 'n2', event: { type: 'role', role: 'leader', term: 4 } }),
    report(4, { type: 'role', role: 'follower', term: 0, isLogged: true }),
  ]
  const detailsWith = (more: SystemEvent[]) =>
    explained(anomaly('stale read', operations), { operations, events: [...events, ...more] }).circumstances
  expect(detailsWith([])).toEqual(['n1 and n2 both claimed to lead.'])
  expect(detailsWith([role(4.1, 'follower')])).toBeUndefined()
})

test.each([
  [[undefined, undefined], true],
  [['a', 'b'], false],
])('two leaders of the groups %j at the end of a stuck run are rivals: %s', (groups, areRivals) => {
  const statuses = groups.map((group, place) => ({
    node: `n${place + 1}`,
    role: 'leader',
    term: 0,
    leader: undefined,
    commit: 5,
    applied: 5,
    counters: {},
    ...(group && { group }),
  }))
  const { why = '' } = explained({ type: 'recovery', timesUs: [] }, { statuses })
  expect(why.includes('n1 and n2 both claimed to lead.')).toBe(areRivals)
})

test.each([
  ['stale read', true],
  ['double apply', false],
  ['value of a failed write', false],
])('that a follower served a %s is a cause only if its lag can explain it', (kind, isCause) => {
  const leads = at(1, { type: 'trace', node: 'n2', event: { type: 'role', role: 'leader', term: 3 } })
  const events = [leads, at(18, killed), at(19, { type: 'node-started', node })]
  const symptom = anomaly(kind, [op(20, 'read', node)])
  const origin = originOf(symptom, { operations: [op(20, 'read', node)], faults: [], events })
  const explanation = explain({ origin, anomaly: { class: kind, core: [], key: 'k', sentence: '', confirmed: true } })
  expect(explanation.why?.includes('n1 was not the leader')).toBe(isCause)
})

test.each([
  [7, 'n2'],
  [8, node],
])('a read of the value %i of a failed write blames only the refusal of that value', (value, actor) => {
  const [{ invocation, completion }, read] = [op(19, 'write', 'n2'), op(20, 'read', node)]
  const refused: Matched = { invocation: { ...invocation, value: 7 }, completion: { ...completion!, type: 'fail' } }
  const symptom = anomaly('value of a failed write', [read])
  const focused = { ...symptom.anomaly!, focus: { wrong: 0, flaw: 'unexpected', value } } as const
  const origin = originOf({ ...symptom, anomaly: focused }, { operations: [refused, read], faults: [], events: [] })
  expect(origin.actor).toBe(actor)
})

function explained(symptom: Symptom, { events = [], ...observed }: Partial<RunRecords>) {
  const started = nodes.map((each) => at(-1, { type: 'node-started', node: each }))
  const origin = originOf(symptom, { operations: [], faults: [hold], events: [...started, ...events], ...observed })
  return explain({ origin })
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
