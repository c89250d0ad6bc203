/** Chooses the faults and leaders that the picture of a failure shows, and puts them in order with its operations. */

import type { Row } from 'porcupine-ts/visualize'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { pollLagUs } from '../../../analysis/timeline/leaderships.ts'
import { drawnReigns, hasLedAt, lagOf, type Reign, reignsOf, shareTerm } from '../../../analysis/timeline/reigns.ts'
import { endedAt, overlap, type Period } from '../../../analysis/timeline/timeline.ts'
import { moment, plural, timeFragment } from '../../../format/figures.ts'
import { html } from '../../../format/html.ts'
import type { LoadedRun } from '../../../store/run.ts'
import { type Band, bandsOf } from './bands.ts'
import { lanesOf } from './lanes.ts'

/** An operation or event of the failure. */
export interface Step {
  readonly row: Row
  readonly node?: string | undefined
  readonly fromUs: number
  readonly toUs: number
}

export interface Picture {
  readonly steps: readonly Step[]
  /** The moments whose faults and leaders matter. */
  readonly focus: readonly number[]
  /** The time in which a value was lost. Its faults and leaders matter, too. */
  readonly period?: Period | undefined
  /** The ids of the faults that struck the disk calls or files of the failure. They are drawn however old they are. */
  readonly struck: readonly string[]
}

/** Of more faults or leaders, those nearest to the focus are drawn. */
const rowsAtMost = 3
const rowsOfLoss = 5
/** A fault that has just ended still has effects, and a fault or election soon after a write may have undone it. */
const nearUs = 1_000_000
/** An election is related to a fault that ended at most this long before it. */
const electionUs = 2_000_000

/** The lanes of the nodes, and then all other rows in the order of their beginnings. `caption` says what they leave open. */
export function withContext(
  { events, evidence }: Pick<LoadedRun, 'events' | 'evidence'>,
  { steps, focus, period, struck }: Picture,
  endUs: number,
): { readonly rows: Row[]; readonly from: number; readonly caption: string } {
  const lastUs = Math.max(...steps.map(({ toUs }) => toUs), ...focus)
  const away = ({ fromUs, toUs }: Period) => Math.min(...focus.map((us) => Math.max(0, fromUs - us, us - toUs)))
  const isInPeriod = ({ fromUs, toUs }: Period) => period && fromUs <= period.toUs && toUs >= period.fromUs
  const nearest = <T extends Period>(all: readonly T[]) =>
    all
      .filter((each) => each.fromUs <= lastUs && (away(each) <= nearUs || isInPeriod(each)))
      .toSorted((a, b) => away(a) - away(b) || b.fromUs - a.fromUs)
      .slice(0, period === undefined ? rowsAtMost : rowsOfLoss)
  const bands = bandsOf({ events, evidence }, endUs)
  const effective = bands.filter(({ effect }) => effect !== undefined)
  const near = nearest(period === undefined ? bands : effective)
  const leaders = nearest(endedAt(drawnReigns(reignsOf(events)), endUs))
  const successors = leaders.filter((leader) => leaders.some((other) => replaces(leader, other)))
  // The fault that led to an election may have ended long before the failure.
  const causes = successors.flatMap(
    ({ fromUs }) => effective.findLast((band) => band.fromUs <= fromUs && band.toUs >= fromUs - electionUs) ?? [],
  )
  const faults = [...new Set([...bands.filter(({ id }) => struck.includes(id)), ...causes, ...near])]
  const firstUs = Math.min(...[...steps, ...faults, ...successors].map(({ fromUs }) => fromUs))
  const toUs = Math.max(...steps.map((step) => step.toUs))
  // A single instant would give the lanes no room for the time before it.
  const from = firstUs < toUs ? firstUs : Math.max(Math.min(0, firstUs), firstUs - nearUs)
  // Without faults, a single leader that served all operations explains nothing, unless it was just elected.
  const isQuiet = ({ node, fromUs }: Reign) =>
    faults.length === 0 &&
    leaders.length === 1 &&
    fromUs < Math.max(0, from - nearUs) &&
    steps.every((step) => step.node === node)
  const context = { steps, leaders, from, endUs, isPolled: lagOf(events) > 0 }
  const all = [
    ...faults.map((fault) => faultStep(fault, context)),
    ...leaders.filter((leader) => !isQuiet(leader)).map((leader) => leaderStep(leader, context)),
    ...steps,
  ]
  const shown = { fromUs: from, toUs }
  const omitted = effective.filter((band) => overlap(band, shown) && !faults.includes(band)).length
  // The program of a report turns these into links.
  const rows = all
    .toSorted((a, b) => a.fromUs - b.fromUs)
    .map(({ row, fromUs, toUs }) => {
      // An operation has its result at its response.
      const chosenUs = row.kind === 'core' ? toUs : fromUs
      return { ...row, when: html`<a data-moment="${timeFragment(chosenUs)}">${row.when}</a>` }
    })
  const caption = [
    ...(leaders.length > 0 && context.isPolled
      ? [
          hasOnlyLoggedRoles(events)
            ? loggedRolesText
            : 'Roles are polled, so each change may have come up to 250 ms earlier.',
        ]
      : []),
    ...(omitted > 0
      ? [`This period has ${plural(omitted, 'more fault')} without a row, but the lanes have all deaths.`]
      : []),
  ].join(' ')
  return { rows: [...lanesOf({ events, evidence }, shown), ...rows], from, caption }
}

