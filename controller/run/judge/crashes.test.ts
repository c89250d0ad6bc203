import { expect, test } from 'vitest'
import { type Death, isListed } from '../../../cluster/interfaces/crashes.ts'
import { wordsOf } from '../../../results/headline/words.ts'
import { crashFailures } from './crashes.ts'

const death: Death = { type: 'node-dead', timeUs: 1, node: 'n2', wanted: false, how: 'exit 1', exitCode: 1 }

test.each([
  [death, 'Node crash: n2'],
  [{ ...death, error: 'Error: no leader', frame: 'vote (raft.js:7)' }, 'Node crash: n2 with Error: no leader in vote'],
])('the title of a crash names its error and frame, if they are known (%#)', (crash, title) => {
  expect(crashFailures([crash]).map(wordsOf)).toMatchObject([{ title }])
})

test('the errors of a library are one crash for each caller, and keep their older names', () => {
  const places = { errorKind: 'exception', frame: 'call (rpc.js:4)', caller: 'notify (kv.js:7)' } as const
  const deaths = ['Error: unavailable', 'TimeoutError: late'].map((error) => ({ ...death, ...places, error }))
  const symptoms = ['Error: unavailable in call', 'TimeoutError: late in call']
  expect(crashFailures(deaths)).toMatchObject([{ name: 'Error in notify', symptoms, count: 2 }])
  const parts = ['in notify', 'unavailable in call', 'late']
  expect(parts.map((part) => isListed(deaths[0]!, [part]))).toEqual([true, true, false])
})
