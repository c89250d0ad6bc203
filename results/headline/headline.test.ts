import { expect, test } from 'vitest'
import { changedOutcome, failedWith, validRun } from '../store/examples.fixture.ts'
import { anomalyFailure, occurrences } from '../store/failure.ts'
import type { Anomaly, Failure, Outcome, Reason, SetupError } from '../store/outcome.ts'
import { headlineOf } from './headline.ts'

const counts = { ok: 90, fail: 0, info: 0, keys: 6 }
const transaction = (name: string) => ({
  process: 0,
  f: 'txn',
  text: '',
  transaction: { name, isReadOnly: true },
  callUs: 0,
})
const { outcome: valid } = validRun({ ops: 10 })
const harness = (reason: Omit<Reason, 'outcome'>) => changedOutcome(valid, { outcome: 'harness', ...reason })
const setup = (kind: SetupError['kind'], message = '') => harness({ cause: '', setupError: { kind, message } })
const unreadable: Failure = {
  type: 'recovery',
  outcome: 'stuck',
  ...occurrences('unreadable keys', []),
  wait: { servedMs: 1, behind: [], boundMs: 1000 },
  hadFault: true,
  unread: { count: 2, keys: ['k1', 'k2'] },
}

function illegal(anomaly: Partial<Anomaly>, more = { counts }): Outcome {
  const whole = { key: 'k8', sentence: 'n1 did it.', core: [], confirmed: false, ...anomaly }
  return { ...failedWith(valid, anomalyFailure(whole)), ...more }
}

test.each<[string, Outcome]>([
  ['Stale read on key k8', illegal({ class: 'stale read' })],
  [
    'Lost writes: 1 of 4 appends (25 %)',
    illegal({ class: 'lost acknowledged write', damage: '1 of 4 appends (25 %)' }),
  ],
  ['Write skew in at least 2 transactions', illegal({ class: 'write skew', core: ['T1', 'T2'].map(transaction) })],
  ['Lost transfer', illegal({ class: 'lost transfer', key: 'bank' }, { counts: { ...counts, keys: 1 } })],
  ['No anomaly found', valid!],
  ['No recovery: 2 keys unreadable', failedWith(valid, unreadable)],
  ['Error in the system definition', setup('definition')],
  ['The nodes started, but their operations failed', setup('trial')],
  ['Error in the workload', setup('workload')],
  ['Error in a custom fault', setup('fault')],
  ['The test could not be completed', harness({ cause: 'the link proxies died: SIGKILL' })],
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
