import type { HistoryEvent } from 'porcupine-ts/formats'
import { describe, expect, test } from 'vitest'
import { TrialError } from '../../../cluster/definitions/clients/trial.ts'
import type { NodeStatus } from '../../../cluster/interfaces/system.ts'
import { livenessCheckName } from '../../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence, Recovery } from '../../../nemesis/plan/plan.ts'
import { headlineOf } from '../../../results/headline/headline.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import type { OutcomeName } from '../../../results/store/outcome.ts'
import { workloads } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import type { Conditions } from './facts.ts'
import { judge } from './judge.ts'
import type { SessionResult } from './session-result.ts'
import { harnessErrorOf } from './session-result.ts'

const crash = (node: string, how: string) => ({ timeUs: 1, type: 'node-dead', node, wanted: false, how }) as const
const plan = planOf({ seed: '1', nodes: 3, faults: ['partition', 'kill', 'pause'] })
const calm: Conditions = { lagMs: 4.4 }

const events = served(60)
const back: Recovery = { servedMs: 40, caughtUpMs: 90, behind: [], boundMs: 15_000 }
const effective = evidence('kill', { beganUs: 2_000_000, effect: 'n1 died' })
const missed = evidence('pause', { beganUs: 4_000_000 })
const skipped = evidence('partition', { skipped: "the system has no control 'links'" })

const notServed: Recovery = {
  behind: ['no node answered; last error: n1: time-out'],
  boundMs: 15_000,
}
const brokenInvariant: NonNullable<Conditions['audited']> = {
  invariant: {
    name: 'election-safety',
    node: 'n2',
    term: 1,
    timeUs: 5,
    sentence: 'n1 and n2 both became leader of term 1',
  },
}
const notCaughtUp: Recovery = { servedMs: 40, behind: ['n2: applied 3 of 9'], boundMs: 15_000 }

test('a run without failures is valid, and its cause describes what was proved', () => {
  const status: NodeStatus = {
    node: 'n1',
    role: 'leader',
    term: 2,
    leader: 'n1',
    commit: 9,
    applied: 9,
    counters: {},
  }
  const { checker, ...outcome } = judge(plan, workloads.register, left({ nodes: [status] }), calm)
  expect(outcome).toEqual({
    outcome: 'valid',
    failures: [],
    verdict: 'valid',
    cause:
      '60 operations succeeded on 6 keys of raft-kv (3 nodes), under 1 fault that took effect. The history shows that each key behaved as a single copy, in an order that respects real time',
    counts: { ok: 60, fail: 0, info: 0, keys: 6 },
    recovery: back,
    nodes: [status],
    faults: { planned: 1, begun: 1, tookEffect: 1 },
    notes: [],
  })
  expect(checker.partitions).toBe(6)
})

test.each(['register', 'queue', 'log'] as const)(
  'a crash before the first operation of %s has no note about the history',
  (name) => {
    const result = left({ history: [], evidence: [], crashes: [crash('n1', 'exit 1')] })
    const judged = judge({ ...plan, workload: { name, options: {} } }, workloads[name], result, { lagMs: 900 })
    expect(judged).toMatchObject({ outcome: 'node-crash', notes: [] })
  },
)

test.each([
  [1, 'stale read', false],
  [2, 'lost acknowledged write', true],
])('a run frozen after %i reads of an old value has a %s, and says if the loss is unproven', (reads, kind, isNoted) => {
  const again = Array.from({ length: reads - 1 }, () => stale().slice(-2))
  const history = stamped([...stale(), ...again.flat()])
  const operation = { id: 0, process: 0, input: { f: 'read' } as const, output: undefined, call: 0, return: 1 }
  const alarm = { key: 'k0', operation, time: 1, isExact: true, init: { value: null, version: 0 }, operations: [] }
  const { anomaly, notes } = outcomeJson(
    judge(plan, workloads.register, left({ history, frozen: { alarm, timeUs: 2 } })),
  )
  expect(anomaly?.class).toBe(kind)
  expect(notes.some((note) => note.includes('may only have been stale'))).toBe(isNoted)
})

