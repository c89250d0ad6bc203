/** Counts what the runs of a finding have in common. */
import { count, countBy } from '../format/figures.ts'
import { traits } from '../store/traits.ts'
import { causeOf } from './causes.ts'
import { kindsOf } from './failures.ts'
import { type CampaignRun, type Finding, idOf, type OtherKind, type Sighting } from './finding.ts'
import { joinedIn, type Member } from './grouping.ts'
import { hasName } from './relation.ts'

export type Figures = Omit<Sighting, 'campaign' | 'status' | 'hits' | 'runs'>

export function figuresOf(members: readonly Member[], finding: Finding): Figures {
  const runs = members.map(({ run, failures: [{ outcome, headline }] }) => ({ ...run, outcome, ...headline }))
  const [first] = runs
  const common = commonIn(runs)
  const symptoms = members.flatMap(({ failures }) => [...new Set(failures.flatMap((failure) => failure.symptoms))])
  const joined: Record<string, number> = {}
  for (const { failures } of members)
    for (const failure of failures.filter((each) => !hasName(each, finding))) {
      const cause = causeOf(failure.signature)
      joined[cause] = (joined[cause] ?? 0) + Number(joinedIn(failures, finding).includes(failure))
    }
  const others = othersIn(members, finding)
  return {
    ...(first && { first: idOf(first) }),
    // The id of a simulated try ends with the name of this very finding.
    ...(first?.isFromShrinking && first.mode === 'sim' && { first: 'while shrinking a different finding' }),
    ...(first?.isFromShrinking && { isFirstFromShrinking: true }),
    groups: countBy(runs.map(({ group }) => group)),
    bugs: countBy(runs.flatMap(({ bug }) => bug ?? [])),
    workloads: [...new Set(runs.map(({ workload }) => workload))].sort(),
    outcomes: countBy(runs.map(({ outcome }) => outcome)),
    ...(symptoms.length > 0 && { symptoms: countBy(symptoms) }),
    ...(Object.keys(joined).length > 0 && { joined }),
    ...(Object.keys(others).length > 0 && { others }),
    ...(common === '' ? {} : { common }),
    traits: [...new Set(runs.flatMap(traitsOf))].sort(),
  }
}

/** The most frequent kind comes first. */
function othersIn(members: readonly Member[], finding: Finding): Record<string, OtherKind> {
  const all = members.flatMap(({ failures }) => {
    const own = failures.filter((each) => hasName(each, finding)).map(({ signature }) => signature)
    const kinds = kindsOf(failures).filter(({ signature }) => !hasName(signature, finding.signature, ...own))
    return kinds.map(({ signature }) => ({ signature, isAlone: own.length === 0, failures }))
  })
  const entries = [...Map.groupBy(all, ({ signature }) => causeOf(signature)).values()].map((same) => {
    const runsOf = (kinds: typeof same): number => new Set(kinds.map(({ failures }) => failures)).size
    return [
      same[0]?.signature ?? '',
      { runs: runsOf(same), alone: runsOf(same.filter(({ isAlone }) => isAlone)) },
    ] as const
  })
  return Object.fromEntries(entries.sort(([a, one], [b, other]) => other.runs - one.runs || (a < b ? -1 : 1)))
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
