import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { sampled } from '../../../scripts/case-count.ts'
import { type MessageRule, messageRules } from '../../interfaces/audit-settings.ts'
import { EncodedScript, type Encoding, encodings } from './encoded.fixture.ts'
import { Ranges } from './ranges.ts'
import { RenumberedScript } from './renumbered.fixture.ts'
import { Script } from './script.fixture.ts'

/** Each story follows `Script.begin`. It breaks its rule only if `isBroken`, and otherwise comes close to that. */
type Story = (s: Script, isBroken: boolean) => void

const entry13 = { term: 1, prev: '12/1', entries: [1], commit: 12 }
const n2Has13 = (s: Script) => s.answer(s.append('n1', 'n2', entry13))
const elect = (s: Script, node: string, voter: string, term: number, last: string) =>
  s.answer(s.ask(node, voter, term, last))

const stories: readonly (readonly [MessageRule, string, Story])[] = [
  [
    'two-leaders',
    'n1 and n2 both sent messages as leader of term 1',
    (s, isBroken) => {
      elect(s, 'n2', 'n3', 2, '12/1')
      s.append('n2', 'n3', { term: isBroken ? 1 : 2, prev: '12/1' })
    },
  ],
  [
    'two-votes',
    'n1 voted for both n2 and n3 in term 2',
    (s, isBroken) => {
      elect(s, 'n2', 'n1', 2, '12/1')
      s.restart('n1')
      s.answer(s.ask('n3', 'n1', 2, '12/1', { pre: !isBroken }))
    },
  ],
  [
    'two-votes',
    'n2 voted for n3 in term 2, and sent an append as its leader',
    (s, isBroken) => {
      elect(s, 'n2', 'n1', 2, '12/1')
      elect(s, 'n3', 'n2', 2, '12/1') // A candidate may give up, if it has not counted its own vote.
      if (isBroken) s.append('n2', 'n1', { term: 2, prev: '12/1' })
    },
  ],
  [
    'leader-without-majority',
    'n2 sent an append as leader of term 2 with 1 of 3 votes; it needed 2',
    (s, isBroken) => {
      const vote = s.reply(s.ask('n2', 'n3', 2, '12/1'))
      if (!isBroken) s.deliver(vote)
      s.append('n2', 'n3', { term: 2, prev: '12/1' })
    },
  ],
  [
    'leader-without-majority',
    'n2 sent an append as leader of term 3, but no request for votes of that term was seen from it',
    (s, isBroken) => {
      elect(s, 'n2', 'n3', 2, '12/1')
      s.append('n2', 'n3', { term: isBroken ? 3 : 2, prev: '12/1' })
    },
  ],
  [
    'term-went-back',
    'n3 voted in term 2, and after a restart followed the leader in term 1',
    (s, isBroken) => {
      const early = isBroken ? undefined : s.append('n1', 'n3', entry13) // Its reply may leave after the vote.
      elect(s, 'n2', 'n3', 2, '12/1')
      if (isBroken) s.restart('n3')
      s.answer(early ?? s.append('n1', 'n3', entry13))
    },
  ],
  [
    'term-went-back',
    'n2 followed the leader in term 3, and after a restart was in term 2, as its pre-vote for term 3 shows',
    (s, isBroken) => {
      // Either all pre-votes name the next term, or all name the current one.
      s.answer(s.ask('n3', 'n1', isBroken ? 3 : 2, '12/1', { pre: true }))
      elect(s, 'n3', 'n1', 3, '12/1')
      s.answer(s.append('n3', 'n2', { term: 3, prev: '12/1', entries: [3] }))
      s.restart('n2')
      s.ask('n2', 'n1', 3, '13/3', { pre: true })
    },
  ],
  [
    'term-went-back',
    'n3 voted in term 2, and after a restart was in term 1, as its election for term 2 shows',
    (s, isBroken) => {
      elect(s, 'n2', 'n3', 2, '12/1')
      s.restart('n3')
      s.ask('n3', 'n1', isBroken ? 2 : 3, '12/1')
    },
  ],
  [
    'term-went-back',
    'n3 voted in term 2, and later followed the leader in term 1',
    (s, isBroken) => {
      const early = isBroken ? undefined : s.append('n1', 'n3', entry13)
      elect(s, 'n2', 'n3', 2, '12/1')
      s.answer(early ?? s.append('n1', 'n3', entry13))
    },
  ],
  [
    'accepted-older-term',
    'n3 voted in term 2, and later accepted an append of n1 from term 1',
    (s, isBroken) => {
      const early = isBroken ? undefined : s.append('n1', 'n3', entry13) // The term rises during the write.
      elect(s, 'n2', 'n3', 2, '12/1')
      const late = s.append('n1', 'n3', entry13)
      s.answer(early ?? late, true, { term: 2 })
    },
  ],
  [
    'accepted-older-term',
    'n3 asked for votes in term 3, and later granted a vote request of n2 from term 2',
    (s, isBroken) => {
      s.ask('n3', 'n1', 3, '12/1')
      if (!isBroken) s.restart('n3') // A candidate may lose its term.
      s.answer(s.ask('n2', 'n3', 2, '12/1'), true, { term: 3 })
    },
  ],
  [
    'acknowledged-entry-forgotten',
    'n1 counted its own copy to commit entry 13 of term 1, and after a restart its log ended at entry 12 of term 1',
    (s, isBroken) => {
      n2Has13(s)
      if (!isBroken) s.answer(s.append('n1', 'n3', entry13))
      s.append('n1', 'n2', { term: 1, prev: '13/1', commit: 13 })
      s.restart('n1')
      s.ask('n1', 'n2', 2, '12/1')
    },
  ],
  [
    'vote-for-stale-log',
    'n2 acknowledged entry 13 of term 1, and later voted for n3, whose log ends at entry 12 of term 1',
    (s, isBroken) => {
      n2Has13(s)
      if (!isBroken) {
        // The next leader replaces the entry, but dies before n2 has stored the new one.
        elect(s, 'n3', 'n1', 2, '12/1')
        s.append('n3', 'n2', { term: 2, prev: '12/1', entries: [2] })
      }
      elect(s, 'n3', 'n2', 3, '12/1')
    },
  ],
  [
    'acknowledged-entry-forgotten',
    'n2 acknowledged entry 13 of term 1, and after a restart its log ended at entry 12 of term 1',
    (s, isBroken) => {
      if (isBroken) n2Has13(s)
      else s.append('n1', 'n2', entry13)
      s.restart('n2')
      s.ask('n2', 'n3', 2, '12/1')
    },
  ],
  [
    'acknowledged-entry-forgotten',
    'n2 acknowledged entry 13 in term 1, and later refused a request of the same leader that follows entry 13 of term 1',
    (s, isBroken) => {
      const next = { term: 1, prev: '13/1', entries: [1], commit: 12 }
      const early = isBroken ? undefined : s.append('n1', 'n2', next) // It overtakes the entry before.
      n2Has13(s)
      s.answer(early ?? s.append('n1', 'n2', next), false)
    },
  ],
  [
    'leader-contradicts-itself',
    'n2, the leader of term 2, described its log with entry 13 of term 2 and entry 13 of term 1, but no log can hold both',
    (s, isBroken) => {
      elect(s, 'n2', 'n3', 2, '12/1')
      s.append('n2', 'n3', { term: 2, prev: '12/1', entries: [2] })
      const heartbeat = s.append('n2', 'n3', { term: 2, prev: '13/1' }) // Its position may mean nothing.
      if (isBroken) s.answer(heartbeat, false)
    },
  ],
  [
    'accepted-without-previous-entry',
    'n2 accepted entries that follow entry 13 of term 1, which it never received at that index',
    (s, isBroken) => {
      s.append('n1', isBroken ? 'n3' : 'n2', entry13)
      s.answer(s.append('n1', 'n2', { ...entry13, prev: '13/1' }))
    },
  ],
  [
    'invented-entry',
    'n2 asked for votes with a log that ends at entry 20 of term 1, which it never received at that index',
    (s, isBroken) => {
      if (!isBroken) s.deliver(s.send('n1', 'n2', { term: 1, lastIncludedIndex: 20, lastIncludedTerm: 1 }))
      s.ask('n2', 'n3', 2, '20/1')
    },
  ],
  [
    'commit-without-majority',
    'n1, the leader of term 1, committed entry 13 when it knew of it only on n1; it needed 2 nodes',
    (s, isBroken) => {
      const reply = s.reply(s.append('n1', 'n2', entry13))
      if (!isBroken) s.deliver(reply)
      s.append('n1', 'n3', { ...entry13, commit: 13 })
    },
  ],
  [
    'commit-of-old-term',
    'n2, the leader of term 2, committed entry 13 of term 1 without one of its own term: a later leader may lack it',
    (s, isBroken) => {
      s.append('n1', 'n2', entry13)
      elect(s, 'n2', 'n3', 2, '13/1')
      for (const follower of isBroken ? ['n3'] : ['n3', 'n1'])
        s.answer(s.append('n2', follower, { ...entry13, term: 2 }))
      s.append('n2', 'n3', { term: 2, prev: '13/1', commit: 13 })
    },
  ],
  [
    'vote-for-stale-log',
    'n1 counted its own copy to commit entry 13 of term 1, and later voted for n3, whose log ends at entry 12 of term 1',
    (s, isBroken) => {
      n2Has13(s)
      s.append('n1', 'n2', { term: 1, prev: '13/1', commit: isBroken ? 13 : 12 })
      elect(s, 'n3', 'n1', 2, '12/1')
      s.append('n3', 'n1', { term: 2, prev: '12/1', entries: [2] })
    },
  ],
]

