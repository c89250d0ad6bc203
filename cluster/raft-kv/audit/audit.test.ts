import { expect, test } from 'vitest'
import type { AuditResult, Reading } from '../../interfaces/system.ts'
import type { NodeId } from '../raft/message.ts'
import { Audit } from './audit.ts'
import type { RaftEvent, TermRuns } from './events.ts'
import type { InvariantName } from './invariants.ts'

type Step = readonly [node: NodeId, event: RaftEvent]

const start = (node: NodeId, term = 0, terms: TermRuns = []): Step => [
  node,
  { type: 'start', voters: 3, term, snapshot: { index: 0, term: 0 }, terms },
]
const vote = (node: NodeId, term: number, candidate: NodeId): Step => [node, { type: 'vote', term, vote: candidate }]
const leads = (node: NodeId, term: number, commit = 0): Step => [node, { type: 'role', role: 'leader', term, commit }]
const follows = (node: NodeId, term: number): Step => [node, { type: 'role', role: 'follower', term }]
const append = (node: NodeId, index: number, terms: TermRuns, sums?: readonly number[]): Step => [
  node,
  { type: 'append', index, terms, ...(sums ? { sums } : {}) },
]
const apply = (node: NodeId, index: number): Step => [node, { type: 'apply', index }]
const appliesInSteps = (node: NodeId, index: number, commit: number): Step => [node, { type: 'apply', index, commit }]

/** n1 is elected in term 1, and n1 and n2 have two entries, which n1 applies. */
const begun: readonly Step[] = [
  ...['n1', 'n2', 'n3'].map((node) => start(node)),
  vote('n1', 1, 'n1'),
  vote('n2', 1, 'n1'),
  leads('n1', 1),
  append('n1', 1, [[1, 2]], [7, 8]),
  append('n2', 1, [[1, 2]], [7, 8]),
  apply('n1', 2),
]
/** n2 follows with the votes of n3 and its own. */
const nextLeader: readonly Step[] = [vote('n2', 2, 'n2'), vote('n3', 2, 'n2'), leads('n2', 2, 2)]

/** The node appends a configuration of term 1, and then obeys it. */
const changes = (node: NodeId, index: number, voters: readonly string[], commit = 2): Step[] => [
  [node, { type: 'append', index, terms: [[1, 1]], configurations: [{ index, voters }] }],
  [node, { type: 'configuration', configuration: { index, voters }, commit }],
]
const withoutN1 = { index: 3, voters: ['n2', 'n3'] }
const n1Leaves = [...changes('n1', 3, withoutN1.voters), ...changes('n2', 3, withoutN1.voters)]

