/** Small programs for Maelstrom with the habits and mistakes of real solutions. Each file says what it does. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import { summaryText } from '../../../results/headline/words.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runReal } from '../../run/run.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-maelstrom-programs-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const long = { tags: ['long'] }
const programs = join(import.meta.dirname, '../../../cluster/runtimes/maelstrom/fixtures')

function run(program: string, workload: string, options: Partial<PlanOptions> = {}) {
  const plan = planOf({
    seed: '1',
    system: 'maelstrom',
    workload,
    nodes: 1,
    faults: [],
    durationMs: 2_000,
    ...options,
    systemOptions: { command: `node ${programs}/${program}.js`, ...options.systemOptions },
    workloadOptions: { rate: 50, ...options.workloadOptions },
  })
  return runReal(plan, { root, signal: new AbortController().signal })
}

test('a partition affects a counter whose nodes talk only when a client reads', long, async () => {
  const options = { nodes: 3, faults: ['partition'], durationMs: 8_000 }
  const { outcome } = await run('counter-asks-on-read', 'g-counter', options)
  expect(outcome.outcome, summaryText(outcome)).toBe('valid')
  expect(outcome.faults.tookEffect).toBeGreaterThan(0)
})

test('a log that replies to the poll of an unwritten key with an error recovers', long, async () => {
  const { outcome } = await run('log-unknown-key-error', 'kafka', { workloadOptions: { keys: 8 } })
  expect([outcome.outcome, outcome.notes.join()]).toEqual(['valid', expect.not.stringContaining('probe')])
})

test("a program that forwards to n0 needs Maelstrom's names", long, async () => {
  const refused = run('log-leader-n0', 'kafka', { nodes: 2 })
  await expect(refused).rejects.toThrow(UsageError)
  await expect(refused).rejects.toThrow(/sent messages to n0, which does not exist.*--set maelstromNames=true/)
  const { outcome } = await run('log-leader-n0', 'kafka', { nodes: 2, systemOptions: { maelstromNames: true } })
  expect(outcome.outcome, summaryText(outcome)).toBe('valid')
})

test("a log in which a client's later send gets a lower offset is illegal", long, async () => {
  const { outcome } = await run('log-swaps-pairs', 'kafka', { clients: 2 })
  expect(outcome.outcome, summaryText(outcome)).toBe('illegal')
})

test('offsets above 2^53 are refused with their limit, and no other workload is suggested', async () => {
  const error = await run('log-large-offsets', 'kafka').catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(UsageError)
  expect(String(error)).toMatch(/offset 1798270082000000000.*below 2\^53/)
  expect(String(error)).not.toContain('--workload')
})

test('if no node shares its messages, all of them are lost', long, async () => {
  const { summary } = await run('broadcast-shares-nothing', 'broadcast', { nodes: 2, recoveryMs: 3_000 })
  expect(summary.title).toMatch(/^Lost elements: ([\d,]+) of \1 elements \(100 %\)$/)
})

test('the title counts all transactions that read 0 for an absent key', long, async () => {
  const workloadOptions = { isolation: 'read-uncommitted', writesPerKey: 1 }
  const { summary, text } = await run('txn-absent-is-zero', 'txn-rw-register', { workloadOptions })
  expect(summary.title).toMatch(/^Garbage reads: \d[\d,]+ of [\d,]+ transactions/)
  expect(text).not.toContain('--initial')
})
