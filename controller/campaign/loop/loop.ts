/**
 * The campaign of `faultline test`: the plans that failed before, the suite, and new seeds if the user gives them time. It
 * stops at the first failure. It leaves shrinking, rates and the confirmation of fixes to other commands.
 */

import { UsageError } from '../../../cluster/base/usage.ts'
import { applicable } from '../../../results/analysis/coverage/suite-rows.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { exemptingIssue } from '../../../results/findings/known-issues.ts'
import type { FindingEvent } from '../../../results/findings/life-cycle.ts'
import { record } from '../../../results/findings/store.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import type { PlannedRuns, TestRuns } from '../../run/parallel/planned-run.ts'
import type { RealOptions } from '../../run/parallel/real-runs.ts'
import { Campaign } from '../campaign.ts'
import type { Place } from '../campaign-directory.ts'
import type { Closing } from '../closing.ts'
import { RerunRuns } from './rerun-runs.ts'
import { furtherReruns, hasPassed, type RerunTarget, rerunTargetOf, storedReruns } from './reruns.ts'
import { type Standing, standingOf } from './standings.ts'

export interface LoopOptions extends Place, Pick<RealOptions, 'consent'> {
  readonly suite: TestRuns
  readonly search: PlannedRuns
  /** The time of the search. Default: there is none. */
  readonly forMs?: number | undefined
}

export interface LoopResult {
  readonly closing: Closing
  /** The latest finding comes first. */
  readonly earlier: readonly Standing[]
  /** The number of tests that its runs have shown not to apply. */
  readonly droppedTests: number
}

const policy = { isEditLoop: true, keepGoing: false, keepsValid: false } as const
const modes = ['sim', 'real'] as const

export async function loop({ forMs, search, suite, ...place }: LoopOptions): Promise<LoopResult> {
  const { bug, mode, system, systemOptions } = search
  const settings = { ...place, bug, system, systemOptions }
  const campaign = new Campaign({ ...settings, ...policy, modes: [mode] })
  const { hasKnownIssues, results } = campaign
  const rerunSettings = { ...settings, label: results.label, isReal: mode === 'real' }
  const all = results
    .unfixed()
    .sort(latestFirst)
    .map((finding) => toRerun(finding, campaign, rerunSettings))
  const open = all.filter((each) => 'plans' in each)
  const plans = [...storedReruns(open), ...modes.flatMap((each) => [...furtherReruns(open, each)])]
  const reruns = [...new Set(plans.map((each) => each.mode))].map(
    (each) => new RerunRuns(plans, { hasKnownIssues, mode: each }),
  )
  const plannedTests = applicable(suite.rows()).length
  const parts = [...reruns.map((tests) => ({ tests, mode: tests.mode })), { tests: suite, mode }]
  for (const { tests } of parts) results.order.suites.add(tests)
  for (const { tests, mode } of parts)
    if (!campaign.isOver) await campaign.run({ ...search, mode, count: 0 }, { tests })
  if (forMs !== undefined && !campaign.isOver) await campaign.run(search, { forMs })

  const done = reruns.flatMap((each) => each.done)
  const earlier = all.map((each) => ('plans' in each ? standingOf(each, done, results) : each))
  const by = { campaign: results.name, runs: results.finished }
  const passed = earlier.filter(({ status }) => status === 'passes' || status === 'other failure')
  record(place.root, ...passed.map(({ finding }): FindingEvent => ({ type: 'missed', signature: finding, by })))
  return { closing: campaign.close(), earlier, droppedTests: plannedTests - applicable(suite.rows()).length }
}

function latestFirst(a: Finding, b: Finding): number {
  const seenAt = ({ sightings }: Finding): string =>
    sightings.findLast(({ hasOnlyJoined, hits }) => hits > 0 && !hasOnlyJoined)?.startedAt ?? ''
  return seenAt(b).localeCompare(seenAt(a)) || Number(hasPassed(a)) - Number(hasPassed(b))
}

/** Returns the standing of a finding that gets no rerun. */
function toRerun(
  finding: Finding,
  { results }: Campaign,
  settings: Parameters<typeof rerunTargetOf>[1],
): RerunTarget | Standing {
  const skipped = (status: Standing['status'], text: string): Standing => ({
    finding: finding.signature,
    status,
    passes: 0,
    text,
  })
  const issue = exemptingIssue(results.withIssue(finding))?.name
  if (issue !== undefined) return skipped('known issue', `is known issue ${issue}`)
  try {
    return rerunTargetOf(finding, settings) ?? skipped('not reached', 'was not reached, because its plan is not stored')
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof DamagedRunError)) throw error
    const why = error instanceof UsageError ? error.usage.given : error.message
    return skipped('not reached', `was not reached, because its plan cannot run: ${why}`)
  }
}