function brokenBy(story: Story, s = new Script().begin()): string[] {
  story(s, true)
  return s.audit.result().broken.map(({ rule = '' }) => rule)
}

function storyOf(rule: MessageRule): Story {
  return stories.find(([name]) => name === rule)![2]
}

describe.each([
  ['paired by the transport', true],
  ['that name an index', false],
])('with replies %s', (_, isPaired) => {
  test.each(stories)('%s: %s', (rule, sentence, story) => {
    const [broken, correct] = [new Script(isPaired).begin(), new Script(isPaired).begin()]
    story(broken, true)
    story(correct, false)
    expect(broken.audit.result().broken[0]).toMatchObject({ rule, sentence })
    expect(correct.audit.result()).toMatchObject({ broken: [], switchedOff: [] })
  })
})

describe.each([
  { firstTerm: 0, firstIndex: 1 },
  { firstTerm: -1, firstIndex: 1 },
  { firstTerm: 1, firstIndex: 0 },
  { firstTerm: 0, firstIndex: 0 },
  { firstTerm: 0, firstIndex: 0, emptyTerm: 0 },
])('with the numbers %j', (numbers) => {
  test.each(stories)('%s: %s', (rule, _sentence, story) => {
    for (const isPaired of [true, false]) {
      const [broken, correct] = [true, false].map((isBroken) => {
        const s = new RenumberedScript(isPaired, numbers).begin()
        story(s, isBroken)
        return s.audit.result()
      })
      expect(broken?.broken[0]?.rule).toBe(rule)
      expect(correct).toMatchObject({ broken: [], switchedOff: [], understood: correct?.messages })
    }
  })
})