test.each([
  [0, []],
  [2, [expect.stringContaining('removed nodes exited with an error: n3 at 2.000 s (exit 2)')]],
])('a removed node that exits with %i is no crash, and an error gets a note', (exitCode, notes) => {
  const events: SessionResult['events'] = [
    { timeUs: 1_000_000, type: 'member', node: 'n3', state: 'removed', why: '' },
    { timeUs: 2_000_000, type: 'node-dead', node: 'n3', wanted: false, how: `exit ${exitCode}`, exitCode },
  ]
  expect(judge(plan, workloads.register, left({ events }))).toMatchObject({ outcome: 'valid', notes })
})

test.each<[string, OutcomeName, string, Partial<SessionResult>, Partial<Conditions>?]>([
  ['a stale read', 'illegal', 'k0', { history: stale() }],
  ['no node served', 'stuck', 'after the last fault and a wait of 15 s, no node answered', { recovery: notServed }],
  [
    'a node that has not caught up',
    'stuck',
    'some nodes had not caught up (n2: applied 3 of 9)',
    { recovery: notCaughtUp },
  ],
  ['a broken invariant', 'invariant', 'n1 and n2 both became leader of term 1', {}, { audited: brokenInvariant }],
  ['a node that crashed', 'node-crash', 'n3 exited unexpectedly (exit 70)', { crashes: [crash('n3', 'exit 70')] }],
  [
    'link proxies that died',
    'harness',
    'the link proxies died: exit 1',
    { harness: [{ what: 'the link proxies died: exit 1' }] },
  ],
  [
    'two open ops of one process',
    'harness',
    'the history contradicts itself',
    { history: [...events, invoke(0, 'k0', -1), invoke(0, 'k0', -2)] },
  ],
  [
    'a checker without a budget',
    'unknown',
    'reached its limit after',
    { history: served(60, 10) },
    { limits: { maxConfigurations: 0 } },
  ],
  [
    'a fault without effect',
    'vacuous',
    'the fault pause had no effect: there is no evidence that it took effect',
    { evidence: [effective, missed] },
  ],
  ['a fault without a control', 'vacuous', "had no effect: the system has no control 'links'", { evidence: [skipped] }],
  [
    'a partition of nodes that talked only outside the main phase',
    'vacuous',
    'the fault partition had no effect',
    {
      evidence: [evidence('partition', { beganUs: 2_000_000 })],
      traffic: { betweenNodes: 0, withServices: 0, ops: 60, perOp: 0 },
    },
  ],
  ['keys that could not be read', 'stuck', '2 keys could not be read (k1, k2)', { unread: ['k1', 'k2'] }],
  ['a run with only 49 ops', 'vacuous', 'only 49 operations succeeded', { history: served(49) }],
  [
    'a run with one answer in 25 ops',
    'vacuous',
    'only 60 of 1,500 operations succeeded',
    { history: [...served(60), ...refused(1440)] },
  ],
  [
    'a system that was down under faults',
    'vacuous',
    'the system served requests in only 1 of 20 seconds',
    { evidence: [evidence('kill', { beganUs: 500_000, endedUs: 19_900_000, effect: 'n1 died' })] },
  ],
  [
    'Ctrl-C in the main phase',
    'vacuous',
    'interrupted before the recovery',
    { isInterrupted: true, recovery: undefined },
  ],
  ['Ctrl-C in the final phase', 'vacuous', 'interrupted before its final reads', { isInterrupted: true }],
])('%s: %s', (_title, outcome, cause, result, conditions = {}) => {
  const judged = judge(plan, workloads.register, left(result), { ...calm, ...conditions })
  expect([judged.outcome, summaryText(judged)]).toEqual([outcome, expect.stringContaining(cause)])
  expect(judged.notes).toEqual([])
})

test.each<[OutcomeName, Partial<SessionResult>]>([
  ['stuck', { recovery: notServed }],
  ['invariant', { isInterrupted: true }],
])('a broken invariant comes after what clients saw, and before inconclusive outcomes: %s', (outcome, result) => {
  const judged = judge(plan, workloads.register, left(result), { ...calm, audited: brokenInvariant })
  expect(outcomeJson(judged)).toMatchObject({ outcome, ...brokenInvariant })
  expect(judged.failures.map(summaryText).join()).toContain('n1 and n2 both became leader of term 1')
})

