/** Entries that are arrays. `calibration/shapes/` tries these forms on whole runs. */
import { expect, test } from 'vitest'
import type { AuditSettings } from '../../interfaces/audit-settings.ts'
import { Script } from './script.fixture.ts'

/** n1 has led term 1, and n2 has won term 2. */
function secondTerm(entryOf: Script['entryOf'], settings?: AuditSettings): Script {
  const s = Object.assign(new Script(true, settings), { entryOf }).begin()
  s.answer(s.ask('n2', 'n3', 2, '12/1'))
  return s
}

function replicate(s: Script, leader: string, append: Parameters<Script['append']>[2]): void {
  s.answer(s.append(leader, 'n3', append))
}

const entry13 = { term: 2, prev: '12/1', entries: [2], commit: 12 }

test.each<[string, Script['entryOf'], string]>([
  ['[term, command]', (term) => [term, { f: 'read' }], '0'],
  ['[command, term]', (term) => ['x', `${term}`], '1'],
  ['[index, term, command]', (term, index) => [index, term, null], '1'],
  ['[type, value, term]', (term, index) => [0, 5 + (index % 3), term], '2'],
])('the term is found in %s', (_, entryOf, entryTerm) => {
  const s = secondTerm(entryOf)
  replicate(s, 'n2', entry13)
  replicate(s, 'n2', { ...entry13, prev: '13/2' })
  s.answer(s.ask('n1', 'n3', 3, '12/1'))
  expect(s.audit.result()).toMatchObject({
    broken: [{ rule: 'vote-for-stale-log' }],
    mapping: { append: { entryTerm } },
    switchedOff: [],
  })
})

test.each<[string, Script['entryOf']]>([
  ['its index', (_, index) => [index, 'x']],
  ['a constant', () => [1, 'x']],
  ['the number of its leader', (term) => [Math.min(term, 2), 'x']],
])('%s is not taken for the term of an entry', (_, entryOf) => {
  const s = secondTerm(entryOf)
  replicate(s, 'n2', entry13)
  s.answer(s.ask('n2', 'n3', 3, '13/2'))
  replicate(s, 'n2', { term: 3, prev: '13/2', entries: [3], commit: 12 })
  s.append('n2', 'n1', { term: 3, prev: '12/1', entries: [2, 3], commit: 12 })
  s.answer(s.append('n2', 'n3', { term: 3, prev: '14/3', commit: 12 }), false)
  const { broken, switchedOff } = s.audit.result()
  expect(broken).toEqual([])
  expect(switchedOff).toMatchObject([{ advice: expect.stringContaining('entryTerm') }])
})

test('an older term is read only from a position that has followed the terms, or that the definition names', () => {
  const [guessed, named] = [undefined, { fields: { entryTerm: 1 } }].map((settings) => {
    const s = secondTerm((term) => ['x', term], settings)
    s.append('n2', 'n3', { ...entry13, prev: '11/1', entries: [1] })
    return s.audit.result()
  })
  expect(guessed?.switchedOff).toMatchObject([{ advice: expect.stringContaining('{ fields: { entryTerm: 1 } }') }])
  expect(named).toMatchObject({ switchedOff: [], unseenRoles: [], mapping: { append: { entryTerm: '1' } } })
})

test('an entry in which two positions fit stays unread, and a note names the one that remains', () => {
  const s = secondTerm((term) => [1, term])
  replicate(s, 'n2', entry13)
  replicate(s, 'n2', { ...entry13, prev: '13/2' })
  const switchedOff = [{ rules: [], advice: expect.stringContaining('entryTerm: 1') }]
  expect(s.audit.result()).toMatchObject({ broken: [], switchedOff })
})

test.each([
  [0, null],
  [2, 'heartbeat'],
])('the placeholder [%j, %j] of a heartbeat is no entry', (...placeholder) => {
  const s = secondTerm((term) => [term, 'x'])
  replicate(s, 'n2', entry13)
  s.entryOf = () => placeholder
  replicate(s, 'n2', { ...entry13, prev: '13/2' })
  s.answer(s.ask('n2', 'n3', 3, '13/2'))
  expect(s.audit.result()).toMatchObject({ broken: [], switchedOff: [] })
})

test('a violation quotes the whole entry', () => {
  const s = secondTerm((term, index) => [index, term, 'x'], { fields: { entryTerm: 1 } })
  replicate(s, 'n2', entry13)
  s.append('n2', 'n1', { ...entry13, entries: [1] })
  expect(s.audit.result().broken[0]?.lines?.[0]?.text).toContain('"entries":[[13,2,"x"]]')
})
