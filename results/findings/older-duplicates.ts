/** Joins the findings that older releases have stored apart, when they are loaded. */
import { causeOf, isWorse } from './causes.ts'
import type { Finding, FindingStatus, KnownIssue, Sighting } from './finding.ts'

/** Older versions have stored a finding for each signature. Joins those of one cause. */
export function oneForEachCause(findings: readonly Finding[]): Finding[] {
  const causes = Map.groupBy(findings, ({ signature }) => causeOf(signature))
  return [...causes.values()].map((same) => same.reduce((a, b) => (isWorse(b, a) ? joined(b, a) : joined(a, b))))
}

function joined(worse: Finding, other: Finding): Finding {
  const issue = worse.issue && other.issue ? joinedIssue(worse.issue, other.issue) : (worse.issue ?? other.issue)
  // The name goes with the example, which must be stored for `issue` to print it.
  const named = worse.example.run === undefined && other.example.run !== undefined ? other : worse
  return { ...named, sightings: joinedSightings(withOutcomes(worse), withOutcomes(other)), ...(issue && { issue }) }
}

function joinedIssue(a: KnownIssue, b: KnownIssue): KnownIssue {
  return {
    name: [...new Set([a.name, b.name])].join(', '),
    workloads: union(a.workloads, b.workloads),
    ...(a.traits && b.traits && { traits: union(a.traits, b.traits) }),
  }
}

function withOutcomes({ sightings, outcome }: Finding): Sighting[] {
  return sightings.map((each) => (each.hits === 0 ? each : { outcomes: { [outcome]: each.hits }, ...each }))
}

/** Keeps the order of both lists. Where that leaves a choice, the names of the campaigns decide, as most are times. */
function joinedSightings(left: Sighting[], right: Sighting[]): Sighting[] {
  const all: Sighting[] = []
  const has = (list: readonly Sighting[], { campaign }: Sighting): boolean =>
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
const statuses: readonly FindingStatus[] = ['known', 'back', 'new', 'not seen', 'gone']

function joinedSighting(a: Sighting, b: Sighting): Sighting {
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

function sum(a: Sighting['groups'] = {}, b: Sighting['groups'] = {}): Sighting['groups'] {
  const names = union(Object.keys(a), Object.keys(b))
  return Object.fromEntries(names.map((name) => [name, (a[name] ?? 0) + (b[name] ?? 0)]))
}

function union(a: readonly string[], b: readonly string[]): string[] {
  return [...new Set([...a, ...b])].sort()
}
