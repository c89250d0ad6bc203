/** Runs without processes, for tests. Each takes 10 s on its own clock. */

import type { Plan } from '../../../nemesis/plan/plan.ts'
import { changedOutcome, validRun } from '../../../results/store/examples.fixture.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { codeFingerprintOf } from '../../run/code-fingerprint.ts'
import type { RunsOptions } from '../../run/parallel/do-runs.ts'
import { type FinishedRun, finishedRun } from '../../run/parallel/finished-run.ts'

export type FakeOutcome = Partial<Outcome> &
  Partial<Pick<FinishedRun, 'effects' | 'mainMs'>> & {
    /** Default: that of the plan's system. */
    readonly codeFingerprint?: string
  }

export function fakeSystem(outcomeOf: (plan: Plan) => FakeOutcome) {
  const { outcome: valid } = validRun()
  if (valid === undefined) throw new Error('the example has an outcome')
  const plans: Plan[] = []
  return {
    plans,
    nowMs: (): number => plans.length * 10_000,
    async doRuns({ next, onFinished }: RunsOptions): Promise<void> {
      for (let run = next(); run !== undefined; run = next()) {
        plans.push(run.plan)
        const {
          effects = ['kill'],
          mainMs,
          codeFingerprint = codeFingerprintOf(run.plan.system, run.mode),
          ...changed
        } = outcomeOf(run.plan)
        await onFinished({
          ...finishedRun(run, changedOutcome(valid, changed), {
            seconds: 10,
            ...(codeFingerprint && { codeFingerprint }),
          }),
          effects,
          ...(mainMs && { mainMs }),
        })
      }
    },
  }
}
