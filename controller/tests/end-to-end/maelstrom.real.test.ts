import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { UsageError } from '../../../cluster/base/usage.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runReal } from '../../run/run.ts'
import { launch } from '../fixtures/launch.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-maelstrom-runs-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const programs = join(import.meta.dirname, '../../../cluster/runtimes/maelstrom/fixtures')

/** The last value is a part of the sentence about the anomaly; `undefined` for a correct program. */
type Case = readonly [workload: string, program: string, fault: string, anomaly: string | undefined]
const title = 'workload %s, program %s, faults: %s, anomaly: %s'

test.concurrent.each<Case>([
  ['lin-kv', 'proxy.js lin-kv', 'none', undefined],
  ['echo', 'eventual.js bug', 'none', 'but the response was'],
])(title, runs)

test.concurrent.each<Case>([
  ['broadcast', 'eventual.js', 'partition', undefined],
  ['g-set', 'eventual.js bug', 'none', 'does not contain it'],
  ['pn-counter', 'eventual.js counter bug', 'none', 'showed'],
  ['register', 'lin-kv.js', 'partition', undefined],
  ['register', 'proxy.js lww-kv', 'none', 'k'],
  ['g-set', 'eventual.js', 'partition', undefined],
  ['pn-counter', 'eventual.js counter', 'partition', undefined],
  ['echo', 'eventual.js', 'pause', undefined],
])(title, { tags: ['long'] }, runs)

async function runs(...[workload, program, fault, anomaly]: Case): Promise<void> {
  const plan = planOf({
    seed: '1',
    system: 'maelstrom',
    systemOptions: { command: `node ${programs}/${program}` },
    nodes: 2,
    workload,
    // A bug must show in a short run, in which a busy machine answers few of the ops.
    workloadOptions: { rate: anomaly === undefined ? 5 : 50 },
    faults: fault === 'none' ? [] : [fault],
    durationMs: fault === 'none' ? 2_000 : 5_000,
    recoveryMs: anomaly === undefined ? 15_000 : 3_000, // Nodes with a bug never converge.
  })
  const signal = new AbortController().signal
  const options = { root, repeat: '', signal }
  const { outcome } = await runReal(plan, options)
  // On a busy machine, a short fault may have no effect.
  const found = outcome.outcome === 'vacuous' ? outcome.verdict : outcome.outcome
  expect([found, outcomeJson(outcome).anomaly?.sentence]).toEqual(
    anomaly === undefined ? ['valid', undefined] : ['illegal', expect.stringContaining(anomaly)],
  )
}

function runProgram(program: string, options: Partial<PlanOptions>) {
  const systemOptions = { command: `node ${programs}/${program}`, ...options.systemOptions }
  const usual = { seed: '1', system: 'maelstrom', nodes: 2, faults: [], durationMs: 1_000 }
  return runReal(planOf({ ...usual, ...options, systemOptions }), { root, signal: new AbortController().signal })
}

test.concurrent.each([
  ['unique-ids', 'proxy.js lin-kv', "n1 replied to the request 'generate' with error 10, not supported"],
  ['broadcast', 'proxy.js lin-kv', "replied to the request 'topology' with error 10, not supported"],
  [
    'unique-ids',
    'eventual.js',
    /never replied to the request 'generate': n1 exited during startup \(exit 1\).*is not a function/s,
  ],
  ['g-set', 'eventual.js counter', 'read returned 0 in the workload g-set'],
  ['register', 'eventual.js counter', 'read returned 0 for a key that was never written'],
])('the workload %s for the program %s is a usage error', async (workload, program, message) => {
  const run = runProgram(program, { workload })
  await expect(run).rejects.toThrow(UsageError)
  await expect(run).rejects.toThrow(message)
})

test.concurrent('all reports count the messages per op', { tags: ['slow'] }, async () => {
  const { dir, summary, text } = await runProgram('proxy.js lin-kv', { workloadOptions: { rate: 20 } })
  const { betweenNodes, withServices = 0, ops = 0, perOp = 0 } = summary.messages ?? {}
  expect([betweenNodes, perOp]).toEqual([0, withServices / ops])
  // An op that timed out may have reached the service later.
  expect(withServices).toBeGreaterThan(0)
  expect(withServices).toBeLessThanOrEqual(2 * summary.ops.ok + 2 * summary.ops.fail + 2 * summary.ops.info)
  for (const report of [text, readFileSync(join(dir, 'report.html'), 'utf8')])
    expect(report).toContain(`${perOp.toFixed(2)} per operation: 0 between nodes and`)
})

test.concurrent('a partition of nodes that send each other nothing is no reason for vacuous', {
  tags: ['long'],
}, async () => {
  const options = { faults: ['partition'], durationMs: 5_000, workloadOptions: { rate: 50 } }
  const { outcome } = await runProgram('proxy.js lin-kv', options)
  expect(outcome.verdict).toBe('valid')
  expect([summaryText(outcome), ...outcome.notes].join()).not.toContain('had no effect')
  expect(outcome.notes).toContain('the nodes sent each other no message, so the fault partition could not affect them')
})

test('check-system tries a program for Maelstrom, and prints the command that runs it', {
  tags: ['long'],
}, async () => {
  const command = `command=node ${programs}/eventual.js`
  const options = ['--workload', 'g-set', '--set', command]
  const { stdout } = await launch(['check-system', 'maelstrom', ...options], { cwd: root })
  expect(stdout).toContain('3 nodes started, and read, add worked')
  expect(stdout).toContain('connections can be cut: n1 and n2')
  expect(stdout).toContain(`npx faultline test maelstrom --set '${command}' --workload g-set`)
})
