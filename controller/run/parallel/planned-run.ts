/** The runs that a campaign or a search hands over to be done. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { CoverageItem } from '../../../results/analysis/coverage/coverage.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import type { Ending } from '../session/end-policy.ts'

/** One run, ready to be done on any machine. */
export interface PlannedRun {
  /** A try of a search or of `verify`. It needs no coverage of functions. */
  readonly isTry?: boolean
  /** The code may have changed since the plan got its `acceptedPayloads`. Default: false. */
  readonly repeatsProbe?: boolean
  /** Unique in the campaign, as in `register partition+kill 3`, `seed 7` and `real suite run 2`. */
  readonly id: string
  readonly mode: Mode
  /** Runs of one group differ only in their seeds. */
  readonly group: string
  readonly plan: Plan
  /** The command that repeats the run; absent unless its seed draws its plan. */
  readonly repeat?: string
  /** The campaign has added options, so the seed alone draws another plan. Default: false. */
  readonly hasAddedOptions?: boolean
  /** The titles of the tests of a suite that it plays. */
  readonly tests?: readonly string[]
  /** The run has a plan that failed before, or one near it. */
  readonly isRerun?: true
  readonly ending?: Ending
  /** A simulation announces its first failure when it occurs. With `end`, it runs a plan that also ends soon afterwards. */
  readonly atFailure?: 'announce' | 'end'
}

/** Runs in order. Their plans are drawn when they are needed, as there may be millions of them. */
export interface PlannedRuns {
  readonly mode: Mode
  readonly system: string
  /** The known bugs of the nodes. */
  readonly bug: string | undefined
  /** The options of the system that were given. */
  readonly systemOptions?: PlanOptions['systemOptions']
  /** `Infinity` if only the time ends the campaign. */
  readonly count: number
  idAt(index: number): string
  at(index: number): PlannedRun & { readonly repeat: string }
  /** What the runs can draw, and what they leave out. */
  drawableItems?(): readonly CoverageItem[]
  /** Lets a finished run change the plans of later ones. */
  learn?(plan: Plan, outcome: Pick<Outcome, 'outcome' | 'counts'>): void
}

/** The first word of a group is its workload, whose path may contain spaces. */
export function asWord(workload: string): string {
  return workload.replaceAll(' ', '%20')
}