test('index 0 is audited if it is the first one', () => {
  const s = new RenumberedScript(true, { firstTerm: 1, firstIndex: 0 })
  elect(s, 'n1', 'n2', 1, '0/0')
  s.answer(s.append('n1', 'n2', { term: 1, prev: '0/0', entries: [1] }))
  s.answer(s.append('n1', 'n3', { term: 1, prev: '1/1', entries: [1] }))
  expect(s.audit.result().broken).toMatchObject([{ rule: 'accepted-without-previous-entry', index: 0 }])
})

test('the term 0 may also stand for a compacted entry if it is the first term', () => {
  const s = new RenumberedScript(true, { firstTerm: 0, firstIndex: 1 }).begin()
  elect(s, 'n2', 'n3', 2, '12/1')
  s.answer(s.append('n2', 'n3', { term: 2, prev: '12/1', entries: [2, 2], commit: 12 }))
  s.answer(s.append('n2', 'n3', { term: 2, prev: '14/1', entries: [2], commit: 14 }))
  expect(s.audit.result().broken).toEqual([])
})

describe.each<[string, (s: Script, node: string) => void]>([
  ['replaced', (s, node) => s.member(node, 'leaving', 'removed', 'wiped', 'joining', 'learner', 'member')],
  ['wiped', (s, node) => s.wipe(node)],
])('after a follower was %s', (_, change) => {
  // The wipe may have deleted a vote of term 1, so `members.test.ts` has a story in a later term.
  test.each(stories.slice(1))('%s: %s', (rule, _sentence, story) => {
    for (const node of ['n2', 'n3']) {
      const [broken, correct] = [true, false].map((isBroken) => {
        const s = new Script().begin()
        change(s, node)
        s.answer(s.append('n1', node, { term: 1, prev: '0/0', entries: Array(12).fill(1), commit: 12 }))
        story(s, isBroken)
        return s.audit.result()
      })
      expect(broken?.broken[0]?.rule).toBe(rule)
      expect(correct?.broken).toEqual([])
      expect(correct?.switchedOff.flatMap(({ rules }) => rules)).toEqual([])
    }
  })
})

