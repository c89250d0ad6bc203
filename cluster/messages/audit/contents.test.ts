import { expect, test } from 'vitest'
import { Script } from './script.fixture.ts'

const write = (key: string, value = 1, more = {}) => ({ command: { f: 'write', key, value }, ...more })
const [rule, hint] = ['leader-contradicts-itself', 'two-entries-at-one-index']

function found({ audit }: Script): unknown[] {
  const { broken, readings } = audit.result()
  return [...broken.map((each) => each.rule), ...readings.map(({ name }) => name)]
}

/** n1 sends the first copy of entry 13, and `sender` the second. */
function sending(one: object, other: object, sender = 'n1'): Script {
  const s = new Script().begin()
  for (const key of ['k1', 'k2', '1', '2', 'n2', 'n3']) s.audit.keyUsed(key)
  s.entryOf = (term) => ({ term, ...one })
  s.answer(s.append('n1', 'n2', { term: 1, prev: '12/1', entries: [1] }))
  s.entryOf = (term) => ({ term, ...other })
  if (sender === 'n2') s.answer(s.ask('n2', 'n3', 2, '13/1'))
  s.append(sender, 'n3', { term: sender === 'n1' ? 1 : 2, prev: '12/1', entries: [1] })
  return s
}

test.each<[string, object, object, string[]]>([
  ['nothing', write('k1'), write('k1'), []],
  ['the key', write('k1'), write('k2'), [rule]],
  ['the key in a line', { command: 'SET k1 5' }, { command: 'SET k2 5' }, [rule]],
  ['a value', write('k1', 1), write('k1', 2), [hint]],
  ['a flag', write('k1', 1, { committed: false }), write('k1', 1, { committed: true }), []],
  ['a field that was added', write('k1'), write('k1', 1, { result: 'k2' }), []],
  ['a time', write('k1', 1, { sentAt: 5 }), write('k1', 1, { sentAt: 6 }), [hint]],
  ['a command that was cleaned away', write('k1'), { command: null }, []],
  ['a count that looks like a key', { acks: '1' }, { acks: '2' }, [hint]],
  ['a node that looks like a key', { to: 'n2' }, { to: 'n3' }, [hint]],
  ['the encryption', { data: 'a+k1/b==' }, { data: 'c/k2+d==' }, [hint]],
])('two copies of an entry differ in %s', (_name, one, other, expected) => {
  expect(found(sending(one, other))).toEqual(expected)
})

test('a later leader may have its own fields in an entry, but no other command', () => {
  expect(found(sending(write('k1', 1, { storedAt: 5 }), write('k1', 1, { storedAt: 6 }), 'n2'))).toEqual([])
  expect(sending(write('k1'), write('k2'), 'n2').audit.result().broken).toMatchObject([
    {
      rule: 'invented-entry',
      sentence: 'n1 and n2 sent two different entries as entry 13 of term 1, one for the key k1 and one for k2',
    },
  ])
})

test.each<[object, number, string[]]>([
  [{ Data: 'b' }, 2, [rule]],
  [{ Data: 'b' }, 1, []],
  [{ AppendedAt: 'later' }, 2, []],
])('a library changes %j in an entry of term %i, where term 1 is the setup', (change, Term, expected) => {
  const s = new Script()
  for (const more of [{}, change]) {
    const Entries = [{ Index: 2, Term, Type: 0, Data: 'a', AppendedAt: 'now', ...more }]
    const body = { Term: 2, PrevLogEntry: 1, PrevLogTerm: 1, Entries, LeaderCommitIndex: 1 }
    s.send('n1', 'n2', body, { library: 'hashicorp', path: 'AppendEntries' })
  }
  expect(found(s).filter((name) => name === rule || name === hint)).toEqual(expected)
})