test('a late tester gets a note only if it may have hidden an anomaly', () => {
  const notes = (lagMs: number, result = {}) => judge(plan, workloads.register, left(result), { lagMs }).notes
  expect(notes(1250)).toEqual([expect.stringContaining('1250 ms late')])
  expect(notes(80)).toEqual([])
  expect(notes(1250, { history: stale() })).toEqual([])
})

test('crashes of one kind are reported once, and the title counts them', () => {
  const crashes = [
    crash('n3', 'exit 2 at 1001'),
    crash('n1', 'exit 2 at 2002'),
    crash('n3', 'exit 2 at 3003'),
    crash('n2', 'SIGSEGV'),
  ]
  expect(outcomeJson(judge(plan, workloads.register, left({ crashes })))).toMatchObject({
    title: 'Node crash: n1, n3 (3 crashes)',
    cause: 'n1, n3 exited unexpectedly, 3 times in all (exit 2 at 1001)',
    problems: [{ count: 3 }, { type: 'crash', cause: 'n2 exited unexpectedly (SIGSEGV)', count: 1 }],
    notes: [],
  })
})

test('a refused change of members is not called a fault without effect', () => {
  const refusedChange = evidence('membership', { beganUs: 1, unconfirmed: 'not removed n2: unhealthy cluster' })
  const changes = [evidence('membership', { beganUs: 1, effect: 'removed n3' }), refusedChange]
  expect(judge(plan, workloads.register, left({ evidence: changes })).notes).toEqual([
    '1 membership change did not complete (not removed n2: unhealthy cluster)',
  ])
})

test('a node without a successful operation is named, and its address is questioned only if it never responded', () => {
  const history = [...events, ...refused(1)].map((event) => ({ ...event, node: event.error ? 'n3' : 'n1' }))
  const refusal = { ...history.at(-1)!, error: 'status 404' }
  const notes = (last: HistoryEvent) =>
    judge(plan, workloads.register, left({ history: [...history.slice(0, -1), last] }), calm).notes
  expect(notes(refusal)).toEqual(['no operation succeeded at n3 (status 404)'])
  for (const error of ['time-out', 'connect ECONNREFUSED 127.0.0.1:1', 'getaddrinfo ENOTFOUND n3.test']) {
    expect(notes({ ...refusal, error })[0]).toBe(`n3 never responded (${error}). Check its address in the definition`)
  }
  for (const error of ['not_leader', 'status 409: not the leader']) expect(notes({ ...refusal, error })).toEqual([])
})

test.each([
  ['n1', 'status 409', []],
  ['n2', 'status 409', ['no operation succeeded at n3 (status 409)']],
  ['n1', 'time-out', [expect.stringContaining('n3 never responded')]],
])('a follower may refuse all requests if only the leader serves: %s leads, %s', (node, error, notes) => {
  const history = [...events, ...refused(1)].map((each) =>
    each.error ? { ...each, node: 'n3', error } : { ...each, node: 'n1' },
  )
  const elected = { type: 'trace', node, timeUs: 0, event: { type: 'role', role: 'leader', term: 1 } } as const
  expect(judge(plan, workloads.register, left({ history, events: [elected] }), calm).notes).toEqual(notes)
})

describe('a node that never came back is not valid', () => {
  const started = [{ timeUs: 1, node: 'n2', type: 'node-started' }] as const
  const flipped = [{ timeUs: 1, node: 'n2', type: 'disk-broken', how: 'flip' }] as const
  test.each<[string, boolean, Recovery, SessionResult['events'], string]>([
    [
      'the tester restarted it',
      false,
      back,
      started,
      'stuck: after the last fault and a wait of 15 s, n2 had not come back',
    ],
    [
      'the tester damaged its files',
      false,
      back,
      flipped,
      'vacuous: after the last fault and a wait of 15 s, n2 had not come back',
    ],
    ['`restart` started nothing', true, back, started, 'harness: n2 accepted no connection after the restart'],
    ['it was needed for a majority', true, notServed, started, 'harness: n2 accepted no connection'],
    [
      'it stays frozen',
      true,
      back,
      [],
      'harness: after the last fault and a wait of 15 s, n2 had not come back. Do the commands',
    ],
    [
      'all nodes run, and none serves',
      true,
      notServed,
      [],
      'stuck: after the last fault and a wait of 15 s, no node answered',
    ],
  ])('%s', (_title, isByCommand, recovery, events, expected) => {
    const absent = { nodes: ['n2'], isByCommand }
    const { outcome, cause } = outcomeJson(
      judge(plan, workloads.register, left({ events, recovery: { ...recovery, absent } })),
    )
    expect(`${outcome}: ${cause}`).toContain(expected)
  })
})

