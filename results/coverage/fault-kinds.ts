/** The faults of a campaign in the field's words, with how often each took effect. */
import { nameIn, traitsOf } from '../../nemesis/registry.ts'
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

/** The kinds that took effect, the most frequent first. */
export function faultKindsOf({ rows }: Coverage): FaultKind[] {
  const effective = rows.filter(({ kind, times }) => kind === 'fault' && times > 0)
  return [...Map.groupBy(effective, ({ name }) => nameIn(name))]
    .map(([name, same]) => ({ name, title: faultTitle({ ...same[0], name }), times: timesOf(name, same) }))
    .sort((a, b) => b.times - a.times)
}

/** The row of a whole kind includes those of its targets. */
function timesOf(name: string, rows: readonly CoverageRow[]): number {
  return rows.find((row) => row.name === name)?.times ?? rows.reduce((sum, { times }) => sum + times, 0)
}

export function faultCountOf(coverage: Coverage): number {
  return faultKindsOf(coverage).reduce((sum, { times }) => sum + times, 0)
}