const cases: Record<InvariantName, readonly { breaks: string; steps: readonly Step[]; near: readonly Step[] }[]> = {
  'configuration-in-force': [
    {
      breaks:
        'n2 uses the voters n2, n3 of index 3, although the newest configuration on its disk has the initial voters',
      steps: [
        ...n1Leaves,
        append('n2', 3, [[2, 1]]),
        ['n2', { type: 'configuration', configuration: withoutN1, commit: 2 }],
      ],
      near: [...n1Leaves, append('n2', 3, [[2, 1]]), ['n2', { type: 'configuration', commit: 2 }]],
    },
    {
      breaks:
        'n1 stored the voters n2, n3 of index 3 in its snapshot of index 2, where the cluster had the initial voters',
      steps: [...n1Leaves, ['n1', { type: 'snapshot', index: 2, configuration: withoutN1 }]],
      near: [...n1Leaves, ['n1', { type: 'snapshot', index: 2 }]],
    },
    {
      breaks: 'n1, the leader of term 1, committed entry 3 although only n2 of the voters n2, n3 had it',
      steps: [...n1Leaves, apply('n1', 3)],
      near: [...n1Leaves, append('n3', 1, [[1, 3]]), apply('n1', 3)],
    },
  ],
  'one-change-at-a-time': [
    {
      breaks: 'n1, the leader of term 1, changed the members at index 4 before the change at index 3 was committed',
      steps: [...changes('n1', 3, ['n1', 'n2']), ...changes('n1', 4, ['n1'])],
      near: [...changes('n1', 3, ['n1', 'n2']), ...changes('n1', 4, ['n1'], 3)],
    },
    {
      breaks: 'n1, the leader of term 1, changed the members at index 3 before it had committed an entry of its term',
      steps: changes('n1', 3, ['n1', 'n2'], 0),
      near: changes('n2', 3, ['n1', 'n2'], 0),
    },
  ],
  'election-safety': [
    {
      breaks: 'n2 became leader of term 2 with 1 of the votes of n2, n3; it needed 2',
      steps: [...n1Leaves, vote('n2', 2, 'n2'), vote('n1', 2, 'n2'), leads('n2', 2, 2)],
      near: [...changes('n2', 3, ['n2']), vote('n2', 2, 'n2'), leads('n2', 2, 2)],
    },
    {
      breaks: 'n1 and n2 both became leader of term 1',
      steps: [leads('n2', 1)],
      near: nextLeader,
    },
    {
      breaks: 'n2 voted for both n1 and n3 in term 1',
      steps: [vote('n2', 1, 'n3')],
      near: [vote('n2', 2, 'n3')],
    },
    {
      breaks: 'n2 became leader of term 2 with 1 of 3 votes; it needed 2',
      steps: [vote('n2', 2, 'n2'), leads('n2', 2)],
      near: [vote('n2', 2, 'n2'), leads('n2', 2), vote('n3', 2, 'n2')], // The traces need not be in exact order.
    },
  ],
  'leader-append-only': [
    {
      breaks: 'n1 replaced entry 3 of its log while it was the leader of term 1',
      steps: [append('n1', 3, [[1, 1]]), append('n1', 3, [[1, 1]])],
      near: [append('n1', 3, [[1, 1]]), ...nextLeader, follows('n1', 2), append('n1', 3, [[2, 1]])],
    },
  ],
  'log-matching': [
    {
      breaks: 'n3 has the first entry of term 1 at index 2, but its leader wrote it at index 1',
      steps: [append('n3', 2, [[1, 1]])],
      near: [append('n3', 1, [[1, 2]])],
    },
    {
      breaks: 'n3 has an entry of term 2 before index 3, where the leader of term 3 has one of term 1',
      steps: [
        append('n1', 3, [[3, 1]]),
        append('n3', 1, [
          [1, 1],
          [2, 1],
          [3, 1],
        ]),
      ],
      near: [
        append('n1', 3, [[3, 1]]),
        append('n3', 1, [
          [1, 2],
          [3, 1],
        ]),
      ],
    },
    {
      breaks: 'n3 acknowledged entry 2, but its log ended at index 0',
      steps: [vote('n3', 1, 'n1'), ['n3', { type: 'reveal', term: 1, index: 2, last: 0 }]],
      near: [vote('n3', 1, 'n1'), append('n3', 1, [[1, 2]]), ['n3', { type: 'reveal', term: 1, index: 2, last: 2 }]],
    },
    {
      breaks: 'n3 differs from the other nodes in the command at index 2 of term 1',
      steps: [append('n3', 1, [[1, 2]], [7, 9])],
      near: [append('n3', 1, [[1, 2]], [7, 8])],
    },
  ],
  'leader-completeness': [
    {
      breaks: 'n3 became leader of term 2 without entry 1 of term 1, which was committed before',
      steps: [vote('n3', 2, 'n3'), vote('n2', 2, 'n3'), leads('n3', 2)],
      near: nextLeader,
    },
    {
      breaks: 'n3 became leader of term 2 without entry 3 of term 1, which was committed before',
      steps: [
        append('n3', 1, [[1, 2]]),
        ...[vote('n3', 2, 'n3'), vote('n2', 2, 'n3'), leads('n3', 2)],
        ...[append('n1', 3, [[1, 1]]), apply('n1', 3)], // n1 applies an entry late in time, but early in terms.
      ],
      near: [append('n3', 1, [[1, 2]]), vote('n3', 2, 'n3'), vote('n2', 2, 'n3'), leads('n3', 2), apply('n2', 2)],
    },
    {
      breaks: 'n2, the leader of term 2, committed entry 3 of term 1 without one of its own term',
      steps: [append('n2', 3, [[1, 1]]), ...nextLeader, apply('n2', 3)],
      near: [append('n2', 3, [[1, 1]]), ...nextLeader, append('n2', 4, [[2, 1]]), apply('n2', 4)],
    },
    {
      breaks: 'n2, the leader of term 2, committed entry 4 of term 1 without one of its own term',
      steps: [append('n2', 3, [[1, 2]]), ...nextLeader, appliesInSteps('n2', 3, 4)],
      near: [append('n2', 3, [[1, 1]]), ...nextLeader, append('n2', 4, [[2, 1]]), appliesInSteps('n2', 3, 4)],
    },
  ],
  'state-machine-safety': [
    {
      breaks: 'n3 applied an entry of term 2 at index 2, where another node had applied one of term 1',
      steps: [
        follows('n3', 2),
        append('n3', 1, [
          [1, 1],
          [2, 1],
        ]),
        apply('n3', 2),
      ],
      near: [
        follows('n3', 2),
        append('n3', 1, [
          [1, 1],
          [2, 1],
        ]),
        apply('n3', 1),
      ],
    },
    {
      breaks:
        'entry 3 of term 1 was applied although no leader had committed it, and n2, the leader of term 2, does not have it',
      steps: [append('n1', 3, [[1, 1]]), start('n1', 1, [[1, 3]]), apply('n1', 3), ...nextLeader],
      near: [append('n1', 3, [[1, 1]]), start('n1', 1, [[1, 3]]), apply('n1', 2), ...nextLeader],
    },
    {
      breaks: 'n1 labelled a snapshot with index 1, but it had applied entries up to 2',
      steps: [['n1', { type: 'snapshot', index: 1 }]],
      near: [['n1', { type: 'snapshot', index: 2 }]],
    },
  ],
  'term-went-back': [
    {
      breaks: 'n2 restarted in term 0, although it had term 1 on its disk',
      steps: [start('n2')],
      near: [['n2', { type: 'start', member: 'n2.1', voters: 3, term: 0, snapshot: { index: 0, term: 0 }, terms: [] }]],
    },
    {
      breaks: 'n2 restarted in term 0, although it had term 1 on its disk',
      steps: [start('n2', 0, [[1, 2]])],
      near: [start('n2', 1, [[1, 2]])],
    },
  ],
  'commit-went-back': [
    {
      breaks: 'n1 replaced entry 2 of its log, although it had applied entries up to 2',
      steps: [...nextLeader, follows('n1', 2), append('n1', 2, [[1, 1]])],
      near: [...nextLeader, follows('n1', 2), append('n1', 3, [[2, 1]])],
    },
    {
      breaks: 'the commit index of n1 fell from 2 to 1',
      steps: [apply('n1', 1)],
      near: [start('n1', 1, [[1, 2]]), apply('n1', 1)], // A node that restarts applies its log again.
    },
  ],
  'revealed-before-durable': [
    {
      breaks: 'n3 sent a message in term 1 before that term was on its disk, where it still had term 0',
      steps: [['n3', { type: 'reveal', term: 1 }]],
      near: [vote('n3', 1, 'n1'), ['n3', { type: 'reveal', term: 1 }]],
    },
    {
      breaks: 'n2 told n3 that it has its vote in term 1 before that vote was on its disk',
      steps: [['n2', { type: 'reveal', term: 1, vote: 'n3' }]],
      near: [['n2', { type: 'reveal', term: 1, vote: 'n1' }]],
    },
    {
      breaks: 'n2 acknowledged entry 3 before it was on its disk, where the log ended at 2',
      steps: [['n2', { type: 'reveal', term: 1, index: 3 }]],
      near: [['n2', { type: 'reveal', term: 1, index: 2 }]],
    },
    {
      breaks: 'n2 restarted with a log that ends at index 1, although it had entries up to 2 on its disk',
      steps: [start('n2', 1, [[1, 1]])],
      // Killed while it replaced entry 2, before it had recorded that.
      near: [
        start('n2', 2, [
          [1, 1],
          [2, 1],
        ]),
      ],
    },
  ],
}

