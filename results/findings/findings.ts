/** Findings: failures with the same cause, over all campaigns of a directory of runs, and how often they occur. */

import { parse } from 'node:path'
import { count } from '../report/figures.ts'
import type { RunSituations } from '../situations/of-run.ts'
import type { Outcome, OutcomeName } from '../store/outcome.ts'
import { type Trait, traits } from '../store/traits.ts'
import { causeOf, findingNamed, isWorse, worstFirst } from './causes.ts'
import type { Example, Finding, FindingStatus, KnownIssue, Rate, Sighting } from './finding.ts'

/** The issue for all that has been seen of a finding. */
export function knownIssue(name: string, sightings: readonly Sighting[]): KnownIssue {
  const traits = [...new Set(sightings.flatMap((sighting) => sighting.traits ?? []))].sort()
  return { name, workloads: workloadsOf(sightings), ...(traits.length === 0 ? {} : { traits }) }
}

/** The workloads, bugs and causes of a sighting that the issue does not explain. */
export function unexplainedBy(issue: KnownIssue, sighting: Sighting): string[] {
  const { workloads, traits = sighting.traits } = issue
  return [
    ...workloadsOf([sighting]).filter((workload) => !workloads.includes(workload)),
    ...(sighting.traits ?? []).filter((trait) => traits?.includes(trait) === false),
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

/** Whether a known issue explains this run. Such a run does not fail the campaign. */
export function isExplained(run: CampaignRun, findings: readonly Finding[]): boolean {
  const issue = findingNamed(findings, run.signature)?.issue
  if (issue?.workloads.includes(workloadIn(run.group)) !== true) return false
  return issue.traits === undefined || traitsOf(run).every((trait) => issue.traits?.includes(trait))
}

/**
 * One run of a campaign, as its summary lists it. Most of these runs are simulated and leave no directory, so this is not
 * the row of a stored run.
 */
export interface CampaignRun {
  /** Unique in the campaign. */
  readonly id: string
  /** Absent in summaries of older versions. */
  readonly mode?: 'real' | 'sim'
  /** Workload and faults. Runs of one group differ only in their seeds. */
  readonly group: string
  readonly outcome: OutcomeName
  /** Absent if the run is valid. */
  readonly title?: string
  readonly cause: string
  /** Those of its outcome. Absent if the run is valid. */
  readonly traits?: readonly Trait[]
  /** Names the finding that the run belongs to; absent if the run is valid or vacuous. */
  readonly signature?: string
  /** The known bug of the nodes. */
  readonly bug?: string
  /** The version of a third-party system, as its program prints it. */
  readonly systemVersion?: string
  readonly seconds: number
  /** Directory of the run; absent if it was not stored. */
  readonly dir?: string
  /** The command that repeats the run. */
  readonly repeat?: string
  /** Summaries list them only for real runs, so that a campaign can be resumed. Absent in those of older versions. */
  readonly situations?: RunSituations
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
  const seen = Map.groupBy(
    campaign.runs.filter(({ signature }) => signature !== undefined),
    ({ signature = '' }) => causeOf(signature),
  )
  const isExpected = (finding: Finding): boolean =>
    finding.signature.startsWith(`${systemWord(system)}/`) &&
    modes.includes(finding.example.mode) &&
    statusBefore(finding, name) !== 'gone'
  const missed = known.filter((finding) => !seen.has(causeOf(finding.signature)) && isExpected(finding))
  const missing = { campaign: name, hits: 0, runs: finished, groups: {}, bugs: {} } as const
  return [
    ...missed.map((finding) => {
      // A night repeats the examples of known findings before its other runs.
      const repeated = finding.sightings.find(({ campaign, hits }) => campaign === name && hits === 0)
      return withSighting(finding, { ...missing, status: repeated?.status ?? 'not seen' })
    }),
    ...[...seen.values()].flatMap((runs) => {
      const [first] = runs
      if (first === undefined) return []
      const worst = runs.reduce((worst, run) => (isWorse(run, worst) ? run : worst))
      const { signature = '', outcome, title, cause, repeat, mode = 'real' } = worst
      const before = findingNamed(known, signature)
      const last = before && statusBefore(before, name)
      const common = commonIn(runs)
      const example: Example = { mode, ...(title && { title }), cause, ...(repeat === undefined ? {} : { repeat }) }
      const own = { signature, outcome, example }
      const isRenamed = before && (last === 'gone' ? outcome !== before.outcome : isWorse(worst, before))
      const { issue, ...finding }: Finding = isRenamed ? { ...before, ...own } : (before ?? { ...own, sightings: [] })
      // A bug that comes back was closed, so its old issue no longer explains it.
      return withSighting(
        { ...finding, ...(issue === undefined || last === 'gone' ? {} : { issue }) },
        {
          campaign: name,
          status: last === undefined ? 'new' : last === 'gone' ? 'back' : 'known',
          hits: runs.length,
          runs: finished,
          first: first.id,
          groups: countBy(runs.map(({ group }) => group)),
          bugs: countBy(runs.flatMap(({ bug }) => bug ?? [])),
          outcomes: countBy(runs.map((run) => run.outcome)),
          ...(common === '' ? {} : { common }),
          traits: [...new Set(runs.flatMap(traitsOf))].sort(),
        },
      )
    }),
  ].sort(byImportance)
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

/** The audit of the nodes' traces adds `invariant`. */
type Facts = Pick<Outcome, 'outcome' | 'anomaly'> & { readonly invariant?: { readonly name: string } }

/** Kinds of anomalies that have the signature of another kind, because chance decides which of the two a bug shows. */
const sameCause: Readonly<Record<string, string>> = {
  // It is a stale read whose newer value was seen by another operation.
  'non-monotonic read': 'stale read',
  // A missing entry counts as lost if the final polls happen to miss it too.
  'skipped entry': 'lost write',
}

/**
 * Names the cause of a failure as far as it shows, so that failures with the same cause can be counted together: system,
 * outcome, and the first broken invariant, or else the kind of anomaly: `raft-kv/illegal/stale-read`. It does
 * not depend on seed, version, workload or faults.
 */
export function signatureOf(system: string, { outcome, invariant, anomaly }: Facts): string {
  const kind = invariant?.name ?? sameCause[anomaly?.class ?? ''] ?? anomaly?.class
  return [systemWord(system), word(outcome), ...(kind === undefined ? [] : [word(kind)])].join('/')
}

/** The first part of the signatures of a system. A system may be given as the path of its definition. */
export function systemWord(system: string): string {
  return word(parse(system).name)
}

function word(text: string): string {
  return text.toLowerCase().replace(/[^a-z0-9]+/g, '-')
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

/**
 * How many tries in a row must pass to exclude this rate at 95 %. To be on the safe side, the rate is taken at the low
 * end of its interval.
 */
export function passesToExclude(rate: Rate): number {
  return Math.ceil(Math.log(0.05) / Math.log(1 - wilson(rate).low))
}
