/** A finding and the runs of a campaign, as they are stored. */

import type { AcceptedPayloads } from '../../cluster/interfaces/payloads.ts'
import type { HostFunction } from '../../cluster/interfaces/system.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { RunCoveragePoints } from '../analysis/coverage/of-run.ts'
import type { Tally } from '../analysis/coverage/tally.ts'
import type { TimeSpent } from '../analysis/coverage/time-spent.ts'
import type { StoredHeadline } from '../headline/headline.ts'
import type { BranchFacts, Experiment } from '../store/experiments.ts'
import type { AuditLimit, OutcomeName, SetupError } from '../store/outcome.ts'
import type { Environment, Revision } from '../store/run.ts'
import type { Trait } from '../store/traits.ts'
import type { RunFailure } from './failures.ts'

/** How often a plan fails, if its timings are drawn anew each time. */
export interface Rate {
  readonly hits: number
  readonly tries: number
}

export interface Finding {
  /** Its name: the signature of the worst run in its first campaign. */
  readonly signature: string
  /** The worst outcome so far. */
  readonly outcome: OutcomeName
  /** Present if its bug is fixed, and a later bug has taken its name: that name, which its failures still have. */
  readonly originalSignature?: string
  /** The campaigns that looked for it, oldest first. */
  readonly sightings: readonly Sighting[]
  /** Its reproducer, which confirms its fix. */
  readonly example: Example
  /** The last runs that showed it with different plans, the newest first. They have no `plan`. Read them with `shownRunOf`. */
  readonly recent?: readonly Example[]
  /** The name of a stored run for each other kind of failure in its runs. Its own signature has an outdated reproducer. */
  readonly otherRuns?: Readonly<Record<string, string>>
  /** The hashes of the fields of the definition with which it occurred last. */
  readonly definition?: Environment['definition']
  /** The issue that tracks this finding, from `issue --known`. Removed if the finding returns after it was gone. */
  readonly issue?: KnownIssue
  /** Present if its reproducer was simulated, and a campaign has looked for it on real processes. Removed like `issue`. */
  readonly confirmation?: Confirmation
}

/** Decides which failures are a finding's own. See `relation.ts`. */
export type FindingName = Pick<Finding, 'signature'>

export interface Confirmation {
  /** The last campaign that has looked for it. */
  readonly campaign: string
  readonly isConfirmed: boolean
  /** Name of the real run that shows the finding. */
  readonly run?: string
  /** The tries of all campaigns, without those that tested nothing. Planned runs do not count. */
  readonly tries: number
  /** Why the reproducer cannot run on real processes. */
  readonly problem?: string
}

/**
 * An issue that explains a finding, so that a campaign does not fail because of it. Another bug can show the same
 * anomaly, so it counts only for the workloads, bugs and causes with which the finding had been seen by then.
 */
export interface KnownIssue {
  /** As typed: `123`, or an address. */
  readonly name: string
  readonly workloads: readonly string[]
  /** Absent if they are unknown: then it counts for all bugs and causes. */
  readonly traits?: readonly string[]
  /** The joined causes that it explains too. */
  readonly joined?: readonly string[]
}

/**
 * `known`: an earlier campaign saw it too, whether it has an issue or not. `not seen`: no run of the campaign had it.
 * `gone`: also, its reproducer passed often enough to rule out its earlier failure rate. `back`: it was gone before.
 */
export type FindingStatus = 'new' | 'back' | 'known' | 'not seen' | 'gone'

