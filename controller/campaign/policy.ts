/** What differs between `test`, `simulate`, `campaign` and `nightly`, apart from their plans and their screens. */
import { confirm, confirmByRun } from './work/confirm.ts'
import { recheck, retest } from './work/retest.ts'
import { shrink, tryAlone } from './work/shrink.ts'
import type { Task } from './work/task.ts'

export interface Policy {
  /** The first failure that no known issue explains ends the campaign. Earlier findings then do not count as missed. */
  readonly stopsAtFailure: boolean
  /** The work on findings, the most urgent first. */
  readonly tasks: readonly Task[]
  /** Otherwise a valid or interrupted real run leaves no files, unless `ValidExamples` needs it. */
  readonly keepsValid: boolean
  /** Each finding gets a stored run from this campaign, also if its code is unchanged or the time is over. */
  readonly keepsNewest: boolean
  /** See `CampaignRuns`. */
  readonly joinsOnlyIssues: boolean
  /** A pass needs enough tests that have reached their aims. Otherwise it needs enough runs with a result. */
  readonly passesByTests: boolean
}

const campaign: Policy = {
  stopsAtFailure: false,
  // A recheck may show that a finding is new, and needs to be shrunk.
  tasks: [confirmByRun, confirm, recheck, shrink, retest],
  keepsValid: true,
  keepsNewest: false,
  joinsOnlyIssues: false,
  passesByTests: false,
}

const test: Policy = {
  stopsAtFailure: true,
  tasks: [tryAlone],
  keepsValid: false,
  keepsNewest: true,
  joinsOnlyIssues: true,
  passesByTests: true,
}

/** `simulate --keep-going` has the policy of `campaign`. */
export const policies = {
  test,
  simulate: { ...campaign, stopsAtFailure: true },
  campaign,
  nightly: { ...campaign, keepsValid: false },
} satisfies Record<string, Policy>
