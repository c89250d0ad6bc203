/** Decides which failures a known issue exempts. It comes from `issue --known`, or from the user's file. */
import { findingNamed } from './causes.ts'
import type { RunFailure } from './failures.ts'
import { type Figures, figuresOf } from './figures.ts'
import type { CampaignRun, Finding, KnownIssue, Sighting } from './finding.ts'
import { findingOf, joinedCauses, type Member } from './grouping.ts'
import { hasName, isCovered, namesOf } from './relation.ts'

/** The issues in the user's file, by the `causeOf` their findings. */
export type ListedIssues = ReadonlyMap<string, string>

interface ListingOptions {
  readonly issues: ListedIssues
  /** All stored findings. */
  readonly known: readonly Finding[]
  /** The runs of the sighting. */
  readonly members: readonly Member[]
}

type Listing = Pick<Sighting, 'listedIssue' | 'outdatedIssue' | 'relatedIssue'>
type RelatedIssue = NonNullable<Sighting['relatedIssue']>

/** A line of the file exempts its cause with all workloads and traits. Each joined cause needs its own line. */
export function listingOf(finding: Finding, seen: Sighting, options: ListingOptions): Listing {
  const { issues } = options
  const name = lineFor(finding.signature, issues)
  if (name === undefined) return finding.issue ? {} : relatedListing(finding, seen, options)
  if (isOutdated(name, finding, seen)) return { outdatedIssue: name }
  const joined = Object.keys(seen.joined ?? {}).filter((cause) => isCovered(cause, ...issues.keys()))
  return { listedIssue: { name, workloads: seen.workloads, joined } }
}

function lineFor(signature: string, issues: ListedIssues): string | undefined {
  return namesOf(signature).covering.flatMap((cause) => issues.get(cause) ?? [])[0]
}

/** The user may have listed the finding under the name of a symptom, or of another failure in its runs. */
function relatedListing({ sightings }: Finding, seen: Sighting, options: ListingOptions): Listing {
  const [relatedIssue] = [
    ...Object.keys(seen.others ?? {}),
    ...options.members.flatMap(({ failures: [first] }) => first.symptomSignatures ?? []),
    ...sightings.flatMap((each) => each.relatedIssue?.signature ?? []),
  ].flatMap((signature) => issueFor(signature, seen, options) ?? [])
  return relatedIssue ? { relatedIssue } : {}
}

/** The issue of another name, from the file or from `issue --known`. */
function issueFor(signature: string, seen: Sighting, { issues, known }: ListingOptions): RelatedIssue | undefined {
  const stored = findingNamed(known, signature)
  const line = lineFor(signature, issues)
  if (line !== undefined) return stored && isOutdated(line, stored, seen) ? undefined : { name: line, signature }
  return stored?.issue && stored.sightings.at(-1)?.status !== 'gone'
    ? { name: stored.issue.name, signature }
    : undefined
}

/**
 * A line that was forgotten after the fix must not hide a regression. No campaign may have read it before the fix, so the
 * first one that sees the finding again accepts no line.
 */
function isOutdated(name: string, { sightings }: Finding, seen: Sighting): boolean {
  if (sightings.some(({ outdatedIssue }) => outdatedIssue === name)) return true
  const goneAt = sightings.findLastIndex(({ status }) => status === 'gone')
  if (goneAt === -1) return false
  const first = sightings.slice(goneAt).find(({ hits, isFromCommand }) => hits > 0 && !isFromCommand) ?? seen
  const wasListed = sightings.slice(0, goneAt).some(({ listedIssue }) => listedIssue?.name === name)
  return wasListed || first.campaign === seen.campaign
}

/** The finding with the issue that the user's file lists now. That file may have changed since the last sighting. */
export function withListedIssue(finding: Finding, options: Omit<ListingOptions, 'members'>): Finding {
  const last = finding.sightings.at(-1)
  if (last === undefined) return finding
  const { listedIssue: _listed, ...seen } = last
  const withHits = finding.sightings.findLast(({ hits }) => hits > 0) ?? last
  const listing = listingOf(finding, { ...withHits, campaign: last.campaign }, { ...options, members: [] })
  return { ...finding, sightings: finding.sightings.with(-1, { ...seen, ...listing }) }
}

/** The issue of a finding in its last campaign. */
export function issueOf({ issue, sightings }: Finding): KnownIssue | undefined {
  const listed = sightings.at(-1)?.listedIssue
  return listed ? { ...listed, joined: [listed.joined ?? [], issue?.joined ?? []].flat() } : issue
}

/** The issue of a finding, if it explains the runs in which the finding was last seen. */
export function exemptingIssue(finding: Finding): KnownIssue | undefined {
  const [issue, seen] = [issueOf(finding), finding.sightings.findLast(({ hits }) => hits > 0)]
  return issue && seen && unexplainedBy(issue, seen).length === 0 ? issue : undefined
}

/** The issue for all that has been seen of a finding. */
export function knownIssue(name: string, sightings: readonly Sighting[]): KnownIssue {
  const traits = [...new Set(sightings.flatMap((sighting) => sighting.traits ?? []))].sort()
  const joined = joinedCauses({ sightings })
  return {
    name,
    workloads: workloadsOf(sightings),
    ...(traits.length > 0 && { traits }),
    ...(joined.length > 0 && { joined }),
  }
}

/** The workloads, bugs and causes of a sighting that the issue does not explain. */
export function unexplainedBy(issue: KnownIssue, sighting: Figures): string[] {
  const { workloads, traits = sighting.traits, joined = [] } = issue
  return [
    ...sighting.workloads.filter((workload) => !workloads.includes(workload)),
    ...(sighting.traits ?? []).filter((trait) => traits?.includes(trait) === false),
    ...Object.entries(sighting.joined ?? {}).flatMap(([cause, times]) =>
      times === 0 || isCovered(cause, ...joined) ? [] : `runs with ${cause}`,
    ),
  ]
}

/** Whether known issues explain all failures of this run. Such a run does not fail the campaign. */
export function isExplained(run: CampaignRun, findings: readonly Finding[]): boolean {
  return run.failures.length > 0 && unexplainedIn(run, findings).length === 0
}

/** The failures of a run that no known issue explains. */
export function unexplainedIn(run: CampaignRun, findings: readonly Finding[]): RunFailure[] {
  return [...Map.groupBy(run.failures, (failure) => findingOf(failure, findings))].flatMap(([finding, failures]) => {
    const issue = finding && issueOf(finding)
    if (finding === undefined || issue === undefined) return failures
    const [first, ...others] = failures.toSorted((a, b) => Number(hasName(b, finding)) - Number(hasName(a, finding)))
    const figures = figuresOf(first ? [{ run, failures: [first, ...others] }] : [], finding)
    return unexplainedBy(issue, figures).length === 0 ? [] : failures
  })
}

export function workloadsOf(sightings: readonly Figures[]): string[] {
  return [...new Set(sightings.flatMap(({ workloads }) => workloads))].sort()
}