interface RowContext extends Pick<Picture, 'steps'> {
  readonly leaders: readonly Reign[]
  /** Where the picture begins. */
  readonly from: number
  readonly endUs: number
  readonly isPolled: boolean
}

function faultStep({ id, fault, target, effect, isOfCheck, fromUs, toUs }: Band, { endUs }: RowContext): Step {
  const isIdle = effect === undefined && toUs < endUs
  const name = `fault ${id}${isOfCheck ? ' of a liveness check' : ''}`
  const facts = [name, toUs > fromUs && until(toUs, endUs), isIdle && 'no effect observed']
  const bars = [{ start: fromUs, end: toUs, text: fault, title: `${fault}: ${target}` }]
  const detail = facts.filter(Boolean).join(', ')
  return { fromUs, toUs, row: { kind: 'fault', when: moment(fromUs), name: fault, text: target, detail, bars } }
}

/** A leader from before the picture stands above the first operation that it served, or served after it was replaced. */
function leaderStep(leader: Reign, { steps, leaders, from, endUs, isPolled }: RowContext): Step {
  const { node, fromUs, toUs } = leader
  const { term } = leader.election
  const served = steps.filter((step) => step.node === node && step.fromUs < toUs && step.toUs > fromUs)
  const late = served.find((step) =>
    leaders.some((other) => replaces(other, leader) && other.fromUs < Math.min(step.toUs, toUs)),
  )
  const isEndUnknown = leader.observedUs < toUs
  const span = isEndUnknown ? 'for an unknown time' : until(toUs, endUs)
  const title = `${node} acted as leader from ${moment(fromUs)} ${span}`
  const look =
    late === undefined ? { text: `leader ${node}` } : { text: `leader ${node}, later replaced`, ground: 'var(--stale)' }
  const end = toUs < endUs && isPolled && !isEndUnknown ? `${span} at most` : span
  const detail = `${term === undefined ? '' : `term ${term}, `}${end}`
  const row = { kind: 'leader', name: node, detail, bars: [{ start: fromUs, end: toUs, title, ...look }] } as const
  if (fromUs < from) {
    const step = late ?? served[0]
    const isObserved = step === undefined || hasLedAt(leader, step.toUs, late && isPolled ? pollLagUs : 0)
    const role = late === undefined ? 'was the leader' : 'still acted as leader'
    const text = isObserved ? role : 'had last been seen as leader'
    const shownUs = step?.fromUs ?? Math.min(from, toUs)
    return { fromUs: shownUs, toUs, row: { ...row, when: moment(shownUs), text } }
  }
  const isOutdated = leaders.some((other) => follows(leader, other) && !replaces(leader, other) && other.toUs > fromUs)
  const began = leader.election.timeUs < fromUs ? 'led again in the same term' : 'became leader'
  const text = isOutdated ? 'also acted as leader' : began
  return { fromUs, toUs, row: { ...row, when: moment(fromUs), text } }
}

function follows(later: Reign, earlier: Reign): boolean {
  return later.node !== earlier.node && later.shard === earlier.shard && later.fromUs > earlier.fromUs
}

/** A former leader may come back from a restart with its old term. Two leaders of one term are rivals. Term 0 is unknown. */
function replaces(later: Reign, earlier: Reign): boolean {
  return follows(later, earlier) && !shareTerm(later, earlier) && (later.term === 0 || later.term >= earlier.term)
}

function until(toUs: number, endUs: number): string {
  return toUs < endUs ? `until ${moment(toUs)}` : 'until the end'
}

const loggedRolesText =
  'Roles come from the logs, so a node is drawn as leader until it logs a step-down or dies. If the logs have no step-downs, the next election ends its bar.'

function hasOnlyLoggedRoles(events: readonly SystemEvent[]): boolean {
  return events.every((each) => each.type !== 'trace' || each.event.type !== 'role' || each.event.isLogged)
}
