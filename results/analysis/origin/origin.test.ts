import type { HistoryEvent, Json, Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { causeOfFailure } from '../../findings/origins.ts'
import { anomalyTitle } from '../../headline/headline.ts'
import { explain } from '../../headline/why.ts'
import { shownOperation } from '../../store/operations.ts'
import type { RunRecords } from '../records/records.ts'
import { originOf } from './origin.ts'

const nodes = ['n1', 'n2', 'n3']
const started = nodes.map((node): SystemEvent => ({ timeUs: -1e6, type: 'node-started', node }))
const lost = 'lost acknowledged write'

/** The example of the checker has the write and the last read. The value vanished between 3 s and 6 s. */
const register = [op(0.5, 'write', 1), op(1, 'write', 2), read(2, 2), read(3, 2), read(6, 1), read(9, 1)]
const period = 'The value was last read via n1 at 3.000 s, and first missing via n1 at 6.000 s.'

test('a loss is explained between the last read with the value and the first one without it', () => {
  const events = [leader(1.5, 'n1', 1), leader(4, 'n2', 2), leader(7, 'n3', 3)]
  const faults = [
    fault('pause', 1, 2),
    fault('partition', 3.5, 5),
    idle(fault('slow-disk', 3, 6)),
    fault('clock', 7, 8),
  ]
  expect(explained(lost, register, [1, 5], { events, faults })).toEqual({
    kind: 'election',
    isCircumstantial: true,
    why: period,
    traits: [],
    explained: { timeUs: 6e6, what: 'the value was first missing', period: { fromUs: 2_999_000, toUs: 6e6 } },
  })
})

test.each([lost, 'non-monotonic read'])(
  'a power cut that removed data is mentioned, and names the kind of a %s',
  (kind) => {
    const cut = { type: 'node-dead', timeUs: 5e6, wanted: true, how: 'power cut', cause: 'power-cut' } as const
    const kill: SystemEvent = { ...cut, node: 'n2', timeUs: 3.5e6, how: 'SIGKILL', cause: 'kill' }
    const events = [
      leader(0.2, 'n1', 1),
      kill,
      ...nodes.map((node) => ({ ...cut, node, lostBytes: 400 })),
      leader(5.5, 'n1', 2),
    ]
    expect(explained(kind, register, [3, 5], { events })).toMatchObject({
      kind: 'power-cut',
      why: `${period} In between, n1, n2 and n3 died (power cut; SIGKILL).`,
    })
  },
)

const lostAtOnce = [op(0.5, 'write', 1), op(1, 'write', 2), read(6, 1), read(9, 1)]

test('a write that its leader acknowledged after it had stepped down is blamed first', () => {
  const slow = { ...op(1, 'write', 2), invocation: op(0.6, 'write', 2).invocation }
  const operations = lostAtOnce.with(1, slow)
  const down: SystemEvent = {
    timeUs: 0.8e6,
    type: 'trace',
    node: 'n1',
    event: { type: 'role', role: 'follower', term: 2 },
  }
  const origin = originOf(
    { type: 'anomaly', timesUs: [], anomaly: { class: lost, core: [slow, operations[3]!].map(shownOperation) } },
    {
      operations,
      events: [...started, leader(0.1, 'n1', 1), down],
      faults: [fault('partition', 0.5, 0.7), fault('pause', 2, 3)],
    },
  )
  const { why } = explain({ origin })
  expect(why).toMatch(
    /^n1 acknowledged the write at 1.000 s, although it had stepped down by 0.800 s, while that request was open\./,
  )
})

test('a stale read is not explained by the faults that lost its value later', () => {
  const history = [op(0.5, 'write', 1), op(1, 'write', 2), read(2, 1), read(3, 2), read(6, 1), read(9, 1)]
  const death: SystemEvent = { type: 'node-dead', timeUs: 4e6, node: 'n1', wanted: true, how: 'SIGKILL' }
  const { why, circumstances = [], explained: moment } = explained('stale read', history, [1, 2], { events: [death] })
  expect([why, ...circumstances].join(' ')).toBe(
    'The value was seen again via n1 at 3.000 s, but went missing via n1 at 6.000 s.',
  )
  expect(moment).toBeUndefined()
})

test('a leader that serves a stale read is outdated even if its successor has died', () => {
  const history = [op(0.5, 'write', 1), op(1, 'write', 2), read(2, 1), read(3, 2)]
  const death: SystemEvent = { type: 'node-dead', timeUs: 1.5e6, node: 'n2', wanted: true, how: 'SIGKILL' }
  const events = [leader(0.1, 'n1', 1), leader(0.8, 'n2', 2), death]
  expect(explained('stale read', history, [1, 2], { events })).toMatchObject({
    kind: 'outdated-node',
    why: expect.stringContaining('n2 had taken over at least 1.2'),
  })
})

test('a stall that began before its liveness check says so, and quotes the logs', () => {
  const failed = (atS: number): Matched => ({ invocation: op(atS, 'write', 3).invocation, completion: undefined })
  const operations = [op(1, 'write', 2), failed(3), failed(21)]
  const wait = { nodes: ['n2', 'n3'], absent: ['n1'], faults: [], fromUs: 20e6, toUs: 30e6, refusals: [] }
  const death = (node: string, atS: number): SystemEvent => ({
    type: 'node-dead',
    timeUs: atS * 1e6,
    node,
    wanted: true,
    how: 'SIGKILL',
  })
  const origin = originOf(
    { type: 'anomaly', timesUs: [30e6], anomaly: { class: 'no progress', core: [] } },
    {
      operations,
      events: [...started, leader(0.1, 'n1', 1), death('n1', 1.2), death('n2', 19), death('n3', 19)],
      faults: [fault('kill', 1.2, 2)],
      livenessResults: [{ fromUs: 18e6, toUs: 30e6, absences: [wait] }],
      // The stall outlasts its wait, and then also reaches the node that was away.
      logLines: () =>
        [21, 22, 23, 31].map((atS) => ({
          node: atS > 30 ? 'n1' : 'n2',
          timeUs: atS * 1e6,
          text: `vote denied in term ${atS}`,
        })),
    },
  )
  expect({ ...explain({ origin }), clues: origin.clues }).toMatchObject({
    why: 'The last write before this stall succeeded at 1.000 s.',
    clues: { errors: [{ node: 'n2', count: 3, text: 'vote denied in term 21' }] },
  })
})

// The failure consists of operations at n1 from 1 s to 9 s.
test.each<[string, Record<string, number[]>, object[] | undefined]>([
  ['all nodes repeat', { n1: [2, 3], n2: [2], n3: [4] }, [{ node: 'n1', count: 2, others: ['n2', 'n3'] }]],
  ['its node logs again later', { n1: [2, 60] }, [{ node: 'n1', count: 1, text: 'Error: cannot apply 1' }]],
  ['only another node logs', { n2: [2] }, undefined],
  ['the healthy cluster has logged at its start', { n1: [-1, 2, 3] }, undefined],
  ['another node has logged before the failure', { n1: [2], n2: [0.2] }, undefined],
  ['another node logs after the failure', { n1: [2], n2: [60] }, undefined],
  ['follows the failure', { n1: [60] }, undefined],
  ['follows the failure at once', { n1: [9.1] }, undefined],
])('an error that %s is quoted only if it is new, and belongs to the failure', (_title, timesS, errors) => {
  const logLines = () =>
    Object.entries(timesS).flatMap(([node, ofNode]) =>
      ofNode.map((atS, at) => ({ node, timeUs: atS * 1e6, text: `Error: cannot apply ${at + 1}` })),
    )
  const core = [register[1]!, register[5]!].map(shownOperation)
  const { clues } = originOf(
    { type: 'anomaly', timesUs: [], anomaly: { class: lost, core } },
    { operations: register, events: started, faults: [], logLines },
  )
  expect(clues?.errors).toEqual(errors?.map((error) => expect.objectContaining(error)))
})

test('if only a follower lacks a value, neither its snapshot nor the elections are blamed', () => {
  const installed = {
    type: 'trace',
    timeUs: 5.9e6,
    node: 'n1',
    event: { type: 'snapshot-installed', index: 4 },
  } as const
  const events = [leader(4, 'n2', 2), leader(5, 'n3', 3), installed]
  expect(explained(lost, register, [1, 5], { events })).toMatchObject({
    kind: 'election',
    why: period,
  })
})

test.each([
  ['n1', 'stale-read-from-deposed-leader', 'Stale read or lost write on key k'],
  ['n2', 'missing-write', 'Lost write on key k'],
])('if the old leader n1 and then %s lack a write of n2, the cause is %s', (last, name, title) => {
  const at = (node: string, { invocation, completion }: Matched): Matched => ({
    invocation: { ...invocation, node },
    completion: { ...completion!, node },
  })
  const operations = [at('n2', op(2, 'write', 2)), read(3, null), at(last, read(4, null))]
  const anomaly = {
    class: lost,
    key: 'k',
    sentence: '',
    confirmed: true,
    core: operations.slice(0, 2).map(shownOperation),
  }
  const events = [...started, leader(0.1, 'n1', 1), leader(1, 'n2', 2)]
  const symptom = { type: 'anomaly', timesUs: [], anomaly } as const
  const origin = originOf(symptom, { operations, events, faults: [fault('partition', 0.5, 5)] })
  const problem = { ...symptom, outcome: 'illegal', name: lost, id: '', count: 1, origin } as const
  expect([causeOfFailure(problem).name, anomalyTitle(anomaly, origin)]).toEqual([name, title])
})

test('a value that returns was not lost', () => {
  const events = [leader(4, 'n1', 2)]
  expect(explained('stale read', [...register, read(10, 2)], [1, 4], { events })).toMatchObject({
    kind: 'unknown',
    why: 'The value that the later response lacked was seen again via n1 at 10.000 s.',
  })
})

test('a value returns even if the old one was sent again', () => {
  const history = [...register, op(9.5, 'write', 1), read(10, 2)]
  expect(explained('stale read', history, [1, 4]).why).toContain(
    'The value that the later response lacked was seen again via n1 at 10.000 s.',
  )
})

test('the node of a write is not blamed if its value returns', () => {
  const events: SystemEvent[] = [
    { timeUs: 1.1e6, type: 'node-paused', node: 'n1' },
    { timeUs: 2e6, type: 'node-resumed', node: 'n1' },
    leader(5.5, 'n1', 2),
  ]
  expect(explained('stale read', [...register, read(10, 2)], [1, 4], { events })).toMatchObject({
    kind: 'new-leader',
    why: 'The value that the later response lacked was seen again via n1 at 10.000 s.',
  })
})

test.each<[string, Matched[], SystemEvent[], boolean]>([
  ['two reads of the leader', register, [leader(4, 'n1', 2)], true],
  ['two reads, if no leader is known', register, [], true],
  ['one read of the leader', register.slice(0, -1), [leader(4, 'n1', 2)], false],
  ['two reads of a follower', register, [leader(4, 'n2', 2)], false],
  ['a change', [...register.slice(0, -1), op(7, 'cas', [1, 3], { swapped: true })], [leader(4, 'n2', 2)], true],
])('whether a loss is confirmed by %s', (_title, operations, events, isConfirmed) => {
  const core = [operations[1]!, operations[4]!].map(shownOperation)
  const symptom = { type: 'anomaly', timesUs: [], anomaly: { class: lost, core } } as const
  const { facts } = originOf(symptom, { operations, events: [...started, ...events], faults: [] })
  expect(facts.flatMap((fact) => (fact.type === 'loss' ? !fact.isUnconfirmed : []))).toEqual([isConfirmed])
})

test('a member list that breaks a rule is not its own cause', () => {
  const events: SystemEvent[] = [
    { timeUs: -2e6, type: 'member', node: 'n4', state: 'removed', why: '' },
    { timeUs: 4e6, type: 'member', node: 'n4', state: 'member', why: '' },
  ]
  const observed = { operations: [], events, faults: [fault('kill', 0, 0.1)] }
  expect(originOf({ type: 'rule', timesUs: [4e6] }, observed).facts).toEqual([])
  expect(originOf({ type: 'rule', timesUs: [5e6] }, observed).kind).toBe('member-change')
})

test('a leader that the tester has numbered has no term', () => {
  const event = { type: 'role', role: 'leader', term: 7, isAmbiguous: true } as const
  const events: SystemEvent[] = [{ timeUs: 4e6, type: 'trace', node: 'n1', event }]
  const anomaly = { class: lost, core: [register[1]!, register[5]!].map(shownOperation) }
  const { facts } = originOf({ type: 'anomaly', timesUs: [], anomaly }, { operations: register, events, faults: [] })
  expect(facts.find((fact) => fact.type === 'loss')?.elections).toEqual([{ node: 'n1', timeUs: 4e6 }])
})

const txn = (atS: number, ...parts: Json[]): Matched => op(atS, 'txn', parts, { value: parts })

test.each<[string, Matched[]]>([
  ['appended word', [op(1, 'append', '1 '), read(3, '1 '), read(6, '21 '), read(9, '21 ')]],
  ['element of a set', [op(1, 'add', 1), read(3, [1]), read(6, [2]), read(9, [2])]],
  [
    'append of a transaction',
    [txn(1, ['append', 'x', 1]), txn(3, ['r', 'x', [1]]), txn(6, ['r', 'x', []]), txn(9, ['r', 'x', []])],
  ],
])('a lost %s is followed through the reads', (_title, history) => {
  expect(explained('lost write', history, [0, 3]).why).toContain(period)
})

test('a phantom value that was sent to another key names that key', () => {
  const { invocation, completion } = op(1, 'write', 7)
  const history = [{ invocation: { ...invocation, key: 'other' }, completion }, read(2, 7)]
  expect(explained('phantom', history, [1]).why).toBe('The value 7 had been sent to another key, other, at 0.999 s.')
})

test('a write that failed is not said to be acknowledged', () => {
  const { invocation } = op(1, 'write', 7)
  const history: Matched[] = [{ invocation, completion: { ...invocation, type: 'fail' } }, read(3, 7)]
  const events: SystemEvent[] = [{ timeUs: 1.1e6, type: 'node-paused', node: 'n1' }]
  expect(explained('value of a failed write', history, [0, 1], { events }).why).toBeUndefined()
})

test('a stuck run whose final reads succeeded claims no outage', () => {
  const origin = originOf({ type: 'recovery', timesUs: [] }, { operations: [read(2, 1)], events: [], faults: [] })
  expect(explain({ origin }).why).toContain('Some other requests still succeeded at 2.000 s.')
})

test('a stuck run says since when nothing succeeded, and what each node last reported', () => {
  const { invocation } = read(9, 1)
  const refused: Matched = { invocation, completion: { ...invocation, type: 'fail', error: 'no leader', timeUs: 9e6 } }
  const events: SystemEvent[] = [...started, leader(1, 'n2', 1), { timeUs: 4e6, type: 'node-paused', node: 'n2' }]
  const statuses = [{ node: 'n1', role: 'candidate', term: 8, leader: undefined, commit: 5, applied: 4, counters: {} }]
  const observed = { operations: [read(2, 1), refused], events, faults: [], statuses }
  const origin = originOf({ type: 'recovery', timesUs: [] }, observed)
  const { why = '', circumstances = [] } = explain({ origin })
  expect(circumstances).toHaveLength(3)
  expect([...why.split(/(?<=\.) /), ...circumstances]).toEqual([
    'No operation succeeded after 2.000 s, for the last 7 s of the run.',
    '1 of 3 nodes could not serve: n2 had been paused since 4.000 s.',
    'n1 reported candidate in term 8, with 4 of 5 committed entries applied.',
    'n2 last reported leader in term 1 at 1.000 s.',
    'n3 reported nothing.',
    'The last operation at n1 ended with "no leader".',
  ])
})

test('a stuck run names all its dead nodes at once, each with the time of its death and not of a later power cut', () => {
  const death = { type: 'node-dead', wanted: false, how: 'exit 1' } as const
  const events: SystemEvent[] = [
    ...started,
    leader(1, 'n3', 1),
    { ...death, node: 'n1', timeUs: 3e6 },
    { ...death, node: 'n3', timeUs: 4e6 },
    { ...death, node: 'n1', timeUs: 5e6, wanted: true, cause: 'power-cut' },
    { type: 'node-paused', node: 'n2', timeUs: 9e6 },
  ]
  const origin = originOf({ type: 'recovery', timesUs: [] }, { operations: [read(2, 1)], events, faults: [] })
  expect(explain({ origin }).why).toContain(
    '2 of 3 nodes could not serve: n1 had been dead since 3.000 s, and n3 had been dead since 4.000 s.',
  )
})

function explained(
  kind: string,
  operations: readonly Matched[],
  example: number[],
  observed: Partial<RunRecords> = {},
) {
  const core = operations.filter((_, place) => example.includes(place)).map(shownOperation)
  const { events = [], faults = [fault('kill', 0, 0.1)] } = observed
  const symptom = { type: 'anomaly', timesUs: [], anomaly: { class: kind, core } } as const
  const origin = originOf(symptom, { operations, events: [...started, ...events], faults })
  return { kind: origin.kind, ...explain({ origin }) }
}

function op(atS: number, f: string, value?: Json, output: Json = {}): Matched {
  const common = { index: 0, process: 1, f, key: 'k', node: 'n1' }
  const invocation: HistoryEvent = {
    ...common,
    type: 'invoke',
    timeUs: atS * 1e6 - 1000,
    ...(value !== undefined && { value }),
  }
  return { invocation, completion: { ...common, type: 'ok', timeUs: atS * 1e6, output } }
}

function read(atS: number, value: Json): Matched {
  return op(atS, 'read', undefined, { value })
}

function leader(atS: number, node: string, term: number): SystemEvent {
  return { timeUs: atS * 1e6, type: 'trace', node, event: { type: 'role', role: 'leader', term } }
}

function fault(name: string, beganS: number, endedS: number): FaultEvidence {
  const planned = { id: name, fault: name, target: { pick: 'one', draw: 0 }, begin: { atMs: 0 }, forMs: 1 }
  const resolved = { nodes: ['n1'], links: [], text: 'n1' }
  return { planned, beganUs: beganS * 1e6, endedUs: endedS * 1e6, resolved, effect: 'it took effect' }
}

function idle({ effect: _effect, ...evidence }: FaultEvidence): FaultEvidence {
  return evidence
}

test.each([
  ['leader', false, { role: 'leader', term: 2, applied: 258 }],
  ['leader', true, { role: 'leader', term: 0, applied: 258 }],
  ['follower', true, { role: 'non-leader', term: 0, applied: 258 }],
])(
  'the last report of a polled %s has only what it reported; its term is counted: %s',
  (role, isAmbiguous, reported) => {
    const node = 'n1'
    const events = [
      { type: 'node-started', node, timeUs: 0 },
      {
        type: 'trace',
        node,
        timeUs: 1,
        event: { type: 'role', role: 'leader', term: 2, ...(isAmbiguous && { isAmbiguous }) },
      },
    ] as const
    const status = { node, role, term: 2, leader: undefined, commit: 258, applied: 258, counters: {}, isPartial: true }
    const { facts } = originOf(
      { type: 'recovery', timesUs: [] },
      { events, operations: [], faults: [], statuses: [status] },
    )
    expect(facts.find((fact) => fact.type === 'last-reports')?.nodes[0]?.status).toEqual(reported)
  },
)

test.each([
  [2, false],
  [2.001, true],
])('if a node dies at 2 s and the first fault begins at %d s, it died before the faults: %s', (from, isBefore) => {
  const death: SystemEvent = { type: 'node-dead', timeUs: 2e6, node: 'n1', wanted: false, how: 'exit 1' }
  const observed = { events: [...started, death], faults: [fault('restart', from, 3)], operations: [] }
  const { facts } = originOf({ type: 'crash', timesUs: [2e6] }, observed)
  expect(facts.some(({ type }) => type === 'no-fault')).toBe(isBefore)
})
