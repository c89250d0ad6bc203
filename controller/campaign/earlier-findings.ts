/** The findings that were open before `faultline test`: the reruns with which it begins, and what they have shown. */

import { UsageError } from '../../cluster/base/usage.ts'
import type { Finding } from '../../results/findings/finding.ts'
import { exemptingIssue } from '../../results/findings/known-issues.ts'
import type { FindingEvent } from '../../results/findings/life-cycle.ts'
import { record } from '../../results/findings/store.ts'
import { DamagedRunError } from '../../results/store/load.ts'
import type { Campaign } from './campaign.ts'
import { RerunRuns } from './reruns/rerun-runs.ts'
import { hasPassed, type RerunTarget, rerunTargetOf } from './reruns/reruns.ts'
import { type Standing, standingOf } from './reruns/standings.ts'

export class EarlierFindings {
  /** One for each mode in which a finding has failed. */
  readonly reruns: readonly RerunRuns[]
  readonly #campaign: Campaign
  /** The latest comes first. A finding without reruns has its standing from the start. */
  readonly #all: readonly (RerunTarget | Standing)[]

  constructor(campaign: Campaign) {
    const { hasKnownIssues, results } = campaign
    this.#campaign = campaign
    this.#all = results
      .unfixed()
      .sort(latestFirst)
      .map((finding) => toRerun(finding, campaign))
    const open = this.#all.filter((each) => 'reproducer' in each)
    this.reruns = [...new Set(open.map(({ reproducer }) => reproducer.mode))].map(
      (mode) => new RerunRuns(open, { hasKnownIssues, mode }),
    )
  }

  /** Returns the standing of each finding after the runs, and records those that no longer occur. */
  conclude(): Standing[] {
    const { options, results } = this.#campaign
    const done = this.reruns.flatMap((each) => each.done)
    const standings = this.#all.map((each) => ('reproducer' in each ? standingOf(each, done, results) : each))
    const by = { campaign: results.name, runs: results.finished }
    const passed = standings.filter(({ status }) => status === 'passes' || status === 'other failure')
    record(options.root, ...passed.map(({ finding }): FindingEvent => ({ type: 'missed', signature: finding, by })))
    return standings
  }
}

function latestFirst(a: Finding, b: Finding): number {
  const seenAt = ({ sightings }: Finding): string =>
    sightings.findLast(({ hasOnlyJoined, hits }) => hits > 0 && !hasOnlyJoined)?.startedAt ?? ''
  return seenAt(b).localeCompare(seenAt(a)) || Number(hasPassed(a)) - Number(hasPassed(b))
}

/** Returns the standing of a finding that gets no rerun. */
function toRerun(finding: Finding, { options, results }: Campaign): RerunTarget | Standing {
  const settings = { ...options, label: results.label, isReal: !options.modes.includes('sim') }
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
