/** Decides which failures a known issue exempts. It comes from `issue --known`, or from the user's file. */
import type { RunFailure } from './failures.ts'
import { type Figures, figuresOf } from './figures.ts'
import type { CampaignRun, Finding, KnownIssue, Sighting } from './finding.ts'
import { findingOf, joinedCauses } from './grouping.ts'
import { hasName, isCovered, namesOf } from './relation.ts'

/** The issues in the user's file, by the `causeOf` their findings. */
export type ListedIssues = ReadonlyMap<string, string>

/** A line of the file exempts its cause with all workloads and traits. Each joined cause needs its own line. */
export function listingOf(
  finding: Finding,
  seen: Sighting,
  issues: ListedIssues,
): Pick<Sighting, 'listedIssue' | 'outdatedIssue'> {
  const [name] = namesOf(finding.signature).covering.flatMap((cause) => issues.get(cause) ?? [])
  if (name === undefined) return {}
  if (isOutdated(name, finding, seen)) return { outdatedIssue: name }
  const joined = Object.keys(seen.joined ?? {}).filter((cause) => isCovered(cause, ...issues.keys()))
  return { listedIssue: { name, workloads: seen.workloads, joined } }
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

/** The issue of a finding in its last campaign. */
export function issueOf({ issue, sightings }: Finding): KnownIssue | undefined {
  const listed = sightings.at(-1)?.listedIssue
  return listed ? { ...listed, joined: [listed.joined ?? [], issue?.joined ?? []].flat() } : issue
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
