/** The lanes in the picture of a failure: each node's roles, deaths, pauses and isolations in the period that it shows. */
import type { Row } from 'porcupine-ts/visualize'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { isolationsOf } from '../../../analysis/timeline/isolations.ts'
import { isUnpolled } from '../../../analysis/timeline/leaderships.ts'
import { drawnReigns } from '../../../analysis/timeline/reigns.ts'
import {
  joined,
  ofNode,
  type Period,
  type Span,
  type Timeline,
  timelineOf,
} from '../../../analysis/timeline/timeline.ts'
import { count, moment } from '../../../format/figures.ts'
import type { LoadedRun } from '../../../store/run.ts'

type State = NonNullable<Row['bars'][number]['state']>

interface Part extends Period {
  readonly state: State
  /** `leader`, `power cut`. */
  readonly text: string
}

/** The text of a lane has the times of so many deaths, and counts more. */
const timesAtMost = 3

export function lanesOf({ events, evidence }: Pick<LoadedRun, 'events' | 'evidence'>, shown: Period): Row[] {
  const timeline = timelineOf(events, evidence)
  const isShown = ({ fromUs, toUs }: Period): boolean => fromUs <= shown.toUs && toUs > shown.fromUs
  return timeline.nodes.toSorted(new Intl.Collator('en', { numeric: true }).compare).map((node) => {
    const parts = partsOf(node, timeline, events).filter(isShown)
    const bars = parts.map(({ state, text, fromUs, toUs }) => ({
      state,
      start: fromUs,
      // An infinite end would stand for a missing response.
      end: Math.min(toUs, Number.MAX_SAFE_INTEGER),
      text: state === 'isolated' ? '' : text,
      title: `${node}: ${text} from ${moment(fromUs)}${toUs < Infinity ? ` to ${moment(toUs)}` : ''}`,
    }))
    const mayLead = ofNode(timeline.reigns, node).some(isShown) || isUnpolled(events, { node, timeUs: shown.toUs })
    const idle = timeline.reigns.length === 0 || mayLead ? 'running' : 'running, not leading'
    return { kind: 'node-lane', name: node, text: summaryOf(parts) || idle, bars }
  })
}

/** Later parts are drawn over earlier ones. */
function partsOf(node: string, timeline: Timeline, events: readonly SystemEvent[]): Part[] {
  const named = (state: State, periods: readonly Period[]): Part[] =>
    periods.map(({ fromUs, toUs }) => ({ state, text: state, fromUs, toUs }))
  return [
    ...named('candidate', candidaciesOf(node, events)),
    ...named('leader', joined(ofNode(drawnReigns(timeline.reigns), node))),
    ...named('paused', ofNode(timeline.paused, node)),
    ...ofNode(timeline.dead, node).map((death): Part => ({ ...death, state: 'dead', text: deathWord(death) })),
    ...named('isolated', isolationsOf(timeline, node)),
  ]
}

function deathWord({ cause, stop, wanted }: Span<'node-dead'>): string {
  if (cause === 'power-cut') return 'power cut'
  if (cause === 'disk') return 'died of a disk fault'
  if (cause === 'runaway') return 'stopped'
  if (!wanted) return 'crashed'
  return stop === 'exited' ? 'shut down' : 'killed'
}

function candidaciesOf(node: string, events: readonly SystemEvent[]): Period[] {
  const changes = events.flatMap((each) => {
    if (each.type === 'node-dead' && each.node === node) return { timeUs: each.timeUs, isCandidate: false }
    if (each.type !== 'trace' || each.node !== node || each.event.type !== 'role') return []
    return { timeUs: each.timeUs, isCandidate: each.event.role.endsWith('candidate') }
  })
  return joined(
    changes.flatMap(({ timeUs, isCandidate }, at) =>
      isCandidate ? { fromUs: timeUs, toUs: changes[at + 1]?.timeUs ?? Infinity } : [],
    ),
  )
}

/** `leader, killed at 1.520 s, isolated`. A narrow bar has no room for its word. */
function summaryOf(parts: readonly Part[]): string {
  const inOrder = parts.toSorted((a, b) => a.fromUs - b.fromUs)
  const words = [...Map.groupBy(inOrder, ({ text }) => text)].map(([text, same]) => {
    if (same[0]?.state !== 'dead') return same[0]?.state === 'isolated' ? 'cut off from the majority (dashed)' : text
    return same.length > timesAtMost
      ? `${text} ${count(same.length)} times`
      : `${text} at ${same.map(({ fromUs }) => moment(fromUs)).join(' and ')}`
  })
  return words.join(', ')
}
