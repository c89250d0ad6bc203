import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { LogGrowth } from '../log-growth.ts'
import { logErrorsOf, simulatedLines } from './log-errors.ts'

const faults = { events: [], evidence: [{ beganUs: 1e6 }] }

test.each([
  ["TypeError: Cannot read properties of undefined (reading 'electionTimeout')", true],
  ['12:00:01 [\u001b[31mERROR\u001b[0m] raft: log not found', true],
  ['{"level":"error","msg":"failed to apply"}', true],
  ['java.lang.IllegalStateException: gap in the log', true],
  ['{"level":"warn","msg":"retrying after an error"}', false],
  ['2026-01-02 08:38:36.616193 W | etcdhttp: /health error; no leader', false],
  ['2026-01-02 08:38:36.616193 E | wal: sync error', true],
  ['W0102 08:38:36.616193 17 node.cpp:9] retrying after an error', false],
  ['[17] 2026/01/02 08:38:36.616193 [WRN] catchup error', false],
  ['ERROR I cannot read the log', true],
  ['applied entry 7 error=nil', false],
  ['ERROR append to n2: connect ECONNREFUSED', false],
  ['    at onError (store.js:1:1)', false],
  ['$ store --log-level error', false],
])('%s is shown: %s', (text, isShown) => {
  expect('logErrors' in logErrorsOf([{ node: 'n1', timeUs: 2e6, text }], faults)).toBe(isShown)
})

test('an error that any node logged before the first fault is usual', () => {
  const n1 = '2.000000 ERROR no file /n1/wal\n3.000000 ERROR gap at 7\n'
  const n2 = '-0.500000 ERROR no file /n2/wal\n2.500000 ERROR gap at 12\n'
  expect(logErrorsOf(simulatedLines({ n1, n2 }), faults)).toEqual({
    logErrors: [{ node: 'n2', timeUs: 2.5e6, text: 'ERROR gap at 12', pattern: 'ERROR gap at #', count: 2 }],
    usualLogErrors: ['ERROR no file #'],
  })
})

test.each([
  ['eio', 'n1', [4], false],
  ['enospc', 'n1', [3, 5.1], false],
  ['flip', 'n1', [4], false],
  ['eio', 'n1', [9], false],
  ['slow', 'n1', [4], true],
  ['eio', 'n2', [4], true],
  ['eio', 'n1', [2], true],
  ['eio', 'n1', [4, 12], true],
] as const)('with %s on the disk of n1, an error of %s at %j s is a hint: %s', (how, node, seconds, isHint) => {
  const events = [
    { type: 'disk-broken', node: 'n1', timeUs: 3e6, how },
    { type: 'disk-healed', node: 'n1', timeUs: 5e6, slowed: 0, failed: 1 },
    { type: 'node-dead', node: 'n1', timeUs: 9e6, wanted: true, cause: 'disk', how: 'exit code 1' },
  ] as const
  const lines = seconds.map((second) => ({ node, timeUs: second * 1e6, text: 'ERROR cannot save' }))
  expect('logErrors' in logErrorsOf(lines, { ...faults, events })).toBe(isHint)
})

test('a log file needs no timestamps, and its shutdown does not count', () => {
  const dir = mkdtempSync(join(tmpdir(), 'faultline-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const n1 = join(dir, 'n1.log')
  const growth = new LogGrowth({ logs: () => ({ n1, n2: join(dir, 'absent.log') }) })
  appendFileSync(n1, 'ERROR → early\n')
  const clock = new Scheduler()
  growth.start(clock, () => clock.monotonicUs())
  clock.after(1.95e6, () => appendFileSync(n1, 'ERROR late\n'))
  clock.after(9e6, () => growth.stop())
  clock.after(10e6, () => appendFileSync(n1, 'ERROR stopping\n'))
  while (clock.step());
  expect(logErrorsOf(growth.entries(dir), faults).logErrors).toMatchObject([{ text: 'ERROR late', timeUs: 2e6 }])
})