/** What one campaign saw of a finding. */
export interface Sighting {
  readonly campaign: string
  /** A command such as `shrink` or `verify` has stored the sighting. `campaign` then names that command, and has no directory. */
  readonly isFromCommand?: boolean
  /** When the campaign began, in ISO 8601. Absent without hits, or if it is unknown. */
  readonly startedAt?: string
  readonly status: FindingStatus
  /** Number of runs that failed with this cause, of all runs. */
  readonly hits: number
  readonly runs: number
  /** The first of these runs, such as `seed 7`. */
  readonly first?: string
  /** These runs only repeated plans that had failed, so `hits` says nothing about how rare the failure is. */
  readonly isFromReruns?: true
  /** A search for a smaller plan has found that run. */
  readonly isFirstFromShrinking?: boolean
  /** Number of these runs for each workload and fault set, and for each known bug of the nodes. */
  readonly groups: Readonly<Record<string, number>>
  readonly bugs: Readonly<Record<string, number>>
  /** The workloads of these runs. */
  readonly workloads: readonly string[]
  /** Number of these runs for each outcome. Absent without hits, or if it is unknown. */
  readonly outcomes?: Readonly<Record<string, number>>
  /** Number of these runs for each anomaly. Absent if they have none, or if it is unknown. */
  readonly symptoms?: Readonly<Record<string, number>>
  /** The other causes that were joined to the finding, each with the number of runs in which it was more than a symptom. */
  readonly joined?: Readonly<Record<string, number>>
  /** No run had the cause in the name of the finding. */
  readonly hasOnlyJoined?: true
  /** All other kinds of failure in these runs, joined or not. Absent if none is known. */
  readonly others?: Readonly<Record<string, OtherKind>>
  /** After a retest without a failure: the tries in a row that its reproducer has passed, and how many it must. */
  readonly retest?: { readonly passes: number; readonly needed: number }
  /** The retest had the code and the options that had failed, so its passes confirm no fix. */
  readonly hasSameCode?: true
  /** The code that had failed is unknown, so the retest may have had the same. */
  readonly hasUnknownCode?: true
  /** The reproducer has never failed again, so the retest has only assumed a rate. */
  readonly lacksRate?: true
  /** The fingerprint of the code in the last of these runs. */
  readonly failedCode?: string
  /** What most of these runs have in common. */
  readonly common?: string
  /** The bugs and causes of these runs, in words. Absent without hits, or if they are unknown. */
  readonly traits?: readonly string[]
  /** The revision of the store in these runs. */
  readonly revision?: Revision
  /** With `gone`: the fingerprint of the code that has passed with the options of the reproducer. */
  readonly provedCode?: string | undefined
  /** With `back`: whether these runs had that code. Absent if it is unknown. */
  readonly hasProvedCode?: boolean
  /** Only a sighting that is `new` or `back` has it. */
  readonly lastPassed?: Pass
  /** The issue that the user's file listed for the finding during this campaign. Read it with `issueOf`. */
  readonly listedIssue?: KnownIssue
  /** The issue in that file, if it is from before the finding was gone. It exempts nothing. */
  readonly outdatedIssue?: string
  /** The issue of another failure in these runs, or of their symptom, if the finding has none. It exempts nothing. */
  readonly relatedIssue?: { readonly name: string; readonly signature: string }
}

/** A failure that may be a symptom of a finding, or a further bug. */
export interface OtherKind {
  readonly runs: number
  /** The runs without the cause of the finding. */
  readonly alone: number
}

/** A campaign that passed. */
export interface Pass {
  readonly campaign: string
  readonly revision: Revision
  /** Number of its valid runs. */
  readonly runs: number
}

/** The run that shows a finding best. */
export interface Example extends Omit<StoredHeadline, 'title' | 'cause'> {
  readonly mode: 'real' | 'sim'
  readonly title?: string
  /** The whole headline of the run as one paragraph. */
  readonly cause: string
  /** The command that repeats the run. */
  readonly repeat?: string
  /** Name of the run's directory; absent if the run was not stored. */
  readonly run?: string
  readonly plan?: Plan
  /** False if no search has found a smaller plan that fails again. Absent if that is unknown. */
  readonly isShrunk?: boolean
  /** Its plan was made from a longer one, if only by ending that at its failure. */
  readonly isReduced?: true
  /** Number of operations that contradict each other; absent if the failure is not an anomaly. */
  readonly operations?: number
  /** How often the plan fails in this way. Derived from the ledger of tries. */
  readonly rate?: Rate
  /** These tries were real, and all had the seed of the plan. */
  readonly keepsSeed?: boolean
  /** Present if a search has measured the plan from its last branch. Only reports read it. */
  readonly branch?: BranchFacts
  /** The time of these tries, divided by their failures. Simulated time for a simulated run. */
  readonly secondsPerFailure?: number
  /** Absent if it was not counted. The stored run then has it. */
  readonly size?: RunSize
  /** What the failure needs. `experimentSentences` words them. */
  readonly experiments?: readonly Experiment[]
}

