/** The faults of a campaign in the field's words, with how often each took effect. */
import { nameIn, traitsOf } from '../../../nemesis/registry.ts'
import type { Coverage, CoverageRow } from './coverage.ts'

export interface FaultKind {
  /** As `--faults` takes it. */
  readonly name: string
  /** A plural: `network partitions`. */
  readonly title: string
  readonly times: number
}

/** An own fault is shown by its name. */
export function faultTitle({ isOwn, name }: Pick<CoverageRow, 'isOwn' | 'name'>): string {
  const [kind = '', pick = ''] = name.split(':')
  const { pickTitles = {}, title = name } = traitsOf(kind, isOwn)
  return (Object.hasOwn(pickTitles, pick) && pickTitles[pick]) || title
}

/** The kinds that took effect, also in liveness checks. The most frequent comes first. */
export function faultKindsOf({ checkFaults = {}, rows }: Coverage): FaultKind[] {
  const effective = rows.filter(({ kind, times }) => kind === 'fault' && times > 0)
  const planned = Map.groupBy(effective, ({ name }) => nameIn(name))
  const ofChecks = new Map(Object.entries(checkFaults))
  return [...new Set([...planned.keys(), ...ofChecks.keys()])]
    .map((name) => {
      const same = planned.get(name) ?? []
      return { name, title: faultTitle({ ...same[0], name }), times: timesOf(name, same) + (ofChecks.get(name) ?? 0) }
    })
    .sort((a, b) => b.times - a.times)
}

/** The row of a whole kind includes those of its targets. */
function timesOf(name: string, rows: readonly CoverageRow[]): number {
  return rows.find((row) => row.name === name)?.times ?? rows.reduce((sum, { times }) => sum + times, 0)
}

export interface FaultTotals {
  /** Absent if they were not counted. */
  readonly begun?: number
  readonly tookEffect: number
  /** The part of `tookEffect` outside of liveness checks. Only these faults meet working clients. */
  readonly outsideChecks: number
}

export function faultTotalsOf(coverage: Coverage): FaultTotals {
  const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0)
  const tookEffect = sum(faultKindsOf(coverage).map(({ times }) => times))
  const begun = [coverage.sim, coverage.real].flatMap((part) => (part ? [part.amounts?.faults] : []))
  return {
    ...(begun.length > 0 && begun.every((each) => each !== undefined) && { begun: sum(begun) }),
    tookEffect,
    outsideChecks: tookEffect - sum(Object.values(coverage.checkFaults ?? {})),
  }
}
