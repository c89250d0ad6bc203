/** Violations that no single exchange proves, each beside the correct stores that come closest to it. */
import { describe, expect, test } from 'vitest'
import { Script } from './script.fixture.ts'

function namesIn(s: Script): (string | undefined)[] {
  const { broken, readings } = s.audit.result()
  return [...broken.map(({ rule }) => rule), ...readings.map(({ name }) => name)]
}

/** An append of term 1 with the entries after `prev` up to `end`. */
function span(prev: number, end: number, commit = 12) {
  return { term: 1, prev: `${prev}/${Math.min(prev, 1)}`, entries: Array<number>(end - prev).fill(1), commit }
}

describe.each([true, false])('with paired replies: %s', (isPaired) => {
  test.each([
    ['an earlier position', 13, 17, 'acknowledged-entry-forgotten'],
    ['a later position', 15, 17, 'refused-old-position'],
    ['the start of the log', 0, 17, 'refused-old-position'],
    ['only entries that it had', 13, 14, 'refused-old-position'],
    ['a request that may reach beyond its snapshot', 13, 20, 'refused-old-position'],
    ['an earlier position after a restart', 13, 17, 'refused-old-position'],
  ])('a follower refuses an old position, and then accepts %s', (title, prev, end, name) => {
    const s = new Script(isPaired).begin()
    s.answer(s.append('n1', 'n3', span(12, 30)))
    s.answer(s.append('n1', 'n2', span(12, 14, 30)))
    s.answer(s.append('n1', 'n2', span(14, 18, 30)), false)
    if (title.endsWith('restart')) s.restart('n2')
    s.answer(s.append('n1', 'n2', span(prev, end, 30)))
    expect(namesIn(s)).toEqual([name])
  })

  test.each([true, false])('a re-elected leader may not count a reply of its earlier term: %s', (isBroken) => {
    const s = new Script(isPaired).begin(['n2', 'n3', 'n4', 'n5'])
    const late = s.reply(s.append('n1', 'n2', span(12, 13)))
    s.restart('n1')
    for (const voter of ['n3', 'n4']) s.answer(s.ask('n1', voter, 2, '12/1'))
    const append = { term: 2, prev: '12/1', entries: [2], commit: 12 }
    s.answer(s.append('n1', 'n3', append))
    const reply = s.reply(s.append('n1', 'n2', append))
    s.deliver(isBroken ? late : reply)
    s.append('n1', 'n2', { term: 2, prev: '13/2', commit: 13 })
    expect(namesIn(s)).toEqual(isBroken ? ['commit-without-majority'] : [])
  })

  test.each([
    [['n2'], ['leader-without-majority', 'commit-without-majority']],
    [['n2', 'n3'], []],
  ])('a leader of four nodes with the support of %j breaks %j', (supporters, rules) => {
    const s = new Script(isPaired).begin(['n2', 'n3', 'n4'])
    for (const node of supporters) s.answer(s.ask('n1', node, 2, '12/1'))
    for (const node of supporters) s.answer(s.append('n1', node, { term: 2, prev: '12/1', entries: [2] }))
    s.append('n1', 'n2', { term: 2, prev: '13/2', commit: 13 })
    expect(namesIn(s)).toEqual(rules)
  })

  test('an acknowledgement of index 0 only deposes a leader', () => {
    const s = new Script(isPaired).begin()
    s.answer(s.ask('n2', 'n3', 2, '12/1'))
    s.answer(s.append('n1', 'n3', span(12, 13)), true, { term: 2, match: 0 })
    expect(namesIn(s)).toEqual([])
  })
})

test.each([
  [[1, 1], 'term-went-back'],
  [[1, 2], 'reply-term-behind'],
  [[0, 0], 'reply-term-behind'],
])('a follower that accepts appends of term 2 with the terms %j shows %s', (terms, name) => {
  const s = new Script().begin()
  s.answer(s.ask('n2', 'n1', 2, '12/1'))
  for (const term of terms) s.answer(s.append('n2', 'n3', { term: 2, prev: '12/1' }), true, { term })
  expect(namesIn(s)).toEqual([name])
})

test('a follower that never adopts the term of its leader is not said to have had it', () => {
  const s = new Script().begin()
  s.answer(s.ask('n2', 'n1', 2, '12/1'))
  for (const term of [1, 1]) s.answer(s.append('n2', 'n3', { term: 2, prev: '12/1' }), true, { term })
  expect(s.audit.result().broken[0]?.sentence).toMatch(/^n3 accepted an append of term 2, and later was in term 1/)
})

test('a restarted candidate may resume its election', () => {
  const s = new Script().begin()
  s.answer(s.ask('n2', 'n3', 2, '12/1'))
  s.append('n2', 'n3', { term: 2, prev: '12/1' })
  s.restart('n2')
  s.ask('n2', 'n3', 2, '12/1')
  expect(namesIn(s)).toEqual([])
})

test.each([
  ['has replied to all other requests', ['acknowledged-entry-forgotten']],
  ['has another open request', []],
  ['replies twice', []],
])('a refusal without an index, of a follower that %s, breaks %j', (habit, rules) => {
  const s = new Script(false).begin()
  const refuse = () => s.send('n2', 'n1', { type: 'append', term: 1, success: false })
  s.append('n1', 'n2', span(15, 16))
  if (habit !== 'has another open request') refuse()
  s.answer(s.append('n1', 'n2', span(12, 14)))
  s.answer(s.append('n1', 'n2', span(12, 13)))
  const next = s.append('n1', 'n2', span(14, 15))
  refuse()
  if (habit === 'replies twice') s.answer(next)
  expect(namesIn(s)).toEqual(rules)
})
