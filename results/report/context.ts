/** Chooses the faults and leaders that the picture of a failure shows, and puts them in order with its operations. */
import type { Row } from 'porcupine-ts/visualize'
import type { SystemEvent } from '../../cluster/system.ts'
import type { LoadedRun } from '../store/run.ts'
import { type Leadership, leaderships } from '../store/statistics.ts'
import { type Band, bandsOf } from './data.ts'
import { moment } from './figures.ts'

/** An operation or event of the failure. */
export interface Step {
  readonly row: Row
  readonly node?: string | undefined
  readonly fromUs: number
  readonly toUs: number
}

export interface Story {
  readonly steps: readonly Step[]
  /** The moments whose faults and leaders matter. */
  readonly focus: readonly number[]
  /** Formats the time at which a row begins. */
  at(us: number): string
}

/** Of more faults or leaders, those nearest to the focus are drawn. */
const rowsAtMost = 3
/** A fault that has just ended still has effects, and a fault or election soon after a write may have undone it. */
const nearUs = 1_000_000

/** All rows in the order of their beginnings, and the time of the first one. */
export function withContext(
  { events, evidence }: Pick<LoadedRun, 'events' | 'evidence'>,
  { steps, focus, at }: Story,
  endUs: number,
): { readonly rows: Row[]; readonly from: number } {
  const lastUs = Math.max(...steps.map(({ toUs }) => toUs))
  const away = ({ fromUs, toUs }: Period) => Math.min(...focus.map((us) => Math.max(0, fromUs - us, us - toUs)))
  const nearest = <T extends Period>(all: readonly T[]) =>
    all
      .filter((each) => each.fromUs <= lastUs && away(each) <= nearUs)
      .toSorted((a, b) => away(a) - away(b) || b.fromUs - a.fromUs)
      .slice(0, rowsAtMost)
  const faults = nearest(bandsOf(evidence, endUs))
  const near = nearest(leaderships(events, endUs))
  // Without faults, a single leader that served all operations explains nothing.
  const isQuiet = faults.length === 0 && near.length === 1 && steps.every(({ node }) => node === near[0]?.node)
  const leaders = isQuiet ? [] : near
  const groups = groupsOf(events)
  const isRival = (a: Leadership, b: Leadership) => a.node !== b.node && groups.get(a.node) === groups.get(b.node)
  // A former leader may come back from a restart with its old term.
  const replaces = (later: Leadership, earlier: Leadership) =>
    isRival(later, earlier) && later.fromUs > earlier.fromUs && (later.term === 0 || later.term >= earlier.term)
  const successors = leaders.filter((leader) => leaders.some((other) => replaces(leader, other)))
  const from = Math.min(...[...steps, ...faults, ...successors].map(({ fromUs }) => fromUs))
  const leaderStep = (leader: Leadership): Step => {
    const { node, fromUs, toUs } = leader
    const row = leaderRow(leader, endUs, hasTerms(events))
    const isOutdated = leaders.some(
      (other) => other.fromUs < fromUs && isRival(leader, other) && !replaces(leader, other),
    )
    const text = isOutdated ? 'began to act as leader in an old term' : 'became leader'
    if (fromUs >= from) return { fromUs, toUs, row: { ...row, when: at(fromUs), text } }
    // A leader from before the picture stands above the first operation that it served.
    const served = steps.find((step) => step.node === node && step.fromUs < toUs && step.toUs >= Math.min(...focus))
    const isStale =
      served && successors.some((other) => replaces(other, leader) && other.fromUs < Math.min(served.toUs, toUs))
    const bars = row.bars.map((bar) => ({ ...bar, text: `old leader ${node}`, ground: 'var(--stale)' }))
    const shown = isStale ? { ...row, bars, text: 'still acted as leader' } : { ...row, text: 'was the leader' }
    return { fromUs: served?.fromUs ?? from, toUs, row: shown }
  }
  const all = [...faults.map((fault) => faultStep(fault, endUs, at)), ...leaders.map(leaderStep), ...steps]
  return { rows: all.toSorted((a, b) => a.fromUs - b.fromUs).map(({ row }) => row), from }
}

type Period = Pick<Step, 'fromUs' | 'toUs'>

function faultStep({ id, fault, target, effect, fromUs, toUs }: Band, endUs: number, at: Story['at']): Step {
  const facts = [`fault ${id}`, toUs > fromUs && until(toUs, endUs), effect === undefined && 'no effect observed']
  const bars = [{ start: fromUs, end: toUs, text: fault, title: `${fault}: ${target}` }]
  const detail = facts.filter(Boolean).join(', ')
  return { fromUs, toUs, row: { kind: 'fault', when: at(fromUs), name: fault, text: target, detail, bars } }
}

function leaderRow({ node, term, fromUs, toUs }: Leadership, endUs: number, hasTerm: boolean): Omit<Row, 'text'> {
  const title = `${node} acted as leader from ${moment(fromUs)} ${until(toUs, endUs)}`
  const bars = [{ start: fromUs, end: toUs, text: `leader ${node}`, title }]
  return { kind: 'leader', name: node, detail: `${hasTerm ? `term ${term}, ` : ''}${until(toUs, endUs)}`, bars }
}

function until(toUs: number, endUs: number): string {
  return toUs < endUs ? `until ${moment(toUs)}` : 'until the end'
}

/** The shard of each node that has reported a role. */
function groupsOf(events: readonly SystemEvent[]): ReadonlyMap<string, string | undefined> {
  return new Map(
    events.flatMap((each) =>
      each.type === 'trace' && each.event.type === 'role' ? [[each.node, each.event.group]] : [],
    ),
  )
}

/** Nodes that report candidates report their own terms. For other systems, a term may only count the leaders. */
function hasTerms(events: readonly SystemEvent[]): boolean {
  return events.some((each) => each.type === 'trace' && each.event.type === 'role' && each.event.role === 'candidate')
}