describe.each(Object.keys(encodings) as Encoding[])('in the format of %s', (encoding) => {
  for (const [row, [rule, sentence, story]] of stories.entries())
    test(`${rule}: ${sentence}`, sampled(row), () => {
      const [broken, correct] = [new EncodedScript(encoding).begin(), new EncodedScript(encoding).begin()]
      story(broken, true)
      story(correct, false)
      expect(broken.audit.result().broken[0]).toMatchObject({ rule, sentence })
      // The two libraries are known to name the next term in a pre-vote, and to check the position of each append.
      const hasNoExemption = /etcd|hashicorp/.test(encoding) && /pre-vote|described its log/.test(sentence)
      expect(correct.audit.result()).toMatchObject({ broken: hasNoExemption ? [{ rule }] : [], switchedOff: [] })
    })
})

test.each([new Script(), new Script(false), new EncodedScript('etcd'), new EncodedScript('hashicorp')])(
  'committed-entry-replaced follows from the vote for a stale log (%#)',
  (s) => {
    stories.at(-1)![2](s.begin(), true)
    expect(s.audit.result().broken[1]).toMatchObject({
      rule: 'committed-entry-replaced',
      sentence:
        'n1 committed entry 13 of term 1 as the leader of term 1, but n3 has an entry of term 2 there as the leader of term 2',
    })
  },
)

test('acknowledged-too-much is proof only if the leader cannot tell which request was accepted', () => {
  const results = [false, true].map((isPaired) => {
    const s = new Script(isPaired).begin()
    s.answer(s.append('n1', 'n2', entry13), true, { match: 15 })
    const { broken, readings } = s.audit.result()
    return [broken.map(({ rule }) => rule), readings.map(({ name }) => name)]
  })
  expect(results).toEqual([
    [['acknowledged-too-much'], []],
    [[], ['reply-fits-no-request']],
  ])
})