test.each([
  ['no service', notServed],
  ['an absent node', { ...back, absent: { nodes: ['n2'], isByCommand: false } }],
])('a run without faults and with %s names no last fault', (_title, recovery) => {
  for (const evidence of [[], [{ planned: effective.planned }]])
    expect(summaryText(judge(plan, workloads.register, left({ evidence, recovery })))).toContain(
      'after a main phase without faults and a wait of 15 s',
    )
})

test.each([
  ['drawn', 3, 'valid'],
  ['drawn', 2, 'vacuous'],
  ['named', 21, 'vacuous'],
])('with a %s fault that had no effect and %i that had one, a run is %s', (how, effects, outcome) => {
  const result = left({ evidence: [missed, ...Array<FaultEvidence>(effects).fill(effective)] })
  expect(judge({ ...plan, planning: { hasDrawnFaults: how === 'drawn' } }, workloads.register, result).outcome).toBe(
    outcome,
  )
})

test.each([
  ['dead', 60, 'valid'],
  ['dead', 49, 'vacuous'],
  ['back', 60, 'vacuous'],
])('with 2,000 failures at a node that is %s and %i successes, a run is %s', (state, oks, outcome) => {
  const attempt = (type: 'invoke' | 'fail'): HistoryEvent => ({ ...events[0]!, type, node: 'n3' })
  const history = stamped([
    ...served(oks),
    ...Array.from({ length: 2000 }, () => [attempt('invoke'), attempt('fail')]).flat(),
  ])
  const dead = { timeUs: -2, type: 'node-dead', node: 'n3', wanted: true, how: 'killed' } as const
  const lives = state === 'dead' ? [dead] : [dead, { timeUs: -1, type: 'node-ready', node: 'n3' } as const]
  expect(judge(plan, workloads.register, left({ history, events: lives })).outcome).toBe(outcome)
})

test('a run whose only faults are those of liveness checks says why it is vacuous', () => {
  const ofCheck = { ...effective, planned: { ...effective.planned, composite: livenessCheckName } }
  const withScenarios = planOf({ seed: 'v6-10', nodes: 3 })
  expect(judge(withScenarios, workloads.register, left({ evidence: [ofCheck] }))).toMatchObject({
    outcome: 'vacuous',
    cause: 'no scenario began in time, and the faults of liveness checks do not count. Raise --time',
  })
  expect(headlineOf(judge(withScenarios, workloads.register, left({ evidence: [ofCheck] }))).title).toBe(
    'Inconclusive: no fault began outside of liveness checks',
  )
})

test('one refuted fault makes a run vacuous, and unconfirmed ones do if they are all of their kind', () => {
  const judged = (...all: FaultEvidence[]) => judge(plan, workloads.register, left({ evidence: all }))
  const unconfirmed = evidence('partition', { unconfirmed: 'nothing changed' })
  expect(judged(effective, evidence('kill', { refuted: 'n2 responded' }))).toMatchObject({
    outcome: 'vacuous',
    cause: 'the fault kill was refuted: n2 responded',
  })
  expect(judged(unconfirmed)).toMatchObject({
    outcome: 'vacuous',
    cause: 'the fault partition is unconfirmed: nothing changed',
  })
  expect(judged(unconfirmed, evidence('partition', { effect: 'writes stopped' }))).toMatchObject({
    outcome: 'valid',
    cause: expect.stringContaining('under 1 fault that took effect'),
    notes: ['1 partition fault could not be confirmed (nothing changed)'],
  })
})

