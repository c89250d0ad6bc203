/** Results for the runs of a suite, without running them. */
import assert from 'node:assert'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { emptyTally, type Tally } from '../../../results/analysis/coverage/tally.ts'
import type { CampaignRun } from '../../../results/findings/finding.ts'
import { validRun } from '../../../results/store/examples.fixture.ts'
import type { DoRuns } from '../../run/parallel/do-runs.ts'
import type { PlannedRun } from '../../run/parallel/planned-run.ts'

/** Returns why a scenario or a kind of fault misses its aim, or `undefined` if it reaches it. */
export type WhyMissed = (name: string) => string | undefined

/** A valid run that has played all scenarios of its plan, and in which a follower got a snapshot. It has thousands of operations. */
export function passedRun({ plan, ...planned }: PlannedRun, whyMissed: WhyMissed = () => undefined): CampaignRun {
  const countOf = (name: string) => {
    const why = whyMissed(name)
    return { tries: 1, effects: Number(why === undefined), ...(why && { why }) }
  }
  const tally: Tally = {
    ...emptyTally,
    runs: 1,
    operations: 2500,
    hasWatchedLeader: true,
    faults: Object.fromEntries(faultsOf(plan).map(({ fault, target }) => [`${fault}:${target.pick}`, countOf(fault)])),
    scenarios: Object.fromEntries(plan.scenarios?.list.map(({ name }) => [name, countOf(name)]) ?? []),
    workloads: { [plan.workload.name]: { tries: 1, effects: 1 } },
  }
  const situations = { 'snapshot-installed': 1 }
  return {
    ...planned,
    workload: plan.workload.name,
    outcome: 'valid',
    cause: '',
    failures: [],
    seconds: 1,
    situations,
    tally,
  }
}

/** Gives each run of a campaign the result of `resultOf`. */
export function doRunsWith(resultOf: (planned: PlannedRun) => CampaignRun): DoRuns {
  const { outcome } = validRun()
  assert(outcome)
  return async ({ next, onFinished }) => {
    for (let planned = next(); planned; planned = next())
      await onFinished({ plan: planned.plan, outcome, run: resultOf(planned) })
  }
}