test('a leader may count the end of the log that the reply to another request names', () => {
  const s = new Script().begin()
  const heartbeat = s.append('n1', 'n2', { term: 1, prev: '12/1', commit: 12 })
  s.append('n1', 'n2', entry13)
  s.answer(heartbeat, true, { storedUpTo: 13 })
  s.append('n1', 'n3', { ...entry13, commit: 13 })
  expect(s.audit.result().broken).toEqual([])
})

test.each([
  { type: 'SendSnapshot', lastIncludedIndex: 12, lastIncludedTerm: 1 },
  { type: 'AppendEntriesNack', prevLogIndex: 12, prevLogTerm: 1 },
  { type: 'AppendEntriesStored', matchIndex: 12 },
  { type: 'AppendEntriesAgain', prevLogIndex: 12 },
  { type: 'Heartbeat', commitIndex: 12 },
])('a follower that sends $type is no second leader', (body) => {
  const s = new Script().begin()
  s.deliver(s.send('n2', 'n1', { term: 1, ...body }))
  expect(s.audit.result().broken).toEqual([])
})

test('vote requests that the definition calls appends prove no leadership', () => {
  const s = new Script(true, { kinds: { append: '/vote' } }).begin()
  s.send('n2', 'n3', { term: 1, lastLogIndex: 12, lastLogTerm: 1 }, { path: '/vote' })
  expect(s.audit.result().broken).toEqual([])
})

test('every rule has a story', () => {
  const withOwnTests = ['acknowledged-too-much', 'acknowledged-snapshot-refused', 'committed-entry-replaced']
  expect(new Set([...stories.map(([rule]) => rule), ...withOwnTests])).toEqual(new Set(messageRules))
})

test('a violation quotes each reply after its request, with times from the start', () => {
  const s = new Script().begin()
  const startUs = s.nowUs
  storyOf('vote-for-stale-log')(s, true)
  expect(s.audit.result(startUs).broken).toMatchObject([
    {
      name: 'leader-completeness',
      node: 'n2',
      timeUs: 7,
      term: 3,
      index: 13,
      lines: [
        { timeUs: 1, node: 'n1', to: 'n2', text: expect.stringContaining('"prevLogIndex":12') },
        { timeUs: 3, node: 'n2', to: 'n1', text: '{"term":1,"success":true}' },
        { timeUs: 5, node: 'n3', to: 'n2', text: '{"term":3,"lastLogIndex":12,"lastLogTerm":1}' },
        { timeUs: 7, node: 'n2', to: 'n3', text: '{"term":3,"granted":true}' },
      ],
    },
  ])
})

