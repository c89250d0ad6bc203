import { mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readSmallFiles, resolveRun } from '../../results/store/load.ts'
import { HintTally } from '../../results/text/campaign/hints.ts'
import type { PassedRun } from '../../results/text/campaign/of-campaign.ts'
import { simulate } from '../run/parallel/finished-run.ts'
import { runSimulated } from '../run/simulate/simulate.ts'
import { storeSimulated } from '../run/simulate/store-simulated.ts'
import { simulatedRuns } from './schedule/planned-runs.ts'
import { ValidExamples } from './valid-examples.ts'

test('each hint keeps the run with its lowest seed, unless it is an error of a healthy cluster', {
  tags: ['slow'],
}, async () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const planned = simulatedRuns({ faults: [], durationMs: 300, seed: 'v6-plain-9' }, 3)
  const lag = { name: 'commit-lags', text: 'n1 lags.' }
  const shown = [
    { hints: [lag], usualLogErrors: ['ERROR #'] },
    { hints: [lag] },
    { hints: [{ name: 'logged-error', pattern: 'ERROR #', text: 'ERROR 1' }] },
  ]
  const tally = new HintTally()
  const examples = new ValidExamples({ hints: tally, passedRuns: [] }, root)
  for (const at of [2, 1, 0]) {
    const finished = await simulate(planned.at(at))
    const run = { ...finished.run, ...shown[at] }
    tally.add(run)
    examples.add({ ...finished, run })
  }
  await examples.store(new AbortController().signal)
  expect(tally.rows()).toMatchObject([{ ...lag, runs: 2 }])
  expect(readSmallFiles(tally.rows()[0]?.dir ?? '').plan.seed).toBe('v6-plain-9')
  expect(readdirSync(root).filter((name) => /^\d/.test(name))).toHaveLength(1)
})

test('`latest` stays on the run that was stored before the example of a hint', async () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const planned = simulatedRuns({ faults: [], durationMs: 300, seed: 'v6-plain-9' }, 2)
  const { plan } = planned.at(1)
  const { dir } = storeSimulated(plan, await runSimulated(plan), { root })
  const finished = await simulate(planned.at(0))
  const run = { ...finished.run, hints: [{ name: 'commit-lags', text: 'n1 lags.' }] }
  const tally = new HintTally()
  const examples = new ValidExamples({ hints: tally, passedRuns: [] }, root)
  tally.add(run)
  examples.add({ ...finished, run })
  await examples.store(new AbortController().signal)
  expect(tally.rows()[0]?.dir).toBeDefined()
  expect(resolveRun(root, 'latest')).toBe(realpathSync(dir))
})

test.each([
  [4, true, ['v6-plain-9']],
  [3, true, []],
  [4, false, []],
])(
  'of %i valid simulations, if a passed run is wanted (%s), these seeds are stored: %j',
  async (runs, wantsPassedRun, seeds) => {
    const root = mkdtempSync(join(tmpdir(), 'faultline-'))
    onTestFinished(() => rmSync(root, { recursive: true }))
    const planned = simulatedRuns({ faults: [], durationMs: 300, seed: 'v6-plain-9' }, runs)
    const passedRuns: PassedRun[] = []
    const examples = new ValidExamples({ hints: new HintTally(), passedRuns }, root)
    for (let at = runs - 1; at >= 0; at--) {
      const { run, ...finished } = await simulate(planned.at(at))
      examples.add({ ...finished, run: { ...run, outcome: 'valid' } })
    }
    for (const _again of [1, 2]) await examples.store(new AbortController().signal, { wantsPassedRun })
    expect(passedRuns.map(({ dir }) => readSmallFiles(dir).plan.seed)).toEqual(seeds)
  },
)
