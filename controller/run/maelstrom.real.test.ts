import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { launch } from '../fixtures/launch.ts'
import { drawPlan } from '../plan/draw-plan.ts'
import { runReal } from './run.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-maelstrom-runs-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const programs = join(import.meta.dirname, '../../cluster/maelstrom/fixtures')

/** The last value is a part of the sentence about the anomaly; `undefined` for a correct program. */
type Case = readonly [workload: string, program: string, fault: string, anomaly: string | undefined]
const title = 'workload %s, program %s, faults: %s, anomaly: %s'

test.concurrent.each<Case>([
  ['register', 'proxy.js lin-kv', 'none', undefined],
  ['broadcast', 'eventual.js', 'partition', undefined],
  ['g-set', 'eventual.js bug', 'none', 'a lost element'],
  ['pn-counter', 'eventual.js counter bug', 'none', 'showed'],
  ['echo', 'eventual.js bug', 'none', 'but the answer was'],
])(title, runs)

test.concurrent.each<Case>([
  ['register', 'lin-kv.js', 'partition', undefined],
  ['register', 'proxy.js lww-kv', 'none', 'k'],
  ['g-set', 'eventual.js', 'partition', undefined],
  ['pn-counter', 'eventual.js counter', 'partition', undefined],
  ['echo', 'eventual.js', 'pause', undefined],
])(title, { tags: ['slow'] }, runs)

async function runs(...[workload, program, fault, anomaly]: Case): Promise<void> {
  const plan = drawPlan({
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
  expect([found, outcome.anomaly?.sentence]).toEqual(
    anomaly === undefined ? ['valid', undefined] : ['illegal', expect.stringContaining(anomaly)],
  )
}

test('check-system tries a program for Maelstrom, and prints the command that runs it', async () => {
  const command = `command=node ${programs}/eventual.js`
  const options = ['--workload', 'g-set', '--set', command]
  const { stdout } = await launch(['check-system', 'maelstrom', ...options], { cwd: root })
  expect(stdout).toContain('3 nodes started, and read, add worked')
  expect(stdout).toContain('connections can be cut: n1 and n2')
  expect(stdout).toContain(`npx faultline run --system maelstrom --workload g-set --set '${command}'`)
})