describe('a rule switches itself off', () => {
  const gap = (s: Script) => s.audit.gap({ from: 'n2', to: 'n3', timeUs: s.nowUs, why: 'encrypted' })
  const removesNode = (s: Script) => {
    s.event({ type: 'node-paused', node: 'n3' })
    s.send('n1', 'n2', { term: 1, prevIndex: 12, prevTerm: 1, entries: [{ term: 1, type: 'ConfChange' }] })
  }
  const twoGroups = (s: Script) => [1, 2].map((shardId) => s.send('n1', 'n2', { shardId, term: 1, prevIndex: 0 }))

  test.each<[string, MessageRule, (s: Script) => unknown, boolean]>([
    ['messages between n2 and n3 are missing', 'leader-without-majority', gap, true],
    ['the members changed', 'leader-without-majority', removesNode, true],
    [
      'a fault damaged a file of n1',
      'two-votes',
      (s) => s.event({ type: 'disk-broken', node: 'n1', how: 'flip' }),
      false,
    ],
    ['the nodes run several Raft groups, such as 1 and 2', 'two-votes', twoGroups, false],
  ])('if %s: %s', (why, rule, cause, findsTwoLeaders) => {
    const s = new Script().begin()
    cause(s)
    expect(brokenBy(storyOf(rule), s)).toEqual([])
    expect(s.audit.result().switchedOff).toMatchObject([{ why, rules: expect.arrayContaining([rule]) }])
    s.append('n3', 'n2', { term: 1, prev: '0/0' })
    expect(s.audit.result().broken.some(({ rule }) => rule === 'two-leaders')).toBe(findsTwoLeaders)
  })

  test('only from the time of a gap, which may be reported late', () => {
    const s = new Script().begin()
    const beforeUs = s.nowUs
    brokenBy(storyOf('leader-without-majority'), s)
    s.nowUs++
    gap(s)
    expect(s.audit.result().broken).toHaveLength(1)
    s.audit.gap({ from: 'n2', to: 'n3', timeUs: beforeUs, why: 'not-captured' })
    expect(s.audit.result().broken).toEqual([])
  })

  test('if the definition skips it, or says that the nodes keep no disk', () => {
    expect(brokenBy(storyOf('two-votes'), new Script(true, { skip: ['two-votes'] }).begin())).toEqual([])
    expect(brokenBy(storyOf('two-votes'), new Script(true, { durable: false }).begin())).toEqual([])
  })

  test('if pre-votes look like votes', () => {
    const s = new Script()
    for (const voter of ['n2', 'n3', 'n2']) elect(s, 'n1', voter, 1, '0/0')
    elect(s, 'n3', 'n2', 1, '0/0')
    s.append('n1', 'n2', { term: 1, prev: '0/0', entries: [1] })
    expect(s.audit.result().broken).toEqual([])
    expect(s.audit.result().switchedOff[0]).toMatchObject({ why: expect.stringContaining('seem to be pre-votes') })
  })

  test('if a node grants a vote without entering its term', () => {
    const s = new Script().begin()
    s.answer(s.ask('n2', 'n3', 2, '12/1'), true, { term: 1 })
    s.answer(s.append('n1', 'n3', entry13))
    expect(s.audit.result().broken).toEqual([])
  })

  test('if replies name the next index instead of the last one', () => {
    const s = new Script(false)
    for (const voter of ['n2', 'n3']) elect(s, 'n1', voter, 1, '0/0')
    s.answer(s.append('n1', 'n2', { term: 1, prev: '0/0', entries: [1] }), true, { match: 2 })
    expect(s.audit.result().broken).toEqual([])
    expect(s.audit.result().switchedOff.map(({ why }) => why)).toContain(
      'the acknowledged indexes do not fit the requests',
    )
  })
})

test.each(['leader-without-majority', 'commit-without-majority', 'invented-entry'] as const)(
  'a message with a term that is not understood exempts %s, and a request of a client does not',
  (rule) => {
    const withExtra = (body: object): string[] => {
      const s = new Script().begin()
      s.append('n1', 'n3', entry13)
      for (const to of ['n1', 'n2']) s.deliver(s.send('n3', to, body))
      return brokenBy(storyOf(rule), s)
    }
    expect(withExtra({ what: 7, term: rule === 'leader-without-majority' ? 2 : 1 })).toEqual([])
    expect(withExtra({ key: 'x' })).toEqual([rule])
  },
)

test.each<[string, (s: Script) => void]>([
  [
    'one-entry-back',
    (s) => {
      for (let index = 40; index > 20; index--)
        s.answer(s.append('n1', 'n2', { term: 1, prev: `${index}/1`, commit: 12 }), false)
    },
  ],
  [
    'commit-lags',
    (s) => {
      n2Has13(s)
      for (let count = 0; count < 40; count++, s.nowUs += 100_000)
        s.append('n1', 'n2', { term: 1, prev: '13/1', commit: 12 })
    },
  ],
  [
    'never-campaigns',
    (s) => {
      for (let term = 2; term < 10; term++, s.nowUs += 1_000_000) s.answer(s.ask('n3', 'n2', term, '12/1'), false)
    },
  ],
  [
    'refused-old-position',
    (s) => s.answer(s.append('n1', 'n2', { term: 1, prev: '5/1', entries: [1], commit: 12 }), false),
  ],
  ['reply-term-behind', (s) => s.answer(s.ask('n2', 'n3', 2, '12/1'), true, { term: 1 })],
  ['candidate-voted-for-another', (s) => stories[2]![2](s, false)],
  [
    'two-entries-at-one-index',
    (s) =>
      ['a', 'b'].map((value) =>
        s.deliver(s.send('n1', 'n2', { term: 1, prevIndex: 12, entries: [{ term: 1, value }] })),
      ),
  ],
  ['http-error', (s) => s.send('n2', 'n1', undefined, { status: 500, request: s.append('n1', 'n2', entry13) })],
])('the hint %s is no violation', (name, story) => {
  const s = new Script().begin()
  expect(s.audit.result().readings).toEqual([])
  story(s)
  expect(s.audit.result()).toMatchObject({ broken: [], readings: [{ name }] })
})

