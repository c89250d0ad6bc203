import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readRun } from '../../results/store/load.ts'
import { planOf } from '../planning/planner/planner.ts'
import { historyLimits } from './history-limits.ts'
import { runReal } from './run.ts'

test('a run whose history reaches its limit stops early, reads all keys, and is judged', {
  tags: ['slow'],
}, async () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-long-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const plan = planOf({ seed: '1', system: 'single-copy', faults: [], durationMs: 3_600_000 })
  const limits = { ...historyLimits, bytes: 50_000 }
  const { outcome, dir, text } = await runReal(plan, { root, limits, signal: new AbortController().signal })
  expect(outcome).toMatchObject({ outcome: 'valid', recovery: { servedMs: expect.any(Number) } })
  expect(text).toMatch(
    /note: the main phase ended at .+, after \d+ % of its planned time, because the history had reached its limit of/,
  )
  const { history, operations } = readRun(dir)
  expect(operations).toHaveLength(outcome.counts.ok + outcome.counts.fail + outcome.counts.info)
  expect(history.at(-1)?.f).toBe('read')
})
