import type { HistoryEvent, Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { summaryText } from '../../../results/headline/words.ts'
import { runModel } from '../session/model-cluster.fixture.ts'
import { type OperationsRun, stoppedReasons } from './stopped-operations.ts'

/** Capital letters succeed. */
const letters: Readonly<Record<string, Partial<HistoryEvent>>> = {
  W: { f: 'write', type: 'ok' },
  w: { f: 'write', type: 'fail', error: 'not the leader' },
  R: { f: 'read', type: 'ok' },
  C: { f: 'cas', type: 'ok', output: { swapped: true } },
  M: { f: 'cas', type: 'ok', output: { swapped: false } },
  c: { f: 'cas', type: 'fail', error: 'refused' },
  t: { f: 'cas', type: 'info', error: 'time-out' },
  o: { f: 'cas', type: 'fail', error: 'not the leader', node: 'n2' },
}

/** One operation begins every 100 ms, and takes `lastsMs`. */
function reasonsOf(history: string, { lastsMs = 10, ...run }: Partial<OperationsRun> & { lastsMs?: number } = {}) {
  const recorded = [...history].map((letter, index): Matched => {
    const event = { index, process: 0, key: 'k', node: 'n1', f: '', type: 'ok', ...letters[letter] } as const
    const timeUs = index * 100_000
    return {
      invocation: { ...event, type: 'invoke', timeUs },
      completion: { ...event, timeUs: timeUs + lastsMs * 1000 },
    }
  })
  const changes = recorded.filter(({ invocation }) => invocation.f !== 'read')
  return stoppedReasons({ plan: { opTimeoutMs: 1000, recoveryMs: 15_000 }, evidence: [], recorded, changes, ...run })
}

const refused = `W${'cW'.repeat(5)}`
const flaky = 'WcWC'.repeat(20)

test.each<[string, string, Parameters<typeof reasonsOf>[1]?]>([
  ['is always refused', refused],
  ['worked at first', `WCWC${refused}`],
  ['always times out', refused.replaceAll('c', 't')],
  ['fails unless the value differs', refused.replaceAll('c', 'cM')],
  ['failed half of the time, and now always does', flaky + refused.repeat(4)],
  ['is the only change, and fails for long while reads succeed', `CR${'cR'.repeat(30)}`],
])('an operation has stopped working if it %s', (_what, history, run) => {
  expect(reasonsOf(history, run)).toMatchObject([
    { outcome: 'vacuous', title: expect.stringMatching(/cas stopped working$/) },
  ])
})

test.each<[string, string, Parameters<typeof reasonsOf>[1]?]>([
  ['always finds another value', refused.replaceAll('c', 'M')],
  ['is rarely tried', 'WcWcWcWcW'],
  ['works again', `${refused}C`],
  ['reaches only followers', refused.replaceAll('c', 'o')],
  ['fails when all changes do', `W${'cwR'.repeat(30)}W`],
  ['loses against concurrent writes', refused, { lastsMs: 150 }],
  ['fails under a fault that lasts the whole run', refused, { evidence: [{ beganUs: 0, endedUs: 9e6 }] }],
  ['misses a short timeout', refused.replaceAll('c', 't'), { plan: { opTimeoutMs: 150, recoveryMs: 15_000 } }],
  ['has often failed before', flaky + refused],
  ['is the only change, and fails during an election', `CR${'cR'.repeat(10)}`],
  [
    'is the only change, and fails soon after a fault',
    `CR${'cR'.repeat(30)}`,
    { evidence: [{ beganUs: 0, endedUs: 1 }] },
  ],
])('an operation has not stopped working if it %s', (_what, history, run) => {
  expect(reasonsOf(history, run)).toEqual([])
})

test('such a run is no pass, and its cause has the error', () => {
  const { outcome } = runModel({
    workloadOptions: { rate: 20, cas: 0, deletes: 20 },
    model: {
      instead: ({ request }) =>
        request.f === 'delete' ? { type: 'fail', error: 'broken', contact: 'responded' } : undefined,
    },
  })
  expect([outcome.outcome, summaryText(outcome)]).toEqual([
    'vacuous',
    expect.stringMatching(/^delete never succeeded\. It failed \d+ times .* at n1, was: broken$/),
  ])
})