test('if a fault was left out, the outcome has a note and stays valid', () => {
  const judged = judge(
    { ...plan, planning: { leftOut: { kill: 'nodes keep no data' } } },
    workloads.register,
    left({}),
    calm,
  )
  expect([judged.outcome, judged.notes[0]]).toEqual(['valid', 'the fault kill was left out: nodes keep no data'])
})

test('the outcome says so if the same node led all the time under faults', () => {
  const { notes, outcome } = judge(plan, workloads.register, left({ onlyLeader: 'n2' }), calm)
  expect([outcome, notes[0]]).toEqual(['valid', expect.stringContaining('only n2 was ever leader')])
  expect(judge(plan, workloads.register, left({ onlyLeader: 'n2', evidence: [] }), calm).notes).toEqual([])
})

test('a run is valid if each kind of fault took effect at least once', () => {
  const judged = judge(
    plan,
    workloads.register,
    left({ evidence: [missed, effective, evidence('pause', { effect: 'n2 froze', beganUs: 1 })] }),
    calm,
  )
  expect([judged.outcome, judged.faults]).toEqual(['valid', { planned: 3, begun: 3, tookEffect: 2 }])
})

describe('if a run has several failures', () => {
  const wrongs: [OutcomeName, Partial<SessionResult>, Partial<Conditions>][] = [
    ['illegal', { history: stale() }, {}],
    ['node-crash', { crashes: [crash('n1', 'exit 70')] }, {}],
    ['harness', { harness: [{ what: 'a proxy died' }] }, {}],
    ['stuck', { recovery: notCaughtUp }, {}],
    ['unknown', { history: served(60, 10) }, { limits: { maxConfigurations: 0 } }],
    ['vacuous', { evidence: [missed] }, {}],
  ]

  test('a mistake that several clients have met is named once', () => {
    const judged = judge(
      plan,
      workloads.register,
      left({ harness: [{ what: 'wrong result' }, { what: 'wrong result' }] }),
      calm,
    )
    expect(judged).toMatchObject({ cause: 'wrong result', notes: [] })
  })

  test.each(wrongs.slice(0, -1).map(([name], at) => [name, at] as const))(
    '%s is the outcome, and less severe reasons are failures or notes',
    (name, at) => {
      // A history is illegal or undecided, never both.
      const below = wrongs.slice(at).filter(([other]) => name !== 'illegal' || other !== 'unknown')
      const result = Object.assign({}, ...below.map(([, wrong]) => wrong))
      const conditions = Object.assign({}, calm, ...below.map(([, , condition]) => condition))
      const judged = judge(plan, workloads.register, left(result), conditions)
      const lesser = judged.notes.map((note) => /^also (\S+): /.exec(note)?.[1] ?? 'vacuous')
      const names = below.map(([other]) => other)
      const isOfSystem = (other: string) => ['illegal', 'node-crash', 'stuck'].includes(other)
      expect(judged.outcome).toBe(name)
      expect((judged.failures ?? []).map(({ outcome }) => outcome)).toEqual(names.filter(isOfSystem))
      // A proved failure needs no note about a fault without effect.
      const isNoted = (other: string) => !isOfSystem(other) && !(other === 'vacuous' && isOfSystem(name))
      expect(lesser).toEqual(names.slice(1).filter(isNoted))
    },
  )
})

test('an interrupted run with an anomaly is illegal', () => {
  const judged = judge(
    plan,
    workloads.register,
    left({ history: stale(), isInterrupted: true, recovery: undefined }),
    calm,
  )
  expect(judged.outcome).toBe('illegal')
  expect(judged.notes[0]).toContain('the run was interrupted')
  expect(outcomeJson(judged).anomaly).toMatchObject({ key: 'k0', confirmed: true })
})

test('an anomaly has a class, a sentence, a core, and the weaker models that the key satisfies', () => {
  const { anomaly, cause } = outcomeJson(judge(plan, workloads.register, left({ history: stale() }), calm))
  expect(anomaly).toMatchObject({
    class: 'stale read',
    sentence:
      'stale read: c0 got the acknowledgement of a write of 9 to k0 at 0.019 s. Afterwards c0 read k0=1 at 0.121 s. Nothing wrote 1 again.',
    confirmed: true,
    weaker: {
      sequential: 'no',
      text: 'The key is not even sequentially consistent. It breaks read your writes. It keeps monotonic reads, monotonic writes and writes follow reads.',
    },
  })
  expect(cause).toBe(anomaly?.sentence)
  expect(anomaly?.core.map(({ text }) => text)).toEqual(expect.arrayContaining([expect.stringContaining('9')]))
  expect(anomaly?.proof?.at(-1)).toMatchObject({ kind: 'refused' })
})

