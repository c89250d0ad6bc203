/** The work that a campaign does on a finding. A task makes tries, and returns what they showed as events. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { CampaignRun, Finding } from '../../../results/findings/finding.ts'
import type { CampaignRuns } from '../../../results/findings/findings.ts'
import type { FindingEvent } from '../../../results/findings/life-cycle.ts'
import type { Progress as ShrinkProgress } from '../../investigate/shrink/shrink.ts'
import type { Trials } from '../../investigate/try-plans.ts'
import type { CampaignSettings } from '../../investigate/verify/options.ts'
import type { SetAside } from '../../investigate/verify/set-aside.ts'
import type { Progress as RetestProgress } from '../../investigate/verify/verifier.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import type { FailedRuns } from './failed-runs.ts'

export type TaskName = 'confirm by run' | 'confirm' | 'recheck' | 'try alone' | 'shrink' | 'retest'

export interface Task {
  readonly name: TaskName
  /**
   * The failed run is explained and stored only after this task. If the task returns a reproducer with a stored run, that
   * run describes the finding instead. For a policy that stops at a failure, since tasks wait for the runs. Default: false.
   */
  readonly precedesStoring?: boolean
  /** The last sighting of the finding is that of this campaign. */
  isDue(finding: Finding, part: Part): boolean
  /** Whether the task needs no tries for this finding, so that no time is reserved. Default: false. */
  isInstant?(finding: Finding, part: Part): boolean
  run(finding: Finding, turn: Turn): Promise<FindingEvent[]>
}

/** The simulated or the real part of a campaign. */
export interface Part {
  readonly mode: Mode
  /** The modes of all parts. */
  readonly modes: readonly Mode[]
  /** The campaign has no time limit, and ends with its first failure. */
  readonly isQuick: boolean
  readonly settings: CampaignSettings
  readonly results: Results
  readonly failedRuns: FailedRuns
}

/** The results of the campaign so far, which tasks only read. */
export interface Results {
  readonly name: string
  readonly label: string
  readonly finished: number
  /** The findings as they were when this process began. */
  readonly earlier: readonly Finding[]
  runs(): CampaignRun[]
  soFar(): CampaignRuns
  findings(): Finding[]
  /** As `setAside`, unless a flag has given the runs of this campaign those faults too. */
  setAside(finding: Finding): SetAside | undefined
  /** Whether a plan has a fault that the definition excludes, and that no planned run has had. */
  excludes(plan: Plan): boolean
  /** Whether the stored run of this name is a run of the campaign, or a reproducer of an earlier one. */
  refersTo(name: string): boolean
}

/** The means of one task. */
export interface Turn extends Part {
  readonly trials: Trials
  readonly forMs: number
  /** The time until the limit of the campaign. */
  readonly leftMs: number
  /** Adds a failed try to the runs of the campaign. */
  addRun(finished: FinishedRun): void
  /** Reports a fault of the tester, which fails the campaign. */
  addProblem(text: string): void
  emit(event: TaskEvent): void
}

/** What a task reports while it works. */
export type TaskEvent =
  | { readonly type: 'shrink progressed'; readonly progress: ShrinkProgress }
  | { readonly type: 'retest progressed'; readonly progress: RetestProgress }
  | { readonly type: 'confirm progressed'; readonly tries: number }
  | { readonly type: 'old code began'; readonly source: string }
  /** The earlier reproducer passes, so the failures of this campaign come from another bug. */
  | { readonly type: 'reproducer passed'; readonly signature: string }
  | { readonly type: 'retest refused'; readonly signature: string; readonly why: string }
