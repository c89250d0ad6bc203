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
