/** Each outcome has a broken twin of one correct store, from the command line to the exit code. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { launch } from '../controller/tests/fixtures/launch.ts'
import { type OutcomeName, outcomes } from '../results/store/outcome.ts'

const system = join(import.meta.dirname, 'systems/outcomes.yaml')
const common = '--seed v6-plain-1 --faults kill:all --time 6 --fault-length 0.2 --calm 3 --with rate=10'

/** A data race needs Go. Its twin is in `controller/tests/end-to-end/go-failures.real.test.ts`. */
const twins: Record<Exclude<OutcomeName, 'valid' | 'data-race'>, string> = {
  illegal: '--set bug=forgets',
  stuck: '--set bug=hangs',
  invariant: '--set bug=falling-term',
  'node-crash': '--set bug=throws',
  runaway: '--set bug=storms',
  unknown: '--set bug=lags --workload log --with keys=1 --recovery 5000',
  vacuous: '--set bug=refuses-cas',
  harness: '--set bug=never-starts',
}

const rows = [['valid', '--workload register'], ['valid', '--workload log'], ...Object.entries(twins)]

describe.each(['run', 'simulate'])('%s', (command) => {
  // Only the simulation has a budget of work.
  const possible = rows.filter(([outcome]) => command === 'simulate' || outcome !== 'runaway')

  test.for(possible as [OutcomeName, string][])('is %s with %s', async ([expected, flags], { onTestFinished }) => {
    const cwd = mkdtempSync(join(tmpdir(), 'faultline-outcome-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const words = [command, '--system', system, ...`${common} ${flags}`.split(' ')]
    const { exitCode, stderr, stdout } = await launch(words, { cwd })
    expect(exitCode, stdout + stderr).toBe(outcomes[expected].exitCode)
    const { outcome } = JSON.parse(readFileSync(join(cwd, 'results/runs/latest/summary.json'), 'utf8'))
    expect(outcome, stdout).toBe(expected)
  })
})
