import { expect, test } from 'vitest'
import type { Message } from '../../html/run/messages/message-rows.ts'
import { bigRun } from '../../store/big-run.fixture.ts'
import { migratedMessage } from '../../store/migrations/messages.ts'
import { columnsOf } from './columns.ts'
import { raftData } from './sources.ts'
import { type RaftSources, raftStates, stateAt } from './states.ts'

/** Each line is `from>to term text`, with the text of the diagram. Line N is sent and delivered at time N. */
function messagesOf(lines: readonly string[]): Message[] {
  return lines.map((line, id) => {
    const [, from = '', to = '', digits, text = ''] = /^(\w+)>(\w+) t(\d+) (.*)/.exec(line) ?? []
    const term = Number(digits)
    const body = { entries: [{ term }] }
    return { ...migratedMessage({ from, to, term, text, body, type: '', sentUs: id, receivedUs: id }), id }
  })
}

/** The role, term, votes and log of n2. Old entries are in brackets. */
function shown(lines: readonly string[], sources: Partial<RaftSources> = {}): string {
  const states = raftStates(messagesOf(lines), { unclear: [], deaths: [], wipes: [], ...sources })
  const { role, term, votes, log } = states.get('n2')?.at(-1) ?? {}
  const runs = (log?.value.runs ?? []).map(({ from, to, term, isOld }) =>
    isOld ? `(${from}-${to}/${term})` : `${from}-${to}/${term}`,
  )
  return [...[role, term, votes].map((each) => each?.value ?? '?'), ...runs, log?.value.isEnded ? 'end' : '?'].join(' ')
}

const accepted = (term: number, index: number, prevTerm: number): string[] => [
  `n1>n2 t${term} append ${index} prev ${index - 1}/${prevTerm}`,
  `n2>n1 t${term} append ok match ${index}`,
]
const granted = (to: string): string[] => [`${to}>n2 t2 vote for me? last 5/1`, `n2>${to} t2 vote granted`]
const begun = ['n1>n2 t1 append 2..5 prev 1/1', 'n2>n1 t1 append ok match 5']

test.each([
  ['a request without a reply shows nothing', ['n1>n2 t1 append 6 prev 5/1'], 'follower 1 ? 1-5/1 ?'],
  ['a heartbeat shows no entry', ['n1>n2 t1 heartbeat prev 9/1', 'n2>n1 t1 append ok match 9'], 'follower 1 ? 1-5/1 ?'],
  ['a gap within a term is filled', accepted(1, 9, 1), 'follower 1 ? 1-9/1 ?'],
  ['a gap between terms leaves older entries unconfirmed', accepted(3, 9, 3), 'follower 3 ? (1-5/1) 8-9/3 ?'],
  ['a late request may have cut the log', accepted(1, 3, 1), 'follower 1 ? 1-3/1 (4-5/1) ?'],
  ['a conflict replaces the rest', accepted(2, 3, 1), 'follower 2 ? 1-2/1 3-3/2 ?'],
  ['a candidate shows that it has lost entries', ['n2>n1 t2 vote for me? last 3/1'], 'candidate 2 n2 1-3/1 end'],
  ['a pre-vote shows no term', ['n2>n1 t2 pre-vote for me? last 0/0'], 'pre-candidate 1 ? end'],
  ['both votes of a term are shown', [...granted('n1'), ...granted('n3')], '? 2 n1,n3 1-5/1 ?'],
  ['a refusal may repeat an old term', [...granted('n3'), 'n2>n1 t1 append refused'], '? 2 n3 1-5/1 ?'],
])('after five entries, %s', (_name, lines, expected) => {
  expect(shown([...begun, ...lines])).toBe(expected)
})

const led = ['n2>n1 t3 vote for me? last 5/1', 'n2>n1 t3 append 6 prev 5/1']

test.each([
  ['for a vote in its term', 'n2>n3 t3 vote for me? last 5/1'],
  ['for a pre-vote', 'n2>n3 t3 pre-vote for me? last 5/1'],
  ['for a vote in an earlier term', 'n2>n3 t2 vote for me? last 5/1'],
  ['of its earlier reign', 'n2>n3 t2 append 6 prev 5/1'],
])('a request %s that leaves the queue of a leader late does not change its state', (_name, late) => {
  expect(shown([...led, late])).toBe('leader 3 n2 5-5/1 6-6/3 ?')
})