test('a hint gives the figures at which it was noticed as lower bounds', () => {
  const s = new Script().begin()
  for (let term = 2; term < 40; term++, s.nowUs += 1_000_000) s.answer(s.ask('n3', 'n2', term, '12/1'), false)
  expect(s.audit.result().readings).toMatchObject([
    { sentence: expect.stringContaining('in at least 8 terms and heard of no leader for at least 5 s') },
  ])
})

test.each([
  [503, ['http-error']],
  [413, ['request-too-large']],
  [429, []],
  [409, ['refused-old-position']],
])('the status %i in response to an acknowledged position gives the hints %j', (status, hints) => {
  const s = new Script().begin()
  const request = s.append('n1', 'n2', { term: 1, prev: '5/1', entries: [1], commit: 12 })
  s.deliver(s.send('n2', 'n1', { term: 1, error: 'no' }, { status, request }))
  const { broken, readings } = s.audit.result()
  expect([broken, readings.map(({ name }) => name)]).toEqual([[], hints])
})

test('a node that responds with 503 has not forgotten its last entry', () => {
  const s = new Script().begin()
  n2Has13(s)
  const request = s.append('n1', 'n2', { term: 1, prev: '13/1', entries: [1], commit: 12 })
  s.deliver(s.send('n2', 'n1', { term: 1, success: false }, { status: 503, request }))
  expect(s.audit.result().broken).toEqual([])
})

test('old terms are forgotten, and their late messages blame no node', () => {
  const s = new Script().begin()
  for (let term = 2; term < 300; term++) elect(s, 'n2', 'n3', term, '12/1')
  s.answer(s.append('n1', 'n2', { term: 1, prev: '12/1', commit: 12 }), false, { term: 299 })
  s.append('n2', 'n3', { term: 299, prev: '12/1', entries: [299], commit: 12 })
  expect(s.audit.result().broken).toEqual([])
  expect(brokenBy(() => s.append('n3', 'n1', { term: 299, prev: '12/1' }), s)).toEqual(['two-leaders'])
})

test('no message makes the audit throw', { tags: ['slow'] }, async () => {
  const names =
    'term prevIndex prevTerm entries commit lastIndex lastTerm granted success match snapshotIndex type pre'.split(' ')
  const values = fc.oneof(
    fc.integer({ min: -1, max: 3 }),
    fc.boolean(),
    fc.constantFrom('vote', 'append', 'snapshot', 2 ** 52, [{ term: 1 }, null]),
    fc.jsonValue({ maxDepth: 2 }),
  )
  const node = fc.constantFrom('n1', 'n2', 'n3')
  const messages = fc.array(fc.tuple(node, node, fc.dictionary(fc.constantFrom(...names), values), fc.boolean()), {
    size: 'medium',
  })
  await fc.assert(
    fc.property(messages, (all) => {
      const s = new Script().begin()
      let request = s.ask('n2', 'n3', 2, '12/1')
      for (const [from, to, body, isReply] of all)
        request = s.deliver(s.send(from, to, body, isReply ? { request } : {}))
      expect(s.audit.result().messages).toBe(57 + all.length)
    }),
    { numRuns: 30 },
  )
})

