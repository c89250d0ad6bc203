/** Joins the findings of one cause, which early releases have stored apart, with one for each signature. */

export interface StoredFinding {
  readonly signature: string
  readonly outcome: string
  /** Only in version 1. Releases up to 0.2.0 named all findings after their symptoms, and did not set it. */
  readonly isByCause?: boolean
  readonly sightings: readonly StoredSighting[]
  readonly example: { readonly cause: string; readonly run?: string; readonly repeat?: string; readonly rate?: unknown }
  readonly recent?: readonly StoredFinding['example'][]
  readonly issue?: StoredIssue
}

export interface StoredSighting extends Partial<Record<'bugs' | 'outcomes', Counts>> {
  readonly campaign: string
  readonly status: string
  readonly hits: number
  readonly runs: number
  readonly groups: Counts
  readonly workloads?: readonly string[]
  readonly first?: string
  readonly common?: string
  readonly traits?: readonly string[]
  /** 0.8.0 and 0.9.0 noted the code of a retest if they could not compare it with that of the failure. */
  readonly assumedCode?: string
}

interface StoredIssue extends Partial<Record<'workloads' | 'traits' | 'joined', readonly string[]>> {
  readonly name: string
}

type Counts = Readonly<Record<string, number>>

/** Today's rules for the names of findings. */
export interface Causes<Found> {
  readonly causeOf: (signature: string) => string
  readonly isWorse: (one: Found, other: Found) => boolean
}

export function oneForEachCause<Found extends StoredFinding>(
  findings: readonly Found[],
  { causeOf, isWorse }: Causes<Found>,
): Found[] {
  const causes = Map.groupBy(findings, ({ signature }) => causeOf(signature))
  return [...causes.values()].map((same) => same.reduce((a, b) => (isWorse(b, a) ? joined(b, a) : joined(a, b))))
}

function joined<Found extends StoredFinding>(worse: Found, other: Found): Found {
  const issue = worse.issue && other.issue ? joinedIssue(worse.issue, other.issue) : (worse.issue ?? other.issue)
  // The name goes with the example, which must be stored for `issue` to print it.
  const named = worse.example.run === undefined && other.example.run !== undefined ? other : worse
  return { ...named, sightings: joinedSightings(withOutcomes(worse), withOutcomes(other)), ...(issue && { issue }) }
}

function joinedIssue(a: StoredIssue, b: StoredIssue): StoredIssue {
  return {
    name: [...new Set([a.name, b.name])].join(', '),
    workloads: union(a.workloads, b.workloads),
    ...(a.traits && b.traits && { traits: union(a.traits, b.traits) }),
  }
}

function withOutcomes({ sightings, outcome }: StoredFinding): StoredSighting[] {
  return sightings.map((each) => (each.hits === 0 ? each : { outcomes: { [outcome]: each.hits }, ...each }))
}

/** Keeps the order of both lists. Where that leaves a choice, the names of the campaigns decide, as most are times. */
function joinedSightings(left: StoredSighting[], right: StoredSighting[]): StoredSighting[] {
  const all: StoredSighting[] = []
  const has = (list: readonly StoredSighting[], { campaign }: StoredSighting): boolean =>
    list.some((each) => each.campaign === campaign)
  for (;;) {
    const [a, b] = [left[0], right[0]]
    if (a === undefined || b === undefined) return [...all, ...left, ...right]
    const isRightFirst = !has(left, b) && (has(right, a) || b.campaign < a.campaign)
    if (isRightFirst) all.push(...right.splice(0, 1))
    else {
      const at = right.findIndex(({ campaign }) => campaign === a.campaign)
      const same = at === -1 ? [] : right.splice(at, 1)
      all.push([...left.splice(0, 1), ...same].reduce(joinedSighting))
    }
  }
}

/** The status of a cause is the first of these that one of its findings has. */
const statuses = ['known', 'back', 'new', 'not seen', 'gone']

function joinedSighting(a: StoredSighting, b: StoredSighting): StoredSighting {
  const status = statuses.find((each) => each === a.status || each === b.status) ?? a.status
  if (a.hits === 0 || b.hits === 0) return { ...(a.hits === 0 ? b : a), status }
  const { common: _common, traits, ...first } = a
  return {
    ...first,
    status,
    hits: a.hits + b.hits,
    runs: Math.max(a.runs, b.runs),
    groups: sum(a.groups, b.groups),
    bugs: sum(a.bugs, b.bugs),
    outcomes: sum(a.outcomes, b.outcomes),
    ...(traits && b.traits && { traits: union(traits, b.traits) }),
  }
}

function sum(a: Counts = {}, b: Counts = {}): Counts {
  const names = union(Object.keys(a), Object.keys(b))
  return Object.fromEntries(names.map((name) => [name, (a[name] ?? 0) + (b[name] ?? 0)]))
}

function union(a: readonly string[] = [], b: readonly string[] = []): string[] {
  return [...new Set([...a, ...b])].sort()
}
