/**
 * The built-in store on real processes, with the settings that expose its known bugs. Timing decides whether such a run
 * meets its bug, so `controller/run/simulate/regressions.test.ts` asserts each bug in simulation.
 *
 * @module-tag long
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'vitest'
import { launch } from '../controller/tests/fixtures/launch.ts'

async function zoo(words: string, { expect, onTestFinished }: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-known-bugs-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const { exitCode, stderr, stdout } = await launch(`zoo --simulated 0 --first-seed v6-1 ${words}`.split(' '), { cwd })
  expect(exitCode, stdout + stderr).toBe(0)
  const stored = (name: string) => JSON.parse(readFileSync(join(cwd, 'results/runs/latest', name), 'utf8'))
  return { plan: stored('plan.json'), summary: stored('summary.json') }
}

test.concurrent('correct nodes fail none of three runs', { timeout: 600_000 }, async (context) => {
  await zoo('--runs 3 --at-least 2 none', context)
})

test.concurrent.for(['vote-no-log-check', 'leader-local-read', 'rpc-failure-counts-as-vote'])(
  'the faults that expose %s take effect',
  { timeout: 600_000 },
  async (bug, context) => {
    const { plan, summary } = await zoo(`--runs 1 ${bug}`, context)
    context.expect(plan.system.bug).toBe(bug)
    context.expect(summary.outcome).not.toBe('harness')
    context.expect(summary.faults.tookEffect).toBeGreaterThan(0)
  },
)
