import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import { createRun } from '../../../results/store/store.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { describeEnvironment } from '../../run/environment.ts'
import { auditCommand } from './audit.ts'

let run = ''
let dir = ''
beforeAll(() => {
  run = mkdtempSync(join(tmpdir(), 'faultline-audit-'))
  dir = join(run, 'logs')
  mkdirSync(dir)
  const lead = (node: string, timeUs: number) => ({ timeUs, node, type: 'role', role: 'leader', term: 2 })
  writeFileSync(join(dir, 'n1.trace.jsonl'), `${JSON.stringify(lead('n1', 1_000_000))}\n`)
  writeFileSync(join(dir, 'n2.trace.jsonl'), `${JSON.stringify(lead('n2', 3_000_000))}\n`)
  writeFileSync(join(dir, 'n3.log'), 'Jan 31 14:25:03 host sshd[12]: session opened\n')
})
afterAll(() => {
  process.exitCode = undefined
  rmSync(run, { recursive: true })
})

function outputOf(...files: readonly string[]): string {
  let printed = ''
  const command = auditCommand((text) => {
    printed += text
  })
  command.parse(files, { from: 'user' })
  return printed
}

test('names the first broken invariant, for files and for the directory of a run', () => {
  const text = outputOf(join(dir, 'n1.trace.jsonl'), join(dir, 'n2.trace.jsonl'))
  expect(text).toContain('election-safety broke at 2.000 s. n1 and n2 both became leader of term 2.')
  expect(process.exitCode).toBe(1)
  expect(outputOf(run)).toBe(text)
})

test('reads the logs of a run of etcd, by its name or as latest', () => {
  const plan = planOf({ seed: '1', nodes: 3, faults: [] })
  const { logs } = createRun(run, 'of-etcd', { plan, environment: describeEnvironment('real') })
  for (const node of ['n1', 'n2']) {
    writeFileSync(join(logs, `${node}.log`), `raft2026/01/31 14:25:03 INFO: a${node[1]} became leader at term 2\n`)
  }
  for (const name of ['of-etcd', 'latest'])
    expect(outputOf(name, '--root', run)).toContain('both became leader of term 2')
})

test('exits with 0 if no invariant broke', () => {
  expect(outputOf(join(dir, 'n1.trace.jsonl'))).toContain('No Raft invariant was violated.')
  expect(process.exitCode).toBe(0)
})

test('patterns find the events in the log of another program', () => {
  const opened = ['--log-event', 'node-started=sshd.(?<term>\\d+).: session opened']
  expect(outputOf(...opened, join(dir, 'n3.log'))).toContain('Read 1 event from n3.')
})

test.each(['n3.log', 'n4.log'])('refuses %s, which has no events of Raft or does not exist', (file) => {
  expect(() => outputOf(join(dir, file))).toThrow(UsageError)
})

const leads = (node: string, more: object = {}) =>
  JSON.stringify({ timeUs: 5, node, type: 'role', role: 'leader', term: 2, ...more })

/** Audits a trace in which n1 leads term 2, and a second file. */
function outputWith(contents: string | Buffer): string {
  writeFileSync(join(run, 'second.jsonl'), contents)
  return outputOf(join(dir, 'n1.trace.jsonl'), join(run, 'second.jsonl'))
}

test.each([
  ['CRLF', `${leads('n2')}\r\n`],
  ['CR', `${leads('n2', { role: 'follower' })}\r${leads('n2')}\r`],
  ['a byte order mark', `\ufeff${leads('n2')}`],
  ['a byte that is not UTF-8', Buffer.from(`caf\xe9\n${leads('n2')}`, 'latin1')],
  ['blanks', `\n  ${leads('n2')} \n`],
  ['a list', `[\n${leads('n2')},\n${leads('n2', { role: 'follower' })}\n]`],
  ['a time as a string', leads('n2', { timeUs: '5' })],
  ['a role in capitals', leads('n2', { role: 'Leader' })],
])('finds a second leader in a trace with %s', (_, contents) => {
  expect(outputWith(contents)).toContain('both became leader of term 2')
})

test.each([
  ['', 'second.jsonl is empty'],
  ['session opened', 'no line is an event of Raft'],
  [leads('n2', { timeUs: '10:00' }), 'skipped an event without a number as its "timeUs" (line 1)'],
  [`${leads('n2', { term: 3 })}\n${leads('n2', { node: 2 })}`, 'without a string as its "node" (line 2)'],
  [`n2 | ${leads('n2')}\nn2 | ${leads('n2')}`, 'a line to itself (line 1 and 1 more)'],
  [leads('n2').replace('5', 'NaN'), 'a line of invalid JSON'],
  [leads('n2') + leads('n2'), 'a line to itself'],
  [JSON.stringify(JSON.parse(leads('n2')), null, 2), 'Write each event as one line'],
])('a file with %j is no pass', (contents, note) => {
  expect(outputWith(contents)).toContain(note)
  expect(process.exitCode).toBe(2)
})

test.each([
  [`${leads('n2', { term: 3 })}\n{"timeUs":7,"no`, 'skipped an incomplete line (line 2)'],
  [`listening\n${leads('n2', { term: 3 })}`, 'skipped a line that is no JSON object (line 1)'],
  [leads('n2', { term: 3, commitIndex: 1 }), 'skipped the unknown field "commitIndex"'],
  [leads('n2', { role: 'primary' }), 'the unknown role "primary"'],
  ['[INFO] raft: entering follower state', 'no line is an event of Raft'],
  ['a2 became leader at term 3\nlistening', 'skipped 1 of 2 lines'],
])('a file with %j passes with a note', (contents, note) => {
  expect(outputWith(contents)).toContain(note)
  expect(process.exitCode).toBe(0)
})

test('a file in UTF-16 is no pass, also with patterns, and is refused if it is the only one', () => {
  const advice = 'second.jsonl is not UTF-8; save it as UTF-8'
  const second = join(run, 'second.jsonl')
  expect(outputWith(Buffer.from(`\ufeff${leads('n2')}\r\n`, 'utf16le'))).toContain(advice)
  expect(process.exitCode).toBe(2)
  expect(outputOf('--log-event', 'node-started=started (?<term>\\d+)', join(dir, 'n1.trace.jsonl'), second)).toContain(
    advice,
  )
  expect(process.exitCode).toBe(2)
  expect(() => outputOf(second)).toThrow(advice)
})

test.each([{ type: 'elected' }, { commit: '4' }])('refuses an event with %j', (more) => {
  expect(() => outputWith(leads('n2', more))).toThrow(/has no valid "(?:type|commit)"/)
})
