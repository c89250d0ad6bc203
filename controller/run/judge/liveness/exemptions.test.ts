import type { Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import type { Absence } from '../../../../nemesis/plan/liveness-check.ts'
import { exemptionFor, type Known } from './exemptions.ts'

const nodes = ['n1', 'n2', 'n3']
const absence: Absence = {
  nodes: ['n2', 'n3'],
  absent: ['n1'],
  leader: 'n1',
  faults: [],
  fromUs: 0,
  toUs: 120e6,
  refusals: [],
}
const known: Known = {
  kind: { protocol: 'raft' },
  members: nodes,
  voters: nodes,
  candidates: nodes,
  mayMissChange: false,
}
const five = [...nodes, 'n4', 'n5']
const ofFive = { nodes: ['n2', 'n4', 'n5'], absent: ['n1', 'n3'], isCalm: true } as const
const founded = { voters: [], lacksElection: true, candidates: ['n1'] }
const promising = { promises: { progress: 'clean-partitions' } } as const

/** One failed write at each of these nodes, late in the wait. */
function writes(type: 'fail' | 'info', { at = nodes, takes = 0.1, f = 'write' } = {}): Partial<Known> {
  const clientWrites = at.map((node): Matched => {
    const op = { index: 0, process: 0, f, key: 'k', value: 1, node }
    return {
      invocation: { ...op, type: 'invoke', timeUs: 110e6 },
      completion: { ...op, type, timeUs: (110 + takes) * 1e6 },
    }
  })
  return { clientWrites }
}

test.each<[string, Partial<Absence>, Partial<Known>, string]>([
  ['in a Raft store', {}, {}, 'no exemption'],
  ['in another system', {}, { kind: {} }, 'progress: clean-partitions'],
  ['in another system that promises progress', {}, { kind: promising }, 'no exemption'],
  ['with other quorums', {}, { kind: { protocol: 'raft', audit: { skip: ['commit-without-majority'] } } }, 'has no'],
  ['in memory', {}, { kind: { protocol: 'raft', audit: { durable: false } } }, 'has no'],
  ['under a partial partition', { isPartial: true }, {}, 'progress: partial-partitions'],
  [
    'against a promise for those',
    { isPartial: true },
    { kind: { promises: { progress: 'partial-partitions' } } },
    'no exemption',
  ],
  ['with a learner', { isCalm: true }, { voters: ['n1', 'n3'], candidates: ['n1'], witnesses: nodes }, 'never voted'],
  [
    'with a node that missed the election',
    { isCalm: true },
    { voters: ['n1', 'n3'], candidates: ['n1'] },
    'parallel: true',
  ],
  ['with nodes that never joined', ofFive, founded, 'n4, n5 never exchanged a message of Raft'],
  ['the same against a promise', ofFive, { ...founded, kind: promising }, 'vary: { nodes: [3] }'],
  [
    'although it has two of three members',
    { nodes: ['n2', 'n3', 'n4'], absent: ['n1', 'n5'], isCalm: true },
    founded,
    'no exemption',
  ],
  ['without the founder of three', { isCalm: true }, founded, 'no exemption'],
  ['without two of five members that never voted', ofFive, { ...founded, members: five }, 'no election has shown'],
  ['the same with a lone candidate', ofFive, { ...founded, members: five, voters: ['n2'] }, 'are learners'],
  ['the same if progress is promised', ofFive, { ...founded, members: five, kind: promising }, 'no exemption'],
  [
    'with a founder that never voted',
    { nodes: ['n1', 'n2'], absent: ['n3'] },
    { voters: ['n2', 'n3'] },
    'no exemption',
  ],
  ['with a list that marks no learner', { isCalm: true }, { mayHideLearners: true }, 'isLearner'],
  ['with five nodes whose messages are not understood', ofFive, { members: five, voters: [] }, 'no exemption'],
  ['with messages that are not understood', {}, { members: [], voters: [] }, 'no exemption'],
  ['with a voter that never stood for election', {}, { candidates: ['n1', 'n2'] }, 'n3 never stood'],
  ['the same with equal logs', { isCalm: true }, { candidates: ['n1'] }, 'no exemption'],
  ['the same beside the leader', { leader: 'n2' }, { candidates: ['n2'] }, 'no exemption'],
  ['the same against a promise', {}, { candidates: ['n1'], kind: promising }, 'no exemption'],
  ['after a change of members', {}, { mayMissChange: true }, 'newest members'],
  ['to clients that are refused', {}, writes('fail'), 'no exemption'],
  ['while a node gets no request', {}, writes('fail', { at: ['n2'] }), 'no client sent a write to n3'],
  ['to transactions', {}, writes('fail', { f: 'txn' }), 'locks'],
  ['to hasty clients', { leader: 'n2' }, writes('info'), 'n2 may only have been slower'],
  ['to clients with long timeouts', { leader: 'n2' }, writes('info', { takes: 5 }), 'no exemption'],
])('a majority acknowledges no write %s', (_name, circumstances, facts, expected) => {
  const { remedy = '', text = 'no exemption' } =
    exemptionFor({ ...absence, ...circumstances }, { ...known, ...facts }) ?? {}
  expect(`${text} ${remedy}`).toContain(expected)
  expect(remedy !== '', 'is undecided').toBe(/parallel|no election|are learners|isLearner/.test(expected))
})
