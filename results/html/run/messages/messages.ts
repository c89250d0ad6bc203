/** The panel with the messages between the nodes. It shows the moment of the failure, until the page's program takes over. */
import type { QuotedLine } from '../../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { isolationsOf } from '../../../analysis/timeline/isolations.ts'
import { endedAt, timelineOf } from '../../../analysis/timeline/timeline.ts'
import { count, moment, plural } from '../../../format/figures.ts'
import { type Html, html } from '../../../format/html.ts'
import type { Failure } from '../../../store/messages.ts'
import { actorOf } from '../../../store/operations.ts'
import type { Outcome } from '../../../store/outcome.ts'
import type { LoadedRun } from '../../../store/run.ts'
import { nodeEvents, type State, withKnownTerms } from '../panels/lane-states.ts'
import { drawHead, drawRows } from './message-drawing.ts'
import {
  type Diagram,
  firstFilter,
  type LaneState,
  type Mark,
  messageOf,
  openingOf,
  type Row,
  rowsOf,
  withPauses,
} from './message-rows.ts'

/** The number of rows that a page without scripts has around the failure, and around each quoted message. */
export const staticRows = { before: 30, after: 6, aroundQuoted: 2 }

const eventsAtMost = 20_000
/** The names of more nodes have no room side by side. */
const fewNodes = 9

/** What the page knows about a run besides its messages. */
export interface Surroundings {
  readonly nodes: readonly string[]
  readonly states: readonly State[]
  readonly bands: readonly { fault: string; target: string; fromUs: number; toUs: number }[]
  readonly broke: Failure
  readonly endUs: number
}

/** Undefined if the run has no messages. */
export function diagramOf(run: LoadedRun, around: Surroundings): Diagram | undefined {
  const { messages = [], outcome } = run
  const { states, bands, broke } = around
  const lastId = messages.at(-1)?.id
  if (messages.length === 0) return undefined
  const numbered = messages.map((message, at) => ({ ...message, id: message.id ?? at }))
  const { invariant } = outcome ?? {}
  const idsOf = (lines: readonly QuotedLine[] = []): number[] => lines.flatMap(({ messageId }) => messageId ?? [])
  const ids = idsOf(invariant?.lines)
  const cause: Mark = { kind: 'failure', timeUs: broke.timeUs, text: broke.what }
  const opening =
    invariant && ids.length > 0
      ? { ...cause, timeUs: invariant.timeUs, text: `${invariant.node} broke the rule ${invariant.name}` }
      : cause
  const faults = bands.flatMap(({ fault, target, fromUs, toUs }): Mark[] => [
    { kind: 'fault', timeUs: fromUs, text: `${fault} begins: ${target}` },
    { kind: 'heal', timeUs: toUs, text: `${fault} ends: ${target}` },
  ])
  return {
    nodes: [...new Set([...around.nodes, ...messages.flatMap(({ from, to }) => [from, to])])],
    messages: numbered,
    ...(lastId !== undefined && { total: lastId + 1 }),
    quoted: [...new Set([...ids, ...idsOf(outcome?.clues?.quoted)])],
    marks: [
      ...faults,
      ...eventMarks(run.events),
      ...opMarks(outcome),
      ...(cause.timeUs === opening.timeUs ? [] : [cause]),
      opening,
    ],
    states: [
      ...states.toSorted((a, b) => Number(a.state === 'leader') - Number(b.state === 'leader')),
      ...cutOffStates(run, around),
    ],
  }
}

/** A partition cuts many links at once, so these share a row. */
function eventMarks(events: readonly SystemEvent[]): Mark[] {
  const links = Map.groupBy(
    events.filter((event) => 'link' in event),
    ({ type, timeUs }) => `${type} ${Math.floor(timeUs / 5_000)}`,
  )
  const changes = {
    'link-cut': 'cut',
    'link-healed': 'healed',
    'link-weather': 'back to normal',
    'message-held': 'with a held message',
    'messages-released': 'released',
  }
  const ofLinks = [...links.values()].flatMap((group) => {
    const names = group.map(({ link }) => `${link.from}→${link.to}`).join(', ')
    return group.slice(0, 1).map(({ type, timeUs }) => ({ timeUs, text: `links ${changes[type]}: ${names}` }))
  })
  const ofNodes = nodeEvents(withKnownTerms(events).filter((event) => !('link' in event)))
  return [...ofLinks, ...ofNodes].slice(0, eventsAtMost).map((event) => ({ kind: 'event', ...event }))
}

