/** A finding, as it is stored. */
import type { Plan } from '../../nemesis/plan.ts'
import type { OutcomeName } from '../store/outcome.ts'

/** How often a plan fails, if its timings are drawn anew each time. */
export interface Rate {
  readonly hits: number
  readonly tries: number
}

export interface Finding {
  /** The signature and the outcome of its worst runs. */
  readonly signature: string
  readonly outcome: OutcomeName
  /** The campaigns that looked for it, oldest first. */
  readonly sightings: readonly Sighting[]
  readonly example: Example
  /** The issue that tracks this finding, from `issue --known`. Removed if the finding returns after it was gone. */
  readonly issue?: KnownIssue
}

/**
 * An issue that explains a finding, so that a campaign does not fail because of it. Another bug can show the same
 * anomaly, so it counts only for the workloads, bugs and causes with which the finding had been seen by then.
 */
export interface KnownIssue {
  /** As typed: `123`, or an address. */
  readonly name: string
  readonly workloads: readonly string[]
  /** Absent if an older version has stored the issue or all sightings: then it counts for all bugs and causes. */
  readonly traits?: readonly string[]
}

/**
 * `not seen`: no run of the campaign had it. `gone`: also, its reproducer passed often enough to rule out its earlier
 * failure rate (p < 0.05). `back`: it was gone before.
 */
export type FindingStatus = 'new' | 'back' | 'known' | 'not seen' | 'gone'

/** What one campaign saw of a finding. */
export interface Sighting {
  readonly campaign: string
  readonly status: FindingStatus
  /** Number of runs that failed with this cause, of all runs. */
  readonly hits: number
  readonly runs: number
  /** The first of these runs, such as `seed 7`. */
  readonly first?: string
  /** Number of these runs for each workload and fault set, and for each known bug of the nodes. */
  readonly groups: Readonly<Record<string, number>>
  readonly bugs: Readonly<Record<string, number>>
  /** Number of these runs for each outcome. Absent if an older version has stored the sighting. */
  readonly outcomes?: Readonly<Record<string, number>>
  /** What most of these runs have in common. */
  readonly common?: string
  /** The bugs and causes of these runs, in words. Absent if an older version has stored the sighting. */
  readonly traits?: readonly string[]
}

/** The run that shows a finding best. */
export interface Example {
  readonly mode: 'real' | 'sim'
  /** Absent if an older version has stored the finding. */
  readonly title?: string
  /** The whole headline of the run as one paragraph. */
  readonly cause: string
  /** The command that repeats the run. */
  readonly repeat?: string
  /** Name of the run's directory; absent if the run was not stored. */
  readonly run?: string
  readonly plan?: Plan
  /** Number of operations that contradict each other; absent if the failure is not an anomaly. */
  readonly operations?: number
  /** How often the plan fails in this way, if its timings are drawn anew. */
  readonly rate?: Rate
}
