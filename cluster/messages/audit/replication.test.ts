import { expect, test } from 'vitest'
import { Script } from './script.fixture.ts'

test.each([true, false])('the messages show how far each follower has come. Paired: %s', (isPaired) => {
  const s = new Script(isPaired)
  expect(s.audit.replication()).toBeUndefined()
  s.begin().answer(s.append('n1', 'n2', { term: 1, prev: '12/1', entries: [1] }))
  s.append('n1', 'n3', { term: 1, prev: '12/1', entries: [1] })
  expect(s.audit.replication()).toEqual({ leader: 'n1', acknowledged: new Map(Object.entries({ n2: 13, n3: 12 })) })
})

function append(s: Script, to: string, index: number, isYes = true): void {
  s.answer(s.append('n1', to, { term: 1, prev: `${index}/${Math.min(index, 1)}`, entries: [1] }), isYes)
}

function chunk(s: Script, offset: number): void {
  const body = { term: 1, lastIncludedIndex: 12, lastIncludedTerm: 1, offset, data: 'abc', done: false }
  s.send('n3', 'n1', { term: 1, success: true }, { request: s.deliver(s.send('n1', 'n3', body)), status: 200 })
}

test.each<[string, (s: Script, step: number) => void, string[]]>([
  ['gets one entry after another', (s, step) => append(s, 'n3', step), ['n3']],
  ['gets the same entry', (s) => append(s, 'n3', 0), []],
  ['refuses ever earlier positions', (s, step) => append(s, 'n3', 11 - step, false), ['n3']],
  ['refuses two positions in turn', (s, step) => append(s, 'n3', 11 - (step % 2), false), []],
  ['gets one chunk after another', (s, step) => chunk(s, 3 * step), ['n3']],
  ['gets a snapshot that keeps starting again', (s, step) => chunk(s, 3 * (step % 2)), []],
  ['already has all committed entries', (s, step) => append(s, 'n2', 12 + step), []],
  [
    'has them, and refuses appends that come too early',
    (s, step) => {
      append(s, 'n2', 13 + step, false)
      append(s, 'n2', 12 + step)
    },
    [],
  ],
  [
    'is not needed for the commits',
    (s, step) => {
      s.answer(s.append('n1', 'n2', { term: 1, prev: `${12 + step}/1`, entries: [1], commit: 12 + step }))
      append(s, 'n3', step)
    },
    [],
  ],
])('whether a follower is catching up if it %s', (_name, act, expected) => {
  const s = new Script().begin(['n2'])
  for (const step of [0, 1, 2]) act(s, step)
  const sinceUs = s.nowUs
  for (const step of [3, 4, 5]) act(s, step)
  expect(s.audit.catchingUp(sinceUs)).toEqual(expected)
})
