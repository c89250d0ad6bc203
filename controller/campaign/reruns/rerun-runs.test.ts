import { expect, test } from 'vitest'
import { emptyTally } from '../../../results/analysis/coverage/tally.ts'
import { withoutHits } from '../../../results/findings/findings.ts'
import { validRun } from '../../../results/store/examples.fixture.ts'
import { finishedRun } from '../../run/parallel/finished-run.ts'
import type { PlannedRun } from '../../run/parallel/planned-run.ts'
import { RerunRuns } from './rerun-runs.ts'
import type { RerunTarget } from './reruns.ts'

const { outcome, plan } = validRun()

function targetOf(seed: string, status: 'new' | 'not seen'): RerunTarget {
  const finding = { signature: `x/illegal/${seed}`, sightings: [withoutHits({ campaign: '1', runs: 1 }, status)] }
  return { finding, reproducer: { mode: 'sim', plan: { ...plan, seed }, aim: 'sleeper' } } as unknown as RerunTarget
}

/** Lets each run pass, and returns the stored seeds or `new`, and the state of each finding. */
function rerunAll(targets: readonly RerunTarget[], reachesAim: (turn: number) => boolean = () => true) {
  const reruns = new RerunRuns(targets, { hasKnownIssues: false, mode: 'sim' })
  const runs: PlannedRun[] = []
  for (let run = reruns.next(); run; run = reruns.next()) {
    const tally = { ...emptyTally, scenarios: { sleeper: { tries: 1, effects: Number(reachesAim(runs.push(run))) } } }
    reruns.learn(finishedRun(run, outcome!, { seconds: 1, tally }), 'valid')
  }
  const seeds = runs.map(({ plan }) => (plan.seed.startsWith('try') ? 'new' : plan.seed))
  return [seeds.join(' '), ...reruns.rows().map(({ state }) => state)]
}

test('all stored plans come first, and only a finding that has not passed yet gets new seeds', () => {
  expect(rerunAll([targetOf('a', 'new'), targetOf('b', 'not seen')])).toEqual(['a b new new new', 'passed', 'passed'])
})

test('findings with the same plan share its run', () => {
  expect(rerunAll([targetOf('a', 'not seen'), targetOf('a', 'not seen')])).toEqual(['a', 'passed', 'passed'])
})

test('a rerun that misses its aim does not count, and gets two further seeds', () => {
  expect(rerunAll([targetOf('a', 'not seen')], (turn) => turn === 2)).toEqual(['a new', 'passed'])
  expect(rerunAll([targetOf('a', 'not seen')], () => false)).toEqual(['a new new', 'not reached'])
})
