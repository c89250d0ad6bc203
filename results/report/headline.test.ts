import { expect, test } from 'vitest'
import type { Anomaly } from '../store/outcome.ts'
import { headlineOf, type Judged } from './headline.ts'
import { sharedIn } from './why.ts'

const counts = { ok: 90, fail: 0, info: 0, keys: 6 }
const transaction = (text: string) => ({ process: 0, f: 'txn', key: 'store', text, callUs: 0 })

function illegal(anomaly: Partial<Anomaly>, more: Partial<Judged> = {}): Judged {
  const whole = { key: 'k8', sentence: 'n1 did it.', core: [], confirmed: false, ...anomaly }
  return { outcome: 'illegal', cause: whole.sentence, anomaly: whole, counts, ...more }
}

test.each<[string, Judged]>([
  ['Stale read on key k8', illegal({ class: 'stale read' })],
  [
    'Lost writes: 1 of 4 appends (25 %)',
    illegal({ class: 'lost acknowledged write', damage: '1 of 4 appends (25 %)' }),
  ],
  [
    'Write skew in at least 2 transactions',
    illegal({ class: 'write skew', core: ['T1: read x', 'T2: read y'].map(transaction) }),
  ],
  ['Lost transfer', illegal({ class: 'lost transfer', key: 'bank' }, { counts: { ...counts, keys: 1 } })],
  ['No anomaly found', { outcome: 'valid', cause: '' }],
  ['No recovery: 2 keys unreadable', { outcome: 'stuck', title: 'No recovery: 2 keys unreadable', cause: '' }],
  ['Error in the system definition', { outcome: 'harness', cause: 'the definition of the system is wrong: no read' }],
  [
    'The nodes started, but their operations failed',
    { outcome: 'harness', cause: 'the system did not start: no node completed each operation once' },
  ],
  ['Error in the workload', { outcome: 'harness', cause: 'the check of the workload a.ts threw Error: no definition' }],
  ['Error in a custom fault', { outcome: 'harness', cause: 'the fault compact (a.ts) threw in begin: Error' }],
  ['The test could not be completed', { outcome: 'harness', cause: 'the link proxies died: SIGKILL' }],
])('the title is "%s"', (title, judged) => {
  expect(headlineOf(judged).title).toBe(title)
})

test('the example does not repeat the name, and the output of a program stays apart', () => {
  expect(headlineOf(illegal({ class: 'stale read', sentence: 'stale read: n1 did it.' })).example).toBe('n1 did it.')
  expect(
    headlineOf({ outcome: 'harness', cause: 'the system did not start: its log ends with:\nport taken' }),
  ).toMatchObject({
    title: 'The system did not start',
    example: 'Its log ends with:',
    output: ['port taken'],
  })
})

test('a run of an earlier release gets the same order, and its known issue still matches', () => {
  const sentence = 'c5 found k8 absent at 9.000 s: a lost acknowledged write.'
  const cause = `57.1 % of the acknowledged appends (1,201 of 2,102) are missing in the final reads: ${sentence}`
  const why =
    'n3 acknowledged this append: it had been cut off from all other nodes for 2.5 s and still believed that it led; ' +
    'n2 had been leading for 400 ms.'
  const headline = headlineOf(illegal({ class: 'lost acknowledged write', sentence }, { cause, why }))
  expect(headline).toEqual({
    title: 'Lost writes: 1,201 of 2,102 acknowledged appends (57.1 %)',
    example: 'c5 found k8 absent at 9.000 s.',
    output: [],
    cause:
      'n3 acknowledged this append. It had been isolated for 2.5 s and still acted as leader. n2 had taken over 400 ms earlier.',
  })
  expect([why, headline.cause].map(sharedIn)).toEqual(Array(2).fill('the answering node had been cut off'))
})