test.each(Object.entries(cases).flatMap(([name, all]) => all.map((each) => ({ name, ...each }))))(
  '$name: $breaks',
  ({ name, breaks, steps, near }) => {
    expect(resultOf([...begun, ...steps]).invariant).toMatchObject({ name, sentence: expect.stringContaining(breaks) })
    expect(resultOf([...begun, ...near]).invariant).toBeUndefined()
  },
)

const refuses = (leader: NodeId, index: number): Step => ['n3', { type: 'refuse', leader, index }]
/** n1 leads term 4 with ten entries; n3 has five others, of terms 1 to 3. */
const diverged: readonly Step[] = [
  ...['n1', 'n2', 'n3'].map((node) => start(node)),
  append('n1', 1, [[4, 10]]),
  append('n3', 1, [
    [1, 3],
    [2, 1],
    [3, 1],
  ]),
]

test.each<{ name: Reading['name']; sentence: string; steps: readonly Step[]; near: readonly Step[] }>([
  {
    name: 'diverged-follower',
    sentence:
      'n3 diverged from n1 long ago, so stop searching and send it a snapshot. 4 refusals in a row lead back from index 5, where n3 has term 3, to index 2, where it has term 1',
    steps: [10, 5, 4, 3, 2].map((index) => refuses('n1', index)),
    near: [5, 4, 3, 10, 2].map((index) => refuses('n1', index)),
  },
  {
    name: 'one-entry-back',
    sentence:
      'n1 went back one entry at a time to find where its log and that of n3 agree: 5 refusals in a row, from index 10 down to 6',
    steps: [10, 9, 8, 7, 6, 5].map((index) => refuses('n1', index)),
    near: [10, 5, 4, 3].map((index) => refuses('n1', index)), // One refusal for each term.
  },
  {
    name: 'stale-previous-term',
    sentence: '3 requests of n1 were refused although both logs had the same entry there: n1 sent a wrong prevLogTerm',
    steps: [append('n3', 1, [[4, 10]]), ...[7, 9, 10].map((index) => refuses('n1', index))],
    near: [append('n3', 1, [[4, 8]]), ...[7, 9, 10].map((index) => refuses('n1', index))],
  },
  {
    name: 'flapping-leader',
    sentence: 'n2 was elected 4 times within 5 s',
    steps: [5, 6, 7, 8].flatMap((term) => [vote('n1', term, 'n2'), leads('n2', term)]),
    near: [5, 6, 7, 8].flatMap((term) => [vote('n1', term, `n${(term % 2) + 2}`), leads(`n${(term % 2) + 2}`, term)]),
  },
  {
    name: 'votes-not-given',
    sentence: 'n2 won the election of term 5 with votes that no node gave',
    steps: [vote('n2', 5, 'n2'), vote('n1', 5, 'n1'), leads('n2', 5)],
    near: [vote('n2', 5, 'n2'), leads('n2', 5), ['n2', { type: 'vote-received', term: 5, from: 'n1' }]],
  },
  {
    name: 'term-lost',
    sentence:
      'n2 restarted in term 4, although it had been in term 5: it can vote again in a term in which it has voted',
    steps: [vote('n2', 4, 'n1'), vote('n2', 5, 'n3'), start('n2', 4)],
    near: [vote('n2', 4, 'n1'), follows('n2', 5), start('n2', 4)], // Term 5 was not on disk, and not revealed.
  },
])('$name: $sentence', ({ name, sentence, steps, near }) => {
  const [reading, ...others] = resultOf([...diverged, ...steps]).readings ?? []
  expect(reading).toMatchObject({ name, sentence })
  expect(reading?.lines.length).toBeGreaterThanOrEqual(2)
  expect(others).toEqual([])
  expect(resultOf([...diverged, ...near])).toEqual({})
})

function resultOf(steps: readonly Step[]): AuditResult {
  const audit = new Audit()
  for (const [at, [node, event]] of steps.entries()) audit.observe({ timeUs: at, node, event })
  return audit.result()
}
