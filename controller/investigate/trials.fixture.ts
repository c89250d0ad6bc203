/** Trials for tests and benchmarks, which start no processes. */

import type { Plan } from '../../nemesis/plan/plan.ts'
import { changedOutcome, validRun } from '../../results/store/examples.fixture.ts'
import type { OutcomeName } from '../../results/store/outcome.ts'
import { doRunsHere } from '../run/parallel/do-runs.ts'
import { type FinishedRun, finishedRun } from '../run/parallel/finished-run.ts'
import { type Trials, usualOverheadMs } from './try-plans.ts'

/** Trials without a system: only the outcome of each plan is given. */
export function trialsWith(outcomeOf: (plan: Plan) => OutcomeName): Trials & Required<Pick<Trials, 'doRuns'>> {
  const { outcome } = validRun()
  if (outcome === undefined) throw new Error('the example has an outcome')
  return {
    mode: 'sim',
    root: '',
    signal: new AbortController().signal,
    async doRuns({ next, onFinished }) {
      for (let run = next(); run !== undefined; run = next())
        onFinished(finishedRun(run, changedOutcome(outcome, { outcome: outcomeOf(run.plan) }), { seconds: 1 }))
    },
  }
}

/** Simulates the tries of a search on real processes. Their clock advances by the simulated time and the start of real nodes. */
export function asIfReal(onTry?: (finished: FinishedRun) => void): Trials & Required<Pick<Trials, 'nowMs'>> {
  let nowMs = 0
  return {
    mode: 'real',
    root: '',
    signal: new AbortController().signal,
    nowMs: () => nowMs,
    doRuns: (options) =>
      doRunsHere({
        ...options,
        mode: 'sim',
        onFinished(finished) {
          const seconds = finished.run.seconds + usualOverheadMs / 1000
          nowMs += seconds * 1000
          onTry?.(finished)
          return options.onFinished({ ...finished, run: { ...finished.run, seconds } })
        },
      }),
  }
}
