import { mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { execa } from 'execa'
import { afterAll, describe, expect, test } from 'vitest'
import { withEnd } from '../../../nemesis/plan/plan.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import { symptomSignatureOf } from '../../../results/findings/signatures.ts'
import { shows, soughtOf } from '../../../results/findings/wanted.ts'
import { writeOutcome } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { changedOutcome, exampleEnvironment, validRun } from '../../../results/store/examples.fixture.ts'
import { anomalyFailure } from '../../../results/store/failure.ts'
import type { Anomaly, Outcome } from '../../../results/store/outcome.ts'
import type { LoadedRun } from '../../../results/store/run.ts'
import { createRun, readRun } from '../../../results/store/store.ts'
import { caseCount } from '../../../scripts/case-count.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { repeatCommand } from '../../planning/inputs/repeat.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { killAll, launch, processesOf } from '../../tests/fixtures/launch.ts'

/** Tests of `faultline replay` with runs on real processes. Only the first run is a real one, the others are written. */
const cwd = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-replay-')))
const project = join(import.meta.dirname, '../../..')
const typed = (...args: readonly string[]) => launch(args, { cwd })
const latest = (root: string): LoadedRun => readRun(realpathSync(join(cwd, root, 'latest')))

/** Many reads from replaced leaders, which are isolated again and again, show the bug within seconds. */
const planOptions: PlanOptions = {
  seed: '1',
  bug: 'leader-local-read',
  faults: ['partition:isolate-leader'],
  durationMs: 12_000,
  workloadOptions: { rate: 80, keys: 2, previousReads: 0.5, anyReads: 0.4 },
}

afterAll(() => {
  killAll(cwd)
  rmSync(cwd, { recursive: true })
})

test('a real run is repeated several times, and the rate of failures is printed', { tags: ['slow'] }, async () => {
  await typed(...'run --bug leader-local-read --time 4 --seed 1 --root runs --quiet'.split(' '))
  const real = latest('runs')
  const times = caseCount(2)
  const [failure] = failuresOf('raft-kv', real.outcome!)
  const wanted = failure?.signature ?? symptomSignatureOf('raft-kv', real.outcome!)
  const { exitCode, stdout } = await typed('replay', real.dir, '--times', `${times}`, '--root', 'again')
  expect(processesOf(cwd)).toEqual([])
  const tries = stdout.match(/^(hit |miss) /gm) ?? []
  const runs = readdirSync(join(cwd, 'again'))
    .filter((name) => name !== 'latest')
    .map((name) => readRun(join(cwd, 'again', name)))
  expect([tries.length, runs.length]).toEqual([times, times])
  const hits = runs.filter(({ outcome }) =>
    failure === undefined
      ? outcome?.outcome === real.outcome?.outcome
      : failuresOf('raft-kv', outcome!).some((each) => shows(each, soughtOf(failure).finding)),
  ).length
  expect(tries.filter((text) => text.startsWith('hit'))).toHaveLength(hits)
  expect(stdout).toContain(
    `\n${wanted}: ${hits} of ${times} ${times === 1 ? 'try' : 'tries'} (95 % confidence interval `,
  )
  expect(exitCode === 0).toBe(runs.every(({ outcome }) => outcome?.outcome === 'valid'))
  for (const { dir, plan, environment } of runs) {
    expect(environment).toMatchObject({
      mode: 'real',
      repeat: `npx faultline run --plan ${relative(cwd, dir)}/plan.json`,
    })
    expect(plan).toEqual(failure ? withEnd(real.plan, { atViolation: 'heal' }) : real.plan)
  }
})

describe('with --simulate, the failure of a real run', () => {
  test('is reproduced with some world seed, and the printed command repeats it', { tags: ['long'] }, async () => {
    const wanted = 'raft-kv/illegal/stale-read'
    const dir = asIf('found', { outcome: 'illegal', failures: [anomalyFailure(staleRead)] })
    const { exitCode, stdout } = await typed('replay', dir, '--simulate', '--root', 'found')
    expect(exitCode).toBe(1)
    expect(stdout).toMatch(/^reproduced in simulation: raft-kv\/illegal\/stale-read, after \d+ runs?$/m)
    const [, command = ''] = /^repeat +(.+)$/m.exec(stdout) ?? []
    const found = latest('found')
    expect(found.environment).toMatchObject({ mode: 'sim', repeat: command })
    expect(symptomSignatureOf('raft-kv', found.outcome!)).toBe(wanted)

    const options = { cwd: project, reject: false, shell: true } as const
    const absolute = command.replace('--plan ', `--plan ${cwd}/`)
    expect((await execa(options)`${absolute} --root ${join(cwd, 'pasted')}`).exitCode).toBe(1)
    const { plan, outcome, history } = latest('pasted')
    expect([plan, summaryText(outcome!)]).toEqual([found.plan, summaryText(found.outcome!)])
    expect(history).toEqual(found.history)
  })

  test('is reported as not reproduced if no run fails in the same way', { tags: ['long'] }, async () => {
    const dir = asIf('stuck', { outcome: 'stuck' })
    const { exitCode, stdout } = await typed('replay', dir, '--simulate', '--runs', '2', '--root', 'stuck')
    expect(stdout).toContain('not reproduced in simulation in 2 runs: raft-kv/stuck.')
    expect(exitCode).toBe(1) // The simulated runs had another failure, an anomaly.
  })

  test('must exist: a valid run is refused', { tags: ['long'] }, async () => {
    const { exitCode, stderr } = await typed('replay', asIf('valid', {}), '--simulate')
    expect([exitCode, stderr]).toEqual([254, expect.stringMatching(/^given: .*which passed\n/)])
  })

  const staleRead: Anomaly = {
    key: 'k1',
    sentence: 'c1 read what was no longer true',
    class: 'stale read',
    core: [],
    confirmed: true,
  }

  /** Stores a run on real processes that never took place, with the given outcome. */
  function asIf(root: string, changed: Partial<Outcome>): string {
    const stored = createRun(join(cwd, root), 'real', {
      plan: planOf(planOptions),
      environment: { ...exampleEnvironment, repeat: repeatCommand(planOptions) },
    })
    writeOutcome(stored.dir, changedOutcome(validRun().outcome, changed))
    return stored.dir
  }
})
