/**
 * The campaign of `faultline test`. It reruns the plans that failed before, searches with new seeds, and stops at the first
 * failure. It leaves shrinking, rates and proofs to other commands, so a failure here lengthens no proof that has yet to begin.
 */

import { UsageError } from '../../../cluster/base/usage.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { exemptingIssue } from '../../../results/findings/known-issues.ts'
import type { FindingEvent } from '../../../results/findings/life-cycle.ts'
import { record } from '../../../results/findings/store.ts'
import { DamagedRunError } from '../../../results/store/load.ts'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import type { PlannedRuns } from '../../run/parallel/planned-run.ts'
import type { RealOptions } from '../../run/parallel/real-runs.ts'
import { Campaign } from '../campaign.ts'
import type { Place } from '../campaign-directory.ts'
import type { Ending } from '../ending.ts'
import { mayEndEarly, rerun, wasEdited } from './rerun.ts'
import { type Earlier, earlierOf } from './reruns.ts'
import { type Standing, standingOf } from './standings.ts'

export interface LoopOptions extends Place, Pick<RealOptions, 'consent'> {
  readonly search: PlannedRuns
  /** The time of the search. The new seeds and nearby plans of earlier findings get as much again at most. */
  readonly forMs: number
}

export interface Looped {
  readonly ending: Ending
  /** The latest finding comes first. */
  readonly earlier: readonly Standing[]
  readonly reruns: number
  /** The time that the search was given. */
  readonly forMs: number
  /** The number of seeds that a later search can skip. */
  readonly searched: number
  /** A rerun whose nodes could not be started or reached. */
  readonly broken?: FinishedRun | undefined
}

export async function loop({ forMs, search, ...place }: LoopOptions): Promise<Looped> {
  const { bug, mode, system, systemOptions } = search
  const settings = { ...place, bug, system, systemOptions }
  const campaign = new Campaign({
    ...settings,
    modes: [mode],
    keepGoing: false,
    keepsValid: false,
    doesTasks: false,
    storesNewest: true,
    joinsOnlyIssues: true,
    runSettings: 'brief',
  })
  const { results } = campaign
  const open = results.unfixed().sort(latestFirst)
  const all = open.map((finding) =>
    toRerun(finding, campaign, { ...settings, label: results.label, isReal: mode === 'real' }),
  )
  const reruns = await rerun(
    all.filter((each) => 'plans' in each),
    { ...place, campaign, forMs },
  ).catch((error: unknown) => {
    // The caller goes on with a real campaign, so this one must not stay unfinished.
    if (error instanceof NotSimulated) {
      campaign.fail(error)
      campaign.close()
    }
    throw error
  })
  const isSearched = !reruns.isOver && !place.signal.aborted
  if (isSearched)
    await campaign.run(search, {
      forMs,
      heading: `Searching${mode === 'sim' ? ' in simulation' : ''} for ${Math.round(forMs / 1000)} s, from ${search.idAt(0)}.`,
      omitsCause: true,
      stopsAtOnce: true,
      isIgnored: wasEdited,
      endsAtFailure: (plan) => mayEndEarly(plan, campaign),
    })
  const earlier = all.map((each) => ('plans' in each ? standingOf(each, reruns.done, results) : each))
  const by = { campaign: results.name, runs: results.finished + reruns.done.length }
  const passed = earlier.filter(({ status }) => status === 'passes' || status === 'other failure')
  record(place.root, ...passed.map(({ finding }): FindingEvent => ({ type: 'missed', signature: finding, by })))
  const searched = isSearched ? results.firstOpenIndex : 0
  return { ending: campaign.close(), earlier, reruns: reruns.done.length, forMs, searched, broken: reruns.broken }
}

function latestFirst(a: Finding, b: Finding): number {
  const seenAt = ({ sightings }: Finding): string =>
    sightings.findLast(({ hasOnlyJoined, hits }) => hits > 0 && !hasOnlyJoined)?.startedAt ?? ''
  const hasPassed = (finding: Finding): number => Number(statusOf(finding) === 'not seen')
  return seenAt(b).localeCompare(seenAt(a)) || hasPassed(a) - hasPassed(b)
}

/** Returns the standing of a finding that gets no rerun. */
function toRerun(
  finding: Finding,
  { results }: Campaign,
  settings: Parameters<typeof earlierOf>[1],
): Earlier | Standing {
  const skipped = (status: Standing['status'], text: string): Standing => ({
    finding: finding.signature,
    status,
    passes: 0,
    text,
  })
  const issue = exemptingIssue(results.withIssue(finding))?.name
  if (issue !== undefined) return skipped('known issue', `is known issue ${issue}`)
  try {
    return earlierOf(finding, settings) ?? skipped('not reached', 'was not reached, because its plan is not stored')
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof DamagedRunError)) throw error
    const why = error instanceof UsageError ? error.usage.given : error.message
    return skipped('not reached', `was not reached, because its plan cannot run: ${why}`)
  }
}
