import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { measureFailover } from './failover.ts'
import { testbedWith } from './testbed.fixture.ts'

const at = { node: 'n1', timeUs: 0 }
const abort = { ...at, type: 'node-dead', wanted: false, how: 'SIGABRT' } as const
const kill = { ...abort, wanted: true, how: 'SIGKILL' }

test.each<[string, SystemEvent[]]>([
  ['(exit 4)', [{ ...abort, how: 'exit 4' }]],
  ['(SIGABRT) after it was killed and started again', [kill, { ...kill, node: 'n3', stop: 'exited' }, abort]],
  ['(SIGABRT) while it was shutting down', [{ ...abort, stop: 'exited' }]],
  ['(SIGABRT) after it was paused and resumed', [{ ...at, type: 'node-resumed' }, abort]],
  ['(SIGABRT) while n2 was paused', [{ ...at, type: 'node-paused', node: 'n2' }, abort]],
  [
    '(SIGABRT) while its connections were cut',
    [{ type: 'link-cut', link: { from: 'n2', to: 'n1' }, timeUs: 0 }, abort],
  ],
])('a crash is reported once, with the exit code of a run: n1 crashed %s', async (text, happened) => {
  const { checklist, events, lines, testbed } = testbedWith({})
  events.push(...happened)
  expect([await testbed.recovers('restart'), testbed.reportNodes()]).toEqual([false, true])
  expect([checklist.exitCode, lines]).toEqual([1, [`✘ n1 crashed ${text}`]])
})

test('an expected crash is only a note', async () => {
  const { events, lines, testbed } = testbedWith({})
  events.push({ ...abort, wanted: true, isExpected: true })
  expect([await testbed.recovers('pause'), lines]).toEqual([true, []])
  expect(testbed.judge.notes()).toEqual(['1 exit of n1 matched `expectedCrashes`: SIGABRT'])
})

test('a crash after a fault that runs leave out is only advice', () => {
  const { checklist, events, lines, testbed } = testbedWith({}, { defaults: { faults: ['pause'] } })
  events.push(kill, abort)
  testbed.reportNodes('restart')
  expect([checklist.exitCode, lines]).toEqual([0, [expect.stringMatching(/^! n1 crashed.*leaves kill out/s)]])
})

test('a crash ends the wait for a failover, and is reported in its place', async () => {
  const { events, lines, testbed } = testbedWith({ electionMs: Infinity }, { protocol: 'raft' }, { failureMs: 1e9 })
  setTimeout(() => events.push(abort))
  await measureFailover(testbed)
  expect(lines).toEqual(['✘ n1 crashed (SIGABRT)'])
})

test('an outage shows the exception that a node keeps logging', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'faultline-logs-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const logs = { n1: join(dir, 'n1.log'), n3: join(dir, 'n3.log') }
  writeFileSync(logs.n1, "Exception in a request\nTraceback:\nKeyError: 'term'\n".repeat(429))
  writeFileSync(logs.n3, 'Error: only once\n')
  const outage = await testbedWith({ logs }).testbed.awaitService(['n1'], 10)
  expect(outage?.errors).toBe(
    "\n  n1: not_leader\n  n1 has logged 429 times: KeyError: 'term'\n  n1 has logged 429 times: Exception in a request",
  )
})
