/** The summary of a campaign, as `summary.json` holds it, and the sentences that all its renderings share. */

import { lstatSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { AcceptedPayloads } from '../../../cluster/interfaces/payloads.ts'
import type { HostFunction } from '../../../cluster/interfaces/system.ts'
import type { Coverage } from '../../analysis/coverage/coverage.ts'
import type { CoveragePointRow } from '../../analysis/coverage/rows.ts'
import type { TestRow } from '../../analysis/coverage/suite-rows.ts'
import type { CampaignRun } from '../../findings/finding.ts'
import type { FindingRow } from '../../findings/rows.ts'
import { migratedSummary } from '../../store/migrations/campaign.ts'
import { isFailure, type OutcomeName, outcomes } from '../../store/outcome.ts'
import { type Revision, revisionText } from '../../store/run.ts'
import { summaryFiles } from '../run/of-run.ts'
import type { BlindSpotRow } from './blind-spots.ts'
import type { FunctionSummary } from './functions.ts'
import type { HintRow } from './hints.ts'

/** Some runs with a known bug. If it is not caught, the passed runs may have missed bugs too. */
export interface Canary {
  readonly isCaught: boolean
  readonly text: string
}

/** When and how a campaign was run. Each field is absent if it is unknown. */
export interface CampaignOrigin {
  /** ISO 8601. */
  readonly startedAt?: string
  /** Of the newest result. */
  readonly endedAt?: string
  /** The version of faultline, with its commit. */
  readonly version?: string
  readonly command?: string
  /** The command that began the campaign, if `command` has resumed it. */
  readonly firstCommand?: string
  /** As `--system` takes it. */
  readonly system?: string
  /** Begins the names of its findings. */
  readonly label?: string
  /** The revision of the tested store at the start. It is also `dirty` if the store changed during the campaign. */
  readonly revision?: Revision
}

/** An earlier campaign, as far as a later one compares itself with it. */
export interface BriefCampaign {
  readonly name: string
  readonly startedAt?: string
  readonly exitCode: number
  readonly runs: number
  /** The number of open findings that it did not see. Absent without any. */
  readonly stillOpen?: number
  /** The campaign has passed a suite that flags had narrowed. */
  readonly isNarrowed?: boolean
  /** Absent if they were not counted. */
  readonly operations?: number
  readonly faults?: number
}

/** A valid run that is kept as an example. */
export interface PassedRun {
  readonly id: string
  readonly mode: 'real' | 'sim'
  readonly dir: string
}

/** A run that had no verdict yet when its campaign ended, because the system did not serve or catch up. */
export interface OpenWait {
  readonly id: string
  readonly seconds: number
  readonly repeat: string
}

export interface CampaignSummary extends CampaignOrigin {
  readonly 'faultline-campaign-summary': 1
  readonly name: string
  /** Real processes or simulation. Absent if there were both, or if it is unknown. */
  readonly mode?: 'real' | 'sim'
  /** True if at least one run finished and the exit code is 0. A simulated campaign may have a few `vacuous` runs. */
  readonly passed: boolean
  readonly exitCode: number
  readonly planned: number
  readonly finished: number
  /** The duration of all runs together, simulated or real. Absent if it is unknown. */
  readonly seconds?: number
  /** The time on the clock for the work on findings after real runs. Absent if it was below a second. */
  readonly findingSeconds?: number
  /** The real runs that were stopped during a long wait for the system. Only stored summaries have them. */
  readonly openWaits?: readonly OpenWait[]
  readonly outcomes: Readonly<Partial<Record<OutcomeName, number>>>
  /** The versions of a third-party system that the runs have tested. Machines of one campaign may have different ones. */
  readonly systemVersions?: readonly string[]
  readonly canary?: Canary
  /** Why a nightly campaign did not simulate its system, or stopped doing so. A clause. */
  readonly notSimulated?: string
  /** The definition allows a simulation, but a run or the version of Node.js has ruled it out. */
  readonly hasDroppedSimulation?: true
  /** The first simulated failure that did not repeat. It is no finding, but the campaign does not pass. A clause. */
  readonly unrepeatedFailure?: string
  /** Why results may be missing. `unfinished`: the campaign was running when this was written. */
  readonly incomplete?: 'disk-full' | 'interrupted' | 'unfinished' | 'error'
  /** Why a nightly campaign ran no real processes. A clause. */
  readonly onlySimulated?: string
  /** Says that too many runs were vacuous, or that one part finished none. A clause. */
  readonly tooFewResults?: string
  /** Some runs took the leader away, and in none did other nodes take over. Absent otherwise. */
  readonly lacksFailover?: true
  /** Describes the response that the definition misreads, if that has ended the campaign. */
  readonly mistake?: string
  /** Each of the runs' warnings about their setup. Absent without any. */
  readonly setupWarnings?: readonly string[]
  /** For a Raft library in the host, the optional functions that no valid run had connected. */
  readonly untestedInHost?: readonly HostFunction[]
  /** Present if a Go program has passed in simulation. */
  readonly hidesDataRaces?: true
  /** The probe of payloads in which the store took most. Absent if no run had one. */
  readonly acceptedPayloads?: AcceptedPayloads
  /** The most important first. Absent if the runs were not grouped. */
  readonly findings?: readonly FindingRow[]
  /** The failures of the system that it did not see, and that are neither gone nor known issues. Absent without any. */
  readonly stillOpen?: readonly Pick<FindingRow, 'signature' | 'hasSameCode'>[]
  /** The findings that would be still open, but need faults that the definition excludes. Absent without any. */
  readonly setAside?: readonly { readonly signature: string; readonly faults: readonly string[] }[]
  /** What the runs have reached. Empty if no run has finished, and absent if it was not counted. */
  readonly situations?: readonly CoveragePointRow[]
  /** The workloads, faults and scenarios. Absent if no run has finished, or if they were not counted. */
  readonly coverage?: Coverage
  /** The tests of its suite, for each mode. Absent if it had no suite. */
  readonly tests?: readonly TestRow[]
  /** Present if the user's programs were simulated. */
  readonly functions?: FunctionSummary
  /** What the audit of messages did not check. Absent if there is nothing to say. */
  readonly blindSpots?: readonly BlindSpotRow[]
  /** What the valid runs showed without failing. Absent if there is nothing to say. */
  readonly hints?: readonly HintRow[]
  /** At most one of each mode. */
  readonly passedRuns?: readonly PassedRun[]
  /** The last campaigns with the same system and command, the oldest first. Absent if there were none. */
  readonly earlier?: readonly BriefCampaign[]
  readonly runs: readonly CampaignRun[]
  /** Number of further `valid` runs that are not listed in `runs`. */
  readonly onlyCounted?: number
  /** Number of further simulated runs, of any outcome, that `--limit` left no room for. `outcomes` counts them. */
  readonly unlisted?: number
  /** Ids of planned runs that never started, at most 1,000. */
  readonly notRun?: readonly string[]
}

/** What a summary does not compute itself. */
export type CampaignFacts = Omit<CampaignSummary, 'faultline-campaign-summary' | 'passed' | 'finished' | 'outcomes'>

/** Returns `undefined` if the campaign has just started, or its summary is damaged or unreadable. */
export function readCampaign(dir: string): CampaignSummary | undefined {
  const file = join(dir, summaryFiles.json)
  try {
    if (!lstatSync(file).isFile()) return undefined
    const summary: CampaignSummary = JSON.parse(readFileSync(file, 'utf8'))
    if (summary['faultline-campaign-summary'] !== 1) return undefined
    const { system = '', startedAt = '', endedAt = '', setupWarnings = [] } = summary
    if ([system, startedAt, endedAt].some((each) => typeof each !== 'string')) return undefined
    if (!Array.isArray(summary.untestedInHost ?? [])) return undefined
    if (!setupWarnings.every((each) => typeof each === 'string')) return undefined
    if (
      summary.earlier?.some(
        ({ name, exitCode, runs }) => typeof name !== 'string' || typeof (exitCode + runs) !== 'number',
      )
    )
      return undefined
    return migratedSummary(summary, dir)
  } catch {
    return undefined
  }
}

export function setupWarningLines({ setupWarnings = [] }: CampaignSummary): string[] {
  return setupWarnings.map((warning) => `Warning: ${warning}`)
}

/** `2026-01-31 14:25`, in UTC. */
export function timeText(time = ''): string {
  return time.slice(0, 16).replace('T', ' ')
}

/** `2026-01-31 14:25 to 2026-01-31 22:25 (UTC), by faultline VERSION, commit …: npx faultline nightly`. */
export function originText(origin: CampaignOrigin): string {
  const { startedAt, endedAt, version = 'of an unknown version', command = '', revision } = origin
  if (startedAt === undefined) return ''
  const store = revision ? `, with the store at ${revisionText(revision)}` : ''
  return `${timeText(startedAt)} to ${timeText(endedAt)} (UTC)${store}, by faultline ${version}: ${command}`
}

export const noFailoverText =
  'No failover was ever seen: without its leader, the system acknowledged no write. Add `promises: { progress: false }` if its leader is fixed, or else `promises: { progress: clean-partitions }`.'

export function notSimulatedText(why: string): string {
  return `The campaign went on with real processes only. The system cannot be simulated: ${why}`
}

export function onlySimulatedText(why: string): string {
  return `No real runs, and no confirmation of findings: ${why}`
}

export function campaignSummary(facts: CampaignFacts): CampaignSummary {
  const { exitCode, runs, onlyCounted = 0 } = facts
  const finished = runs.length + onlyCounted
  const systemVersions = [...new Set(runs.flatMap(({ systemVersion }) => systemVersion ?? []))]
  // A run that failed for the lack of a failover is a finding.
  const isMissed = runs.some(({ hasFailedOver, outcome }) => hasFailedOver === false && !isFailure(outcome))
  const isPromised = runs.some(({ failures = [] }) => failures.some(({ symptoms }) => symptoms.includes('no progress')))
  const lacksFailover = isMissed && !isPromised && !runs.some(({ hasFailedOver }) => hasFailedOver)
  return {
    'faultline-campaign-summary': 1,
    ...facts,
    passed: exitCode === 0 && finished > 0,
    finished,
    outcomes: tallyOf(runs, onlyCounted),
    ...(systemVersions.length === 0 ? {} : { systemVersions }),
    ...(lacksFailover && { lacksFailover }),
  }
}

/** Number of runs for each outcome, always in the order of the table of outcomes. */
export function tallyOf(runs: readonly CampaignRun[], moreValid = 0): Partial<Record<OutcomeName, number>> {
  const counts = Object.keys(outcomes).map((name): [string, number] => {
    const listed = runs.filter(({ outcome }) => outcome === name).length
    return [name, name === 'valid' ? listed + moreValid : listed]
  })
  return Object.fromEntries(counts.filter(([, times]) => times !== 0))
}

export function isStillOpen({ signature }: FindingRow, { stillOpen = [] }: CampaignSummary): boolean {
  return stillOpen.some((each) => each.signature === signature)
}