function cutOffStates({ events, evidence }: LoadedRun, { nodes, endUs }: Surroundings): LaneState[] {
  const timeline = { ...timelineOf(events, evidence), nodes }
  return nodes.flatMap((node) =>
    endedAt(isolationsOf(timeline, node), endUs).map(
      ({ fromUs, toUs }): LaneState => ({ node, state: 'cut-off', fromUs, toUs, text: 'reaches no majority' }),
    ),
  )
}

/** Marks for the calls and responses of the anomaly's ops. The ops have the same numbers as elsewhere on the page. */
function opMarks(outcome: Outcome | undefined): Mark[] {
  const core = (outcome?.anomaly?.core ?? []).toSorted((a, b) => a.callUs - b.callUs)
  return core.flatMap((op, at): Mark[] => {
    const { node, callUs, returnUs, text } = op
    if (node === undefined) return []
    const name = `op ${at + 1} of ${actorOf(op)}`
    const call: Mark = { kind: 'op', timeUs: callUs, node, text: `${name} invoked` }
    return returnUs === undefined ? [call] : [call, { ...call, timeUs: returnUs, text: `${name}: ${text}` }]
  })
}

export function messagesPanel(diagram: Diagram | undefined): Html {
  if (diagram === undefined) return html``
  const { nodes } = diagram
  const opening = openingOf(diagram)
  const filter = firstFilter(diagram)
  const rows = excerptOf(diagram, rowsOf(diagram, filter))
  return html`<section class="panel" id="messages">
<h2>Messages between the nodes</h2>
<p class="note">At ${moment(opening.timeUs)}, ${opening.text}.${diagram.quoted.length === 0 ? '' : ' The report quotes the numbered messages.'} Time runs down and is not to scale. An arrow ends in a cross if the message was lost, and in a ring if it was held up. A wide lane is a leader, a dashed one is down or paused, and a shaded one is cut off from the majority.${diagram.messages.some(({ term }) => term !== undefined) ? ' t3 is term 3, and 11/3 is index 11 of term 3.' : ''}</p>
<div id="diagram" class="${nodes.length > fewNodes ? 'many-nodes' : ''}" style="--nodes: ${nodes.length}"><div class="flow"><div class="flow-head">${drawHead(diagram, opening.timeUs)}</div><div class="flow-rows">${drawRows(diagram, { rows, first: 0, end: rows.length })}</div></div>
<p class="note">This is an excerpt${filter.showsHeartbeats ? '' : ' without heartbeats'}. With JavaScript, you can move in time and open each message.</p></div>
<p class="note">${storedText(diagram)}</p>
</section>`
}

/** The rows around the failure and around the quoted messages. */
function excerptOf(diagram: Diagram, rows: readonly Row[]): Row[] {
  const { before, after, aroundQuoted } = staticRows
  const opening = rows.indexOf(openingOf(diagram))
  const quoted = rows.flatMap((row, at) => (diagram.quoted.includes(messageOf(row)?.id ?? -1) ? [at] : []))
  const isKept = (at: number): boolean =>
    (at >= opening - before && at <= opening + after) || quoted.some((place) => Math.abs(at - place) <= aroundQuoted)
  const places = new Map<Row, number>(
    rows.flatMap((row, at) => (row.kind !== 'pause' && isKept(at) ? [[row, at] as const] : [])),
  )
  return withPauses(diagram, [...places.keys()], (previous, row) => rows[(places.get(row) ?? 0) - 1] !== previous)
}

function storedText({ messages: { length }, total }: Diagram): string {
  if (total === undefined) return `messages.jsonl contains ${plural(length, 'message')} from around the failure.`
  if (total === length) return `messages.jsonl contains all ${plural(length, 'recorded message')}.`
  return `messages.jsonl contains ${count(length)} of the ${count(total)} recorded messages. Heartbeats were left out first, and then the messages farthest from the failure, from elections and from faults.`
}
