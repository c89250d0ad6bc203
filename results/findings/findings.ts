/** Findings: failures with the same cause, over all campaigns of a directory of runs, and how often they occur. */

import { count } from '../report/figures.ts'
import { traits } from '../store/traits.ts'
import { causeOf, findingNamed, isWorse, worstFirst } from './causes.ts'
import type { RunFailure } from './failures.ts'
import type { CampaignRun, Example, Finding, FindingStatus, KnownIssue, Rate, Sighting } from './finding.ts'
import { failuresIn, findingOf, type Group, groupsOf, isOwn, joinedCauses, joinedIn, type Member } from './grouping.ts'
import { anomalyWord, failureNamed, signatureOf, systemWord } from './signatures.ts'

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
export function unexplainedBy(issue: KnownIssue, sighting: Sighting): string[] {
  const { workloads, traits = sighting.traits, joined = [] } = issue
  return [
    ...workloadsOf([sighting]).filter((workload) => !workloads.includes(workload)),
    ...(sighting.traits ?? []).filter((trait) => traits?.includes(trait) === false),
    ...Object.entries(sighting.joined ?? {}).flatMap(([cause, times]) =>
      times === 0 || joined.includes(cause) ? [] : `runs with ${cause}`,
    ),
  ]
}

/** The known bug and the cause of a run. Findings store these texts, so changed ones need a look at known issues again. */
function traitsOf({ bug, traits: own = [] }: CampaignRun): string[] {
  const [, first] = Object.entries(traits).find(([name]) => own.some((trait) => trait === name)) ?? []
  return [
    bug === undefined ? 'runs without a known bug' : `runs with the bug ${bug}`,
    first === undefined ? 'runs with another cause' : `runs in which ${first.stored}`,
  ]
}

/** The words in which a trait of a sighting is shown. */
export function shownTrait(name: string): string {
  const trait = Object.values(traits).find(({ stored }) => name === `runs in which ${stored}`)
  return trait === undefined ? name : `runs in which ${trait.shown}`
}

/** What most of these runs have in common: `in 41 of 44 runs the node was not the leader`; '' if nothing. */
export function commonIn(runs: readonly Pick<CampaignRun, 'traits'>[]): string {
  const [most] = Object.entries(traits)
    .map(([name, { shown }]) => ({
      shown,
      hits: runs.filter((run) => run.traits?.some((each) => each === name)).length,
    }))
    .toSorted((a, b) => b.hits - a.hits)
  if (most === undefined || most.hits < 2 || most.hits * 2 < runs.length) return ''
  return `in ${count(most.hits)} of ${count(runs.length)} runs ${most.shown}`
}

/** The workloads of a finding: groups are named `register` in simulation, and `register partition+kill` otherwise. */
export function workloadsOf(sightings: readonly Sighting[]): string[] {
  const groups = sightings.flatMap((sighting) => Object.keys(sighting.groups))
  return [...new Set(groups.map(workloadIn))].sort()
}

function workloadIn(group: string): string {
  return group.split(' ', 1)[0] ?? ''
}

/** Whether known issues explain all failures of this run. Such a run does not fail the campaign. */
export function isExplained(run: CampaignRun, findings: readonly Finding[]): boolean {
  return failuresIn(run).length > 0 && unexplainedIn(run, findings).length === 0
}

/** The failures of a run that no known issue explains. */
export function unexplainedIn(run: CampaignRun, findings: readonly Finding[]): RunFailure[] {
  return [...Map.groupBy(failuresIn(run), (failure) => findingOf(failure, findings))].flatMap(([finding, failures]) => {
    const { issue } = finding ?? {}
    if (finding === undefined || issue?.workloads.includes(workloadIn(run.group)) !== true) return failures
    const own = failures.find((failure) => isOwn(failure, finding))
    const isCovered = joinedIn(failures, finding).every(({ signature }) => issue.joined?.includes(causeOf(signature)))
    const seen = traitsOf({ ...run, ...(own ?? failures[0])?.headline })
    return isCovered && seen.every((trait) => issue.traits?.includes(trait) ?? true) ? [] : failures
  })
}

export interface EndedCampaign {
  readonly name: string
  readonly modes: readonly ('real' | 'sim')[]
  readonly system: string
  /** All runs that failed, and perhaps others. */
  readonly runs: readonly CampaignRun[]
  readonly finished: number
}

/**
 * Returns the findings of a campaign, sorted by importance: those that it saw, and those that earlier campaigns of the
 * same kind saw, unless they were gone already.
 */
export function findingsOf(campaign: EndedCampaign, known: readonly Finding[]): Finding[] {
  const { name, modes, system, finished } = campaign
  // Later runs may join a finding that only this campaign has seen to another one.
  const settled = known.filter((finding) => !isProvisional(finding, name))
  const groups = groupsOf(
    campaign.runs,
    settled.map((finding) => ({ ...finding, sightings: finding.sightings.filter((each) => each.campaign !== name) })),
  )
  const seen = new Set(groups.map(({ cause }) => cause))
  const isExpected = (finding: Finding): boolean =>
    failureNamed(finding).system === systemWord(system) &&
    modes.includes(finding.example.mode) &&
    statusBefore(finding, name) !== 'gone'
  const missed = settled.filter((finding) => !seen.has(causeOf(finding.signature)) && isExpected(finding))
  const missing = { campaign: name, hits: 0, runs: finished, groups: {}, bugs: {} } as const
  return [
    ...missed.map((finding) => {
      // This campaign may have retested it already.
      const repeated = finding.sightings.find(({ campaign, hits }) => campaign === name && hits === 0)
      return withSighting(finding, { ...missing, status: 'not seen', ...repeated, runs: finished })
    }),
    ...groups.flatMap((group) => seenFinding(group, findingNamed(known, group.cause), campaign) ?? []),
  ].sort(byImportance)
}