test('a set of ranges has all that was added, and nothing else while it is small', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(300), fc.nat(3)), { maxLength: 80, size: 'max' }), (added) => {
      const ranges = new Ranges()
      for (const [from, length] of added) ranges.add(from, from + length)
      const indexes = Array.from({ length: 305 }, (_, index) => index)
      const wanted = indexes.filter((index) => added.some(([from, length]) => from <= index && index <= from + length))
      expect((added.length <= 32 ? indexes : wanted).filter((index) => ranges.has(index))).toEqual(wanted)
    }),
    { numRuns: 30 },
  )
})

test('a node may ask for unmarked pre-votes and grant one, without a hint', () => {
  const s = new Script(true).begin()
  s.ask('n3', 'n1', 2, '12/1')
  for (const term of [2, 3]) {
    for (const _round of ['pre-vote', 'vote']) s.answer(s.ask('n2', 'n3', term, '12/1'))
    s.answer(s.append('n2', 'n3', { term, prev: '12/1', entries: [], commit: 12 }))
  }
  expect(s.audit.result().readings).toEqual([])
})

test('a violation that a delayed message reveals is dated by the message that was sent last', () => {
  const s = new Script().begin()
  const sinceUs = ++s.nowUs
  const append = (term: number, more = {}) =>
    s.send('n1', 'n2', { term: 1, prevIndex: 12, prevTerm: 1, entries: [{ term }] }, more)
  const wrong = append(2)
  s.nowUs += 3e6
  append(1, { delayedSinceUs: sinceUs })
  const [broken] = s.audit.result().broken
  expect([broken?.rule, broken?.timeUs]).toEqual(['leader-contradicts-itself', wrong.sentUs])
})

test('a leader that leaves an entry of an older term uncommitted gets no hint', () => {
  const s = new Script().begin()
  for (const node of ['n2', 'n3']) s.answer(s.append('n1', node, entry13))
  elect(s, 'n2', 'n3', 2, '13/1')
  for (let count = 0; count < 40; count++, s.nowUs += 100_000)
    for (const node of ['n1', 'n3']) s.answer(s.append('n2', node, { term: 2, prev: '13/1', commit: 12 }))
  expect(s.audit.result().readings).toEqual([])
})

test('an accepted heartbeat is not said to have entries', () => {
  const s = new Script(false).begin()
  s.append('n1', 'n3', entry13)
  s.answer(s.append('n1', 'n2', { term: 1, prev: '13/1', commit: 12 }))
  expect(s.audit.result().broken[0]?.sentence).toContain('n2 accepted a heartbeat that follows entry 13 of term 1')
})

test.each([
  [false, 'its reply has'],
  [true, 'it responds to a request of'],
])('a granted vote of an older term is named as not counted (paired: %s)', (isPaired, reason) => {
  const s = new Script(isPaired).begin()
  const late = s.reply(s.ask('n2', 'n3', 2, '12/1'))
  s.ask('n2', 'n1', 3, '12/1')
  s.deliver(late)
  s.append('n2', 'n3', { term: 3, prev: '12/1' })
  expect(s.audit.result().broken[0]?.sentence).toContain(
    `with 1 of 3 votes; it needed 2. The vote that n3 granted is not counted, because ${reason} the older term 2`,
  )
})

test('a leader that keeps a wrong commit index is not accused again in its next term', () => {
  const s = new Script().begin()
  s.append('n1', 'n2', entry13)
  s.append('n1', 'n2', { term: 1, prev: '13/1', commit: 13 })
  elect(s, 'n1', 'n2', 2, '13/1')
  s.answer(s.append('n1', 'n2', { ...entry13, term: 2 }))
  s.append('n1', 'n2', { term: 2, prev: '13/1', commit: 13 })
  expect(s.audit.result().broken.map(({ rule, term }) => [rule, term])).toEqual([['commit-without-majority', 1]])
})