test('an outcome says what was known about the nodes only if the events of the system are known', () => {
  const result = left({ history: stale().map((event) => ({ ...event, node: 'n1' })), evidence: [] })
  const events = [{ timeUs: 0, type: 'node-ready', node: 'n2' }] as const
  expect(outcomeJson(judge(plan, workloads.register, { ...result, events }, calm)).why).toBe('The run had no faults.')
  expect(outcomeJson(judge(plan, workloads.register, result, calm)).why).toBeUndefined()
})

test('an anomaly before any fault points to check-system, if the system has a definition file', () => {
  const events = [{ timeUs: 0, type: 'node-ready', node: 'n2' }] as const
  const result = left({ history: stale().map((event) => ({ ...event, node: 'n1' })), evidence: [], events })
  const notesFor = (name: string, given = result): string =>
    judge({ ...plan, system: { ...plan.system, name } }, workloads.register, given, calm).notes.join()
  expect(notesFor('./store.yaml')).toContain('run: npx faultline check-system ./store.yaml --workload register')
  expect(notesFor('etcd')).not.toContain('check-system')
  const planned = { id: 'f1', fault: 'pause', target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 1 } as const
  const evidence = [{ planned, beganUs: 0, effect: 'n1 was paused' }]
  expect(notesFor('./store.yaml', { ...result, evidence })).not.toContain('check-system')
  // The example is on a key that failed after the fault, or its cause is unknown.
  expect(notesFor('./store.yaml', { ...result, events: [] })).toContain('check-system')
})

test('the nodes of the operations are explained that the sentence is about', () => {
  const op = (node: string, f: string, value: number | null): Omit<HistoryEvent, 'index' | 'timeUs'>[] => [
    { process: 0, node, type: 'invoke', f, key: 'k9', ...(f === 'write' ? { value } : {}) },
    { process: 0, node, type: 'ok', f, key: 'k9', output: f === 'read' ? { value } : {} },
  ]
  const lost = [op('n1', 'delete', null), op('n2', 'write', 5), op('n3', 'read', null), op('n3', 'read', null)].flat()
  const events = [
    { timeUs: 0, type: 'node-ready', node: 'n1' },
    { timeUs: 1500, type: 'node-paused', node: 'n1' },
  ] as const
  const { anomaly, why } = outcomeJson(judge(plan, workloads.register, left({ history: stamped(lost), events }), calm))
  expect(anomaly).toMatchObject({ class: 'lost acknowledged write', mentioned: [1, 2] })
  expect(anomaly?.focus).toEqual({ wrong: 2, flaw: 'outdated', value: 5, found: null, source: 1 })
  expect(anomaly?.proof?.at(-1)).toMatchObject({ op: 2, text: 'expected 5, got absent' })
  expect(anomaly?.core.map(({ f }) => f)).toEqual(['delete', 'write', 'read'])
  expect(why).toBe(
    'The value was acknowledged via n2 at 0.003 s, and first missing via n3 at 0.005 s. ' + 'No fault had begun yet.',
  )
})

test('an anomaly with a name is preferred to one that has none', () => {
  const cas = { process: 1, f: 'cas', key: 'k9', value: [null, 1] }
  const refused = [{ ...cas, type: 'invoke' } as const, { ...cas, type: 'ok', output: { swapped: false } } as const]
  const judged = (history: HistoryEvent[]) => judge(plan, workloads.register, left({ history: stamped(history) }), calm)
  expect(outcomeJson(judged([...served(60), ...stamped(refused)])).anomaly).toMatchObject({
    key: 'k9',
    class: 'no order',
  })
  expect(outcomeJson(judged([...stale(), ...stamped(refused)])).anomaly).toMatchObject({
    key: 'k0',
    class: 'stale read',
  })
})

