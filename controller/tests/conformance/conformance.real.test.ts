import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import type { kvWorkloads } from '../../../workloads/index.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { type EndedRun, runReal } from '../../run/run.ts'
import { freezingIf } from '../../run/session/end-policy.ts'

/** Tests the tester on real processes: a correct system must always pass, and a wrong one must always fail. */
const root = mkdtempSync(join(tmpdir(), 'faultline-conformance-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

function run(planOptions: PlanOptions, { failFast = false } = {}): Promise<EndedRun> {
  const signal = new AbortController().signal
  return runReal(freezingIf(failFast, planOf(planOptions)), { root, repeat: 'test', signal })
}

const faultSets: Record<keyof typeof kvWorkloads, readonly string[]> = {
  register: ['partition', 'kill', 'pause'],
  append: ['power', 'clock'],
}

/** These runs mostly wait, so the workloads take turns on the same cores. */
describe.concurrent.each(Object.entries(faultSets))('%s', (workload, faults) => {
  const options = { tags: workload === 'register' ? [] : ['slow'] }
  test(`single-copy is valid under ${faults.join(', ')}, and each fault takes effect`, { tags: ['slow'] }, async () => {
    // A valid run needs 50 responses. On a busy machine, each client may get only one before the first fault.
    const settings = { durationMs: 6_000, opTimeoutMs: 3_000, clients: 80, workloadOptions: { rate: 3 } }
    // This seed plays the other faults before the node dies, so their effect does not depend on a quick restart.
    const { outcome } = await run({ seed: 'plain-47', system: 'single-copy', workload, faults, ...settings })
    expect([outcome.verdict, outcome.outcome, summaryText(outcome)], summaryText(outcome)).toEqual([
      'valid',
      'valid',
      expect.stringContaining('single copy'),
    ])
  })

  test('stale-replica is illegal even without faults', options, async () => {
    // The run lasts until its first violation, however slow the machine is.
    const settings = { durationMs: 100_000, opTimeoutMs: 3_000, systemOptions: { lagMs: 2_000 } }
    const { outcome } = await run(
      { seed: '1', system: 'stale-replica', workload, faults: [], ...settings },
      { failFast: true },
    )
    expect([outcome.outcome, outcomeJson(outcome).anomaly?.confirmed]).toEqual(['illegal', true])
  })
})
