import { expect, test } from 'vitest'
import type { Anomaly, SetupError } from '../store/outcome.ts'
import { headlineOf, type Judged } from './headline.ts'

const counts = { ok: 90, fail: 0, info: 0, keys: 6 }
const transaction = (name: string) => ({
  process: 0,
  f: 'txn',
  text: '',
  transaction: { name, isReadOnly: true },
  callUs: 0,
})
const setup = (kind: SetupError['kind'], message = ''): Judged => ({
  outcome: 'harness',
  cause: '',
  setupError: { kind, message },
})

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
  ['Write skew in at least 2 transactions', illegal({ class: 'write skew', core: ['T1', 'T2'].map(transaction) })],
  ['Lost transfer', illegal({ class: 'lost transfer', key: 'bank' }, { counts: { ...counts, keys: 1 } })],
  ['No anomaly found', { outcome: 'valid', cause: '' }],
  ['No recovery: 2 keys unreadable', { outcome: 'stuck', title: 'No recovery: 2 keys unreadable', cause: '' }],
  ['Error in the system definition', setup('definition')],
  ['The nodes started, but their operations failed', setup('trial')],
  ['Error in the workload', setup('workload')],
  ['Error in a custom fault', setup('fault')],
  ['The test could not be completed', { outcome: 'harness', cause: 'the link proxies died: SIGKILL' }],
])('the title is "%s"', (title, judged) => {
  expect(headlineOf(judged).title).toBe(title)
})

test('the example does not repeat the name, and the output of a program stays apart', () => {
  expect(
    headlineOf(illegal({ class: 'stale read', sentence: 'stale read: n1 did it.', description: 'n1 did it.' })).example,
  ).toBe('n1 did it.')
  expect(headlineOf(setup('start', 'its log ends with:\nport taken'))).toMatchObject({
    title: 'The system did not start',
    example: 'Its log ends with:',
    output: ['port taken'],
  })
})