/** Whether only this campaign has seen the finding, and no issue refers to it. */
export function isProvisional({ isByCause, issue, sightings }: Finding, campaign: string): boolean {
  return isByCause === true && issue === undefined && sightings.every((each) => each.campaign === campaign)
}

function seenFinding(
  group: Group,
  before: Finding | undefined,
  { name, finished }: EndedCampaign,
): Finding | undefined {
  const named = before ?? { signature: group.cause, isByCause: true }
  const withOwnCause = group.members.filter(({ failures }) => isOwn(failures[0], named))
  const worst = withOwnCause.reduce<Member | undefined>(
    (worst, each) => (worst === undefined || isWorse(each.failures[0], worst.failures[0]) ? each : worst),
    undefined,
  )
  const own = worst && namedAfter(worst, group.cause)
  const last = before && statusBefore(before, name)
  const isRenamed = before && own && (last === 'gone' ? own.outcome !== before.outcome : isWorse(own, before))
  const found = isRenamed ? { ...before, ...own } : (before ?? (own && { ...own, isByCause: true, sightings: [] }))
  if (found === undefined) return undefined
  // A bug that comes back was closed, so its old issue no longer explains it.
  const { issue, confirmation, ...finding }: Finding = found
  const isCurrent = confirmation !== undefined && (last !== 'gone' || confirmation.campaign === name)
  return withSighting(
    { ...finding, ...(issue === undefined || last === 'gone' ? {} : { issue }), ...(isCurrent && { confirmation }) },
    {
      campaign: name,
      status: last === undefined ? 'new' : last === 'gone' ? 'back' : 'known',
      hits: group.members.length,
      runs: finished,
      ...figuresOf(group.members, found),
    },
  )
}

function namedAfter(
  { run, failures: [failure] }: Member,
  cause: string,
): Pick<Finding, 'signature' | 'outcome' | 'example'> {
  const { title, cause: text, repeat, mode = 'real' } = { ...run, ...failure.headline }
  const example: Example = { mode, ...(title && { title }), cause: text, ...(repeat === undefined ? {} : { repeat }) }
  const { signature, formerSignature = signature, outcome } = failure
  return { signature: causeOf(signature) === cause ? signature : formerSignature, outcome, example }
}

function figuresOf(
  members: readonly Member[],
  finding: Finding,
): Omit<Sighting, 'campaign' | 'status' | 'hits' | 'runs'> {
  const runs = members.map(({ run, failures: [{ outcome, headline }] }) => ({ ...run, outcome, ...headline }))
  const [first] = runs
  const common = commonIn(runs)
  const symptoms = members.flatMap(({ failures }) => [...new Set(failures.flatMap((failure) => failure.symptoms))])
  const joined: Record<string, number> = {}
  for (const { failures } of members)
    for (const failure of failures.filter((each) => !isOwn(each, finding))) {
      const cause = causeOf(failure.signature)
      joined[cause] = (joined[cause] ?? 0) + Number(joinedIn(failures, finding).includes(failure))
    }
  return {
    ...(first && { first: first.id }),
    ...(first?.isFromShrinking && { isFirstFromShrinking: true }),
    groups: countBy(runs.map(({ group }) => group)),
    bugs: countBy(runs.flatMap(({ bug }) => bug ?? [])),
    outcomes: countBy(runs.map(({ outcome }) => outcome)),
    ...(symptoms.length > 0 && { symptoms: countBy(symptoms) }),
    ...(Object.keys(joined).length > 0 && { joined }),
    ...(common === '' ? {} : { common }),
    traits: [...new Set(runs.flatMap(traitsOf))].sort(),
  }
}

/** The finding that a user means: by its name, a joined cause, or an anomaly that is a symptom of no other finding. */
export function findingCalled(findings: readonly Finding[], name: string): Finding | undefined {
  const cause = causeOf(name)
  const withSymptom = findings.filter(({ signature, sightings }) =>
    sightings
      .flatMap(({ symptoms = {} }) => Object.keys(symptoms))
      .some(
        (symptom) =>
          signatureOf({ ...failureNamed({ signature }), outcome: 'illegal', cause: anomalyWord(symptom) }) === cause,
      ),
  )
  return (
    findingNamed(findings, name) ??
    findings.find((finding) => joinedCauses(finding).includes(cause)) ??
    (withSymptom.length === 1 ? withSymptom[0] : undefined)
  )
}

/** Replaces an earlier sighting of the same campaign, which has been continued. */
export function withSighting(finding: Finding, sighting: Sighting): Finding {
  const others = finding.sightings.filter(({ campaign }) => campaign !== sighting.campaign)
  return { ...finding, sightings: [...others, sighting] }
}

/** The status that the campaigns before this one gave to a finding. */
function statusBefore({ sightings }: Finding, campaign: string): FindingStatus | undefined {
  return sightings.findLast((sighting) => sighting.campaign !== campaign)?.status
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

function countBy(names: readonly string[]): Record<string, number> {
  const groups = [...Map.groupBy(names, (name) => name)].map(([name, same]): [string, number] => [name, same.length])
  return Object.fromEntries(groups.sort(([a], [b]) => (a < b ? -1 : 1)))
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
