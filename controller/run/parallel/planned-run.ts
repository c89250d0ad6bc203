/** The runs that a campaign or a search hands over to be done. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { CoverageItem } from '../../../results/analysis/coverage/coverage.ts'
import type { Tally } from '../../../results/analysis/coverage/tally.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import type { Ending } from '../session/end-policy.ts'

/** One run, ready to be done on any machine. */
export interface PlannedRun {
  /** A try of a search or a proof. Its failure is repeated in a new process only when its run is stored. */
  readonly isTry?: boolean
  /** A simulation takes its stacks in its first play, as a replay does, and its failure is not repeated. Default: false. */
  readonly isLikelyToFail?: boolean
  /** The code may have changed since the plan got its `acceptedPayloads`. Default: false. */
  readonly repeatsProbe?: boolean
  /** Unique in the campaign, with the seed at the end: `register partition+kill 3`, `seed 7`. */
  readonly id: string
  readonly mode: Mode
  /** Runs of one group differ only in their seeds. */
  readonly group: string
  readonly plan: Plan
  /** The command that repeats the run; absent if it is not a part of the campaign's plan. */
  readonly repeat?: string
  /** The campaign has added options, so the seed alone draws another plan. Default: false. */
  readonly isSteered?: boolean
  readonly ending?: Ending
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
  /** With `seen`, which counts the finished runs on real processes, the run gets what those have missed. */
  at(index: number, seen?: Tally): PlannedRun & { readonly repeat: string }
  /** What the runs can draw, and what they leave out. */
  drawableItems?(): readonly CoverageItem[]
  /** Lets a finished run change the plans of later ones. */
  learn?(plan: Plan, outcome: Pick<Outcome, 'outcome' | 'counts'>): void
}

/** The first word of a group is its workload, whose path may contain spaces. */
export function asWord(workload: string): string {
  return workload.replaceAll(' ', '%20')
}