test('a term falls only after a death, or in the reply to a request that arrived later', () => {
  const [request = '', reply = ''] = accepted(2, 6, 1)
  expect(shown([request, ...led, reply])).toMatch(/^leader 3 /)
  expect(shown([...led, request, reply])).toMatch(/^follower 2 /)
  const deaths = [{ node: 'n2', timeUs: 1.5 }]
  expect(shown([...led, 'n2>n3 t2 vote for me? last 5/1'], { deaths })).toMatch(/^candidate 2 /)
})

test('a held message counts from its time of sending, although it has the id of its release', () => {
  const [request, reply, held] = messagesOf([...accepted(8, 9, 5), 'n2>n1 t5 append 8 prev 7/5'])
  const messages = [request!, reply!, { ...held!, sentUs: -5 }]
  const states = raftStates(messages, { unclear: [], deaths: [], wipes: [] }).get('n2') ?? []
  const [before, after] = [0, 2].map((timeUs) => stateAt(states, timeUs))
  expect([before?.role?.value, before?.term?.value]).toEqual(['leader', 5])
  expect([after?.role?.value, after?.term?.value, after?.timeUs]).toEqual(['follower', 8, 1])
})

test('a leader keeps its later entries while it sends earlier ones, unless it died in between', () => {
  const lines = ['n2>n1 t1 append 2..5 prev 1/1', 'n2>n3 t1 append 2 prev 1/1']
  expect(shown(lines)).toBe('leader 1 ? 1-5/1 ?')
  expect(shown(lines, { deaths: [{ node: 'n2', timeUs: 0.5 }] })).toBe('leader 1 ? 1-2/1 (3-5/1) ?')
})

test('once Log Matching is broken, an acknowledgement counts only on top of a known entry', () => {
  expect(shown([...begun, ...accepted(1, 6, 1), ...accepted(1, 9, 1)], { falseAcksFromUs: 2 })).toBe(
    'follower 1 ? 1-6/1 ?',
  )
})

test('a wiped node begins with nothing', () => {
  expect(shown([...begun, ...accepted(1, 9, 1)], { wipes: [{ node: 'n2', timeUs: 2 }] })).toBe('follower 1 ? 8-9/1 ?')
})

test('if a term may have two leaders, only entries from the same one are joined', () => {
  expect(shown([...begun, ...accepted(1, 9, 1)], { sharedFromTerm: 1 })).toBe('follower 1 ? 1-9/1 ?')
  expect(shown([...begun, 'n2>n1 t2 vote for me? last 9/1'], { sharedFromTerm: 1 })).toBe(
    'candidate 2 n2 (1-5/1) 9-9/1 end',
  )
})

test("of a user's system, only what the audit has understood and checked is shown", () => {
  const { plan, outcome } = bigRun(1)
  const events = [
    { type: 'member', node: 'n3', state: 'wiped', why: '', timeUs: 5 },
    { type: 'disk-broken', node: 'n3', how: 'flip', timeUs: 7 },
  ] as const
  const run = { plan: { ...plan, system: { ...plan.system, name: 'mine.yaml' } }, events, messages: messagesOf(begun) }
  const without = (...uncheckedRules: string[]) =>
    raftData({ ...run, outcome: { ...outcome!, audited: { messages: 2, understood: 2, mapping: {}, uncheckedRules } } })
  expect(raftData(run)).toBeUndefined()
  expect(without()?.falseAcksFromUs).toBe(7)
  expect(without('term-went-back')).toBeUndefined()
  expect(shown(begun, without('acknowledged-too-much'))).toBe('follower 1 ? ?')
})

test('a marked entry has its own column, and the others end where a log changes', () => {
  const logs = [
    [{ from: 1, to: 9_000, term: 1 }],
    [
      { from: 1, to: 40, term: 1 },
      { from: 41, to: 500, term: 2 },
    ],
  ]
  const ranges = (room: number) =>
    columnsOf(logs, { marked: [100], ends: [], room })
      .map(({ from, to }) => `${from}-${to}`)
      .join(' ')
  expect(ranges(7)).toBe('1-40 41-98 99-99 100-100 101-101 102-500 501-9000')
  expect(ranges(1)).toBe('1-99 100-100 101-9000')
  expect(columnsOf([[]], { marked: [], ends: [], room: 9 })).toEqual([])
})
