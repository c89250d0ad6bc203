/** The runs of named tests. Their results decide which runs follow. */
import type { TestRow } from '../../../results/analysis/coverage/suite-rows.ts'
import type { ExposingTest, OutcomeName } from '../../../results/store/outcome.ts'
import type { FinishedRun } from './finished-run.ts'
import type { PlannedRun } from './planned-run.ts'

/** An earlier run of a resumed campaign has only its line in the summary. */
export type RunResult = Pick<FinishedRun, 'run'> & Partial<FinishedRun>

export interface TestRuns {
  /** `undefined` if none is left, or if the next one has to wait for a result. */
  next(): PlannedRun | undefined
  /** `outcome` leaves out the failures that known issues explain. */
  learn(finished: RunResult, outcome: OutcomeName): void
  /** A try on a new cluster has shown which test causes a failure of the run with this id. */
  blame?(run: string, failure: { readonly signature: string; readonly test: ExposingTest }): void
  rows(): TestRow[]
}
