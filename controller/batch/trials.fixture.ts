/** Trials without a system, for tests: only the outcome of each plan is given. */
import type { Plan } from '../../nemesis/plan.ts'
import { validRun } from '../../results/store/examples.fixture.ts'
import type { OutcomeName } from '../../results/store/outcome.ts'
import { finishedRun } from './finished-run.ts'
import type { Trials } from './try-plans.ts'

export function trialsWith(outcomeOf: (plan: Plan) => OutcomeName): Trials & Required<Pick<Trials, 'doRuns'>> {
  const { outcome } = validRun()
  if (outcome === undefined) throw new Error('the example has an outcome')
  return {
    mode: 'sim',
    root: '',
    signal: new AbortController().signal,
    async doRuns({ next, onFinished }) {
      for (let run = next(); run !== undefined; run = next())
        onFinished(finishedRun(run, { ...outcome, outcome: outcomeOf(run.plan) }, { seconds: 1 }))
    },
  }
}
