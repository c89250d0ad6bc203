/** Converts the findings in `findings.json`, and those in the summaries of campaigns. */

import { join } from 'node:path'
import { type Causes, oneForEachCause, type StoredFinding, type StoredSighting } from './duplicates.ts'
import { withCurrentRepeat, withoutOldFingerprints } from './fields.ts'
import { migratedPlan } from './plan.ts'

interface FindingsFile<Found> extends Causes<Found> {
  readonly version: number
  readonly root: string
}

export function migratedFindings<Found extends StoredFinding>(
  findings: readonly Found[],
  file: FindingsFile<Found>,
): Found[] {
  const repeated = (example: StoredFinding['example']) =>
    withCurrentRepeat(example, example.run && join(file.root, example.run))
  return (file.version === 1 ? oneForEachCause(findings.map(fromVersion1), file) : findings).map((finding) => ({
    ...finding,
    example: withCurrentPlan(repeated(finding.example)),
    ...(finding.recent && { recent: finding.recent.map(repeated) }),
  }))
}

function withCurrentPlan<Example extends object>(example: Example): Example {
  return 'plan' in example ? { ...example, plan: migratedPlan(example.plan) } : example
}

function fromVersion1<Found extends StoredFinding>(finding: Found): Found {
  const { example, isByCause, issue, outcome, sightings, signature } = finding
  // An issue about the symptom `stale-read` was meant for every role of the node.
  const isOfAllRoles = issue && !isByCause && signature.endsWith('/illegal/stale-read')
  const roles = ['follower', 'deposed-leader', 'new-leader'].map((role) => `${signature}-from-${role}`)
  return {
    ...finding,
    isByCause: undefined,
    example: { ...withIsShrunk(example), ...partsIn({ ...example, outcome, signature }) },
    sightings: sightings.map(migratedSighting),
    ...(isOfAllRoles && { issue: { ...issue, joined: [...(issue.joined ?? []), ...roles] } }),
  }
}

/** Releases up to 0.2.0 did not store `isShrunk`, but measured a rate only after a search. */
export function withIsShrunk<Found extends { readonly rate?: unknown }>(stored: Found): Found {
  return stored.rate === undefined ? stored : { isShrunk: true, ...stored }
}

/** Only the id of a run said that a search for a smaller plan had found it. */
export const whileShrinking = 'while shrinking '

export function migratedSighting<Seen extends StoredSighting>(stored: Seen): Seen {
  return {
    ...withoutOldFingerprints(stored),
    workloads: stored.workloads ?? [...new Set(Object.keys(stored.groups).map(workloadInGroup))].sort(),
    ...(stored.first?.startsWith(whileShrinking) && { isFirstFromShrinking: true }),
    ...(stored.assumedCode && { assumedCode: undefined, hasUnknownCode: true }),
  }
}

/** 0.1.0 stored no workload. Its groups are named `register` in simulation, and `register kill+pause` otherwise. */
export function workloadInGroup(group: string): string {
  return group.split(' ', 1)[0] ?? ''
}

export interface Headed {
  readonly outcome: string
  readonly signature?: string
  readonly title?: string
  /** The whole headline as one paragraph. */
  readonly cause: string
  readonly details?: string | undefined
}

/** Releases up to 0.6.0 had the details only in the cause, and the name of the problem only in the title. */
export function partsIn(stored: Headed): { title?: string; details?: string; problemName?: string } {
  const [, , kind = ''] = stored.signature?.split('/') ?? []
  // 0.1.0 stored no titles, so the signature names the anomaly.
  const named = kind.charAt(0).toUpperCase() + kind.slice(1).replaceAll('-', ' ')
  const { cause, details, outcome, title = named } = stored
  if (details !== undefined) return {}
  const rest = (cause.startsWith(`${title}. `) ? cause.slice(title.length + 2) : cause).replace(
    /^(.*\.) (The log of \S+ ends with:\n)/,
    '$1\n$2',
  )
  const spelled = title.slice(0, kind.length)
  const problemName = ['node-crash', 'runaway'].includes(outcome)
    ? title.match(/ with (.+)/)?.[1]
    : spelled.toLowerCase().replace(/[^a-z0-9]+/g, '-') === kind && spelled
  return { ...(title && { title }), ...(rest !== cause && { details: rest }), ...(problemName && { problemName }) }
}