test('a key that lost an append is named rather than one with a stale read, after the size of the damage', () => {
  const ops: [f: string, key: string, value: string][] = [
    ...[1, 2, 3].map((at): [string, string, string] => ['append', 'k1', `${at} `]),
    ['append', 'k0', '1 '],
    ...['', '1 ', '1 '].map((value): [string, string, string] => ['read', 'k0', value]),
    ...['2 3 ', '2 3 '].map((value): [string, string, string] => ['read', 'k1', value]),
  ]
  const history = ops.flatMap(([f, key, value]): Omit<HistoryEvent, 'index' | 'timeUs'>[] => {
    const op = { process: 0, f, key, ...(f === 'append' ? { value } : {}) }
    return [
      { ...op, type: 'invoke' },
      { ...op, type: 'ok', output: f === 'read' ? { value } : {} },
    ]
  })
  const { anomaly, cause } = outcomeJson(judge(plan, workloads.append, left({ history: stamped(history) }), calm))
  expect(anomaly).toMatchObject({ key: 'k1', class: 'lost acknowledged write', confirmed: true })
  expect(cause).toBe(
    'lost acknowledged write, 1 of 4 acknowledged appends (25 %): c0 got the acknowledgement of an append of "1 " to k1 at 0.001 s. No later read contains it.',
  )
})

test.each([{ maxConfigurations: 0 }, { timeLimitMs: 0 }])(
  'an undecided history (%o) is unknown, with advice for each key',
  (limits) => {
    const { outcome, undecided, cause } = outcomeJson(
      judge(plan, workloads.register, left({ history: served(60, 10) }), {
        ...calm,
        limits,
      }),
    )
    expect(outcome).toBe('unknown')
    expect(undecided?.map(({ key }) => key)).toEqual(['k0', 'k1', 'k2'])
    expect(cause).toContain('. Undecided on key k0: ')
  },
)

/** Returns a result without failures, except for the given fields. */
function left(wrong: Partial<SessionResult>): SessionResult {
  return {
    history: events,
    events: [],
    evidence: [effective],
    recovery: back,
    nodes: [],
    crashes: [],
    unread: [],
    harness: [],
    isInterrupted: false,
    ...wrong,
  }
}

/** Returns `ops` acknowledged writes, ten for each key. `abreast` of them are concurrent. */
function served(ops: number, abreast = 1): HistoryEvent[] {
  const list: Omit<HistoryEvent, 'index' | 'timeUs'>[] = []
  for (let first = 0; first < ops; first += abreast) {
    const group = Array.from({ length: Math.min(abreast, ops - first) }, (_none, at) => first + at)
    for (const op of group) list.push(invoke(op % abreast, `k${Math.floor(op / 10)}`, op))
    for (const op of group)
      list.push({ process: op % abreast, type: 'ok', f: 'write', key: `k${Math.floor(op / 10)}`, output: {} })
  }
  return stamped(list)
}

/** Returns a history in which a read returns an overwritten value. */
function stale(): HistoryEvent[] {
  const read = { process: 0, f: 'read', key: 'k0' } as const
  const again = [
    { ...read, type: 'invoke' },
    { ...read, type: 'ok', output: { value: 1 } },
  ] as const
  return stamped([...served(60), ...again])
}

function refused(ops: number): HistoryEvent[] {
  return stamped(
    Array.from({ length: ops }, () => [
      invoke(0, 'k0', -1),
      { process: 0, type: 'fail', f: 'write', key: 'k0', error: 'not_leader' } as const,
    ]).flat(),
  )
}

function invoke(process: number, key: string, value: number): HistoryEvent {
  return { index: 0, timeUs: 0, process, type: 'invoke', f: 'write', key, value }
}

function stamped(list: readonly Omit<HistoryEvent, 'index' | 'timeUs'>[]): HistoryEvent[] {
  return list.map((event, index) => ({ ...event, index, timeUs: index * 1000 }))
}

function evidence(fault: string, what: Partial<FaultEvidence>): FaultEvidence {
  return { planned: { id: 'f1', fault, target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 100 }, ...what }
}

