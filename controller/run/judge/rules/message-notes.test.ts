import { expect, test } from 'vitest'
import { Script } from '../../../../cluster/messages/audit/script.fixture.ts'
import { auditNotes, coverageOf } from './message-notes.ts'

test('a note gives the reason and the remedy before the rules', () => {
  const { audit } = Object.assign(new Script(), { entryOf: () => ['x'] }).begin()
  expect(auditNotes(audit.result())).toEqual([
    expect.stringMatching(/^[^-]* no entry had a term\. [^-]*audit\.fields\.entryTerm[^-]* vote-for-stale-log, /),
  ])
})

test('a change of the members has a note with its period, and leaves the rules checked for `verify`', () => {
  const s = new Script().begin()
  s.nowUs = 1_000_000
  s.member('n3', 'leaving')
  s.nowUs = 3_000_000
  s.answer(s.append('n1', 'n2', { term: 1, prev: '12/1', entries: [1], commit: 12 }))
  const note =
    'the audit of messages was limited, because the voters were uncertain. The audit checked only a part of leader-without-majority, commit-without-majority, commit-of-old-term'
  expect(auditNotes(s.audit.result())).toEqual([`between 1.000 s and 3.000 s, ${note}`])
  expect(coverageOf(s.audit.result())).toMatchObject({
    uncheckedRules: [],
    weakenedRules: [],
    blindSpots: [`for some time, ${note}`],
  })
})

test('runs that lack messages between different nodes have the same limit, and different notes', () => {
  const results = ['n2', 'n3'].map((to) => {
    const { audit } = new Script().begin()
    audit.gap({ from: 'n1', to, timeUs: 1_000_000, why: 'encrypted' })
    return audit.result()
  })
  const [first, second] = results.map((result) => coverageOf(result).limits)
  expect(first).toEqual([{ note: expect.stringContaining('because messages between two nodes are missing') }])
  expect(second).toEqual(first)
  expect(results.flatMap(auditNotes)).toEqual([
    expect.stringContaining('n1 and n2'),
    expect.stringContaining('n1 and n3'),
  ])
})
