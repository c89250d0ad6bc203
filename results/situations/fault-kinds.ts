/** The faults of a campaign in the field's words, with how often each took effect. */
import { nameIn } from '../../nemesis/registry.ts'
import type { Coverage, CoverageRow } from './coverage.ts'

export interface FaultKind {
  /** As `--faults` takes it. */
  readonly name: string
  /** A plural: `network partitions`. */
  readonly title: string
  readonly times: number
}

const titles: Readonly<Record<string, string>> = {
  partition: 'network partitions',
  kill: 'process kills',
  pause: 'process pauses',
  power: 'power cuts',
  weather: 'slow or lossy links',
  clock: 'clock skews',
  disk: 'disk faults',
  'disk:full': 'full disks',
  'disk:error': 'disk errors',
  'disk:flip': 'corrupt files',
  'crash-point': 'crashes at a write',
  'disk-step': 'crashes in disk I/O',
  restart: 'graceful restarts',
  upgrade: 'rolling upgrades',
  membership: 'membership changes',
  'move-leader': 'leadership transfers',
  wipe: 'lost disks',
  hold: 'delayed messages',
}

/** A fault of the user keeps its name. */
export function faultTitle(name: string): string {
  const [known] = [name, nameIn(name)].filter((each) => Object.hasOwn(titles, each))
  return (known && titles[known]) || name
}

/** The kinds that took effect, the most frequent first. */
export function faultKindsOf({ rows }: Coverage): FaultKind[] {
  const effective = rows.filter(({ kind, times }) => kind === 'fault' && times > 0)
  return [...Map.groupBy(effective, ({ name }) => nameIn(name))]
    .map(([name, same]) => ({ name, title: faultTitle(name), times: timesOf(name, same) }))
    .sort((a, b) => b.times - a.times)
}

/** The row of a whole kind includes those of its targets. */
function timesOf(name: string, rows: readonly CoverageRow[]): number {
  return rows.find((row) => row.name === name)?.times ?? rows.reduce((sum, { times }) => sum + times, 0)
}

export function faultCountOf(coverage: Coverage): number {
  return faultKindsOf(coverage).reduce((sum, { times }) => sum + times, 0)
}