test.each<[string | undefined, Partial<SessionResult>]>([
  ['start', { harness: [{ what: 'no start' }], startError: new Error('the port is taken') }],
  ['trial', { harness: [{ what: 'no start' }], startError: new TrialError('no read') }],
  ['definition', { harness: [harnessErrorOf({ timeUs: 0, type: 'harness', what: 'no id', isInDefinition: true })] }],
  ['workload', { harness: [{ what: 'it threw', kind: 'workload' }] }],
  ['fault', { evidence: [evidence('kill', { mistake: 'it threw' })] }],
  [undefined, { harness: [{ what: 'the proxy read no definition' }] }],
])('the kind of a setup error follows from its source: %s', (kind, result) => {
  const { outcome, setupError } = judge(plan, workloads.register, left(result))
  expect([outcome, setupError?.kind]).toEqual(['harness', kind])
})

test('a run whose clients never began has no notes about its operations', () => {
  const result = left({
    history: [],
    evidence: [],
    harness: [{ what: 'no start' }],
    startError: new Error('the port is taken'),
  })
  expect(judge(plan, workloads.register, result, { lagMs: 440 }).notes).toEqual([])
})

test('an interruption is recorded, also if the history is illegal', () => {
  const outcome = judge(plan, workloads.register, left({ history: stale(), isInterrupted: true }))
  expect(outcome).toMatchObject({ outcome: 'illegal', isInterrupted: true })
})

test.each<[OutcomeName, Partial<SessionResult>]>([
  ['harness', { crashes: [crash('n1', 'exit 1')] }],
  ['harness', { history: stale() }],
  ['harness', { recovery: notServed }],
  ['vacuous', { history: served(5) }],
  ['valid', {}],
])('after an error of an overlay, a run is %s and has no problem of the store (%#)', (outcome, result) => {
  const judged = judge(plan, workloads.register, left({ ...result, writeError: { kind: 'overlay', message: 'EXDEV' } }))
  expect(judged).toMatchObject({ outcome, failures: [] })
  expect(headlineOf(judged).title.includes('overlay')).toBe(outcome === 'harness')
})

test('an interrupted call voids a crash, but neither a pass nor a wrong response', () => {
  const writeError = { kind: 'signal', message: 'EINTR' } as const
  const outcomeOf = (result: Partial<SessionResult>) =>
    judge(plan, workloads.register, left({ ...result, writeError })).outcome
  expect([outcomeOf({}), outcomeOf({ crashes: [crash('n1', 'exit 1')] })]).toEqual(['valid', 'harness'])
  expect(outcomeOf({ history: stale() })).toBe('illegal')
})

test.each<[OutcomeName, isStray: boolean, Partial<SessionResult>]>([
  ['unknown', true, { history: stale() }],
  ['unknown', true, { crashes: [crash('n1', 'exit 1')] }],
  ['unknown', true, { recovery: notServed }],
  ['valid', true, {}],
  ['illegal', false, { history: stale() }],
])('a run is %s after a failed write that was stray: %s (%#)', (outcome, isStray, result) => {
  const hit = { timeUs: 1, type: 'disk-hit', node: 'n1', effect: 'enospc', file: 'db', call: 'write' } as const
  const judged = judge(plan, workloads.register, left({ ...result, events: [{ ...hit, ...(isStray && { isStray }) }] }))
  expect([judged.outcome, judged.failures.length > 0]).toEqual([outcome, !isStray])
})

test('a failure that showed before a stray hit stands', () => {
  const hit = { timeUs: 9e9, type: 'disk-hit', node: 'n1', effect: 'enospc', file: 'db', call: 'write' } as const
  const result = left({ history: stale(), events: [{ ...hit, isStray: true }] })
  expect(judge(plan, workloads.register, result).outcome).toBe('illegal')
})

test.each<Partial<SessionResult>>([{}, { crashes: [crash('n1', 'exit 1')] }, { history: stale() }])(
  'a refused write is a mistake in the set-up, whatever else has happened (%#)',
  (result) => {
    const writeError = { kind: 'write', message: 'n1 tried to write' } as const
    const judged = judge(plan, workloads.register, left({ ...result, writeError }))
    expect(judged).toMatchObject({ outcome: 'harness', failures: [], setupError: writeError })
  },
)