/** What happened in a run. Its plan may hold many more faults, which never began. */
export interface RunSize {
  readonly faults: number
  readonly operations: number
  readonly nodes: number
  readonly clients: number
}

/**
 * One run of a campaign, as its summary lists it. Most of these runs are simulated and leave no directory, so this is not
 * the row of a stored run.
 */
export interface CampaignRun extends Omit<StoredHeadline, 'title' | 'cause'> {
  /** Unique in the campaign. */
  readonly id: string
  /** Absent if it is unknown. */
  readonly mode?: 'real' | 'sim'
  /** The number at the end of its seed. Only the planned runs have it, and not the tries of searches and retests. */
  readonly seedNumber?: number
  /** Workload and faults. Runs of one group differ only in their seeds. */
  readonly group: string
  /** The workload, as one word. */
  readonly workload: string
  readonly outcome: OutcomeName
  /** Absent if the run is valid and has no warning. */
  readonly title?: string
  readonly cause: string
  /** The traits of its outcome. Absent if the run is valid. */
  readonly traits?: readonly Trait[]
  /** Names the finding that its headline belongs to; absent if the run is valid or vacuous. See also `setupErrorKind`. */
  readonly signature?: string
  /** Empty if the run is valid or vacuous. */
  readonly failures: readonly RunFailure[]
  /** Only in summaries: the names of all findings that the run belongs to. */
  readonly findings?: readonly string[]
  /** The run was not planned. A search for a smaller plan has found it. */
  readonly isFromShrinking?: boolean
  /** The run was not planned. It had a plan that failed before, or one near it. */
  readonly isRerun?: true
  /** The titles of the tests of the suite that it has played. */
  readonly tests?: readonly string[]
  /** The campaign has added options, so only `repeat` gives its plan. */
  readonly isSteered?: boolean
  /** As in its outcome. */
  readonly hasFailedOver?: boolean
  readonly isDiskFull?: true
  /** As in its outcome. Such an error is no finding, so a summary lists the run without a `signature`. */
  readonly setupErrorKind?: SetupError['kind']
  /** The known bug of the nodes. */
  readonly bug?: string
  /** The version of a third-party system, as its program prints it. */
  readonly systemVersion?: string
  /** As in its environment. A run during which the code has changed has one that no other run has. */
  readonly codeFingerprint?: string
  readonly seconds: number
  /** Only a real run can have it. */
  readonly spent?: TimeSpent
  /** Directory of the run; absent if it was not stored. */
  readonly dir?: string
  /** The command that repeats the run. */
  readonly repeat?: string
  /** Summaries list them only for real runs, so that a campaign can be resumed. */
  readonly situations?: RunCoveragePoints
  /** The workload, faults and scenarios. Listed like `situations`. */
  readonly tally?: Tally
  /** What the audit of messages did not check. Listed like `situations`. */
  readonly auditLimits?: readonly AuditLimit[]
  /** The warnings of the run's outcome. A summary lists them once for all runs. */
  readonly setupWarnings?: readonly string[]
  /** As in its outcome. */
  readonly untestedInHost?: readonly HostFunction[]
  /** As in its outcome. */
  readonly hidesDataRaces?: true
  /** See `Plan`. */
  readonly acceptedPayloads?: AcceptedPayloads
  /** The hints of a valid run, and the patterns of the errors that it logged before any fault. Listed like `situations`. */
  readonly hints?: readonly RunHint[]
  readonly usualLogErrors?: readonly string[]
}

/** Something suspicious that did not fail its run. */
export interface RunHint {
  readonly name: string
  /** Tells logged errors apart. */
  readonly pattern?: string
  readonly text: string
}

/** Whether a run has one of the campaign's seeds, or belongs to its suite. */
export function isPlanned({ seedNumber }: CampaignRun): boolean {
  return seedNumber !== undefined
}

/** The id of a run for readers. Without the added options in its command, the seed draws another plan. */
export function idOf({ id, isSteered }: Pick<CampaignRun, 'id' | 'isSteered'>): string {
  return isSteered ? `${id} (with added options)` : id
}
