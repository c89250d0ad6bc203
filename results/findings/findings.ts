/** Findings: failures with the same cause, over all campaigns of a directory of runs, and how often they occur. */

import { causeOf, findingNamed, isWorse, worstFirst } from './causes.ts'
import type { RunFailure } from './failures.ts'
import { figuresOf } from './figures.ts'
import type { CampaignRun, Example, Finding, FindingStatus, Rate, Sighting } from './finding.ts'
import { type Group, groupsOf, isSetupError } from './grouping.ts'
import { issueOf, type ListedIssues, listingOf } from './known-issues.ts'
import { hasName } from './relation.ts'
import { lastPassOf, type PassedCampaign } from './revisions.ts'
import { failureNamed, systemWord } from './signatures.ts'

/** The runs of a campaign so far. */
export interface CampaignRuns extends Pick<Sighting, 'isFromCommand' | 'startedAt' | 'revision'> {
  readonly name: string
  /** All runs that failed, and perhaps others. */
  readonly runs: readonly CampaignRun[]
  readonly finished: number
  /** The earlier campaigns that passed. */
  readonly passes?: readonly PassedCampaign[]
  readonly issues?: ListedIssues | undefined
  /**
   * The user is fixing one bug after another, so an earlier finding may be fixed, and explains no other cause. Only one with
   * a known issue still does. Default: false.
   */
  readonly joinsOnlyIssues?: boolean | undefined
  readonly definition?: Finding['definition']
}

export interface EndedCampaign extends CampaignRuns {
  /** The campaign looks for the findings of this system whose reproducers have one of these modes. */
  readonly system: string
  readonly modes: readonly ('real' | 'sim')[]
}

/**
 * Returns the findings as a campaign reports them, sorted by importance: those that it saw, and those that it looked for,
 * unless they were gone already. The last sighting of each is that of this campaign.
 */
export function findingsOf(campaign: EndedCampaign, known: readonly Finding[]): Finding[] {
  const { name, modes, system, finished, startedAt, revision } = campaign
  const by = { campaign: name, runs: finished, ...(startedAt && { startedAt }), ...(revision && { revision }) }
  const seen = seenFindings(campaign, known)
  const isExpected = (finding: Finding): boolean =>
    failureNamed(finding).system === systemWord(system) &&
    modes.includes(finding.example.mode) &&
    !isProvisional(finding, name) &&
    // While an error of the setup occurs, a finding of such an error is neither seen nor missed.
    !(finding.outcome === 'harness' && campaign.runs.some((run) => isSetupError(finding, run))) &&
    statusOf(withoutCampaign(finding, name)) !== 'gone'
  const missed = known
    .filter((finding) => isExpected(finding) && !findingNamed(seen, finding.signature))
    .map((finding) => {
      const retested = finding.sightings.find(({ campaign, hits }) => campaign === name && hits === 0)
      return withSighting(finding, withoutHits({ ...retested, ...by }, retested?.status ?? 'not seen'))
    })
  return [...missed, ...seen].map((finding) => upToCampaign(finding, name)).sort(byImportance)
}

/** The findings to which the failures of a campaign belong, each with its sighting. */
export function seenFindings(campaign: CampaignRuns, known: readonly Finding[]): Finding[] {
  const { name, runs } = campaign
  const settled = known.flatMap((finding) => (isProvisional(finding, name) ? [] : withoutCampaign(finding, name)))
  const joinable = campaign.joinsOnlyIssues ? settled.filter((finding) => issueOf(finding)) : settled
  return groupsOf(runs, settled, [...(campaign.issues?.keys() ?? [])], joinable).flatMap(
    (group) => seenFinding(group, known, campaign) ?? [],
  )
}

export function statusOf({ sightings }: Finding): FindingStatus | undefined {
  return sightings.at(-1)?.status
}

/** Whether the last campaign that looked for a finding saw it. */
export function isSeen({ sightings }: Finding): boolean {
  return Boolean(sightings.at(-1)?.hits)
}

/** Whether only this campaign has seen the cause of the finding, and no issue refers to it. */
export function isProvisional({ issue, sightings }: Finding, campaign: string): boolean {
  return issue === undefined && sightings.every((each) => each.campaign === campaign)
}

function seenFinding(group: Group, known: readonly Finding[], campaign: CampaignRuns): Finding | undefined {
  const stored = findingNamed(known, group.cause)
  const { name, finished, isFromCommand, startedAt, revision, passes = [], issues, definition } = campaign
  const hits = group.members.length
  const named = namedAfterWorst(group, stored)
  const found = continued(stored, named, { campaign: name, hits })
  if (found === undefined) return undefined
  const { provedCode, status: before } = withoutCampaign(upToCampaign(found, name), name).sightings.at(-1) ?? {}
  const codes = group.members.flatMap(({ run }) => run.codeFingerprint ?? [])
  const failedCode = named && codes.at(-1)
  const seen: Sighting = {
    campaign: name,
    ...(isFromCommand && { isFromCommand }),
    ...(startedAt && { startedAt }),
    status: before === undefined ? 'new' : before === 'gone' ? 'back' : 'known',
    hits,
    runs: finished,
    ...figuresOf(group.members, found),
    ...(group.members.every(({ run }) => run.isRerun) && { isFromReruns: true }),
    ...(named === undefined && { hasOnlyJoined: true }),
    ...(revision && { revision }),
    ...(failedCode && { failedCode }),
    ...(provedCode && codes.length > 0 && { hasProvedCode: codes.includes(provedCode) }),
  }
  const lastPassed = seen.status === 'known' ? undefined : lastPassOf(found, seen, passes)
  // A fix during this campaign does not outdate the line for its earlier failures.
  const listing = issues && listingOf(upToCampaign(found, name), seen, { issues, known, members: group.members })
  return withSighting(
    { ...found, ...(named && definition && { definition }) },
    { ...seen, ...(lastPassed && { lastPassed }), ...listing },
  )
}

