import { expect, test } from 'vitest'
import type { EventWithoutTime } from '../../../../cluster/interfaces/events.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { checkRules, withRules } from './rules.ts'

const leads = (node: string, term: number, more = {}): EventWithoutTime => ({
  type: 'trace',
  node,
  event: { type: 'role', role: 'leader', term, ...more },
})
const wiped = (node: string): EventWithoutTime => ({ type: 'member', node, state: 'wiped', why: '' })
const disk = (how: 'flip' | 'truncate' | 'eio'): EventWithoutTime => ({ type: 'disk-broken', node: 'n3', how })
const timed = (events: readonly EventWithoutTime[]): SystemEvent[] =>
  events.map((event, at) => ({ timeUs: at * 1e6, ...event }))
const [a, b, logged, ambiguous] = [{ group: 'a' }, { group: 'b' }, { isLogged: true }, { isAmbiguous: true }]

test.each<[string, EventWithoutTime[], string[]]>([
  ['one leader in each term', [leads('n1', 1), leads('n2', 2), leads('n1', 3)], []],
  ['two leaders in one term', [leads('n1', 2), leads('n2', 3), leads('n3', 2)], ['election-safety']],
  ['a leader that is reported twice', [leads('n1', 2), leads('n1', 2, logged), leads('n1', 2)], []],
  ['a poll and a log line with two leaders', [leads('n1', 2), leads('n2', 2, logged)], ['election-safety']],
  ['a late report of an older leader', [leads('n2', 3), leads('n1', 2)], []],
  ['one term in two shards', [leads('n1', 2, a), leads('n2', 2, b)], []],
  ['two leaders in one shard', [leads('n1', 2, a), leads('n2', 2, a)], ['election-safety']],
  ['a number that is no term', [leads('n1', 1, logged), leads('n2', 1, ambiguous)], []],
  ['log lines without a term', [leads('n1', 0, logged), leads('n2', 0, logged)], []],
  ['two leaders in term 0', [leads('n1', 0), leads('n2', 0)], ['election-safety']],
  ['two leaders in term -1', [leads('n1', -1), leads('n2', -1, logged)], ['election-safety']],
  [
    'a log line that names term 0',
    [leads('n1', 0), leads('n2', 0, { ...logged, isTermZero: true })],
    ['election-safety'],
  ],
  ['terms that rise from -1', [leads('n1', -1), leads('n2', 0), leads('n1', 1)], []],
  ['a term that decreases to 0', [leads('n1', 1), leads('n1', 0)], ['term-went-back']],
  ['two leaders in term 0 after an earlier wipe', [wiped('n3'), leads('n1', 0), leads('n2', 0)], ['election-safety']],
  ['a term that decreases', [leads('n1', 3), leads('n1', 2)], ['term-went-back']],
  ['a poll that a log line has overtaken', [leads('n1', 3, logged), leads('n1', 2)], []],
  ['a candidate that loses its term', [leads('n1', 3, { role: 'candidate' }), leads('n1', 2), leads('n2', 3)], []],
  ['a wiped node that begins again', [leads('n1', 3), wiped('n1'), leads('n1', 1)], []],
  [
    'a term that decreases after the wipe of another node',
    [leads('n1', 3), wiped('n2'), leads('n1', 1)],
    ['term-went-back'],
  ],
  ['a vote that a wipe has deleted', [leads('n1', 2), wiped('n3'), leads('n2', 2)], []],
  [
    'two leaders of a term after a wipe',
    [leads('n1', 2), wiped('n3'), leads('n1', 3), leads('n2', 3)],
    ['election-safety'],
  ],
  ['a vote in a flipped file', [leads('n1', 2), disk('flip'), leads('n2', 2)], []],
  ['a term in a truncated file', [leads('n3', 3), disk('truncate'), leads('n3', 2)], []],
  ['two leaders before any damage', [leads('n1', 2), leads('n2', 2), disk('flip')], ['election-safety']],
  ['two leaders after a failing disk', [leads('n1', 2), disk('eio'), leads('n2', 2)], ['election-safety']],
])('%s', (_title, events, expected) => {
  expect(checkRules(timed(events), 'raft').broken.map(({ name }) => name)).toEqual(expected)
  expect(checkRules(timed(events), undefined)).toEqual({ broken: [], notes: [] })
})

test('an exempt violation, and a run without terms, have a note', () => {
  const notesOf = (...events: EventWithoutTime[]) => checkRules(timed(events), 'raft').notes
  expect(notesOf(leads('n1', 2), disk('flip'), leads('n2', 2))).toEqual([
    'at 2.000 s, n1 and n2 both became leader of term 2. This alone proves no violation, because a fault had damaged a file of n3',
  ])
  expect(notesOf(leads('n1', 1, ambiguous))).toEqual([expect.stringContaining('the elections were not checked')])
  expect(notesOf(leads('n1', 1))).toEqual([])
  expect(checkRules(timed([leads('n1', 1, ambiguous)]), 'raft', undefined, false).notes).toEqual([])
})

test('each broken rule is kept once with its first time, and the audit of traces has the say on its own', () => {
  const rules = checkRules(timed([leads('n1', 3), leads('n1', 2), leads('n2', 2), leads('n3', 2)]), 'raft')
  const { invariant, invariants = [] } = withRules({}, rules)
  expect(invariants.map(({ name, timeUs }) => `${name} ${timeUs}`)).toEqual([
    'term-went-back 1000000',
    'election-safety 2000000',
  ])
  expect(invariant).toBe(invariants[0])
  const traced = { name: 'election-safety', node: 'n3', timeUs: 5, term: 2, sentence: 'n3 voted twice' }
  expect(withRules({ invariant: traced }, rules)).toEqual({ invariant: traced, invariants: [traced, invariant] })
})
