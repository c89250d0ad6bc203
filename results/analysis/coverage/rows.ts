/** Sums up the coverage points that the runs of a campaign have reached. */
import { type CoveragePointName, coveragePointNames } from './count.ts'
import type { CoverageRow } from './coverage.ts'
import { type Miss, obstacles, type RunCoveragePoints } from './of-run.ts'

export interface CoveragePointRow {
  readonly name: CoveragePointName
  /** How often it occurred. Absent if it cannot be observed in this system. */
  readonly times?: number
  /** Number of runs in which it occurred, of all runs whose coverage points were counted. */
  readonly hits: number
  readonly runs: number
  /** The change that would reach it, or make it observable. Absent if it occurred. */
  readonly advice?: string
  /** The system lacks the ability, so the advice only says why. */
  readonly hasNoRemedy?: true
}

/** The sum over runs. It does not depend on their order. */
export interface CoveragePointTotals {
  readonly runs: number
  readonly byName: Readonly<Partial<Record<CoveragePointName, Total>>>
}

interface Total {
  readonly times: number
  readonly hits: number
  /** Of the run that came closest, so that the advice holds for the whole campaign. */
  readonly miss: Miss | undefined
}

export const noCoveragePoints: CoveragePointTotals = { runs: 0, byName: {} }

/** Runs without coverage points are left out. */
export function withRun(totals: CoveragePointTotals, run: RunCoveragePoints | undefined): CoveragePointTotals {
  if (run === undefined) return totals
  const entries = coveragePointNames.flatMap((name): [CoveragePointName, Total][] => {
    const { times = 0, hits = 0, miss } = totals.byName[name] ?? {}
    const reached = run[name]
    if (reached === undefined) return []
    if (typeof reached === 'number') return [[name, { times: times + reached, hits: hits + 1, miss }]]
    return [[name, { times, hits, miss: miss === undefined || isCloser(reached, miss) ? reached : miss }]]
  })
  return { runs: totals.runs + 1, byName: { ...totals.byName, ...Object.fromEntries(entries) } }
}

function isCloser(one: Miss, other: Miss): boolean {
  const ahead = obstacles.indexOf(one.obstacle) - obstacles.indexOf(other.obstacle)
  return ahead === 0 ? one.advice < other.advice : ahead > 0
}

/** Empty if no run was counted. If a coverage point needs a fault that never took effect, that fault's row has the advice. */
export function coveragePointRows(
  { runs, byName }: CoveragePointTotals,
  coverage: readonly CoverageRow[] = [],
): CoveragePointRow[] {
  return coveragePointNames.flatMap((name) => {
    const total = byName[name]
    if (total === undefined) return []
    const { times, hits, miss } = total
    if (hits > 0 || miss === undefined) return { name, times, hits, runs }
    const { advice = miss.advice } = coverage.find((row) => row.kind === 'fault' && row.name === miss.fault) ?? {}
    return {
      name,
      ...(miss.isUnobserved ? {} : { times }),
      hits,
      runs,
      advice,
      ...(miss.hasNoRemedy && { hasNoRemedy: true }),
    }
  })
}