type Named = Pick<Finding, 'signature' | 'outcome' | 'example'>

/** What remains of a stored finding when it is seen. These are rules 3 and 6 of `life-cycle.ts`. */
function continued(
  stored: Finding | undefined,
  now: Named | undefined,
  { campaign, hits }: Pick<Sighting, 'campaign' | 'hits'>,
): Finding | undefined {
  if (now === undefined) return stored
  if (stored === undefined) return { ...now, sightings: [] }
  const { signature } = isProvisional(stored, campaign) ? now : stored
  const others = withoutCampaign(stored, campaign)
  const counted = stored.sightings.find((each) => each.campaign === campaign)?.hits ?? 0
  // A campaign that only counts its failures from before the fix again does not bring the finding back.
  const isBack = statusOf(stored) === 'gone' && statusOf(others) === 'gone' && hits > counted
  if (!isBack) return isWorse(now, stored) ? { ...stored, ...now, signature } : stored
  const { issue: _issue, confirmation: _confirmation, otherRuns: _runs, recent: _recent, ...history } = others
  return { ...history, ...now, signature }
}

/** Returns `undefined` if all runs of the group have only joined causes. */
function namedAfterWorst({ cause, members }: Group, stored: Finding | undefined): Named | undefined {
  const own = members.filter(({ failures }) => hasName(failures[0], stored ?? { signature: cause }))
  if (own.length === 0) return undefined
  const { run, failures } = own.reduce((worst, each) => (isWorse(each.failures[0], worst.failures[0]) ? each : worst))
  const { signature, outcome } = failures[0]
  return { signature: causeOf(signature) === cause ? signature : cause, outcome, example: exampleIn(run, failures[0]) }
}

/** Describes a failure whose run is not stored yet. */
export function exampleIn(run: CampaignRun, { headline }: RunFailure): Example {
  const { repeat, mode = 'real' } = run
  const { title, cause, details, problemName, failureId } = headline ?? run
  return {
    mode,
    ...(title && { title }),
    cause,
    details,
    problemName,
    failureId,
    ...(repeat !== undefined && { repeat }),
  }
}

/** Adds a sighting, or replaces that of the same campaign in its place. */
export function withSighting(finding: Finding, sighting: Sighting): Finding {
  const { sightings } = finding
  const at = sightings.findIndex(({ campaign }) => campaign === sighting.campaign)
  return { ...finding, sightings: at === -1 ? [...sightings, sighting] : sightings.with(at, sighting) }
}

export function withoutHits(by: Pick<Sighting, 'campaign' | 'runs'>, status: FindingStatus): Sighting {
  return { ...by, status, hits: 0, groups: {}, bugs: {}, workloads: [] }
}

function withoutCampaign(finding: Finding, name: string): Finding {
  return { ...finding, sightings: finding.sightings.filter(({ campaign }) => campaign !== name) }
}

/** Leaves out later sightings, which a campaign has if it was resumed or ran beside another. */
function upToCampaign(finding: Finding, name: string): Finding {
  const at = finding.sightings.findIndex(({ campaign }) => campaign === name)
  return at === -1 ? finding : { ...finding, sightings: finding.sightings.slice(0, at + 1) }
}

/** Findings of the last campaign come first; then the worst outcome, then the rarest finding. */
export function byImportance(a: Finding, b: Finding): number {
  const hitsOf = ({ sightings }: Finding): number => sightings.at(-1)?.hits ?? 0
  return (
    Number(hitsOf(a) === 0) - Number(hitsOf(b) === 0) ||
    worstFirst.indexOf(a.outcome) - worstFirst.indexOf(b.outcome) ||
    hitsOf(a) - hitsOf(b) ||
    (a.signature < b.signature ? -1 : 1)
  )
}

/** The 95 % confidence interval of a rate (Wilson 1927). */
export function wilson({ hits, tries }: Rate): { low: number; high: number } {
  if (tries === 0) return { low: 0, high: 1 }
  const z = 1.96
  const rate = hits / tries
  const centre = rate + (z * z) / (2 * tries)
  const spread = z * Math.sqrt((rate * (1 - rate)) / tries + (z * z) / (4 * tries * tries))
  const scale = 1 + (z * z) / tries
  return { low: Math.max(0, (centre - spread) / scale), high: Math.min(1, (centre + spread) / scale) }
}

/** `3 of 10 tries (95 % confidence interval 11 % to 60 %)`. */
export function rateText(rate: Rate): string {
  const { low, high } = wilson(rate)
  const percent = (share: number): string => `${Math.round(share * 100)} %`
  const { hits, tries } = rate
  return `${hits} of ${tries} ${tries === 1 ? 'try' : 'tries'} (95 % confidence interval ${percent(low)} to ${percent(high)})`
}
